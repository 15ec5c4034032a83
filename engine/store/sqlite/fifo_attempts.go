package sqlite

import (
	"encoding/binary"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	addAttemptSQL  = `REPLACE INTO attempts (generation, queue, id, number, at, members) VALUES (?, ?, ?, ?, ?, ?)`
	findAttemptSQL = `SELECT number, at, members FROM attempts
		WHERE generation IN (?1 - 1, ?1) AND queue = ?2 AND id = ?3 ORDER BY generation DESC LIMIT 1`
	readMemberSQL = `SELECT stamp, receives, first_receive FROM deliveries
		WHERE id = ? AND queue = ? AND attempt = ? AND state = 2 AND due > ?`
	repeatMemberSQL = `UPDATE deliveries SET state = ?2, due = ?3, attempt = ?4 WHERE id = ?1`

	forgetAttemptsSQL = `DELETE FROM attempts WHERE (generation, queue, id) IN (
		SELECT generation, queue, id FROM attempts WHERE generation < ? ORDER BY generation, queue, id LIMIT ?)
		RETURNING 1`
	oldestAttemptSQL = `SELECT generation FROM attempts WHERE generation > 0 ORDER BY generation LIMIT 1`
)

// addAttempt remembers what a receive with an attempt id takes. It replaces an earlier
// receive with the same id.
func (q *fifo) addAttempt(t *tx, id string, messages []candidate) (number int64, err error) {
	var members []byte
	for _, m := range messages {
		members = binary.BigEndian.AppendUint64(members, uint64(m.id))
	}
	t.forgetLater()
	number = t.w.nextID
	t.w.nextID++
	return number, t.runNow(t.w.addAttempt, nil, generation(t.now), q.epoch, id, number, t.now, members)
}

// repeat replays the earlier receive with the same attempt id, if nothing has
// happened to any of its messages since.
func (c *claim) repeat(t *tx, q *fifo, p engine.ReceiveParams) error {
	var number int64
	var members []int64
	err := t.runNow(t.w.findAttempt, func(r sqlitedb.Row) error {
		number = r.Int(0)
		if r.Int(1) <= t.now-forgetWindow {
			return nil
		}
		for b := r.Blob(2); len(b) >= 8; b = b[8:] {
			members = append(members, int64(binary.BigEndian.Uint64(b)))
		}
		return nil
	}, generation(t.now), q.epoch, p.AttemptID)
	if err != nil || len(members) == 0 {
		return err
	}
	var rows []claimedRow
	for _, id := range members {
		if id <= q.watermark {
			return nil
		}
		if key, err := c.missingKey(t, id); err != nil || key != 0 {
			return err
		}
		err := t.runNow(t.w.readMember, func(r sqlitedb.Row) error {
			rows = append(rows, claimedRow{id: id, stamp: r.Int(0), receives: r.Int(1), first: r.Int(2)})
			return nil
		}, id, q.epoch, number, t.now)
		if err != nil {
			return err
		}
	}
	if len(rows) < len(members) {
		return nil
	}
	return c.restart(t, q, rows, number, q.hiddenFor(p))
}

// restart renews the deadlines of a receive without raising the receive counts.
func (c *claim) restart(t *tx, q *fifo, rows []claimedRow, number, span int64) error {
	c.rows = rows
	c.repeated = true
	c.deadline = fromMS(t.now + span)
	to := inFlight
	due := any(t.now + span)
	attempt := any(number)
	if span == 0 {
		to = again
		due = nil
		attempt = nil
		t.ready(q.queue, int64(len(rows)))
	} else {
		t.due(q.queue, t.now+span)
	}
	for _, r := range rows {
		if err := t.runNow(t.w.repeatMember, nil, r.id, int64(to), due, attempt); err != nil {
			return err
		}
		if span > 0 {
			continue
		}
		if err := q.reclass(t, r.id, 0, inFlight, to); err != nil {
			return err
		}
	}
	return t.regroupDisturbed()
}
