package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// One call of Move serves up to stepTasks tasks, and each moves up to taskMoves messages.
const (
	stepTasks = 16
	taskMoves = 100
)

const (
	activeTasks = `moving a cross join lateral (select due, stepped from move where queue = a.queue order by version desc limit 1) m`
	// nextTasksSQL and markTaskSQL use a mark for each source: see [busyPause].
	nextTasksSQL = `select queue, due, pg_try_advisory_xact_lock_shared('move'::regclass::int, queue::bit(32)::int)
		from (select a.queue, m.due from ` + activeTasks + ` order by greatest(m.due, $1), m.stepped limit $2) t`
	markTaskSQL = `select pg_try_advisory_xact_lock('move'::regclass::int, $1::bigint::bit(32)::int)`
)

// waitingTask is the source of an active task.
type waitingTask struct {
	Queue, Due int64
	// Free is false while another node works on it.
	Free bool
}

// Move does one bounded step of the active tasks, each in a transaction of its own.
func (s *Store) Move(ctx context.Context) (engine.SweepResult, error) {
	if err := s.enter(ctx); err != nil {
		return engine.SweepResult{}, err
	}
	defer s.calls.Done()
	now := s.now()
	tasks, err := queryAll[waitingTask](ctx, s, nextTasksSQL, now, stepTasks)
	if err != nil {
		return engine.SweepResult{}, err
	}
	var failures error
	next := int64(rules.Never)
	stepped := false
	for _, task := range tasks {
		switch {
		case task.Due > now:
			next = min(next, task.Due)
		case !task.Free:
			next = min(next, now+busyPause)
		default:
			err := s.transact(ctx, []int64{task.Queue}, func(x *exchange) error { return stepTask(x, task.Queue) })
			failures = errors.Join(failures, err)
			stepped = stepped || err == nil
		}
	}
	if stepped {
		// A task that has failed must not slow the others down. It fails again once
		// they are idle.
		return engine.SweepResult{More: true}, nil
	}
	return sweepAt(next), failures
}

// stepTask does one step of the active task of a source, unless another node was quicker.
func stepTask(x *exchange, source int64) error {
	w := x.window(source)
	if w == nil {
		_, err := x.conn.Exec(x.ctx, dropTasksSQL, source)
		return err
	}
	if _, err := x.conn.Exec(x.ctx, markTaskSQL, source); err != nil {
		return err
	}
	tasks, err := readTasks(x.ctx, x.conn, source)
	if err != nil {
		return err
	}
	task := tasks.active()
	if task == nil {
		return nil
	}
	task.step(w)
	tasks.now = w.Now
	return tasks.put(x.ctx, x.conn)
}

func (t *moveTask) step(w *rules.Window) {
	if t.Status == engine.MoveCancelling {
		t.Status = engine.MoveCancelled
		return
	}
	moved, ended, failure := w.Move(t.LastID, t.Target, int(t.Pace.Begin(w.Now, t.Rate, t.Moved, taskMoves)))
	t.Moved += int64(moved)
	t.Pace.End(w.Now, t.Rate, t.Moved)
	if failure != engine.NoFailure {
		t.Status = engine.MoveFailed
		t.Failure = failure
	} else if ended {
		t.Status = engine.MoveCompleted
	}
}

// queryAll runs one statement and returns its rows, whose columns are the fields of T.
func queryAll[T any](ctx context.Context, s *Store, sql string, args ...any) (all []T, err error) {
	err = s.with(ctx, func(ctx context.Context, c *conn) error {
		rows, err := c.Query(ctx, sql, args...)
		if err == nil {
			all, err = pgx.CollectRows(rows, pgx.RowToStructByPos[T])
		}
		return err
	})
	return all, err
}
