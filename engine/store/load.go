package store

import (
	"sync"
	"time"
)

// scaleDecision is a decision to keep, double or halve the number of concurrent transactions.
type scaleDecision int

const (
	keepScale scaleDecision = iota
	scaleUp
	scaleDown
)

// Higher concurrency makes transactions smaller, which costs the database more per call. Latency alone is
// therefore no reason to double it, because a database that is short of CPU is slow too.
const (
	// busyShare is the fraction of time that transactions must be running to count as saturated.
	busyShare = 0.75
	// A transaction is full if it has fullCalls calls, or if it has slowCalls calls and takes slowTime.
	// Half of such a batch is still large compared with the fixed cost of a transaction.
	fullCalls = 64
	slowCalls = 12
	slowTime  = 100 * time.Millisecond
	// A transaction is small if it would not be full at smallFactor times its size. The factor is greater
	// than two, so that the concurrency does not oscillate.
	smallFactor = 4
)

// loadMeter measures transactions over windows of wall-clock time, to decide how many should run concurrently.
// It is safe for concurrent use.
type loadMeter struct {
	// window is the minimum time between two decisions.
	window time.Duration

	mu           sync.Mutex
	start        time.Time
	transactions int
	calls        int
	busy         time.Duration
}

// add records a finished transaction. concurrency is how many transactions may currently run at once. If
// the measurement window has ended, add returns a scaling decision and true. Otherwise it returns keepScale and
// false.
func (l *loadMeter) add(now time.Time, calls int, took time.Duration, concurrency int) (_ scaleDecision, ended bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.start.IsZero() {
		l.start = now.Add(-took)
	}
	l.transactions++
	l.calls += calls
	l.busy += took

	elapsed := now.Sub(l.start)
	if elapsed < l.window {
		return keepScale, false
	}

	decision := l.decide(elapsed * time.Duration(concurrency))
	l.start = now
	l.transactions = 0
	l.calls = 0
	l.busy = 0
	return decision, true
}

// decide returns the scaling decision for the current window. available is the window's length multiplied
// by the concurrency.
func (l *loadMeter) decide(available time.Duration) scaleDecision {
	calls := float64(l.calls) / float64(l.transactions)
	took := l.busy / time.Duration(l.transactions)
	noPause := l.busy.Seconds() >= busyShare*available.Seconds()
	switch {
	case noPause && isFull(calls, took):
		return scaleUp
	case isSmall(calls, took):
		return scaleDown
	}
	return keepScale
}

// isFull reports whether a transaction is large enough to be worth splitting between two workers.
func isFull(calls float64, took time.Duration) bool {
	slow := calls >= slowCalls && took >= slowTime
	return calls >= fullCalls || slow
}

// isSmall reports whether a transaction's call count and duration are so low that fewer workers could
// handle the load.
func isSmall(calls float64, took time.Duration) bool {
	return !isFull(smallFactor*calls, smallFactor*took)
}

// realNow returns the wall-clock time. Database latency cannot be measured with the store's clock, which
// may be simulated.
func realNow() time.Time { return time.Now() } //nolint:forbidigo // see above
