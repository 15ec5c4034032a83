package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/internal/codec"
)

// keptTasks is how many move tasks of a source are kept.
const keptTasks = 10

const (
	// readTasksSQL returns no row for a queue that is gone.
	readTasksSQL = `select coalesce(m.version, 0), coalesce(m.tasks, '[]') from queue q
		left join lateral (select version, tasks from move where queue = q.number order by version desc limit 1) m on true
		where q.number = $1`
	putTasksSQL = `with old as (delete from move where queue = $1 and version = $2),
		ended as (delete from moving where queue = $1 and not $6),
		begun as (insert into moving select $1 where $6 on conflict do nothing)
		insert into move values ($1, $2 + 1, $3, $4, $5)`
	dropTasksSQL = `with ended as (delete from moving where queue = $1)
		delete from move where ctid = (select ctid from move where queue = $1 order by version desc limit 1)`
)

// moveTask is a task as it is stored, in JSON, under the names of its fields.
type moveTask struct {
	engine.MoveTask
	// LastID is the id of the source's last message when the task started.
	LastID int64
	Pace   codec.Pace
}

// moveTasks are the tasks of one source.
type moveTasks struct {
	queue, version int64
	// all has the newest first.
	all []moveTask
	// now is the time of the change.
	now int64
}

// readTasks returns the tasks of a queue, or QueueNotFound.
func readTasks(ctx context.Context, c *conn, queue int64) (*moveTasks, error) {
	t := &moveTasks{queue: queue}
	var stored []byte
	err := c.QueryRow(ctx, readTasksSQL, queue).Scan(&t.version, &stored)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, errQueueNotFound()
	} else if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(stored, &t.all); err != nil {
		return nil, &engine.Error{Code: engine.Internal, Text: "the stored move tasks cannot be read", Err: err}
	}
	return t, nil
}

// active returns the task that runs or is being cancelled; nil for none.
func (t *moveTasks) active() *moveTask {
	if len(t.all) == 0 || t.all[0].Status != engine.MoveRunning && t.all[0].Status != engine.MoveCancelling {
		return nil
	}
	return &t.all[0]
}

// put stores the next version. The caller has the source's lock.
func (t *moveTasks) put(ctx context.Context, c *conn) error {
	stored, err := json.Marshal(t.all[:min(len(t.all), keptTasks)])
	if err != nil {
		return err
	}
	// Zero means "at once". The queue's time would not do: it may be ahead of the
	// clock.
	due := int64(0)
	task := t.active()
	if task != nil && task.Pace.Due > t.now {
		due = task.Pace.Due
	}
	_, err = c.Exec(ctx, putTasksSQL, t.queue, t.version, t.now, due, stored, task != nil)
	return err
}

// changeTasks applies change to the tasks of a source, stores them and returns
// the newest.
func (s *Store) changeTasks(ctx context.Context, source engine.QueueID, change func(*exchange, *moveTasks) error) (engine.MoveTask, error) {
	if err := s.enter(ctx); err != nil {
		return engine.MoveTask{}, err
	}
	defer s.calls.Done()
	e, err := s.registry.byID(ctx, source)
	if err != nil {
		return engine.MoveTask{}, err
	}
	var tasks *moveTasks
	err = s.transact(ctx, []int64{e.number}, func(x *exchange) (err error) {
		w := x.window(e.number)
		if w == nil {
			return errQueueNotFound()
		}
		if tasks, err = readTasks(x.ctx, x.conn, e.number); err != nil {
			return err
		}
		tasks.now = w.Now
		if err := change(x, tasks); err != nil {
			return err
		}
		return tasks.put(x.ctx, x.conn)
	})
	if err != nil {
		return engine.MoveTask{}, err
	}
	return tasks.all[0].MoveTask, nil
}

// StartMove starts a task that moves the messages of a queue.
func (s *Store) StartMove(ctx context.Context, p engine.StartMoveParams) (engine.MoveTask, error) {
	return s.changeTasks(ctx, p.Source, func(x *exchange, tasks *moveTasks) error {
		if tasks.active() != nil {
			return &engine.Error{Code: engine.MoveInProgress, Text: "a move task of the queue is active"}
		}
		w := x.window(tasks.queue)
		task := moveTask{
			MoveTask: engine.MoveTask{ID: engine.MoveID(uuid.New()), Source: w.Queue.Name, Rate: p.Rate, Started: time.UnixMilli(w.Now).UTC()},
			Pace:     codec.Pace{From: w.Now, Due: w.Now},
		}
		if p.Target != nil {
			if target, err := s.registry.loadName(x.ctx, x.conn, *p.Target); err != nil {
				return err
			} else if target == nil {
				return errQueueNotFound()
			}
			task.Target = new(*p.Target)
		}
		task.LastID, task.ToMove = w.StartMove()
		tasks.all = slices.Insert(tasks.all, 0, task)
		return nil
	})
}

// CancelMove makes a running task stop with its next step.
func (s *Store) CancelMove(ctx context.Context, p engine.CancelMoveParams) (engine.MoveTask, error) {
	return s.changeTasks(ctx, p.Source, func(_ *exchange, tasks *moveTasks) error {
		i := slices.IndexFunc(tasks.all, func(t moveTask) bool { return t.ID == p.Task })
		switch {
		case i < 0:
			return &engine.Error{Code: engine.MoveNotFound, Text: "the queue has no such move task"}
		case tasks.all[i].Status != engine.MoveRunning:
			return &engine.Error{Code: engine.MoveEnded, Text: "the move task is not running"}
		}
		tasks.all[i].Status = engine.MoveCancelling
		tasks.all[i].Pace.Due = tasks.now
		return nil
	})
}

// ListMoves returns the newest tasks of a source.
func (s *Store) ListMoves(ctx context.Context, p engine.ListMovesParams) ([]engine.MoveTask, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	e, err := s.registry.byID(ctx, p.Source)
	if err != nil {
		return nil, err
	}
	var tasks *moveTasks
	err = s.with(ctx, func(ctx context.Context, c *conn) (err error) {
		tasks, err = readTasks(ctx, c, e.number)
		return err
	})
	if err != nil {
		return nil, err
	}
	var list []engine.MoveTask
	for _, task := range tasks.all[:min(len(tasks.all), max(1, p.Limit))] {
		list = append(list, task.MoveTask)
	}
	return list, nil
}
