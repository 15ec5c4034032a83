package engine

import (
	"context"
	"slices"
	"time"
)

// EarlierRetention is the longer retention period that a queue had before an update with
// [UpdateQueueParams].KeepStored reduced it. The zero value means that there is none.
//
// Counts, scans and FIFO groups rely on the oldest message expiring first. So the period applies to the whole queue, or
// the whole partition, for as long as that holds a message from before the update.
type EarlierRetention struct {
	Period time.Duration
	// Until is the time of the update, on the engine's clock.
	Until time.Time
}

// RetentionWith returns the retention period that applies while the queue's oldest message has the given send time.
// oldest is zero for an empty queue.
func (q *Queue) RetentionWith(oldest time.Time) time.Duration {
	earlier := q.EarlierRetention
	if oldest.IsZero() || oldest.After(earlier.Until) {
		return q.Retention
	}
	return max(q.Retention, earlier.Period)
}

// maxDelayPages limits the pages of delayed messages that [Grant.MayHaveDelayBeyond] reads.
const maxDelayPages = 100

// MayHaveDelayBeyond reports whether a stored message may have a delay that is at least as long as retention, so that
// it would expire before it becomes visible. It reports true if there are too many messages to check. counts are those
// of the queue, and the grant is for ActionInspect.
func (g Grant) MayHaveDelayBeyond(ctx context.Context, counts Counts, retention time.Duration) (bool, error) {
	if counts.Delayed == 0 {
		return false, nil
	}

	// Every queue allows such a delay, and the messages that are on an upstream cannot be read.
	if retention <= DefaultMaxDelay {
		return true, nil
	}

	// [Queue.MaxDelay] is no bound, because its tag may have changed since a message was sent.
	outlasts := func(m Peeked) bool { return m.Until.Sub(m.Sent) >= retention }
	params := PeekParams{State: StateDelayed, Limit: MaxPeek}
	for range maxDelayPages {
		page, err := g.Peek(ctx, params)
		if err != nil {
			return false, err
		}

		if slices.ContainsFunc(page.Messages, outlasts) {
			return true, nil
		}
		if page.Next == 0 {
			return false, nil
		}
		params.After = page.Next
	}
	return true, nil
}

// KeepingStored returns a grant whose [Grant.Update] lets the stored messages keep their retention period if it reduces
// the period.
func (g Grant) KeepingStored() Grant {
	g.keepsStored = true
	return g
}
