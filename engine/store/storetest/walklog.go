package storetest

import (
	"fmt"
	"strings"
)

// walkTail is how many calls the log of a walk holds at least.
const walkTail = 100

// note writes one line of the log.
func (w *walk) note(format string, args ...any) {
	if len(w.log) > 2*walkTail {
		w.log = append(w.log[:0], w.log[len(w.log)-walkTail:]...)
	}
	at := w.e.clock.Now().Sub(Epoch)
	w.log = append(w.log, fmt.Sprintf("%5d +%-14v ", w.step, at)+fmt.Sprintf(format, args...))
}

// failf ends the walk.
func (w *walk) failf(format string, args ...any) {
	w.t.Helper()
	w.t.Fatalf("after %s: %s", strings.TrimSpace(w.log[len(w.log)-1]), fmt.Sprintf(format, args...))
}

// explain prints how a failed walk came to its end.
func (w *walk) explain() {
	if !w.t.Failed() {
		return
	}
	w.t.Logf("the walk failed at step %d; repeat it with -storetest.seed=%d -storetest.steps=%d\nthe last calls:\n%s",
		w.step, w.seed, w.step+1, strings.Join(w.log, "\n"))
}
