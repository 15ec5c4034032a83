package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

const expiredRowsSQL = `SELECT m.id, d.state, m.grp FROM messages AS m INDEXED BY messages_fresh LEFT JOIN deliveries AS d ON d.id = m.id
	WHERE m.queue = ? AND m.fresh = 1 AND m.id <= ? ORDER BY m.id LIMIT ?`

// removeExpiredRows also regroups the groups that lost their head.
func (q *fifo) removeExpiredRows(t *tx, limit int64) (removed int64, err error) {
	if q.moved > 0 {
		t.touch(q.queue)
		err := t.run(t.w.forgetMovedUpTo, func(sqlitedb.Row) error {
			q.moved--
			return nil
		}, q.epoch, q.watermark, limit)
		if err != nil {
			return 0, err
		}
	}
	var last int64
	var byClass [classes]int64
	// lastOf maps each group to its last removed message.
	lastOf := make(map[int64]int64)
	var removedOf []groupRow
	err = t.run(t.w.expiredRows, func(r sqlitedb.Row) error {
		removed++
		last = r.Int(0)
		byClass[q.classOf(last, class(r.Int(1)))]++
		lastOf[r.Int(2)] = last
		removedOf = append(removedOf, groupRow{id: last, group: r.Int(2)})
		return nil
	}, q.epoch, q.watermark, limit)
	if err != nil {
		return 0, err
	}
	q.expired = removed == limit
	if removed == 0 {
		return 0, nil
	}
	t.touch(q.queue)
	for c, n := range byClass {
		q.count[c] -= n
	}
	if byClass[inFlight] > 0 {
		t.ready(q.queue, 1) // room under an in-flight limit
	}
	t.count(q.queue).Expired += removed
	if err := t.shrink(q.queue, t.w.sizeFresh, t.w.freeFresh, q.epoch, last); err != nil {
		return 0, err
	}
	if err := t.run(t.w.removeFreshDue, nil, q.epoch, last); err != nil {
		return 0, err
	}
	if err := t.run(t.w.removeFreshRows, nil, q.epoch, last); err != nil {
		return 0, err
	}
	for _, r := range removedOf {
		if lastOf[r.group] != r.id {
			continue
		}
		var g group
		if err := t.runNow(t.w.readGroup, g.take, r.group); err != nil {
			return 0, err
		}
		if g.number == 0 || g.head > last {
			continue
		}
		if err := q.regroup(t, g); err != nil {
			return 0, err
		}
	}
	return removed, nil
}

// groupRow is a message of a group.
type groupRow struct{ id, group int64 }
