package subscription

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/internal/background"
)

func (s *Service) newReconciler() *background.Reconciler {
	return background.NewReconciler(s.engine, background.ReconcilerOptions{
		Kind:      recordKind,
		Apply:     background.ByQueue(s.reconcile),
		AfterPass: func(ctx context.Context) (time.Time, error) { return time.Time{}, s.deleteOrphanedStates(ctx) },
		OnFailure: func(err error) {
			s.options.Log.Warn("subscriptions could not be brought up to date", slog.Any("error", err))
		},
	})
}

// Start gives each stored subscription a consumer, and follows changes until
// [Service.Close]. If the store fails it keeps trying in the background.
func (s *Service) Start() { <-s.reconciler.Start(s.group) }

// Close stops watching the store for subscription changes. Deliveries continue until the consumer registry
// is stopped.
func (s *Service) Close() { s.group.Close() }

// deleteOrphanedStates deletes the consumer states that deleted subscriptions have left behind.
func (s *Service) deleteOrphanedStates(ctx context.Context) error {
	states, err := engine.AllRecords(ctx, s.engine, consumer.RecordKind)
	if err != nil {
		return err
	}

	for _, state := range states {
		isOrphan, err := s.isOrphan(ctx, state.Key)
		if err != nil {
			return err
		}
		if !isOrphan {
			continue
		}

		if err := s.options.Consumers.Delete(ctx, state.Key); err != nil {
			return err
		}
	}
	return nil
}

// isOrphan reports whether a consumer belonged to a deleted subscription.
func (s *Service) isOrphan(ctx context.Context, consumerID string) (bool, error) {
	rest, hasPrefix := strings.CutPrefix(consumerID, consumerPrefix)
	key, slug, _ := strings.Cut(rest, "/")
	id, err := uuid.Parse(key)
	isSubscription := hasPrefix && err == nil
	if !isSubscription {
		return false, nil
	}

	mayOwnIt := func(e entry) bool { return e.unreadable || e.Slug == slug }
	if mayOwnIt(s.known[engine.QueueID(id)]) {
		return false, nil
	}

	// The subscription may have been created after this pass read the records.
	stored, err := subscriptions.Get(ctx, s.engine, key)
	if err != nil {
		return false, err
	}
	return !mayOwnIt(stored), nil
}

// refresh reloads a queue's subscription from the store, updates its consumer and returns the entry.
func (s *Service) refresh(ctx context.Context, queue engine.QueueID) (entry, error) {
	if err := s.reconciler.Refresh(ctx, queue.String()); err != nil {
		return entry{}, err
	}

	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.known[queue], nil
}

// reconcile updates the cached subscription and its consumer to match the record r. If the queue no longer
// exists, it deletes the record.
func (s *Service) reconcile(ctx context.Context, queue engine.QueueID, r engine.Record) error {
	if r.Version == 0 {
		return s.replace(ctx, queue, entry{})
	}

	// Look up by ID, because a lagging node may still have an earlier queue with the same name.
	q, err := s.engine.Lookup(ctx, engine.QueueKey{ID: queue})
	if engine.HasCode(err, engine.QueueNotFound) {
		r.Value = nil
		_, err = s.engine.PutRecord(ctx, r)
		if engine.HasCode(err, engine.RecordChanged) {
			err = nil // another node was faster
		}

		// Stop the consumer even if the record could not be deleted.
		stopErr := s.replace(ctx, queue, entry{})
		if err != nil {
			return err
		}
		return stopErr
	}
	if err != nil {
		return err
	}

	e := s.known[queue]
	if e.version != r.Version || e.undecryptable { // its encryption key may be available again
		e = decode(r).forQueue(q)
	}
	return s.replace(ctx, queue, s.withQueue(ctx, e, q))
}

// withQueue returns a copy of the entry that refers to q and records whether q's dead-letter queue is
// unusable.
func (s *Service) withQueue(ctx context.Context, e entry, q *engine.Queue) entry {
	e.queue = q
	e.noDeadLetters = false
	if q.Redrive != nil {
		// Other errors are inconclusive and cause no warning.
		e.noDeadLetters = engine.HasCode(s.engine.CheckRedrive(ctx, q.Name, q.Kind, q.Redrive.Target), engine.NoTarget)
	}
	return e
}

// replace caches e as a queue's subscription, and starts, updates or removes the consumer to match. The
// zero entry removes the subscription.
func (s *Service) replace(ctx context.Context, queue engine.QueueID, e entry) (err error) {
	old := s.known[queue]
	hadConsumer := old.checkUsable() == nil
	if hadConsumer && old.Slug != e.Slug {
		if e.unreadable {
			s.options.Consumers.Remove(old.ConsumerID()) // keep its state, because the record may still be the same subscription
		} else {
			err = s.options.Consumers.Delete(ctx, old.ConsumerID())
		}
	}

	changed := e.version != old.version || old.undecryptable
	if changed && e.checkUsable() == nil {
		s.options.Consumers.Put(e.spec(s.options.Pusher))
	}
	if w := e.warning(); w != "" && w != old.warning() {
		s.options.Log.LogAttrs(ctx, slog.LevelWarn, "a subscription needs attention", slog.String("queue", e.QueueName.Name),
			slog.String("account", e.QueueName.Account), slog.String("reason", w))
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.known[queue] = e
	if e.version == 0 {
		delete(s.known, queue)
	}
	return err
}
