package sqlite

import (
	"context"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	returnedIDsSQL = `SELECT id FROM deliveries INDEXED BY deliveries_ready
		WHERE queue = ? AND state = ? AND due IS NULL AND grp IS NULL AND id > ? ORDER BY id LIMIT ?`
	freshIDsSQL = `SELECT id FROM messages INDEXED BY messages_fresh
		WHERE queue = ? AND fresh = 1 AND id > ? ORDER BY id LIMIT ?`

	claimFreshSQL = `INSERT INTO deliveries (id, queue, state, due, stamp, receives, first_receive, received)
		SELECT id, queue, ?1, ?2, random(), 1, ?3, ?3 FROM messages INDEXED BY messages_fresh
		WHERE queue = ?4 AND fresh = 1 AND id > ?5 ORDER BY id LIMIT ?6
		RETURNING id, stamp`
	claimReturnedSQL = `UPDATE deliveries SET
			state = CASE WHEN ?1 IS NOT NULL THEN 2 WHEN receives < 2 THEN 3 ELSE 4 END,
			due = ?1, stamp = random(), receives = receives + 1,
			first_receive = coalesce(first_receive, ?2), received = ?2
		WHERE id IN (SELECT id FROM deliveries INDEXED BY deliveries_ready
			WHERE queue = ?3 AND state = ?4 AND due IS NULL AND grp IS NULL AND id > ?5 ORDER BY id LIMIT ?6)
		RETURNING id, stamp, receives, first_receive`
)

// maxTurns is how many transactions one receive may use to find a first
// message. It needs more than one only where much has fallen due or expired at
// once.
const maxTurns = 8

// maxSteps is how many bounded steps one request may take before others have their
// turn.
const maxSteps = 4

// Receive claims visible messages.
func (s *Store) Receive(ctx context.Context, p engine.ReceiveParams) (engine.ReceiveResult, error) {
	if err := s.enter(ctx); err != nil {
		return engine.ReceiveResult{}, err
	}
	defer s.calls.Done()
	if p.Visibility != nil {
		p.Visibility = new(*p.Visibility)
	}
	p.Unreadable = slices.Clone(p.Unreadable)
	selfFrom := int64(0)
	for turn := 1; ; turn++ {
		var c claim
		err := s.do(ctx, &request{
			name: "a receive",
			run: func(t *tx) error {
				c = claim{selfFrom: selfFrom, movesNone: turn > 1, noRedrive: p.NoRedrive, newcomers: turn == 2, unreadable: p.Unreadable}
				return c.take(t, p, turn == maxTurns)
			},
			vanished: func(t *tx) error { return c.undo(t, p.Queue) },
		})
		if err != nil {
			return engine.ReceiveResult{}, err
		}
		messages, err := c.read(s, p.Receiver)
		if err != nil {
			return engine.ReceiveResult{}, c.giveBack(s.writer, p.Queue, err)
		}
		// Nothing to return but more to look at. An answer is not empty while
		// something could be received, unless it takes too long to find.
		lost := c.more && len(c.rows) > 0
		if len(messages) == 0 && (c.unfinished && turn < maxTurns || lost) {
			selfFrom = c.selfFrom
			if lost {
				turn = 0 // the messages were removed before the read: start again
			}
			continue
		}
		r := engine.ReceiveResult{Messages: messages, More: c.more || c.unfinished, Limited: c.limited, Sweep: c.sweep, PassedBy: engine.KeyID(c.passedBy)}
		if len(messages) < p.Max && c.nextDue != never {
			r.NextDue = fromMS(c.nextDue)
		}
		return r, nil
	}
}

// claim holds the options and results of one turn of a receive.
type claim struct {
	// movesNone forbids moving dead letters: only the first turn moves them.
	movesNone bool
	// noRedrive is [engine.ReceiveParams].NoRedrive.
	noRedrive bool
	// newcomers is true when the turn looks only at groups that came into the line
	// of a FIFO queue lately.
	newcomers bool
	// selfFrom is the first message that the receive moved within its queue; it
	// looks at none from there on. Zero for none.
	selfFrom int64
	// unreadable lists the keys whose messages it passes by.
	unreadable []engine.KeyID

	number, epoch int64 // of the queue
	// origins is true when some messages of the queue come from other queues.
	origins  bool
	rows     []claimedRow
	deadline time.Time
	// repeated is true when an earlier receive was repeated.
	repeated bool

	// more is true when messages are left that could be received now, and limited
	// when only the in-flight limit is in the way.
	more, limited bool
	// unfinished requests another turn: the search stopped early and found nothing.
	unfinished bool
	// passedBy is the key of a message that is set aside, if nothing else is there.
	passedBy int64
	// nextDue is when the queue should be looked at again.
	nextDue int64
	// sweep is true if work remains for the sweeper.
	sweep bool

	// picked is true if a picker judged the messages. Then rest means that
	// receivable ones remain, blocked that it skipped some that must leave, and
	// unseen that it did not examine all after those.
	picked, rest, blocked, unseen bool

	// wasRead is true if the transaction tried to read the messages. They are then
	// in messages, unless noMemory is set.
	messages          []engine.Delivery
	wasRead, noMemory bool
}

