package sqlite

import (
	"slices"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// A receive sets aside the messages that it cannot read, so that the next one does not
// meet them again. They leave the ranges of the indexes that receives read, and are found
// by their data key. The first receive that can read a key brings its messages back.
//
// On a standard queue the state of such a delivery is the negative of its key. A FIFO
// queue sets whole groups aside, by the negative of their turn. Whatever else changes the
// message or the group overwrites that mark.
const (
	setAsideSQL = `INSERT INTO deliveries (id, queue, state, stamp, receives) VALUES (?, ?, -?, 0, 0)
		ON CONFLICT (id) DO UPDATE SET state = excluded.state`
	nextKeySQL = `SELECT -state FROM deliveries INDEXED BY deliveries_tries
		WHERE queue = ? AND state < -? AND due IS NULL ORDER BY state DESC LIMIT 1`
	bringBackSQL = `UPDATE deliveries SET state = iif(receives > 2, 4, 3) WHERE id IN (
		SELECT id FROM deliveries INDEXED BY deliveries_tries
		WHERE queue = ? AND state = -? AND due IS NULL AND receives >= ? ORDER BY receives, id LIMIT ?) RETURNING state, grp`
	walkAsideSQL = `SELECT d.id, d.grp, d.receives, m.id IS NOT NULL, m.sent FROM deliveries AS d INDEXED BY deliveries_aside
			LEFT JOIN moved AS m ON m.id = d.id
		WHERE d.queue = ? AND d.state < 0 AND d.id > ? ORDER BY d.id LIMIT ?`

	setGroupAsideSQL = `UPDATE groups SET turn = -abs(turn), data_key = ?2, receives = ?3 WHERE number = ?1`
	nextGroupKeySQL  = `SELECT data_key FROM groups INDEXED BY groups_aside
		WHERE queue = ? AND turn < 0 AND data_key > ? ORDER BY data_key LIMIT 1`
	bringGroupsBackSQL = `UPDATE groups SET turn = -turn WHERE number IN (
		SELECT number FROM groups INDEXED BY groups_aside
		WHERE queue = ? AND turn < 0 AND data_key = ? AND receives >= ? LIMIT ?) RETURNING 1`

	metaHeadSQL = `SELECT substr(meta, 1, ?2) FROM messages WHERE id = ?1`
)

// asideRows is how many messages or groups one turn of a receive sets aside.
const asideRows = 250

// stateClass returns the class under which a value of deliveries.state counts.
func stateClass(state int64) class {
	if state < 0 {
		return again
	}
	return class(state)
}

// canRead reports whether the receive can read the messages of a key.
func (c *claim) canRead(key int64) bool {
	_, listed := slices.BinarySearch(c.unreadable, engine.KeyID(key))
	return !listed
}

// missingKey returns the key of a message that the receive cannot read, else zero.
func (c *claim) missingKey(t *tx, id int64) (key int64, err error) {
	if len(c.unreadable) == 0 {
		return 0, nil
	}
	err = t.run(t.w.metaHead, func(r sqlitedb.Row) error {
		if k, _ := codec.DecodeHead(r.Blob(0)); !c.canRead(int64(k)) {
			key = int64(k)
		}
		return nil
	}, id, int64(codec.HeadBytes))
	return key, err
}

// setAside sets a message of a standard queue aside.
func (q standard) setAside(t *tx, m candidate, key int64) error {
	if m.class == fresh {
		q.cursor = max(q.cursor, m.id)
	}
	q.aside = true
	if err := q.reclass(t, m.id, m.group, m.class, again); err != nil {
		return err
	}
	return t.run(t.w.setAside, nil, m.id, q.epoch, key)
}

// setAside sets a group aside whose first message is m.
func (q *fifo) setAside(t *tx, group int64, m candidate, key int64) error {
	t.touch(q.queue)
	q.aside = true
	return t.run(t.w.setGroupAside, nil, group, key, m.receives)
}

// nextKey returns the next key after another that has something set aside, or zero.
func (q *queue) nextKey(t *tx, after int64) (key int64, err error) {
	next := t.w.nextKey
	if q.fifo != nil {
		next = t.w.nextGroupKey
	}
	err = t.run(next, func(r sqlitedb.Row) error {
		key = r.Int(0)
		return nil
	}, q.epoch, after)
	return key, err
}

// bringBack returns to their places the messages that the receive can read, and those
// that have become dead letters. It reports whether it got through all.
func (q *queue) bringBack(t *tx, c *claim) (all bool, err error) {
	left := int64(stepRows)
	stay := false
	for key := int64(0); left > 0; {
		if key, err = q.nextKey(t, key); err != nil {
			return false, err
		}
		if key == 0 {
			q.aside = stay
			return true, nil
		}
		receives := int64(0)
		if !c.canRead(key) {
			stay = true
			if q.target(t) == nil {
				continue
			}
			receives = int64(max(1, q.snapshot.Redrive.MaxReceives))
		}
		n, err := q.kind().bringBack(t, key, receives, left)
		if err != nil {
			return false, err
		}
		left -= n
		if n > 0 {
			t.ready(q, n)
		}
	}
	return false, nil
}

func (q standard) bringBack(t *tx, key, receives, limit int64) (n int64, err error) {
	err = t.run(t.w.bringBack, func(r sqlitedb.Row) error {
		n++
		return q.reclass(t, 0, r.Int(1), again, class(r.Int(0)))
	}, q.epoch, key, receives, limit)
	return n, err
}

func (q *fifo) bringBack(t *tx, key, receives, limit int64) (n int64, err error) {
	err = t.run(t.w.bringGroupsBack, func(sqlitedb.Row) error {
		n++
		q.line.rulesChanged()
		return nil
	}, q.epoch, key, receives, limit)
	return n, err
}

// receive runs the receive of the queue's kind, and looks after what is set aside.
func (c *claim) receive(t *tx, q *queue, p engine.ReceiveParams) (err error) {
	all := true
	if q.aside {
		if all, err = q.bringBack(t, c); err != nil {
			return err
		}
	}
	if err := q.kind().receive(t, p, c); err != nil || !q.aside || q.full(p) {
		return err
	}
	// An expired message is not passed by, and may hide a readable one of its group.
	expired := q.expired || q.lagging(t)
	switch {
	case len(c.rows) > 0:
		c.more = c.more || !all || expired && q.fifo != nil
	case !all || expired:
		c.unfinished = true
		return q.removeExpired(t)
	case !c.more && !c.unfinished:
		c.passedBy, err = q.nextKey(t, 0)
	}
	return err
}

// walkAside starts a walk through the messages that are set aside.
func (q standard) walkAside(t *tx, n int64) *walk {
	w := q.walk(t, again, n)
	w.read = func(w *walk) error { return w.fetch(t.w.walkAside, q.epoch, w.after, w.size()) }
	return w
}

// asideStatements are the statements of unreadable messages.
type asideStatements struct {
	metaHead, setAside, nextKey, bringBack, walkAside *sqlitedb.Stmt
	setGroupAside, nextGroupKey, bringGroupsBack      *sqlitedb.Stmt
}

func (w *statements) prepareAside(c *sqlitedb.Conn) {
	prepareAll(c, []preparation{
		{to: &w.metaHead, name: "aside.key", text: metaHeadSQL},
		{to: &w.setAside, name: "aside.set", text: setAsideSQL},
		{to: &w.nextKey, name: "aside.next_key", text: nextKeySQL},
		{to: &w.bringBack, name: "aside.bring_back", text: bringBackSQL},
		{to: &w.walkAside, name: "aside.walk", text: walkAsideSQL},
		{to: &w.setGroupAside, name: "aside.set_group", text: setGroupAsideSQL},
		{to: &w.nextGroupKey, name: "aside.next_group_key", text: nextGroupKeySQL},
		{to: &w.bringGroupsBack, name: "aside.bring_groups_back", text: bringGroupsBackSQL},
	})
}
