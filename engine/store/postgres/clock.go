package postgres

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

const (
	// expiryPauseAfterJump is how long expiry is suspended after the clock jumps. A wrong clock is usually
	// corrected by then.
	expiryPauseAfterJump = 10 * time.Minute
	// Between database responses the clock runs slow by one part in clockLag, which exceeds the usual
	// drift between two machines.
	clockLag = 2000
	// clockSlack is the smallest step of the database's clock that the nodes
	// compensate for, in milliseconds.
	clockSlack = 1000

	lastCommitSQL = `select coalesce(max((select latest from states where queue = number order by version desc limit 1)), 0)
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
	// base is the value that the clock had at the local time seen.
	base time.Time
	seen time.Time
	// ahead is the offset from the database's clock, and doubted is [engine.Skew].Doubted, before which
	// no message expires. Both are in milliseconds, and are shared through the table meta.
	ahead   int64
	doubted int64
	// jumped is like doubted, but covers only the jumps that this node has seen.
	jumped int64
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

// Now returns the estimated current time of the store, truncated to milliseconds.
func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.read().Truncate(time.Millisecond)
}

// advance moves the clock forward to ms, in Unix milliseconds. It never moves the clock back. The caller
// holds mu.
func (c *clock) advance(ms int64) {
	if at := time.UnixMilli(ms).UTC(); at.After(c.read()) {
		c.base = at
		c.seen = time.Now()
	}
}

// observe synchronizes the clock with the database's time from a response, in Unix milliseconds.
func (c *clock) observe(databaseMS int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observeLocked(databaseMS)
}

// observeLocked advances the clock to the database's time plus the offset, and suspends expiry after a large
// jump. The caller holds mu.
func (c *clock) observeLocked(databaseMS int64) {
	now := c.read().UnixMilli()
	if databaseMS+c.ahead > now+clockSlack {
		c.ahead = max(0, now-databaseMS) // the database's clock was corrected after being set back
	}
	if databaseMS-now > engine.MaxClockError.Milliseconds() {
		c.jumped = databaseMS + expiryPauseAfterJump.Milliseconds()
		c.doubted = max(c.doubted, c.jumped)
	}
	c.advance(databaseMS + c.ahead)
}

// mergeShared merges the shared clock state in m into this clock. It returns the offset and the end of the
// expiry suspension that the table meta should now hold. asked is the clock's time before m was read. With
// a later reading, a slow response would look like a clock that was set back.
func (c *clock) mergeShared(m meta, asked int64) (ahead, doubted int64) {
	c.mu.Lock()
	defer c.mu.Unlock()

	wasClose := !c.seen.IsZero() && c.ahead <= engine.MaxClockError.Milliseconds()
	if c.seen.IsZero() || m.ahead > c.shared {
		c.advance(m.now + m.ahead)
	}

	c.ahead = m.ahead
	c.doubted = max(c.doubted, m.doubted)
	if asked > m.now+m.ahead+clockSlack {
		c.ahead = asked - m.now
	}
	c.observeLocked(m.now)
	c.shared = c.ahead

	now := c.read().UnixMilli()
	if wasClose && c.ahead > engine.MaxClockError.Milliseconds() {
		c.doubted = max(c.doubted, now-clockSlack) // in the past on every node, so expiry is not suspended
	}
	// A suspension that ends this far ahead was set by a wrong clock that left no commit, so shorten it.
	if c.doubted > now+engine.MaxClockError.Milliseconds() {
		c.doubted = now + expiryPauseAfterJump.Milliseconds()
	}

	return c.ahead, c.doubted
}

// becameUntrusted reports whether the clock has become untrusted since the last
// call.
func (c *clock) becameUntrusted() bool {
	doubtful := !c.Trusted()
	return !c.warned.Swap(doubtful) && doubtful
}

// expirySuspended reports whether expiry is suspended at now, in Unix milliseconds.
func (c *clock) expirySuspended(now int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return now < c.doubted
}

// Skew returns how the clock differs from the wall clock. After the database's clock was set back, the
// node's own clock decides: if it is closer to the database's time than to the store's, then the database's
// clock was corrected, and otherwise it is wrong now.
func (c *clock) Skew() engine.Skew {
	c.mu.Lock()
	defer c.mu.Unlock()

	skew := engine.Skew{Doubted: rules.Time(c.doubted).UTC()}
	if c.ahead < clockSlack {
		return skew
	}

	now := c.read()
	ahead := time.Duration(c.ahead) * time.Millisecond
	if time.Until(now) > ahead/2 && !engine.WallClockIsUnset(now.Add(-ahead), now) {
		skew.Ahead = ahead
	}
	return skew
}

// disagrees reports whether the node's own clock is far from the store's wall time.
func (c *clock) disagrees() bool {
	now := c.Now()
	if skew := c.Skew(); skew.IsLarge() {
		now = skew.Wall(now)
	}
	return time.Since(now).Abs() > engine.MaxClockError
}

// Trusted reports whether the time is reliable. It is false for a while after a jump, and whenever the
// local system clock differs by more than [engine.MaxClockError].
func (c *clock) Trusted() bool { return !c.expirySuspended(c.Now().UnixMilli()) && !c.disagrees() }

// isSuspect reports whether this node has evidence that the clock is wrong, beyond an old last commit.
func (c *clock) isSuspect() bool {
	disagrees := c.disagrees()
	c.mu.Lock()
	defer c.mu.Unlock()
	return disagrees || c.read().UnixMilli() < c.jumped
}

// NewTimer makes a timer that fires once the clock reaches at.
func (c *clock) NewTimer(at time.Time) engine.Timer {
	t := &clockTimer{fired: make(chan struct{})}
	wait := at.Sub(c.Now())
	if wait > 0 {
		// Wait slightly longer, because this clock runs slower than real time; see clockLag.
		// The max keeps a very long wait from overflowing.
		lag := wait / (clockLag - 2)
		wait = max(wait, wait+lag)
	}
	t.timer = time.AfterFunc(wait, func() { close(t.fired) })
	return t
}

type clockTimer struct {
	timer *time.Timer
	fired chan struct{}
}

func (t *clockTimer) C() <-chan struct{} { return t.fired }

func (t *clockTimer) Stop() { t.timer.Stop() }

// startClock keeps the clock from starting before the last commit. If that commit is over an hour old the
// clock may be wrong, so no message expires during ExpiryGrace.
func (d *driver) startClock(ctx context.Context, c *conn) error {
	var latest int64
	if err := c.QueryRow(ctx, lastCommitSQL).Scan(&latest); err != nil {
		return err
	}
	if latest == 0 {
		return nil
	}

	now := d.now()
	d.clock.mu.Lock()
	defer d.clock.mu.Unlock()

	if now-latest > engine.MaxClockError.Milliseconds() && d.options.ExpiryGrace > 0 {
		d.clock.doubted = max(d.clock.doubted, now+d.options.ExpiryGrace.Milliseconds())
	}
	d.clock.opened = latest
	d.clock.advance(latest)
	return nil
}

// storeClock returns the test clock from the options if there is one, and otherwise the clock that follows
// the database.
func (d *driver) storeClock() engine.Clock {
	if d.options.Clock != nil {
		return d.options.Clock
	}
	return &d.clock
}

// now returns the store's time in Unix milliseconds.
func (d *driver) now() int64 { return d.storeClock().Now().UnixMilli() }

// mayExpire reports whether the clock is reliable enough to delete expired messages.
func (d *driver) mayExpire() bool {
	return d.storeClock().Trusted() && !d.clock.expirySuspended(d.now())
}

// clockState says whether messages may expire, and if not, why.
func (d *driver) clockState() engine.ClockState {
	switch {
	case d.mayExpire():
		return engine.ClockTrusted
	case d.clock.isSuspect():
		return engine.ClockSuspect
	}
	return engine.ClockUnconfirmed
}

// observeTime synchronizes the store's clock with a value of [databaseNow] that has just arrived. It does
// nothing if a test clock is in use.
func (d *driver) observeTime(databaseMS int64) {
	if d.options.Clock == nil {
		d.clock.observe(databaseMS)
	}
}
