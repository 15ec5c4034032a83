package store

import (
	"context"
	"errors"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// maxTasksPerStep is the maximum number of move tasks that one call of Move advances.
const maxTasksPerStep = 16

// changeTasks applies change to the move tasks of a source queue in a transaction, and returns the newest
// task.
func changeTasks(ctx context.Context, s *Store, source engine.QueueID, change func(*Transaction, *rules.Queue, *rules.MoveTasks) error) (engine.MoveTask, error) {
	return onQueue(ctx, s, source, func(e *Entry, newest *engine.MoveTask) error {
		return s.submit(ctx, &call{
			name:   "the change of a move task",
			queue:  e.Number,
			others: e.otherPartitions(),
			run: func(t *Transaction, q *rules.Queue) error {
				tasks := must(t.driver.MoveTasks(q.Number))
				if err := change(t, q, &tasks); err != nil {
					return err
				}

				rules.Abort(t.driver.PutMoveTasks(q.Number, tasks, q.Now()))
				*newest = tasks[0].MoveTask
				return nil
			},
		})
	})
}

// StartMove starts a message move task from p.Source to p.Target, or back to each message's original queue
// if p.Target is nil. It fails if a task is already active, the target does not exist or the disk is full.
func (s *Store) StartMove(ctx context.Context, p engine.StartMoveParams) (engine.MoveTask, error) {
	return changeTasks(ctx, s, p.Source, func(t *Transaction, source *rules.Queue, tasks *rules.MoveTasks) error {
		if t.diskFullErr != nil {
			return t.diskFullErr
		}
		if p.Target != nil && tasks.Active() == nil {
			rules.Abort(s.registry.Refresh(t.driver))
			if s.registry.ByName(*p.Target) == nil {
				return ErrQueueNotFound
			}
		}

		return tasks.Start(source, p)
	})
}

// CancelMove marks a running move task as cancelling. The task stops at its next step.
func (s *Store) CancelMove(ctx context.Context, p engine.CancelMoveParams) (engine.MoveTask, error) {
	return changeTasks(ctx, s, p.Source, func(_ *Transaction, source *rules.Queue, tasks *rules.MoveTasks) error {
		return tasks.Cancel(p.Task, source.Now())
	})
}

// ListMoves returns the most recent move tasks of a source queue, newest first.
func (s *Store) ListMoves(ctx context.Context, p engine.ListMovesParams) ([]engine.MoveTask, error) {
	return onQueue(ctx, s, p.Source, func(e *Entry, list *[]engine.MoveTask) error {
		return s.driver.View(ctx, ForOther, func(r Reader) error {
			tasks, err := r.MoveTasks(e.Number)
			if err != nil {
				return err
			}

			for _, task := range tasks[:min(len(tasks), max(1, p.Limit))] {
				*list = append(*list, task.MoveTask)
			}
			return nil
		})
	})
}

// Move advances the move tasks that are due by one bounded step each. A failing task does not stop the
// others.
func (s *Store) Move(ctx context.Context) (engine.SweepResult, error) {
	if err := s.Enter(ctx); err != nil {
		return engine.SweepResult{}, err
	}
	defer s.Leave()

	due, err := s.readDue(ctx, ForMove, maxTasksPerStep)
	if err != nil {
		return engine.SweepResult{}, err
	}

	var failures error
	stepped := false
	for _, source := range due.Queues {
		step := &call{
			name:    "a step of a move task",
			purpose: ForMove,
			queue:   source.Number,
			run:     stepTask,
		}
		if e := s.registry.ByNumber(source.Number); e != nil {
			step.others = e.otherPartitions()
		}

		err := s.submit(ctx, step)
		if engine.ErrorCode(err) == engine.QueueNotFound {
			continue // the queue was deleted along with its tasks
		}
		failures = errors.Join(failures, err)
		stepped = stepped || err == nil
	}

	if stepped {
		// Returning an error would slow down the healthy tasks. A persistent error is returned once they
		// are idle.
		return engine.SweepResult{More: true}, nil
	}
	return engine.SweepResult{Next: due.Next.UTC()}, failures
}

// stepTask advances the active move task of a queue by one step. It does nothing if another node has
// finished the task.
func stepTask(t *Transaction, source *rules.Queue) error {
	tasks := must(t.driver.MoveTasks(source.Number))
	task := tasks.Active()
	switch {
	case task == nil:
		return nil
	case task.Status == engine.MoveRunning && t.diskFullErr != nil:
		return t.diskFullErr
	}

	task.Step(source)
	rules.Abort(t.driver.PutMoveTasks(source.Number, tasks, source.Now()))
	return nil
}
