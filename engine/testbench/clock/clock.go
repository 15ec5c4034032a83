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
	// moveLock is held for a whole advance, freeze or step.
	moveLock chan struct{}

	mu sync.Mutex
	// stopped is the current time, unless it is zero. Then the time is the wall clock plus offset.
	stopped time.Time
	offset  time.Duration
	frozen  bool
	// advancing is closed at the end of the running advance; nil for none.
	advancing chan struct{}
	timers    map[*timer]struct{}
	receives  map[*receive]struct{}
	// waiting counts the receives of each queue that has any.
	waiting map[engine.QueueID]int
}

var _ engine.SteppedClock = (*Clock)(nil)

// New returns a clock that shows the machine's time.
func New() *Clock {
	return &Clock{
		actors:   actors{round: make(chan struct{}), changed: make(chan struct{}, 1)},
		wall:     engine.NewSystemClock(),
		moveLock: make(chan struct{}, 1),
		timers:   map[*timer]struct{}{},
		receives: map[*receive]struct{}{},
		waiting:  map[engine.QueueID]int{},
	}
}

// NewFrozen returns a clock that is frozen at the given time, which may be in the past.
func NewFrozen(at time.Time) *Clock {
	c := New()
	c.change(func(_, _ time.Time) {
		c.frozen = true
		c.stopped = at.UTC().Truncate(time.Millisecond)
	})
	return c
}

// Now returns the current time in UTC, truncated to the millisecond.
func (c *Clock) Now() time.Time {
	// The wall is read first, so that a concurrent freeze cannot stop at an earlier time.
	now := c.wall.Now()
	if !c.touched.Load() {
		return now
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.timeAt(c.wall.Now())
}

// timeAt converts a wall time to this clock's time. The caller holds mu.
func (c *Clock) timeAt(wall time.Time) time.Time {
	if !c.stopped.IsZero() {
		return c.stopped
	}
	return wall.Add(c.offset)
}

// Trusted reports whether messages may expire. It is always true once a test has moved or frozen the
// clock, because such jumps are intentional.
func (c *Clock) Trusted() bool { return c.touched.Load() || c.wall.Trusted() }

// Skew returns how the clock differs from the wall clock. It is zero once a test has moved or frozen the
// clock, so that timestamps show the test's time.
func (c *Clock) Skew() engine.Skew {
	if c.touched.Load() {
		return engine.Skew{}
	}
	return c.wall.Skew()
}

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

// JumpTo moves the clock forward to at, unless it is already later. Unlike [Clock.Advance], it does not wait
// for actors. A store calls it with the time of its last commit.
func (c *Clock) JumpTo(at time.Time) {
	at = at.Add(time.Millisecond - 1).UTC().Truncate(time.Millisecond)
	if at.Before(c.Now()) {
		return
	}

	c.change(func(now, _ time.Time) {
		d := max(at.Sub(now), 0)
		c.offset += d
		if !c.stopped.IsZero() {
			c.stopped = now.Add(d)
		}
	})
}

// Freeze stops the clock if frozen is true, and otherwise resumes it from its current time. It fails only
// if ctx is canceled before it can start.
func (c *Clock) Freeze(ctx context.Context, frozen bool) error {
	if err := c.lockMove(ctx); err != nil {
		return err
	}
	defer c.unlockMove()

	c.change(func(now, wall time.Time) {
		c.frozen = frozen
		c.stopped = time.Time{}
		c.offset = now.Sub(wall)
		if frozen {
			c.stopped = now
		}
	})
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

// lockMove waits for the exclusive right to advance, freeze or step the clock.
func (c *Clock) lockMove(ctx context.Context) error {
	select {
	case c.moveLock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *Clock) unlockMove() { <-c.moveLock }

// signal sends on c without blocking. c must have a buffer of one.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// tryReceive tries to receive from c without blocking, and reports whether it did.
func tryReceive(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
