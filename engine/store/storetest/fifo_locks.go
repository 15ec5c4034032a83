package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func fifoLockTests() []test {
	return []test{
		{"HeldHeadLocksTheRest", testFIFOLocksHeldHeadLocksTheRest},
		{"NewMessagesDoNotUnlock", testFIFOLocksNewMessagesDoNotUnlock},
		{"DeleteOfSome", testFIFOLocksDeleteOfSome},
		{"DeleteOfTheMiddle", testFIFOLocksDeleteOfTheMiddle},
		{"DeadlineOfTheFirst", testFIFOLocksDeadlineOfTheFirst},
		{"DeadlineOfTheSecond", testFIFOLocksDeadlineOfTheSecond},
		{"ChangeToZero", testFIFOLocksChangeToZero},
		{"Extension", testFIFOLocksExtension},
		{"HiddenAgain", testFIFOLocksHiddenAgain},
		{"ExpiredHead", testFIFOLocksExpiredHead},
		{"ExpiredHeadSwept", testFIFOLocksExpiredHeadSwept},
		{"ExpiredDeepGroup", testFIFOLocksExpiredDeepGroup},
		{"ExpiredManyGroups", testFIFOLocksExpiredManyGroups},
		{"Purge", testFIFOLocksPurge},
		{"Release", testFIFOLocksRelease},
		{"ReleaseOfSome", testFIFOLocksReleaseOfSome},
		{"RejectExpired", testFIFOLocksRejectExpired},
		{"LateDelete", testFIFOLocksLateDelete},
		{"OldReferences", testFIFOLocksOldReferences},
		{"Recreated", testFIFOLocksRecreated},
		{"ManyDeadlinesAtOnce", testFIFOLocksManyDeadlinesAtOnce},
	}
}

func testFIFOLocksHeldHeadLocksTheRest(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 b1")
	d := e.wantReceiveUpTo(q, 1, 30*time.Second, "a1")[0]
	e.wantReceiveUpTo(q, 10, 30*time.Second, "b1")
	e.wantReceive(q, "")
	e.clock.Advance(30*time.Second - time.Millisecond)
	e.wantReceive(q, "")
	e.wantAck(q, engine.RejectStale, []engine.Ref{d.Ref}, ok)
	e.wantReceive(q, "a2 a3")
}

func testFIFOLocksNewMessagesDoNotUnlock(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1")
	e.wantReceive(q, "a1")
	e.sendGrouped(q, "a2 a3")
	e.drain()
	e.wantReceive(q, "")
	e.clock.Advance(30 * time.Second)
	e.wantReceive(q, "a1 a2 a3")
}

func testFIFOLocksDeleteOfSome(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 a4")
	got := e.wantReceiveUpTo(q, 3, time.Minute, "a1 a2 a3")
	e.wantAck(q, engine.RejectStale, refsOf(got[:1]), ok)
	e.wantReceive(q, "")
	e.wantAck(q, engine.RejectStale, refsOf(got[2:]), ok)
	e.wantReceive(q, "")
	e.wantAck(q, engine.RejectStale, refsOf(got[1:2]), ok)
	e.wantReceive(q, "a4")
}

func testFIFOLocksDeleteOfTheMiddle(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 a4 a5")
	got := e.wantReceiveUpTo(q, 3, time.Minute, "a1 a2 a3")
	e.wantAck(q, engine.RejectStale, refsOf(got[1:2]), ok)
	e.wantChange(q, engine.RejectStale, 0, refsOf(got[:1]), ok)
	again := e.wantReceiveUpTo(q, 10, 0, "a1")
	e.wantChange(q, engine.RejectStale, 0, refsOf(got[2:]), ok)
	e.wantAck(q, engine.RejectStale, refsOf(again), ok)
	e.wantReceive(q, "a3 a4 a5")
}

