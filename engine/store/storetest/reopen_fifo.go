package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func reopenFIFOTests() []test {
	return []test{
		{"OrderAndLocks", testReopenFIFOOrderAndLocks},
		{"GroupOrder", testReopenFIFOGroupOrder},
		{"GroupOrderByDeadline", testReopenFIFOGroupOrderByDeadline},
		{"Delay", testReopenFIFODelay},
		{"Dedup", testReopenFIFODedup},
		{"DedupPurged", testReopenFIFODedupPurged},
		{"Attempts", testReopenFIFOAttempts},
		{"AttemptsEnded", testReopenFIFOAttemptsEnded},
		{"Redrive", testReopenFIFORedrive},
		{"RedriveFIFO", testReopenFIFORedriveFIFO},
		{"Sources", testReopenFIFOSources},
		{"MoveResumes", testReopenFIFOMoveResumes},
		{"MoveAtARate", testReopenFIFOMoveAtARate},
		{"MoveCancelled", testReopenFIFOMoveCancelled},
		{"MovesListed", testReopenFIFOMovesListed},
		{"Fair", testReopenFIFOFair},
	}
}

func testReopenFIFOOrderAndLocks(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 b1 b2")
	got := e.wantReceiveUpTo(q, 2, time.Minute, "a1 a2")
	e.wantReceiveUpTo(q, 1, 10*time.Second, "b1")

	e.reopen()
	e.wantReceive(q, "")
	e.wantCounts(q, counts{Visible: 2, InFlight: 3})
	e.sendGrouped(q, "a4")
	e.wantAck(q, engine.RejectStale, refsOf(got[:1]), ok)

	e.reopen()
	e.wantReceive(q, "")
	e.wantAck(q, engine.RejectStale, refsOf(got[1:]), ok)

	e.close()
	e.clock.Advance(10 * time.Second)
	e.open()
	runs := groupsIn(e.t, e.receive(q, 10))
	if runs["a"] != "a3 a4" || runs["b"] != "b1 b2" {
		e.t.Errorf("after a restart received %q, want the groups [a3 a4] and [b1 b2]", runs)
	}

	e.reopen()
	e.wantReceive(q, "")
}

func testReopenFIFOGroupOrder(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "c1 a1 b1 d1 e1")
	e.wantReceiveUpTo(q, 1, 0, "c1")
	held := e.wantReceiveUpTo(q, 1, time.Hour, "a1")

	e.reopen()
	e.wantReceiveUpTo(q, 1, 0, "b1")

	e.reopen()
	e.wantChange(q, engine.RejectStale, 0, refsOf(held), ok)
	e.sendGrouped(q, "f1")
	e.reopen()
	e.wantReceiveUpTo(q, 10, 0, "d1 e1 c1 b1 a1 f1")
}

func testReopenFIFOGroupOrderByDeadline(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 b1 c1")
	e.wantReceiveUpTo(q, 1, 20*time.Second, "a1")
	e.wantReceiveUpTo(q, 1, 10*time.Second, "b1")

	e.close()
	e.clock.Advance(15 * time.Second)
	e.open()
	e.sendGrouped(q, "d1")

	e.close()
	e.clock.Advance(15 * time.Second)
	e.open()
	e.sendGrouped(q, "e1")
	e.wantReceiveUpTo(q, 10, 0, "c1 b1 d1 a1 e1")
}

func testReopenFIFODelay(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(time.Minute))
	e.sendGrouped(q, "a1")
	e.clock.Advance(10 * time.Second)
	e.sendGrouped(q, "a2 b1")

	e.reopen()
	e.wantCounts(q, counts{Delayed: 3})

	setDelay(e, q, 20*time.Second)
	e.reopen()
	e.clock.Advance(10 * time.Second)
	e.wantReceiveUpTo(q, 10, 0, "a1")

	setDelay(e, q, 30*time.Second)
	e.close()
	e.clock.Advance(20*time.Second - time.Millisecond)
	e.open()
	e.wantCounts(q, counts{Visible: 1, Delayed: 2})

	e.clock.Advance(time.Millisecond)
	runs := groupsIn(e.t, e.receive(q, 10))
	if runs["a"] != "a1 a2" || runs["b"] != "b1" {
		e.t.Errorf("after a restart received %q, want the groups [a1 a2] and [b1]", runs)
	}
}

