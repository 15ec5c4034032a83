package storetest

import (
	"slices"

	"queues/engine"
)

// taskPair is one move task in both stores.
type taskPair struct {
	queue *queuePair
	real  engine.MoveID
	model engine.MoveID
}

// startMove starts a move task in both stores, unless the contract leaves its outcome unspecified.
func (rt *randomTest) startMove() {
	q := rt.queue()
	if q == nil || rt.view.hasUnorderedMessages(q) {
		return
	}

	p := engine.StartMoveParams{Source: q.real, Rate: pick(rt.gen, 0, 0, 1, 5)}
	if rt.gen.chance(2) {
		name := rt.gen.queueName(rt.gen.mostly(q.kind))
		p.Target = &name
	}
	if rt.view.sharesTarget(p.Target) || rt.view.partitioned(q) && rt.view.mayFailMidway(q, p.Target) {
		return
	}
	inOneGo := q.kind == engine.FIFO || rt.view.partitioned(q)
	if inOneGo {
		p.Rate = 0
	}

	rt.log.note("StartMove %v, rate %d, target %v", q, p.Rate, p.Target)
	got, err := rt.e.store.StartMove(rt.t.Context(), p)
	p.Source = q.model
	want, wantErr := rt.model.StartMove(rt.t.Context(), p)
	if err != nil && wantErr != nil && rt.view.busy(q) && p.Target != nil && rt.model.data.named(*p.Target) == nil {
		// Two things are wrong, and either may be reported.
		return
	}
	if !rt.compare.sameError(err, wantErr) {
		return
	}

	rt.tasks = append(rt.tasks, taskPair{queue: q, real: got.ID, model: want.ID})
	rt.compare.sameTask(got, want)
	if inOneGo {
		rt.drainMoves()
		rt.cancel(q, rt.tasks[len(rt.tasks)-1]) // it may be waiting for hidden messages
	}
}

// listMoves returns a source's tasks in both stores, and false when it is gone.
func (rt *randomTest) listMoves(q *queuePair) (got, want []engine.MoveTask, exists bool) {
	rt.t.Helper()
	got, err := rt.e.store.ListMoves(rt.t.Context(), engine.ListMovesParams{Source: q.real, Limit: 20})
	want, wantErr := rt.model.ListMoves(rt.t.Context(), engine.ListMovesParams{Source: q.model, Limit: 20})
	return got, want, rt.compare.sameError(err, wantErr)
}

// moveStep does one step of the store's tasks and has the model do as much.
func (rt *randomTest) moveStep() {
	rt.stepMoves()
}

func (rt *randomTest) stepMoves() engine.SweepResult {
	rt.t.Helper()
	rt.log.note("Move")
	result, err := rt.e.store.Move(rt.t.Context())
	if err != nil {
		rt.log.failf("%v", err)
	}

	progress := make(map[engine.MoveID]engine.MoveTask)
	for _, t := range rt.tasks {
		got, _, exists := rt.listMoves(t.queue)
		i := slices.IndexFunc(got, func(m engine.MoveTask) bool { return m.ID == t.real })
		if exists && i >= 0 {
			progress[t.model] = got[i]
		}
	}
	rt.model.moveProgress = func(id engine.MoveID) (int64, bool) {
		task := progress[id]
		return task.Moved, task.Status != engine.MoveRunning
	}
	if _, err := rt.model.Move(rt.t.Context()); err != nil {
		rt.log.failf("the model: %v", err)
	}

	for _, q := range rt.queues {
		got, want, exists := rt.listMoves(q)
		if !exists {
			continue
		}
		if len(got) != len(want) {
			rt.log.failf("%d tasks of %v are listed, the model has %d", len(got), q, len(want))
		}
		for i := range want {
			if got[i].Status == engine.MoveCancelling && want[i].Status == engine.MoveCancelled {
				got[i].Status = want[i].Status
			}
			rt.compare.sameTask(got[i], want[i])
			rt.compare.checkRate(got[i])
		}
	}
	return result
}

// drainMoves steps until nothing is left to do at once: then every task without
// a rate has ended, or has announced its next step.
func (rt *randomTest) drainMoves() {
	rt.t.Helper()
	result := rt.stepMoves()
	for i := 0; result.More; i++ {
		if i > maxSweeps {
			rt.log.failf("there is more to move after %d steps", i)
		}
		result = rt.stepMoves()
	}

	stepsSoon := !result.Next.IsZero() && result.Next.Sub(rt.e.clock.Now()) <= movePause
	for _, q := range rt.queues {
		got, _, _ := rt.listMoves(q)
		for _, t := range got {
			stalled := t.Status == engine.MoveRunning && t.Rate == 0 && !stepsSoon
			if t.Status == engine.MoveCancelling || stalled {
				rt.log.failf("a task with nothing left to do has the status %d", t.Status)
			}
		}
	}
}

// cancelMove cancels a task, possibly one that has ended.
func (rt *randomTest) cancelMove() {
	if len(rt.tasks) == 0 {
		return
	}
	t := rt.tasks[len(rt.tasks)-1-rt.gen.rng.IntN(min(3, len(rt.tasks)))]
	q := t.queue
	if rt.gen.chance(10) {
		q = pick(rt.gen, rt.queues...)
	}
	rt.cancel(q, t)
}

func (rt *randomTest) cancel(q *queuePair, t taskPair) {
	rt.log.note("CancelMove %v", q)
	_, err := rt.e.store.CancelMove(rt.t.Context(), engine.CancelMoveParams{Source: q.real, Task: t.real})
	_, wantErr := rt.model.CancelMove(rt.t.Context(), engine.CancelMoveParams{Source: q.model, Task: t.model})
	if rt.compare.sameError(err, wantErr) {
		rt.drainMoves()
	}
}

// listSources compares the sources of a target.
func (rt *randomTest) listSources() {
	p := engine.ListSourcesParams{Target: rt.gen.queueName(rt.gen.kind()), Limit: pick(rt.gen, 1, 2, 10)}
	for {
		rt.log.note("ListSources %+v", p)
		got, err := rt.e.store.ListSources(rt.t.Context(), p)
		want, wantErr := rt.model.ListSources(rt.t.Context(), p)
		if !rt.compare.samePage(got, want, err, wantErr) {
			return
		}
		p.After = want.Queues[len(want.Queues)-1].Name.Name
	}
}
