package rules

import (
	"time"

	"queues/engine"
)

// Measure returns the queue's message counts and the send time of its oldest message.
func (q *Queue) Measure() engine.Counts {
	q.retention().findOldest()
	counts := q.State.Counts()
	counts.Oldest = max(q.State.Oldest, AgesFrom(q.now, q.tx.Skew)).UTC()
	return counts
}

// Configure replaces the queue's settings, and begins applying a FIFO queue's changed delay to existing
// messages. It arranges to wake receivers if messages may have become available. No operation on messages
// may share its transaction.
func (q *Queue) Configure(settings *engine.Queue, revision int64) {
	old := q.Queue
	q.Queue = settings
	q.State.Revision = revision

	if q.EndsUnarchivedPeriod(old, q.State.Ledger.Totals.Deleted) {
		q.State.addGaps(gap{cause: engine.GapNotSetUp, first: TimeOf(q.Created), last: q.now})
	}

	if q.fifo() && q.Delay != old.Delay && q.State.Lists[AllList].Size > 0 {
		longest := max(q.State.Redelay.LongestMS, millis(old.Delay), millis(q.Delay))
		q.State.Redelay = Redelay{Below: q.State.LastID + 1, LongestMS: longest}
		delays{q}.redelay()
	}

	resumed := old.Paused && !q.Paused
	mayFreeGroups := q.fifo() // a shorter retention can expire the message that blocks a group
	if resumed || mayFreeGroups || q.State.lagging() {
		q.report.Ready += int(q.State.visible())
		q.report.Due = q.rows.firstDue().UTC()
	}
}

// Purge empties the queue by giving it a new epoch, which makes all its rows garbage. It returns a
// PurgeInProgress error if the last purge was less than cooldown ago. No call on messages may share its
// transaction.
func (q *Queue) Purge(epoch Epoch, cooldown time.Duration) error {
	left := q.State.Purged.Add(cooldown).Sub(q.now)
	if q.State.Purged != 0 && left > 0 {
		return &engine.Error{Code: engine.PurgeInProgress, Text: "the queue was purged a moment ago", RetryAfter: left}
	}

	q.recordDepartures() // the purge discards the transaction's changed messages
	old := q.State
	q.State = NewState(epoch, old.Revision, old.Committed)
	q.State.Version = old.Version
	q.State.Purged = q.now
	q.State.LastID = old.LastID
	q.State.Ledger = old.Ledger
	q.State.Lifetime = old.Lifetime
	q.State.Lifetime.Purged += old.Messages()
	q.State.Gaps = old.Gaps
	if q.IsArchive() && old.Messages() > 0 {
		q.State.addGaps(gap{cause: engine.GapRemoved, first: old.Oldest, last: q.now, messages: old.Messages()})
	}

	q.pending = pending{tx: q.tx, now: q.now, totals: q.totals, marks: q.marks | engine.Purged}
	q.report.Ready = int(old.Count[InFlight]) // wake receivers that were blocked by the in-flight limit
	q.rows.endTx()
	q.rows.clear()
	q.Begin(q.tx)
	return nil
}

// MarkPurged records a purge whose messages were removed one by one.
func (q *Queue) MarkPurged() {
	q.State.Purged = q.now
	q.marks |= engine.Purged
}

// rollbackShift converts a time into a message ID that is higher than any ID used so far. To overtake that
// ID, a queue would need 16 million messages for each second since 1970.
const rollbackShift = 14

// SkipLostIDs advances the queue's message IDs past any ID that lost commits may have used. at is when a
// rollback of the database was detected. An archive also records the gap. It does nothing if at is zero or the queue has
// already handled that rollback.
func (q *Queue) SkipLostIDs(at Time) {
	if q.State.hasHandledRollback(at) {
		return
	}

	q.State.RecordRollbackGap(q.Queue, at)
	q.State.LastID = max(q.State.LastID, idAtRollback(at, q.Partitions() > 1))
	q.State.RenewedID = q.State.LastID + 1
}

func (s *State) hasHandledRollback(at Time) bool {
	return at == 0 || s.RenewedID > idAtRollback(at, s.RenewedID >= firstTimedID)
}

func idAtRollback(at Time, timed bool) ID {
	if timed {
		return timedID(at)
	}
	return ID(at << rollbackShift)
}

// Sweep moves one batch of the dead letters that receives have skipped, and schedules the next sweep.
func (q *Queue) Sweep() {
	if q.State.DeadLettersPending && !q.State.lagging() {
		dead := deadLetters{from: q, limit: q.tx.Limits.moveStep()}
		dead.sweep()
	}
	// Reading the first entries advances the floors of these lists, so that views scan fewer deleted rows.
	retention := q.retention()
	retention.findOldest()
	q.rows.at(&q.rows.lists[DueList], 0)
	q.State.SweepAt = retention.nextSweep()
}