func testReopenFIFODedup(_ testing.TB, e *env) {
	perGroup := func(p *engine.CreateQueueParams) { p.DedupPerGroup = true }
	q := e.fifo("q")
	narrow := e.fifo("narrow", perGroup)
	first := sendDup(e, q, "a1", "x", asNew)
	e.clock.Advance(time.Minute)
	second := sendDup(e, q, "a2", "y", asNew)
	third := sendDup(e, narrow, "a1", "x", asNew)
	e.ackAll(q, e.wantReceiveUpTo(q, 1, time.Minute, "a1"))

	e.reopen()
	sendDup(e, q, "a3", "x", first)
	sendDup(e, q, "b3", "y", second)
	sendDup(e, narrow, "a2", "x", third)
	sendDup(e, narrow, "b1", "x", asNew)

	e.close()
	e.clock.Advance(engine.DedupWindow - time.Minute - time.Millisecond)
	e.open()
	e.drain()
	sendDup(e, q, "a4", "x", first)

	e.close()
	e.clock.Advance(time.Millisecond)
	e.open()
	sendDup(e, q, "a5", "x", asNew)
	sendDup(e, q, "a6", "y", second)
}

func testReopenFIFODedupPurged(_ testing.TB, e *env) {
	q := e.fifo("q")
	sendDup(e, q, "a1", "x", asNew)

	e.purge(q)
	e.reopen()
	second := sendDup(e, q, "a2", "x", asNew)

	e.drain()
	e.reopen()
	sendDup(e, q, "a3", "x", second)

	e.delete(q)
	q = e.fifo("q")
	e.reopen()
	sendDup(e, q, "a4", "x", asNew)
	e.wantReceive(q, "a4")
}

func testReopenFIFOAttempts(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 b1")
	first := wantAttempt(e, q, "x", "a1 a2 b1")

	e.reopen()
	e.clock.Advance(30 * time.Second)
	wantRepeat(e, q, "x", first)

	e.reopen()
	e.clock.Advance(time.Minute - time.Millisecond)
	e.wantReceive(q, "")
	wantRepeat(e, q, "x", first)
	e.wantAck(q, engine.RejectStale, refsOf(first), ok, ok, ok)
}

func testReopenFIFOAttemptsEnded(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 b1 c1")

	hour := time.Hour
	minute := time.Minute
	var refs []engine.Ref
	for _, id := range []string{"x", "y", "z"} {
		r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 1, Visibility: &minute, AttemptID: id})
		refs = append(refs, refsOf(r.Messages)...)
	}

	e.wantAck(q, engine.RejectStale, refs[:1], ok)
	e.wantChange(q, engine.RejectStale, hour, refs[1:], ok, ok)
	e.reopen()
	for _, id := range []string{"x", "y", "z"} {
		wantAttempt(e, q, id, "")
	}
}

func testReopenFIFORedrive(_ testing.TB, e *env) {
	dead := e.create("dead", withRetention(time.Hour))
	q := e.create("q", withRedrive("dead", 2))
	e.send(q, "a b")
	first := e.wantReceiveUpTo(q, 1, 0, "a")[0]

	e.reopen()
	e.clock.Advance(20 * time.Minute)
	e.wantReceiveUpTo(q, 1, 0, "a")
	e.reopen()
	e.wantReceiveRetrying(q, 1, time.Hour, "b")
	e.wantCounts(dead, counts{Visible: 1})

	e.reopen()
	d := e.wantReceiveUpTo(dead, 1, 0, "a")[0]
	wantEqual(e.t, "Receives of the dead letter after a restart", d.Receives, 3)
	wantEqual(e.t, "Source of the dead letter after a restart", d.Source, q.Name)
	wantTime(e.t, "FirstReceived of the dead letter after a restart", d.FirstReceived, first.FirstReceived)
	wantTime(e.t, "Sent of the dead letter after a restart", d.Sent, Epoch)
	e.wantAck(q, engine.AcceptStale, []engine.Ref{first.Ref}, int(engine.MessageGone))

	e.close()
	e.clock.Advance(40 * time.Minute)
	e.open()
	e.wantReceive(dead, "")
	e.wantCounts(dead, counts{})
}

func testReopenFIFORedriveFIFO(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead", asFIFO)
	e.sendGrouped(q, "a1 a2 b1")
	e.wantReceiveUpTo(q, 2, 0, "a1 a2")
	e.reopen()
	e.wantReceiveRetrying(q, 10, time.Minute, "b1")
	e.sendGrouped(q, "a3")
	e.reopen()
	e.wantReceiveRetrying(q, 10, time.Minute, "a3")
	for _, d := range e.wantReceive(dead, "a1 a2") {
		wantEqual(e.t, "Receives of the dead letter after a restart", d.Receives, 2)
		wantEqual(e.t, "Source of the dead letter after a restart", d.Source, q.Name)
		wantEqual(e.t, "Dedup of the dead letter after a restart", d.Dedup, d.ID.String())
	}
}

