package triage

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/triage/payload"
	"queues/engine/triage/search"
)

func TestTaskKeepsItsRateAndCanBeCancelled(t *testing.T) {
	withFixture(t, func(f *fixture) {
		all := numbered("%d", 405)
		f.sendDeadLetters("work", all...)
		id := f.start(redrive(50))
		task := f.taskAfter(4*time.Second, id)
		f.wantTask(task, "running, 205 of 405")
		f.wantEqual("TimeLeft()", task.TimeLeft(time.Now()), 4*time.Second)

		other, _ := f.node()
		task, err := other.Cancel(f.t.Context(), operator, space, id)
		f.check(err)
		f.wantTask(task, "cancelled, 205 of 405")
		f.wantTask(f.taskAfter(time.Minute, id), "cancelled, 205 of 405")
		f.wantEqual("the bodies in the queue work", f.bodies("work"), all[:205])
		_, err = f.Cancel(f.t.Context(), operator, space, id)
		f.wantCode(err, engine.MoveEnded)
	})
}

func TestTaskResumesAfterRestart(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", slices.Concat(numbered(`{"n":%d,"p":"a"}`, 150), []string{`{"p":"z"}`})...)
		o := redrive(50)
		o.Filter.Where = map[string][]string{"p": {"a"}}
		o.Set = []payload.Assignment{{Path: "p", Value: `"b"`}}
		id := f.start(o)
		f.taskAfter(time.Second, id)

		f.Close()
		time.Sleep(time.Hour)
		f.Service, f.store = f.node()

		f.wantTask(f.taskAfter(0, id), "running, 60 of 150") // no burst for the lost hour
		f.wantTask(f.taskAfter(time.Minute, id), "done, 150 of 150")
		f.wantEqual("the bodies in the queue work", f.bodies("work"), numbered(`{"n":%d,"p":"b"}`, 150))
	})
}

func TestTwoNodesTakeEachStepOnce(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", numbered("%d", 300)...)
		id := f.start(redrive(100))
		_, other := f.node()
		f.wantTask(f.taskAfter(time.Second, id), "running, 110 of 300")
		task := f.taskAfter(time.Minute, id)
		f.wantTask(task, "done, 300 of 300")
		f.wantEqual("left out", len(task.LeftOut), 0)
		f.wantEqual("the bodies in the queue work", f.bodies("work"), numbered("%d", 300))
		if other.edits.Load() == 0 {
			f.t.Fatal("the other node made no call of Edit, want at least one")
		}
	})
}

func TestNodeTakesOverATaskThatItIsAskedAbout(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", "a", "b", "c")
		other, _ := f.node()
		id := f.start(redrive(1))
		f.taskAfter(0, id)
		f.Close()
		f.Service = other
		f.wantTask(f.taskAfter(time.Minute, id), "running, 1 of 3")
		f.wantTask(f.taskAfter(time.Minute, id), "done, 3 of 3")
	})
}

func TestNodeTakesOverTheTaskOfANodeThatHasGone(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", "a", "b", "c")
		_, other := f.node()
		f.taskAfter(0, f.start(redrive(1)))
		f.Close()
		other.wakeups.Wake(engine.Resuming)
		time.Sleep(time.Minute)
		f.wantEqual("the bodies in the queue work", f.bodies("work"), []string{"a", "b", "c"})
	})
}

func TestTaskRetriesWhenTheStoreFails(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", numbered("%d", 250)...)
		f.aroundEdits(func(func() error) error { return &engine.Error{Code: engine.Unavailable} })
		id := f.start(redrive(0))
		task := f.taskAfter(5*retryDelay, id)
		f.wantTask(task, "running, 0 of 250")
		f.wantCode(task.Stalled, engine.Unavailable)
		f.wantEqual("the calls of Edit", f.store.edits.Load(), int64(6))

		// From here on every commit happens, and the task never hears of it.
		f.aroundEdits(func(commit func() error) error { return &engine.Error{Code: engine.OutcomeUnknown, Err: commit()} })
		f.wantTask(f.taskAfter(time.Minute, id), "done, 250 of 250")
		f.wantEqual("the bodies in the queue work", f.bodies("work"), numbered("%d", 250))
	})
}

func TestTaskIsCancelledOnAFullDisk(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", "a", "b", "c")
		id := f.start(redrive(1))
		f.taskAfter(0, id)
		f.store.full.Store(true)
		_, err := f.Cancel(f.t.Context(), operator, space, id)
		f.check(err)
		_, _, err = f.do(redrive(1))
		f.wantCode(err, engine.Unavailable)
		f.wantTask(f.taskAfter(time.Minute, id), "cancelled, 1 of 3")
	})
}

