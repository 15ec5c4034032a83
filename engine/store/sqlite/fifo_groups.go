package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

const (
	findGroupSQL   = `SELECT number, state, head FROM groups WHERE queue = ? AND name = ?`
	addGroupSQL    = `INSERT INTO groups (number, queue, name, state, turn, head) VALUES (?1, ?2, ?3, ?4, ?5, ?1)`
	readGroupSQL   = `SELECT number, state, head FROM groups WHERE number = ?`
	groupOfSQL     = `SELECT grp FROM messages WHERE id = ?`
	setGroupSQL    = `UPDATE groups SET state = ?2, turn = ?3, head = ?4 WHERE number = ?1`
	removeGroupSQL = `DELETE FROM groups WHERE number = ?`
	headOfGroupSQL = `SELECT m.id, d.state FROM messages AS m INDEXED BY messages_group LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE m.grp = ? AND m.id > ? ORDER BY m.id LIMIT 1`
)

// classOf returns a message's class, given its delivery state (zero for none).
func (q *fifo) classOf(id int64, state class) class {
	if state == fresh && id > q.cursor {
		return delayed
	}
	return state
}

// stateFor returns the state of a group with this head.
func (q *fifo) stateFor(head int64, headClass class) groupState {
	switch {
	case headClass == inFlight:
		return groupLocked
	case q.classOf(head, headClass) == delayed:
		return groupWaiting
	}
	return groupInLine
}

// setGroup stores the state and the head of a group. A group joins the line at
// the end; one already in line keeps its place.
func (q *fifo) setGroup(t *tx, g group, state groupState, head int64) error {
	if g.state == state && g.head == head {
		return nil
	}
	if g.state == groupInLine && state == groupInLine {
		t.writes++
		if q.aside {
			t.ready(q.queue, 1) // the new head may be readable
		}
		return t.run(t.w.moveHead, func(r sqlitedb.Row) error {
			q.line.headChanged(r.Int(0))
			return nil
		}, g.number, head)
	}
	turn := int64(0)
	if state == groupInLine {
		var err error
		if turn, err = q.nextTurn(t); err != nil {
			return err
		}
		t.ready(q.queue, 1)
	}
	return t.run(t.w.setGroup, nil, g.number, int64(state), turn, head)
}

// regroup finds the head of a group and gives the group the state of its head. It
// removes a group without messages.
func (q *fifo) regroup(t *tx, g group) error {
	t.touch(q.queue)
	found := false
	head := int64(0)
	headClass := fresh
	err := t.run(t.w.headOfGroup, func(r sqlitedb.Row) error {
		found = true
		head = r.Int(0)
		headClass = class(r.Int(1))
		return nil
	}, g.number, q.watermark)
	switch {
	case err != nil:
		return err
	case !found:
		return t.run(t.w.removeGroup, nil, g.number)
	}
	return q.setGroup(t, g, q.stateFor(head, headClass), head)
}

// correct reloads and regroups a group.
func (q *fifo) correct(t *tx, number int64) error {
	var g group
	if err := t.run(t.w.readGroup, g.take, number); err != nil || g.number == 0 {
		return err
	}
	return q.regroup(t, g)
}

// groupOf returns the number of a message's group. It must be called before the
// message is removed.
func (t *tx) groupOf(id int64) (number int64, err error) {
	err = t.runNow(t.w.groupOf, func(r sqlitedb.Row) error {
		number = r.Int(0)
		return nil
	}, id)
	return number, err
}

// disturbance is a group whose first message has changed or left.
type disturbance struct {
	q *fifo
	group
}

// shifted notes that a message has become visible, was hidden or is to be
// removed. Only a head determines the state of its group, and only the last of
// its changes in a request counts: regroupDisturbed applies it.
func (q *fifo) shifted(t *tx, number, id int64) error {
	g, seen := t.groups[number]
	if !seen {
		if err := t.runNow(t.w.readGroup, g.take, number); err != nil {
			return err
		}
		if t.groups == nil {
			t.groups = make(map[int64]group)
		}
		t.groups[number] = g
	}
	if g.head == id {
		t.disturbed = append(t.disturbed, disturbance{q, g})
	}
	return nil
}

// regroupDisturbed regroups the groups whose head a request changed. It runs
// after each request, and before anything in a request that reads the line.
func (t *tx) regroupDisturbed() error {
	for _, d := range t.disturbed {
		if err := d.q.regroup(t, d.group); err != nil {
			return err
		}
	}
	clear(t.groups)
	t.disturbed = t.disturbed[:0]
	return nil
}
