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
func (w *randomTest) startMove() {
	q := w.queue()
	if q == nil || w.view.hasUnorderedMessages(q) {
		return
	}

	p := engine.StartMoveParams{Source: q.real, Rate: pick(w.gen, 0, 0, 1, 5)}
	if w.gen.chance(2) {
		name := w.gen.queueName(w.gen.mostly(q.kind))
		p.Target = &name
	}
	if w.view.sharesTarget(p.Target) || w.view.partitioned(q) && w.view.mayFailMidway(q, p.Target) {
		return
	}
	inOneGo := q.kind == engine.FIFO || w.view.partitioned(q)
	if inOneGo {
		p.Rate = 0
	}

	w.log.note("StartMove %v, rate %d, target %v", q, p.Rate, p.Target)
	got, err := w.e.store.StartMove(w.t.Context(), p)
	p.Source = q.model
	want, wantErr := w.model.StartMove(w.t.Context(), p)
	if err != nil && wantErr != nil && w.view.busy(q) && p.Target != nil && w.model.data.named(*p.Target) == nil {
		// Two things are wrong, and either may be reported.
		return
	}
	if !w.compare.sameError(err, wantErr) {
		return
	}

	w.tasks = append(w.tasks, taskPair{queue: q, real: got.ID, model: want.ID})
	w.compare.sameTask(got, want)
	if inOneGo {
		w.drainMoves()
		w.cancel(q, w.tasks[len(w.tasks)-1]) // it may be waiting for hidden messages
	}
}

// listMoves returns a source's tasks in both stores, and false when it is gone.
func (w *randomTest) listMoves(q *queuePair) (got, want []engine.MoveTask, exists bool) {
	w.t.Helper()
	got, err := w.e.store.ListMoves(w.t.Context(), engine.ListMovesParams{Source: q.real, Limit: 20})
	want, wantErr := w.model.ListMoves(w.t.Context(), engine.ListMovesParams{Source: q.model, Limit: 20})
	return got, want, w.compare.sameError(err, wantErr)
}

// moveStep does one step of the store's tasks and has the model do as much.
func (w *randomTest) moveStep() {
	w.stepMoves()
}

func (w *randomTest) stepMoves() engine.SweepResult {
	w.t.Helper()
	w.log.note("Move")
	result, err := w.e.store.Move(w.t.Context())
	if err != nil {
		w.log.failf("%v", err)
	}

	progress := make(map[engine.MoveID]engine.MoveTask)
	for _, t := range w.tasks {
		got, _, exists := w.listMoves(t.queue)
		i := slices.IndexFunc(got, func(m engine.MoveTask) bool { return m.ID == t.real })
		if exists && i >= 0 {
			progress[t.model] = got[i]
		}
	}
	w.model.moveProgress = func(id engine.MoveID) (int64, bool) {
		task := progress[id]
		return task.Moved, task.Status != engine.MoveRunning
	}
	if _, err := w.model.Move(w.t.Context()); err != nil {
		w.log.failf("the model: %v", err)
	}

	for _, q := range w.queues {
		got, want, exists := w.listMoves(q)
		if !exists {
			continue
		}
		if len(got) != len(want) {
			w.log.failf("%d tasks of %v are listed, the model has %d", len(got), q, len(want))
		}
		for i := range want {
			if got[i].Status == engine.MoveCancelling && want[i].Status == engine.MoveCancelled {
				got[i].Status = want[i].Status
			}
			w.compare.sameTask(got[i], want[i])
			w.compare.checkRate(got[i])
		}
	}
	return result
}

// drainMoves steps until nothing is left to do at once: then every task without
// a rate has ended, or has announced its next step.
func (w *randomTest) drainMoves() {
	w.t.Helper()
	result := w.stepMoves()
	for i := 0; result.More; i++ {
		if i > maxSweeps {
			w.log.failf("there is more to move after %d steps", i)
		}
		result = w.stepMoves()
	}

	stepsSoon := !result.Next.IsZero() && result.Next.Sub(w.e.clock.Now()) <= movePause
	for _, q := range w.queues {
		got, _, _ := w.listMoves(q)
		for _, t := range got {
			stalled := t.Status == engine.MoveRunning && t.Rate == 0 && !stepsSoon
			if t.Status == engine.MoveCancelling || stalled {
				w.log.failf("a task with nothing left to do has the status %d", t.Status)
			}
		}
	}
}

// cancelMove cancels a task, possibly one that has ended.
func (w *randomTest) cancelMove() {
	if len(w.tasks) == 0 {
		return
	}
	t := w.tasks[len(w.tasks)-1-w.gen.rng.IntN(min(3, len(w.tasks)))]
	q := t.queue
	if w.gen.chance(10) {
		q = pick(w.gen, w.queues...)
	}
	w.cancel(q, t)
}

func (w *randomTest) cancel(q *queuePair, t taskPair) {
	w.log.note("CancelMove %v", q)
	_, err := w.e.store.CancelMove(w.t.Context(), engine.CancelMoveParams{Source: q.real, Task: t.real})
	_, wantErr := w.model.CancelMove(w.t.Context(), engine.CancelMoveParams{Source: q.model, Task: t.model})
	if w.compare.sameError(err, wantErr) {
		w.drainMoves()
	}
}

// listSources compares the sources of a target.
func (w *randomTest) listSources() {
	p := engine.ListSourcesParams{Target: w.gen.queueName(w.gen.kind()), Limit: pick(w.gen, 1, 2, 10)}
	for {
		w.log.note("ListSources %+v", p)
		got, err := w.e.store.ListSources(w.t.Context(), p)
		want, wantErr := w.model.ListSources(w.t.Context(), p)
		if !w.compare.samePage(got, want, err, wantErr) {
			return
		}
		p.After = want.Queues[len(want.Queues)-1].Name.Name
	}
}
