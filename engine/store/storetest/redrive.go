package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func redriveTests() []test {
	return []test{
		{"ExactCount", testRedriveExactCount},
		{"RecordedPolls", testRedriveRecordedPolls},
		{"SameReceiveContinues", testRedriveSameReceiveContinues},
		{"DeadLetterFields", testRedriveDeadLetterFields},
		{"RetentionContinues", testRedriveRetentionContinues},
		{"OlderThanTargetRetention", testRedriveOlderThanTargetRetention},
		{"Chain", testRedriveChain},
		{"ChainOfMany", testRedriveChainOfMany},
		{"BehindManyExpired", testRedriveBehindManyExpired},
		{"QueueIsItsOwnTarget", testRedriveQueueIsItsOwnTarget},
		{"OwnTargetWithOtherMessages", testRedriveOwnTargetWithOtherMessages},
		{"TenPoisonMessages", testRedriveTenPoisonMessages},
		{"MaxReceivesLoweredOnBacklog", testRedriveMaxReceivesLoweredOnBacklog},
		{"ReceivableBehindManyDeadLetters", testRedriveReceivableBehindManyDeadLetters},
		{"ReceivesGetThrough", testRedriveReceivesGetThrough},
		{"RanksByArrival", testRedriveRanksByArrival},
		{"TenReleasedAtOnce", testRedriveTenReleasedAtOnce},
		{"TenUnderLoad", testRedriveTenUnderLoad},
		{"HandleOfAMovedMessage", testRedriveHandleOfAMovedMessage},
		{"Reports", testRedriveReports},
		{"NeverInBoth", testRedriveNeverInBoth},
	}
}

func testRedriveExactCount(_ testing.TB, e *env) {
	for _, n := range []int{1, 2, 3, 5} {
		name := fmt.Sprint("dead", n)
		dead := e.create(name)
		q := e.create(fmt.Sprint("q", n), withRedrive(name, n), withTimeout(0))
		e.send(q, "a")

		for i := range n {
			if d := e.wantReceiveOnly(q, "a"); d.Receives != i+1 || d.Source != (engine.QueueName{}) {
				e.t.Fatalf("limit %d: receive %d says %d, source %v; want %d and no source", n, i+1, d.Receives, d.Source, i+1)
			}
			e.wantCounts(dead, counts{})
		}

		e.wantReceiveRetrying(q, 10, 0, "")
		e.wantCounts(q, counts{})
		e.wantCounts(dead, counts{Visible: 1})
		if d := e.wantReceiveOnly(dead, "a"); d.Receives != n+1 || d.Source != q.Name {
			e.t.Errorf("limit %d: the dead letter has %d receives and the source %v; want %d and %v", n, d.Receives, d.Source, n+1, q.Name)
		}
	}
}

func testRedriveRecordedPolls(_ testing.TB, e *env) {
	for _, n := range []int{2, 4, 10} {
		q, dead := e.createWithDLQ(fmt.Sprint("q", n), fmt.Sprint("dead", n))
		e.sendMany(q, n, func(int) time.Duration { return 0 })

		seen := make(map[string]int)
		for range 2 * n {
			for _, d := range e.receiveFor(q, 1, 0) {
				seen[d.Body]++
			}
		}

		e.wantCounts(q, counts{})
		e.wantCounts(dead, counts{Visible: int64(n)})
		for i := range n {
			if seen[fmt.Sprint(i)] != 1 {
				e.t.Errorf("%d messages: message %d was received %d times, want 1", n, i, seen[fmt.Sprint(i)])
			}
		}
	}
}

func testRedriveSameReceiveContinues(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.send(q, "a b")
	e.wantReceiveFor(q, 0, "a b")
	e.send(q, "c d")
	e.wantReceiveRetrying(q, 1, time.Minute, "c")
	e.wantCounts(q, counts{Visible: 1, InFlight: 1})
	e.wantCounts(dead, counts{Visible: 2})
	e.wantReceiveRetrying(q, 10, time.Minute, "d")
	e.wantReceive(dead, "a b")
}

