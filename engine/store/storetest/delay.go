package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func delayTests() []test {
	return []test{
		{"MessageDelay", testDelayMessageDelay},
		{"QueueDelay", testDelayQueueDelay},
		{"ZeroOverridesTheQueue", testDelayZeroOverridesTheQueue},
		{"MixedInOneBatch", testDelayMixedInOneBatch},
		{"RanksBySendOrder", testDelayRanksBySendOrder},
		{"ManyDueAtOnce", testDelayManyDueAtOnce},
		{"ManyDueInReverse", testDelayManyDueInReverse},
		{"SweptOut", testDelaySweptOut},
	}
}

func testDelayMessageDelay(_ testing.TB, e *env) {
	q := e.create("q")
	e.sendLater(q, 10*time.Second, "a")
	e.wantReceive(q, "")
	e.wantCounts(q, counts{Delayed: 1})

	e.clock.Advance(10*time.Second - time.Millisecond)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{Delayed: 1})

	e.clock.Advance(time.Millisecond)
	d := e.wantReceiveOnly(q, "a")
	if d.Receives != 1 || !d.FirstReceived.Equal(e.clock.Now()) {
		e.t.Errorf("%d receives, first at %v; want 1, first at %v", d.Receives, d.FirstReceived, e.clock.Now())
	}
	if want := e.clock.Now().Add(-10 * time.Second); !d.Sent.Equal(want) {
		e.t.Errorf("sent at %v, want the time of the send %v", d.Sent, want)
	}
}

func testDelayQueueDelay(_ testing.TB, e *env) {
	q := e.create("q", withDelay(10*time.Second))
	e.send(q, "a b")
	e.sendLater(q, 5*time.Second, "c")
	e.sendLater(q, 15*time.Second, "d")
	e.wantReceive(q, "")

	e.clock.Advance(5 * time.Second)
	e.wantReceive(q, "c")

	e.clock.Advance(5 * time.Second)
	e.wantReceive(q, "a b")

	e.clock.Advance(5 * time.Second)
	e.wantReceive(q, "d")
}

func testDelayZeroOverridesTheQueue(_ testing.TB, e *env) {
	q := e.create("q", withDelay(time.Hour))
	e.sendLater(q, 0, "a")
	e.wantCounts(q, counts{Visible: 1})
	e.wantReceiveOnly(q, "a")
}

func testDelayMixedInOneBatch(_ testing.TB, e *env) {
	q := e.create("q", withDelay(20*time.Second))
	delays := map[string]time.Duration{"a": 30 * time.Second, "b": 0, "d": 10 * time.Second, "e": 0}
	var messages []engine.NewMessage
	for _, body := range []string{"a", "b", "c", "d", "e"} {
		n := message(body)
		if delay, given := delays[body]; given {
			n.Delay = &delay
		}
		messages = append(messages, n)
	}
	e.sendAll(q, messages...)
	e.wantCounts(q, counts{Visible: 2, Delayed: 3})
	for _, want := range []string{"b e", "d", "c", "a"} {
		e.wantReceiveFor(q, time.Hour, want)
		e.clock.Advance(10 * time.Second)
	}
}

func testDelayRanksBySendOrder(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	e.sendLater(q, 10*time.Second, "b")
	e.send(q, "c")
	e.sendLater(q, 5*time.Second, "d")
	e.send(q, "e")
	e.clock.Advance(10 * time.Second)
	e.send(q, "f")
	e.wantReceive(q, "a b c d e f")

	// The fresh messages behind it were taken before it came out.
	e.sendLater(q, 5*time.Second, "g")
	e.send(q, "h i j")
	e.wantReceiveOne(q, "h")
	e.clock.Advance(5 * time.Second)
	e.wantReceive(q, "g i j")
}

func testDelayManyDueAtOnce(_ testing.TB, e *env) {
	const n = 2500
	q := e.create("q")
	e.sendMany(q, n, func(int) time.Duration { return 10 * time.Second })
	e.wantCounts(q, counts{Delayed: n})
	e.clock.Advance(10 * time.Second)
	e.wantCollect(q, n)
	e.wantCounts(q, counts{InFlight: n})
	e.clock.Advance(time.Hour)
	for body, receives := range e.wantCollect(q, n) {
		if receives != 2 {
			e.t.Fatalf("message %s came back with %d receives, want 2", body, receives)
		}
	}
}

func testDelayManyDueInReverse(_ testing.TB, e *env) {
	const n = 1500
	q := e.create("q")
	e.sendMany(q, n, func(i int) time.Duration { return time.Duration(n-i) * time.Second })
	e.clock.Advance(n / 2 * time.Second)
	e.wantCounts(q, counts{Visible: n / 2, Delayed: n / 2})
	e.clock.Advance(n / 2 * time.Second)
	e.drain()
	for i := range 20 {
		e.wantReceiveOne(q, fmt.Sprint(i))
	}
	e.wantCollect(q, n-20)
}

func testDelaySweptOut(_ testing.TB, e *env) {
	q := e.create("q")
	e.sendLater(q, 10*time.Second, "a b")
	e.send(q, "c")

	e.drain()
	e.wantReceive(q, "c")

	e.clock.Advance(10 * time.Second)
	e.drain()
	e.wantCounts(q, counts{Visible: 2, InFlight: 1})
	e.drain()
	e.wantReceive(q, "a b")
}
