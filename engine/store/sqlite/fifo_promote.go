package sqlite

import (
	"cmp"
	"reflect"
	"slices"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	dueMembersSQL = `SELECT d.id, d.due, g.number, g.state, g.head
		FROM deliveries AS d INDEXED BY deliveries_due CROSS JOIN messages AS m ON m.id = d.id LEFT JOIN groups AS g ON g.number = m.grp
		WHERE d.queue = ?1 AND d.due <= ?2 ORDER BY d.due, d.id LIMIT ?3`
	promoteMembersSQL = `UPDATE deliveries SET state = 3, due = NULL
		WHERE id IN (SELECT id FROM deliveries INDEXED BY deliveries_due
			WHERE queue = ?1 AND due <= ?2 ORDER BY due, id LIMIT ?3)`
	waitingGroupsSQL = `SELECT m.id, m.arrived, g.number, g.state, g.head
		FROM groups AS g INDEXED BY groups_waiting CROSS JOIN messages AS m ON m.id = g.head
		WHERE g.queue = ? AND g.state = 0 AND g.head <= ? ORDER BY g.head`

	countRangeSQL = `SELECT count(*), max(id), sum(state IS NULL) FROM (
		SELECT m.id AS id, d.state AS state FROM messages AS m INDEXED BY messages_fresh LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE m.queue = ?1 AND m.fresh = 1 AND m.id > ?2 AND m.id <= ?3 ORDER BY m.id LIMIT ?4)`
	countRangeBackSQL = `SELECT count(*), min(id), sum(state IS NULL) FROM (
		SELECT m.id AS id, d.state AS state FROM messages AS m INDEXED BY messages_fresh LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE m.queue = ?1 AND m.fresh = 1 AND m.id > ?2 AND m.id <= ?3 ORDER BY m.id DESC LIMIT ?4)`
	rangeHeadsSQL = `SELECT g.number, g.state, g.head
		FROM messages AS m INDEXED BY messages_fresh CROSS JOIN groups AS g ON g.number = m.grp AND g.head = m.id
			LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE m.queue = ? AND m.fresh = 1 AND m.id > ? AND m.id <= ? AND g.state = 1 AND d.id IS NULL ORDER BY m.id`
	lastBeforeSQL = `SELECT id, arrived FROM messages INDEXED BY messages_fresh
		WHERE queue = ? AND fresh = 1 AND id <= ? ORDER BY id DESC LIMIT 1`
)

// catchUp promotes, expires and removes some expired rows. Groups join the line
// in event order, so time-driven changes must precede those of a call.
func (q *fifo) catchUp(t *tx) error {
	if err := q.settle(t); err != nil {
		return err
	}
	// Once in a transaction, which may have many calls.
	if !q.expired || q.caughtUp == t {
		return nil
	}
	q.caughtUp = t
	_, err := q.removeExpiredUpTo(t, passingRows)
	return err
}

// opened is a group whose head has become visible, and when.
type opened struct {
	group group
	at    int64
}

// promote adds the groups of due messages to the line, in deadline order.
func (q *fifo) promote(t *tx, limit int64) (promoted int64, err error) {
	receded, err := q.recede(t, limit)
	if err != nil || q.nextDue > t.now {
		return receded, err
	}
	q.nextDue = never
	var groups []opened
	returned, err := q.promoteMembers(t, limit, &groups)
	if err != nil {
		return 0, err
	}
	arrived, err := q.advance(t, limit, &groups)
	if err != nil {
		return 0, err
	}
	slices.SortStableFunc(groups, func(a, b opened) int { return cmp.Compare(a.at, b.at) })
	for _, o := range groups {
		if err := q.setGroup(t, o.group, groupInLine, o.group.head); err != nil {
			return 0, err
		}
	}
	return receded + returned + arrived, nil
}

// promoteMembers makes messages visible that were in flight until their deadline.
func (q *fifo) promoteMembers(t *tx, limit int64, groups *[]opened) (promoted int64, err error) {
	if q.count[inFlight] == 0 {
		return 0, nil
	}
	err = t.run(t.w.dueMembers, func(r sqlitedb.Row) error {
		promoted++
		g := group{number: r.Int(2), state: groupState(r.Int(3)), head: r.Int(4)}
		if g.head == r.Int(0) {
			*groups = append(*groups, opened{group: g, at: r.Int(1)})
		}
		return nil
	}, q.epoch, t.now, limit)
	if err != nil {
		return 0, err
	}
	if promoted > 0 {
		if err := t.run(t.w.flipMembers, nil, q.epoch, t.now, limit); err != nil {
			return 0, err
		}
		t.ready(q.queue, promoted)
		q.count[inFlight] -= promoted
		q.count[again] += promoted
		t.count(q.queue).Returned += promoted
	}
	return promoted, t.run(t.w.firstDue, func(r sqlitedb.Row) error {
		q.nextDue = min(q.nextDue, r.Int(0))
		return nil
	}, q.epoch)
}