func testRedriveDeadLetterFields(t testing.TB, e *env) {
	dead := e.create("dead", withDelay(time.Hour))
	q := e.create("q", withRedrive("dead", 2))
	n := message("body")
	n.Sender = "me"
	n.Trace = "trace"
	n.Group = "group"
	n.Dedup = "dedup"
	n.Attributes = []engine.Attribute{{Name: "b", Type: "Binary", Value: []byte{0, 1}}, {Name: "a", Type: "Number.x", Value: []byte("1")}}

	e.sendAll(q, n)
	sent := e.clock.Now()
	e.clock.Advance(time.Minute)
	first := e.wantReceiveFor(q, time.Second, "body")[0]
	e.clock.Advance(time.Minute)
	e.wantReceiveFor(q, time.Second, "body")
	e.clock.Advance(time.Minute)
	e.wantReceiveRetrying(q, 10, time.Second, "")

	e.wantCounts(dead, counts{Visible: 1})
	if c := e.counts(dead); !c.Oldest.Equal(sent) {
		t.Errorf("the oldest dead letter was sent at %v, want %v", c.Oldest, sent)
	}

	e.clock.Advance(time.Minute)
	d := e.wantReceiveOnly(dead, "body")
	if d.ID != n.ID || d.Sender != "me" || d.Trace != "trace" || d.Group != "group" || d.Dedup != "dedup" ||
		len(d.Attributes) != 2 || d.Attributes[0].Name != "b" || string(d.Attributes[0].Value) != "\x00\x01" || d.Attributes[1].Type != "Number.x" {
		t.Errorf("the dead letter is %+v, want %+v", d.Message, n.Message)
	}
	if !d.Sent.Equal(sent) || !d.FirstReceived.Equal(first.FirstReceived) || d.Receives != 3 || d.Source != q.Name || d.Sequence == 0 {
		t.Errorf("the dead letter was sent %v, first received %v, %d times, source %v, sequence %d; want %v, %v, 3, %v and a sequence number",
			d.Sent, d.FirstReceived, d.Receives, d.Source, d.Sequence, sent, first.FirstReceived, q.Name)
	}
}

func testRedriveRetentionContinues(_ testing.TB, e *env) {
	dead := e.create("dead", withRetention(time.Hour))
	q := e.create("q", withRedrive("dead", 1))
	e.send(q, "a")
	e.clock.Advance(20 * time.Minute)
	e.wantReceiveFor(q, 0, "a")
	e.wantReceiveRetrying(q, 1, 0, "")

	e.send(dead, "b")
	e.clock.Advance(20 * time.Minute)
	e.send(dead, "c")
	e.wantCounts(dead, counts{Visible: 3})

	e.clock.Advance(20*time.Minute - time.Millisecond)
	e.wantCounts(dead, counts{Visible: 3})
	e.clock.Advance(time.Millisecond)
	if c := e.countsNow(dead); c.Visible != 2 || !c.Oldest.Equal(Epoch.Add(20*time.Minute)) {
		e.t.Errorf("counts when a dead letter's retention is over: %+v; want 2 visible, the oldest sent at %v", c, Epoch.Add(20*time.Minute))
	}

	e.wantReceiveFor(dead, 0, "b c")
	e.drain()
	e.wantReceiveFor(dead, 0, "b c")
	e.clock.Advance(20 * time.Minute)
	e.wantReceiveFor(dead, 0, "c")
	e.drain()
	e.wantCounts(dead, counts{Visible: 1})
}

func testRedriveOlderThanTargetRetention(_ testing.TB, e *env) {
	dead := e.create("dead", withRetention(time.Hour))
	q := e.create("q", withRedrive("dead", 1))
	e.send(q, "a")

	e.clock.Advance(time.Hour)
	e.wantReceiveFor(q, 0, "a")
	e.wantReceiveRetrying(q, 1, 0, "")
	e.wantCounts(q, counts{})
	e.wantCounts(dead, counts{})
	e.wantReceive(dead, "")

	e.send(dead, "b")
	e.wantReceive(dead, "b")
}

