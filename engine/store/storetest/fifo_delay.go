package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func fifoDelayTests() []test {
	return []test{
		{"QueueDelay", testFIFODelayQueueDelay},
		{"HoldsBackLaterMessages", testFIFODelayHoldsBackLaterMessages},
		{"ShorterIsRetroactive", testFIFODelayShorterIsRetroactive},
		{"LongerIsRetroactive", testFIFODelayLongerIsRetroactive},
		{"RemovingItReleasesMessages", testFIFODelayRemovingItReleasesMessages},
		{"AddingItHidesMessages", testFIFODelayAddingItHidesMessages},
		{"MessageDelayIsIgnored", testFIFODelayMessageDelayIsIgnored},
		{"NeverAfterAReceive", testFIFODelayNeverAfterAReceive},
		{"Expiry", testFIFODelayExpiry},
		{"GroupOrder", testFIFODelayGroupOrder},
		{"Swept", testFIFODelaySwept},
		{"LongerHidesOnlyNewerMessages", testFIFODelayLongerHidesOnlyNewerMessages},
	}
}

// setDelay changes the delay of a queue.
func setDelay(e *env, q *engine.Queue, delay time.Duration) {
	e.t.Helper()
	e.update(q, func(q *engine.Queue) { q.Delay = delay })
}

func testFIFODelayQueueDelay(t testing.TB, e *env) {
	q := e.fifo("q", withDelay(10*time.Second))
	e.sendGrouped(q, "a1 a2 b1")
	e.wantCounts(q, counts{Delayed: 3})
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10})
	want := e.clock.Now().Add(10 * time.Second)
	wantEqual(t, "len(Messages) of Receive during the delay", len(r.Messages), 0)
	wantEqual(t, "More of Receive during the delay", r.More, false)
	if r.NextDue.IsZero() || r.NextDue.After(want) {
		t.Errorf("NextDue of Receive during the delay = %v, want a nonzero time no later than %v", r.NextDue, want)
	}

	e.clock.Advance(10*time.Second - time.Millisecond)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{Delayed: 3})

	e.clock.Advance(time.Millisecond)
	e.wantCounts(q, counts{Visible: 3})
	for _, d := range e.wantReceive(q, "a1 a2 b1") {
		if !d.Sent.Equal(Epoch) || d.Receives != 1 {
			t.Errorf("%s: sent %v, %d receives; want %v and 1", d.Body, d.Sent, d.Receives, Epoch)
		}
	}
}

func testFIFODelayHoldsBackLaterMessages(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(10*time.Second))
	e.sendGrouped(q, "a1")
	e.clock.Advance(6 * time.Second)
	e.sendGrouped(q, "a2 b1")

	e.clock.Advance(4 * time.Second)
	e.wantReceiveUpTo(q, 10, 0, "a1")
	e.wantCounts(q, counts{Visible: 1, Delayed: 2})
	e.wantReceiveUpTo(q, 10, 3*time.Second, "a1")

	e.clock.Advance(3 * time.Second)
	e.wantReceiveUpTo(q, 10, 0, "a1")

	e.clock.Advance(3 * time.Second)
	if runs := groupsIn(e.t, e.receive(q, 10)); runs["a"] != "a1 a2" || runs["b"] != "b1" {
		e.t.Errorf("received %q, want the groups [a1 a2] and [b1]", runs)
	}
}

func testFIFODelayShorterIsRetroactive(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(time.Minute))
	e.sendGrouped(q, "a1")
	e.clock.Advance(10 * time.Second)
	e.sendGrouped(q, "a2 b1")

	setDelay(e, q, 20*time.Second)
	e.wantCounts(q, counts{Delayed: 3})

	e.clock.Advance(10*time.Second - time.Millisecond)
	e.wantReceive(q, "")

	e.clock.Advance(time.Millisecond)
	e.wantReceiveUpTo(q, 10, 0, "a1")
	e.wantCounts(q, counts{Visible: 1, Delayed: 2})

	setDelay(e, q, 5*time.Second)
	e.wantCounts(q, counts{Visible: 3})
	if runs := groupsIn(e.t, e.receive(q, 10)); runs["a"] != "a1 a2" || runs["b"] != "b1" {
		e.t.Errorf("received %q, want the groups [a1 a2] and [b1]", runs)
	}
}

func testFIFODelayLongerIsRetroactive(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(10*time.Second))
	e.sendGrouped(q, "a1")
	e.clock.Advance(5 * time.Second)

	setDelay(e, q, time.Minute)
	e.clock.Advance(5 * time.Second)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{Delayed: 1})

	e.clock.Advance(50*time.Second - time.Millisecond)
	e.wantReceive(q, "")

	e.clock.Advance(time.Millisecond)
	e.wantReceiveUpTo(q, 10, 0, "a1")
}

