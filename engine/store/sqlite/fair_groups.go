package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

const (
	findFairSQL = `SELECT number, coalesce(head, 0) FROM fair_groups WHERE queue = ? AND name = ?`
	addFairSQL  = `INSERT INTO fair_groups (number, queue, name, in_flight, head) VALUES (?, ?, ?, 0, ?)`
	fairNameSQL = `SELECT name FROM fair_groups WHERE number = ?`
	putFairSQL  = `UPDATE fair_groups SET in_flight = in_flight + ?2,
			head = (SELECT id FROM deliveries INDEXED BY deliveries_grouped WHERE grp = ?1 AND state = 3 AND id > ?3 ORDER BY id LIMIT 1),
			late_head = (SELECT id FROM deliveries INDEXED BY deliveries_grouped WHERE grp = ?1 AND state = 4 AND id > ?3 ORDER BY id LIMIT 1)
		WHERE number = ?1 RETURNING head IS NULL AND late_head IS NULL AND in_flight = 0`
	removeFairSQL = `DELETE FROM fair_groups WHERE number = ?1
		AND NOT EXISTS (SELECT 1 FROM deliveries INDEXED BY deliveries_grouped WHERE grp = ?1) RETURNING 1`
	deadFairSQL = `DELETE FROM fair_groups WHERE number IN (SELECT number FROM fair_groups WHERE queue = ? LIMIT ?) RETURNING 1`

	dueGroupsSQL = `SELECT grp, state FROM deliveries INDEXED BY deliveries_due
		WHERE queue = ?1 AND due <= ?2 ORDER BY due, id LIMIT ?3`
	staleFairSQL  = `SELECT number FROM fair_groups INDEXED BY fair_groups_head WHERE queue = ?1 AND head <= ?2 LIMIT ?3`
	staleLateSQL  = `SELECT number FROM fair_groups INDEXED BY fair_groups_late WHERE queue = ?1 AND late_head <= ?2 LIMIT ?3`
	heldGroupsSQL = `SELECT d.grp, d.state FROM messages AS m INDEXED BY messages_held CROSS JOIN deliveries AS d ON d.id = m.id
		WHERE m.queue = ? AND m.fresh = 0 AND m.id <= ? AND d.grp IS NOT NULL`
)

// A group of a standard queue has a row with its first visible messages and how
// many it has in flight. Code that changes a delivery with a group calls
// noteGroup; putGroups writes the rows before something reads them and before
// the commit, once for all changes.

// groupNote is how a group has changed since its row was written.
type groupNote struct {
	q        *queue
	number   int64
	inFlight int64 // change in the number of messages in flight
}

// noteGroup must be called when a delivery is added, removed or changes state.
// number is its group, or zero.
func (q standard) noteGroup(t *tx, number int64, from, to class) {
	if number == 0 {
		return
	}
	i, noted := t.noted[number]
	if !noted {
		t.touch(q.queue)
		if t.noted == nil {
			t.noted = make(map[int64]int)
		}
		i = len(t.notes)
		t.noted[number] = i
		t.notes = append(t.notes, groupNote{q: q.queue, number: number})
	}
	if from == inFlight {
		t.notes[i].inFlight--
	}
	if to == inFlight {
		t.notes[i].inFlight++
	}
}

// putGroups writes the rows of the groups that were noted, and removes groups without
// messages.
func (t *tx) putGroups() error {
	for _, n := range t.notes {
		quiet := false
		removed := false
		err := t.runNow(t.w.putFair, func(r sqlitedb.Row) error {
			quiet = r.Int(0) != 0
			return nil
		}, n.number, n.inFlight, n.q.watermark)
		if err != nil {
			return err
		}
		if !quiet {
			continue
		}
		if err := t.runNow(t.w.removeFair, func(sqlitedb.Row) error {
			removed = true
			return nil
		}, n.number); err != nil {
			return err
		}
		if removed {
			t.touch(n.q)
			n.q.groups--
		}
	}
	clear(t.noted)
	t.notes = t.notes[:0]
	return nil
}

// refreshGroups finds the next head of some groups whose head has expired, and reports
// whether there are more such groups.
func (q standard) refreshGroups(t *tx) (more bool, err error) {
	if !q.expired {
		return false, t.putGroups()
	}
	if err := t.putGroups(); err != nil {
		return false, err
	}
	for _, stale := range []*sqlitedb.Stmt{t.w.staleFair, t.w.staleLate} {
		n := 0
		err := t.run(stale, func(r sqlitedb.Row) error {
			n++
			q.noteGroup(t, r.Int(0), absent, absent)
			return nil
		}, q.epoch, q.watermark, int64(passingRows))
		if err != nil {
			return false, err
		}
		more = more || n == passingRows
	}
	return more, t.putGroups()
}

// joinGroup returns the number of the named group, for a new message that is again or
// delayed. The caller stores its rows.
func (q standard) joinGroup(t *tx, name string, id int64, state class) (number int64, err error) {
	hasHead := false
	err = t.runNow(t.w.findFair, func(r sqlitedb.Row) error {
		number = r.Int(0)
		hasHead = r.Int(1) > q.watermark
		return nil
	}, q.epoch, name)
	if err != nil {
		return 0, err
	}
	if number == 0 {
		head := any(nil)
		if state == again {
			head = id
		}
		t.touch(q.queue)
		q.groups++
		return id, t.runNow(t.w.addFair, nil, id, q.epoch, name, head)
	}
	// If the group has a head, the new message does not change its row.
	if state == again && !hasHead {
		q.noteGroup(t, number, absent, again)
	}
	return number, nil
}

// sendToGroup stores the delivery of a new message with a group, hidden for a
// delay.
func (q standard) sendToGroup(t *tx, name string, id, delay int64) error {
	state := again
	due := any(nil)
	if delay > 0 {
		state = delayed
		due = t.now + delay
		t.due(q.queue, t.now+delay)
	} else {
		t.ready(q.queue, 1)
	}
	q.count[state]++
	number, err := q.joinGroup(t, name, id, state)
	if err != nil {
		return err
	}
	return t.runNow(t.w.holdMessage, nil, id, q.epoch, int64(state), due, number)
}

// noteDue notes the groups of messages that are about to become visible.
func (q standard) noteDue(t *tx, limit int64) error {
	if q.groups == 0 {
		return nil
	}
	return t.run(t.w.dueGroups, func(r sqlitedb.Row) error {
		q.noteGroup(t, r.Int(0), class(r.Int(1)), again)
		return nil
	}, q.epoch, t.now, limit)
}

// noteHeld notes the groups of messages up to an id that are about to be
// removed.
func (q standard) noteHeld(t *tx, upTo int64) error {
	if q.groups == 0 {
		return nil
	}
	return t.run(t.w.heldGroups, func(r sqlitedb.Row) error {
		q.noteGroup(t, r.Int(0), class(r.Int(1)), absent)
		return nil
	}, q.epoch, upTo)
}
