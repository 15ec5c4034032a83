package storetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

func moveTaskTests() []test {
	return []test{
		{"Cancel", testMoveTasksCancel},
		{"CancelErrors", testMoveTasksCancelErrors},
		{"OneActivePerSource", testMoveTasksOneActivePerSource},
		{"SeveralSources", testMoveTasksSeveralSources},
		{"StartErrors", testMoveTasksStartErrors},
		{"NewestFirst", testMoveTasksNewestFirst},
		{"TenAreKept", testMoveTasksTenAreKept},
		{"SourceDeleted", testMoveTasksSourceDeleted},
		{"Snapshots", testMoveTasksSnapshots},
	}
}

func testMoveTasksCancel(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b c d e")
	task := e.moves.start(dead, target, 1)
	e.moves.step()

	got, err := e.moves.cancel(dead, task)
	if err != nil {
		t.Fatalf("CancelMove: %v", err)
	}
	if got.ID != task.ID || got.Status != engine.MoveCancelling && got.Status != engine.MoveCancelled {
		t.Errorf("CancelMove = %+v, want the task %v as cancelling or cancelled", got, task.ID)
	}

	for range 5 {
		e.moves.drain()
		e.clock.Advance(time.Second)
	}
	moved := e.moves.find(dead, task).Moved
	if moved < got.Moved || moved > 2 {
		t.Errorf("%d messages moved, %d before the cancelling; want no fewer than before, and at most 2", moved, got.Moved)
	}
	e.moves.want(dead, task, engine.MoveCancelled, engine.NoFailure, moved)
	e.wantCounts(dead, counts{Visible: 5 - moved})
	e.wantCounts(target, counts{Visible: moved})

	e.receive(dead, 10)
	_, err = e.moves.cancel(dead, task)
	wantCode(t, "CancelMove of a cancelled task", err, engine.MoveEnded)
	e.moves.start(dead, target, 0)
}

func testMoveTasksCancelErrors(_ testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a")

	_, err := e.moves.cancel(dead, engine.MoveTask{ID: engine.MoveID(uuid.New())})
	wantCode(e.t, "CancelMove of no task", err, engine.MoveNotFound)

	task := e.moves.start(dead, target, 0)
	_, err = e.moves.cancel(target, task)
	wantCode(e.t, "CancelMove of another queue's task", err, engine.MoveNotFound)

	e.moves.drain()
	_, err = e.moves.cancel(dead, task)
	wantCode(e.t, "CancelMove of a completed task", err, engine.MoveEnded)
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 1)

	failing := e.moves.start(target, nil, 0)
	e.moves.drain()
	_, err = e.moves.cancel(target, failing)
	wantCode(e.t, "CancelMove of a failed task", err, engine.MoveEnded)
	e.moves.want(target, failing, engine.MoveFailed, engine.SourceUnknown, 0)

	e.delete(dead)
	_, err = e.moves.cancel(dead, task)
	wantCode(e.t, "CancelMove on a deleted queue", err, engine.QueueNotFound)
}

func testMoveTasksOneActivePerSource(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b c")
	task := e.moves.start(dead, target, 1)

	p := engine.StartMoveParams{Source: dead.ID, Target: &target.Name}
	e.moves.wantNoStart(p, engine.MoveInProgress)
	e.moves.step()
	e.moves.wantNoStart(p, engine.MoveInProgress)
	e.moves.want(dead, task, engine.MoveRunning, engine.NoFailure, e.moves.find(dead, task).Moved)

	if got, err := e.moves.cancel(dead, task); err != nil {
		t.Fatal(err)
	} else if got.Status == engine.MoveCancelling {
		e.moves.wantNoStart(p, engine.MoveInProgress)
	}

	e.moves.drain()
	e.moves.start(dead, target, 0)
	e.moves.drain()
	e.moves.start(dead, target, 0)
}

func testMoveTasksSeveralSources(_ testing.TB, e *env) {
	a := e.create("a")
	b := e.create("b")
	c := e.create("c")
	target := e.create("target")
	e.sendMany(a, 150, func(int) time.Duration { return 0 })
	e.send(b, "b1 b2 b3 b4")
	e.send(c, "c1")

	first := e.moves.start(a, target, 0)
	slow := e.moves.start(b, target, 1)
	failing := e.moves.start(c, nil, 0)
	e.moves.drain()
	e.moves.want(a, first, engine.MoveCompleted, engine.NoFailure, 150)
	e.moves.want(c, failing, engine.MoveFailed, engine.SourceUnknown, 0)
	e.moves.want(b, slow, engine.MoveRunning, engine.NoFailure, e.moves.find(b, slow).Moved)

	e.moves.stepUntil(e.clock.Now().Add(10*time.Second), func() {})
	e.moves.want(b, slow, engine.MoveCompleted, engine.NoFailure, 4)
	e.wantCounts(target, counts{Visible: 154})
}

