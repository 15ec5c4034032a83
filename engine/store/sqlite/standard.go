package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

const (
	countDueSQL = `SELECT count(*), sum(state = 1), sum(receives > 2) FROM (
		SELECT state, receives FROM deliveries INDEXED BY deliveries_due
		WHERE queue = ?1 AND due <= ?2 ORDER BY due, id LIMIT ?3)`
	promoteDueSQL = `UPDATE deliveries SET state = CASE WHEN receives > 2 THEN 4 ELSE 3 END, due = NULL
		WHERE id IN (SELECT id FROM deliveries INDEXED BY deliveries_due
			WHERE queue = ?1 AND due <= ?2 ORDER BY due, id LIMIT ?3)`
	firstDueSQL = `SELECT due FROM deliveries INDEXED BY deliveries_due
		WHERE queue = ? AND due IS NOT NULL ORDER BY due LIMIT 1`
	holdMessageSQL = `INSERT INTO deliveries (id, queue, state, due, stamp, receives, grp) VALUES (?, ?, ?, ?, 0, 0, ?)`
)

// standard is a standard queue. Fresh messages are received in the order of their
// ids, from the cursor on, mixed by age with those that are visible again. Its send
// and receive are in send.go and receive.go.
type standard struct{ *queue }

// fair is a standard queue that has messages with a group. A group that has much in
// flight does not hold up the others.
type fair struct{ standard }

func (q standard) catchUp(t *tx) error { return q.expire(t) }

func (q standard) reclass(t *tx, _, group int64, from, to class) error {
	t.touch(q.queue)
	q.count[from]--
	if to != absent {
		q.count[to]++
	}
	q.noteGroup(t, group, from, to)
	return nil
}

func (q standard) unreceive(t *tx, id int64, d deliveryRow) (class, error) {
	to := q.returned(d.receives - 1)
	return to, t.run(t.w.release, nil, id, int64(to))
}

func (q standard) copyIn(t *tx, from candidate, meta any) (id int64, err error) {
	delay := int64(0)
	if meta != nil {
		delay = spanMS(q.snapshot.Delay)
	}
	group := ""
	if from.group > 0 {
		err := t.runNow(t.w.fairName, func(r sqlitedb.Row) error {
			group = r.Text(0)
			return nil
		}, from.group)
		if err != nil {
			return 0, err
		}
	}
	isFresh, err := q.enter(t, t.w.nextID, group, delay)
	if err != nil {
		return 0, err
	}
	q.nextExpiry = min(q.nextExpiry, t.now+spanMS(q.snapshot.Retention))
	return q.copyRow(t, from.id, meta, nil, isFresh)
}

func (q standard) promote(t *tx, limit int64) (promoted int64, err error) {
	if q.nextDue > t.now {
		return 0, nil
	}
	var wereDelayed, nowLate int64
	err = t.run(t.w.countDue, func(r sqlitedb.Row) error {
		promoted = r.Int(0)
		wereDelayed = r.Int(1)
		nowLate = r.Int(2)
		return nil
	}, q.epoch, t.now, limit)
	if err != nil {
		return 0, err
	}
	if promoted > 0 {
		if err := q.noteDue(t, limit); err != nil {
			return 0, err
		}
		if err := t.run(t.w.promoteDue, nil, q.epoch, t.now, limit); err != nil {
			return 0, err
		}
		t.ready(q.queue, promoted)
		q.count[delayed] -= wereDelayed
		q.count[inFlight] -= promoted - wereDelayed
		t.count(q.queue).Returned += promoted - wereDelayed
		q.count[late] += nowLate
		q.count[again] += promoted - nowLate
	}
	q.nextDue = never
	return promoted, t.run(t.w.firstDue, func(r sqlitedb.Row) error {
		q.nextDue = r.Int(0)
		return nil
	}, q.epoch)
}

// enter counts a new message that is hidden for a delay, and stores its delivery row
// if it needs one. It returns 1 for a fresh message, which does not.
func (q standard) enter(t *tx, id int64, group string, delay int64) (isFresh int64, err error) {
	switch {
	case group != "":
		return 0, q.sendToGroup(t, group, id, delay)
	case delay > 0:
		t.due(q.queue, t.now+delay)
		q.count[delayed]++
		return 0, t.runNow(t.w.holdMessage, nil, id, q.epoch, int64(delayed), t.now+delay, nil)
	}
	t.ready(q.queue, 1)
	q.count[fresh]++
	return 1, nil
}

func (q standard) removeExpiredRows(t *tx, limit int64) (removed int64, err error) {
	r, err := removeRows(t, q.queue, q.epoch, q.watermark, limit)
	if err != nil {
		return 0, err
	}
	q.expired = r.rows == limit
	if r.rows > 0 {
		t.touch(q.queue)
		for c, n := range r.byClass {
			q.count[c] -= n
		}
		q.moved -= r.moved
		t.count(q.queue).Expired += r.rows
		if r.byClass[inFlight] > 0 {
			t.ready(q.queue, 1) // room under an in-flight limit
		}
	}
	return r.rows, nil
}
