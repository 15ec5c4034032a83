package postgres

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
)

const (
	// A clock that is off by more than clockDoubt, or leaps by more, may be wrong.
	clockDoubt = time.Hour
	// leapDoubt is how long nothing expires after a leap. A wrong clock is
	// usually corrected by then.
	leapDoubt = 10 * time.Minute
	// Between answers the clock loses one part in clockLag, more than two machines drift apart.
	clockLag = 2000
	// clockSlack is the smallest step of the database's clock that the nodes
	// compensate for, in milliseconds.
	clockSlack = 1000

	lastCommitSQL = `select coalesce(max((select latest from state where queue = number order by version desc limit 1)), 0)
		from ` + partitionsSQL + ` p where number > 0`
)

// databaseNow is the database's time as an SQL expression.
const databaseNow = `floor(extract(epoch from clock_timestamp()) * 1000)::bigint`

// clock follows the database's clock. Each response advances it. Between
// responses it runs slightly slow, so it is never ahead and never goes back. If
// the database's clock is set back, this one keeps running, and the nodes share
// the offset in meta.
type clock struct {
	mu sync.Mutex
	// The clock read base at the local time seen.
	base, seen time.Time
	// ahead and doubted are as in meta.
	ahead, doubted int64
	// shared is the value of ahead that this node last agreed to.
	shared int64
	// opened is the time of the last commit before Open.
	opened int64
	warned atomic.Bool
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

// advance moves the clock on to a time, unless it is past it.
func (c *clock) advance(ms int64) {
	if at := time.UnixMilli(ms).UTC(); at.After(c.read()) {
		c.base = at
		c.seen = time.Now()
	}
}

// saw records the database's time from a response.
func (c *clock) saw(databaseMS int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.follow(databaseMS)
}

func (c *clock) follow(databaseMS int64) {
	now := c.read().UnixMilli()
	if databaseMS+c.ahead > now+clockSlack {
		c.ahead = max(0, now-databaseMS) // a clock that was set back is set right again
	}
	if databaseMS-now > clockDoubt.Milliseconds() {
		c.doubted = max(c.doubted, databaseMS+leapDoubt.Milliseconds())
	}
	c.advance(databaseMS + c.ahead)
}

// learn applies m and returns the values that meta should hold. asked is the
// clock's time before m was read: with a later reading, a slow response would
// look like a clock that was set back.
func (c *clock) learn(m meta, asked int64) (ahead, doubted int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.seen.IsZero() || m.ahead > c.shared {
		c.advance(m.now + m.ahead)
	}
	c.ahead = m.ahead
	c.doubted = max(c.doubted, m.doubted)
	if asked > m.now+m.ahead+clockSlack {
		c.ahead = asked - m.now
	}
	c.follow(m.now)
	c.shared = c.ahead
	return c.ahead, c.doubted
}

// newlyDoubtful reports whether the clock has become untrusted since the last
// call.
func (c *clock) newlyDoubtful() bool {
	doubtful := !c.Trusted()
	return !c.warned.Swap(doubtful) && doubtful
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

// startClock compares the time with that of the last commit.
func (d *driver) startClock(ctx context.Context, c *conn) error {
	var latest int64
	if err := c.QueryRow(ctx, lastCommitSQL).Scan(&latest); err != nil || latest == 0 {
		return err
	}
	now := d.now()
	d.clock.mu.Lock()
	defer d.clock.mu.Unlock()
	if now-latest > clockDoubt.Milliseconds() && d.o.ExpiryGrace > 0 {
		d.clock.doubted = max(d.clock.doubted, now+d.o.ExpiryGrace.Milliseconds())
	}
	d.clock.opened = latest
	d.clock.advance(latest)
	return nil
}

// storeClock returns the clock that the store goes by.
func (d *driver) storeClock() engine.Clock {
	if d.o.Clock != nil {
		return d.o.Clock
	}
	return &d.clock
}

// now is the store's time in Unix milliseconds.
func (d *driver) now() int64 { return d.storeClock().Now().UnixMilli() }

// mayExpire reports whether the time is reliable enough to remove messages by
// it.
func (d *driver) mayExpire() bool { return d.storeClock().Trusted() && !d.clock.doubts(d.now()) }

// sawTime records [databaseNow] from a response that has just arrived.
func (d *driver) sawTime(databaseMS int64) {
	if d.o.Clock == nil {
		d.clock.saw(databaseMS)
	}
}
