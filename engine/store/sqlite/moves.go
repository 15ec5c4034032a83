package sqlite

import (
	"context"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	insertMoveSQL = `INSERT INTO moves (id, source, target_account, target_region, target_name,
		rate, status, failure, moved, to_move, boundary, started, paced, due, turn) VALUES (?, ?, ?, ?, ?, ?, 0, 0, 0, ?, ?, ?, ?, ?, ?)`
	findMoveSQL  = `SELECT ` + moveColumns + ` FROM moves WHERE id = ?`
	trimMovesSQL = `DELETE FROM moves WHERE source = ?1 AND number <= (
		SELECT number FROM moves INDEXED BY moves_source WHERE source = ?1 ORDER BY number DESC LIMIT 1 OFFSET 10)`
	removeMovesSQL = `DELETE FROM moves WHERE source = ?`

	moveSourceSQL = `SELECT number, account, region, name FROM queues WHERE id = ?`
	listMovesSQL  = `SELECT ` + moveColumns + ` FROM moves INDEXED BY moves_source WHERE source = ? ORDER BY number DESC LIMIT ?`
)

// StartMove starts a task that moves the messages of a queue.
func (s *Store) StartMove(ctx context.Context, p engine.StartMoveParams) (engine.MoveTask, error) {
	if err := s.enter(ctx); err != nil {
		return engine.MoveTask{}, err
	}
	defer s.calls.Done()
	id, err := uuid.NewRandom()
	if err != nil {
		return engine.MoveTask{}, &engine.Error{Code: engine.Internal, Text: "no random bytes for a task id", Err: err}
	}
	if p.Target != nil {
		p.Target = new(*p.Target)
	}
	var task engine.MoveTask
	err = s.do(ctx, &request{name: "the start of a move task", run: func(t *tx) error {
		q, err := t.queue(p.Source)
		if err != nil {
			return err
		}
		task = engine.MoveTask{
			ID: engine.MoveID(id), Source: q.snapshot.Name, Target: p.Target, Rate: p.Rate, Started: fromMS(t.now),
		}
		return startMove(t, q, &task)
	}})
	if err != nil {
		return engine.MoveTask{}, err
	}
	return task, nil
}

func startMove(t *tx, q *queue, task *engine.MoveTask) error {
	if err := t.room(); err != nil {
		return err
	}
	last := &moveTask{MoveTask: engine.MoveTask{Status: engine.MoveCompleted}}
	err := t.run(t.w.lastMove, func(r sqlitedb.Row) (err error) {
		*last, err = readMove(r)
		return err
	}, q.number, int64(1))
	if err != nil {
		return err
	}
	var account, region, name any
	switch {
	case last.active():
		return &engine.Error{Code: engine.MoveInProgress, Text: "a move task of the queue is active"}
	case task.Target != nil && t.w.byName[*task.Target] == nil:
		return errQueueNotFound()
	case task.Target != nil:
		account = task.Target.Account
		region = task.Target.Region
		name = task.Target.Name
	}
	if err := q.settle(t); err != nil {
		return err
	}
	if err := q.removeExpired(t); err != nil {
		return err
	}
	task.ToMove = q.visible()
	err = t.run(t.w.insertMove, nil, task.ID[:], q.number, account, region, name, int64(task.Rate),
		task.ToMove, t.w.nextID-1, t.now, t.now, t.now, t.w.nextID)
	if err != nil {
		return err
	}
	return t.run(t.w.trimMoves, nil, q.number)
}

// CancelMove makes a running task stop with its next step.
func (s *Store) CancelMove(ctx context.Context, p engine.CancelMoveParams) (engine.MoveTask, error) {
	if err := s.enter(ctx); err != nil {
		return engine.MoveTask{}, err
	}
	defer s.calls.Done()
	var task engine.MoveTask
	err := s.do(ctx, &request{name: "the cancelling of a move task", run: func(t *tx) error {
		q, err := t.queue(p.Source)
		if err != nil {
			return err
		}
		m := moveTask{source: -1}
		err = t.run(t.w.findMove, func(r sqlitedb.Row) (err error) {
			m, err = readMove(r)
			return err
		}, p.Task[:])
		switch {
		case err != nil:
			return err
		case m.source != q.number:
			return &engine.Error{Code: engine.MoveNotFound, Text: "the queue has no such move task"}
		case m.Status != engine.MoveRunning:
			return &engine.Error{Code: engine.MoveEnded, Text: "the move task is not running"}
		}
		m.Status = engine.MoveCancelling
		m.Source = q.snapshot.Name
		m.pace.Due = t.now
		task = m.MoveTask
		return m.put(t)
	}})
	if err != nil {
		return engine.MoveTask{}, err
	}
	return task, nil
}

// ListMoves returns the newest tasks of a source.
func (s *Store) ListMoves(ctx context.Context, p engine.ListMovesParams) ([]engine.MoveTask, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	var tasks []engine.MoveTask
	var number int64
	var source engine.QueueName
	err := s.readers.with(func(rd *reader) error {
		err := rd.moveSource.Run(func(r sqlitedb.Row) error {
			number = r.Int(0)
			source = engine.QueueName{Namespace: engine.Namespace{Account: r.Text(1), Region: r.Text(2)}, Name: r.Text(3)}
			return nil
		}, p.Source[:])
		if err != nil || number == 0 {
			return err
		}
		return rd.moves.Run(func(r sqlitedb.Row) error {
			m, err := readMove(r)
			m.Source = source
			tasks = append(tasks, m.MoveTask)
			return err
		}, number, int64(max(1, p.Limit)))
	})
	if err != nil {
		return nil, unavailable(err)
	}
	if number == 0 {
		return nil, errQueueNotFound()
	}
	return tasks, nil
}

// Move does one bounded step of the active tasks.
func (s *Store) Move(ctx context.Context) (engine.SweepResult, error) {
	if err := s.enter(ctx); err != nil {
		return engine.SweepResult{}, err
	}
	defer s.calls.Done()
	var r engine.SweepResult
	err := s.do(ctx, &request{name: "a step of a move task", run: func(t *tx) error {
		r = engine.SweepResult{}
		return moveStep(t, &r)
	}})
	if err != nil {
		return engine.SweepResult{}, err
	}
	return r, nil
}

// moveStep runs one step of the task that has waited longest. Other calls wait
// for it, so it takes a few milliseconds at most.
func moveStep(t *tx, r *engine.SweepResult) error {
	m, err := nextMove(t)
	if err != nil || m == nil {
		return err
	}
	if m.pace.Due <= t.now {
		if err := m.step(t); err != nil {
			return err
		}
		if m, err = nextMove(t); err != nil || m == nil {
			return err
		}
	}
	if r.More = m.pace.Due <= t.now; !r.More {
		r.Next = fromMS(m.pace.Due)
	}
	return nil
}
