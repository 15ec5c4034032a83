package engine

import "time"

// Clock is the time source for delays, visibility timeouts and retention. It never runs backwards, so
// it stays ahead of a wall clock that was set back. Use [SkewOf] to convert its times before showing them.
type Clock interface {
	// Now returns the current time in UTC, truncated to the millisecond.
	Now() time.Time
	// NewTimer returns a timer that fires when the clock reaches at, or immediately if at has passed.
	NewTimer(at time.Time) Timer
	// Trusted returns false while the clock may be wrong, for example shortly after it jumped forward. No
	// message expires while the clock is not trusted.
	Trusted() bool
}

// MaxClockError is the largest change of the wall clock that does not affect when messages expire.
const MaxClockError = time.Hour

// Skew describes how a [Clock] differs from the wall clock. It is zero for a clock that has always been
// right.
type Skew struct {
	// Ahead is how far the clock is ahead of the wall clock. It is never negative.
	Ahead time.Duration
	// Doubted is when the clock was last in doubt because of a change of more than [MaxClockError], by the
	// clock's own time. It is in the future while expiry is suspended, and zero if there was no such change.
	Doubted time.Time
}

// SkewOf returns the result of the clock's Skew method, or zero if the clock has no such method.
func SkewOf(c Clock) Skew {
	if skewed, ok := c.(interface{ Skew() Skew }); ok {
		return skewed.Skew()
	}
	return Skew{}
}

// Wall converts a time of the clock to wall time. The zero time stays zero.
func (s Skew) Wall(t time.Time) time.Time {
	if t.IsZero() {
		return t
	}
	return t.Add(-s.Ahead)
}

// IsLarge reports whether the clock is ahead by more than [MaxClockError].
func (s Skew) IsLarge() bool { return s.Ahead > MaxClockError }

// RetainFrom returns the earliest time from which retention periods count, or the zero time for no such
// limit. A large skew may be left from a wrong jump forward, which made all earlier messages look older
// than they are. Those messages therefore get a full retention period.
func (s Skew) RetainFrom() time.Time {
	if s.IsLarge() {
		return s.Doubted
	}
	return time.Time{}
}

// WallClockIsUnset reports whether a wall clock has restarted in 1970, as on a machine without a battery,
// while the [Clock] continues from a real date.
func WallClockIsUnset(wall, clock time.Time) bool {
	const year1980 = 315_532_800
	return wall.Unix() < year1980 && clock.Unix() >= year1980
}

// Timer is a one-shot timer of a [Clock].
type Timer interface {
	// C is closed when the timer fires.
	C() <-chan struct{}
	// Stop releases the timer. It may be called more than once.
	Stop()
}

// Earliest returns the earlier of two times. If either time is zero, it returns the other.
func Earliest(a, b time.Time) time.Time {
	if a.IsZero() || isSooner(b, a) {
		return b
	}
	return a
}

// Latest returns the later of two times.
func Latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
