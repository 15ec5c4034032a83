package testbench

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/monitor/recent"
	"queues/gateway/internal/jsonapi"
)

const (
	defaultTimeout = "5s"
	maxTimeout     = 5 * time.Minute
)

// countNames are the counts that a caller can wait for. The first exactCounts are gauges that must match
// exactly. The others are counters that must reach at least the given value, or be zero if it is zero.
var countNames = []string{"visible", "inFlight", "delayed", "sent", "received", "deleted"}

const exactCounts = 3

func (b *Bench) handleWaits() {
	b.handle("GET /test/queues/{name}/wait", b.waitForCounts, append([]string{"account", "region", "timeout"}, countNames...)...)
	b.handleWith("GET /test/queues/{name}/messages/wait", withReadAudit(b.waitForMessages), jsonapi.Params{
		Single:   []string{"account", "region", "timeout", "groupId", "count"},
		Repeated: []string{"body", "attribute"},
	})
	b.handle("GET /test/queues/{name}/history", withReadAudit(b.history), "account", "region", "event", "limit")
}

// findQueue returns the queue whose name, URL or ARN is in the request path, honoring the account and
// region query parameters.
func (r *request) findQueue() (*engine.Queue, error) {
	name, err := r.bench.queueName(r.vars["name"], r.query.Get("account"), r.query.Get("region"))
	if err != nil {
		return nil, err
	}
	return r.lookup(name)
}

// lookup returns the named queue. If the queue exists only in another account or region, the error says
// where, because that is a common mistake in tests.
func (r *request) lookup(name engine.QueueName) (*engine.Queue, error) {
	q, err := r.bench.options.Engine.LookupName(r.ctx, name)
	if !engine.HasCode(err, engine.QueueNotFound) {
		return q, err
	}
	hint := ""
	if others, err := r.bench.options.Engine.Namespaces(r.ctx, name.Name, 1); err == nil && len(others) > 0 {
		hint = fmt.Sprintf(" There is one with account=%s&region=%s.", others[0].Account, others[0].Region)
	}
	return nil, jsonapi.Errorf(http.StatusNotFound, "queue_not_found", "Account %s has no queue %.80q in %s.%s", name.Account, name.Name, name.Region, hint)
}

// await blocks until check returns an empty string for the queue in the request path. It calls check
// immediately, after each change and at the timeout. The timeout uses wall time, because the engine's
// clock may be frozen.
func (r *request) await(check func(engine.QueueStats) (missing string, err error)) error {
	timeout, err := parseDuration("timeout", cmp.Or(r.query.Get("timeout"), defaultTimeout), maxTimeout)
	if err != nil {
		return err
	}

	q, err := r.findQueue()
	if err != nil {
		return err
	}

	if err := r.bench.options.Engine.RejectInProxy(r.ctx, q, "a wait"); err != nil {
		return err
	}

	timer := time.NewTimer(timeout)
	defer timer.Stop()
	store := r.bench.options.Recent
	var last engine.QueueStats
	var handover <-chan struct{}
	for over := timeout == 0; ; {
		res, err := store.Stats(r.ctx, engine.StatsParams{Queue: q.ID})
		if err != nil {
			return err
		}

		now := res.Queues[0]
		if over || closed(handover) || now.Queue != last.Queue || now.Counts != last.Counts || now.Totals != last.Totals {
			last = now
			handover = store.NextHandover()
			unmetCondition, err := check(now)
			if err != nil {
				return err
			}

			if unmetCondition == "" {
				return nil
			}
			// A timeout has the status 417, because clients automatically retry 408 and 504.
			if over {
				return jsonapi.Errorf(http.StatusExpectationFailed, "timeout", "Waited %s on queue %s for %s.", timeout, q.Name.Name, unmetCondition)
			}
		}

		select {
		case <-store.Changed(res.Revision):
		case <-handover:
		case <-timer.C:
			over = true
		case <-r.ctx.Done():
			return errShuttingDown
		}
	}
}

func (b *Bench) waitForCounts(r *request) (any, error) {
	want := map[string]int64{}
	for _, name := range countNames {
		n, err := r.query.Number(name, -1, 0, 1e9)
		if err != nil {
			return nil, err
		}
		if n >= 0 {
			want[name] = int64(n)
		}
	}
	if len(want) == 0 {
		return nil, jsonapi.Invalid("Say what to wait for, with any of: %s.", strings.Join(countNames, ", "))
	}

	c := newCondition(want)
	return c.got, r.await(func(q engine.QueueStats) (string, error) { return c.missing(r.ctx, b.options.Recent, q.Queue.ID) })
}

// condition holds the message counts that a caller is waiting for, and the counts at the last check.
type condition struct {
	want   map[string]int64
	got    map[string]int64
	cursor recent.Cursor
}

func newCondition(want map[string]int64) *condition {
	return &condition{want: want, got: map[string]int64{}}
}

// missing checks the condition. It returns "" if the condition holds, and otherwise describes the wanted
// and actual counts.
func (c *condition) missing(ctx context.Context, store *recent.Store, queue engine.QueueID) (string, error) {
	past := store.Read(queue, c.cursor)
	c.cursor = past.Next
	// Count after the history is read. Else a send between the two would make
	// "sent=1&visible=0" true too early.
	counts, err := store.Counts(ctx, queue)
	if err != nil {
		return "", err
	}

	met := true
	for i, n := range []int64{counts.Visible, counts.InFlight, counts.Delayed, past.Sent, past.Received, past.Deleted} {
		c.got[countNames[i]] = n
		want, asked := c.want[countNames[i]]
		holds := n >= want
		if i < exactCounts || want == 0 { // "at least zero" could never fail
			holds = n == want
		}
		if asked && !holds {
			met = false
		}
	}

	if met {
		// Refresh the counters, so that the response does not omit calls that finished between the two reads.
		past = store.Read(queue, c.cursor)
		c.got["sent"] = past.Sent
		c.got["received"] = past.Received
		c.got["deleted"] = past.Deleted
		return "", nil
	}
	return describe(c.want) + ". Saw " + describe(c.got), nil
}

func describe(numbers map[string]int64) string {
	var parts []string
	for _, name := range countNames {
		if n, ok := numbers[name]; ok {
			parts = append(parts, fmt.Sprintf("%s=%d", name, n))
		}
	}
	return strings.Join(parts, " ")
}
