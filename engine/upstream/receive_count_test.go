package upstream_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

// stop shuts a node down in the same order as the server.
func (n *node) stop() {
	n.Drain()
	time.Sleep(100 * time.Millisecond) // the server also lets its running requests finish
	n.kill()
}

func TestDrainLetsOpenPollsDeliver(t *testing.T) {
	forBothQueueTypes(t, func(w *world, name string) {
		n := w.start()
		local, remote := n.pair(name, nil)
		time.AfterFunc(time.Second, n.stop)
		time.AfterFunc(19*time.Second, func() { remote.send("a") })
		local.wantFirstReceive(longPoll, "a")
	})
}

func TestDrainStartsNoPollAndWaitsForTheBuffer(t *testing.T) {
	forBothQueueTypes(t, func(w *world, name string) {
		n := w.start()
		local, remote := n.pair(name, nil)
		local.abandon(1, longPoll)
		time.Sleep(time.Second)

		polls := w.countCalls(upstream.ActionReceive, 0)
		go n.stop()
		time.Sleep(time.Second)
		remote.send("a")
		time.Sleep(time.Second)
		local.wantFirstReceive(longPoll, "a")

		n = w.start()
		n.Drain()
		remote.send("b")
		n.queue(name).wantReceive("")
		if got := polls.Load(); got != 0 {
			w.Errorf("%d polls started during the shutdown, want 0", got)
		}
	})
}

func TestDrainCommitsTheLastPull(t *testing.T) {
	forBothQueueTypes(t, func(w *world, name string) {
		n := w.start()
		_, remote := n.pair(name, nil)
		n.startSwitch(name, upstream.Pull)
		time.Sleep(time.Second)

		polls := w.countCalls(upstream.ActionReceive, 0)
		time.AfterFunc(10*time.Second, func() { remote.send("a") })
		began := time.Now()
		n.stop()
		if took := time.Since(began); polls.Load() != 0 || took.Round(time.Second) != 10*time.Second {
			w.Errorf("got %d new polls in %v, want none in 10s", polls.Load(), took)
		}

		remote.wantCount(0)
		w.start().queue(name).wantFirstReceive(longPoll, "a")
	})
}

func TestPullWaitsWhileItsDeletesFail(t *testing.T) {
	throttled := &engine.Error{Code: engine.Throttled, Text: "slow down"}
	for fault, c := range map[string]struct {
		err           error
		latency       time.Duration
		alsoExtension bool
	}{
		"throttled":         {err: throttled},
		"denied":            {err: &engine.Error{Code: engine.UpstreamFailed, Text: "denied", Err: upstream.ErrDenied}},
		"timing out":        {err: upstreamtest.ErrLost, latency: 10 * time.Second},
		"without extension": {err: throttled, alsoExtension: true},
	} {
		t.Run(fault, func(t *testing.T) {
			forBothQueueTypes(t, func(w *world, name string) {
				n := w.start()
				local, remote := n.pair(name, nil)
				n.startSwitch(name, upstream.Pull)
				w.aws.SetHook(func(action upstream.Action, _ bool) error {
					if action == upstream.ActionDelete || action == upstream.ActionChangeVisibility && c.alsoExtension {
						time.Sleep(c.latency)
						return c.err
					}
					return nil
				})

				remote.send("a")
				time.Sleep(time.Hour)
				local.delete(local.wantReceive("a"))
				if got := n.status(name); got.Totals.Deduplicated != 0 || got.Failure == nil {
					w.Errorf("got %d repeated receives and the failure %v, want none and a failure", got.Totals.Deduplicated, got.Failure)
				}

				w.aws.SetHook(nil)
				remote.send("b")
				local.wantDrain("b")
				remote.wantCount(0)
				if failure := n.status(name).Failure; failure != nil {
					w.Errorf("the status after the recovery has the failure %+v, want none", failure)
				}
			})
		})
	}
}

func TestPulledBatchesCountAgainstMemory(t *testing.T) {
	inWorld(t, func(w *world) {
		const batchBytes = 10 * 1000
		memory := &budget{limit: 3 * batchBytes}
		w.options.Memory = memory
		n := w.start()
		local, remote := n.pair("q", nil)
		remote.send(strings.Repeat(strings.Repeat("a", 1000)+" ", 200))
		w.countCalls(upstream.ActionDelete, time.Second)

		n.startSwitch("q", upstream.Pull)
		time.Sleep(time.Second / 2)
		local.wantCount(30)
		if got := memory.used.Load(); got != memory.limit {
			w.Errorf("%d bytes are reserved, want %d", got, memory.limit)
		}

		time.Sleep(time.Minute)
		local.wantCount(200)
		if got := memory.used.Load(); got != 0 {
			w.Errorf("an idle pull reserves %d bytes, want 0", got)
		}
	})
}

func TestSwitchRetriesAFailedRead(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		n.pair("q", nil)
		var hasFailed atomic.Bool
		w.aws.SetHook(func(action upstream.Action, _ bool) error {
			if action == upstream.ActionDescribe && !hasFailed.Swap(true) {
				return upstreamtest.ErrLost
			}
			return nil
		})
		n.completeSwitch("q", upstream.Pull)
	})
}
