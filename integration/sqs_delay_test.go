package integration

import (
	"testing"
	"time"
)

func TestDelayOfAMessage(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		e.send(t, url, "later", delayed(900))
		e.send(t, url, "now")
		e.wantCounts(t, url, counts{Visible: "1", InFlight: "0", Delayed: "1"})
		wantBodies(t, e.receive(t, url), "now")
		e.wantCounts(t, url, counts{Visible: "0", InFlight: "1", Delayed: "1"})
		time.Sleep(899*time.Second + 999*time.Millisecond)
		wantBodies(t, e.receive(t, url), "now")
		time.Sleep(time.Millisecond)
		e.wantCounts(t, url, counts{Visible: "1", InFlight: "1", Delayed: "0"})
		wantBodies(t, e.receive(t, url), "later")
	})
}

func TestDelayOfAQueue(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		url := e.create(t, attrs{"DelaySeconds": "10"})
		e.send(t, url, "queue's delay")
		e.call(t, "SendMessage", args{"QueueUrl": url, "MessageBody": "none", "DelaySeconds": 0}).wantOK(t)
		e.send(t, url, "own delay", delayed(3))
		e.call(t, "SendMessageBatch", args{"QueueUrl": url, "Entries": list{
			args{"Id": "a", "MessageBody": "none in a batch", "DelaySeconds": 0},
			args{"Id": "b", "MessageBody": "own in a batch", "DelaySeconds": 4},
			args{"Id": "c", "MessageBody": "queue's in a batch"},
		}}).wantOK(t)
		e.wantCounts(t, url, counts{Visible: "2", InFlight: "0", Delayed: "4"})
		wantBodies(t, e.receive(t, url), "none", "none in a batch")
		start := time.Now()
		for _, want := range []struct {
			body  string
			after time.Duration
		}{{"own delay", 3 * time.Second}, {"own in a batch", 4 * time.Second}} {
			wantBodies(t, e.receive(t, url, waitFor(20)), want.body)
			e.wantElapsed(t, start, want.after)
		}
		wantBodies(t, e.receive(t, url, waitFor(20), upTo(1)), "queue's delay")
		e.wantElapsed(t, start, 10*time.Second)
		wantBodies(t, e.receive(t, url), "queue's in a batch")
	})
}

// After its delay a message ranks by when it was sent.
func TestDelayedMessagesRankByTheirSend(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		e.send(t, url, "1", delayed(5))
		e.send(t, url, "2")
		e.send(t, url, "3", delayed(2))
		time.Sleep(6 * time.Second)
		wantBodies(t, e.receive(t, url), "1", "2", "3")
	})
}

func TestShortDelay(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		start := time.Now()
		e.send(t, url, "b", delayed(1))
		early := e.receive(t, url)
		if len(early) > 0 && time.Since(start) < time.Second {
			t.Errorf("received %q before its delay was over", bodies(early))
		}
		if len(early) == 0 {
			e.receiveOne(t, url, waitFor(20))
		}
		e.wantElapsed(t, start, time.Second)
	})
}

var reportsOfPrecedence = []bugReport{
	{14, "TimeoutOfTheQueue", func(t *testing.T, e *env) {
		u := e.create(t, attrs{"VisibilityTimeout": "2"})
		e.send(t, u, "b")
		e.receiveOne(t, u)
		time.Sleep(time.Second)
		e.wantNothing(t, u)
		time.Sleep(2 * time.Second)
		e.receiveOne(t, u)
		time.Sleep(2 * time.Second)
		for range 3 {
			if n := len(e.call(t, "ReceiveMessage", args{"QueueUrl": u, "VisibilityTimeout": 0}).messages(t)); n != 1 {
				t.Errorf("%d messages", n)
			}
		}
		e.receiveOne(t, u)
		e.wantNothing(t, u)
	}, nil},
	{14, "ZeroDelay", func(t *testing.T, e *env) {
		u := e.createFIFO(t, nil)
		in := func(id string, delay int) args {
			return args{"Id": id, "MessageBody": id, "MessageGroupId": "g", "MessageDeduplicationId": id, "DelaySeconds": delay}
		}
		single := func(a args) args {
			delete(a, "Id")
			a["QueueUrl"] = u
			return a
		}
		const says = "Value 2 for parameter DelaySeconds is invalid. Reason: The request include parameter that is not valid for this queue type."
		e.call(t, "SendMessage", single(in("1", 0))).wantOK(t)
		e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{in("2", 0)}}).wantOutcome(t, outcome{OK: []string{"2"}})
		e.call(t, "SendMessage", single(in("3", 2))).wantStatus(t, 400).wantCode(t, "InvalidParameterValue").wantMessage(t, says)
		// One such entry rejects the whole of a batch to a FIFO queue.
		e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{in("4", 0), in("5", 2)}}).wantStatus(t, 400).wantCode(t, "InvalidParameterValue")
		wantBodies(t, e.receive(t, u), "1", "2")
	}, nil},
	{14, "ChangedDelay", func(t *testing.T, e *env) {
		u := e.create(t, attrs{"DelaySeconds": "10"})
		fifo := e.createFIFO(t, attrs{"DelaySeconds": "10"})
		start := time.Now()
		e.send(t, u, "b")
		e.put(t, fifo, "g-1")
		e.wantCounts(t, fifo, counts{Visible: "0", InFlight: "0", Delayed: "1"})
		e.wantNothing(t, fifo)
		e.setAttributes(t, u, attrs{"DelaySeconds": "0"})
		e.setAttributes(t, fifo, attrs{"DelaySeconds": "0"})
		wantBodies(t, e.receive(t, fifo), "g-1")
		e.wantNothing(t, u)
		e.receiveOne(t, u, waitFor(20))
		e.wantElapsed(t, start, 10*time.Second)
	}, nil},
}
