package engine

import (
	"sync"
	"time"
)

// jumpDistrust is how long the clock is not trusted after the wall clock jumps forward by more than
// [MaxClockError]. A wrong clock is usually corrected within minutes.
const jumpDistrust = 10 * time.Minute

// SystemClock follows the machine's wall clock but never runs backwards: while
// the wall clock is behind the last returned time, it advances by monotonic
// time, and reports the difference as its [Skew].
//
// It is not trusted for ten minutes after a leap ahead of more than an hour, and
// while the wall clock is unset.
type SystemClock struct {
	source func() reading
	mu     sync.Mutex
	// last is the latest sample of the system's clocks, and value is this clock's time at that sample.
	last  reading
	value time.Time
	// distrusted is the monotonic time at which the distrust after a forward jump ends.
	distrusted time.Duration
	skew       Skew
}

// reading is one sample of the wall clock and the monotonic clock.
type reading struct {
	wall time.Time
	mono time.Duration
}

// NewSystemClock returns a clock that starts at the wall clock's time.
func NewSystemClock() *SystemClock {
	start := time.Now()
	return newSystemClock(func() reading {
		now := time.Now()
		return reading{wall: now.Round(0), mono: now.Sub(start)}
	})
}

// NewSystemClockOf returns a clock that reads wall and monotonic time from
// source. Its timers still use the machine's clock.
func NewSystemClockOf(source func() (wall time.Time, mono time.Duration)) *SystemClock {
	return newSystemClock(func() reading {
		wall, mono := source()
		return reading{wall: wall.Round(0), mono: mono}
	})
}

func newSystemClock(source func() reading) *SystemClock {
	now := source()
	return &SystemClock{source: source, last: now, value: now.wall}
}

// Now returns the current time in UTC, truncated to the millisecond.
func (c *SystemClock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.step().UTC().Truncate(time.Millisecond)
}

// JumpTo moves the clock forward to at, unless it is already later. A store calls it with the time of its
// last commit, so that time never runs backwards across a restart. It does not change [Skew].Doubted,
// because only the store knows whether the resulting skew is new.
func (c *SystemClock) JumpTo(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.value = Latest(c.step(), at)
	c.measureAhead()
}

// Doubt raises [Skew].Doubted to at. A store calls it with the doubts from before a restart, so that the engine knows
// from when the store counts ages.
func (c *SystemClock) Doubt(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.skew.Doubted = Latest(c.skew.Doubted, at)
}

// step samples the source and returns the clock's time.
func (c *SystemClock) step() time.Time {
	now := c.source()
	passed := now.mono - c.last.mono
	jumped := now.wall.Sub(c.last.wall)-passed > MaxClockError
	c.last = now

	// If the wall clock was set back, keep advancing. Waiting for it would freeze
	// every deadline.
	c.value = Latest(c.value.Add(passed), now.wall)
	if jumped {
		c.distrusted = now.mono + jumpDistrust
		c.skew.Doubted = c.value.Add(jumpDistrust)
	}

	wasLarge := c.skew.IsLarge()
	c.measureAhead()
	if c.skew.IsLarge() && !wasLarge {
		c.skew.Doubted = Latest(c.skew.Doubted, c.value)
	}
	return c.value
}

// measureAhead updates the skew. It ignores changes of less than a second, so that the jitter between
// samples cannot reorder timestamps.
func (c *SystemClock) measureAhead() {
	ahead := c.value.Sub(c.last.wall).Round(time.Millisecond)
	switch {
	case ahead < time.Second || WallClockIsUnset(c.last.wall, c.value):
		c.skew.Ahead = 0
	case (ahead - c.skew.Ahead).Abs() >= time.Second:
		c.skew.Ahead = ahead
	}
}

// Skew returns how the clock differs from the wall clock.
func (c *SystemClock) Skew() Skew {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.step()
	return c.skew
}

// NewTimer makes a timer that fires once the clock reaches at.
func (c *SystemClock) NewTimer(at time.Time) Timer {
	t := &systemTimer{fired: make(chan struct{})}
	t.timer = time.AfterFunc(at.Sub(c.Now()), func() { close(t.fired) })
	return t
}

// Trusted reports whether messages may expire. It is false for ten minutes after a large forward jump, and
// while the wall clock is unset.
func (c *SystemClock) Trusted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.step()
	return c.last.mono >= c.distrusted && !WallClockIsUnset(c.last.wall, c.value)
}

type systemTimer struct {
	timer *time.Timer
	fired chan struct{}
}

func (t *systemTimer) C() <-chan struct{} { return t.fired }

func (t *systemTimer) Stop() { t.timer.Stop() }
