package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func unreadableFIFOTests() (all []test) {
	for _, tc := range []kindTest{
		{"GroupWaits", testUnreadableGroup},
		{"TwoKeysInAGroup", testUnreadableGroupKeys},
		{"GroupGoesOnWithoutIt", testUnreadableHeadEnds},
		{"BehindOneInFlight", testUnreadableBehind},
		{"LongerDelay", testUnreadableDelay},
		{"Attempt", testUnreadableAttempt},
	} {
		all = append(all, test{tc.name, func(t testing.TB, e *env) { tc.run(t, kindEnv{env: e, kind: asFIFO, message: grouped}) }})
	}
	return all
}

func testUnreadableGroup(_ testing.TB, e kindEnv) {
	q := e.fifo("q")
	e.sendKeyed(q, "a1:7 a2 b1 b2:7 b3 c1")
	got := e.expectWithout(q, "b1 c1", 7)
	e.sendKeyed(q, "a3 c2")
	e.ackAll(q, got)
	e.restart()
	e.expectWithout(q, "c2", 7)
	e.wantPassedBy(q, 7, 7)
	e.wantSizes(q, 5, 1, 0)
	e.expectWithout(q, "a1 a2 a3 b2 b3")
}

func testUnreadableGroupKeys(_ testing.TB, e kindEnv) {
	q := e.fifo("q")
	e.sendKeyed(q, "a1:8 a2 a3:7 a4")
	e.wantPassedBy(q, 8, 7, 8)
	e.wantPassedBy(q, 8, 8)
	got := e.expectWithout(q, "a1 a2", 7)
	e.wantPassedBy(q, 0, 7)
	e.ackAll(q, got)
	e.wantPassedBy(q, 7, 7, 8)
	e.expectWithout(q, "a3 a4", 8)
}

func testUnreadableHeadEnds(_ testing.TB, e kindEnv) {
	q := e.fifo("q", withRetention(time.Hour))
	other := e.fifo("other")
	for _, end := range []func(head engine.Delivery, sent engine.Sent){
		func(head engine.Delivery, _ engine.Sent) { e.ack(q, engine.StaleFails, []engine.Ref{head.Ref}, ok) },
		func(_ engine.Delivery, sent engine.Sent) { e.edit(q, false, edits(engine.EditRemove, nil, sent), ok) },
		func(_ engine.Delivery, sent engine.Sent) { e.edit(q, false, edits(engine.EditMove, other, sent), ok) },
		func(engine.Delivery, engine.Sent) {
			e.clock.Advance(time.Hour - time.Minute)
			e.drain()
		},
	} {
		sent := e.sendKeyed(q, "a1:7")[0]
		head := e.one(q, "a1")
		e.clock.Advance(time.Minute)
		e.sendKeyed(q, "a2 a3")
		e.wantPassedBy(q, 7, 7)
		e.log.take()
		end(head, sent)
		e.wantWoken(q)
		e.ackAll(q, e.expectWithout(q, "a2 a3", 7))
	}
}

// testUnreadableBehind: a key that comes back does not unlock a group.
func testUnreadableBehind(_ testing.TB, e kindEnv) {
	q := e.fifo("q")
	e.sendKeyed(q, "a1 a2:7 a3")
	e.expectWithout(q, "a1", 7)
	e.expectWithout(q, "")
	e.clock.Advance(time.Minute)
	e.expectWithout(q, "a1", 7)
	e.clock.Advance(time.Minute)
	e.expectWithout(q, "a1 a2 a3")
}

func testUnreadableDelay(_ testing.TB, e kindEnv) {
	q := e.fifo("q")
	e.sendKeyed(q, "a1:7 a2")
	e.wantPassedBy(q, 7, 7)
	e.setDelay(q, time.Minute)
	e.wantSizes(q, 0, 0, 2)
	e.wantPassedBy(q, 0, 7)
	e.expectWithout(q, "")
	e.clock.Advance(time.Minute)
	e.expectWithout(q, "a1 a2")
}

func testUnreadableAttempt(t testing.TB, e kindEnv) {
	q := e.fifo("q")
	e.sendKeyed(q, "a1 a2:7")
	e.attempt(q, "x", "a1 a2")
	e.sendKeyed(q, "b1")
	for _, step := range []struct {
		key  engine.KeyID
		want string
	}{{8, "a1 a2"}, {7, "b1"}, {7, "b1"}} {
		r := e.receiveOn(engine.ReceiveParams{Queue: q.ID, Max: 10, AttemptID: "x", Unreadable: []engine.KeyID{step.key}})
		if got := bodiesOf(r.Messages); got != step.want {
			t.Fatalf("the attempt without the key %d gave %q, want %q", step.key, got, step.want)
		}
	}
	e.wantSizes(q, 0, 3, 0)
}
