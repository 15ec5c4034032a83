package upstream_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/upstream"
)

const (
	pullLimit = 80_000
	// pullLimitWithMargin adds the margin of an eighth, and a batch from each of three polls.
	pullLimitWithMargin = pullLimit + pullLimit/8 + 3*11_000
)

func (w *world) startWithPullLimit() *node {
	w.options.MaxPullBytes = pullLimit
	return w.start()
}

func (q queue) wantStoredBytesUnder(limit int64) {
	q.w.Helper()
	if got := q.storedBytes(); got > limit {
		q.w.Fatalf("%s holds %d bytes, want at most %d", q.name.Name, got, limit)
	}
}

// reachPullLimit switches a queue with a backlog beyond pullLimit, and waits until its pull has stopped.
func (n *node) reachPullLimit(name string) queue {
	n.w.Helper()
	local, remote := n.pair(name, nil)
	remote.send(numberedBodies("b", 300, 1000))
	n.startSwitch(name, upstream.Local)
	time.Sleep(time.Minute)
	n.wantPending(name, "--max-pull-bytes")
	return local
}

func TestLocalSendsDoNotCountTowardThePullLimit(t *testing.T) {
	forBothQueueTypes(t, func(w *world, name string) {
		n := w.startWithPullLimit()
		busy, busyRemote := n.pair(name, nil)
		other, otherRemote := n.pair("other", nil)
		n.completeSwitch(name, upstream.Local)
		n.completeSwitch("other", upstream.Local)
		busy.send(numberedBodies("s", 300, 1000))
		time.Sleep(time.Minute) // for the open polls to end

		busyRemote.send(numberedBodies("m", 30, 1000))
		otherRemote.send(numberedBodies("m", 30, 1000))
		time.Sleep(time.Minute)

		busy.wantCount(330)
		other.wantCount(30)
	})
}

func TestBacklogThatDoesNotFitIsDeliveredBeforeNewSends(t *testing.T) {
	for name, start := range map[string]func(*world) *node{
		"PullLimit": (*world).startWithPullLimit,
		"Disk": func(w *world) *node {
			w.limitSpace(pullLimit, 0)
			return w.start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				n := start(w)
				local, remote := n.pair("q", nil)
				remote.send(numberedBodies("b", 500, 1000))
				n.startSwitch("q", upstream.Local)

				backlog := 0
				for received := 0; received < 500; time.Sleep(time.Second) {
					got := local.receive(20 * time.Second)
					local.delete(got)
					local.send(numberedBodies("s", len(got), 1000))
					received += len(got)
					backlog += strings.Count(bodiesOf(got), "b")
				}
				if backlog < 490 {
					w.Errorf("%d of the first 500 deliveries are from the backlog, want all but one batch", backlog)
				}

				local.wantFirstReceives(460)
				time.Sleep(time.Minute)
				if got := n.status("q").Stage; got != upstream.Local {
					w.Errorf("the stage is %s, want local once the backlog fits", got)
				}
			})
		})
	}
}

func TestPullLimitHoldsInLocalAndConsumersMakeRoomForTheBacklog(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		local, remote := n.pair("q", nil)
		n.completeSwitch("q", upstream.Local)
		remote.send(numberedBodies("b", 300, 1000))
		time.Sleep(time.Hour)

		local.wantStoredBytesUnder(pullLimitWithMargin)
		n.wantHeldBack("q", true)

		// The queue never shrinks, because each deleted message is replaced.
		for range 100 {
			got := local.receive(0)
			local.delete(got)
			local.send(numberedBodies("s", len(got), 1000))
			time.Sleep(2 * time.Second)
		}
		remote.wantCount(0)
	})
}

func TestDeadLettersOfPulledMessagesCountTowardThePullLimit(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		dead := n.create("dead")
		local, remote := n.pair("q", nil)
		n.completeSwitch("q", upstream.Local)
		local.configure(func(q *engine.Queue) { q.Redrive = &engine.Redrive{Target: dead.name, MaxReceives: 1} })

		remote.send(numberedBodies("b", 300, 1000))
		for range 100 {
			local.receive(20 * time.Second)
		}
		local.wantCount(0)
		dead.wantStoredBytesUnder(pullLimitWithMargin)

		// A queue that shares the dead-letter queue still has its part of the margin.
		other, otherRemote := n.pair("other", nil)
		n.completeSwitch("other", upstream.Local)
		other.configure(func(q *engine.Queue) { q.Redrive = &engine.Redrive{Target: dead.name, MaxReceives: 1} })
		otherRemote.send(numberedBodies("m", 100, 1000))
		other.wantFirstReceives(100)

		w.check(dead.open(engine.ActionPurge).Purge(w.Context()))
		local.wantFirstReceives(100)
	})
}

func TestBacklogAtThePullLimitDoesNotBlockABusyQueuesSwitch(t *testing.T) {
	forBothQueueTypes(t, func(w *world, name string) {
		n := w.startWithPullLimit()
		n.reachPullLimit("large")
		local, remote := n.pair(name, nil)
		remote.send(numberedBodies("a", 100, 1000))

		n.startSwitch(name, upstream.Local)
		local.wantFirstReceives(100)

		// The consumers never delete this message, so the queue is never empty.
		local.send("slow")
		for i := 0; n.status(name).Stage != upstream.Local; i++ {
			if i == 600 {
				w.Fatalf("the status is %+v, want the stage local", n.status(name))
			}
			time.Sleep(time.Second)
			local.send(fmt.Sprint("m", i))
			local.delete(slices.DeleteFunc(local.receive(time.Second), func(d engine.Delivery) bool { return d.Body == "slow" }))
		}
	})
}

func TestBacklogAtThePullLimitDoesNotBlockAnUnconsumedQueuesSwitch(t *testing.T) {
	for name, limits := range map[string]engine.ByteLimits{"WithoutStorageLimits": {}, "WithStorageLimits": {Queue: 200_000}} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.limits = limits
				n := w.startWithPullLimit()
				large := n.reachPullLimit("large")
				local, remote := n.pair("q", nil)
				remote.send(numberedBodies("a", 60, 1000))

				n.completeSwitch("q", upstream.Local)

				time.Sleep(time.Hour)
				local.wantStoredBytesUnder(pullLimitWithMargin - large.storedBytes())
				local.wantFirstReceives(60)
			})
		})
	}
}

func TestDeletedQueueReturnsItsPartOfThePullLimit(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		large := n.reachPullLimit("large")
		local, remote := n.pair("q", nil)
		remote.send(numberedBodies("a", 60, 1000))
		n.completeSwitch("q", upstream.Pull)
		time.Sleep(time.Minute)
		n.wantHeldBack("q", true)

		w.check(w.model.DeleteQueue(w.Context(), engine.DeleteQueueParams{Queue: large.open(engine.ActionInspect).ID}))
		time.Sleep(time.Minute)

		local.wantCount(60)
	})
}
