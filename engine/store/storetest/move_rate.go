package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func moveRateTests() []test {
	return []test{
		{"LaterArrivalsStay", testMoveRateLaterArrivalsStay},
		{"WaitsForHidden", testMoveRateWaitsForHidden},
		{"EndsWhileWaiting", testMoveRateEndsWhileWaiting},
		{"NoBurstAfterWaiting", testMoveRateNoBurstAfterWaiting},
		{"FreedMeanwhile", testMoveRateFreedMeanwhile},
		{"Rate", testMoveRateRate},
		{"NoCatchUpAfterPause", testMoveRateNoCatchUpAfterPause},
		{"Many", testMoveRateMany},
		{"StepsAreAtomic", testMoveRateStepsAreAtomic},
	}
}

func testMoveRateLaterArrivalsStay(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	target := e.create("target")
	e.send(dead, "a b c")

	task := e.moves.start(dead, target, 1)
	e.send(dead, "d e")
	e.deadLetter(q, "f")
	e.moves.stepUntil(e.clock.Now().Add(1500*time.Millisecond), func() {})
	e.send(dead, "g")
	e.moves.stepUntil(e.clock.Now().Add(10*time.Second), func() {})

	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 3)
	e.wantReceive(target, "a b c")
	e.wantCounts(dead, counts{Visible: 4})

	next := e.moves.start(dead, target, 0)
	if next.ToMove != 4 {
		e.t.Errorf("the next task is to move %d messages, want 4", next.ToMove)
	}
	e.moves.drain()
	e.wantReceive(target, "d e f g")
}

func testMoveRateWaitsForHidden(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b")
	held := e.wantReceiveUpTo(dead, 2, time.Minute, "a b")
	e.send(dead, "c")
	e.sendLater(dead, 2*time.Minute, "d")

	task := e.moves.start(dead, target, 0)
	if task.ToMove != 4 {
		t.Errorf("%d messages are to move, want 4", task.ToMove)
	}
	e.send(dead, "later")
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, 1)

	e.wantAck(dead, engine.RejectStale, refsOf(held[:1]), ok)
	e.restart()
	e.moves.stepUntil(task.Started.Add(time.Minute+time.Millisecond), func() {})
	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, 2)

	e.moves.stepUntil(task.Started.Add(2*time.Minute+time.Millisecond), func() {})
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 3)
	e.wantCounts(target, counts{Visible: 3})
	e.wantReceive(dead, "later")
}

func testMoveRateEndsWhileWaiting(t testing.TB, e *env) {
	target := e.create("target")
	for name, c := range map[string]struct {
		end     func(*engine.Queue, engine.MoveTask, []engine.Ref)
		status  engine.MoveStatus
		failure engine.MoveFailure
	}{
		"deleted": {
			status: engine.MoveCompleted,
			end: func(q *engine.Queue, _ engine.MoveTask, held []engine.Ref) {
				e.wantAck(q, engine.RejectStale, held, ok)
			},
		},
		"purged": {status: engine.MoveCompleted, end: func(q *engine.Queue, _ engine.MoveTask, _ []engine.Ref) { e.purge(q) }},
		"expired": {
			status: engine.MoveCompleted,
			end: func(q *engine.Queue, _ engine.MoveTask, _ []engine.Ref) {
				e.update(q, func(q *engine.Queue) { q.Retention = time.Minute })
				e.clock.Advance(time.Minute)
			},
		},
		"cancelled": {
			status: engine.MoveCancelled,
			end: func(q *engine.Queue, task engine.MoveTask, _ []engine.Ref) {
				if _, err := e.moves.cancel(q, task); err != nil {
					t.Fatal(err)
				}
			},
		},
		"timed-out": {
			status:  engine.MoveFailed,
			failure: engine.TimedOut,
			end: func(q *engine.Queue, task engine.MoveTask, _ []engine.Ref) {
				e.clock.Set(task.Started.Add(moveTimeout - time.Millisecond))
				e.moves.drain()
				e.moves.want(q, task, engine.MoveRunning, engine.NoFailure, 0)
			},
		},
	} {
		q := e.create(name, withRetention(2*moveTimeout))
		e.send(q, "a")
		held := e.wantReceiveUpTo(q, 1, 2*moveTimeout, "a")
		task := e.moves.start(q, target, 0)
		e.moves.drain()

		c.end(q, task, refsOf(held))
		e.moves.resume()
		e.moves.want(q, task, c.status, c.failure, 0)
	}
}