func testFIFOLocksDeadlineOfTheFirst(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3")
	got := e.wantReceiveUpTo(q, 2, 10*time.Second, "a1 a2")
	e.wantChange(q, engine.RejectStale, time.Minute, refsOf(got[1:]), ok)

	e.clock.Advance(10*time.Second - time.Millisecond)
	e.wantReceive(q, "")

	e.clock.Advance(time.Millisecond)
	e.wantReceiveUpTo(q, 10, 0, "a1")

	e.clock.Advance(50 * time.Second)
	e.wantReceive(q, "a1 a2 a3")
}

func testFIFOLocksDeadlineOfTheSecond(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3")
	got := e.wantReceiveUpTo(q, 2, 10*time.Second, "a1 a2")
	e.wantChange(q, engine.RejectStale, time.Minute, refsOf(got[:1]), ok)
	e.clock.Advance(10 * time.Second)
	e.wantCounts(q, counts{Visible: 2, InFlight: 1})
	e.wantReceive(q, "")
	e.wantAck(q, engine.RejectStale, refsOf(got[:1]), ok)
	e.wantReceive(q, "a2 a3")
}

func testFIFOLocksChangeToZero(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3")
	got := e.wantReceiveUpTo(q, 2, time.Minute, "a1 a2")

	e.wantChange(q, engine.RejectStale, 0, refsOf(got[1:]), ok)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{Visible: 2, InFlight: 1})

	e.wantChange(q, engine.RejectStale, time.Minute, refsOf(got[1:]), ok)
	e.wantChange(q, engine.RejectStale, 0, refsOf(got[:1]), ok)
	e.wantReceiveUpTo(q, 10, time.Minute, "a1")

	e.wantChange(q, engine.RejectStale, 0, refsOf(got[1:]), ok)
	e.wantReceive(q, "")

	e.clock.Advance(time.Minute)
	e.wantReceive(q, "a1 a2 a3")
}

func testFIFOLocksExtension(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 a4")
	got := e.wantReceiveUpTo(q, 4, 10*time.Second, "a1 a2 a3 a4")

	e.wantChange(q, engine.RejectStale, time.Minute, refsOf(got[2:3]), ok)
	e.clock.Advance(10 * time.Second)
	e.wantCounts(q, counts{Visible: 3, InFlight: 1})
	got = e.wantReceiveUpTo(q, 10, time.Hour, "a1 a2")

	e.wantAck(q, engine.RejectStale, refsOf(got), ok, ok)
	e.wantReceive(q, "")

	e.clock.Advance(50 * time.Second)
	e.wantReceive(q, "a3 a4")
}

func testFIFOLocksHiddenAgain(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	d := e.wantReceiveUpTo(q, 1, time.Second, "a1")[0]
	e.clock.Advance(time.Second)
	e.wantCounts(q, counts{Visible: 2})

	e.wantChange(q, engine.RejectStale, 10*time.Second, []engine.Ref{d.Ref}, ok)
	e.wantReceive(q, "")

	e.clock.Advance(10*time.Second - time.Millisecond)
	e.wantReceive(q, "")

	e.clock.Advance(time.Millisecond)
	e.wantReceive(q, "a1 a2")
}

func testFIFOLocksExpiredHead(_ testing.TB, e *env) {
	q := e.fifo("q", withRetention(time.Minute))
	e.sendGrouped(q, "a1 a2")
	e.clock.Advance(30 * time.Second)
	e.sendGrouped(q, "a3")
	got := e.wantReceiveUpTo(q, 2, time.Hour, "a1 a2")

	e.clock.Advance(30*time.Second - time.Millisecond)
	e.wantReceive(q, "")

	e.clock.Advance(time.Millisecond)
	e.wantReceiveFor(q, time.Hour, "a3")
	gone := int(engine.MessageGone)
	e.wantAck(q, engine.RejectStale, refsOf(got), gone, gone)
	e.wantCounts(q, counts{InFlight: 1})
}

func testFIFOLocksExpiredHeadSwept(_ testing.TB, e *env) {
	q := e.fifo("q", withRetention(time.Minute))
	e.sendGrouped(q, "a1 b1")
	e.clock.Advance(30 * time.Second)
	e.wantReceiveUpTo(q, 2, time.Hour, "a1 b1")
	e.sendGrouped(q, "a2 b2 b3")
	e.clock.Advance(30 * time.Second)
	e.drain()
	e.wantCounts(q, counts{Visible: 3})
	if runs := groupsIn(e.t, e.receive(q, 10)); runs["a"] != "a2" || runs["b"] != "b2 b3" {
		e.t.Errorf("received %q, want the groups [a2] and [b2 b3]", runs)
	}
}

