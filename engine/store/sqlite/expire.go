package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

const (
	oldestFreshSQL = `SELECT id, arrived FROM messages INDEXED BY messages_fresh
		WHERE queue = ? AND fresh = 1 AND id > ? ORDER BY id LIMIT 1`
	oldestHeldSQL = `SELECT id, arrived FROM messages INDEXED BY messages_held
		WHERE queue = ? AND fresh = 0 AND id > ? ORDER BY id LIMIT 1`
	messageFromSQL = `SELECT id, arrived FROM messages WHERE id >= ? ORDER BY id LIMIT 1`

	countFreshSQL = `SELECT count(*), max(id), sum(state IS NULL), sum(state = 1), sum(state = 2), sum(state = 3 OR state < 0), sum(state = 4) FROM (
		SELECT m.id AS id, d.state AS state FROM messages AS m INDEXED BY messages_fresh LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE m.queue = ?1 AND m.fresh = 1 AND m.id <= ?2 ORDER BY m.id LIMIT ?3)`
	countHeldSQL = `SELECT count(*), max(id), sum(state IS NULL), sum(state = 1), sum(state = 2), sum(state = 3 OR state < 0), sum(state = 4) FROM (
		SELECT m.id AS id, d.state AS state FROM messages AS m INDEXED BY messages_held LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE m.queue = ?1 AND m.fresh = 0 AND m.id <= ?2 ORDER BY m.id LIMIT ?3)`

	removeFreshDeliveriesSQL = `DELETE FROM deliveries WHERE id IN (
		SELECT id FROM messages INDEXED BY messages_fresh WHERE queue = ? AND fresh = 1 AND id <= ?)`
	removeHeldDeliveriesSQL = `DELETE FROM deliveries WHERE id IN (
		SELECT id FROM messages INDEXED BY messages_held WHERE queue = ? AND fresh = 0 AND id <= ?)`
	removeFreshSQL = `DELETE FROM messages INDEXED BY messages_fresh WHERE queue = ? AND fresh = 1 AND id <= ?`
	removeHeldSQL  = `DELETE FROM messages INDEXED BY messages_held WHERE queue = ? AND fresh = 0 AND id <= ?`
)

// The bounds of one step of promotion or removal.
const (
	// stepRows is how many rows it touches.
	stepRows = 1000
	// groupedCost is the relative cost of a row that may be a group's head.
	// groupedRows is how many such rows a step removes.
	groupedCost = 10
	groupedRows = stepRows / groupedCost
	// passingRows limits cleanup done in passing by calls with another purpose.
	passingRows = 25
)

// settle does one step of time-driven work: due messages become visible, and
// old ones expire.
func (q *queue) settle(t *tx) error {
	if _, err := q.kind().promote(t, stepRows); err != nil {
		return err
	}
	return q.expire(t)
}

// messagePlace is a message's id and arrival time.
type messagePlace struct {
	found       bool
	id, arrived int64
}

func (p *messagePlace) take(r sqlitedb.Row) error {
	*p = messagePlace{found: true, id: r.Int(0), arrived: r.Int(1)}
	return nil
}

// expire advances the watermark past messages older than the retention, which
// hides them. The rows stay for removeExpired.
func (q *queue) expire(t *tx) error {
	if !t.expiry || q.nextExpiry > t.now {
		return nil
	}
	oldest, err := q.oldest(t)
	if err != nil {
		return err
	}
	retention := spanMS(q.snapshot.Retention)
	if oldest.found && oldest.arrived+retention <= t.now {
		last, err := t.lastUntil(oldest.id, t.now-retention)
		if err != nil {
			return err
		}
		t.touch(q)
		if q.fifo == nil {
			q.cursor = max(q.cursor, last)
		} else if err := q.fifo.expiring(t); err != nil {
			return err
		}
		q.watermark = last
		q.expired = true
		if oldest, err = q.oldest(t); err != nil {
			return err
		}
	}
	first, err := q.firstKept(t, -1)
	if err != nil {
		return err
	}
	if oldest.found {
		first = min(first, oldest.arrived)
	}
	q.nextExpiry = never
	if first != never {
		q.nextExpiry = first + retention
	}
	return nil
}

// oldest returns the oldest message of a queue after the watermark.
func (q *queue) oldest(t *tx) (messagePlace, error) {
	var ofFresh, ofHeld messagePlace
	if q.rows() == 0 {
		return messagePlace{}, nil
	}
	if err := t.run(t.w.oldestFresh, ofFresh.take, q.epoch, q.watermark); err != nil {
		return messagePlace{}, err
	}
	if err := t.run(t.w.oldestHeld, ofHeld.take, q.epoch, q.watermark); err != nil {
		return messagePlace{}, err
	}
	if !ofFresh.found || ofHeld.found && ofHeld.id < ofFresh.id {
		return ofHeld, nil
	}
	return ofFresh, nil
}

