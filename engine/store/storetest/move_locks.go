package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

// moveLockTests cover move tasks over fully or partly locked groups.
func moveLockTests() []test {
	return []test{
		{"HeldHead", testMoveLocksHeldHead},
		{"HeldInTheMiddle", testMoveLocksHeldInTheMiddle},
		{"DelayedHead", testMoveLocksDelayedHead},
		{"FreedMeanwhile", testMoveLocksFreedMeanwhile},
		{"ExpiredHead", testMoveLocksExpiredHead},
		{"ManyBehindALock", testMoveLocksManyBehindALock},
		{"Rate", testMoveLocksRate},
	}
}

// pushRun sends messages of one group, numbered from 0 on, a hundred in a call.
func pushRun(e *env, q *engine.Queue, group string, n int) {
	e.t.Helper()
	for sent := 0; sent < n; sent += 100 {
		var messages []engine.NewMessage
		for i := sent; i < min(n, sent+100); i++ {
			messages = append(messages, grouped(fmt.Sprint(group, i)))
		}
		e.sendAll(q, messages...)
	}
}

// testMoveLocksHeldHead holds a group's head while a task runs, then releases it.
// The group must be in order at the target.
func testMoveLocksHeldHead(_ testing.TB, e *env) {
	dead := e.fifo("dead")
	target := e.fifo("target")
	e.sendGrouped(dead, "a1 b1 a2 b2")
	held := e.wantReceiveUpTo(dead, 1, time.Minute, "a1")

	task := e.moves.start(dead, target, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, 2)
	e.wantCounts(dead, counts{Visible: 1, InFlight: 1})
	e.wantReceive(dead, "")

	e.wantChange(dead, engine.RejectStale, 0, refsOf(held), ok)
	e.moves.resume()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 4)
	e.wantReceiveUpTo(target, 10, time.Minute, "b1 b2 a1 a2")
}

func testMoveLocksHeldInTheMiddle(_ testing.TB, e *env) {
	dead := e.fifo("dead")
	target := e.fifo("target")
	e.sendGrouped(dead, "a1 a2 a3 a4")
	got := e.wantReceiveUpTo(dead, 2, time.Minute, "a1 a2")
	e.wantChange(dead, engine.RejectStale, 0, refsOf(got[:1]), ok)

	task := e.moves.start(dead, target, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, 1)
	e.wantReceiveFor(target, 0, "a1")

	e.wantAck(dead, engine.RejectStale, refsOf(got[1:]), ok)
	e.moves.resume()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 3)
	e.wantReceive(target, "a1 a3 a4")
}

// testMoveLocksDelayedHead has a dead letter, which no delay holds back, behind a
// delayed message of its group.
func testMoveLocksDelayedHead(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead", asFIFO)
	target := e.fifo("target")
	e.update(dead, func(q *engine.Queue) { q.Delay = time.Minute })
	e.sendGrouped(dead, "a1")
	e.sendGrouped(q, "a2 b1")
	e.wantReceiveUpTo(q, 10, 0, "a2 b1")
	e.wantReceive(q, "")
	e.wantCounts(dead, counts{Visible: 2, Delayed: 1})

	task := e.moves.start(dead, target, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, 1)
	e.wantReceiveFor(target, time.Hour, "b1")

	e.clock.Advance(time.Minute)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 3)
	e.wantReceive(target, "a1 a2")
}

func testMoveLocksFreedMeanwhile(_ testing.TB, e *env) {
	dead := e.fifo("dead")
	target := e.fifo("target")
	e.sendGrouped(dead, "a1 a2 b1 b2 b3")
	e.wantReceiveUpTo(dead, 1, 1500*time.Millisecond, "a1")
	task := e.moves.start(dead, target, 1)
	e.moves.stepUntil(e.clock.Now().Add(10*time.Second), func() {})
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 5)
	got := groupsIn(e.t, e.receiveFor(target, 10, time.Minute))
	if got["a"] != "a1 a2" || got["b"] != "b1 b2 b3" {
		e.t.Errorf("the target has %q, want the groups [a1 a2] and [b1 b2 b3]", got)
	}
}

func testMoveLocksExpiredHead(_ testing.TB, e *env) {
	dead := e.fifo("dead", withRetention(time.Minute))
	target := e.fifo("target")
	e.sendGrouped(dead, "a1")
	e.clock.Advance(30 * time.Second)
	e.sendGrouped(dead, "a2 a3")
	e.wantReceiveUpTo(dead, 1, time.Hour, "a1")
	e.clock.Advance(30 * time.Second)

	task := e.moves.start(dead, target, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 2)
	e.wantReceive(target, "a2 a3")
}

// testMoveLocksManyBehindALock puts several movable groups behind a locked group that is
// longer than one step can scan.
func testMoveLocksManyBehindALock(t testing.TB, e *env) {
	const (
		locked = 1500
		groups = 40
	)
	dead := e.fifo("dead")
	target := e.fifo("target")
	pushRun(e, dead, "a", locked)
	held := e.wantReceiveUpTo(dead, 1, time.Hour, "a0")
	want := make(map[string]string)
	for i := range groups {
		name := fmt.Sprintf("g%dx", i)
		e.sendGrouped(dead, fmt.Sprintf("%[1]s1 %[1]s2 %[1]s3", name))
		want[name] = fmt.Sprintf("%[1]s1 %[1]s2 %[1]s3", name)
	}

	task := e.moves.start(dead, target, 0)
	e.sendGrouped(dead, "g0x4 late1")
	e.moves.drain()

	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, 3*groups)
	e.wantCounts(dead, counts{Visible: locked - 1 + 2, InFlight: 1})
	for range groups {
		for name, bodies := range groupsIn(t, e.receiveFor(target, 3, time.Hour)) {
			if bodies != want[name] {
				t.Errorf("the group %s is %q, want %q", name, bodies, want[name])
			}
		}
	}

	e.wantChange(dead, engine.RejectStale, 0, refsOf(held), ok)
	e.moves.resume()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 3*groups+locked)
	e.wantReceiveUpTo(target, 3, time.Hour, "a0 a1 a2")
}

func testMoveLocksRate(_ testing.TB, e *env) {
	dead := e.fifo("dead")
	target := e.fifo("target")
	pushRun(e, dead, "a", 300)
	e.wantReceiveUpTo(dead, 1, time.Hour, "a0")
	e.sendGrouped(dead, "b1 b2 b3")

	task := e.moves.start(dead, target, 1)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, 1)

	e.moves.stepUntil(e.clock.Now().Add(10*time.Second), func() {})
	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, 3)
	e.wantReceive(target, "b1 b2 b3")
}
