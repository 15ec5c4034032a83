package postgres

import (
	"sync"
	"time"

	"queues/engine"
)

const (
	// A clock that is off by more than clockDoubt, or leaps by more, may be wrong.
	clockDoubt = time.Hour
	// leapDoubt is how long nothing expires after a leap. A wrong clock is usually set right by then.
	leapDoubt = 10 * time.Minute
	// Between answers the clock loses one part in clockLag, more than two machines drift apart.
	clockLag = 2000
)

// databaseNow is the database's time as an SQL expression.
const databaseNow = `floor(extract(epoch from clock_timestamp()) * 1000)::bigint`

// clock follows the database's. Each answer pushes it on, and between answers it runs a
// little slow, so it is never ahead and never goes back. When the database's clock is set
// back, this one goes on, and the nodes agree in meta by how much they are ahead.
type clock struct {
	mu sync.Mutex
	// It was base at the moment seen.
	base, seen time.Time
	// ahead and doubted are as in meta.
	ahead, doubted int64
}

func (c *clock) read() time.Time {
	passed := time.Since(c.seen)
	return c.base.Add(passed - passed/clockLag)
}

// Now is the store's time.
func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.read().Truncate(time.Millisecond)
}

// saw takes the database's time from an answer.
func (c *clock) saw(databaseMS int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	at := time.UnixMilli(databaseMS + c.ahead).UTC()
	step := at.Sub(c.read())
	if step > clockDoubt && !c.seen.IsZero() {
		c.doubted = max(c.doubted, at.Add(leapDoubt).UnixMilli())
	}
	if step > 0 {
		c.base, c.seen = at, time.Now()
	}
}

// learn takes what meta says, and returns until when this node has doubts.
func (c *clock) learn(ahead, doubted int64) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ahead, c.doubted = ahead, max(c.doubted, doubted)
	return c.doubted
}

func (c *clock) doubts(now int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return now < c.doubted
}

// Trusted is false after a leap, and while the machine's clock says something quite different.
func (c *clock) Trusted() bool {
	now := c.Now()
	return !c.doubts(now.UnixMilli()) && time.Since(now).Abs() <= clockDoubt
}

// NewTimer makes a timer that fires once the clock reaches at.
func (c *clock) NewTimer(at time.Time) engine.Timer {
	t := &clockTimer{fired: make(chan struct{})}
	wait := at.Sub(c.Now())
	t.timer = time.AfterFunc(max(wait, wait+max(wait, 0)/(clockLag-2)), func() { close(t.fired) })
	return t
}

type clockTimer struct {
	timer *time.Timer
	fired chan struct{}
}

func (t *clockTimer) C() <-chan struct{} { return t.fired }

func (t *clockTimer) Stop() { t.timer.Stop() }

// Clock returns the store's clock, which the engine must use too.
func (s *Store) Clock() engine.Clock {
	if s.o.Clock != nil {
		return s.o.Clock
	}
	return &s.clock
}

// now is the store's time in Unix milliseconds.
func (s *Store) now() int64 { return s.Clock().Now().UnixMilli() }

// mayExpire reports whether the time is sure enough to remove messages by it.
func (s *Store) mayExpire() bool { return s.Clock().Trusted() && !s.clock.doubts(s.now()) }

// sawTime takes [databaseNow] from an answer that has just come.
func (s *Store) sawTime(databaseMS int64) {
	if s.o.Clock == nil {
		s.clock.saw(databaseMS)
	}
}
