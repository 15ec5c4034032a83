package sqlite

import (
	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// send stores messages in their groups and without duplicates. A message's own delay
// means nothing here.
func (q *fifo) send(t *tx, messages []packedMessage, sent []engine.Sent) error {
	if err := q.catchUp(t); err != nil {
		return err
	}
	// Caching is safe: only this send changes groups meanwhile.
	groups := make(map[string]group, 1)
	first := t.w.nextID
	t.w.nextID += int64(len(messages))
	duplicate, err := q.remember(t, messages, first)
	if err != nil {
		return err
	}
	for i := range messages {
		m := &messages[i]
		if duplicate[i] {
			if sent[i], err = q.recall(t, m, first+int64(i), first); err != nil {
				return err
			}
			continue
		}
		sequence := first + int64(i)
		sent[i] = engine.Sent{ID: m.id, Sequence: uint64(sequence)}
		g, known := groups[m.group]
		if !known {
			if g, err = q.findGroup(t, m.group); err != nil {
				return err
			}
		}
		if g, err = q.join(t, g, m.group, sequence, fresh); err != nil {
			return err
		}
		groups[m.group] = g
		t.add(t.w.insertMessages, sequence, q.epoch, int64(1), t.nowArg, g.number, m.meta, m.body)
		t.stored(q.queue, m.size)
	}
	return nil
}

// findGroup returns the group of a name, with number zero when it has no
// messages.
func (q *fifo) findGroup(t *tx, name string) (group, error) {
	var g group
	err := t.runNow(t.w.findGroup, g.take, q.epoch, name)
	return g, err
}

// join counts a new message, fresh or again, and makes it the last of its group, or
// the first of a new group when the number is zero. The caller stores its rows.
func (q *fifo) join(t *tx, g group, name string, id int64, state class) (group, error) {
	t.touch(q.queue)
	delay := spanMS(q.snapshot.Delay)
	if state == again {
		delay = 0
	}
	q.nextExpiry = min(q.nextExpiry, t.now+spanMS(q.snapshot.Retention))
	switch {
	case state == again:
		q.count[again]++
	case delay == 0 && q.count[delayed] == 0:
		q.cursor = id
		q.count[fresh]++
	default:
		q.count[delayed]++
		t.due(q.queue, t.now+delay)
	}
	// Nothing can be received from a locked group, unless its head has expired.
	if g.number == 0 || g.state != groupLocked || g.head <= q.watermark {
		if delay == 0 {
			t.ready(q.queue, 1)
		}
	}
	if g.number != 0 && g.head <= q.watermark {
		return q.revive(t, g, id, state)
	}
	if g.number != 0 {
		return g, nil
	}
	g = group{number: id, state: q.stateFor(id, state), head: id}
	turn := int64(0)
	if g.state == groupInLine {
		var err error
		if turn, err = q.nextTurn(t); err != nil {
			return g, err
		}
	}
	return g, t.runNow(t.w.addGroup, nil, id, q.epoch, name, int64(g.state), turn)
}

// revive regroups a group whose head has expired, for a new message. If all its
// messages have expired, it goes to the end of the line.
func (q *fifo) revive(t *tx, g group, id int64, state class) (group, error) {
	head := id
	headClass := state
	found := false
	err := t.run(t.w.headOfGroup, func(r sqlitedb.Row) error {
		head = r.Int(0)
		headClass = class(r.Int(1))
		found = true
		return nil
	}, g.number, q.watermark)
	if err != nil {
		return g, err
	}
	to := q.stateFor(head, headClass)
	if !found && g.state == groupInLine {
		g.state = groupLocked // it leaves its place
	}
	if err := q.setGroup(t, g, to, head); err != nil {
		return g, err
	}
	g.state = to
	g.head = head
	return g, nil
}
