package integration

import (
	"testing"
	"time"
)

// DIFFERENCES 25: a function's late answer counts, its item failures need no
// switch, and they keep the order of a group.
func TestDiff25Lambda(t *testing.T) {
	withLambda(t, "q.fifo", ",timeout=2m", func(t *testing.T, r *lambdaRig, url string) {
		r.put(t, url, "a-1", "a-2", "a-3")
		w := r.worker()
		call := w.ask().take("a-1#1 a-2#1 a-3#1")
		time.Sleep(2*time.Minute + 5*time.Second)
		w.post(call, "response", call.failing(1))
		w.ask().take("a-2#2 a-3#1")
	})
}
