package sqlite

import (
	"math"
	"slices"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	triesSQL = `SELECT receives FROM deliveries INDEXED BY deliveries_tries
		WHERE queue = ? AND state = ? AND due IS NULL AND receives > ? ORDER BY receives LIMIT 1`
	belowLimitSQL = `SELECT d.id, d.grp, d.receives, m.id IS NOT NULL, m.sent FROM deliveries AS d INDEXED BY deliveries_tries
			LEFT JOIN moved AS m ON m.id = d.id
		WHERE d.queue = ? AND d.state = ? AND d.due IS NULL AND d.receives = ? AND d.id > ? ORDER BY d.id LIMIT ?`
	claimEachSQL    = `INSERT INTO deliveries (id, queue, state, due, stamp, receives, first_receive, received, attempt) VALUES `
	claimEachParams = `(?, ?, ?, ?, random(), 1, ?, ?, ?)`
	claimEachTail   = ` ON CONFLICT (id) DO UPDATE SET state = excluded.state, due = excluded.due, stamp = excluded.stamp,
			receives = receives + 1, first_receive = coalesce(first_receive, excluded.first_receive),
			received = excluded.received, attempt = excluded.attempt
		RETURNING id, stamp, receives, first_receive`
)

// maxTries limits the distinct receive counts that goAround examines.
const maxTries = 1000

// picker picks the messages of a receive where not every visible message may be
// returned: some have to move to the dead-letter target first, some are
// outlived or unreadable, and some belong to groups whose turn is later. It judges
// only the messages that the receive reaches.
type picker struct {
	t      *tx
	q      *queue
	c      *claim
	target *queue // nil for none
	limit  int64  // receive count at which a message moves
	// picked are the messages to be returned, in their order, and counts how many of
	// each class they are.
	picked []candidate
	counts [classes]int64
	// noisy lists the groups to skip or, if only is set, the only groups to take.
	noisy []int64
	only  bool
	// skipped is how many messages were skipped behind one that cannot leave.
	skipped int
	// passed is how many messages it has set aside.
	passed int
}

func (q standard) newPicker(t *tx, c *claim) *picker {
	p := &picker{t: t, q: q.queue, c: c, target: q.target(t)}
	if p.target != nil {
		p.limit = int64(max(1, q.snapshot.Redrive.MaxReceives))
	}
	return p
}

// pick finds the messages for a receive from a queue without groups.
func (q standard) pick(t *tx, room int64, c *claim) (*picker, error) {
	p := q.newPicker(t, c)
	ofAgain := q.walk(t, again, room)
	ofFresh := q.walk(t, fresh, room)
	if c.selfFrom > 0 {
		ofFresh.below = c.selfFrom
	}
	left, err := p.fill(room, ofAgain, ofFresh)
	if err != nil {
		return nil, err
	}
	ofLate := q.walk(t, late, left)
	if left, err = p.fill(left, ofLate); err != nil {
		return nil, err
	}
	return p, p.end(left, ofAgain, ofFresh, ofLate)
}

// fill takes up to room messages from walks, the oldest first, and returns the
// room left.
func (p *picker) fill(room int64, walks ...*walk) (int64, error) {
	for room > 0 && p.passed < asideRows {
		w, m, err := oldest(walks...)
		if err != nil || w == nil {
			return room, err
		}
		good, blocked, err := p.judge(m)
		if err != nil {
			return room, err
		}
		if blocked {
			if walks, err = p.goAround(walks, m, room); err != nil {
				return room, err
			}
			continue
		}
		if good {
			p.counts[m.class]++
			p.picked = append(p.picked, m)
			room--
		}
		w.take()
	}
	return room, nil
}

// mustLeave reports why a message may not be returned, if so.
func (p *picker) mustLeave(m candidate) (expired, overLimit bool) {
	expired = p.t.expiry && m.sent >= 0 && p.q.outlived(p.t, m.sent)
	return expired, !expired && p.target != nil && m.class != fresh && m.receives >= p.limit
}

// judge reports whether a message may be returned, and otherwise removes it, moves
// it or sets it aside. blocked is true if the transaction has reached its limit for that.
func (p *picker) judge(m candidate) (good, blocked bool, err error) {
	expired, overLimit := p.mustLeave(m)
	switch {
	case expired && p.t.dropped >= stepRows:
		return false, true, nil
	case expired:
		p.t.dropped++
		return false, false, p.q.dropExpired(p.t, m)
	case overLimit && (p.c.movesNone || !p.t.mayMove(p.q)):
		p.q.leaveDeadLetters(p.t)
		return false, true, nil
	case overLimit:
		if p.target == p.q && p.c.selfFrom == 0 {
			p.c.selfFrom = p.t.w.nextID
		}
		return false, false, p.q.deadLetter(p.t, p.target, m)
	}
	key, err := p.c.missingKey(p.t, m.id)
	if err != nil || key == 0 {
		return true, false, err
	}
	p.passed++
	if p.passed == asideRows {
		p.c.unseen = true
	}
	return false, false, standard{p.q}.setAside(p.t, m, key)
}

