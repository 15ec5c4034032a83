package storetest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

func fairTests() []test {
	return []test{
		{"QuietGoFirst", testFairQuietGoFirst},
		{"NoisyFromThirtyInFlight", testFairNoisyFromThirtyInFlight},
		{"NoisyAboveOneTenth", testFairNoisyAboveOneTenth},
		{"QuietAgainWhenNotInFlight", testFairQuietAgainWhenNotInFlight},
		{"BecomesNoisyAgain", testFairBecomesNoisyAgain},
		{"WithoutAGroup", testFairWithoutAGroup},
		{"NoisyAreServed", testFairNoisyAreServed},
		{"TwoNoisyGroups", testFairTwoNoisyGroups},
		{"TimeoutZeroHoldsNothing", testFairTimeoutZeroHoldsNothing},
		{"OldestFirstWithinClass", testFairOldestFirstWithinClass},
		{"DelayedQuiet", testFairDelayedQuiet},
		{"ManyQuietGroups", testFairManyQuietGroups},
		{"GroupsComeLate", testFairGroupsComeLate},
		{"QueuesAreIndependent", testFairQueuesAreIndependent},
		{"RemovedAreForgotten", testFairRemovedAreForgotten},
		{"BehindManyExpired", testFairBehindManyExpired},
	}
}

// testFairBehindManyExpired receives a message that is behind an expired one of its
// group, when the same is true of many groups before it.
func testFairBehindManyExpired(_ testing.TB, e *env) {
	const n = 400
	q := e.create("q", withRetention(time.Hour))
	for i := range n {
		sendTo(e, q, fmt.Sprint("g", i), "old")
	}
	e.clock.Advance(time.Minute)
	sendTo(e, q, fmt.Sprint("g", n-1), "new")
	e.clock.Advance(time.Hour - time.Minute)
	e.wantReceive(q, "new")
}

// sendTo sends messages of one group, or of none, in one call.
func sendTo(e *env, q *engine.Queue, group, bodies string) {
	e.t.Helper()
	var messages []engine.NewMessage
	for _, body := range strings.Fields(bodies) {
		n := message(body)
		n.Group = group
		messages = append(messages, n)
	}
	e.sendAll(q, messages...)
}

// numbered returns n bodies, counted from zero.
func numbered(prefix string, n int) string {
	var all []string
	for i := range n {
		all = append(all, fmt.Sprint(prefix, i))
	}
	return strings.Join(all, " ")
}

// holdGroup sends messages of one group and receives them for an hour. The queue
// must have nothing else to receive.
func holdGroup(e *env, q *engine.Queue, group string, n int) []engine.Delivery {
	e.t.Helper()
	bodies := numbered("held-"+group, n)
	sendTo(e, q, group, bodies)
	return e.wantReceiveUpTo(q, n, time.Hour, bodies)
}

func testFairQuietGoFirst(_ testing.TB, e *env) {
	q := e.create("q")
	holdGroup(e, q, "a", 30)
	sendTo(e, q, "a", "a1 a2")
	e.clock.Advance(time.Second)
	sendTo(e, q, "b", "b1 b2")
	sendTo(e, q, "a", "a3")
	sendTo(e, q, "", "c1")
	e.wantReceiveUpTo(q, 1, time.Minute, "b1")
	e.wantReceiveUpTo(q, 10, time.Minute, "b2 c1 a1 a2 a3")
}

func testFairNoisyFromThirtyInFlight(_ testing.TB, e *env) {
	q := e.create("q")
	holdGroup(e, q, "a", 29)
	sendTo(e, q, "a", "a1 a2")
	sendTo(e, q, "b", "b1")
	e.wantReceiveUpTo(q, 1, time.Hour, "a1")
	e.wantReceiveUpTo(q, 1, time.Hour, "b1")
	e.wantReceiveUpTo(q, 1, time.Hour, "a2")
}

func testFairNoisyAboveOneTenth(_ testing.TB, e *env) {
	q := e.create("q")
	holdGroup(e, q, "a", 30)
	others := holdGroup(e, q, "", 270)
	sendTo(e, q, "a", "a1")
	sendTo(e, q, "b", "b1")
	e.wantReceiveUpTo(q, 10, 0, "a1 b1")

	e.wantAck(q, engine.RejectStale, refsOf(others[:1]), ok)
	e.wantReceiveUpTo(q, 10, 0, "b1 a1")

	sendTo(e, q, "", "c1")
	e.wantReceiveUpTo(q, 1, time.Hour, "b1")
	e.wantReceiveUpTo(q, 10, 0, "a1 c1")
}