// advance moves the cursor over messages whose delay is over, and notes when the next
// delay ends.
func (q *fifo) advance(t *tx, limit int64, groups *[]opened) (passed int64, err error) {
	if q.count[delayed] == 0 || q.receding {
		return 0, nil
	}
	delay := spanMS(q.snapshot.Delay)
	var next messagePlace
	if err := t.run(t.w.oldestFresh, next.take, q.epoch, q.cursor); err != nil {
		return 0, err
	}
	if next.found && next.arrived+delay <= t.now {
		to, err := t.lastUntil(next.id, t.now-delay)
		if err != nil {
			return 0, err
		}
		var last, unreceived int64
		err = t.run(t.w.countRange, func(r sqlitedb.Row) error {
			passed = r.Int(0)
			last = r.Int(1)
			unreceived = r.Int(2)
			return nil
		}, q.epoch, q.cursor, to, limit)
		if err != nil {
			return 0, err
		}
		if passed == limit {
			to = last
		}
		t.ready(q.queue, unreceived)
		q.cursor = to
		q.count[delayed] -= unreceived
		q.count[fresh] += unreceived
		err = t.run(t.w.waitingGroups, func(r sqlitedb.Row) error {
			g := group{number: r.Int(2), state: groupState(r.Int(3)), head: r.Int(4)}
			*groups = append(*groups, opened{group: g, at: r.Int(1) + delay})
			return nil
		}, q.epoch, q.cursor)
		if err != nil {
			return 0, err
		}
		next = messagePlace{}
		if err := t.run(t.w.oldestFresh, next.take, q.epoch, q.cursor); err != nil {
			return 0, err
		}
	}
	if next.found && q.count[delayed] > 0 {
		q.nextDue = min(q.nextDue, next.arrived+delay)
	}
	return passed, nil
}

// settingsChanged applies new settings to the messages that are there.
func (q *fifo) settingsChanged(t *tx, before *engine.Queue) error {
	q.line.rulesChanged()
	if !reflect.DeepEqual(q.snapshot.Redrive, before.Redrive) {
		if err := q.markTail(t); err != nil {
			return err
		}
	}
	if q.rows() == 0 {
		return nil
	}
	if q.snapshot.Delay != before.Delay {
		q.nextDue = 0
		q.receding = true
	}
	if err := q.catchUp(t); err != nil {
		return err
	}
	if q.nextDue != never {
		t.due(q.queue, max(q.nextDue, t.now))
	}
	if q.nextDue <= t.now || q.receding || q.expired {
		t.ready(q.queue, 1)
	}
	return nil
}

// recede moves the cursor back to before the messages that are delayed again because
// the queue's delay has grown. Their groups leave the line.
func (q *fifo) recede(t *tx, limit int64) (passed int64, err error) {
	if !q.receding {
		return 0, nil
	}
	until := t.now - spanMS(q.snapshot.Delay)
	var last messagePlace
	if err := t.run(t.w.lastBefore, last.take, q.epoch, q.cursor); err != nil {
		return 0, err
	}
	if !last.found || last.arrived <= until {
		q.receding = false
		return 0, nil
	}
	to, err := t.lastUntil(min(q.watermark, q.cursor), until)
	if err != nil {
		return 0, err
	}
	t.touch(q.queue)
	var first, unreceived int64
	err = t.run(t.w.countRangeBack, func(r sqlitedb.Row) error {
		passed = r.Int(0)
		first = r.Int(1)
		unreceived = r.Int(2)
		return nil
	}, q.epoch, to, q.cursor, limit)
	if err != nil {
		return 0, err
	}
	q.receding = passed == limit
	if q.receding {
		to = first - 1
	}
	var heads []group
	err = t.run(t.w.rangeHeads, func(r sqlitedb.Row) error {
		var g group
		heads = append(heads, g)
		return heads[len(heads)-1].take(r)
	}, q.epoch, to, q.cursor)
	if err != nil {
		return 0, err
	}
	for _, g := range heads {
		if err := q.setGroup(t, g, groupWaiting, g.head); err != nil {
			return 0, err
		}
	}
	q.cursor = to
	q.count[fresh] -= unreceived
	q.count[delayed] += unreceived
	q.nextDue = 0
	return passed, nil
}
