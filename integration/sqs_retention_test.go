package integration

import (
	"testing"
	"time"
)

// A message lives for the queue's retention from its send, and counters follow
// without a receive.
func TestMessagesExpire(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		url := e.create(t, attrs{"MessageRetentionPeriod": "60"})
		e.send(t, url, "old")
		time.Sleep(30 * time.Second)
		e.send(t, url, "young")
		time.Sleep(29 * time.Second)
		e.wantCounts(t, url, counts{Visible: "2", InFlight: "0", Delayed: "0"})
		time.Sleep(2 * time.Second)
		e.wantCounts(t, url, counts{Visible: "1", InFlight: "0", Delayed: "0"})
		wantBodies(t, e.receive(t, url), "young")
		time.Sleep(30 * time.Second)
		e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		e.wantNothing(t, url)
	})
}

// A new retention, longer or shorter, also applies to existing messages.
func TestChangedRetentionIsRetroactive(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		e.send(t, url, "old")
		time.Sleep(100 * time.Second)
		e.send(t, url, "young")
		e.setAttributes(t, url, attrs{"MessageRetentionPeriod": "60"})
		wantBodies(t, e.receive(t, url, hideFor(1)), "young")
		e.wantCounts(t, url, counts{Visible: "0", InFlight: "1", Delayed: "0"})
		e.setAttributes(t, url, attrs{"MessageRetentionPeriod": "1209600"})
		time.Sleep(14*24*time.Hour - 2*time.Second)
		wantBodies(t, e.receive(t, url, hideFor(1)), "young")
		time.Sleep(2 * time.Second)
		e.wantNothing(t, url)
	})
}

// The default keeps a message for four days.
func TestDefaultRetentionIsFourDays(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		e.send(t, url, "b")
		time.Sleep(4*24*time.Hour - time.Second)
		e.receiveOne(t, url, hideFor(1))
		time.Sleep(time.Second)
		e.wantNothing(t, url)
	})
}

var reportsOfCounters = []bugReport{
	{20, "Retention", func(t *testing.T, e *env) {
		u := e.create(t, attrs{"MessageRetentionPeriod": "60"})
		e.send(t, u, "b")
		m := e.receiveOne(t, u, hideFor(120))
		e.send(t, u, "b")
		e.send(t, u, "b", delayed(50))
		e.wantCounts(t, u, counts{Visible: "1", InFlight: "1", Delayed: "1"})
		time.Sleep(61 * time.Second)
		e.wantCounts(t, u, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		e.wantNothing(t, u)
		time.Sleep(69 * time.Second)
		e.wantNothing(t, u)
		e.call(t, "DeleteMessage", args{"QueueUrl": u, "ReceiptHandle": *m.ReceiptHandle}).wantOK(t)

		old := e.create(t, nil)
		e.send(t, old, "b")
		time.Sleep(100 * time.Second)
		e.send(t, old, "young")
		e.setAttributes(t, old, attrs{"MessageRetentionPeriod": "60"})
		wantBodies(t, e.receive(t, old), "young")

		dlq := e.create(t, attrs{"MessageRetentionPeriod": "100"})
		source := e.withDeadLetters(t, dlq, 1)
		e.send(t, source, "b")
		e.receiveOne(t, source)
		time.Sleep(80 * time.Second)
		e.wantNothing(t, source)
		e.wantCounts(t, dlq, counts{Visible: "1", InFlight: "0", Delayed: "0"})
		time.Sleep(21 * time.Second)
		e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		e.wantNothing(t, dlq)
	}, nil},
}