func testMoveTasksStartErrors(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a")

	nobody := named("nobody")
	region := target.Name
	region.Region = "eu-west-1"
	e.moves.wantNoStart(engine.StartMoveParams{Source: dead.ID, Target: &nobody}, engine.QueueNotFound)
	e.moves.wantNoStart(engine.StartMoveParams{Source: dead.ID, Target: &region}, engine.QueueNotFound)
	e.moves.wantNoStart(engine.StartMoveParams{Source: engine.QueueID(uuid.New())}, engine.QueueNotFound)
	if all := e.moves.list(dead, 10); len(all) != 0 {
		t.Errorf("tasks that did not start are listed: %+v; want none", all)
	}

	e.delete(target)
	e.moves.wantNoStart(engine.StartMoveParams{Source: dead.ID, Target: &target.Name}, engine.QueueNotFound)
	e.delete(dead)
	e.moves.wantNoStart(engine.StartMoveParams{Source: dead.ID}, engine.QueueNotFound)
	_, err := e.store.ListMoves(t.Context(), engine.ListMovesParams{Source: dead.ID, Limit: 1})
	wantCode(t, "ListMoves of a deleted queue", err, engine.QueueNotFound)
}

func testMoveTasksNewestFirst(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	other := e.create("other")
	if all := e.moves.list(dead, 10); len(all) != 0 {
		t.Errorf("a new queue has the tasks %+v, want none", all)
	}

	var started []engine.MoveTask
	for i := range 4 {
		e.send(dead, "a")
		started = append(started, e.moves.start(dead, target, 0))
		if i%2 == 0 {
			e.clock.Advance(time.Second)
		}
		e.moves.drain()
	}
	e.moves.start(other, target, 0)

	for _, limit := range []int{1, 2, 3, 4, 10} {
		all := e.moves.list(dead, limit)
		if len(all) != min(limit, 4) {
			t.Fatalf("%d tasks are listed, want %d", len(all), min(limit, 4))
		}
		for i, task := range all {
			want := started[3-i]
			wantEqual(t, fmt.Sprint("ID of listed task ", i), task.ID, want.ID)
			wantEqual(t, fmt.Sprint("Moved of listed task ", i), task.Moved, 1)
			wantTime(t, fmt.Sprint("Started of listed task ", i), task.Started, want.Started)
		}
	}
}

func testMoveTasksTenAreKept(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	var started []engine.MoveTask
	for range 13 {
		started = append(started, e.moves.start(dead, target, 0))
		e.moves.drain()
	}

	all := e.moves.list(dead, 100)
	if len(all) != 10 {
		t.Fatalf("%d tasks are listed, want 10", len(all))
	}
	for i, task := range all {
		if task.ID != started[12-i].ID {
			t.Errorf("task %d of the list is %v, want %v", i, task.ID, started[12-i].ID)
		}
	}

	_, err := e.moves.cancel(dead, started[0])
	wantCode(t, "CancelMove of a task that is not kept", err, engine.MoveNotFound)
}

func testMoveTasksSourceDeleted(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b c")
	e.moves.start(dead, target, 1)
	e.moves.step()

	e.delete(dead)
	e.moves.stepUntil(e.clock.Now().Add(10*time.Second), func() {})
	moved := e.counts(target).Visible
	if moved > 1 {
		t.Errorf("%d messages moved, want at most 1", moved)
	}

	dead = e.create("dead")
	if all := e.moves.list(dead, 10); len(all) != 0 {
		t.Errorf("a queue created again has the tasks %+v, want none", all)
	}
	e.send(dead, "d")
	e.moves.drain()
	e.wantCounts(dead, counts{Visible: 1})

	task := e.moves.start(dead, target, 0)
	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, 1)
	e.wantCounts(target, counts{Visible: moved + 1})
}

func testMoveTasksSnapshots(t testing.TB, e *env) {
	dead := e.create("dead")
	target := e.create("target")
	e.send(dead, "a b")
	name := target.Name
	task, err := e.store.StartMove(t.Context(), engine.StartMoveParams{Source: dead.ID, Target: &name})
	if err != nil {
		t.Fatal(err)
	}

	name = named("elsewhere")
	before := e.moves.find(dead, task)
	e.moves.drain()
	if before.Moved != 0 || before.Status != engine.MoveRunning {
		t.Errorf("a snapshot has changed: %+v; want it still running with nothing moved", before)
	}
	if *before.Target != target.Name || *task.Target != target.Name {
		t.Errorf("the target is %v and %v, want %v", *before.Target, *task.Target, target.Name)
	}
	e.wantCounts(target, counts{Visible: 2})
}
