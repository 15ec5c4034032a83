package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

const (
	groupNameSQL = `SELECT g.name FROM messages AS m JOIN groups AS g ON g.number = m.grp WHERE m.id = ?`
	// A dead letter is stored as visible again, so no delay applies.
	holdDeadLetterSQL = `INSERT INTO deliveries (id, queue, state, stamp, receives) VALUES (?, ?, 3, random(), 0)`
	freshMembersSQL   = `SELECT f.id, 0, 0, m.id IS NOT NULL, m.sent FROM messages AS f INDEXED BY messages_fresh
			LEFT JOIN deliveries AS d ON d.id = f.id LEFT JOIN moved AS m ON m.id = f.id
		WHERE f.queue = ? AND f.fresh = 1 AND f.id > ? AND f.id <= ? AND d.id IS NULL ORDER BY f.id LIMIT ?`
)

// The next group in line whose head a task may move. Heads up to the watermark
// have expired.
const headInLineSQL = `SELECT g.number, g.head, d.state, b.id IS NOT NULL
	FROM groups AS g INDEXED BY groups_line LEFT JOIN deliveries AS d ON d.id = g.head LEFT JOIN moved AS b ON b.id = g.head
	WHERE g.queue = ? AND g.state = 1 AND g.head > ? AND g.head <= ? ORDER BY g.turn LIMIT 1`

// skippedMembers is how many messages a step skips because others of their group come
// first, before it looks at the groups instead.
const skippedMembers = 200

// moveSome moves a message only when it is the first of its group. As in a
// receive, a hidden message blocks the rest of its group, so that no group is
// ever out of order.
func (q *fifo) moveSome(t *tx, m *moveTask, n int64) error {
	// An expired head may be all that locks a group.
	if err := q.removeExpired(t); err != nil {
		return err
	}
	walks := []*walk{q.walk(t, again, n+1), q.walkFresh(t, n+1)}
	for _, w := range walks {
		w.below = m.boundary + 1
	}
	gone := make(map[int64]int64) // the last message that left each group
	for skipped := 0; skipped < skippedMembers; {
		w, c, err := oldest(walks...)
		if err != nil {
			return err
		}
		if w == nil {
			m.end(t, q.queue)
			return nil
		}
		group, first, err := q.leads(t, c, gone)
		switch {
		case err != nil:
			return err
		case !first:
			skipped++
			w.take()
			continue
		case n == 0 || !t.mayMove(q.queue):
			return nil
		}
		if moved, err := m.move(t, q.queue, c); err != nil || !moved {
			return err
		}
		gone[group] = c.id
		w.take()
		n--
	}
	return q.moveHeads(t, m, n)
}

// walkFresh starts a walk through the messages that were never received.
func (q *fifo) walkFresh(t *tx, n int64) *walk {
	return &walk{
		t: t, q: q.queue, class: fresh, after: max(q.watermark, q.line.received), below: t.w.nextID, chunk: n,
		ended: q.count[fresh] == 0, read: readFreshMembers,
	}
}

// readFreshMembers has to scan past messages in flight, so it records where the
// next walk may start.
func readFreshMembers(w *walk) error {
	q := w.q.fifo
	before := w.after
	err := w.fetch(w.t.w.freshMembers, q.epoch, before, q.cursor, w.size())
	switch {
	case err != nil || before > max(q.watermark, q.line.received):
	case len(w.waiting) > 0:
		q.line.seen(w.waiting[0].id - 1)
	case w.after == before:
		q.line.seen(q.cursor)
	}
	return err
}

// leads reports whether a message is the first of its group, apart from those that
// are gone.
func (q *fifo) leads(t *tx, c candidate, gone map[int64]int64) (group int64, first bool, err error) {
	if group, err = t.groupOf(c.id); err != nil {
		return 0, false, err
	}
	err = t.runNow(t.w.headOfGroup, func(r sqlitedb.Row) error {
		first = r.Int(0) == c.id
		return nil
	}, group, max(q.watermark, gone[group]))
	return group, first, err
}

