package testbench_test

import (
	"fmt"
	"net/url"
	"testing"
	"time"
)

func TestWaitForCounts(t *testing.T) {
	clock, option := manualClock(1)
	e := start(t, option)
	e.fill("q")
	drained := e.waiting("q/wait?sent=1&visible=0&inFlight=0")
	e.fill("q", "a")
	e.receive("q", 30)
	e.call("GET /test/queues/q/wait?inFlight=0&timeout=1ms", "").want(417, "for inFlight=0. Saw visible=0 inFlight=1 delayed=0 sent=1")

	back := e.waiting("q/wait?visible=1")
	clock.Advance(30 * time.Second)
	(<-back).want(200)
	e.ack("q", e.receive("q", 30)).want(200)
	(<-drained).want(200, `"received":2`)

	for _, query := range []string{"", "visible=-1", "visible=0&timeout=5", "visible=0&account=x", "visibel=0"} {
		e.call("GET /test/queues/q/wait?"+query, "").want(400)
	}
	e.call("GET /test/queues/q/wait?visible=0&region=eu-west-1", "").want(404, "region=us-east-1")
	gone := e.waiting("q/wait?visible=1")
	e.sqs("DeleteQueue", `{"QueueUrl":"q"}`).want(200)
	(<-gone).want(404)
}

func TestQueuesCanBeNamedByURLOrARN(t *testing.T) {
	e := start(t)
	for _, queue := range []string{"http://localhost:9324/000000000000/messages", queueIn + "messages"} {
		e.fill("messages", "a")
		e.call("GET /test/queues/"+url.PathEscape(queue)+"/wait?visible=1&timeout=0s", "").want(200)
		e.call("POST /test/reset", `{"queue":"`+queue+`"}`).want(204)
		e.call(runClock, `{"queue":"`+queue+`"}`).want(200)
	}
	e.call("POST /test/reset", `{"queue":"http://localhost:9324/111111111111/messages"}`).want(404)
	e.call("POST /test/reset", `{"queue":"http://localhost:9324/"}`).want(400)
	e.call("POST /test/reset", `{"queue":"`+queueIn+`"}`).want(400)
}

func TestStopEndsWaits(t *testing.T) {
	var ended <-chan response
	t.Cleanup(func() { (<-ended).want(503) })
	e := start(t)
	e.fill("q")
	ended = e.waiting("q/wait?visible=1")
}

// deadLetters puts two messages of the queue "source" into the queue "dead".
func (e *env) deadLetters() {
	e.fill("dead")
	e.fill("source", "poison 1", "poison 2")
	e.sqs("SetQueueAttributes", `{"QueueUrl":"source","Attributes":{"RedrivePolicy":%q}}`,
		`{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:dead","maxReceiveCount":1}`).want(200)
	for range 2 {
		e.sqs("ReceiveMessage", `{"QueueUrl":"source","VisibilityTimeout":0,"MaxNumberOfMessages":10}`).want(200)
	}
}

func TestWaitForMessages(t *testing.T) {
	e := start(t)
	e.fill("q", "order 1")
	e.ack("q", e.receive("q", 30)).want(200)
	const now = "GET /test/queues/q/messages/wait?timeout=0s&"
	e.call(now+"body=order", "").want(200, "order 1")
	e.call(now+"body=order&count=2", "").want(417, "Found 1")

	paid := e.waiting("q/messages/wait?body=order&attribute=type=paid")
	e.sqs("SendMessage", `{"QueueUrl":"q","MessageBody":"order 2","MessageAttributes":{"type":{"DataType":"String","StringValue":"paid"}}}`).want(200)
	(<-paid).want(200, "order 2", `{"type":"paid"}`)
	e.call(now+"attribute=type", "").want(200, "order 2")
	e.call(now+"attribute=type=unpaid", "").want(417, "Saw body=`order 2` attribute=`type=paid`")
	e.call(now+"groupId=g", "").want(417)

	e.fill("dead")
	dead := e.waiting("dead/messages/wait?body=poison&count=2")
	e.deadLetters()
	(<-dead).want(200, "poison 1", "poison 2")
}

func TestHistory(t *testing.T) {
	e := start(t)
	e.fill("q", "a")
	stale := e.receive("q", 0)
	latest := e.receive("q", 30)
	for _, handle := range []string{stale, latest, latest} {
		e.ack("q", handle).want(200)
	}

	for query, want := range map[string]string{
		"":           "{1 2 1 true [{sent a} {received a} {received a} {deleted a}]}",
		"limit=1":    "{1 2 1 false [{deleted a}]}",
		"event=sent": "{1 2 1 true [{sent a}]}",
	} {
		var got struct {
			Sent     int
			Received int
			Deleted  int
			Complete bool
			Events   []struct {
				Event string
				Body  string
			}
		}
		e.call("GET /test/queues/q/history?"+query, "").into(&got)
		if fmt.Sprint(got) != want {
			t.Errorf("GET /test/queues/q/history?%s = %v, want %s", query, got, want)
		}
	}
}
