package api_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/consumer"
	"queues/gateway/admin/api"
	"queues/gateway/admin/relay"
)

const (
	working = "sqs:ReceiveMessage@q sqs:DeleteMessage@q sqs:ChangeMessageVisibility@q sqs:GetQueueAttributes@q"
	joinQ   = `{"name":"q","format":"function"}`
)

// withWorker has a worker w that holds the one message of q, and returns the batch's ID.
func withWorker(t *testing.T) (*env, string) {
	e := newEnv(t)
	e.create("q")
	e.send("q", "a")
	e.do("PUT", "/api/workers/w", joinQ).wantStatus(200).wantFields("queue", "q", "temporary", true)
	return e, e.do("POST", "/api/workers/w/next?waitSeconds=25", nil).wantStatus(200).wantFields("messages.0.body", "YQ==").at("id")
}

func TestWorkerCanCompleteOnlyItsOwnBatch(t *testing.T) {
	t.Parallel()
	e, batch := withWorker(t)
	answer := func(worker, rest string) response {
		return e.do("POST", "/api/workers/"+worker+"/answer", fmt.Sprintf(`{"batch":%q,"result":"answered"%s}`, batch, rest))
	}

	answer("other", "").wantError(404, "worker_not_found")
	e.do("PUT", "/api/workers/other", joinQ).wantStatus(200)
	answer("other", "").wantError(404, "batch_not_found")
	answer("other", `,"receipt":"forged"`).wantError(404, "batch_not_found")
	answer("w", `,"outcomes":[{"action":"ack","messages":[1]}]`).wantError(400, "invalid_request")
	answer("w", "").wantStatus(200).wantFields("acked", 1)
	answer("w", "").wantError(404, "batch_not_found")

	e.must(e.open("q", engine.ActionDelete).Delete(t.Context()))
	e.do("PUT", "/api/workers/w", joinQ).wantError(404, "queue_deleted")
}

func TestSilentWorkerLeavesNothingBehind(t *testing.T) {
	if *overPostgres {
		return // a bubble cannot wait for sockets
	}
	synctest.Test(t, func(t *testing.T) {
		e, _ := withWorker(t)
		for range 10 {
			time.Sleep(relay.Heartbeat)
			e.do("PUT", "/api/workers/w", joinQ).wantStatus(200)
		}
		if list := e.consumers.List(); len(list) != 1 || list[0].Busy != 1 {
			t.Errorf("List() while the worker sends heartbeats = %+v, want one consumer with one running batch", list)
		}

		time.Sleep(relay.HeartbeatTimeout)
		synctest.Wait()
		e.do("POST", "/api/workers/w/next", nil).wantError(404, "worker_not_found")
		e.clock.Advance(30 * time.Second)
		if got := e.receive("q", 1); len(got) != 1 || got[0].Receives != 2 {
			t.Errorf("Receive after the heartbeat timeout = %+v, want one message at its second receive", got)
		}
		if got := e.consumers.List(); len(got) > 0 {
			t.Errorf("List after the heartbeat timeout = %+v, want no consumers", got)
		}
	})
}

func TestWorkerThatCannotStartItsFunctionRaisesANotice(t *testing.T) {
	if *overPostgres {
		return // a bubble cannot wait for sockets
	}
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		e.create("q")
		queueAfter := func(worker, join string) response {
			e.do("PUT", "/api/workers/"+worker, join).wantStatus(200)
			e.letConsume(relay.Heartbeat)
			return e.get("/api/queues/q")
		}
		const broken = `{"name":"q","format":"function","problem":"It has no runtime."}`

		queueAfter("w", broken).wantFields("notice.code", "no_workers", "notice.text", "It has no runtime.", "consumers.0.state", "standby")
		queueAfter("w", joinQ).wantFields("notice", nil, "consumers.0.state", "active")
		queueAfter("other", broken).wantFields("notice", nil)
	})
}

func TestWorkersAreBounded(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	var joins sync.WaitGroup
	for i := range 2 * 64 {
		joins.Go(func() { e.do("PUT", fmt.Sprint("/api/workers/", i/2), joinQ).wantFields("queue", "q") })
	}
	joins.Wait()
	e.do("PUT", "/api/workers/more", joinQ).wantError(429, "throttled")
	e.do("DELETE", "/api/workers/0", nil).wantStatus(200)
	e.do("PUT", "/api/workers/more", joinQ).wantStatus(200)
}

