package clock

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
)

// Clock follows the machine's clock until it is moved. It is an [engine.SteppedClock].
type Clock struct {
	actors
	wall *engine.SystemClock
	// touched lets Now skip the lock until the clock is first moved or frozen.
	touched atomic.Bool
	// turn is held for a whole advance, freeze or leap.
	turn chan struct{}
	// chance holds a token when a leap may have become possible.
	chance chan struct{}

	mu sync.Mutex
	// The time is stopped, or if that is zero the wall's plus offset.
	stopped time.Time
	offset  time.Duration
	frozen  bool
	// advancing is closed at the end of the running advance; nil for none.
	advancing chan struct{}
	timers    map[*timer]struct{}
	receives  map[*receive]struct{}
}

var _ engine.SteppedClock = (*Clock)(nil)

// New returns a clock that shows the machine's time.
func New() *Clock {
	return &Clock{
		actors: actors{call: make(chan struct{}), answered: make(chan struct{}, 1)},
		wall:   engine.NewSystemClock(), turn: make(chan struct{}, 1), chance: make(chan struct{}, 1),
		timers: map[*timer]struct{}{}, receives: map[*receive]struct{}{},
	}
}

// Now is the current time, truncated to the millisecond, in UTC.
func (c *Clock) Now() time.Time {
	// The wall is read first, so that a concurrent freeze cannot stop at an earlier time.
	if now := c.wall.Now(); !c.touched.Load() {
		return now
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.timeAt(c.wall.Now())
}

// timeAt needs the lock.
func (c *Clock) timeAt(wall time.Time) time.Time {
	if !c.stopped.IsZero() {
		return c.stopped
	}
	return wall.Add(c.offset)
}

// Trusted is always true once the clock was moved: the test wants messages to expire.
func (c *Clock) Trusted() bool { return c.touched.Load() || c.wall.Trusted() }

// Frozen reports whether [Clock.Freeze] has stopped the clock.
func (c *Clock) Frozen() bool { return c.touched.Load() && c.State().Frozen }

// State describes a clock at one moment.
type State struct {
	Now time.Time
	// Ahead is the distance from the machine's clock. A frozen clock falls behind.
	Ahead  time.Duration
	Frozen bool
	// Waiting counts the receives that wait.
	Waiting int
}

// State returns the clock's state.
func (c *Clock) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	wall := c.wall.Now()
	now := c.timeAt(wall)
	return State{Now: now, Ahead: now.Sub(wall), Frozen: c.frozen, Waiting: len(c.receives)}
}

// Hold makes the clock go on from at when it is behind, and waits for nothing. A store
// calls it with the last time it has stored.
func (c *Clock) Hold(at time.Time) {
	at = at.Add(time.Millisecond - 1).UTC().Truncate(time.Millisecond)
	if at.Before(c.Now()) {
		return
	}
	c.change(func(now, _ time.Time) {
		d := max(at.Sub(now), 0)
		if c.offset += d; !c.stopped.IsZero() {
			c.stopped = now.Add(d)
		}
	})
}

// Freeze stops the clock, or lets it run on from where it stands. It fails only if the
// context ends during another caller's advance.
func (c *Clock) Freeze(ctx context.Context, frozen bool) error {
	if err := c.takeTurn(ctx); err != nil {
		return err
	}
	defer c.endTurn()
	c.change(func(now, wall time.Time) {
		c.frozen, c.stopped, c.offset = frozen, time.Time{}, now.Sub(wall)
		if frozen {
			c.stopped = now
		}
	})
	nudge(c.chance)
	return nil
}

// change runs edit under the lock, then fires or resets each timer.
func (c *Clock) change(edit func(now, wall time.Time)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.touched.Store(true)
	wall := c.wall.Now()
	edit(c.timeAt(wall), wall)
	for t := range c.timers {
		t.schedule(wall)
	}
}

func (c *Clock) takeTurn(ctx context.Context) error {
	select {
	case c.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *Clock) endTurn() { <-c.turn }

// nudge leaves a token in a channel that has room for one.
func nudge(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// ready receives from c if that does not block.
func ready(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// earlier returns the earlier of two times, where zero is never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
