package upstream_test

import (
	"log/slog"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/triage"
	"queues/engine/triage/search"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

func TestOperationsThatCannotReachTheUpstreamNameTheStage(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("q.fifo", nil)
		remote.send("a")
		bulk := triage.New(n.engine, slog.New(slog.DiscardHandler))
		matching := search.Filter{Text: "a"}

		_, err := bulk.DryRun(w.Context(), anybody, triage.Request{Kind: triage.Delete, Queue: local.name, Filter: matching}, nil, "")
		w.wantError(err, engine.NotLocal, "in the stage proxy, so a deletion")
		_, _, err = bulk.Do(w.Context(), anybody, triage.Request{Kind: triage.Redrive, Queue: local.name}, triage.Approval{})
		w.wantError(err, engine.NotLocal, "in the stage proxy, so a redrive")
		_, err = local.open(engine.ActionPeek).Tail(w.Context(), engine.TailParams{})
		w.wantError(err, engine.NotLocal, "in the stage proxy, so a tail")
		err = local.open(engine.ActionConfigure).Update(w.Context(), engine.SetModified, func(q *engine.Queue) error {
			q.Delay = time.Minute
			return nil
		})
		w.wantError(err, engine.NotLocal, "FIFO delay")
	})
}

func TestPurgeIsRejectedWhileTheUpstreamHasMessages(t *testing.T) {
	for _, stage := range []upstream.Stage{upstream.Pull, upstream.Local} {
		t.Run(string(stage), func(t *testing.T) {
			inWorld(t, func(w *world) {
				n := w.start()
				local, remote := n.pair("q", func(s *engine.Settings) { s.Delay = time.Minute })
				n.completeSwitch("q", stage)
				remote.send("a b")

				w.wantError(local.open(engine.ActionPurge).Purge(w.Context()), engine.NotLocal, "in the stage "+string(stage))

				time.Sleep(2 * time.Minute)
				local.wantCount(2)
				w.check(local.open(engine.ActionPurge).Purge(w.Context()))
				local.wantDrain("")
			})
		})
	}
}

func TestMoveTaskIsRejectedWhileDeadLettersWaitUpstream(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		upstreamtest.Create(w, n.engine, named("jobs"), nil)
		dead, remote := n.pair("dead", func(s *engine.Settings) { s.Delay = time.Minute })
		n.queue("jobs").configure(func(q *engine.Queue) { q.Redrive = &engine.Redrive{Target: dead.name, MaxReceives: 3} })
		n.completeSwitch("dead", upstream.Pull)
		remote.send("a")
		startMove := func() error {
			_, err := dead.open(engine.ActionStartMove).StartMove(w.Context(), anybody, new(n.queue("jobs").open(engine.ActionSend)), 0)
			return err
		}

		w.wantError(startMove(), engine.NotLocal, "in the stage pull, and its upstream still reports messages (1)")

		time.Sleep(2 * time.Minute)
		w.check(startMove())
		n.queue("jobs").wantDrain("a")
	})
}

func TestPurgeIsRejectedDuringAnOutage(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, _ := n.pair("q", nil)
		n.completeSwitch("q", upstream.Pull)
		w.breakCalls(upstream.ActionDescribe, upstreamtest.ErrLost)

		w.wantError(local.open(engine.ActionPurge).Purge(w.Context()), engine.NotLocal, "in the stage pull, and its upstream cannot be read")
		n.completeSwitch("q", upstream.Local)
		w.wantError(local.open(engine.ActionPurge).Purge(w.Context()), engine.NotLocal, "in the stage local, and its upstream cannot be read")

		// A deleted upstream has no messages.
		w.aws.SetHook(nil)
		w.aws.Delete("q")
		w.check(local.open(engine.ActionPurge).Purge(w.Context()))
	})
}

func TestRedriveIntoAStandardQueueInProxyIsRejected(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		n.pair("q", nil)
		upstreamtest.Create(w, n.engine, named("parked"), nil)
		n.queue("parked").send("a")
		bulk := triage.New(n.engine, slog.New(slog.DiscardHandler))
		redrive := triage.Request{Kind: triage.Redrive, Queue: named("parked"), To: named("q")}

		_, err := bulk.DryRun(w.Context(), anybody, redrive, nil, "")
		w.wantError(err, engine.NotLocal, "q is in the stage proxy")
		_, _, err = bulk.Do(w.Context(), anybody, redrive, triage.Approval{})
		w.wantError(err, engine.NotLocal, "q is in the stage proxy")
		_, err = n.queue("parked").open(engine.ActionStartMove).StartMove(w.Context(), anybody, new(n.queue("q").open(engine.ActionSend)), 0)
		w.wantError(err, engine.NotLocal, "q is in the stage proxy")

		n.completeSwitch("q", upstream.Pull)
		_, _, err = bulk.Do(w.Context(), anybody, redrive, triage.Approval{})
		w.check(err)
		n.queue("q").wantDrain("a")
	})
}

func TestDeletedUpstreamAddsNothingToTheCounts(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("q", func(s *engine.Settings) { s.Delay = 15 * time.Minute })
		n.completeSwitch("q", upstream.Local)
		remote.send("a b")
		wantDelayed := func(want int64) {
			w.Helper()
			time.Sleep(upstream.CountsTTL)
			got, err := local.open(engine.ActionInspect).TotalCounts(w.Context())
			if got.Delayed != want || err != nil {
				w.Fatalf("TotalCounts = %+v, %v; want %d delayed", got, err, want)
			}
		}

		wantDelayed(2)
		w.aws.Delete("q")
		wantDelayed(0)
	})
}
