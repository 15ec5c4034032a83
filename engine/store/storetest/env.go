package storetest

import (
	"crypto/rand"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf8"

	"queues/engine"
)

// env holds one test's store, clock and report log. Its methods wrap the store calls that many tests make,
// and helpers for a single area are functions in that area's file. Helpers that return no error fail the
// test if the store returns an error.
type env struct {
	t     testing.TB
	h     Harness
	dir   string
	clock *ManualClock
	store engine.Store
	log   reportLog
	moves moveCalls
	large largeBodyCalls
}

func newEnv(t testing.TB, h Harness) *env {
	t.Helper()
	e := &env{t: t, h: h, dir: t.TempDir(), clock: NewManualClock(time.Time{})}
	e.moves = moveCalls{e}
	e.large = largeBodyCalls{e}
	e.open()
	return e
}

func (e *env) open() {
	e.t.Helper()
	if e.h.Features.Nodes < 2 {
		e.store = e.h.Open(e.t, e.dir, e.clock, e.log.add)
		return
	}
	all := &nodes{}
	for range e.h.Features.Nodes {
		all.all = append(all.all, e.h.Open(e.t, e.dir, e.clock, e.log.add))
	}
	e.store = all
}

// close closes the store and has its data checked.
func (e *env) close() {
	e.t.Helper()
	if err := e.store.Close(); err != nil {
		e.t.Errorf("Close: %v", err)
	}
	if e.h.Check != nil {
		e.h.Check(e.t, e.dir)
	}
}

// reopen restarts the store.
func (e *env) reopen() {
	e.t.Helper()
	e.close()
	e.open()
}

// finish closes and checks the store, even if the test has failed.
func (e *env) finish() {
	e.t.Helper()
	if e.store != nil {
		e.close()
	}
}

// reportLog keeps the reports of a store.
type reportLog struct {
	mu      sync.Mutex
	reports []engine.Report
}

func (l *reportLog) add(reports []engine.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range reports {
		// All nodes share the log, so it has each commit from its own node already.
		if !r.Remote {
			l.reports = append(l.reports, r)
		}
	}
}

// take returns the reports since the last take, merged by queue.
func (l *reportLog) take() map[engine.QueueID]engine.Report {
	l.mu.Lock()
	defer l.mu.Unlock()
	sums := make(map[engine.QueueID]engine.Report)
	for _, r := range l.reports {
		sum := sums[r.Queue]
		sum.Queue = r.Queue
		sum.Ready += r.Ready
		sum.Due = earlier(sum.Due, r.Due)
		sum.Deleted = sum.Deleted || r.Deleted
		if r.DeadLetters != nil {
			moved := *r.DeadLetters
			if sum.DeadLetters != nil {
				moved.Sequences = slices.Concat(sum.DeadLetters.Sequences, moved.Sequences)
			}
			sum.DeadLetters = &moved
		}
		sums[r.Queue] = sum
	}
	l.reports = nil
	return sums
}

// home is the namespace of the tests that need only one.
var home = engine.Namespace{Account: "000000000000", Region: "us-east-1"}

func named(name string) engine.QueueName { return engine.QueueName{Namespace: home, Name: name} }

// defaults are the settings of a queue that a test does not care about.
func defaults() engine.Settings {
	return engine.Settings{
		MaxMessageBytes:   1 << 20,
		Retention:         4 * 24 * time.Hour,
		VisibilityTimeout: 30 * time.Second,
	}
}

// randomBytes makes n bytes, none of them zero.
func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b)
	for i := range b {
		b[i] |= 1
	}
	return b
}

// restart reopens a store that keeps its data.
func (e *env) restart() {
	e.t.Helper()
	if e.h.Features.Persistent {
		e.reopen()
	}
}

// texts filters the texts to those that the store must accept.
func (e *env) texts(all ...string) []string {
	if !e.h.Features.TextOnly {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return !utf8.ValidString(s) || strings.Contains(s, "\x00") })
}