// testFIFOLocksExpiredDeepGroup: more messages of a group have expired than one step of
// background work may remove.
func testFIFOLocksExpiredDeepGroup(_ testing.TB, e *env) {
	const n = 1500
	q := e.fifo("q", withRetention(time.Minute))
	for range n / 100 {
		var messages []engine.NewMessage
		for range 100 {
			messages = append(messages, grouped("a1"))
		}
		e.sendAll(q, messages...)
	}
	e.receiveFor(q, 10, time.Hour)

	e.clock.Advance(30 * time.Second)
	e.sendGrouped(q, "a2 b1")
	e.clock.Advance(30 * time.Second)

	runs := groupsIn(e.t, e.receiveFor(q, 10, 0))
	if runs["a"] != "a2" || runs["b"] != "b1" {
		e.t.Errorf("received %q when all but the last of a group were over, want the groups [a2] and [b1]", runs)
	}
	e.wantCounts(q, counts{Visible: 2})
}

func testFIFOLocksExpiredManyGroups(_ testing.TB, e *env) {
	const n = 300
	q := e.fifo("q", withRetention(time.Minute))
	push := func(number string) {
		var messages []engine.NewMessage
		for i := range n {
			messages = append(messages, grouped(string(rune('A'+i/100))+string(rune('a'+i%100))+number))
		}
		e.sendAll(q, messages...)
	}

	push("1")
	e.wantCollectBy(q, n, 100)
	e.clock.Advance(30 * time.Second)
	push("2")
	e.wantReceive(q, "")

	e.clock.Advance(30 * time.Second)
	for body := range e.wantCollectBy(q, n, 100) {
		if body[len(body)-1] != '2' {
			e.t.Fatalf("received %s, whose retention is over", body)
		}
	}
	e.wantCounts(q, counts{InFlight: n})
}

func testFIFOLocksPurge(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 b1 b2")
	held := e.wantReceiveUpTo(q, 1, time.Hour, "a1")

	e.purge(q)
	e.wantReceive(q, "")

	e.sendGrouped(q, "a3 b3 a4")
	e.wantReceiveUpTo(q, 1, time.Hour, "a3")
	e.wantReceiveUpTo(q, 10, time.Hour, "b3")

	e.wantAck(q, engine.RejectStale, refsOf(held), int(engine.MessageGone))
	e.wantReceive(q, "")
	e.wantCounts(q, counts{Visible: 1, InFlight: 2})

	e.drain()
	e.clock.Advance(time.Hour)
	if runs := groupsIn(e.t, e.receive(q, 10)); runs["a"] != "a3 a4" || runs["b"] != "b3" {
		e.t.Errorf("received %q, want the groups [a3 a4] and [b3]", runs)
	}
}

func testFIFOLocksRelease(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3")
	got := e.wantReceiveUpTo(q, 2, time.Minute, "a1 a2")
	e.release(q, got[0].Ref, got[1].Ref)
	e.wantCounts(q, counts{Visible: 3})
	for _, d := range e.wantReceive(q, "a1 a2 a3") {
		if d.Receives != 1 || !d.FirstReceived.Equal(e.clock.Now()) {
			e.t.Errorf("%s: %d receives, first at %v; want 1, now", d.Body, d.Receives, d.FirstReceived)
		}
	}
}

func testFIFOLocksReleaseOfSome(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 a4")
	got := e.wantReceiveUpTo(q, 3, time.Minute, "a1 a2 a3")

	e.release(q, got[2].Ref)
	e.wantReceive(q, "")

	e.release(q, got[0].Ref)
	e.wantReceiveUpTo(q, 10, 0, "a1")
	e.wantCounts(q, counts{Visible: 3, InFlight: 1})

	e.wantAck(q, engine.RejectStale, refsOf(got[1:2]), ok)
	e.wantReceive(q, "a1 a3 a4")
}

