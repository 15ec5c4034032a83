package sqlite

import "queues/engine"

const (
	lockGroupsSQL = `UPDATE groups SET state = 2, turn = 0 WHERE number IN (`
	moveHeadSQL   = `UPDATE groups SET head = ?2, turn = abs(turn) WHERE number = ?1 RETURNING turn`
)

// receive claims from the groups in line. It takes up to maxSteps more steps
// while it finds nothing and promotion or removal is pending.
func (q *fifo) receive(t *tx, p engine.ReceiveParams, c *claim) error {
	for step := 0; ; step++ {
		if err := q.settle(t); err != nil {
			return err
		}
		// An expired head may be all that locks a group.
		if _, err := q.removeExpiredUpTo(t, passingRows); err != nil {
			return err
		}
		if step == 0 && p.AttemptID != "" {
			if err := c.repeat(t, q, p); err != nil {
				return err
			}
		}
		pending := q.receding || q.nextDue <= t.now || q.expired && q.count[inFlight] > 0
		room := q.room(p)
		// The in-flight count may include messages that are due or expired.
		if room < int64(p.Max) && step < maxSteps && pending && !c.repeated {
			continue
		}
		if c.repeated {
			room = 0
		}
		if !q.receding {
			if err := q.serve(t, p, room, c); err != nil {
				return err
			}
		}
		c.more = (c.more || pending || c.selfFrom > 0) && !q.full(p)
		if len(c.rows) > 0 || !c.unfinished && !pending && !c.newcomers {
			break
		}
		// The next turn covers the skipped groups.
		if step == maxSteps || c.newcomers {
			c.unfinished = true
		}
		if c.unfinished {
			break
		}
	}
	c.nextDue = q.afterReceive(t)
	if (q.count[inFlight] > 0 || q.aside) && q.nextExpiry > t.now {
		// A group that is locked or set aside may be free when its head expires.
		c.nextDue = min(c.nextDue, q.nextExpiry)
	}
	return nil
}

// serve claims up to room messages from the groups in line. A receive that
// hides its messages locks their groups; any other moves them to the end of the
// line.
func (q *fifo) serve(t *tx, p engine.ReceiveParams, room int64, c *claim) error {
	span := q.hiddenFor(p)
	s := search{t: t, q: q, c: c, room: room, stays: span == 0}
	from := int64(0)
	if c.newcomers {
		from = q.line.tail
	}
	if err := s.along(from); err != nil {
		return err
	}
	c.more = s.more
	c.unfinished = s.unfinished
	c.limited = room == 0 && s.more && !c.repeated
	if len(s.messages) == 0 {
		return nil
	}
	var attempt any
	if p.AttemptID != "" && span > 0 {
		number, err := q.addAttempt(t, p.AttemptID, s.messages)
		if err != nil {
			return err
		}
		attempt = number
	}
	if err := c.takeEach(t, q.queue, s.messages, span, attempt); err != nil {
		return err
	}
	return q.relocate(t, s.runs, span > 0)
}

// relocate locks the served groups if locks is set. Otherwise it moves them to
// the end of the line.
func (q *fifo) relocate(t *tx, runs []groupRun, locks bool) error {
	for _, r := range runs {
		if locks && r.group.head == r.first {
			t.add(t.w.lockGroups, r.group.number)
			continue
		}
		state := groupLocked
		turn := int64(0)
		if !locks {
			var err error
			if turn, err = q.nextTurn(t); err != nil {
				return err
			}
			state = groupInLine
		}
		if err := t.run(t.w.setGroup, nil, r.group.number, int64(state), turn, r.first); err != nil {
			return err
		}
	}
	return t.runRows(t.w.lockGroups, nil)
}