func testRedriveChain(_ testing.TB, e *env) {
	last := e.create("last")
	middle := e.create("middle", withRedrive("last", 2))
	q := e.create("q", withRedrive("middle", 3))
	e.send(q, "a")
	first := e.clock.Now()

	for range 3 {
		e.wantReceiveFor(q, 0, "a")
	}

	e.wantReceiveRetrying(q, 1, 0, "")
	for i := range 2 {
		if d := e.wantReceiveFor(middle, 0, "a")[0]; d.Receives != 4+i || d.Source != q.Name {
			e.t.Errorf("in the first target: %d receives, source %v; want %d and %v", d.Receives, d.Source, 4+i, q.Name)
		}
	}

	e.wantReceiveRetrying(middle, 1, 0, "")
	for i := range 5 {
		d := e.wantReceiveFor(last, 0, "a")[0]
		wantEqual(e.t, "Receives of the message in the last target", d.Receives, 6+i)
		wantEqual(e.t, "Source of the message in the last target", d.Source, middle.Name)
		wantTime(e.t, "FirstReceived of the message in the last target", d.FirstReceived, first)
		wantTime(e.t, "Sent of the message in the last target", d.Sent, first)
	}
}

func testRedriveQueueIsItsOwnTarget(_ testing.TB, e *env) {
	q := e.create("q", withRedrive("q", 2))
	e.send(q, "a")
	id := e.wantReceiveFor(q, 0, "a")[0].ID
	e.wantReceiveFor(q, 0, "a")

	total := 2
	for range 3 {
		for range 10 {
			e.log.take()
			zero := time.Duration(0)
			r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10, Visibility: &zero})
			got := r.Messages
			if len(got) == 0 && !r.More && e.log.take()[q.ID].Ready == 0 {
				e.t.Error("an empty receive hides that the message can be received again")
			}
			e.wantCounts(q, counts{Visible: 1})
			if len(got) == 0 {
				continue
			}
			total++
			if d := got[0]; d.ID != id || d.Receives != total || d.Source != q.Name {
				e.t.Fatalf("received %+v, want %d receives and the queue itself as source", d, total)
			}
			break
		}
	}

	if total != 5 {
		e.t.Errorf("%d receives in all, want 5", total)
	}
}

func testRedriveOwnTargetWithOtherMessages(_ testing.TB, e *env) {
	q := e.create("q", withRedrive("q", 1))
	e.send(q, "a b")
	e.wantReceiveFor(q, 0, "a b")
	e.send(q, "c")
	got := e.receiveFor(q, 10, time.Hour)
	if bodiesOf(got) != "c" {
		e.t.Fatalf("received %q, want %q: what has just moved is not looked at again", bodiesOf(got), "c")
	}
	e.wantCounts(q, counts{Visible: 2, InFlight: 1})
	for _, d := range e.wantReceiveUpTo(q, 10, time.Hour, "a b") {
		if d.Receives != 2 {
			e.t.Errorf("%s: %d receives, want 2", d.Body, d.Receives)
		}
	}
}

// testRedriveTenPoisonMessages returns ten messages over their receive limit at once. They
// must not block the messages behind them.
func testRedriveTenPoisonMessages(_ testing.TB, e *env) {
	for _, limit := range []int{1, 2, 3, 4} {
		name := fmt.Sprint("dead", limit)
		dead := e.create(name)
		q := e.create(fmt.Sprint("q", limit), withRedrive(name, limit))
		e.send(q, "p0 p1 p2 p3 p4 p5 p6 p7 p8 p9")

		for range limit {
			if got := e.receiveRetrying(q, 10, time.Second); len(got) != 10 {
				e.t.Fatalf("limit %d: received %q; want 10 messages", limit, bodiesOf(got))
			}
			e.clock.Advance(time.Second)
		}

		e.send(q, "a")
		e.wantReceiveRetrying(q, 1, time.Minute, "a")
		e.send(q, "b c")
		e.wantReceiveRetrying(q, 10, time.Minute, "b c")
		e.wantReceiveRetrying(q, 10, time.Minute, "")
		e.wantCounts(q, counts{InFlight: 3})
		e.wantCounts(dead, counts{Visible: 10})
	}
}