func testReopenFIFOSources(_ testing.TB, e *env) {
	a := e.create("a", withRedrive("dead", 1))
	b := e.create("b")
	e.create("c", withRedrive("dead", 1))
	e.setRedrive(b, "dead", 2)
	e.setRedrive(a, "other", 2)
	e.reopen()
	wantSources(e, "dead", 10, "b c")
	wantSources(e, "other", 10, "a")
}

func testReopenFIFOMoveResumes(_ testing.TB, e *env) {
	const n = 700
	q, dead := e.createWithDLQ("q", "dead")
	e.sendMany(q, n, func(int) time.Duration { return 0 })
	for left := n; left > 0; left -= 100 {
		e.receiveFor(q, 100, time.Second)
	}
	e.clock.Advance(time.Second)
	e.wantReceiveRetrying(q, 1, 0, "")
	e.drain()

	task := e.moves.start(dead, nil, 0)
	e.send(dead, "later")
	e.reopen()
	for range maxSweeps {
		r := e.moves.step()
		moved := e.moves.find(dead, task).Moved
		e.reopen()
		if got := e.moves.find(dead, task).Moved; got != moved {
			e.t.Fatalf("the counter was %d before a restart and is %d", moved, got)
		}
		if !r.More {
			break
		}
	}

	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, n)
	e.wantCounts(q, counts{Visible: n})
	e.wantReceive(dead, "later")
}

func testReopenFIFOMoveAtARate(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b c d")
	task := e.moves.start(dead, target, 1)
	e.moves.stepUntil(e.clock.Now().Add(1500*time.Millisecond), func() {})
	before := e.moves.find(dead, task)

	e.reopen()
	e.moves.wantNoStart(engine.StartMoveParams{Source: dead.ID, Target: &target.Name}, engine.MoveInProgress)
	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, before.Moved)
	e.moves.drain()
	if after := e.moves.find(dead, task); after.Moved > before.Moved+1 {
		e.t.Errorf("%d messages moved at one instant after a restart, want at most 1", after.Moved-before.Moved)
	}

	e.moves.stepUntil(e.clock.Now().Add(10*time.Second), func() {})
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 4)
	e.wantReceive(target, "a b c d")
}

func testReopenFIFOMoveCancelled(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b c d")
	task := e.moves.start(dead, target, 1)
	e.moves.step()
	if _, err := e.moves.cancel(dead, task); err != nil {
		t.Fatal(err)
	}

	e.reopen()
	e.clock.Advance(time.Hour)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCancelled, engine.NoFailure, e.moves.find(dead, task).Moved)
	c := e.counts(target)
	e.wantCounts(dead, counts{Visible: 4 - c.Visible})
	if c.Visible > 2 {
		t.Errorf("%d messages moved, want at most 2", c.Visible)
	}
}

func testReopenFIFOMovesListed(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a")
	first := e.moves.start(dead, target, 7)
	e.moves.drain()
	e.clock.Advance(time.Second)
	e.send(dead, "b")
	second := e.moves.start(dead, nil, 0)
	e.moves.drain()

	e.reopen()
	e.moves.want(dead, first, engine.MoveCompleted, engine.NoFailure, 1)
	e.moves.want(dead, second, engine.MoveFailed, engine.SourceUnknown, 0)
	if all := e.moves.list(dead, 10); len(all) != 2 || all[0].ID != second.ID {
		e.t.Errorf("after a restart the tasks are %+v, want 2, beginning with %v", all, second.ID)
	}

	e.delete(dead)
	dead = e.create("dead")
	e.reopen()
	if all := e.moves.list(dead, 10); len(all) != 0 {
		e.t.Errorf("a queue created again has the tasks %+v after a restart, want none", all)
	}
}

func testReopenFIFOFair(_ testing.TB, e *env) {
	q := e.create("q")
	held := holdGroup(e, q, "a", 30)
	sendTo(e, q, "a", "a1")
	sendTo(e, q, "b", "b1")
	e.reopen()
	e.wantReceiveUpTo(q, 10, 0, "b1 a1")
	e.wantAck(q, engine.RejectStale, refsOf(held[:1]), ok)
	e.reopen()
	e.wantReceiveUpTo(q, 10, 0, "a1 b1")
}
