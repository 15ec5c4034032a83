package testbench_test

import (
	"runtime"
	"strings"
	"time"

	"queues/cmd/queues/dev"
	"queues/engine/store/storetest"
)

// manualClock gives the server a clock that only the test moves.
func manualClock(day int) (*storetest.ManualClock, func(*dev.Config)) {
	clock := storetest.NewManualClock(time.Date(2030, 1, day, 0, day, 0, 0, time.UTC))
	return clock, func(c *dev.Config) { c.Clock = clock }
}

// fill creates a queue and sends it messages.
func (e *env) fill(queue string, bodies ...string) {
	e.t.Helper()
	e.sqs("CreateQueue", `{"QueueName":%q}`, queue).want(200)
	for _, body := range bodies {
		e.sqs("SendMessage", `{"QueueUrl":%q,"MessageBody":%q}`, queue, body).want(200)
	}
}

// receive receives one message and returns its handle.
func (e *env) receive(queue string, visibility int) string {
	e.t.Helper()
	var got struct {
		Messages []struct{ ReceiptHandle string }
	}
	e.sqs("ReceiveMessage", `{"QueueUrl":%q,"VisibilityTimeout":%d}`, queue, visibility).want(200, "ReceiptHandle").into(&got)
	return got.Messages[0].ReceiptHandle
}

func (e *env) ack(queue, handle string) response {
	return e.sqs("DeleteMessage", `{"QueueUrl":%q,"ReceiptHandle":%q}`, queue, handle)
}

// wantCounts checks a queue's current message counts.
func (e *env) wantCounts(queue, figures string) {
	e.t.Helper()
	e.call("GET /test/queues/"+queue+"/wait?timeout=0s&"+figures, "").want(200)
}

func (e *env) awaitCounts(queue, figures string) {
	e.t.Helper()
	e.call("GET /test/queues/"+queue+"/wait?timeout=1m&"+figures, "").want(200)
}

// blocked starts a call in the background, and returns once it is blocked in the named function.
func blocked(function string, call func() response) <-chan response {
	stacks := make([]byte, 1<<20)
	count := func() (n int) {
		for stack := range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
			if strings.Contains(stack, "[select") && strings.Contains(stack, function+"(") && !strings.Contains(stack, "engine/store") {
				n++
			}
		}
		return n
	}
	before := count()
	done := make(chan response, 1)
	go func() { done <- call() }()
	for count() <= before && len(done) == 0 {
		time.Sleep(time.Millisecond)
	}
	return done
}

func (e *env) longPoll(queue string) <-chan response {
	return blocked("engine.(*Engine).receive", func() response { return e.sqs("ReceiveMessage", `{"QueueUrl":%q,"WaitTimeSeconds":20}`, queue) })
}

func (e *env) waiting(path string) <-chan response {
	return blocked("gateway/admin/testbench.(*request).await", func() response { return e.call("GET /test/queues/"+path+"&timeout=5m", "") })
}
