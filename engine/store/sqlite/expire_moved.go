package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

const (
	firstKeptSQL = `SELECT sent FROM moved INDEXED BY moved_sent WHERE queue = ? AND sent > ? ORDER BY sent LIMIT 1`
	outlivedSQL  = `SELECT m.id, d.state, d.grp FROM moved AS m INDEXED BY moved_sent LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE m.queue = ?1 AND m.sent <= ?2 ORDER BY m.sent LIMIT ?3`
	keptSentSQL    = `SELECT sent FROM moved WHERE id = ?`
	endOutlivedSQL = `UPDATE moved SET sent = 0 WHERE queue = ? AND sent <= ? AND sent > 0`

	forgetMovedSQL     = `DELETE FROM moved WHERE id = ? RETURNING id`
	forgetMovedUpToSQL = `DELETE FROM moved WHERE id IN (
		SELECT id FROM messages INDEXED BY messages_fresh WHERE queue = ? AND fresh = 1 AND id <= ? ORDER BY id LIMIT ?) RETURNING id`
	forgetMovedHeldSQL = `DELETE FROM moved WHERE id IN (
		SELECT id FROM messages INDEXED BY messages_held WHERE queue = ? AND fresh = 0 AND id <= ?) RETURNING id`
	forgetMovedOfSQL = `DELETE FROM moved WHERE id IN (
		SELECT id FROM moved INDEXED BY moved_sent WHERE queue = ? LIMIT ?) RETURNING id`

	removeDeliverySQL = `DELETE FROM deliveries WHERE id = ?`
)

// Dead letters of standard queues keep the time of their first send, and the
// retention counts from it. The watermark follows arrival times, so it misses
// them. A message that has expired by its original send time is called
// outlived. It is hidden too, and its rows are removed in bounded steps.

// firstKept returns the earliest original send time after the given time, or
// never.
func (q *queue) firstKept(t *tx, behind int64) (int64, error) {
	sent := int64(never)
	if q.moved == 0 {
		return sent, nil
	}
	err := t.run(t.w.firstKept, func(r sqlitedb.Row) error {
		sent = r.Int(0)
		return nil
	}, q.epoch, behind)
	return sent, err
}

// outlived reports whether a message with this original send time has expired.
func (q *queue) outlived(t *tx, sent int64) bool {
	return sent+spanMS(q.snapshot.Retention) <= t.now
}

// isOutlived reports whether a message is outlived but still has its rows.
func (q *queue) isOutlived(t *tx, id int64) (bool, error) {
	if !q.lagging(t) {
		return false, nil
	}
	over := false
	err := t.run(t.w.keptSent, func(r sqlitedb.Row) error {
		over = r[0] != nil && q.outlived(t, r.Int(0))
		return nil
	}, id)
	return over, err
}

// removeOutlived removes up to limit outlived messages.
func (q *queue) removeOutlived(t *tx, limit int64) (removed int64, err error) {
	var over []candidate
	err = t.run(t.w.outlived, func(r sqlitedb.Row) error {
		over = append(over, candidate{id: r.Int(0), class: stateClass(r.Int(1)), group: r.Int(2), moved: true})
		return nil
	}, q.epoch, t.now-spanMS(q.snapshot.Retention), limit)
	if err != nil {
		return 0, err
	}
	for _, m := range over {
		if err := q.dropExpired(t, m); err != nil {
			return 0, err
		}
		if m.class == inFlight {
			t.ready(q, 1) // room under an in-flight limit
		}
	}
	q.nextExpiry = 0
	return int64(len(over)), nil
}

// endOutlived keeps outlived messages expired even if the retention grows.
func (q *queue) endOutlived(t *tx) error {
	if !q.lagging(t) {
		return nil
	}
	return t.run(t.w.endOutlived, nil, q.epoch, t.now-spanMS(q.snapshot.Retention))
}

// dropExpired drops a message and counts it as expired.
func (q *queue) dropExpired(t *tx, m candidate) error {
	t.count(q).Expired++
	return q.drop(t, m)
}

// drop removes a message with everything that belongs to it.
func (q *queue) drop(t *tx, m candidate) error {
	if m.class != fresh {
		if err := t.runNow(t.w.removeDeliveryRow, nil, m.id); err != nil {
			return err
		}
	}
	if err := q.kind().reclass(t, m.id, m.group, m.class, absent); err != nil {
		return err
	}
	if err := t.shrink(q, t.w.size, t.w.freeBody, m.id); err != nil {
		return err
	}
	t.remove(m.id)
	if m.moved {
		return q.forgetMoved(t, m.id)
	}
	return nil
}

// forgetMoved removes the row in moved of a message that leaves, if it has one.
func (q *queue) forgetMoved(t *tx, id int64) error {
	if q.moved == 0 {
		return nil
	}
	return t.runNow(t.w.forgetMoved, func(sqlitedb.Row) error {
		q.moved--
		return nil
	}, id)
}
