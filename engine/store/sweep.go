package store

import (
	"context"
	"errors"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// maxQueuesPerStep is how many queues one transaction of background work locks.
const maxQueuesPerStep = 32

func (s *Store) readDue(ctx context.Context, p Purpose, limit int) (due Due, err error) {
	err = s.driver.View(ctx, ForOther, func(r Reader) (err error) {
		due, err = r.Due(p, s.driver.Now().Now, limit)
		return err
	})
	return due, err
}

// Sweep does one bounded step of background work: it applies expirations and timeouts, moves pending dead
// letters, shrinks archives, compacts statistics and deletes garbage rows.
func (s *Store) Sweep(ctx context.Context) (engine.SweepResult, error) {
	if err := s.Enter(ctx); err != nil {
		return engine.SweepResult{}, err
	}
	defer s.Leave()

	swept, failure := s.sweepDue(ctx)
	shrunk, err := s.shrinkArchives(ctx)
	failure = errors.Join(failure, err)

	// Collect garbage even after a failure, so that a corrupt queue cannot cause the disk to fill up.
	var collected engine.SweepResult
	err = s.submit(ctx, &call{
		name: "a sweep",
		run: func(t *Transaction, _ *rules.Queue) error {
			idle := !swept.More && t.changes.Calls == 1
			collected = must(t.driver.CollectGarbage(t.rules.Now, idle))
			return nil
		},
	})

	switch {
	case err != nil:
		return engine.SweepResult{}, errors.Join(failure, err)
	case swept.More || shrunk || collected.More:
		return engine.SweepResult{More: true}, nil // a persistent failure is returned once no other work is left
	}
	return engine.SweepResult{Next: engine.Earliest(swept.Next, collected.Next)}, failure
}

// sweepDue sweeps up to [maxQueuesPerStep] queues that are due. A queue with remaining work stays due.
func (s *Store) sweepDue(ctx context.Context) (engine.SweepResult, error) {
	due, err := s.readDue(ctx, ForSweep, maxQueuesPerStep)
	if err != nil {
		return engine.SweepResult{}, err
	}
	if len(due.Queues) == 0 {
		return engine.SweepResult{Next: due.Next.UTC()}, nil
	}

	err = s.submit(ctx, sweepCall(due.Queues))
	if err == nil {
		return engine.SweepResult{More: true}, nil
	}

	var result engine.SweepResult
	if len(due.Queues) > 1 && mayBeCorruption(ctx, err) {
		// One corrupt queue must not stop the others.
		for i := range due.Queues {
			if s.submit(ctx, sweepCall(due.Queues[i:i+1])) == nil {
				result.More = true
			}
		}
	}

	return result, err
}

// sweepCall returns a call that sweeps the queues and compacts their old statistics.
func sweepCall(due []DueQueue) *call {
	c := &call{name: "a sweep", purpose: ForSweep}
	for _, d := range due {
		c.others = append(c.others, d.Number)
	}

	c.run = func(t *Transaction, _ *rules.Queue) (corruptErr error) {
		var withOldMinutes []*rules.Queue
		for _, d := range due {
			q, err := t.Queue(d.Number)
			switch {
			case err == nil && q.Stored().SweepAt == d.At:
				q.Sweep()
				if q.History().NeedsRollUp() {
					withOldMinutes = append(withOldMinutes, q)
				}
			case err == nil || engine.ErrorCode(err) == engine.QueueNotFound: // already swept, rescheduled or deleted
				t.changes.StaleSweeps = append(t.changes.StaleSweeps, d)
			default:
				corruptErr = err
			}
		}

		t.rollUp(withOldMinutes)
		return corruptErr
	}

	return c
}
