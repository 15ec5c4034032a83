package clock

import (
	"context"
	"time"

	"queues/engine"
)

// Next says what the server waits for, once it has finished the work of the present moment.
type Next struct {
	// At is the time of the first timer; zero for none.
	At time.Time
	// Paced is true while a task with a rate, such as a move task, has more to do.
	Paced bool
}

// WhenSettled waits as [Clock.Advance] does at each stop, and then calls do, which may
// take one step with [Clock.Hold]. Nobody else moves the clock meanwhile. It returns
// without that call if the context ends or the wait takes over 5 seconds.
func (c *Clock) WhenSettled(ctx context.Context, do func(Next)) {
	if c.lockMove(ctx) != nil {
		return
	}
	defer c.unlockMove()
	if c.settle(ctx, everybody) {
		do(c.next())
	}
}

func (c *Clock) next() (next Next) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for t := range c.timers {
		next.At = engine.Earliest(next.At, t.at)
		next.Paced = next.Paced || t.kind == pace
	}
	return next
}

// Room returns how much further the clock may be moved.
func (c *Clock) Room() time.Duration { return maxAhead - c.State().Ahead }

// Waiting returns how many receives wait on a queue.
func (c *Clock) Waiting(queue engine.QueueID) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.waiting[queue]
}

// WaitsOutside reports whether the server waits for a push endpoint or a function.
func (a *actors) WaitsOutside() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.outside > 0
}