func TestIdleServiceLeavesTheStoreAlone(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", "a", "b")
		f.wantTask(f.taskAfter(time.Minute, f.start(redrive(1))), "done, 2 of 2")
		before := f.store.reads.Load()
		time.Sleep(48 * time.Hour)
		f.wantEqual("the reads of the store", f.store.reads.Load(), before)
	})
}

func TestTaskEndsWhenQueueIsDeleted(t *testing.T) {
	for name, c := range map[string]struct {
		to   string
		gone string
		want string
		why  string
	}{
		"Source":      {"", "dead", "failed, 1 of 3", "The queue dead was deleted. map[]"},
		"NamedTarget": {"work", "work", "failed, 1 of 3", "The queue work was deleted. map[]"},
		"WayBack":     {"", "work", "done, 1 of 3", " map[source_gone:2]"},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, func(f *fixture) {
				f.sendDeadLetters("work", "a", "b", "c")
				o := redrive(1)
				o.To = named(c.to)
				id := f.start(o)
				f.taskAfter(0, id)

				f.drop(c.gone)
				f.create(c.gone, "") // nobody has asked whether the starter may use this one
				f.send(c.gone, "new")

				task := f.taskAfter(time.Minute, id)
				f.wantTask(task, c.want)
				f.wantEqual("the task's Failure and LeftOut", fmt.Sprint(task.Failure, " ", task.LeftOut), c.why)
				f.wantEqual("the new queue", f.bodies(c.gone), []string{"new"})
			})
		})
	}
}

func TestTaskKeepsTheOrderOfGroups(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.create("from.fifo", "")
		f.create("to.fifo", "")
		f.send("from.fifo", "a1", "b1", "b2", "b3", "a2", "b4")
		f.receive("from.fifo", 1, 500*time.Millisecond) // a1 is back before it is the turn of a2
		task := f.taskAfter(time.Minute, f.start(Request{Kind: Redrive, Queue: named("from.fifo"), To: named("to.fifo"), Rate: 1}))
		f.wantEqual("left out", task.LeftOut, map[Reason]int64{InFlight: 1, BehindGroup: 1})
		f.wantEqual("the bodies in the queue to.fifo", f.bodies("to.fifo"), []string{"b1", "b2", "b3", "b4"})
	})
}

func TestEditDoesNotOvertakeAMessageWhoseGroupIsUnreadable(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.create("from.fifo", "")
		f.create("to.fifo", "")
		f.send("from.fifo", `{"n":1}`, corruptBody, `{"n":3}`)

		edit := Request{Kind: Redrive, Queue: named("from.fifo"), To: named("to.fifo"), Set: []payload.Assignment{{Path: "n", Value: "0"}}}
		plan, err := f.DryRun(f.t.Context(), operator, edit, nil, "")
		f.check(err)
		f.wantEqual("left out", plan.LeftOut, map[Reason]int64{Unreadable: 1, BehindGroup: 1})
	})
}

func TestApprovedCountIsNeverExceeded(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.create("to", "")
		f.send("dead", "a", "b", "c", "d")
		o := Request{Kind: Redrive, Queue: named("dead"), To: named("to"), Rate: 1}
		approval := Approval{Count: 3, Name: "dead"}
		for _, stale := range []Request{o, {Kind: Delete, Queue: o.Queue}} {
			_, _, err := f.Do(f.t.Context(), operator, stale, approval)
			f.wantEqual("the error of Do", err, ErrStalePreview)
		}

		// "d" is in flight when the task starts, and available when the task reaches it.
		f.receive("dead", 3, time.Second)
		f.receive("dead", 1, 2*time.Second)
		time.Sleep(1500 * time.Millisecond)
		_, task, err := f.Do(f.t.Context(), operator, o, approval)
		f.check(err)
		f.wantTask(f.taskAfter(time.Minute, task.ID), "failed, 3 of 3")
		f.wantEqual("the bodies in the queue dead", f.bodies("dead"), []string{"d"})
	})
}

