package storetest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

func moveTests() []test {
	return []test{
		{"AllToATarget", testMovesAllToATarget},
		{"NewIdentity", testMovesNewIdentity},
		{"OldReferences", testMovesOldReferences},
		{"EachToItsOrigin", testMovesEachToItsOrigin},
		{"OriginUnknown", testMovesOriginUnknown},
		{"OriginGone", testMovesOriginGone},
		{"OriginRecreated", testMovesOriginRecreated},
		{"TargetGone", testMovesTargetGone},
		{"TargetOfAnotherKind", testMovesTargetOfAnotherKind},
		{"OldestFirst", testMovesOldestFirst},
		{"Empty", testMovesEmpty},
		{"Expired", testMovesExpired},
		{"RetentionStartsAnew", testMovesRetentionStartsAnew},
		{"TargetsDelay", testMovesTargetsDelay},
		{"ReceivesStartAnew", testMovesReceivesStartAnew},
		{"Reports", testMovesReports},
		{"FIFO", testMovesFIFO},
		{"FIFOToItsOrigin", testMovesFIFOToItsOrigin},
		{"Released", testMovesReleased},
		{"BehindExpiredMessage", testMovesBehindExpiredMessage},
	}
}

func testMovesAllToATarget(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.sendMany(dead, 25, func(int) time.Duration { return 0 })
	e.clock.Advance(time.Second)

	task := e.moves.start(dead, target, 0)
	if task.ToMove != 25 || task.Moved != 0 || task.Failure != engine.NoFailure || task.Source != dead.Name ||
		task.Target == nil || *task.Target != target.Name || task.Rate != 0 || !task.Started.Equal(e.clock.Now()) {
		t.Errorf("StartMove = %+v; want 25 to move, none moved, no failure or rate, from %v to %v, started at %v",
			task, dead.Name, target.Name, e.clock.Now())
	}

	e.clock.Advance(time.Second)
	if r := e.moves.drain(); !r.Next.IsZero() {
		t.Errorf("with no task left the next step is announced for %v, want the zero time", r.Next)
	}
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 25)
	e.wantCounts(dead, counts{})
	e.wantCounts(target, counts{Visible: 25})
	e.wantCollect(target, 25)
	if r := e.moves.drain(); !r.Next.IsZero() {
		t.Errorf("with no task left the next step is announced for %v, want the zero time", r.Next)
	}
}

func testMovesNewIdentity(t testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	n := message("body")
	n.Sender = "me"
	n.Trace = "trace"
	n.Group = "group"
	n.Attributes = []engine.Attribute{{Name: "b", Type: "Binary", Value: []byte{0}}, {Name: "a", Type: "Number.x", Value: []byte("1")}}

	e.sendAll(q, n)
	e.wantReceiveFor(q, 0, "body")
	e.wantReceiveRetrying(q, 1, 0, "")
	e.clock.Advance(time.Minute)
	e.wantReceiveFor(dead, 0, "body")

	e.moves.start(dead, q, 0)
	e.clock.Advance(time.Minute)
	e.moves.drain()
	moved := e.clock.Now()
	e.clock.Advance(time.Minute)

	d := e.wantReceiveOnly(q, "body")
	if d.ID == n.ID || d.ID == (engine.MessageID{}) || !d.Sent.Equal(moved) || !d.FirstReceived.Equal(e.clock.Now()) ||
		d.Receives != 1 || d.Source != (engine.QueueName{}) || d.Sequence == 0 {
		t.Errorf("the moved message: %+v; want a new ID, a sequence number, no source, sent at %v, and its first receive at %v", d, moved, e.clock.Now())
	}
	if d.Sender != "me" || d.Trace != "trace" || d.Group != "group" || len(d.Attributes) != 2 ||
		d.Attributes[0].Name != "b" || string(d.Attributes[0].Value) != "\x00" || d.Attributes[1].Type != "Number.x" {
		t.Errorf("the moved message: %+v; want the sender, trace, group and attributes of %+v", d.Message, n.Message)
	}
}

func testMovesOldReferences(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a")
	held := refsOf(e.wantReceiveFor(dead, 0, "a"))

	e.moves.start(dead, target, 0)
	e.moves.drain()

	gone := int(engine.MessageGone)
	e.wantAck(dead, engine.AcceptStale, held, gone)
	e.wantChange(dead, engine.RejectStale, time.Hour, held, gone)
	e.wantAck(target, engine.AcceptStale, held, int(engine.InvalidReceipt))
	e.wantReceiveOnly(target, "a")
}

func testMovesEachToItsOrigin(_ testing.TB, e *env) {
	a, dead := e.createWithDLQ("a", "dead")
	b := e.create("b", withRedrive("dead", 1))
	other := e.create("other")
	e.deadLetter(a, "a1 a2")
	e.deadLetter(b, "b1")
	e.deadLetter(a, "a3")

	task := e.moves.start(dead, nil, 0)
	if task.Target != nil || task.ToMove != 4 {
		e.t.Errorf("StartMove = %+v, want no target and 4 to move", task)
	}

	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 4)
	e.wantReceive(a, "a1 a2 a3")
	e.wantReceive(b, "b1")
	e.wantCounts(dead, counts{})
	e.wantCounts(other, counts{})
}