// claimedRow is the delivery row of a message that was claimed.
type claimedRow struct {
	id, stamp int64
	receives  int64
	first     int64
}

// take runs the turn. An unfinished last turn reports the queue as ready, so
// that a waiting receive continues the search.
func (c *claim) take(t *tx, p engine.ReceiveParams, last bool) error {
	q, err := t.queue(p.Queue)
	if err != nil {
		return err
	}
	if q.snapshot.OnHold {
		c.nextDue = never
		return nil
	}
	if !t.w.reserve.held {
		if err := t.roomToReceive(q); err != nil {
			return err
		}
	}
	c.number = q.number
	c.epoch = q.epoch
	c.origins = q.moved > 0
	if err := c.receive(t, q, p); err != nil {
		return err
	}
	if n := int64(len(c.rows)); n > 0 {
		if !c.repeated {
			t.count(q).Received += n
		}
		if q.hiddenFor(p) == 0 {
			t.count(q).Returned += n
		}
	}
	c.sweep = q.deadLetters || q.expired
	if c.unfinished && last {
		t.ready(q, 1)
	}
	return c.readNow(t, p.Receiver)
}

func (q standard) receive(t *tx, p engine.ReceiveParams, c *claim) (err error) {
	for step := 0; ; step++ {
		if q.nextDue <= t.now || q.nextExpiry <= t.now {
			if err := q.settle(t); err != nil {
				return err
			}
		}
		visible := q.visible()
		room := q.room(p)
		// The in-flight count may include messages that are due or expired.
		if room < int64(p.Max) && step < maxSteps && (q.expired || q.lagging(t) || q.nextDue <= t.now) {
			if err := q.removeExpired(t); err != nil {
				return err
			}
			continue
		}
		if room > 0 && visible > 0 {
			if err := q.claim(t, p, room, c); err != nil {
				return err
			}
		}
		c.limited = visible > 0 && room == 0
		if c.more, err = q.leaves(t, p, room, visible, c); err != nil {
			return err
		}
		if len(c.rows) > 0 || !c.unseen && q.nextDue > t.now {
			break
		}
		if c.unseen || step == maxSteps {
			c.unfinished = true
			break
		}
		if err := q.removeExpired(t); err != nil {
			return err
		}
	}
	c.nextDue = q.afterReceive(t)
	return nil
}

// leaves reports whether messages are left that could be received now. Visible is how
// many there were before the claim, and room how many it could take.
func (q standard) leaves(t *tx, p engine.ReceiveParams, room, visible int64, c *claim) (bool, error) {
	n := int64(len(c.rows))
	switch {
	case q.full(p):
		return false, nil
	case c.picked:
		return c.rest || q.nextDue <= t.now, nil
	case n < room:
		return q.nextDue <= t.now, nil
	case !q.expired || visible <= n:
		return visible > n, nil
	}
	// The counts include expired rows.
	for _, s := range []struct {
		stmt *sqlitedb.Stmt
		args []any
	}{
		{t.w.freshIDs, []any{q.epoch, q.cursor, int64(1)}},
		{t.w.returnedIDs, []any{q.epoch, int64(again), q.watermark, int64(1)}},
		{t.w.returnedIDs, []any{q.epoch, int64(late), q.watermark, int64(1)}},
	} {
		ids, err := t.ids(s.stmt, s.args...)
		if err != nil || len(ids) > 0 {
			return true, err
		}
	}
	return false, nil
}