// moveHeads moves the heads of the groups in line. It is for queues where too
// many messages wait behind others to look at each: the line shows at once
// which messages can move, though not which is the oldest.
func (q *fifo) moveHeads(t *tx, m *moveTask, n int64) error {
	for range stepRows {
		if err := t.regroupDisturbed(); err != nil {
			return err
		}
		var g group
		c := candidate{sent: -1}
		err := t.run(t.w.headInLine, func(r sqlitedb.Row) error {
			g = group{number: r.Int(0), state: groupInLine, head: r.Int(1)}
			c.id = g.head
			c.class = q.classOf(g.head, class(r.Int(2)))
			c.moved = r.Int(3) != 0
			return nil
		}, q.epoch, q.watermark, m.boundary)
		switch {
		case err != nil:
			return err
		case g.number == 0:
			m.end(t, q.queue)
			return nil
		case c.class != fresh && c.class != again:
			if err := q.correct(t, g.number); err != nil {
				return err
			}
			continue
		case n == 0 || !t.mayMove(q.queue):
			return nil
		}
		if moved, err := m.move(t, q.queue, c); err != nil || !moved {
			return err
		}
		n--
	}
	return nil
}

// copyIn catches up first, because groups join the line in event order. A dead
// letter's message id becomes its deduplication id: see takeOrigin.
func (q *fifo) copyIn(t *tx, from candidate, meta any) (id int64, err error) {
	if err := q.catchUp(t); err != nil {
		return 0, err
	}
	name := ""
	if err := t.runNow(t.w.groupName, func(r sqlitedb.Row) error {
		name = r.Text(0)
		return nil
	}, from.id); err != nil {
		return 0, err
	}
	g, err := q.findGroup(t, name)
	if err != nil {
		return 0, err
	}
	number := g.number
	if number == 0 {
		number = t.w.nextID
	}
	if id, err = q.copyRow(t, from.id, meta, number, 1); err != nil {
		return 0, err
	}
	state := fresh
	if meta == nil {
		state = again
		if err := t.runNow(t.w.holdDeadLetter, nil, id, q.epoch); err != nil {
			return 0, err
		}
	}
	_, err = q.join(t, g, name, id, state)
	return id, err
}

// redrive goes along the line and moves the dead letters at the front of
// groups. That unblocks the groups, which go to the end of the line.
func (q *fifo) redrive(t *tx) error {
	var done []int64
	ended := false
	looks := 0
	for !ended && looks < stepRows && t.mayMove(q.queue) {
		line, err := q.readLineHeads(t, q.redriven, lookRows)
		if err != nil {
			return err
		}
		ended = len(line) < lookRows
		for _, g := range line {
			blocked := false
			if g.overLimit {
				s := search{t: t, q: q, c: &claim{}, room: 1}
				if blocked, err = s.take(g.group); err != nil {
					return err
				}
				done = append(done, g.number)
			}
			if blocked {
				ended = false
				break
			}
			q.redriven = g.turn
			looks++
		}
		if !t.mayMove(q.queue) {
			ended = ended && len(line) == 0
		}
	}
	// These groups all leave the blocked part of the line, which stays blocked.
	blocked := q.line.blocked
	if err := t.regroupDisturbed(); err != nil {
		return err
	}
	q.line.blocked = blocked
	for _, number := range done {
		var g group
		if err := t.run(t.w.readGroup, g.take, number); err != nil {
			return err
		}
		if g.number == 0 || g.state != groupInLine {
			continue
		}
		turn, err := q.nextTurn(t)
		if err != nil {
			return err
		}
		if err := t.run(t.w.setGroup, nil, number, int64(groupInLine), turn, g.head); err != nil {
			return err
		}
		t.ready(q.queue, 1)
	}
	q.deadLetters = !ended
	return nil
}