func testFIFOLocksRejectExpired(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	d := e.wantReceiveUpTo(q, 1, time.Second, "a1")[0]
	late := engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{d.Ref}, RejectExpired: true}

	e.clock.Advance(time.Second)
	e.wantAckWith(late, int(engine.ExpiredReceipt))
	e.wantChangeWith(engine.ChangeVisibilityParams{
		Queue:         q.ID,
		Changes:       []engine.Change{{Ref: d.Ref, Timeout: time.Hour}},
		RejectExpired: true,
	}, int(engine.ExpiredReceipt))
	e.wantCounts(q, counts{Visible: 2})

	again := e.wantReceiveUpTo(q, 10, time.Minute, "a1 a2")
	e.wantChange(q, engine.RejectStale, 2*time.Minute, refsOf(again), ok, ok)
	e.clock.Advance(2*time.Minute - time.Millisecond)
	e.wantAckWith(engine.AcknowledgeParams{Queue: q.ID, Refs: refsOf(again[:1]), RejectExpired: true}, ok)
	e.clock.Advance(time.Millisecond)
	e.wantAckWith(engine.AcknowledgeParams{Queue: q.ID, Refs: refsOf(again[1:]), RejectExpired: true}, int(engine.ExpiredReceipt))
	e.wantReceive(q, "a2")
}

func testFIFOLocksLateDelete(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3")
	got := e.wantReceiveUpTo(q, 2, time.Second, "a1 a2")

	e.clock.Advance(time.Second)
	e.wantAck(q, engine.RejectStale, refsOf(got[:1]), ok)
	e.wantReceiveUpTo(q, 1, time.Second, "a2")
	e.wantAck(q, engine.RejectStale, refsOf(got[1:]), int(engine.StaleReceipt))
	e.wantReceive(q, "")

	e.clock.Advance(time.Second)
	e.wantReceive(q, "a2 a3")
}

func testFIFOLocksOldReferences(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	old := refsOf(e.wantReceiveUpTo(q, 1, 0, "a1"))
	held := e.wantReceiveUpTo(q, 1, time.Minute, "a1")

	e.wantAck(q, engine.RejectStale, old, int(engine.StaleReceipt))
	e.wantChange(q, engine.RejectStale, 0, old, int(engine.StaleReceipt))
	e.release(q, old...)
	e.wantReceive(q, "")

	e.wantChange(q, engine.AcceptStale, 0, old, ok)
	e.wantReceiveUpTo(q, 10, 0, "a1 a2")
	e.wantAck(q, engine.AcceptStale, refsOf(held), ok)
	e.wantReceive(q, "a2")
}

func testFIFOLocksRecreated(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	e.wantReceiveUpTo(q, 1, time.Hour, "a1")

	e.delete(q)
	q = e.fifo("q")
	e.wantReceive(q, "")
	e.sendGrouped(q, "a3")
	e.wantReceive(q, "a3")

	e.clock.Advance(time.Hour)
	e.drain()
	e.wantReceive(q, "a3")
}

// testFIFOLocksManyDeadlinesAtOnce frees more groups at one instant than one step of background
// work may touch.
func testFIFOLocksManyDeadlinesAtOnce(_ testing.TB, e *env) {
	const n = 600
	q := e.fifo("q")
	for i := 0; i < n; i += 50 {
		var messages []engine.NewMessage
		for j := range 50 {
			k := string(rune('A'+(i+j)/100)) + string(rune('a'+(i+j)%100))
			messages = append(messages, grouped(k+"1"), grouped(k+"2"))
		}
		e.sendAll(q, messages...)
	}

	seen := e.wantCollectBy(q, 2*n, 250)
	e.wantCounts(q, counts{InFlight: 2 * n})

	e.clock.Advance(time.Hour)
	for body, receives := range e.wantCollectBy(q, 2*n, 250) {
		if receives != 2 || seen[body] != 1 {
			e.t.Fatalf("message %s has %d receives, and had %d before; want 2 and 1", body, receives, seen[body])
		}
	}
}
