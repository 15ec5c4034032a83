package storetest

import (
	"fmt"
	"strings"
	"testing"

	"queues/engine"
)

// callLog records the most recent calls, to print them after a failure.
type callLog struct {
	t     testing.TB
	clock engine.Clock
	seed  uint64
	step  int
	// lines has one line for each call.
	lines []string
}

// minLoggedCalls is the minimum number of recent calls that the log keeps.
const minLoggedCalls = 100

// note writes one line of the log.
func (l *callLog) note(format string, args ...any) {
	if len(l.lines) > 2*minLoggedCalls {
		l.lines = append(l.lines[:0], l.lines[len(l.lines)-minLoggedCalls:]...)
	}
	at := l.clock.Now().Sub(Epoch)
	l.lines = append(l.lines, fmt.Sprintf("%5d +%-14v ", l.step, at)+fmt.Sprintf(format, args...))
}

// result adds the result of the last call to its line.
func (l *callLog) result(text string) { l.lines[len(l.lines)-1] += ": " + text }

// failf fails the test, naming the last call.
func (l *callLog) failf(format string, args ...any) {
	l.t.Helper()
	l.t.Fatalf("after %s: %s", strings.TrimSpace(l.lines[len(l.lines)-1]), fmt.Sprintf(format, args...))
}

// explain prints the seed and the most recent calls if the test has failed.
func (l *callLog) explain() {
	if !l.t.Failed() {
		return
	}
	l.t.Logf("the randomized test failed at step %d; repeat it with QUEUES_TEST_SEED=%d and -storetest.steps=%d\nthe last calls:\n%s",
		l.step, l.seed, l.step+1, strings.Join(l.lines, "\n"))
}
