package triage

import (
	"context"
	"log/slog"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

// retryDelay is how long a task waits after a step that failed.
const retryDelay = 2 * time.Second

// stall records a task's failed step and when to retry it.
type stall struct {
	err   error
	retry time.Time
}

// wake makes the runner read the tasks again.
func (s *Service) wake() { background.Signal(s.wakeups) }

// run executes the steps of all running tasks, one at a time, until ctx is canceled.
func (s *Service) run(ctx context.Context) {
	for ctx.Err() == nil {
		tasks, err := s.load(ctx)
		if err != nil && ctx.Err() == nil {
			s.log.Warn("cannot read the tasks; will retry", slog.Any("error", err))
			s.wait(ctx, s.clock.Now().Add(retryDelay))
			continue
		}

		for {
			r, due := s.earliest(tasks)
			if !s.wait(ctx, due) || !s.tryStep(ctx, r) {
				break
			}
		}
	}
}

// earliest returns the running task that is due first and its due time, or nil and zero if no task is
// running.
func (s *Service) earliest(tasks []record) (next *record, at time.Time) {
	for i := range tasks {
		r := &tasks[i]
		if r.State != Running {
			s.stalled.Delete(r.ID)
			continue
		}

		due := r.Due
		if stalled, ok := s.stalled.Load(r.ID); ok && stalled.(stall).retry.After(due) {
			due = stalled.(stall).retry
		}
		if next == nil || due.Before(at) {
			next = r
			at = due
		}
	}
	return next, at
}

// wait blocks until at, a wakeup or the cancellation of ctx, and reports whether at was reached. A zero
// time is never reached.
func (s *Service) wait(ctx context.Context, at time.Time) bool {
	var due <-chan struct{}
	if !at.IsZero() {
		timer := s.clock.NewRateTimer(at.Truncate(time.Millisecond))
		defer timer.Stop()
		due = timer.C()
	}
	return s.clock.Select(engine.Signals{due, s.wakeups, s.engine.Orphans(), ctx.Done()}) == due
}

// tryStep runs one step of a task and updates r. If it returns false, the step failed and the caller must
// reload the record.
func (s *Service) tryStep(ctx context.Context, r *record) bool {
	next, err := s.step(ctx, *r)
	switch {
	case err == nil:
		*r = next
		s.stalled.Delete(r.ID)
		if r.State != Running {
			s.log.Info("a task ended", slog.String("task", r.ID), slog.String("queue", r.Queue.Name), slog.String("state", string(r.State)),
				slog.Int64("messages", r.Moved), slog.Any("omitted", r.LeftOut), slog.String("failure", r.Failure))
		}
	case ctx.Err() == nil && !engine.HasCode(err, engine.RecordChanged):
		_, wasStalled := s.stalled.Swap(r.ID, stall{err, s.clock.Now().Add(retryDelay)})
		if !wasStalled {
			s.log.Warn("a task step failed and will be retried", slog.String("task", r.ID), slog.Any("error", err))
		}
	}
	return err == nil
}
