package bench

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"queues/gateway/latency"
)

// Result is the outcome of a run. Its JSON is the output of --json.
type Result struct {
	Endpoint    string  `json:"endpoint"`
	FIFO        bool    `json:"fifo"`
	Batch       int     `json:"batch"`
	BodyBytes   int     `json:"body_bytes"`
	Connections int     `json:"connections"`
	Seconds     float64 `json:"seconds"`
	// Messages counts the messages that were sent, received and deleted.
	Messages    int64   `json:"messages"`
	MessageRate float64 `json:"messages_per_second"`
	// Latencies has one entry for each SQS action, sorted by name.
	Latencies []Latency `json:"latencies"`
}

// Latency summarizes one action's latencies, in microseconds.
type Latency struct {
	Action   string `json:"action"`
	Requests uint64 `json:"requests"`
	P50      int64  `json:"p50_us"`
	P99      int64  `json:"p99_us"`
	Max      int64  `json:"max_us"`
}

// String returns a report for people.
func (r Result) String() string {
	var out strings.Builder
	fmt.Fprintf(&out, "Sent, received and deleted %d messages in %.1f s: %.0f messages/s\n\n", r.Messages, r.Seconds, r.MessageRate)
	fmt.Fprintf(&out, "%-18s %9s %10s %10s %10s\n", "ACTION", "REQUESTS", "P50", "P99", "MAX")
	for _, l := range r.Latencies {
		fmt.Fprintf(&out, "%-18s %9d %7.1f ms %7.1f ms %7.1f ms\n", l.Action, l.Requests, float64(l.P50)/1e3, float64(l.P99)/1e3, float64(l.Max)/1e3)
	}
	return out.String()
}

// recorder collects the measurements of all connections.
type recorder struct {
	messages  atomic.Int64
	mu        sync.Mutex
	latencies map[string]*latency.Histogram
}

// addRequest records a request that has just ended.
func (r *recorder) addRequest(action string, start time.Time) {
	took := time.Since(start)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.latencies[action] == nil {
		r.latencies[action] = &latency.Histogram{}
	}
	r.latencies[action].Add(took)
}

// result must be called after the last request has ended.
func (r *recorder) result(o Options, elapsed time.Duration) Result {
	result := Result{
		Endpoint:    o.Endpoint,
		FIFO:        o.FIFO,
		Batch:       o.Batch,
		BodyBytes:   o.Body,
		Connections: o.Connections,
		Seconds:     elapsed.Seconds(),
		Messages:    r.messages.Load(),
		MessageRate: float64(r.messages.Load()) / elapsed.Seconds(),
	}
	for _, action := range slices.Sorted(maps.Keys(r.latencies)) {
		h := r.latencies[action]
		result.Latencies = append(result.Latencies, Latency{
			Action:   action,
			Requests: h.N(),
			P50:      h.Quantile(0.5).Microseconds(),
			P99:      h.Quantile(0.99).Microseconds(),
			Max:      h.Max().Microseconds(),
		})
	}
	return result
}
