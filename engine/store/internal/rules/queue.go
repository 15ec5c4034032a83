package rules

import (
	"time"

	"queues/engine"
)

// Measure returns the sizes of the queue, with Oldest.
func (w *Window) Measure() engine.Counts {
	w.findOldest()
	counts := w.Counts()
	counts.Oldest = toTime(w.Oldest)
	return counts
}

// Configure applies new settings.
func (w *Window) Configure(q *engine.Queue, revision int64) {
	old := w.Queue
	w.Queue = q
	w.Settings = revision
	if w.fifo() && q.Delay != old.Delay && w.Lists[AllList].Size > 0 {
		w.RedelayBelowID = w.LastID + 1
		w.RedelaySpanMS = max(w.RedelaySpanMS, Millis(old.Delay), Millis(q.Delay))
		w.redelay()
	}
	// A hold may have ended, or a shorter retention may free a group.
	if old.OnHold && !q.OnHold || w.fifo() || w.behind() {
		w.tx.report.Ready += int(w.Counts().Visible)
		w.tx.report.Due = toTime(w.lists[DueList].floor())
	}
}

// Purge empties the queue by giving it a new epoch. The caller puts the old one into garbage.
func (w *Window) Purge(epoch int64, cooldown time.Duration) error {
	left := w.Purged + Millis(cooldown) - w.Now
	if w.Purged != 0 && left > 0 {
		return &engine.Error{Code: engine.PurgeInProgress, Text: "the last purge of the queue is too recent", RetryAfter: time.Duration(left) * time.Millisecond}
	}
	w.tx = transaction{mayExpire: w.tx.mayExpire, totals: w.tx.totals, report: engine.Report{Ready: int(w.Count[InFlight])}}
	w.State = State{
		Version: w.Version, Token: w.Token, Epoch: epoch, Settings: w.Settings, Latest: w.Latest, Purged: w.Now,
		LastID: w.LastID, Oldest: Never, Alarm: Never, Ledger: w.Ledger, Newer: w.Newer,
	}
	w.empty()
	return nil
}

// Renew marks the queue, once, with the time at which the database was found
// set back. New ids skip all that the lost history may have used: 16 million
// for each second since 1970.
func (w *Window) Renew(at int64) {
	if w.Renewed <= at<<14 {
		w.LastID = max(w.LastID, at<<14)
		w.Renewed = w.LastID + 1
	}
}

// Sweep moves dead letters that receives have left, and sets the alarm. It reports whether
// another sweep has something to do at once.
func (w *Window) Sweep() (more bool) {
	if w.DeadLettersPending != 0 && !w.behind() {
		w.sweepDeadLetters()
	}
	// These advance the floors of their lists, which helps read-only views.
	w.findOldest()
	w.at(&w.lists[DueList], 0)
	w.Alarm = w.nextSweep()
	return w.Alarm <= w.Now
}

// sweepDeadLetters looks at a bounded number of messages. Receives find what lies behind.
func (w *Window) sweepDeadLetters() {
	dead := deadLetters{from: w}
	looked := 0
	w.DeadLettersPending = 0
	w.offer(nil, func(m *Message) verdict {
		looked++
		switch {
		case looked > 2*maxStep:
			return stop
		case !dead.is(m):
			w.tx.report.Ready++ // receives may have skipped it while it had a target
			if w.fifo() || m.Place == Fresh || looked > maxStep {
				return skipList
			}
		case !dead.add(m):
			w.DeadLettersPending = 1
			return stop
		}
		return goOn
	})
	dead.move()
}