func testFairQuietAgainWhenNotInFlight(_ testing.TB, e *env) {
	for name, end := range map[string]func(q *engine.Queue, held []engine.Delivery){
		"Acknowledge": func(q *engine.Queue, held []engine.Delivery) {
			e.wantAck(q, engine.RejectStale, refsOf(held[7:8]), ok)
		},
		"Release": func(q *engine.Queue, held []engine.Delivery) {
			e.release(q, held[29].Ref)
			e.wantReceiveUpTo(q, 1, time.Hour, held[29].Body)
			e.wantAck(q, engine.RejectStale, refsOf(held[:1]), ok)
		},
		"ChangeVisibility": func(q *engine.Queue, held []engine.Delivery) {
			e.wantChange(q, engine.RejectStale, 0, refsOf(held[:1]), ok)
			e.wantAck(q, engine.RejectStale, refsOf(held[:1]), ok)
		},
		"Deadline": func(q *engine.Queue, held []engine.Delivery) {
			e.wantChange(q, engine.RejectStale, time.Second, refsOf(held[:1]), ok)
			e.clock.Advance(time.Second)
			e.wantAck(q, engine.RejectStale, refsOf(held[:1]), ok)
		},
	} {
		q := e.create(name)
		held := holdGroup(e, q, "a", 30)
		sendTo(e, q, "a", "a1")
		sendTo(e, q, "b", "b1")
		e.wantReceiveUpTo(q, 10, 0, "b1 a1")

		end(q, held)
		e.wantReceiveUpTo(q, 10, 0, "a1 b1")
	}
}

func testFairBecomesNoisyAgain(_ testing.TB, e *env) {
	q := e.create("q")
	held := holdGroup(e, q, "a", 30)

	e.clock.Advance(time.Hour)
	sendTo(e, q, "b", "b1")
	e.wantCounts(q, counts{Visible: 31})
	if got := e.receiveFor(q, 40, 0); got[0].Body != held[0].Body {
		e.t.Errorf("received %q, want the order of the sends", bodiesOf(got))
	}

	e.wantChange(q, engine.AcceptStale, time.Minute, refsOf(held), slices.Repeat([]int{ok}, 30)...)
	sendTo(e, q, "a", "a1")
	sendTo(e, q, "b", "b2")
	e.wantReceiveUpTo(q, 10, 0, "b1 b2 a1")
}

func testFairWithoutAGroup(_ testing.TB, e *env) {
	q := e.create("q")
	holdGroup(e, q, "", 100)
	sendTo(e, q, "", "a1")
	sendTo(e, q, "b", "b1")
	sendTo(e, q, "", "a2")
	e.wantReceiveUpTo(q, 10, 0, "a1 b1 a2")
}

func testFairNoisyAreServed(_ testing.TB, e *env) {
	q := e.create("q")
	holdGroup(e, q, "a", 30)
	sendTo(e, q, "a", numbered("a", 50))
	for i := range 5 {
		got := e.receiveFor(q, 10, time.Hour)
		if len(got) != 10 || got[0].Body != fmt.Sprint("a", 10*i) || got[9].Body != fmt.Sprint("a", 10*i+9) {
			e.t.Fatalf("received %q, want a%d to a%d", bodiesOf(got), 10*i, 10*i+9)
		}
	}
	e.wantCounts(q, counts{InFlight: 80})
}

func testFairTwoNoisyGroups(_ testing.TB, e *env) {
	q := e.create("q")
	holdGroup(e, q, "a", 30)
	holdGroup(e, q, "b", 40)
	sendTo(e, q, "b", "b1")
	sendTo(e, q, "a", "a1")
	sendTo(e, q, "c", "c1")
	sendTo(e, q, "b", "b2")
	sendTo(e, q, "d", "d1")
	e.wantReceiveUpTo(q, 10, 0, "c1 d1 b1 a1 b2")
}

