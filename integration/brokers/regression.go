package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
)

// A regression requires a median cost above 1.10 times the baseline's, and a higher cost in at least 6 of 7
// rounds, so that a few noisy rounds cannot cause a false alarm.
const (
	maxRatio       = 1.10
	minWorseRounds = 6
	minRounds      = 7
)

// verdicts returns a Markdown table that judges the first system against the second, and an error that
// names every regression.
func (r *report) verdicts() (string, error) {
	var b strings.Builder
	var regressions []error
	fmt.Fprintf(&b, "| Median | %s | %s | Ratio of costs | Rounds with a higher cost | Verdict |\n", r.systems[0], r.systems[1])
	b.WriteString("|---|--:|--:|--:|--:|---|\n")

	for _, measurement := range r.measurements {
		ratios := r.ratios(measurement, r.systems[1])
		if len(ratios) == 0 || strings.HasSuffix(measurement, growthSuffix) {
			continue // not a cost of both systems
		}

		worse, valid := 0, true
		for i := range ratios {
			if strings.HasSuffix(measurement, rateSuffix) {
				ratios[i] = 1 / ratios[i]
			}
			if ratios[i] > 1 {
				worse++
			}
			valid = valid && ratios[i] > 0 && !math.IsInf(ratios[i], 0) // false for NaN too
		}

		ratio, verdict := percentile(ratios, 50), "pass"
		switch {
		case !valid:
			verdict = "NOT MEASURED"
			regressions = append(regressions, fmt.Errorf("%s: a round has no positive value", measurement))
		case ratio > maxRatio && worse*minRounds >= minWorseRounds*len(ratios):
			verdict = "REGRESSION"
			regressions = append(regressions, fmt.Errorf("%s: the cost is %.2f times the baseline's", measurement, ratio))
		}

		fmt.Fprintf(&b, "| %s | %s | %s | %.3f | %d of %d | %s |\n",
			measurement, r.median(measurement, r.systems[0]), r.median(measurement, r.systems[1]), ratio, worse, len(ratios), verdict)
	}

	return b.String(), errors.Join(regressions...)
}

// measureRequests measures SendMessage, ReceiveMessage and DeleteMessage separately: their CPU time on all
// connections, and their median latency on one connection.
func (t *trial) measureRequests(ctx context.Context) error {
	if err := t.connect(ctx, newQueue(1), t.connections); err != nil {
		return err
	}

	for _, request := range newRequests(max(t.messages/4, 1)) { // warms up
		if _, err := request.run(ctx, t.clients); err != nil {
			return err
		}
	}

	for _, request := range newRequests(t.messages) {
		err := t.measureCPU(request.action, func() (int, error) {
			latencies, err := request.run(ctx, t.clients)
			if err != nil {
				return 0, err
			}
			return len(latencies), nil
		})
		if err != nil {
			return err
		}
	}

	for _, request := range newRequests(max(t.messages/20, 1)) {
		latencies, err := request.run(ctx, t.clients[:1])
		if err != nil {
			return err
		}
		t.record(request.action+" on 1 connection, p50 latency, µs", percentile(latencies, 50))
	}
	return nil
}

// requestPhase makes one kind of request count times.
type requestPhase struct {
	action string
	count  int
	call   func(ctx context.Context, c *queuesClient, i int) error
}

// newRequests returns the phases that send, then receive, and then delete count messages.
func newRequests(count int) []requestPhase {
	messages := newTracker(count)
	handles := make([]string, count)
	return []requestPhase{
		{"SendMessage", count, func(ctx context.Context, c *queuesClient, i int) error { return c.send(ctx, i, 1) }},
		{"ReceiveMessage", count, func(ctx context.Context, c *queuesClient, i int) error {
			id, err := receiveOne(ctx, c)
			if err != nil {
				return err
			}
			handles[i] = c.handles()[0]
			return messages.record([]int{id}, time.Now())
		}},
		{"DeleteMessage", count, func(_ context.Context, c *queuesClient, i int) error { return c.delete(handles[i : i+1]) }},
	}
}

// run returns the latency of each request, in microseconds.
func (p requestPhase) run(ctx context.Context, clients []client) ([]float64, error) {
	latencies := make([]float64, p.count)
	return latencies, repeat(ctx, clients, p.count, func(ctx context.Context, c *queuesClient, i int) error {
		start := time.Now()
		err := p.call(ctx, c, i)
		latencies[i] = microseconds(time.Since(start))
		return err
	})
}

const idlePolls = 2000

// dummySignature makes a poll take the same path through the server as an SDK's poll.
const dummySignature = "Authorization: AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/sqs/aws4_request, " +
	"SignedHeaders=host;x-amz-date;x-amz-target, Signature=0000000000000000000000000000000000000000000000000000000000000000\r\n" +
	"X-Amz-Date: 20260101T000000Z\r\n"

// measurePolls measures the memory of an idle long poll, which grows by a third if the stack of its goroutine
// outgrows 8 KiB. Each poll is the first request on its connection, because a connection keeps the stack that
// an earlier request has grown.
func (t *trial) measurePolls(ctx context.Context) error {
	q := newQueue(1)
	if err := t.connect(ctx, q, len(t.server.addresses)); err != nil {
		return err
	}
	before, err := t.settledMemory()
	if err != nil {
		return err
	}

	ended := make(chan error, idlePolls)
	for i := range idlePolls {
		c, err := newQueuesClient(ctx, t.server.addressFor(i), q)
		if err != nil {
			return err
		}
		c.extraHeaders = dummySignature
		t.clients = append(t.clients, c)
		go func() { ended <- c.poll(1, 20*time.Second) }()
	}

	after, err := t.settledMemory()
	if err != nil {
		return err
	}
	if len(ended) > 0 {
		return errors.Join(errors.New("a long poll ended before its memory was measured"), <-ended)
	}

	t.record("Memory per idle long poll, bytes", float64(after-before)/idlePolls)
	return nil
}

// settledMemory returns the resident memory once it has stopped growing.
func (t *trial) settledMemory() (int, error) {
	for last := 0; ; {
		time.Sleep(500 * time.Millisecond)
		resident, err := t.server.residentBytes()
		if err != nil {
			return 0, err
		}
		if resident <= last+last/200 {
			return resident, nil
		}

		last = resident
	}
}
