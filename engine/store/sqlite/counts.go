package sqlite

import (
	"context"

	"queues/engine"
)

// Counts returns the sizes of a queue.
func (s *Store) Counts(ctx context.Context, queue engine.QueueID) (engine.Counts, error) {
	if err := s.enter(ctx); err != nil {
		return engine.Counts{}, err
	}
	defer s.calls.Done()
	var c engine.Counts
	err := s.do(ctx, &request{name: "a count", run: func(t *tx) error {
		q, err := t.queue(queue)
		if err != nil {
			return err
		}
		if err := q.settle(t); err != nil {
			return err
		}
		if err := q.removeExpired(t); err != nil {
			return err
		}
		c = engine.Counts{Visible: q.visible(), InFlight: q.count[inFlight], Delayed: q.count[delayed]}
		oldest, err := q.oldest(t)
		if err != nil || !oldest.found {
			return err
		}
		over := int64(-1)
		if t.expiry {
			over = t.now - spanMS(q.snapshot.Retention)
		}
		kept, err := q.firstKept(t, over)
		c.Oldest = fromMS(min(oldest.arrived, kept))
		return err
	}})
	return c, err
}
