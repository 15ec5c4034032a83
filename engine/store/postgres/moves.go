package postgres

import (
	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

const (
	// readTasksSQL returns no row for a queue that is gone.
	readTasksSQL = `select coalesce((select tasks from move_tasks where queue = q.number order by version desc limit 1), '[]')
		from queues q where q.number = $1`
	deleteNewestTasks = `delete from move_tasks where ctid = (select ctid from move_tasks where queue = $1 order by version desc limit 1)`
	putTasksSQL       = `with old as (` + deleteNewestTasks + ` returning version),
		ended as (delete from active_moves where queue = $1 and not $5),
		begun as (insert into active_moves select $1 where $5 on conflict do nothing)
		insert into move_tasks values ($1, coalesce((select version from old), 0) + 1, $2, $3, $4)`
	deleteTasksSQL = `with ended as (delete from active_moves where queue = $1) ` + deleteNewestTasks

	activeTasks = `active_moves a cross join lateral (select due, stepped from move_tasks where queue = a.queue order by version desc limit 1) m`
	// nextTasksSQL tests, and markTaskSQL takes, an advisory lock per source queue. See [busyPause].
	nextTasksSQL = `select queue, due, pg_try_advisory_xact_lock_shared('move_tasks'::regclass::int, queue::bit(32)::int)
		from (select a.queue, m.due from ` + activeTasks + ` order by greatest(m.due, $1), m.stepped limit $2) t`
	markTaskSQL = `select pg_try_advisory_xact_lock('move_tasks'::regclass::int, $1::bigint::bit(32)::int)`
)

// MoveTasks returns the message move tasks of a source queue, or [store.ErrQueueNotFound].
func (r *reader) MoveTasks(source rules.Number) (rules.MoveTasks, error) {
	var stored []byte
	found, err := r.row(readTasksSQL, []any{source}, &stored)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, store.ErrQueueNotFound
	}
	return rules.DecodeMoveTasks(stored)
}

// PutMoveTasks replaces the stored message move tasks of a source queue, which must be locked. The write
// is sent with the next round trip.
func (t *transaction) PutMoveTasks(source rules.Number, tasks rules.MoveTasks, now rules.Time) error {
	args, err := putTasksArgs(source, tasks, now)
	if err != nil {
		return err
	}

	t.write(putTasksSQL, args...)
	return nil
}

func putTasksArgs(source rules.Number, tasks rules.MoveTasks, now rules.Time) ([]any, error) {
	// Zero means immediately. The queue's own time cannot express that, because it may be ahead of the
	// clock.
	due := int64(0)
	task := tasks.Active()
	if task != nil && task.Pace.Due > int64(now) {
		due = task.Pace.Due
	}

	stored, err := tasks.Encode()
	if err != nil {
		return nil, err
	}

	return []any{source, now, due, stored, task != nil}, nil
}

// dueTasks returns up to limit source queues whose move tasks are due and that no other node is working
// on, along with the time to check again.
func (r *reader) dueTasks(now rules.Time, limit int) (store.Due, error) {
	due := store.Due{Next: rules.Never}
	var source store.DueQueue
	var free bool
	r.each(nextTasksSQL, []any{now, limit}, []any{&source.Number, &source.At, &free}, func() error {
		switch {
		case source.At > now:
			due.Next = min(due.Next, source.At)
		case !free:
			due.Next = min(due.Next, now+busyPause)
		default:
			due.Queues = append(due.Queues, source)
		}
		return nil
	})

	err := r.send()
	return due, err
}
