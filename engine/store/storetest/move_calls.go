package storetest

import (
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/engine"
)

// moveCalls are the calls about move tasks.
type moveCalls struct{ e *env }

// start starts a task from a queue; a nil target sends each message where
// it came from.
func (m moveCalls) start(q, target *engine.Queue, rate int) engine.MoveTask {
	m.e.t.Helper()
	p := engine.StartMoveParams{Source: q.ID, Rate: rate}
	if target != nil {
		p.Target = &target.Name
	}
	task, err := m.e.store.StartMove(m.e.t.Context(), p)
	if err != nil {
		m.e.t.Fatalf("StartMove: %v", err)
	}
	if task.Status != engine.MoveRunning || task.ID == (engine.MoveID{}) {
		m.e.t.Fatalf("StartMove gave %+v, want a running task", task)
	}
	return task
}

// step does one step of the active tasks.
func (m moveCalls) step() engine.SweepResult {
	m.e.t.Helper()
	r, err := m.e.store.Move(m.e.t.Context())
	if err != nil {
		m.e.t.Fatalf("Move: %v", err)
	}
	return r
}

// drain does steps until none has anything to do at once, and returns the
// last result.
func (m moveCalls) drain() engine.SweepResult {
	m.e.t.Helper()
	for range maxSweeps {
		if r := m.step(); !r.More {
			return r
		}
	}
	m.e.t.Fatalf("Move still has more to do after %d steps", maxSweeps)
	return engine.SweepResult{}
}

// list returns the newest tasks of a source.
func (m moveCalls) list(q *engine.Queue, limit int) []engine.MoveTask {
	m.e.t.Helper()
	all, err := m.e.store.ListMoves(m.e.t.Context(), engine.ListMovesParams{Source: q.ID, Limit: limit})
	if err != nil {
		m.e.t.Fatalf("ListMoves: %v", err)
	}
	if len(all) > limit {
		m.e.t.Fatalf("ListMoves gave %d tasks of at most %d", len(all), limit)
	}
	return all
}

// find returns the task as it is now.
func (m moveCalls) find(q *engine.Queue, task engine.MoveTask) engine.MoveTask {
	m.e.t.Helper()
	all := m.list(q, 10)
	i := slices.IndexFunc(all, func(t engine.MoveTask) bool { return t.ID == task.ID })
	if i < 0 {
		m.e.t.Fatalf("the task %v is not listed: %+v", task.ID, all)
	}
	return all[i]
}

// want expects the given progress of a task, and all other fields unchanged
// since its start.
func (m moveCalls) want(q *engine.Queue, started engine.MoveTask, status engine.MoveStatus, failure engine.MoveFailure, moved int64) {
	m.e.t.Helper()
	want := started
	want.Status = status
	want.Failure = failure
	want.Moved = moved
	if d := cmp.Diff(want, m.find(q, started), cmpopts.EquateApproxTime(0)); d != "" {
		m.e.t.Fatalf("the task differs (-want +got):\n%s", d)
	}
}

func (m moveCalls) cancel(q *engine.Queue, task engine.MoveTask) (engine.MoveTask, error) {
	return m.e.store.CancelMove(m.e.t.Context(), engine.CancelMoveParams{Source: q.ID, Task: task.ID})
}

// wantNoStart checks that starting a move task fails with the given code.
func (m moveCalls) wantNoStart(p engine.StartMoveParams, code engine.Code) {
	m.e.t.Helper()
	_, err := m.e.store.StartMove(m.e.t.Context(), p)
	wantCode(m.e.t, "StartMove", err, code)
}

// resume lets enough time pass for waiting tasks to notice a change, and to move what they can.
func (m moveCalls) resume() {
	m.e.t.Helper()
	m.e.clock.Advance(movePause)
	m.drain()
}

// stepUntil steps the tasks as the engine does, with the clock going where the
// next step is announced, until the time is over. It calls look after each
// step.
func (m moveCalls) stepUntil(end time.Time, look func()) {
	m.e.t.Helper()
	for range maxSweeps {
		r := m.step()
		look()
		now := m.e.clock.Now()
		switch {
		case r.More:
		case r.Next.IsZero() || r.Next.After(end):
			if now.Before(end) {
				m.e.clock.Set(end)
			}
			return
		case !r.Next.After(now):
			m.e.t.Fatalf("Move announces its next step for %v, and it is %v", r.Next, now)
		default:
			m.e.clock.Set(r.Next.Add(time.Millisecond - 1))
		}
	}
	m.e.t.Fatalf("Move does not come to the time %v in %d steps", end, maxSweeps)
}
