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
	// claimsWanted is the number of claims to start. claimsRunning is the number in progress.
	claimsWanted  int
	claimsRunning int
	// due is when the next hidden message becomes visible. If dueUnknown is set, there may be
	// other due times, which only a claim can find.
	due        time.Time
	dueUnknown bool
	// retriesUntil is when the last scheduled retry is due. Until then, a message that becomes visible may be a
	// retry, which is delivered alone and so must not wait for a batch to fill.
	retriesUntil time.Time

	// since is when the batch timeout began; zero if it is not running.
	since time.Time
	// visible is the last count minus later claims. notified is the number of messages
	// that notifications have reported since that count.
	visible   int
	notified  int
	countedAt time.Time
	// needsCount requests a count. claimNow requests a claim regardless of the batch timeout.
	needsCount bool
	claimNow   bool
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
	b.claimsWanted = max(b.claimsWanted, 1)
	b.needsCount = true
	b.since = engine.Earliest(b.since, at)
}

// expectRetry records that a message will be retried alone after delay.
func (b *batcher) expectRetry(delay time.Duration, now time.Time) {
	const clockTolerance = time.Second // the store sets the due time
	b.retriesUntil = engine.Latest(b.retriesUntil, now.Add(delay+clockTolerance))
	b.claimNow = b.claimNow || delay == 0
}

// observe updates the batcher with newly ready messages and due times from the queue's notifications.
func (b *batcher) observe(activity engine.Activity, now time.Time) {
	if activity.Ready > 0 {
		b.notified = min(b.notified+activity.Ready, MaxBatchSize)
		// Remote activity may stand in for lost notifications, whose due times are then unknown.
		b.dueUnknown = b.dueUnknown || activity.Remote
		b.expect(activity.At)
	}

	b.due = engine.Earliest(b.due, activity.Due)
	if !b.due.IsZero() && !b.due.After(now) {
		b.expect(b.due)
		b.claimNow = b.claimNow || b.due.Before(b.retriesUntil)
		b.due = time.Time{}
		b.dueUnknown = true
	}
}

// next decides whether to claim a batch, count the queue's messages or wait, given the batch size and
// batch timeout. For stepWait it also returns when to check again, or zero to wait for a notification.
func (b *batcher) next(size int, timeout time.Duration, now time.Time) (step, time.Time) {
	switch {
	case b.claimsWanted == 0 || b.claimsRunning >= maxClaims:
		return stepWait, b.due
	case timeout == 0 || b.claimNow || b.visible >= size:
		return stepClaim, time.Time{}
	case b.claimsRunning > 0: // a count would include the messages being claimed
		return stepWait, b.due
	}

	b.since = engine.Earliest(b.since, now)
	end := b.since.Add(timeout)
	recount := b.countedAt.Add(countInterval)
	if !b.needsCount {
		waited := b.countedAt.Sub(b.since)
		recount = recount.Add(min(waited/2, time.Second))
	}

	switch {
	case !end.After(now):
		return stepClaim, time.Time{}
	case !b.needsCount && !b.fifo:
		return stepWait, engine.Earliest(end, b.due)
	case b.visible == 0 || b.visible+b.notified >= size || !recount.After(now):
		return stepCount, time.Time{}
	}
	return stepWait, engine.Earliest(end, recount)
}

// count records fresh message counts for the queue, and cancels planned receives if there is nothing to
// receive. fullByBytes means that the visible messages reach the batch's byte limit, which makes a receive
// due immediately.
func (b *batcher) count(c engine.Counts, fullByBytes bool, now time.Time) {
	b.visible = int(c.Visible)
	b.notified = 0
	b.countedAt = now
	b.needsCount = false
	b.claimNow = b.claimNow || fullByBytes

	if c.Visible > 0 {
		return
	}
	if b.dueUnknown && c.InFlight+c.Delayed > 0 {
		b.claimNow = true // only a claim reports when the next hidden message is due
		return
	}

	b.claimsWanted = 0
	b.dueUnknown = false
	b.since = time.Time{}
}

// beginClaim records the start of a receive for up to size messages. It returns and clears dueUnknown,
// which means that the time at which the next message becomes visible is unknown. The caller passes the
// result to endClaim.
func (b *batcher) beginClaim(size int) (dueUnknown bool) {
	dueUnknown = b.dueUnknown
	b.claimsWanted = max(b.claimsWanted-1, 0)
	b.claimsRunning++
	b.visible = max(b.visible-size, 0)
	b.dueUnknown = false
	b.claimNow = false
	b.needsCount = true
	b.countedAt = time.Time{}
	return dueUnknown
}

// endClaim records the result of a receive for up to size messages, and plans more receives if messages
// remain. dueUnknown is the result of beginClaim. Receives finish in any order, so endClaim never lowers
// claimsWanted to zero.
func (b *batcher) endClaim(res *engine.ReceiveResult, size int, dueUnknown bool) {
	b.claimsRunning--
	b.due = engine.Earliest(b.due, res.NextDue)

	n := len(res.Messages)
	if dueUnknown && (n >= size || res.More) {
		b.dueUnknown = true
		b.claimsWanted = max(b.claimsWanted, 1)
	}

	switch {
	case !res.More:
		b.claimsWanted = min(b.claimsWanted, 1)
		b.visible = 0
		b.since = time.Time{}
	case n == 0:
		b.claimsWanted = max(b.claimsWanted, 1)
		b.claimNow = true
	default:
		// The remaining messages are no older than the claimed ones.
		b.claimsWanted = min(b.claimsWanted+2, maxClaims)
		last := &res.Messages[n-1]
		b.since = engine.Latest(b.since, last.Sent.Add(last.Ahead))
	}
}