func TestWorkerCanNeitherHaltAFunctionNorWriteToTheLog(t *testing.T) {
	t.Parallel()
	e, _ := withWorker(t)
	like := e.consumers.List()[0]
	e.do("DELETE", "/api/workers/w", nil).wantStatus(200)
	e.consumers.Put(consumer.Spec{
		ID:       "function/f",
		Kind:     consumer.KindFunction,
		Name:     "f",
		Queue:    like.Queue,
		Settings: like.Settings,
		Target:   consumer.NewWorkers(e.clock),
	})
	e.do("PUT", "/api/workers/w", `{"name":"f","format":"function"}`).wantStatus(200).wantFields("temporary", false)
	batch := e.do("POST", "/api/workers/w/next?waitSeconds=25", nil).wantStatus(200).at("id")
	answer := func(result string) response {
		return e.do("POST", "/api/workers/w/answer", fmt.Sprintf(`{"batch":%q,"result":%s}`, batch, result))
	}

	for _, result := range []string{`"gone"`, `"unreached","retryAfter":3600`, `"throttled"`} {
		answer(result).wantError(400, "invalid_request")
	}
	answer(`"failed","text":"hunter2"`).wantStatus(200)
	if strings.Contains(e.log.String(), "hunter2") {
		t.Errorf("the log is %q, want it without the worker's text hunter2", e.log)
	}
}

func TestEventsOfTopicsNeedAnOperator(t *testing.T) {
	t.Parallel()
	var pool *consumer.Workers
	e := setup{keys: true, api: func(o *api.Options) { pool = o.Functions.Workers("f") }}.start(t)
	e.create("q")
	user := e.as(strings.Fields(working)...)
	operator := e.as("queue:Operate")
	const joinTopics = `{"name":"f","format":"function","topics":true,"requestTimeoutSeconds":90}`
	const joinF = `{"name":"f","format":"function"}`
	event := consumer.Batch{
		ID:       "b",
		Queue:    &engine.Queue{Name: named("q")},
		Verbatim: true,
		Messages: []engine.Delivery{{Handle: "hidden", Sequence: 1}},
	}
	deliver := func() <-chan consumer.Result {
		result := make(chan consumer.Result, 1)
		go func() {
			if slot, err := pool.Reserve(t.Context()); err == nil {
				result <- slot.Deliver(context.Background(), event)
			}
		}()
		return result
	}

	e.as("sqs:*", "sns:*").do("PUT", "/api/workers/w", joinTopics).wantError(403, "access_denied")
	operator.do("PUT", "/api/workers/w", joinTopics).wantStatus(200).wantFields("queue", "", "consumer", "f", "requestTimeoutSeconds", 90)
	user.do("POST", "/api/workers/w/next", nil).wantError(403, "access_denied") // the same caller, who has lost the right
	result := deliver()
	operator.do("POST", "/api/workers/w/next?waitSeconds=25", nil).wantStatus(200).wantFields("verbatim", true, "messages.0.receiptHandle", "")
	operator.do("POST", "/api/workers/w/answer", `{"batch":"other","result":"answered","receipt":"h"}`).wantError(404, "batch_not_found")
	pool.Find("b").Respond(consumer.Result{})
	<-result
	operator.do("DELETE", "/api/workers/w", nil).wantStatus(200)

	// The right to a function's queue is not enough, though the topic has the queue's name.
	e.consumers.Put(consumer.Spec{ID: "function/f", Kind: consumer.KindFunction, Name: "f", Queue: named("q"), Target: pool})
	user.do("PUT", "/api/workers/w", joinF).wantStatus(200)
	result = deliver()
	user.do("POST", "/api/workers/w/next?waitSeconds=25", nil).wantError(403, "access_denied")
	if got := <-result; got.Kind != consumer.Unreached {
		t.Errorf("Deliver() = %+v, want Unreached", got)
	}
	e.consumers.Put(consumer.Spec{ID: "topic/s", Kind: consumer.KindTopic, Name: "orders", Address: "f", Queue: named("backlog"), Target: pool})
	user.do("PUT", "/api/workers/w", joinF).wantError(403, "access_denied")
	e.as("sqs:*", "queue:Operate").do("PUT", "/api/workers/w", joinF).wantStatus(200).wantFields("queue", "q", "topics.0", "orders")
}
