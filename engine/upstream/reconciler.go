package upstream

import (
	"context"
	"log/slog"

	"queues/engine"
	"queues/engine/internal/background"
)

func (s *Service) newReconciler() *background.Reconciler {
	return background.NewReconciler(s.engine, background.ReconcilerOptions{Kind: stateKind, Apply: background.ByQueue(s.follow), OnFailure: s.warnOutdated})
}

// refresh reloads a queue's upstream from the store, and returns its link, or nil if it has no upstream.
func (s *Service) refresh(ctx context.Context, id engine.QueueID) (*link, error) {
	if err := s.reconciler.Refresh(ctx, id.String()); err != nil {
		return nil, err
	}
	return s.knownLink(id), nil
}

// follow creates, updates or removes a queue's link to match its stored record, and starts or stops
// pulling.
func (s *Service) follow(ctx context.Context, id engine.QueueID, r engine.Record) error {
	defer s.followed.notify()

	if r.Version == 0 {
		s.unlink(id)
		return nil
	}

	q, err := s.engine.Lookup(ctx, engine.QueueKey{ID: id})
	if engine.HasCode(err, engine.QueueNotFound) {
		if l := s.knownLink(id); l != nil && !s.engine.IsAttached(l.name.Namespace) {
			l.logEvent(slog.LevelWarn, "a queue with an upstream was deleted; the upstream keeps its messages")
		}
		s.unlink(id)
		return s.deleteRecords(ctx, id)
	}
	if err != nil {
		return err
	}

	l := s.knownLink(id)
	if l == nil {
		l = s.newLink(q)
		if s.options.Unprotected {
			l.logEvent(slog.LevelWarn, "any client of this server can use its credentials on an upstream")
		}
	}

	next := decodeState(r)
	l.follow(q, next)
	s.mu.Lock()
	s.links[id] = l
	s.mu.Unlock()

	l.setPulling(s.isStarted.Load() && next.pulls() && s.options.OnlyProxy == "", next.Address)
	if !q.HasUpstream { // a concurrent Remove of the previous upstream has cleared the flag
		return l.local().SetHasUpstream(ctx, true)
	}
	return nil
}

func (s *Service) unlink(id engine.QueueID) {
	l := s.knownLink(id)
	if l == nil {
		return
	}
	s.mu.Lock()
	delete(s.links, id)
	s.mu.Unlock()
	l.follow(l.currentQueue(), state{})
	l.setPulling(false, Address{})
}

// deleteRecords deletes both records of an upstream. The state is deleted last, so that an interrupted
// cleanup can be found and repeated.
func (s *Service) deleteRecords(ctx context.Context, id engine.QueueID) error {
	if err := engine.DeleteRecord(ctx, s.engine, pulledKind, id.String()); err != nil {
		return err
	}
	return engine.DeleteRecord(ctx, s.engine, stateKind, id.String())
}

// setPulling starts or stops the pull. It restarts the pull if the address has changed, because new
// credentials may have a different SenderId.
func (l *link) setPulling(wanted bool, from Address) {
	if l.stopPulling != nil && (!wanted || from != l.pullsFrom) {
		l.stopPulling()
		l.stopPulling = nil
	}
	if l.stopPulling != nil || !wanted {
		return
	}

	ctx, cancel := context.WithCancel(l.polling)
	l.stopPulling = cancel
	l.pullsFrom = from
	l.group.GoActor(func(context.Context) { l.pullWhileLeased(ctx) })
}