// lastUntil finds the last message, of any queue, that arrived no later than
// until; known is one that did. Arrival never decreases with the id, whatever
// the queue, so it can be searched in steps that double and then halve: the
// cost grows with the logarithm of how much has expired.
func (t *tx) lastUntil(known, until int64) (int64, error) {
	after := func(id int64) (bool, error) {
		var m messagePlace
		if err := t.run(t.w.messageFrom, m.take, id); err != nil {
			return false, err
		}
		if m.found && m.arrived <= until {
			known = m.id
			return false, nil
		}
		return true, nil
	}
	var beyond int64
	for step := int64(1); ; step *= 2 {
		beyond = known + step
		isAfter, err := after(beyond)
		if err != nil {
			return 0, err
		}
		if isAfter {
			break
		}
	}
	for beyond-known > 1 {
		middle := known + (beyond-known)/2
		isAfter, err := after(middle)
		if err != nil {
			return 0, err
		}
		if isAfter {
			beyond = middle
		}
	}
	return known, nil
}

// removeExpired removes rows of expired messages, one step's worth.
func (q *queue) removeExpired(t *tx) error {
	_, err := q.removeExpiredUpTo(t, stepRows)
	return err
}

func (q *queue) removeExpiredUpTo(t *tx, limit int64) (removed int64, err error) {
	if q.grouped() {
		limit = min(limit, groupedRows)
	}
	if q.expired {
		if removed, err = q.kind().removeExpiredRows(t, limit); err != nil {
			return 0, err
		}
	}
	if removed == limit || !q.lagging(t) {
		return removed, nil
	}
	kept, err := q.removeOutlived(t, limit-removed)
	if err != nil {
		return 0, err
	}
	return removed + kept, q.expire(t)
}

// removal counts removed messages: in total, from other queues, and by class.
type removal struct {
	rows, moved int64
	byClass     [classes]int64
}

// removeRows removes messages of an epoch up to an id with their delivery rows,
// at most limit of them. q is their queue, nil when the epoch is dead: then
// collect removes their other rows.
func removeRows(t *tx, q *queue, epoch, upTo, limit int64) (removal, error) {
	var r removal
	fromElsewhere := q != nil && q.moved > 0
	if fromElsewhere {
		err := t.run(t.w.forgetMovedUpTo, func(sqlitedb.Row) error {
			r.moved++
			return nil
		}, epoch, upTo, limit)
		if err != nil {
			return r, err
		}
	}
	for _, kind := range []struct{ count, size, free, removeDeliveries, remove *sqlitedb.Stmt }{
		{count: t.w.countFresh, size: t.w.sizeFresh, free: t.w.freeFresh, removeDeliveries: t.w.removeFreshDue, remove: t.w.removeFreshRows},
		{count: t.w.countHeld, size: t.w.sizeHeld, free: t.w.freeHeld, removeDeliveries: t.w.removeHeldDue, remove: t.w.removeHeldRows},
	} {
		var n, last int64
		err := t.run(kind.count, func(row sqlitedb.Row) error {
			n = row.Int(0)
			last = row.Int(1)
			for c := range r.byClass {
				r.byClass[c] += row.Int(2 + c)
			}
			return nil
		}, epoch, upTo, limit-r.rows)
		if err != nil {
			return r, err
		}
		if n == 0 {
			continue
		}
		if q != nil && kind.remove == t.w.removeHeldRows {
			if err := (standard{q}).noteHeld(t, last); err != nil {
				return r, err
			}
			// Dead letters are sent fresh unless they have a group.
			if fromElsewhere && q.groups > 0 {
				if err := t.run(t.w.forgetMovedHeld, func(sqlitedb.Row) error {
					r.moved++
					return nil
				}, epoch, last); err != nil {
					return r, err
				}
			}
		}
		if err := t.shrink(q, kind.size, kind.free, epoch, last); err != nil {
			return r, err
		}
		if err := t.run(kind.removeDeliveries, nil, epoch, last); err != nil {
			return r, err
		}
		if err := t.run(kind.remove, nil, epoch, last); err != nil {
			return r, err
		}
		r.rows += n
		if r.rows == limit {
			break
		}
	}
	return r, nil
}