func TestTasksAreBounded(t *testing.T) {
	withFixture(t, func(f *fixture) {
		var orders []Request
		for _, name := range numbered("q%d", maxRunning+1) {
			f.create(name, "")
			f.send(name, "a", "b", "c")
			orders = append(orders, Request{Kind: Redrive, Queue: named(name), To: named(name), Rate: 1})
		}

		oldest := f.start(orders[0])
		_, _, err := f.do(orders[0])
		f.wantCode(err, engine.MoveInProgress)

		for _, o := range orders[1:maxRunning] {
			f.start(o)
		}
		_, _, err = f.do(orders[maxRunning])
		f.wantEqual("the error of Do", err, ErrTooManyTasks)

		var newest string
		for range maxTasks - maxRunning + 1 {
			time.Sleep(time.Minute)
			newest = f.start(orders[0])
		}
		tasks, err := f.Tasks(f.t.Context(), operator, space, nil)
		f.check(err)
		f.wantEqual("listed tasks", len(tasks), maxTasks)
		f.wantEqual("the first task", tasks[0].ID, newest)
		_, err = f.Task(f.t.Context(), operator, space, oldest)
		f.wantCode(err, engine.MoveNotFound)
	})
}

func TestTaskPermissions(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", "secret", "secret")
		o := redrive(1)
		o.Filter.Text = "secret"
		id := f.start(o)

		f.wantEqual("the task's Filter", f.taskAfter(0, id).Filter, search.Filter{})
		_, err := f.Task(f.t.Context(), operator, engine.Namespace{Account: "1"}, id)
		f.wantCode(err, engine.MoveNotFound)

		f.deny(engine.ActionEdit, "dead")
		_, err = f.Cancel(f.t.Context(), operator, space, id)
		f.wantCode(err, engine.AccessDenied)

		f.deny(engine.ActionInspect, "dead")
		tasks, err := f.Tasks(f.t.Context(), operator, space, nil)
		f.check(err)
		f.wantEqual("len(Tasks())", len(tasks), 0)
	})
}

func TestMoveTasksAreListedAndCancelled(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", "a", "b")
		_, err := f.open(engine.ActionStartMove, "dead").StartMove(f.t.Context(), root, nil, 1)
		f.check(err)

		tasks, err := f.Tasks(f.t.Context(), operator, space, []string{"work", "none", "dead"})
		f.check(err)
		f.wantTask(tasks[0], "running, 0 of 2")

		_, err = f.Cancel(f.t.Context(), operator, space, tasks[0].ID)
		f.check(err)
		f.wantTask(f.taskAfter(0, tasks[0].ID), "cancelled, 0 of 2")

		f.deny(engine.ActionListMoves, "dead")
		_, err = f.Task(f.t.Context(), operator, space, tasks[0].ID)
		f.wantCode(err, engine.MoveNotFound)
	})
}

func TestLargestTaskFitsItsRecord(t *testing.T) {
	withFixture(t, func(f *fixture) {
		r := record{Task: Task{Request: redrive(0), Progress: newProgress(1)}}
		r.Filter.Text = strings.Repeat("x", maxRequestBytes)
		_, _, err := f.do(r.Request)
		f.wantEqual("the error of Do", err, ErrTooLong)
		for i := range uint64(2 * maxBlockedGroups) {
			r.leaveOut(item{group: math.MaxUint64 - i}, InFlight)
		}
		r.Targets = slices.Repeat([]PinnedQueue{{Name: named(strings.Repeat("q", 200))}}, maxTargets)
		if got := len(encode(r)); got >= engine.MaxRecordBytes {
			f.t.Fatalf("encode() returned %d bytes, want less than %d", got, engine.MaxRecordBytes)
		}
	})
}

func TestLargeMessagesTakeSeveralCommits(t *testing.T) {
	for name, o := range map[string]Request{
		"delete": {Kind: Delete},
		"resend": {Kind: Redrive, To: named("large")},
		"shrink": {Kind: Redrive, To: named("large"), Set: []payload.Assignment{{Path: "p", Value: `"small"`}}},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, func(f *fixture) {
				o.Queue = named("large")
				settings := engine.Settings{Retention: time.Hour, MaxMessageBytes: batchBytes}
				_, err := f.engine.CreateQueue(f.t.Context(), root, engine.CreateQueueParams{Name: o.Queue, Settings: settings})
				f.check(err)
				for range 5 {
					f.send("large", `{"p":"`+strings.Repeat("x", batchBytes/4-len(`{"p":""}`))+`"}`)
				}

				f.wantTask(f.taskAfter(time.Minute, f.start(o)), "done, 5 of 5")
				f.wantEqual("the calls of Edit", f.store.edits.Load(), int64(2))
			})
		})
	}
}