func testFIFODelayRemovingItReleasesMessages(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(time.Minute))
	e.sendGrouped(q, "a1 b1")
	e.wantReceive(q, "")

	setDelay(e, q, 0)
	e.wantCounts(q, counts{Visible: 2})
	e.sendGrouped(q, "a2")
	if runs := groupsIn(e.t, e.receive(q, 10)); runs["a"] != "a1 a2" || runs["b"] != "b1" {
		e.t.Errorf("received %q, want the groups [a1 a2] and [b1]", runs)
	}
}

func testFIFODelayAddingItHidesMessages(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1")
	e.clock.Advance(5 * time.Second)
	e.sendGrouped(q, "a2 b1")

	setDelay(e, q, 10*time.Second)
	e.wantCounts(q, counts{Delayed: 3})
	e.wantReceive(q, "")

	e.clock.Advance(5 * time.Second)
	e.wantCounts(q, counts{Visible: 1, Delayed: 2})
	e.wantReceiveUpTo(q, 10, 0, "a1")

	setDelay(e, q, 0)
	e.wantCounts(q, counts{Visible: 3})
}

func testFIFODelayMessageDelayIsIgnored(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(10*time.Second))
	long := time.Hour
	none := time.Duration(0)
	first := grouped("a1")
	second := grouped("b1")
	third := grouped("b2")
	first.Delay = &long
	second.Delay = &none

	e.sendAll(q, first, second, third)
	e.wantCounts(q, counts{Delayed: 3})

	e.clock.Advance(10 * time.Second)
	if runs := groupsIn(e.t, e.receive(q, 10)); runs["a"] != "a1" || runs["b"] != "b1 b2" {
		e.t.Errorf("received %q, want the groups [a1] and [b1 b2]", runs)
	}
}

// testFIFODelayNeverAfterAReceive changes the delay of a queue some of whose messages are
// held: what is held comes back at its deadline.
func testFIFODelayNeverAfterAReceive(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	e.wantReceiveUpTo(q, 1, 30*time.Second, "a1")

	setDelay(e, q, 10*time.Second)
	e.wantCounts(q, counts{InFlight: 1, Delayed: 1})

	e.clock.Advance(10 * time.Second)
	e.wantCounts(q, counts{Visible: 1, InFlight: 1})
	e.wantReceive(q, "")

	e.clock.Advance(20 * time.Second)
	e.wantReceive(q, "a1 a2")
}

func testFIFODelayExpiry(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(10*time.Second), withRetention(time.Minute))
	e.sendGrouped(q, "a1")
	e.clock.Advance(30 * time.Second)

	setDelay(e, q, 15*time.Minute)
	e.wantCounts(q, counts{Delayed: 1})

	e.clock.Advance(30 * time.Second)
	e.wantCounts(q, counts{})

	setDelay(e, q, 0)
	e.sendGrouped(q, "a2")
	e.wantReceive(q, "a2")
}

// testFIFODelayGroupOrder: a group becomes available when its head's delay is over.
func testFIFODelayGroupOrder(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(10*time.Second))
	e.sendGrouped(q, "c1")
	e.clock.Advance(time.Second)
	e.sendGrouped(q, "b1")
	e.clock.Advance(time.Second)
	e.sendGrouped(q, "a1 c2")

	e.clock.Advance(11 * time.Second)
	e.wantReceiveUpTo(q, 1, 0, "c1")
	e.wantReceiveUpTo(q, 10, 0, "b1 a1 c1 c2")
}

func testFIFODelaySwept(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(10*time.Second))
	e.sendGrouped(q, "a1 a2 b1")
	e.drain()

	e.clock.Advance(10 * time.Second)
	e.drain()
	e.wantCounts(q, counts{Visible: 3})
	e.wantReceiveUpTo(q, 2, time.Minute, "a1 a2")

	setDelay(e, q, time.Minute)
	e.drain()
	e.wantCounts(q, counts{InFlight: 2, Delayed: 1})
	e.wantReceive(q, "")

	e.clock.Advance(time.Minute)
	e.wantReceive(q, "b1 a1 a2")
}

// testFIFODelayLongerHidesOnlyNewerMessages raises the delay to what one message has waited and the
// next has not.
func testFIFODelayLongerHidesOnlyNewerMessages(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1")
	e.clock.Advance(10 * time.Second)
	e.sendGrouped(q, "b1")
	e.clock.Advance(time.Second)

	e.update(q, func(q *engine.Queue) { q.Delay = 5 * time.Second })
	e.wantCounts(q, counts{Visible: 1, Delayed: 1})
	e.wantReceiveUpTo(q, 10, time.Hour, "a1")

	e.clock.Advance(4 * time.Second)
	e.wantReceiveUpTo(q, 10, time.Hour, "b1")
}