func testMovesOriginUnknown(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.deadLetter(q, "a")
	e.send(dead, "b")
	e.clock.Advance(time.Second)
	e.deadLetter(q, "c")

	task := e.moves.start(dead, nil, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveFailed, engine.SourceUnknown, 1)
	e.wantReceive(q, "a")
	e.wantReceive(dead, "b c")
}

func testMovesOriginGone(_ testing.TB, e *env) {
	a, dead := e.createWithDLQ("a", "dead")
	b := e.create("b", withRedrive("dead", 1))
	e.deadLetter(a, "a1")
	e.deadLetter(b, "b1")
	e.delete(b)

	task := e.moves.start(dead, nil, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveFailed, engine.TargetGone, 1)
	e.wantReceive(a, "a1")
	e.wantReceive(dead, "b1")
}

func testMovesOriginRecreated(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.deadLetter(q, "a")
	e.delete(q)
	q = e.create("q")
	task := e.moves.start(dead, nil, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 1)
	e.wantReceive(q, "a")
}

func testMovesTargetGone(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b c d")

	task := e.moves.start(dead, target, 1)
	e.moves.stepUntil(e.clock.Now().Add(1500*time.Millisecond), func() {})
	moved := e.moves.find(dead, task).Moved
	if moved < 1 || moved > 3 {
		e.t.Fatalf("%d messages moved in a second and a half at one in a second, want 1 to 3", moved)
	}

	e.delete(target)
	e.moves.stepUntil(e.clock.Now().Add(10*time.Second), func() {})
	e.moves.want(dead, task, engine.MoveFailed, engine.TargetGone, moved)
	if got := e.receive(dead, 10); int64(len(got)) != 4-moved || !isRest(bodiesOf(got), "a b c d") {
		e.t.Errorf("received %q where %d of %q were moved, want the remaining messages", bodiesOf(got), moved, "a b c d")
	}

	e.create("target")
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveFailed, engine.TargetGone, moved)
	e.moves.start(dead, e.find(target.Name), 0)
}

func testMovesTargetOfAnotherKind(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a")
	task := e.moves.start(dead, target, 0)

	e.delete(target)
	target = e.fifo("target")
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveFailed, engine.TargetGone, 0)
	e.wantCounts(target, counts{})
	e.wantReceive(dead, "a")
}

func testMovesOldestFirst(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b c d e")
	for range 2 {
		e.wantReceiveUpTo(dead, 2, 0, "a b")
	}
	e.send(target, "x")
	e.moves.start(dead, target, 0)
	e.moves.drain()
	e.send(target, "y")
	e.wantReceive(target, "x a b c d e y")
}

func testMovesEmpty(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	task := e.moves.start(dead, target, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 0)

	e.send(dead, "a")
	e.moves.drain()
	e.wantReceive(dead, "a")

	task = e.moves.start(dead, nil, 0)
	e.purge(dead)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 0)
}

func testMovesExpired(_ testing.TB, e *env) {
	dead := e.create("dead", withRetention(time.Minute))
	target := e.create("target")
	e.send(dead, "a b")
	e.clock.Advance(30 * time.Second)
	e.send(dead, "c")
	e.clock.Advance(30 * time.Second)

	task := e.moves.start(dead, target, 0)
	if task.ToMove != 1 {
		e.t.Errorf("%d messages are to move, want 1", task.ToMove)
	}

	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 1)
	e.wantReceive(target, "c")
}

func testMovesRetentionStartsAnew(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target", withRetention(time.Minute))
	e.send(dead, "a")
	e.clock.Advance(time.Hour)

	e.moves.start(dead, target, 0)
	e.moves.drain()
	if c := e.counts(target); c.Visible != 1 || !c.Oldest.Equal(e.clock.Now()) {
		e.t.Errorf("counts of the target: %+v; want 1 visible, sent at %v", c, e.clock.Now())
	}

	e.clock.Advance(time.Minute - time.Millisecond)
	e.wantReceiveFor(target, 0, "a")

	e.clock.Advance(time.Millisecond)
	e.wantReceive(target, "")
}

func testMovesTargetsDelay(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target", withDelay(10*time.Second))
	e.send(dead, "a")

	e.moves.start(dead, target, 0)
	e.log.take()
	e.moves.drain()
	wantReport(e, target, 0, 10*time.Second)
	e.wantCounts(target, counts{Delayed: 1})

	e.clock.Advance(10 * time.Second)
	e.wantReceive(target, "a")
}

func testMovesReceivesStartAnew(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.deadLetter(q, "a b")

	for range 2 {
		e.moves.start(dead, nil, 0)
		e.moves.drain()
		for _, d := range e.wantReceiveRetrying(q, 10, 0, "a b") {
			if d.Receives != 1 {
				e.t.Errorf("%s: %d receives, want 1", d.Body, d.Receives)
			}
		}
		e.wantReceiveRetrying(q, 10, 0, "")
		e.wantCounts(dead, counts{Visible: 2})
	}

	for _, d := range e.wantReceive(dead, "a b") {
		if d.Receives != 2 || d.Source != q.Name {
			e.t.Errorf("%s: %d receives, source %v; want 2 and %v", d.Body, d.Receives, d.Source, q.Name)
		}
	}
}

