package engine

import "time"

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

// MayHaveDelayBeyond reports whether a stored message may have a delay that is at least as long as retention, so that
// it would expire before it becomes visible. counts are those of q.
func (q *Queue) MayHaveDelayBeyond(counts Counts, retention time.Duration) bool {
	// Stored messages may have been delayed under an earlier, longer period.
	applied := *q
	applied.Retention = q.RetentionWith(counts.Oldest)
	return counts.Delayed > 0 && retention <= applied.MaxDelay()
}

// KeepingStored returns a grant whose [Grant.Update] lets the stored messages keep their retention period if it reduces
// the period.
func (g Grant) KeepingStored() Grant {
	g.keepsStored = true
	return g
}