// goAround bypasses m, which cannot leave in this transaction. It replaces the
// walks of m's class with walks through the receivable messages after m, one
// for each receive count below the limit.
func (p *picker) goAround(walks []*walk, m candidate, room int64) ([]*walk, error) {
	p.c.blocked = true
	var left []*walk
	for _, w := range walks {
		if w.class == m.class {
			w.stop()
		} else {
			left = append(left, w)
		}
	}
	if m.class == fresh {
		// Only the oldest fresh messages can be received.
		p.c.unseen = true
		return left, nil
	}
	limit := int64(math.MaxInt64)
	if p.target != nil {
		limit = p.limit
	}
	receives := int64(-1)
	for range maxTries {
		next := int64(-1)
		err := p.t.run(p.t.w.tries, func(r sqlitedb.Row) error {
			next = r.Int(0)
			return nil
		}, p.q.epoch, int64(m.class), receives)
		if err != nil || next < 0 || next >= limit {
			return left, err
		}
		receives = next
		left = append(left, p.walkReceived(m, next, room))
	}
	p.c.unseen = true
	return left, nil
}

// walkReceived starts a walk through the later messages that have the given
// receive count, grouped or not. It skips a bounded number that may not be
// returned.
func (p *picker) walkReceived(behind candidate, receives, n int64) *walk {
	w := &walk{t: p.t, q: p.q, class: behind.class, after: behind.id, below: p.t.w.nextID, chunk: n}
	if p.c.selfFrom > 0 {
		w.below = p.c.selfFrom
	}
	w.read = func(w *walk) error {
		if p.skipped >= stepRows {
			p.c.unseen = true
			w.ended = true
			return nil
		}
		err := w.fetch(p.t.w.belowLimit, p.q.epoch, int64(w.class), receives, w.after, w.size())
		w.waiting = slices.DeleteFunc(w.waiting, func(m candidate) bool {
			expired, _ := p.mustLeave(m)
			skip := expired || slices.Contains(p.noisy, m.group) != p.only
			if skip {
				p.skipped++
			}
			return skip
		})
		return err
	}
	return w
}

// end records whether a receivable message remains, and assumes so if a bounded
// scan cannot tell. Blocked messages do not count. Those after them were
// already found, unless the receive is full.
func (p *picker) end(room int64, walks ...*walk) error {
	c := p.c
	c.picked = true
	c.rest = c.unseen || c.selfFrom > 0 || c.blocked && room == 0
	if c.rest || c.blocked {
		return nil
	}
	for _, w := range walks {
		for looks := 0; ; looks++ {
			m, ok, err := w.peek()
			if err != nil {
				return err
			}
			if !ok {
				break
			}
			key, err := c.missingKey(p.t, m.id)
			if err != nil {
				return err
			}
			expired, overLimit := p.mustLeave(m)
			if looks == lookRows || !expired && !overLimit && key == 0 {
				c.rest = true
				return nil
			}
			w.take()
		}
	}
	return nil
}

// takeEach claims some messages, in their order. The attempt is nil for none.
func (c *claim) takeEach(t *tx, q *queue, messages []candidate, span int64, attempt any) error {
	due := any(nil)
	if span > 0 {
		due = t.now + span
	}
	place := make(map[int64]int, len(messages))
	for i, m := range messages {
		to := inFlight
		if span == 0 {
			to = q.returned(m.receives + 1)
		}
		t.add(t.w.claimEach, m.id, q.epoch, int64(to), due, t.nowArg, t.nowArg, attempt)
		place[m.id] = i
		q.count[m.class]--
		q.count[to]++
	}
	c.rows = make([]claimedRow, len(messages))
	c.deadline = fromMS(t.now + span)
	err := t.runRows(t.w.claimEach, func(r sqlitedb.Row) error {
		c.rows[place[r.Int(0)]] = claimedRow{id: r.Int(0), stamp: r.Int(1), receives: r.Int(2), first: r.Int(3)}
		return nil
	})
	if err != nil {
		return err
	}
	if span > 0 {
		t.due(q, t.now+span)
	} else {
		t.ready(q, int64(len(messages)))
	}
	return nil
}

// claimPicked claims the picked messages in order.
func (q standard) claimPicked(t *tx, p engine.ReceiveParams, picked []candidate, c *claim) error {
	if len(picked) == 0 {
		return nil
	}
	span := q.hiddenFor(p)
	for _, m := range picked {
		to := inFlight
		if span == 0 {
			to = q.returned(m.receives + 1)
		}
		if m.class == fresh {
			q.cursor = max(q.cursor, m.id)
		}
		q.noteGroup(t, m.group, m.class, to)
	}
	return c.takeEach(t, q.queue, picked, span, nil)
}