func testMovesReports(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b c")
	e.moves.start(dead, target, 0)
	e.wantReceive(target, "")
	e.log.take()
	e.moves.drain()
	wantReport(e, target, 3, 0)
}

func testMovesFIFO(_ testing.TB, e *env) {
	dead := e.fifo("dead")
	target := e.fifo("target")
	n := withDedup("a1", "x")
	e.sendAll(dead, n)
	e.sendGrouped(dead, "b1 a2 b2 a3")
	sendDup(e, target, "a0", n.ID.String(), asNew) // a1 gets this deduplication ID too, but must not be dropped
	e.clock.Advance(time.Minute)

	task := e.moves.start(dead, target, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 5)

	got := e.receive(target, 10)
	if runs := groupsIn(e.t, got); runs["a"] != "a0 a1 a2 a3" || runs["b"] != "b1 b2" {
		e.t.Errorf("received %q, want the groups [a0 a1 a2 a3] and [b1 b2]", runs)
	}

	last := make(map[string]uint64)
	for _, d := range got {
		if d.Body == "a0" {
			last["a"] = d.Sequence
			continue
		}
		hasOldID := d.Dedup == n.ID.String()
		if d.ID == n.ID || hasOldID != (d.Body == "a1") || !d.Sent.Equal(e.clock.Now()) || d.Sequence <= last[d.Group] {
			e.t.Errorf("%s: id %v, deduplication id %q, sent %v, sequence %d after %d; want a new ID, the old ID for deduplication, sent now, and an increase",
				d.Body, d.ID, d.Dedup, d.Sent, d.Sequence, last[d.Group])
		}
		last[d.Group] = d.Sequence
	}

	e.wantReceive(target, "")
	sendDup(e, dead, "a9", "y", asNew)
	e.wantReceive(dead, "a9")
}

func testMovesFIFOToItsOrigin(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead", asFIFO)
	e.deadLetter(q, "a1 a2 b1 a3")
	e.sendGrouped(q, "a4")
	e.wantReceiveUpTo(q, 1, time.Minute, "a4")

	task := e.moves.start(dead, nil, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 4)
	e.wantReceiveUpTo(q, 10, time.Minute, "b1")

	e.clock.Advance(time.Minute)
	runs := groupsIn(e.t, slices.DeleteFunc(e.receiveRetrying(q, 10, time.Hour), func(d engine.Delivery) bool { return d.Group == "b" }))
	if runs["a"] != "a1 a2 a3" {
		e.t.Errorf("received %q, want the groups [a1 a2 a3]", runs)
	}
}

// isRest reports whether a list of bodies is the end of another.
func isRest(bodies, of string) bool { return strings.HasSuffix(of, bodies) }

// testMovesReleased releases messages that were in flight when a task started.
// The task goes back for them.
func testMovesReleased(_ testing.TB, e *env) {
	for _, kind := range kinds {
		q := e.createOfKind(kind, kind)
		target := e.createOfKind(kind, kind+"-target")
		e.sendAll(q, grouped("a1"), grouped("b1"))
		held := e.wantReceiveUpTo(q, 2, time.Hour, "a1 b1")
		e.sendAll(q, grouped("c1"))
		e.moves.start(q, target, 0)
		e.moves.drain()
		e.release(q, held[0].Ref)
		e.wantChange(q, engine.RejectStale, 0, refsOf(held[1:]), ok)
		e.moves.resume()
		e.wantReceiveUpTo(target, 10, time.Hour, "c1 a1 b1")

		// Many that were never received, before one that was.
		const n = 150
		var messages []engine.NewMessage
		for i := range n {
			m := grouped(fmt.Sprint("c", i))
			m.Group = fmt.Sprint(i)
			messages = append(messages, m)
		}
		e.sendAll(q, messages...)
		held = e.receiveFor(q, n, time.Hour)
		e.release(q, refsOf(held[:n-1])...)
		e.wantChange(q, engine.RejectStale, 0, refsOf(held[n-1:]), ok)

		e.moves.start(q, target, 0)
		e.moves.drain()
		e.wantCounts(q, counts{})
	}
}

// testMovesBehindExpiredMessage moves a message that is behind an expired message of
// its group.
func testMovesBehindExpiredMessage(_ testing.TB, e *env) {
	for _, kind := range kinds {
		q := e.createOfKind(kind, kind, withRetention(time.Hour))
		target := e.createOfKind(kind, kind+"-target")
		e.sendAll(q, grouped("a1"))
		e.clock.Advance(time.Minute)
		e.sendAll(q, grouped("a2"))
		e.clock.Advance(time.Hour - time.Minute)
		e.moves.start(q, target, 0)
		e.moves.drain()
		e.wantReceiveUpTo(target, 10, 0, "a2")
	}
}
