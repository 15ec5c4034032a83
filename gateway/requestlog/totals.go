package requestlog

import (
	"maps"
	"slices"
	"time"
)

// HistorySeconds is the length of [Log.History].
const HistorySeconds = 600

// SecondTotals counts the calls that ended in one second.
type SecondTotals struct {
	Calls  int64
	Errors int64
	// Slow counts the calls for which [Call.IsSlow] is true.
	Slow int64
	unix int64
}

// timing is the working time of a call, and the Unix second in which the call ended.
type timing struct {
	unix int64
	took time.Duration
}

// latencyBounds are the upper bounds of the latency buckets.
var latencyBounds = [...]time.Duration{
	100 * time.Microsecond, 250 * time.Microsecond, 500 * time.Microsecond,
	time.Millisecond, 2500 * time.Microsecond, 5 * time.Millisecond,
	10 * time.Millisecond, 25 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2500 * time.Millisecond, 10 * time.Second,
}

// ErrorKind is how a call failed.
type ErrorKind struct {
	// Code is the error code, which differs between the APIs.
	Code string
	// Status is the HTTP status.
	Status int
}

// ActionTotals holds the totals for one API action since the server started.
type ActionTotals struct {
	Calls uint64
	// Took is the total working time of the calls.
	Took time.Duration
	// Empty counts empty receives. FailedEntries counts failed entries of successful
	// batches.
	Empty         uint64
	FailedEntries uint64
	// Errors counts failed calls by their code and status.
	Errors  map[ErrorKind]uint64
	buckets [len(latencyBounds) + 1]uint64
}

// Buckets returns cumulative call counts, keyed by upper bound in seconds.
func (a *ActionTotals) Buckets() map[float64]uint64 {
	buckets := make(map[float64]uint64, len(latencyBounds))
	var sum uint64
	for i, bound := range latencyBounds {
		sum += a.buckets[i]
		buckets[bound.Seconds()] = sum
	}
	return buckets
}

// count adds a call to the totals. l.mu is held.
func (l *Log) count(c *Call) {
	unix := c.At.Unix()
	s := &l.seconds[uint64(unix)%HistorySeconds]
	if s.unix < unix {
		*s = SecondTotals{unix: unix}
	}

	a := l.actions[c.Action]
	if a == nil {
		a = &ActionTotals{Errors: map[ErrorKind]uint64{}}
		l.actions[c.Action] = a
	}

	bucket, _ := slices.BinarySearch(latencyBounds[:], c.Took)
	s.Calls++
	a.Calls++
	a.buckets[bucket]++
	a.Took += c.Took
	a.Empty += uint64(c.Folded)

	l.timings[l.timed%MaxCalls] = timing{unix: unix, took: c.Took}
	l.timed++
	if c.IsSlow() {
		s.Slow++
	}

	f := c.Failure
	if c.Failed() {
		s.Errors++
		a.FailedEntries += uint64(f.Entries)
		if f.Entries == 0 {
			a.Errors[ErrorKind{Code: f.Code, Status: c.Status}]++
		}
	}
}

// Actions returns the totals by action. Requests that named none are under "".
func (l *Log) Actions() map[string]ActionTotals {
	l.mu.Lock()
	defer l.mu.Unlock()
	actions := make(map[string]ActionTotals, len(l.actions))
	for name, a := range l.actions {
		snapshot := *a
		snapshot.Errors = maps.Clone(a.Errors)
		actions[name] = snapshot
	}
	return actions
}

// Durations returns the working times of the calls of the last 60 seconds, or of the last [MaxCalls] calls if there
// were more. Unlike [Log.Recent], it does not merge empty receives.
func (l *Log) Durations(now time.Time) []time.Duration {
	durations := make([]time.Duration, 0, MaxCalls)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range l.timings[:min(l.timed, MaxCalls)] {
		if now.Unix()-t.unix < 60 {
			durations = append(durations, t.took)
		}
	}
	return durations
}

// History returns the call counts per second, ending with the current second.
func (l *Log) History(now time.Time) (history [HistorySeconds]SecondTotals) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.seconds {
		if age := now.Unix() - s.unix; age >= 0 && age < HistorySeconds {
			history[HistorySeconds-1-age] = s
		}
	}
	return history
}
