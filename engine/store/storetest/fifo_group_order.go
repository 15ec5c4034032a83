package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func testFIFORecordedTimeoutZero(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 b1 b2 c1 a2")
	e.wantReceiveUpTo(q, 3, 0, "a1 a2 b1")
	e.wantReceiveUpTo(q, 10, 0, "c1 a1 a2 b1 b2")
}

func testFIFORecordedFreedHead(_ testing.TB, e *env) {
	for name, free := range map[string]func(q *engine.Queue, d engine.Delivery){
		"ByChange": func(q *engine.Queue, d engine.Delivery) {
			e.wantChange(q, engine.RejectStale, 0, []engine.Ref{d.Ref}, ok)
		},
		"ByDeadline": func(q *engine.Queue, d engine.Delivery) {
			e.wantChange(q, engine.RejectStale, time.Second, []engine.Ref{d.Ref}, ok)
			e.clock.Advance(time.Second)
		},
	} {
		q := e.fifo(name)
		e.sendGrouped(q, "a1 a2 b1")
		got := e.wantReceiveUpTo(q, 2, time.Minute, "a1 a2")
		free(q, got[0])
		e.wantReceiveUpTo(q, 3, time.Minute, "b1 a1")
	}
}

func testFIFORecordedTimedOut(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 a4 b1 c1")
	e.wantReceiveUpTo(q, 2, time.Second, "a1 a2")
	e.wantReceiveUpTo(q, 1, time.Second, "b1")
	e.clock.Advance(time.Second)
	e.wantReceiveUpTo(q, 10, time.Minute, "c1 a1 a2 a3 a4 b1", "c1 b1 a1 a2 a3 a4")
}

func testFIFORecordedDeleted(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 a4 b1 b2 c1")
	got := e.wantReceiveUpTo(q, 2, time.Minute, "a1 a2")
	e.wantAck(q, engine.RejectStale, refsOf(got), ok, ok)
	e.wantReceiveUpTo(q, 10, time.Minute, "b1 b2 a3 a4 c1", "b1 b2 c1 a3 a4")
}

func testFIFOServedGroupMovesToEnd(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 b1 c1 c2")
	for range 3 {
		e.wantReceiveUpTo(q, 1, 0, "a1")
		e.wantReceiveUpTo(q, 1, 0, "b1")
		e.wantReceiveUpTo(q, 1, 0, "c1")
	}
	e.wantReceiveUpTo(q, 2, 0, "a1 a2")
	e.wantReceiveUpTo(q, 10, 0, "b1 c1 c2 a1 a2 a3")
	held := e.wantReceiveUpTo(q, 1, time.Minute, "b1")
	e.wantAck(q, engine.RejectStale, refsOf(held), ok)
	e.wantReceiveUpTo(q, 10, 0, "c1 c2 a1 a2 a3")
}

func testFIFONewGroupsJoinTheEnd(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "c1")
	e.sendGrouped(q, "b1")
	e.sendGrouped(q, "a1 d1")
	e.wantReceiveUpTo(q, 1, 0, "c1")
	e.sendGrouped(q, "e1")
	e.wantReceiveUpTo(q, 10, time.Minute, "b1 a1 d1 c1 e1")
}

func testFIFONewMessagesKeepThePlace(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 b1")
	e.clock.Advance(time.Second)
	e.sendGrouped(q, "a2 c1 b2")
	e.wantReceiveUpTo(q, 1, time.Minute, "a1")
	e.sendGrouped(q, "a3 b3")
	e.wantReceiveUpTo(q, 10, time.Minute, "b1 b2 b3 c1")
}

// testFIFOGroupOrderByAvailability checks that groups are served in the order in which they became
// available, regardless of their age.
func testFIFOGroupOrderByAvailability(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 b1 b2 c1 c2 d1")
	held := make(map[string]engine.Ref)
	for _, body := range []string{"a1", "b1", "c1"} {
		held[body] = e.wantReceiveUpTo(q, 1, time.Hour, body)[0].Ref
	}
	e.wantAck(q, engine.RejectStale, []engine.Ref{held["c1"]}, ok)
	e.wantChange(q, engine.RejectStale, 0, []engine.Ref{held["a1"]}, ok)
	e.sendGrouped(q, "e1")
	e.wantAck(q, engine.RejectStale, []engine.Ref{held["b1"]}, ok)
	e.wantReceiveUpTo(q, 10, time.Hour, "d1 c2 a1 a2 e1 b2")
}

// testFIFOGroupOrderByDeadline lets deadlines pass unobserved: groups that became
// available later stay behind.
func testFIFOGroupOrderByDeadline(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 b1 c1")
	e.wantReceiveUpTo(q, 1, 30*time.Second, "a1")
	e.wantReceiveUpTo(q, 1, 10*time.Second, "b1")
	e.wantReceiveUpTo(q, 1, 20*time.Second, "c1")

	e.clock.Advance(15 * time.Second)
	e.sendGrouped(q, "d1")
	e.clock.Advance(10 * time.Second)
	e.sendGrouped(q, "e1")
	e.clock.Advance(10 * time.Second)
	e.sendGrouped(q, "f1")

	e.wantReceiveUpTo(q, 10, time.Minute, "b1 d1 c1 e1 a1 f1")
}

// testFIFOExpiredGroupBeginsAnew checks that a fully expired group that gets a new message is served after the
// existing groups.
func testFIFOExpiredGroupBeginsAnew(_ testing.TB, e *env) {
	const n = 200
	q := e.fifo("q", withRetention(time.Hour))
	var messages []engine.NewMessage
	for i := range n {
		m := grouped("old")
		m.Group = fmt.Sprint("g", i)
		messages = append(messages, m)
	}
	e.sendAll(q, messages...)

	e.clock.Advance(time.Minute)
	e.sendGrouped(q, "a1")
	e.clock.Advance(time.Hour - time.Minute)

	m := grouped("new")
	m.Group = fmt.Sprint("g", n-1)
	e.sendAll(q, m)
	e.wantReceiveRetrying(q, 10, time.Minute, "a1 new")
}
