package consumer

import (
	"context"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

// delayedRelease is a retry that does not increase the receive count. Releasing a message makes it visible
// immediately, so the consumer keeps the claim until the retry is due. If the node dies first, the claim
// expires and counts as a receive.
type delayedRelease struct {
	source   source
	due      time.Time
	position engine.Position
	// Only the Ref field of each delivery is set.
	deliveries []engine.Delivery
}

// scheduleRelease schedules a claimed message to be released when its retry is due, or when the consumer
// stops if that is earlier.
func (c *consumer) scheduleRelease(from source, retry uncountedRetry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i, found := slices.BinarySearchFunc(c.releases, retry.due, func(r delayedRelease, t time.Time) int { return r.due.Compare(t) })
	if !found || c.releases[i].source != from || c.releases[i].position != retry.position {
		c.releases = slices.Insert(c.releases, i, delayedRelease{source: from, due: retry.due, position: retry.position})
	}
	c.releases[i].deliveries = append(c.releases[i].deliveries, engine.Delivery{Ref: retry.ref})
	if i == 0 {
		background.Signal(c.changed)
	}
}

// releaseDue releases the claimed messages that are scheduled for the time by or earlier. It returns the
// time of the next scheduled release, or zero if there is none.
func (c *consumer) releaseDue(ctx context.Context, by time.Time) (time.Time, error) {
	for {
		r, next := c.takeRelease(by)
		if r.deliveries == nil {
			return next, nil
		}
		err := r.source.release(ctx, r.deliveries, r.position)
		if err == nil || engine.HasCode(err, engine.QueueNotFound) {
			continue
		}
		c.mu.Lock()
		c.releases = slices.Insert(c.releases, 0, r)
		c.mu.Unlock()
		return time.Time{}, err
	}
}

// takeRelease removes and returns the earliest scheduled release if it is due at the time by. Otherwise it
// returns only that release's due time, or zero if nothing is scheduled.
func (c *consumer) takeRelease(by time.Time) (r delayedRelease, next time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.releases) == 0 {
		return r, next
	}
	if c.releases[0].due.After(by) {
		return r, c.releases[0].due
	}
	r = c.releases[0]
	c.releases = c.releases[1:]
	return r, next
}