func testMoveRateNoBurstAfterWaiting(_ testing.TB, e *env) {
	dead := e.create("dead")
	e.send(dead, "a b c")
	e.wantReceiveUpTo(dead, 3, 10*time.Second, "a b c")
	task := e.moves.start(dead, e.create("target"), 1)
	e.moves.stepUntil(task.Started.Add(10500*time.Millisecond), func() {})
	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, 1)
}

func testMoveRateFreedMeanwhile(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b c")
	e.wantReceiveUpTo(dead, 1, time.Second, "a")

	task := e.moves.start(dead, target, 1)
	e.moves.step()
	e.clock.Advance(time.Second)
	e.moves.stepUntil(e.clock.Now().Add(10*time.Second), func() {})
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 3)
	e.wantCounts(dead, counts{})
	e.wantCounts(target, counts{Visible: 3})
}

// testMoveRateRate steps tasks by the clock: at most the rate in any second, and
// not much less.
func testMoveRateRate(t testing.TB, e *env) {
	for _, rate := range []int{1, 2, 10, 100} {
		dead := e.create(fmt.Sprint("dead", rate))
		target := e.create(fmt.Sprint("target", rate))
		n := 4 * rate
		e.sendMany(dead, n, func(int) time.Duration { return 0 })

		task := e.moves.start(dead, target, rate)
		if task.Rate != rate {
			t.Errorf("the rate of the task is %d, want %d", task.Rate, rate)
		}

		var at []time.Time
		moved := int64(0)
		e.moves.stepUntil(e.clock.Now().Add(6*time.Second), func() {
			now := e.moves.find(dead, task).Moved
			for ; moved < now; moved++ {
				at = append(at, e.clock.Now())
			}
		})

		e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, int64(n))
		for i := rate; i < len(at); i++ {
			if d := at[i].Sub(at[i-rate]); d < time.Second-2*time.Millisecond {
				t.Fatalf("rate %d: messages %d to %d moved within %v; want at least a second", rate, i-rate, i, d)
			}
		}
		e.wantCounts(target, counts{Visible: int64(n)})
	}
}

func testMoveRateNoCatchUpAfterPause(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.sendMany(dead, 50, func(int) time.Duration { return 0 })
	task := e.moves.start(dead, target, 2)
	e.moves.drain()
	e.clock.Advance(20 * time.Second)
	before := e.moves.find(dead, task).Moved
	e.moves.drain()
	if moved := e.moves.find(dead, task).Moved - before; moved < 1 || moved > 2 {
		t.Errorf("%d messages moved at once at a rate of 2 a second, want 1 or 2", moved)
	}
}

func testMoveRateMany(t testing.TB, e *env) {
	const n = 2500
	dead := e.create("dead")
	target := e.create("target")
	e.sendMany(dead, n, func(int) time.Duration { return 0 })

	task := e.moves.start(dead, target, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, n)
	e.wantCounts(dead, counts{})
	e.wantCounts(target, counts{Visible: n})

	for i := range 20 {
		e.wantReceiveOne(target, fmt.Sprint(i))
	}
	e.wantCollectBy(target, n-20, 100)
}

func testMoveRateStepsAreAtomic(t testing.TB, e *env) {
	const n = 400
	dead := e.create("dead")
	target := e.create("target")
	e.sendMany(dead, n, func(int) time.Duration { return 0 })
	task := e.moves.start(dead, target, 0)

	for range maxSweeps {
		r := e.moves.step()
		from := e.counts(dead)
		to := e.counts(target)
		moved := e.moves.find(dead, task).Moved
		if from.Visible != n-moved || to.Visible != moved {
			t.Fatalf("the task has moved %d of %d; the source has %d, the target %d; want %d and %d", moved, n, from.Visible, to.Visible, n-moved, moved)
		}
		if !r.More {
			break
		}
	}

	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, n)
}
