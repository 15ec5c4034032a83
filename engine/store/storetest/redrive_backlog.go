package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

// exhaustedGroups fills a FIFO queue with n groups of one message each, more than a
// receive moves at once, which were all received three times. It returns their
// last deliveries.
func exhaustedGroups(e *env, q *engine.Queue, n int) []engine.Delivery {
	e.t.Helper()
	var messages []engine.NewMessage
	for i := range n {
		m := grouped("spent")
		m.Group = fmt.Sprint("spent", i)
		messages = append(messages, m)
	}
	e.sendAll(q, messages...)
	var last []engine.Delivery
	for range 3 {
		if last = e.receiveFor(q, n, 0); len(last) != n {
			e.t.Fatalf("received %d of %d messages", len(last), n)
		}
	}
	return last
}

// testRedriveFIFONewHeadBehindMany removes the message that holds back a group among many
// others that a receive has skipped: the next one of the group is received.
func testRedriveFIFONewHeadBehindMany(_ testing.TB, e *env) {
	const n = 250
	dead := e.fifo("dead")
	q := e.fifo("q")
	held := exhaustedGroups(e, q, n)

	e.setRedrive(q, dead.Name.Name, 1)
	e.wantReceiveRetrying(q, 10, time.Hour, "")

	m := message("good")
	m.Group = held[n-10].Group
	m.Dedup = "good"
	e.sendAll(q, m)
	e.ackAll(q, held[n-10:n-9])
	e.wantReceiveRetrying(q, 10, time.Hour, "good")
}

// testRedriveFIFORaisedLimitBehindMany raises the receive limit while many dead letters are
// pending. Messages below the new limit are received again.
func testRedriveFIFORaisedLimitBehindMany(_ testing.TB, e *env) {
	dead := e.fifo("dead")
	q := e.fifo("q")
	e.sendGrouped(q, "once")
	once := e.receiveFor(q, 1, time.Hour)
	exhaustedGroups(e, q, 250)
	e.wantChange(q, engine.RejectStale, 0, refsOf(once), ok)

	e.setRedrive(q, dead.Name.Name, 1)
	e.wantReceiveRetrying(q, 10, time.Hour, "")

	e.setRedrive(q, dead.Name.Name, 3)
	e.wantReceiveRetrying(q, 10, time.Hour, "once")
}