// claim takes up to room messages: again and fresh ones by their age, then
// late ones.
func (q standard) claim(t *tx, p engine.ReceiveParams, room int64, c *claim) error {
	span := q.hiddenFor(p)
	c.deadline = fromMS(t.now + span)
	var due any
	if span > 0 {
		due = t.now + span
	}
	var nAgain, nFresh, nLate int64
	var err error
	// Where some of the visible messages may not be returned, they are picked one by one.
	unreadable := q.aside || len(c.unreadable) > 0
	if unreadable || q.lagging(t) || c.selfFrom > 0 || q.count[again]+q.count[late] > 0 && q.target(t) != nil {
		picker, err := q.pick(t, room, c)
		if err != nil {
			return err
		}
		if c.blocked || unreadable {
			return q.claimPicked(t, p, picker.picked, c)
		}
		// They are the first of their class: those before them have left.
		nAgain = picker.counts[again]
		nFresh = picker.counts[fresh]
		nLate = picker.counts[late]
	} else if nAgain, nFresh, nLate, err = q.share(t, room); err != nil {
		return err
	}
	c.rows = slices.Grow(c.rows, int(min(room, q.visible())))
	// Late ones first: with a timeout of zero, a message claimed from again may
	// become late and would be taken twice.
	var lateRows []claimedRow
	if nLate > 0 {
		if err := q.claimReturnedRows(t, late, due, nLate, &lateRows); err != nil {
			return err
		}
	}
	if nAgain > 0 {
		if err := q.claimReturnedRows(t, again, due, nAgain, &c.rows); err != nil {
			return err
		}
	}
	if nFresh > 0 {
		if err := q.claimFreshRows(t, due, nFresh, &c.rows); err != nil {
			return err
		}
	}
	byID := func(a, b claimedRow) int { return int(a.id - b.id) }
	slices.SortFunc(c.rows, byID)
	slices.SortFunc(lateRows, byID)
	c.rows = append(c.rows, lateRows...)
	if len(c.rows) > 0 {
		t.touch(q.queue)
		if due != nil {
			t.due(q.queue, t.now+span)
		} else {
			t.ready(q.queue, int64(len(c.rows)))
		}
	}
	return nil
}

// share divides the room between the classes. It reads messages only when several
// classes have some.
func (q standard) share(t *tx, room int64) (nAgain, nFresh, nLate int64, err error) {
	if q.count[again] == 0 && q.count[late] == 0 && t.w.reserve.held {
		return 0, room, 0, nil
	}
	nothingFresh := q.count[fresh] == 0 || t.w.reserve.short()
	if q.count[again] == 0 && nothingFresh {
		return 0, 0, min(room, q.count[late]), nil
	}
	var againIDs, freshIDs []int64
	if q.count[again] > 0 {
		if againIDs, err = t.ids(t.w.returnedIDs, q.epoch, int64(again), q.watermark, room); err != nil {
			return 0, 0, 0, err
		}
	}
	if !nothingFresh {
		if freshIDs, err = t.ids(t.w.freshIDs, q.epoch, q.cursor, room); err != nil {
			return 0, 0, 0, err
		}
	}
	for nAgain+nFresh < room {
		a := againIDs[nAgain:]
		f := freshIDs[nFresh:]
		switch {
		case len(a) > 0 && (len(f) == 0 || a[0] < f[0]):
			nAgain++
		case len(f) > 0:
			nFresh++
		case q.count[late] > 0:
			return nAgain, nFresh, room - nAgain - nFresh, nil
		default:
			return nAgain, nFresh, 0, nil
		}
	}
	return nAgain, nFresh, 0, nil
}

func (q standard) claimFreshRows(t *tx, due any, n int64, rows *[]claimedRow) error {
	to := inFlight
	if due == nil {
		to = q.returned(1)
	}
	return t.run(t.w.claimFresh, func(r sqlitedb.Row) error {
		c := claimedRow{id: r.Int(0), stamp: r.Int(1), receives: 1, first: t.now}
		*rows = append(*rows, c)
		q.count[fresh]--
		q.count[to]++
		q.cursor = max(q.cursor, c.id)
		return nil
	}, int64(to), due, t.now, q.epoch, q.cursor, n)
}

func (q standard) claimReturnedRows(t *tx, from class, due any, n int64, rows *[]claimedRow) error {
	return t.run(t.w.claimReturned, func(r sqlitedb.Row) error {
		c := claimedRow{id: r.Int(0), stamp: r.Int(1), receives: r.Int(2), first: r.Int(3)}
		*rows = append(*rows, c)
		to := inFlight
		if due == nil {
			to = q.returned(c.receives)
		}
		q.count[from]--
		q.count[to]++
		return nil
	}, due, t.now, q.epoch, int64(from), q.watermark, n)
}
