package rules

import (
	"sort"
	"time"

	"queues/engine"
)

// Settle brings the queue up to the transaction's time, with a bounded amount of work. It removes expired
// messages, trims an archive, applies a FIFO queue's changed delay, and makes due messages visible.
func (q *Queue) Settle() {
	period := q.period()
	q.retention().removeExpired()
	if q.period() != period { // the last message with an earlier period has expired
		q.retention().removeExpired()
	}

	trimArchive(q)
	delays{q}.redelay()
	delays{q}.promote()
}

// retention decides which messages of a queue have expired.
type retention struct {
	q *Queue
	// upTo is the latest send time whose retention is over; zero while nothing may expire.
	upTo Time
}

// period returns the retention period that applies to the queue's messages. While an earlier period applies, each commit
// makes State.Oldest exact. Within a transaction it may be too low, which keeps messages longer.
func (q *Queue) period() time.Duration { return q.RetentionWith(q.State.Oldest.UTC()) }

// RetentionToKeep returns the period that the messages in all partitions of q have now, for an update that reduces the
// period. It returns zero if there are no messages.
func RetentionToKeep(q *Queue) (kept engine.EarlierRetention) {
	var until Time
	for _, partition := range AllPartitions(q) {
		until = max(until, partition.now) // each partition has its own time of the last commit
		if partition.State.Messages() > 0 {
			kept.Period = max(kept.Period, partition.period())
		}
	}

	if kept.Period > 0 {
		kept.Until = until.UTC()
	}
	return kept
}

func (q *Queue) retention() retention {
	upTo := q.now.Back(q.period())
	if !q.tx.MayExpire || upTo < q.tx.retainFrom() {
		return retention{q: q}
	}
	return retention{q: q, upTo: upTo}
}

func (r retention) expired(m *Message) bool {
	mark := r.q.State.Expired
	belowWatermark := m.ID <= mark.ID && m.Sent <= mark.Sent
	return m.Sent <= r.upTo || belowWatermark
}

// removeExpired removes one batch of expired messages. If more may remain, it marks them as expired with a
// [Watermark].
func (r retention) removeExpired() {
	q := r.q
	if q.State.Oldest > r.upTo && !q.State.expiring() {
		return
	}

	left := q.tx.stepBudget()
	leaves := func(m *Message) bool {
		if left == 0 || !r.expired(m) {
			return false
		}
		left--
		q.tx.expiredBytes += m.Size
		if q.tx.expiredBytes >= maxExpiredBytes {
			left = 0
		}
		return true
	}

	for _, kind := range [...]QueryKind{AgedList, AllList} {
		expired := q.rows.leading(&q.rows.lists[kind], left, leaves)
		q.rows.loadGroups(expired)
		for _, m := range expired {
			q.remove(m)
			m.leftBecause = engine.GapExpired
		}
		q.totals.Expired += int64(len(expired))
		q.tx.settled += len(expired)
	}
	readyGroups{q}.update()

	switch {
	case left > 0:
		q.State.Expired = Watermark{}
		r.findOldest()
	case r.upTo >= q.State.Expired.Sent:
		q.State.Expired = Watermark{ID: q.State.LastID, Sent: r.upTo}
	}
}

// findOldest sets State.Oldest, which is otherwise only a lower bound, to the send time of the oldest
// message.
func (r retention) findOldest() {
	w := &r.q.rows
	var qs queries
	qs.first(w, &w.lists[AgedList], 1, 0)
	qs.first(w, &w.lists[AllList], 1, 0)
	qs.read()

	w.state.Oldest = Never
	for _, kind := range [...]QueryKind{AgedList, AllList} {
		if e, ok := w.at(&w.lists[kind], 0); ok {
			w.state.Oldest = min(w.state.Oldest, e.message.Sent)
		}
	}
}

// firstLive returns an ID before which all messages have expired. It finds the end of a
// mass expiry by binary search, since messages arrive in the order of their IDs.
func (r retention) firstLive() ID {
	q := r.q
	if q.firstLive != 0 {
		return q.firstLive
	}

	mark := q.State.Expired
	first := q.rows.firstID()
	expired := sort.Search(int(max(0, mark.ID-first+1)), func(i int) bool {
		page := q.rows.page(AllList, Key{}, first+ID(i), 1)
		return len(page) == 0 || page[0].Arrived > mark.Sent
	})
	q.firstLive = first + ID(expired)
	return q.firstLive
}

