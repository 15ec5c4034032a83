package sqlite

import (
	"fmt"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	nextMoveSQL = `SELECT ` + moveColumns + `, due, turn FROM moves INDEXED BY moves_active
		WHERE status < 2 AND due >= 0 ORDER BY due, turn LIMIT ?`
	moveQueueSQL = `SELECT id FROM queues WHERE number = ?`

	readMetaSQL = `SELECT m.meta, b.account, b.region, b.name FROM messages AS m LEFT JOIN moved AS b ON b.id = m.id WHERE m.id = ?`
	moveColumns = `number, id, source, target_account, target_region, target_name, rate, status, failure, moved, to_move, boundary, started, paced`
	putMoveSQL  = `UPDATE moves SET status = ?2, failure = ?3, moved = ?4, paced = ?5, due = ?6, turn = ?7 WHERE number = ?1`
)

// nextMove returns the active task whose turn is next, nil for none.
func nextMove(t *tx) (*moveTask, error) {
	var next *moveTask
	err := t.run(t.w.nextMove, func(r sqlitedb.Row) error {
		m, err := readMove(r)
		m.pace.Due = r.Int(14)
		m.turn = r.Int(15)
		next = &m
		return err
	}, int64(1))
	return next, err
}

// step does one step of the task.
func (m *moveTask) step(t *tx) error {
	if m.Status == engine.MoveCancelling {
		m.Status = engine.MoveCancelled
		return m.put(t)
	}
	q, err := m.sourceQueue(t)
	if err != nil {
		return err
	}
	if err := t.room(); err != nil {
		return err
	}
	if err := q.settle(t); err != nil {
		return err
	}
	if n := m.pace.Begin(t.now, m.Rate, m.Moved, taskMoves); n > 0 {
		if err := q.kind().moveSome(t, m, n); err != nil {
			return err
		}
	}
	m.pace.End(t.now, m.Rate, m.Moved)
	m.turn = t.w.nextID
	return m.put(t)
}

func (m *moveTask) sourceQueue(t *tx) (*queue, error) {
	var id engine.QueueID
	err := t.run(t.w.moveQueue, func(r sqlitedb.Row) error {
		copy(id[:], r.Blob(0))
		return nil
	}, m.source)
	if err != nil {
		return nil, err
	}
	return t.queue(id)
}

func (q standard) moveSome(t *tx, m *moveTask, n int64) error {
	// They read one more, to know whether any are left.
	walks := []*walk{q.walk(t, again, n+1), q.walk(t, fresh, n+1), q.walk(t, late, n+1)}
	if q.groups > 0 {
		walks = append(walks, q.walkGroups(t, again, n+1, nil), q.walkGroups(t, late, n+1, nil))
	}
	if q.aside {
		walks = append(walks, q.walkAside(t, n+1))
	}
	for _, w := range walks {
		w.below = m.boundary + 1
	}
	for {
		w, c, err := oldest(walks...)
		switch {
		case err != nil:
			return err
		case w == nil:
			m.end(t, q.queue)
			return nil
		case t.expiry && c.sent >= 0 && q.outlived(t, c.sent):
			if t.dropped >= stepRows {
				return nil
			}
			t.dropped++
			if err := q.dropExpired(t, c); err != nil {
				return err
			}
			w.take()
			continue
		case n == 0 || !t.mayMove(q.queue):
			return nil
		}
		if moved, err := m.move(t, q.queue, c); err != nil || !moved {
			return err
		}
		w.take()
		n--
	}
}

// end ends a task that has found no more to move, unless messages are due and not
// visible yet, or behind expired ones.
func (m *moveTask) end(t *tx, q *queue) {
	if q.nextDue > t.now && (q.fifo == nil || !q.expired) {
		m.Status = engine.MoveCompleted
	}
}

// move moves and counts one message, or makes the task fail.
func (m *moveTask) move(t *tx, q *queue, c candidate) (moved bool, err error) {
	failure, err := m.copyMessage(t, q, c)
	if err != nil {
		return false, err
	}
	if failure != engine.NoFailure {
		m.Status = engine.MoveFailed
		m.Failure = failure
		return false, nil
	}
	m.Moved++
	return true, nil
}

// copyMessage moves one message to where the task says, as a new message.
func (m *moveTask) copyMessage(t *tx, q *queue, c candidate) (engine.MoveFailure, error) {
	var meta []byte
	to := m.Target
	fromNowhere := true
	err := t.runNow(t.w.readMeta, func(r sqlitedb.Row) error {
		meta = append(meta, r.Blob(0)...)
		if r[1] != nil && m.Target == nil {
			fromNowhere = false
			to = &engine.QueueName{Namespace: engine.Namespace{Account: r.Text(1), Region: r.Text(2)}, Name: r.Text(3)}
		}
		return nil
	}, c.id)
	if err != nil {
		return engine.NoFailure, err
	}
	if m.Target == nil && fromNowhere {
		return engine.SourceUnknown, nil
	}
	target := q.partner(t, *to)
	if target == nil {
		return engine.TargetGone, nil
	}
	if _, large := codec.DecodeHead(meta); !target.snapshot.TakesMoved(large) {
		return engine.TooLarge, nil
	}
	if _, err := t.queue(target.snapshot.ID); err != nil {
		return engine.NoFailure, err
	}
	if meta, err = renewMeta(meta, q.snapshot.Kind); err != nil {
		return engine.NoFailure, err
	}
	if _, err := target.kind().copyIn(t, c, meta); err != nil {
		return engine.NoFailure, err
	}
	return engine.NoFailure, q.drop(t, c)
}

// renewMeta sets a new message id, which on a FIFO queue is the deduplication id too.
func renewMeta(meta []byte, kind engine.Kind) ([]byte, error) {
	id, err := uuid.NewRandom()
	if err != nil {
		return nil, err
	}
	if kind == engine.FIFO {
		m, err := codec.DecodeMessage(meta)
		if err != nil {
			return nil, err
		}
		m.ID = engine.MessageID(id)
		m.Dedup = id.String()
		return codec.EncodeMessage(&m), nil
	}
	return meta, codec.SetMessageID(meta, engine.MessageID(id))
}

// moveTask is a task as it is stored.
type moveTask struct {
	engine.MoveTask
	number   int64
	source   int64 // number of the queue
	boundary int64
	pace     codec.Pace
	turn     int64
}

// readMove reads the columns of a task. Its source has no name yet.
func readMove(r sqlitedb.Row) (moveTask, error) {
	m := moveTask{number: r.Int(0), source: r.Int(2), boundary: r.Int(11), pace: codec.Pace{From: r.Int(13)}}
	if copy(m.ID[:], r.Blob(1)) != len(m.ID) {
		return m, fmt.Errorf("move task %d has no id", m.number)
	}
	if r[5] != nil {
		m.Target = &engine.QueueName{
			Namespace: engine.Namespace{Account: r.Text(3), Region: r.Text(4)}, Name: r.Text(5),
		}
	}
	m.Rate = int(r.Int(6))
	m.Status = engine.MoveStatus(r.Int(7))
	m.Failure = engine.MoveFailure(r.Int(8))
	m.Moved = r.Int(9)
	m.ToMove = r.Int(10)
	m.Started = fromMS(r.Int(12))
	return m, nil
}

func (m *moveTask) active() bool {
	return m.Status == engine.MoveRunning || m.Status == engine.MoveCancelling
}

// put stores the fields of a task that change.
func (m *moveTask) put(t *tx) error {
	return t.run(t.w.putMove, nil, m.number, int64(m.Status), int64(m.Failure), m.Moved, m.pace.From, m.pace.Due, m.turn)
}
