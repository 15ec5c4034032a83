//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

// pushedQueue has one subscription for the whole soak.
const pushedQueue = "pushed"

// flakyEndpoint fails one push in twenty.
func flakyEndpoint(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body) // a push that breaks off is retried
	if rand.IntN(20) == 0 {
		w.WriteHeader(http.StatusInternalServerError)
	}
}

// subscribe creates a queue whose messages the server pushes to endpoint.
func subscribe(ctx context.Context, c *wire.Client, queue, endpoint string) wire.Response {
	var made struct{ ID string }
	a := c.Native(ctx, wire.Queues, wire.Args{"name": queue}, &made)
	if a.Outcome != history.Done {
		return a
	}
	return c.Native(ctx, wire.Queues+"/"+made.ID+"/subscription", wire.Args{"endpoint": endpoint, "batchTimeoutSeconds": 0, "retryDelaySeconds": 1}, &made)
}

// feedPush sends to pushedQueue, and in the end waits until the server has pushed all of it.
func (cc *churnClients) feedPush(ctx context.Context) {
	c := wire.New()
	c.Use(cc.server)
	defer c.Use("")

	whole := context.WithoutCancel(ctx)
	for pause(ctx, 5*time.Millisecond) == nil {
		in := wire.Args{"QueueUrl": wire.QueueURL(pushedQueue), "MessageBody": strings.Repeat("p", 1000)}
		if cc.checkResponse(whole, "SendMessage", c.Call(whole, "SendMessage", in)) {
			cc.pushed++
		}
	}

	draining, stop := context.WithTimeout(whole, stuckAfter)
	defer stop()
	for !isEmpty(whole, c, pushedQueue) {
		if pause(draining, 20*time.Millisecond) != nil {
			cc.fail("the subscription does not empty its queue")
			return
		}
	}
}

func isEmpty(ctx context.Context, c *wire.Client, queue string) bool {
	counts := []string{"ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"}
	a := c.Call(ctx, "GetQueueAttributes", wire.Args{"QueueUrl": wire.QueueURL(queue), "AttributeNames": counts})
	return a.Attributes[counts[0]] == "0" && a.Attributes[counts[1]] == "0"
}

// readHistory asks for a queue's history once a second, as an open console does.
func (cc *churnClients) readHistory(ctx context.Context) {
	for pause(ctx, time.Second) == nil {
		err := callAdmin(context.WithoutCancel(ctx), http.MethodGet, cc.admin+"/api/queues/"+pushedQueue+"/history", "")
		if err != nil {
			cc.fail(err.Error())
		}
	}
}

// watchAllQueues creates an alarm on all queues that fires and resolves frequently.
func watchAllQueues(ctx context.Context, admin string) error {
	return callAdmin(ctx, http.MethodPut, admin+"/api/alarms/backlog", `{"queues":"*","metric":"ApproximateNumberOfMessagesVisible","above":0}`)
}

func callAdmin(ctx context.Context, method, url, body string) error {
	ctx, cancel := context.WithTimeout(ctx, usageTimeout)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }()

	text, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK { // the status says more than a failure to read the body
		return fmt.Errorf("%s %s: status %d %s", method, req.URL.Path, res.StatusCode, text)
	}
	return err
}