func testRedriveMaxReceivesLoweredOnBacklog(t testing.TB, e *env) {
	const n = 2000
	dead := e.create("dead")
	for _, returns := range []int{1, 3} {
		q := e.create(fmt.Sprint("q", returns), withRedrive("dead", 10), withTimeout(time.Second))
		e.sendMany(q, n, func(int) time.Duration { return 0 })
		for range returns {
			for left := n; left > 0; {
				got := e.receive(q, 100)
				if len(got) == 0 {
					t.Fatalf("received nothing, want %d more messages", left)
				}
				left -= len(got)
			}
			e.clock.Advance(time.Second)
		}

		e.setRedrive(q, "dead", 1)
		e.send(q, "fresh")
		e.wantReceiveRetrying(q, 1, time.Hour, "fresh")
		e.wantReceiveRetrying(q, 10, time.Hour, "")
		e.drain()

		e.wantCounts(q, counts{InFlight: 1})
		e.wantCounts(dead, counts{Visible: n})
		for body, receives := range e.wantCollectBy(dead, n, 100) {
			if receives != returns+1 {
				t.Fatalf("message %s has %d receives, want %d", body, receives, returns+1)
			}
		}
		e.purge(dead)
	}
}

func testRedriveHandleOfAMovedMessage(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.send(q, "a b")
	held := e.wantReceiveFor(q, 0, "a b")
	e.wantReceiveRetrying(q, 10, 0, "")

	gone := int(engine.MessageGone)
	invalid := int(engine.InvalidReceipt)
	for _, rule := range []engine.StaleRule{engine.RejectStale, engine.AcceptStale} {
		e.wantAck(q, rule, refsOf(held), gone, gone)
		e.wantChange(q, rule, time.Hour, refsOf(held), gone, gone)
		e.wantChange(q, rule, 0, refsOf(held), gone, gone)
		e.wantAck(dead, rule, refsOf(held), invalid, invalid)
		e.wantChange(dead, rule, time.Hour, refsOf(held), invalid, invalid)
	}
	e.release(q, refsOf(held)...)
	e.release(dead, refsOf(held)...)

	e.wantCounts(dead, counts{Visible: 2})
	e.wantAck(dead, engine.RejectStale, refsOf(e.wantReceive(dead, "a b")), ok, ok)
	e.wantCounts(dead, counts{})
}

func testRedriveReports(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.send(q, "a b c")
	e.wantReceiveFor(q, 0, "a b c")
	e.wantReceive(dead, "")
	e.log.take()
	e.wantReceiveRetrying(q, 10, 0, "")
	wantReport(e, dead, 3, 0)
}

func testRedriveNeverInBoth(t testing.TB, e *env) {
	const n = 60
	q, dead := e.createWithDLQ("q", "dead")
	e.sendMany(q, n, func(int) time.Duration { return 0 })
	e.wantCollect(q, n)
	e.clock.Advance(time.Hour)
	e.sendMany(q, n, func(int) time.Duration { return 0 })
	for range 2 * n {
		e.receiveFor(q, 1, time.Hour)
		a := e.counts(q)
		b := e.counts(dead)
		if total := a.Visible + a.InFlight + b.Visible; total != 2*n {
			t.Fatalf("%d messages in both queues, want %d: %+v, %+v", total, 2*n, a, b)
		}
	}
	e.wantCounts(q, counts{InFlight: n})
	e.wantCollect(dead, n)
}
