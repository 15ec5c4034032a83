//go:build postgres

package consumers

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"queues/integration/internal/harness"
	"queues/integration/internal/request"
)

// orderedEndpoint records the bodies that it accepts, by FIFO group.
type orderedEndpoint struct {
	isUp     atomic.Bool
	failures atomic.Int64
	// While hangs is true, requests for the group "interrupted" get no response. hanging counts them.
	hangs   atomic.Bool
	hanging atomic.Int64
	// lastAttempts counts the failures at the queue's maxReceiveCount.
	lastAttempts atomic.Int64

	mu       sync.Mutex
	accepted map[string][]string
}

func (e *orderedEndpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var batch struct {
		Messages []struct {
			Body         string
			GroupID      string
			ReceiveCount int
		}
	}
	err := json.NewDecoder(r.Body).Decode(&batch)
	switch {
	case e.hangs.Load() && len(batch.Messages) > 0 && batch.Messages[0].GroupID == "interrupted":
		e.hanging.Add(1)
		<-r.Context().Done()
	case err != nil || !e.isUp.Load():
		e.failures.Add(1)
		if err == nil && batch.Messages[0].ReceiveCount == 3 {
			e.lastAttempts.Add(1)
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	default:
		e.mu.Lock()
		defer e.mu.Unlock()
		for _, m := range batch.Messages {
			e.accepted[m.GroupID] = append(e.accepted[m.GroupID], m.Body)
		}
	}
}

func (e *orderedEndpoint) bodiesOf(group string) []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.accepted[group])
}

// The node is killed while some groups wait to repeat their last attempt, and another is being delivered.
func TestOutageWithAKillLosesAndReordersNothing(t *testing.T) {
	c := newCluster(t)
	e := &orderedEndpoint{accepted: map[string][]string{}}
	endpoint := httptest.NewServer(e)
	t.Cleanup(endpoint.Close)
	nodes := []*node{c.start(built), c.start(built)}

	sqs := func(n *node, action string, in request.Args) {
		c.check(harness.Call(t.Context(), http.DefaultClient, n.URL(), action, in, nil))
	}
	sqs(nodes[0], "CreateQueue", request.Args{"QueueName": "dead.fifo", "Attributes": map[string]string{"FifoQueue": "true"}})
	sqs(nodes[0], "CreateQueue", request.Args{
		"QueueName": "jobs.fifo",
		"Attributes": map[string]string{
			"FifoQueue":                 "true",
			"ContentBasedDeduplication": "true",
			"MessageRetentionPeriod":    "200", // a last attempt is repeated after 20 seconds
			"RedrivePolicy":             `{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:dead.fifo","maxReceiveCount":3}`,
		},
	})

	sent := map[string][]string{}
	send := func(n *node, groups ...string) {
		for _, group := range slices.Repeat(groups, 15) {
			body := fmt.Sprint(group, len(sent[group]))
			sqs(n, "SendMessage", request.Args{"QueueUrl": n.URL() + "/000000000000/jobs.fifo", "MessageBody": body, "MessageGroupId": group})
			sent[group] = append(sent[group], body)
		}
	}
	groups := []string{"a", "b", "c", "d", "e"}
	send(nodes[0], groups...)

	c.admin(nodes[0], "POST", "/api/queues/jobs.fifo/subscription",
		`{"endpoint":"`+endpoint.URL+`","batchTimeoutSeconds":0,"retryDelaySeconds":1,"requestTimeoutSeconds":5}`)
	c.await("the last attempts", func() bool { return e.lastAttempts.Load() >= int64(len(groups)) })

	e.hangs.Store(true)
	send(nodes[0], "interrupted")
	c.await("a request in progress", func() bool { return e.hanging.Load() > 0 })

	holder := -1
	c.await("a holder of the lease", func() bool {
		holder = slices.Index(c.running(nodes...), 1)
		return holder >= 0
	})
	nodes[holder].Kill()
	e.hangs.Store(false)

	failuresBefore := e.failures.Load()
	send(nodes[1-holder], groups...)
	c.await("a failure on the other node", func() bool { return e.failures.Load() > failuresBefore })

	e.isUp.Store(true)
	for group, want := range sent {
		c.await("the end of group "+group, func() bool { return slices.Contains(e.bodiesOf(group), want[len(want)-1]) })
		if got := e.bodiesOf(group); !slices.Equal(got, want) {
			t.Errorf("the endpoint accepted %v, want %v", got, want)
		}
	}
}
