package rules

import (
	"queues/engine"
	"queues/engine/internal/codec"
)

// History keeps the ledger of a queue, from which its statistics and its history come.
type History struct{ q *Queue }

// History returns that of the queue.
func (q *Queue) History() History { return History{q} }

// Mark notes in the queue's history what this transaction does.
func (h History) Mark(marks engine.Marks) { h.q.marks |= marks }

// record adds the transaction to the ledger. It returns the minute that gets a row, if any.
func (h History) record() (row codec.Minute) {
	q := h.q
	ledger := &q.State.Ledger
	change := codec.Change{NowMS: int64(q.now), Totals: q.totals, Counts: q.State.Counts(), Marks: q.marks}
	if ledger.BeginsMinute(&change) {
		row = ledger.BeginMinute(change.NowMS, int64(h.oldestBefore()))
	}
	ledger.Record(&change)
	if row.Number == 0 || q.tx.Room != RoomForAll { // on a full disk, the room that is left is for deletions
		return codec.Minute{}
	}
	ledger.NoteRow(row.Number)
	if h.NeedsRollUp() {
		q.State.SweepAt = min(q.State.SweepAt, q.now)
	}
	return row
}

// oldestBefore returns when the oldest message was sent that the queue had before this
// transaction; zero for none.
func (h History) oldestBefore() Time {
	q := h.q
	earliest := q.stored.Oldest
	switch {
	case earliest == Never:
		return 0
	case q.State.Epoch != q.stored.Epoch: // a purge reads nothing, because it is the cure for damage
		return earliest
	}
	q.retention().findOldest()
	oldest := q.State.Oldest
	for _, m := range q.rows.changedMessages {
		if m.gone && !m.isNew {
			oldest = min(oldest, m.Sent)
		}
	}
	if oldest == Never {
		return 0
	}
	return max(oldest, earliest) // a dead letter that has just arrived may be older
}

// RollUpBefore returns the number of the first minute that keeps its row. Statistics read the rows
// of the last hour, and the others are rolled up by whole hours.
func (h History) RollUpBefore() int64 {
	const hour = 60
	return (h.q.now.Minute() - engine.KeptMinutes) / hour * hour
}

// NeedsRollUp reports whether rows of minutes are due to be rolled up.
func (h History) NeedsRollUp() bool {
	first := h.q.State.Ledger.FirstRow
	return first != 0 && first < h.RollUpBefore() && h.q.tx.Room == RoomForAll
}

// RolledUp takes the number of the oldest minute that still has a row; zero for none.
func (h History) RolledUp(firstRow int64) { h.q.State.Ledger.FirstRow = firstRow }
