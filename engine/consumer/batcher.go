package consumer

import (
	"time"

	"queues/engine"
)

const (
	// maxClaims limits the concurrent claims of one consumer. Concurrent claims share a
	// commit.
	maxClaims = 16
	// countInterval is the minimum time between two counts while the batch is unlikely to be
	// full.
	countInterval = 100 * time.Millisecond
)

// batcher decides when a batch is due, using notifications, counts and claim results.
type batcher struct {
	// fifo is true for FIFO queues. They do not report sends to a group that is already ready,
	// so the batcher polls their counts while it waits for a full batch.
	fifo bool
	// wanted is the number of claims to start. claims is the number in progress.
	wanted, claims int
	// due is when the next hidden message becomes visible. If dueUnknown is set, there may be
	// other due times, which only a claim can find.
	due        time.Time
	dueUnknown bool

	// since is when that wait began; zero for none.
	since time.Time
	// visible is the last count minus later claims. reported is the number of messages
	// announced since that count.
	visible, reported int
	counted           time.Time
	// stale requests a count. urgent requests a claim regardless of the batch timeout.
	stale, urgent bool
}

// step is what a consumer does next.
type step uint8

const (
	stepWait step = iota
	stepCount
	stepClaim
)

// expect records that a message may have become ready at the given time.
func (b *batcher) expect(at time.Time) {
	b.wanted, b.stale, b.since = max(b.wanted, 1), true, earlier(b.since, at)
}

func (b *batcher) observe(h engine.Activity, now time.Time) {
	if h.Ready > 0 {
		b.reported = min(b.reported+h.Ready, MaxBatchSize)
		b.dueUnknown = b.dueUnknown || h.Remote // it may replace lost notifications
		b.expect(h.At)
	}
	if b.due = earlier(b.due, h.Due); !b.due.IsZero() && !b.due.After(now) {
		b.expect(b.due)
		b.due, b.dueUnknown = time.Time{}, true
	}
}

// next returns the next step and, for a wait, its end; zero for none.
func (b *batcher) next(size int, timeout time.Duration, now time.Time) (step, time.Time) {
	switch {
	case b.wanted == 0 || b.claims >= maxClaims:
		return stepWait, b.due
	case timeout == 0 || b.urgent || b.visible >= size:
		return stepClaim, time.Time{}
	case b.claims > 0: // a count would include the messages being claimed
		return stepWait, b.due
	}
	b.since = earlier(b.since, now)
	end, recount := b.since.Add(timeout), b.counted.Add(countInterval)
	if !b.stale {
		recount = recount.Add(min(b.counted.Sub(b.since)/2, time.Second))
	}
	switch {
	case !end.After(now):
		return stepClaim, time.Time{}
	case !b.stale && !b.fifo:
		return stepWait, earlier(end, b.due)
	case b.visible == 0 || b.visible+b.reported >= size || !recount.After(now):
		return stepCount, time.Time{}
	}
	return stepWait, earlier(end, recount)
}

// count records the queue's counts. heavy is true if the visible bytes fill a batch.
func (b *batcher) count(c engine.Counts, heavy bool, now time.Time) {
	b.visible, b.reported, b.counted, b.stale, b.urgent = int(c.Visible), 0, now, false, heavy
	switch {
	case c.Visible > 0:
	case b.dueUnknown && c.InFlight+c.Delayed > 0:
		b.urgent = true
	default:
		b.wanted, b.dueUnknown, b.since = 0, false, time.Time{}
	}
}

// begin records the start of a claim. It clears dueUnknown and returns the old value, which
// the caller passes to end.
func (b *batcher) begin(size int) (dueUnknown bool) {
	dueUnknown = b.dueUnknown
	b.wanted, b.claims, b.visible = max(b.wanted-1, 0), b.claims+1, max(b.visible-size, 0)
	b.dueUnknown, b.urgent, b.stale, b.counted = false, false, true, time.Time{}
	return dueUnknown
}

// end records the result of a claim. Claims end in any order, so it never lowers wanted to
// zero.
func (b *batcher) end(res *engine.ReceiveResult, size int, dueUnknown bool) {
	b.claims--
	b.due = earlier(b.due, res.NextDue)
	n := len(res.Messages)
	if dueUnknown && (n >= size || res.More) {
		b.dueUnknown, b.wanted = true, max(b.wanted, 1)
	}
	switch {
	case !res.More:
		b.wanted, b.visible, b.since = min(b.wanted, 1), 0, time.Time{}
	case n == 0:
		b.wanted, b.urgent = max(b.wanted, 1), true
	default:
		// The remaining messages are no older than the claimed ones.
		b.wanted, b.since = min(b.wanted+2, maxClaims), later(b.since, res.Messages[n-1].Sent)
	}
}
