package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

// Groups that are set aside keep their turns, as negative numbers.
const lastTurnSQL = `SELECT max(
	(SELECT max(turn) FROM groups INDEXED BY groups_line WHERE queue = ?1 AND state = 1),
	-(SELECT min(turn) FROM groups INDEXED BY groups_line WHERE queue = ?1 AND state = 1))`

// groupState is where a message group of a FIFO queue stands: the values of
// groups.state.
type groupState int64

const (
	// groupWaiting: the delay of the head is not over.
	groupWaiting groupState = iota
	// groupInLine: the head can be received.
	groupInLine
	// groupLocked: the head is in flight.
	groupLocked
)

// group is a row of groups.
type group struct {
	number int64
	state  groupState
	head   int64
}

func (g *group) take(r sqlitedb.Row) error {
	*g = group{number: r.Int(0), state: groupState(r.Int(1)), head: r.Int(2)}
	return nil
}

// line caches hints about a FIFO queue's line, so that receives need not rescan
// it. A hint may cause extra work but must never hide a message. So any code
// that makes a message receivable must call the matching method. A queue also
// works without hints, only slower: TestMemoryHidesNothing compares both.
type line struct {
	// last is the last turn; zero when it has to be looked up.
	last int64
	// blocked is a part of the line in which no group has anything to receive.
	blocked stretch
	// tail was the end of the line when groups became blocked. Later groups are
	// newcomers.
	tail int64
	// received: every message of the queue up to here was received or is gone.
	received int64
}

// stretch is a part of the line, by the turns at its ends; zero for none.
type stretch struct{ first, last int64 }

// skip notes that nothing can be received from the group at a turn. All groups
// since the last skipped one must be blocked too, or have left their place.
func (l *line) skip(turn int64) {
	if b := &l.blocked; b.last == 0 || turn < b.first {
		*b = stretch{turn, turn}
	} else {
		b.last = max(b.last, turn)
	}
}

// resume returns the turn to continue after, jumping over groups known to be
// blocked.
func (l *line) resume(turn int64) int64 {
	if turn >= l.blocked.first {
		return max(turn, l.blocked.last)
	}
	return turn
}

// headChanged records that the group at a turn begins with another message,
// which may be receivable.
func (l *line) headChanged(turn int64) { l.blocked.last = min(l.blocked.last, turn-1) }

// rulesChanged records that any group may have something to receive now.
func (l *line) rulesChanged() { l.blocked = stretch{} }

// seen records that every message up to an id was received or is gone.
func (l *line) seen(id int64) { l.received = max(l.received, id) }

// unreceived records that a message counts as never received.
func (l *line) unreceived(id int64) { l.received = min(l.received, id-1) }

// nextTurn returns the turn behind all groups in line.
func (q *fifo) nextTurn(t *tx) (int64, error) {
	t.touch(q.queue)
	if err := q.findLast(t); err != nil {
		return 0, err
	}
	q.line.last++
	return q.line.last, nil
}

// markTail remembers the current end of the line, so that a receive stuck behind
// blocked groups can look at newcomers first.
func (q *fifo) markTail(t *tx) error {
	if err := q.findLast(t); err != nil {
		return err
	}
	q.line.tail = q.line.last
	return nil
}

// findLast looks the last turn up unless it is known.
func (q *fifo) findLast(t *tx) error {
	if q.line.last > 0 {
		return nil
	}
	return t.run(t.w.lastTurn, func(r sqlitedb.Row) error {
		q.line.last = r.Int(0)
		return nil
	}, q.epoch)
}

// expiring prepares the line for messages that are about to expire.
func (q *fifo) expiring(t *tx) error {
	q.line.rulesChanged()
	if q.expired && q.line.tail > 0 {
		return nil
	}
	return q.markTail(t)
}
