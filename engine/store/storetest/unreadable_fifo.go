package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func unreadableFIFOTests() (all []test) {
	for _, tc := range []kindTest{
		{"GroupWaits", testUnreadableFIFOGroupWaits},
		{"TwoKeysInAGroup", testUnreadableFIFOTwoKeysInAGroup},
		{"GroupContinuesAfterHeadLeaves", testUnreadableFIFOGroupContinuesAfterHeadLeaves},
		{"BehindOneInFlight", testUnreadableFIFOBehindOneInFlight},
		{"LongerDelay", testUnreadableFIFOLongerDelay},
		{"Attempt", testUnreadableFIFOAttempt},
	} {
		all = append(all, test{tc.name, func(t testing.TB, e *env) { tc.run(t, kindEnv{env: e, kind: asFIFO, message: grouped}) }})
	}
	return all
}

func testUnreadableFIFOGroupWaits(_ testing.TB, e kindEnv) {
	q := e.fifo("q")
	e.sendKeyed(q, "a1:7 a2 b1 b2:7 b3 c1")
	got := wantReceiveWithout(e.env, q, "b1 c1", 7)

	e.sendKeyed(q, "a3 c2")
	e.ackAll(q, got)
	e.restart()

	wantReceiveWithout(e.env, q, "c2", 7)
	wantBlockingKey(e.env, q, 7, 7)
	e.wantCounts(q, counts{Visible: 5, InFlight: 1})
	wantReceiveWithout(e.env, q, "a1 a2 a3 b2 b3")
}

func testUnreadableFIFOTwoKeysInAGroup(_ testing.TB, e kindEnv) {
	q := e.fifo("q")
	e.sendKeyed(q, "a1:8 a2 a3:7 a4")
	wantBlockingKey(e.env, q, 8, 7, 8)
	wantBlockingKey(e.env, q, 8, 8)
	got := wantReceiveWithout(e.env, q, "a1 a2", 7)
	wantBlockingKey(e.env, q, 0, 7)
	e.ackAll(q, got)
	wantBlockingKey(e.env, q, 7, 7, 8)
	wantReceiveWithout(e.env, q, "a3 a4", 8)
}

func testUnreadableFIFOGroupContinuesAfterHeadLeaves(_ testing.TB, e kindEnv) {
	q := e.fifo("q", withRetention(time.Hour))
	other := e.fifo("other")
	for _, end := range []func(head engine.Delivery, sent engine.Sent){
		func(head engine.Delivery, _ engine.Sent) {
			e.wantAck(q, engine.RejectStale, []engine.Ref{head.Ref}, ok)
		},
		func(_ engine.Delivery, sent engine.Sent) {
			wantEdits(e.env, q, false, edits(engine.EditRemove, nil, sent), ok)
		},
		func(_ engine.Delivery, sent engine.Sent) {
			wantEdits(e.env, q, false, edits(engine.EditMove, other, sent), ok)
		},
		func(engine.Delivery, engine.Sent) {
			e.clock.Advance(time.Hour - time.Minute)
			e.drain()
		},
	} {
		sent := e.sendKeyed(q, "a1:7")[0]
		head := e.wantReceiveOnly(q, "a1")
		e.clock.Advance(time.Minute)
		e.sendKeyed(q, "a2 a3")
		wantBlockingKey(e.env, q, 7, 7)

		e.log.take()
		end(head, sent)
		wantWoken(e.env, q)
		e.ackAll(q, wantReceiveWithout(e.env, q, "a2 a3", 7))
	}
}

// testUnreadableFIFOBehindOneInFlight: a key that comes back does not unlock a group.
func testUnreadableFIFOBehindOneInFlight(_ testing.TB, e kindEnv) {
	q := e.fifo("q")
	e.sendKeyed(q, "a1 a2:7 a3")
	wantReceiveWithout(e.env, q, "a1", 7)
	wantReceiveWithout(e.env, q, "")
	e.clock.Advance(time.Minute)
	wantReceiveWithout(e.env, q, "a1", 7)
	e.clock.Advance(time.Minute)
	wantReceiveWithout(e.env, q, "a1 a2 a3")
}

func testUnreadableFIFOLongerDelay(_ testing.TB, e kindEnv) {
	q := e.fifo("q")
	e.sendKeyed(q, "a1:7 a2")
	wantBlockingKey(e.env, q, 7, 7)
	setDelay(e.env, q, time.Minute)
	e.wantCounts(q, counts{Delayed: 2})
	wantBlockingKey(e.env, q, 0, 7)
	wantReceiveWithout(e.env, q, "")
	e.clock.Advance(time.Minute)
	wantReceiveWithout(e.env, q, "a1 a2")
}

func testUnreadableFIFOAttempt(t testing.TB, e kindEnv) {
	q := e.fifo("q")
	e.sendKeyed(q, "a1 a2:7")
	wantAttempt(e.env, q, "x", "a1 a2")
	e.sendKeyed(q, "b1")
	for _, step := range []struct {
		key  engine.KeyID
		want string
	}{{8, "a1 a2"}, {7, "b1"}, {7, "b1"}} {
		r := receiveOn(e.env, engine.ReceiveParams{Queue: q.ID, Max: 10, AttemptID: "x", Unreadable: []engine.KeyID{step.key}})
		if got := bodiesOf(r.Messages); got != step.want {
			t.Fatalf("the attempt without the key %d gave %q, want %q", step.key, got, step.want)
		}
	}
	e.wantCounts(q, counts{InFlight: 3})
}