// liveHead returns the first unexpired message in member's FIFO group. member itself must not have
// expired.
func (r retention) liveHead(member *Message) *Message {
	rows := &r.q.rows
	if !rows.state.expiring() {
		return rows.head(rows.group(member.Group))
	}

	for from := r.firstLive(); ; {
		page := rows.page(GroupList, member.Group, from, minStep)
		if len(page) == 0 {
			return member
		}
		for _, m := range page {
			if !m.gone && !r.expired(m) {
				return m
			}
			from = m.ID + 1
		}
	}
}

// nextSweep returns when the queue next needs a sweep, or Never.
func (r retention) nextSweep() Time {
	const (
		// expiryPause batches expirations. That is safe because calls ignore expired messages without
		// waiting for a sweep.
		expiryPause = time.Second
		// distrustPause is how often a sweep checks whether the clock is trusted again.
		distrustPause = time.Minute
	)

	q := r.q
	if q.State.HasWork() || isOverfullArchive(q) {
		return q.now
	}

	next := q.rows.firstDue()
	if q.State.Oldest != Never {
		// The rows do not show that the clock delays expiry, so the consistency check allows only a short delay.
		heldUntil := min(q.tx.retainFrom().Add(q.period()), q.now.Add(distrustPause))
		end := max(q.State.Oldest.Add(q.period()), heldUntil)
		switch {
		case !q.tx.MayExpire:
			end = max(end, q.now.Add(distrustPause))
		case q.totals.Expired > 0 && !q.tx.Limits.ExactExpiry:
			end = max(end, q.now.Add(expiryPause))
		}
		next = min(next, end)
	}

	return max(next, q.now)
}

// delays ends the delays and visibility timeouts of a queue's messages.
type delays struct{ q *Queue }

// promote makes one batch of messages visible whose delay or visibility timeout has expired.
func (d delays) promote() {
	q := d.q
	if q.rows.firstDue() > q.now {
		return
	}

	step := q.tx.stepBudget()
	if q.expected.messages > 0 {
		step = min(4*step, maxScan) // a slower receive is better than an empty receive
	}

	due := q.rows.leading(&q.rows.lists[DueList], step, func(m *Message) bool { return m.Due <= q.now })
	q.tx.settled += len(due)
	q.rows.loadGroupHeads(due)

	for _, m := range due {
		q.endHiding(m)
		if q.fifo() {
			readyGroups{q}.update() // groups become ready in the order in which their first messages were due
		}
	}
	readyGroups{q}.update()
}

// redelay applies a FIFO queue's changed delay to one batch of its messages, newest first.
func (d delays) redelay() {
	q := d.q
	todo := &q.State.Redelay
	for left := q.tx.stepBudget(); left > 0 && q.State.redelaying(); {
		page := q.rows.page(NewestList, Key{}, todo.Below-1, left)
		q.rows.loadGroups(page)
		for _, m := range page {
			todo.Below = m.ID
			d.applyDelay(m)
		}

		done := len(page) == 0 || page[len(page)-1].Arrived+Time(todo.LongestMS) <= q.now
		if done {
			*todo = Redelay{}
		}
		left -= len(page)
		q.tx.settled += len(page)
	}

	readyGroups{q}.update()
}

// followsDelay reports whether a FIFO queue's current delay applies to a message.
func (m *Message) followsDelay() bool {
	return m.Receives == 0 && !m.isDeadLetter() && m.Place != InFlight
}

// applyDelay hides a message or makes it visible, according to its send time and the FIFO queue's current
// delay. It ignores messages that were deleted, received or dead-lettered.
func (d delays) applyDelay(m *Message) {
	if m.gone || !m.followsDelay() {
		return
	}

	q := d.q
	due := m.Sent.Add(q.Delay)
	switch {
	case due > q.now:
		q.relocate(m, location{place: Delayed, due: due})
	case m.Place == Delayed:
		q.makeVisible(m)
	}
}