func testFairTimeoutZeroHoldsNothing(_ testing.TB, e *env) {
	q := e.create("q")
	bodies := numbered("a", 40)
	sendTo(e, q, "a", bodies)
	e.wantReceiveUpTo(q, 40, 0, bodies)
	sendTo(e, q, "b", "b1")
	e.wantReceiveUpTo(q, 41, 0, bodies+" b1")
}

func testFairOldestFirstWithinClass(_ testing.TB, e *env) {
	q := e.create("q")
	held := holdGroup(e, q, "a", 31)
	sendTo(e, q, "b", "b1")
	sendTo(e, q, "a", "a1")
	sendTo(e, q, "c", "c1")
	sendTo(e, q, "b", "b2")

	e.wantChange(q, engine.RejectStale, 0, refsOf(held[:1]), ok)
	first := held[0].Body
	e.wantReceiveUpTo(q, 2, 0, "b1 c1")
	e.wantReceiveUpTo(q, 10, 0, "b1 c1 b2 "+first+" a1")
}

func testFairDelayedQuiet(_ testing.TB, e *env) {
	q := e.create("q")
	holdGroup(e, q, "a", 30)

	delay := 10 * time.Second
	n := message("b1")
	n.Group = "b"
	n.Delay = &delay
	e.sendAll(q, n)
	sendTo(e, q, "a", "a1 a2")

	e.wantReceiveUpTo(q, 1, 0, "a1")
	e.clock.Advance(delay)
	e.wantReceiveUpTo(q, 10, 0, "b1 a1 a2")
}

func testFairManyQuietGroups(t testing.TB, e *env) {
	q := e.create("q")
	holdGroup(e, q, "a", 30)
	sendTo(e, q, "a", numbered("a", 200))
	quiet := make(map[string]bool)
	for i := range 60 {
		sendTo(e, q, fmt.Sprint("g", i), fmt.Sprintf("g%d.0 g%d.1", i, i))
	}

	for range 12 {
		for _, d := range e.receiveFor(q, 10, time.Minute) {
			if d.Group == "a" || quiet[d.Body] {
				t.Fatalf("received %s while messages of quiet groups were waiting", d.Body)
			}
			quiet[d.Body] = true
		}
	}
	if len(quiet) != 120 {
		t.Errorf("received %d messages of quiet groups, want 120", len(quiet))
	}

	e.wantReceiveUpTo(q, 2, time.Minute, "a0 a1")
}

// testFairGroupsComeLate sends messages with groups to a queue that has some without.
func testFairGroupsComeLate(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "x1 x2 x3 x4")
	e.sendLater(q, time.Minute, "x5")
	held := e.wantReceiveUpTo(q, 2, time.Second, "x1 x2")
	sendTo(e, q, "a", numbered("held", 30))
	sendTo(e, q, "a", "a1")
	e.wantReceiveUpTo(q, 32, time.Hour, "x3 x4 "+numbered("held", 30))

	sendTo(e, q, "b", "b1")
	e.send(q, "x6")

	e.wantAck(q, engine.RejectStale, refsOf(held[:1]), ok)
	e.clock.Advance(time.Second)
	e.wantReceiveUpTo(q, 10, 0, "x2 b1 x6 a1")

	e.clock.Advance(time.Minute)
	e.wantReceiveUpTo(q, 10, 0, "x2 x5 b1 x6 a1")
}

func testFairQueuesAreIndependent(_ testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	holdGroup(e, q, "a", 30)
	sendTo(e, other, "a", "a1")
	sendTo(e, other, "b", "b1")
	e.wantReceiveUpTo(other, 10, 0, "a1 b1")
}

func testFairRemovedAreForgotten(_ testing.TB, e *env) {
	for name, remove := range map[string]func(q *engine.Queue){
		"Purge":  func(q *engine.Queue) { e.purge(q) },
		"Expiry": func(*engine.Queue) { e.clock.Advance(defaults().Retention) },
	} {
		q := e.create(name)
		held := holdGroup(e, q, "a", 30)
		e.wantChange(q, engine.RejectStale, 30*24*time.Hour, refsOf(held), slices.Repeat([]int{ok}, 30)...)
		remove(q)
		sendTo(e, q, "a", "a1")
		sendTo(e, q, "b", "b1")
		e.wantReceiveUpTo(q, 10, 0, "a1 b1")
		e.drain()
		e.wantReceiveUpTo(q, 10, 0, "a1 b1")
		e.wantCounts(q, counts{Visible: 2})
	}
}
