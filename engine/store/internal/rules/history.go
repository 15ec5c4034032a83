package rules

import (
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
)

// History maintains the counters from which a queue's statistics and time series are derived.
type History struct{ q *Queue }

// History returns the recorder for the queue's statistics.
func (q *Queue) History() History { return History{q} }

// Mark annotates the current minute of the queue's history with events, such as a redrive or a change of
// settings.
func (h History) Mark(marks engine.Marks) { h.q.marks |= marks }

// record adds the transaction to the queue's counters. If a minute has ended, it returns that minute's
// statistics to be stored. Otherwise it returns the zero value.
func (h History) record() (row codec.Minute) {
	q := h.q
	ledger := &q.State.Ledger
	change := codec.Change{
		NowMS:      int64(q.now),
		Totals:     q.totals,
		Counts:     q.State.Counts(),
		Marks:      q.marks,
		RemovedAge: h.removedAge(),
	}
	if ledger.BeginsMinute(&change) {
		row = ledger.BeginMinute(change.NowMS, int64(h.oldestBefore()))
	}
	ledger.Record(&change)

	if row.Number == 0 || q.tx.FreeSpace != SpaceForAll { // on a full disk, the remaining space is reserved for deletions
		return codec.Minute{}
	}

	ledger.NoteRow(row.Number)
	if h.NeedsRollUp() {
		q.State.SweepAt = min(q.State.SweepAt, q.now)
	}
	return row
}

// removedAge returns the greatest age of the messages that this transaction removes, in whole seconds. Without it,
// a message that comes and goes within one minute would have no age in the history.
func (h History) removedAge() time.Duration {
	q := h.q
	oldest := q.now
	for _, m := range q.rows.changedMessages {
		if m.gone {
			oldest = min(oldest, m.Sent)
		}
	}

	// A purge reads no rows. The stored lower bound was exact when the minute began, and still is unless messages have left.
	if q.State.Epoch != q.stored.Epoch {
		open := &q.State.Ledger.Open
		if open.Totals.Deleted+open.Totals.DeadLettered == 0 && open.Marks&engine.Redriven == 0 {
			oldest = min(oldest, q.stored.Oldest)
		}
	}

	if oldest == q.now {
		return 0
	}
	return q.now.Sub(max(oldest, AgesFrom(q.now, q.tx.Skew))).Truncate(time.Second)
}

// oldestBefore returns the send time of the queue's oldest message before this transaction, or zero if the
// queue was empty.
func (h History) oldestBefore() Time {
	q := h.q
	earliest := max(q.stored.Oldest, AgesFrom(q.now, q.tx.Skew))
	switch {
	case earliest == Never:
		return 0
	case q.State.Epoch != q.stored.Epoch: // a purge must not read rows, because it is how corrupt rows are removed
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

// RollUpBefore returns the minute number before which per-minute rows may be compacted into blocks.
// Statistics need the rows of the last hour, and older rows are compacted in whole hours.
func (h History) RollUpBefore() int64 {
	const hour = 60
	return (h.q.now.Minute() - engine.KeptMinutes) / hour * hour
}

// NeedsRollUp reports whether the queue has per-minute rows that should now be compacted into blocks.
func (h History) NeedsRollUp() bool {
	first := h.q.State.Ledger.FirstRow
	return first != 0 && first < h.RollUpBefore() && h.q.tx.FreeSpace == SpaceForAll
}

// RolledUp records the oldest minute that still has a row after compaction. Zero means that no row is
// left.
func (h History) RolledUp(firstRow int64) { h.q.State.Ledger.FirstRow = firstRow }
