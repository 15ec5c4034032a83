package sqlite

import (
	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	// The body never leaves the database.
	copyMessageSQL = `INSERT INTO messages (id, queue, fresh, arrived, grp, meta, body, large)
		SELECT ?1, ?2, ?7, ?3, ?6, coalesce(?4, meta), body, large FROM messages WHERE id = ?5
		RETURNING octet_length(meta) + octet_length(body), large`
	insertMovedSQL = `INSERT INTO moved (id, queue, sent, prior, first, account, region, name)
		SELECT ?1, ?2, CASE WHEN ?3 THEN coalesce(b.sent, m.arrived) END,
			coalesce(b.prior, 0) + coalesce(d.receives, 0), coalesce(nullif(b.first, 0), d.first_receive, 0), ?4, ?5, ?6
		FROM messages AS m LEFT JOIN deliveries AS d ON d.id = m.id LEFT JOIN moved AS b ON b.id = m.id
		WHERE m.id = ?7 RETURNING sent`
	deadLettersSQL = `SELECT d.id, d.receives, m.id IS NOT NULL, m.sent, d.grp FROM deliveries AS d INDEXED BY deliveries_tries
			LEFT JOIN moved AS m ON m.id = d.id
		WHERE d.queue = ? AND d.state = ? AND d.due IS NULL AND d.receives >= ? ORDER BY d.receives, d.id LIMIT ?`
)

// A message that was received as often as the redrive policy allows is not
// received again but moves to the dead-letter target. The receive that meets it
// moves it. One transaction moves a bounded number: the receive skips the rest,
// and the sweeper moves them later. Skipped messages must not block others,
// because lowering the limit can create a million dead letters at once.

// Limits on all moves in one transaction. Move tasks and the sweeper take
// smaller steps: at 100 a task is 50% faster, but other calls wait three times
// as long for the writer.
const (
	stepMoves     = 100
	taskMoves     = 25
	stepMoveBytes = 8 << 20
)

// mayMove reports whether the transaction may move a further message out of a
// queue.
func (t *tx) mayMove(q *queue) bool {
	most := stepMoves
	if q.deadLetters {
		most = taskMoves
	}
	bytes := int64(stepMoveBytes)
	if !t.w.reserve.held {
		bytes = receiveRoom / 4 // a copy is stored before the message goes
	}
	return t.moves < most && t.movedBytes < bytes
}

// target returns the queue that takes the dead letters of a queue now; nil when
// there is none.
func (q *queue) target(t *tx) *queue {
	if q.snapshot.Redrive == nil {
		return nil
	}
	return q.partner(t, q.snapshot.Redrive.Target)
}

// partner returns the queue of a name if messages of q can move there, else nil.
func (q *queue) partner(t *tx, name engine.QueueName) *queue {
	to := t.w.byName[name]
	if to == nil || to.snapshot.Kind != q.snapshot.Kind {
		return nil
	}
	return to
}

// deadLetter moves a message to the dead-letter target, and notes there where it came
// from, when it was sent and how often it was received.
func (q *queue) deadLetter(t *tx, to *queue, m candidate) error {
	if _, err := t.queue(to.snapshot.ID); err != nil {
		return err
	}
	id, err := to.kind().copyIn(t, m, nil)
	if err != nil {
		return err
	}
	from := q.snapshot.Name
	sent := t.now
	keeps := int64(0)
	if q.snapshot.Kind == engine.Standard {
		keeps = 1
	}
	err = t.runNow(t.w.insertMoved, func(r sqlitedb.Row) error {
		if r[0] != nil {
			sent = r.Int(0)
		}
		return nil
	}, id, to.epoch, keeps, from.Account, from.Region, from.Name, m.id)
	if err != nil {
		return err
	}
	to.moved++
	t.count(q).DeadLettered++
	t.count(to).DeadArrived++
	to.nextExpiry = min(to.nextExpiry, sent+spanMS(to.snapshot.Retention))
	return q.drop(t, m)
}

// copyRow copies the row of a message under the next id.
func (q *queue) copyRow(t *tx, from int64, meta, group any, isFresh int64) (id int64, err error) {
	id = t.w.nextID
	t.w.nextID++
	t.moves++
	found := false
	large := false
	err = t.runNow(t.w.copyMessage, func(r sqlitedb.Row) error {
		found = true
		large = r[1] != nil
		t.movedBytes += r.Int(0)
		if meta == nil {
			t.grow(q, r.Int(0)+r.Int(1))
		} else {
			t.stored(q, r.Int(0)+r.Int(1))
		}
		return nil
	}, id, q.epoch, t.now, meta, from, group, isFresh)
	if err != nil {
		return 0, err
	}
	if !found {
		return 0, internal("message %d is not there to be moved", from)
	}
	if large {
		err = t.runNow(t.w.moveBody, nil, from, id)
	}
	return id, err
}

// leaveDeadLetters notes for the sweeper that a receive has skipped dead letters.
func (q *queue) leaveDeadLetters(t *tx) {
	if !q.deadLetters {
		q.deadLetters = true
		q.deadLettersAt = t.now
		if q.fifo != nil {
			q.fifo.redriven = 0
		}
		t.touch(q)
	}
}

// moveDeadLetters moves dead letters that receives have skipped, one step's worth.
func (q *queue) moveDeadLetters(t *tx) error {
	q.deadLettersAt = t.now
	if q.target(t) == nil {
		q.deadLetters = false // a receive will note it when there is a target again
		return nil
	}
	return q.kind().redrive(t)
}

func (q standard) redrive(t *tx) error {
	to := q.target(t)
	limit := int64(max(1, q.snapshot.Redrive.MaxReceives))
	from := t.w.nextID
	for _, of := range []class{again, late} {
		if q.count[of] == 0 {
			continue
		}
		var found []candidate
		err := t.run(t.w.deadLetters, func(r sqlitedb.Row) error {
			found = append(found, candidate{id: r.Int(0), class: of, receives: r.Int(1), moved: r.Int(2) != 0, group: r.Int(4)})
			return nil
		}, q.epoch, int64(of), limit, int64(taskMoves))
		if err != nil {
			return err
		}
		for _, m := range found {
			switch {
			case m.id >= from:
				continue
			case !t.mayMove(q.queue):
				return nil
			}
			if err := q.deadLetter(t, to, m); err != nil {
				return err
			}
		}
		if len(found) == taskMoves {
			return nil
		}
	}
	q.deadLetters = false
	return nil
}
