package rules

import (
	"queues/engine"
	"queues/engine/internal/codec"
)

// Mark notes in the queue's history what this transaction does.
func (q *Queue) Mark(marks engine.Marks) { q.marks |= marks }

// record adds the transaction to the ledger. It returns the minute that gets a row, if any.
func (q *Queue) record() (row codec.Minute) {
	ledger := &q.State.Ledger
	change := codec.Change{NowMS: int64(q.now), Totals: q.totals, Counts: q.State.Counts(), Marks: q.marks}
	if ledger.BeginsMinute(&change) {
		row = ledger.BeginMinute(change.NowMS, int64(q.oldestBefore()))
	}
	ledger.Record(&change)
	if row.Number == 0 || q.tx.Room != RoomForAll { // on a full disk, the room that is left is for deletions
		return codec.Minute{}
	}
	ledger.NoteRow(row.Number)
	if q.NeedsRollUp() {
		q.State.SweepAt = min(q.State.SweepAt, q.now)
	}
	return row
}

// oldestBefore returns when the oldest message was sent that the queue had before this
// transaction; zero for none.
func (q *Queue) oldestBefore() Time {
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
func (q *Queue) RollUpBefore() int64 {
	const hour = 60
	return (q.now.Minute() - engine.KeptMinutes) / hour * hour
}

// NeedsRollUp reports whether rows of minutes are due to be rolled up.
func (q *Queue) NeedsRollUp() bool {
	first := q.State.Ledger.FirstRow
	return first != 0 && first < q.RollUpBefore() && q.tx.Room == RoomForAll
}

// RolledUp takes the number of the oldest minute that still has a row; zero for none.
func (q *Queue) RolledUp(firstRow int64) { q.State.Ledger.FirstRow = firstRow }
