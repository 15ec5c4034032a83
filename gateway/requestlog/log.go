package requestlog

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sync"
	"time"
	"unique"

	"queues/engine"
)

// MaxCalls is the number of recent calls that a log retains.
const MaxCalls = 2000

// MaxOlderFailures is the number of failed calls that a log retains beyond the last MaxCalls calls. On a busy
// server, successes would otherwise displace an error within a second.
const MaxOlderFailures = 500

// Log holds one node's recent calls and their statistics. It is safe for concurrent use.
type Log struct {
	clock    engine.Clock
	callers  callers
	receives receives
	failures failures

	mu sync.Mutex
	// ring stores each call at the index ID % Kept.
	ring []slot
	// olderFailures has the failed calls that have left the ring, oldest first.
	olderFailures []Call
	// merged indexes the slots that hold merged empty receives.
	merged map[mergeKey]*slot
	// latest is the newest Rev, zero for none, and last the newest ID. Both count up
	// from first.
	first  uint64
	latest uint64
	last   uint64
	// changed is closed by the next request; nil while nobody waits.
	changed chan struct{}
	seconds [HistorySeconds]SecondTotals
	actions map[string]*ActionTotals
	// timings is a ring of the last calls, and timed counts all calls that were added to it.
	timings [MaxCalls]timing
	timed   uint64
}

type slot struct {
	Call
	mergeKey mergeKey
}

// mergeKey is the key by which empty receives are merged into one call.
type mergeKey struct {
	who   unique.Handle[Who]
	queue engine.QueueID
}

// New returns an empty log that uses the engine's clock.
func New(clock engine.Clock) *Log {
	// Start from the time, so that cursors from before a restart are smaller.
	first := uint64(max(clock.Now().UnixMicro(), 0))
	return &Log{
		first:    first,
		last:     first,
		clock:    clock,
		ring:     make([]slot, MaxCalls),
		merged:   map[mergeKey]*slot{},
		actions:  map[string]*ActionTotals{},
		callers:  callers{young: map[listKey]*callerList{}, since: int64(first / 1000)},
		failures: failures{authenticated: map[callKey][]streak{}, anonymous: map[callKey][]streak{}},
		receives: receives{seed: maphash.MakeSeed(), byRef: map[uint64]int32{}},
	}
}

// add stores a call, updates the totals and wakes waiting readers. It merges an empty receive into an
// earlier call with the same key f.
func (l *Log) add(c *Call, f mergeKey) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.count(c)
	l.latest = max(l.latest, l.first) + 1
	c.Rev = l.latest
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}

	if c.Folded > 0 {
		if s := l.merged[f]; s != nil {
			c.ID = s.ID
			c.First = s.First
			c.Folded = s.Folded + 1
			s.Call = *c
			return
		}
	}

	l.last++
	c.ID = l.last
	s := &l.ring[c.ID%MaxCalls]
	if s.Folded > 0 {
		delete(l.merged, s.mergeKey)
	}
	if s.Failed() {
		if len(l.olderFailures) == MaxOlderFailures {
			l.olderFailures = l.olderFailures[1:]
		}
		l.olderFailures = append(l.olderFailures, s.Call)
	}

	s.Call = *c
	s.mergeKey = f
	if c.Folded > 0 {
		l.merged[f] = s
	}
}

// Recent returns the calls that are kept, newest first.
func (l *Log) Recent() []Call {
	list := make([]Call, 0, MaxCalls+MaxOlderFailures)
	l.mu.Lock()
	list = append(list, l.olderFailures...)
	for i := range l.ring {
		if c := &l.ring[i].Call; c.ID != 0 {
			list = append(list, *c)
		}
	}
	l.mu.Unlock()
	slices.SortFunc(list, func(a, b Call) int { return cmp.Compare(b.Rev, a.Rev) })
	return list
}

// Changed returns a channel that is closed once the log's revision differs from rev. The revision is zero
// for an empty log, and changes when a call is recorded.
func (l *Log) Changed(rev uint64) <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if rev != l.latest {
		done := make(chan struct{})
		close(done)
		return done
	}

	if l.changed == nil {
		l.changed = make(chan struct{})
	}
	return l.changed
}

// timeOf converts Unix milliseconds to a UTC time. Zero becomes the zero time.
func timeOf(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}
