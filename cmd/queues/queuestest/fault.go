package queuestest

import (
	"testing"
	"time"
)

// FaultKind is a name from "queues help test-controls", such as "duplicate", "throttle" or "bad_day".
type FaultKind string

// Fault describes a failure to inject. If only Kind is set, the fault triggers every time.
type Fault struct {
	Kind FaultKind `json:"fault"`
	// Action limits the fault to "Publish" or to one SQS action, such as "SendMessage".
	Action string `json:"action,omitempty"`
	// Topic limits the fault to the topic with this name or ARN.
	Topic string `json:"topic,omitempty"`
	// Count is the maximum number of times that the fault triggers per queue. Zero means no limit.
	Count int `json:"count,omitempty"`
	// Rate is the probability that the fault triggers, up to 1. Set Seed to make the choices reproducible.
	Rate float64 `json:"rate,omitempty"`
	Seed int64   `json:"seed,omitempty"`
	// Delay is the length of the delay for the kinds "late", "latency" and "duplicate".
	Delay time.Duration `json:"-"`
	// Optional allows the fault to match no call. Otherwise such a fault fails the test when the server stops.
	Optional bool `json:"optional,omitempty"`
}

// Inject adds a fault to this queue.
func (q *Queue) Inject(t testing.TB, f Fault) {
	t.Helper()
	q.namespace.inject(t, q.Name, f)
}

// Inject adds a fault to all queues and topics of the namespace.
func (n *Namespace) Inject(t testing.TB, f Fault) {
	t.Helper()
	n.inject(t, "", f)
}

func (n *Namespace) inject(t testing.TB, queue string, f Fault) {
	t.Helper()
	rule := struct {
		Fault
		Account string `json:"account"`
		Queue   string `json:"queue,omitempty"`
		Delay   string `json:"delay,omitempty"`
	}{Fault: f, Account: n.Account, Queue: queue}
	if f.Delay != 0 {
		rule.Delay = f.Delay.String()
	}

	n.server.Call(t, "POST /test/faults", rule, nil)
	n.server.hasFaults.Store(true)
}

// ClearFaults removes the faults of the namespace and of its queues.
func (n *Namespace) ClearFaults(t testing.TB) {
	t.Helper()
	n.server.Call(t, "DELETE /test/faults?account="+n.Account, nil, nil)
}

// verifyFaults fails a test that would otherwise pass although one of its faults has matched no call.
func (s *Server) verifyFaults(t testing.TB) {
	t.Helper()
	if s.hasFaults.Load() && !t.Failed() && !t.Skipped() {
		s.Call(t, "POST /test/faults/verify", nil, nil)
	}
}
