package subscription

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/consumer"
)

const (
	// Retries of a failed reconciliation back off from minRetryDelay to maxRetryDelay.
	minRetryDelay = time.Second
	maxRetryDelay = 30 * time.Second
	// pausePerHundred is the pause after a reconciliation, per hundred subscriptions. Without it,
	// creating n subscriptions would read all of them n times.
	pausePerHundred = 20 * time.Millisecond
)

// Start gives each stored subscription a consumer, and follows changes until
// [Service.Close]. If the store fails it keeps trying in the background.
func (s *Service) Start() {
	first := make(chan struct{})
	s.once.Do(func() {
		s.engine.Clock().Begin()
		s.running.Go(func() { s.supervise(first) })
		<-first
	})
}

// Close stops following changes. It does not stop the consumers: their registry does.
func (s *Service) Close() {
	s.cancel()
	s.once.Do(func() {}) // prevent a later Start
	s.running.Wait()
}

// supervise reconciles after each change. It closes first after the initial reconciliation.
func (s *Service) supervise(first chan<- struct{}) {
	defer s.engine.Clock().End()
	for retry := minRetryDelay; ; {
		records := subscriptions.Watch(s.engine)
		queues := s.engine.Notified(engine.QueueChanges)
		count, err := s.reconcileAll(s.lifetime)
		if first != nil {
			close(first)
			first = nil
		}
		if s.lifetime.Err() != nil {
			return
		}
		if err != nil {
			s.o.Log.Warn("subscriptions could not be brought up to date", slog.Any("error", err), slog.String("again_in", retry.String()))
			s.rest(retry)
			retry = min(2*retry, maxRetryDelay)
			continue
		}
		retry = minRetryDelay
		if count == 0 {
			queues = nil
		} else if count >= 100 {
			s.rest(time.Duration(count/100) * pausePerHundred)
		}
		if s.engine.Clock().Select(engine.Signals{s.lifetime.Done(), records, queues}) == s.lifetime.Done() {
			return
		}
	}
}

func (s *Service) rest(d time.Duration) {
	clock := s.engine.Clock()
	timer := clock.NewTimeout(clock.Now().Add(d))
	defer timer.Stop()
	clock.Select(engine.Signals{s.lifetime.Done(), timer.C()})
}

func (s *Service) lockReconcile(ctx context.Context) error {
	select {
	case s.reconcileLock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// reconcileAll applies all records and returns their number. One failure does not block the
// others. It also deletes orphaned consumer states, which may keep groups stopped.
func (s *Service) reconcileAll(ctx context.Context) (count int, err error) {
	if err := s.lockReconcile(ctx); err != nil {
		return 0, err
	}
	defer func() { <-s.reconcileLock }()
	states, err := engine.AllRecords(ctx, s.engine, consumer.RecordKind) // read first: a state is written after its subscription
	if err != nil {
		return 0, err
	}
	stored, err := engine.AllRecords(ctx, s.engine, recordKind) // reconcile decodes only what has changed
	if err != nil {
		return 0, err
	}
	records := make(map[engine.QueueID]engine.Record, len(stored))
	for queue := range s.known {
		records[queue] = engine.Record{}
	}
	for _, r := range stored {
		if id, err := uuid.Parse(r.Key); err == nil {
			records[engine.QueueID(id)] = r
		}
	}
	for queue, r := range records {
		err = cmp.Or(err, s.reconcile(ctx, queue, r))
	}
	for _, state := range states {
		if err == nil && s.isOrphan(state.Key) {
			err = s.o.Consumers.Delete(ctx, state.Key)
		}
	}
	return len(stored), err
}

// isOrphan reports whether a consumer belonged to a deleted subscription.
func (s *Service) isOrphan(consumerID string) bool {
	rest, ours := strings.CutPrefix(consumerID, consumerPrefix)
	key, slug, _ := strings.Cut(rest, "/")
	id, err := uuid.Parse(key)
	e := s.known[engine.QueueID(id)]
	return ours && err == nil && !e.unreadable && e.Slug != slug
}

// refresh reads and applies the record of one queue.
func (s *Service) refresh(ctx context.Context, queue engine.QueueID) (entry, error) {
	if err := s.lockReconcile(ctx); err != nil {
		return entry{}, err
	}
	defer func() { <-s.reconcileLock }()
	r, err := s.engine.Record(ctx, recordKind, queue.String())
	if err == nil {
		err = s.reconcile(ctx, queue, r)
	}
	return s.known[queue], err
}

// reconcile makes memory and the consumer match a queue's record.
func (s *Service) reconcile(ctx context.Context, queue engine.QueueID, r engine.Record) error {
	if r.Version == 0 {
		return s.replace(ctx, queue, entry{})
	}
	// By id: a node that is behind may still have an earlier queue under the name.
	q, err := s.engine.Lookup(ctx, engine.QueueKey{ID: queue})
	if engine.HasCode(err, engine.QueueNotFound) {
		r.Value = nil
		if _, err = s.engine.PutRecord(ctx, r); engine.HasCode(err, engine.RecordChanged) {
			err = nil // another node was faster
		}
		return cmp.Or(err, s.replace(ctx, queue, entry{}))
	}
	if err != nil {
		return err
	}
	e := s.known[queue]
	if e.version != r.Version || e.undecryptable { // its key may be back
		e = decode(r).of(q)
	}
	return s.replace(ctx, queue, s.withQueue(ctx, e, q))
}

// withQueue returns the entry updated with the current queue.
func (s *Service) withQueue(ctx context.Context, e entry, q *engine.Queue) entry {
	e.queue = q
	e.noDeadLetters = false
	if q.Redrive != nil {
		// Other errors are inconclusive and cause no warning.
		e.noDeadLetters = engine.HasCode(s.engine.CheckRedrive(ctx, q.Name, q.Kind, q.Redrive.Target), engine.NoTarget)
	}
	return e
}

// replace sets a queue's entry. The zero entry removes it.
func (s *Service) replace(ctx context.Context, queue engine.QueueID, e entry) (err error) {
	old := s.known[queue]
	switch {
	case old.checkUsable() != nil || old.Slug == e.Slug:
	case e.unreadable:
		s.o.Consumers.Remove(old.consumerID())
	default:
		err = s.o.Consumers.Delete(ctx, old.consumerID())
	}
	changed := e.version != old.version || old.undecryptable
	if changed && e.checkUsable() == nil {
		s.o.Consumers.Put(e.spec(s.o.Pusher))
	}
	if w := e.warning(); w != "" && w != old.warning() {
		s.o.Log.LogAttrs(ctx, slog.LevelWarn, "a subscription needs attention", slog.String("queue", e.QueueName.Name),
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
