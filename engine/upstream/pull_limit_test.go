package upstream_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/upstream"
)

const (
	pullLimit = 80_000
	// pullLimitWithPolls adds what the open polls return. Up to seven start, because their batches fit in the limit, and
	// the steady poll can reach the limit before the others finish.
	pullLimitWithPolls = pullLimit + 7*11_100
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

		local.wantStoredBytesUnder(pullLimitWithPolls)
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

// deadLetterTo makes the queue dead-letter a message after its first receive.
func (q queue) deadLetterTo(dead queue) {
	q.configure(func(q *engine.Queue) { q.Redrive = &engine.Redrive{Target: dead.name, MaxReceives: 1} })
}

// failAll receives without deleting, until a queue that dead-letters gets no more messages.
func (q queue) failAll() {
	for empty := 0; empty < 4; empty++ {
		if len(q.receive(20*time.Second)) > 0 {
			empty = 0
		}
	}
	q.wantCount(0)
}

// localPair returns a queue in Local that dead-letters to dead, and its upstream.
func (n *node) localPair(name string, dead queue) (local, remote queue) {
	n.w.Helper()
	local, remote = n.pair(name, nil)
	n.completeSwitch(name, upstream.Local)
	local.deadLetterTo(dead)
	return local, remote
}

func TestFailingQueueStopsNearThePullLimitWithoutStoppingOthers(t *testing.T) {
	for _, localDeadLetters := range []int{0, 6000} {
		t.Run(fmt.Sprint("localDeadLetters=", localDeadLetters), func(t *testing.T) {
			inWorld(t, func(w *world) {
				n := w.startWithPullLimit()
				dead := n.create("dead")
				dead.send(numberedBodies("s", localDeadLetters, 0))
				before := dead.storedBytes()
				local, remote := n.localPair("q", dead)
				other, otherRemote := n.localPair("other", n.create("other-dead"))

				remote.send(numberedBodies("b", 300, 1000))
				local.failAll()
				dead.wantStoredBytesUnder(before + pullLimitWithPolls)

				otherRemote.send(numberedBodies("m", 100, 1000))
				other.wantFirstReceives(100)

				w.check(dead.open(engine.ActionPurge).Purge(w.Context()))
				local.wantFirstReceives(100)
			})
		})
	}
}

func TestPastLocalDeadLettersDoNotStopAPull(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		dead, deadRemote := n.pair("dead", nil)
		n.completeSwitch("dead", upstream.Local)
		local, remote := n.localPair("q", dead)
		local.send(numberedBodies("s", 30, 10))
		local.failAll()
		dead.wantDrain(numberedBodies("s", 30, 10))

		deadRemote.send(numberedBodies("b", 300, 1000))
		time.Sleep(time.Minute)
		n.wantHeldBack("dead", true)

		remote.send(numberedBodies("m", 50, 10))
		local.wantFirstReceives(50)
	})
}

func TestFewDeadLettersDoNotStopAQueueAtThePullLimit(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		n.reachPullLimit("large")
		dead := n.create("dead")
		local, remote := n.localPair("q", dead)
		remote.send(numberedBodies("p", 6, 1000))
		local.failAll()
		dead.wantCount(6)

		remote.send(numberedBodies("m", 60, 10))
		local.wantFirstReceives(60)
	})
}

func TestOnlyItsOwnDeadLettersStopAQueue(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		dead, deadRemote := n.pair("dead", nil)
		deadRemote.send(numberedBodies("d", 75, 1000)) // far more than a share
		n.completeSwitch("dead", upstream.Local)
		time.Sleep(time.Minute)
		failing, failingRemote := n.localPair("failing", dead)
		healthy, healthyRemote := n.localPair("healthy", dead)
		healthyRemote.send("poison")
		healthy.failAll()

		failingRemote.send(numberedBodies("b", 300, 1000))
		failing.failAll()
		n.wantHeldBack("failing", true)

		healthyRemote.send(numberedBodies("m", 100, 1000))
		healthy.wantFirstReceives(100)
		for name, want := range map[string]string{"failing": "dead", "healthy": "", "dead": ""} {
			q, err := n.engine.LookupName(w.Context(), n.status(name).Queue)
			w.check(err)
			if got := n.BlockingDeadLetters(w.Context(), q); got != want {
				w.Errorf("BlockingDeadLetters(%s) = %q, want %q", name, got, want)
			}
		}
	})
}

func TestBlockedSwitchNamesTheDeadLetterQueue(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		dead := n.create("dead")
		local, remote := n.localPair("q", dead)
		n.completeSwitch("q", upstream.Pull)
		remote.send(numberedBodies("b", 150, 1000))
		local.failAll()

		n.startSwitch("q", upstream.Local)
		time.Sleep(time.Minute)
		n.wantPending("q", "dead letters in dead")

		w.check(dead.open(engine.ActionPurge).Purge(w.Context()))
		time.Sleep(time.Minute)
		if got := n.status("q").Stage; got != upstream.Local {
			w.Errorf("the stage is %s, want local once the dead letters are gone", got)
		}
	})
}

func TestQueueBeyondItsShareSwitchesAndItsBacklogIsNotPassed(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		local, remote := n.pair("q", nil)
		remote.send(numberedBodies("b", 40, 1000)) // twice its share
		n.completeSwitch("q", upstream.Pull)
		time.Sleep(time.Minute)
		n.reachPullLimit("large")
		remote.send(numberedBodies("b", 15, 1000))

		n.completeSwitch("q", upstream.Local)
		remote.wantCount(15)

		local.send(numberedBodies("s", 200, 10))
		for range 4 {
			local.wantFirstReceives(10)
			time.Sleep(2 * time.Second)
		}
		remote.wantCount(0)
	})
}

func TestEmptyQueueJudgesItsBacklogByItsEarlierMessages(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		local, remote := n.pair("q", nil)
		n.completeSwitch("q", upstream.Pull)
		remote.send(numberedBodies("a", 5, 100))
		local.wantFirstReceives(5)
		n.completeSwitch("q", upstream.Proxy)
		time.Sleep(time.Minute)
		remote.send(numberedBodies("b", 50, 100))

		n.startSwitch("q", upstream.Local)

		if got := n.status("q").Stage; got != upstream.Local {
			w.Errorf("the stage is %s, want local at once", got)
		}
	})
}

func TestEachQueueAddsOnlyItsShareAndABatchToThePullLimit(t *testing.T) {
	for _, count := range []int{2, 20} {
		t.Run(fmt.Sprint("queues=", count), func(t *testing.T) {
			inWorld(t, func(w *world) {
				n := w.startWithPullLimit()
				var all []queue
				for i := range count {
					local, remote := n.pair(fmt.Sprint("q", i), nil)
					remote.send(numberedBodies("b", 600, 100))
					all = append(all, local)
				}

				var stored int64
				for _, q := range all {
					n.startSwitch(q.name.Name, upstream.Local)
					time.Sleep(time.Minute)
					stored += q.storedBytes()
				}

				const batchBytes = 2000
				if want := int64(pullLimit + pullLimit/2 + count*batchBytes); stored < pullLimit || stored > want {
					w.Errorf("the queues hold %d bytes, want %d to %d", stored, pullLimit, want)
				}
			})
		})
	}
}

func TestNewSendsDoNotPassABacklogBesideAnotherBacklog(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		n.reachPullLimit("large")
		local, remote := n.pair("q", nil)
		remote.send(numberedBodies("b", 60, 1000)) // within the limit, but more than its share
		n.startSwitch("q", upstream.Local)
		time.Sleep(time.Minute)
		n.wantPending("q", "--max-pull-bytes")

		local.send(numberedBodies("s", 100, 10))
		received, fromBacklog := 0, 0
		for ; received < 60; time.Sleep(time.Second) {
			got := local.receive(20 * time.Second)
			local.delete(got)
			received += len(got)
			fromBacklog += strings.Count(bodiesOf(got), "b")
		}
		if fromBacklog < 50 {
			w.Errorf("%d of the first 60 deliveries are from the backlog, want all but one batch", fromBacklog)
		}

		local.wantFirstReceives(160 - received)
		time.Sleep(time.Minute)
		if got := n.status("q").Stage; got != upstream.Local {
			w.Errorf("the stage is %s, want local once the backlog is gone", got)
		}
	})
}

func TestSwitchDoesNotRelyOnRoomThatOtherQueuesCanTake(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		_, remote := n.pair("q", nil)
		remote.send(numberedBodies("a", 1, 1000))
		n.completeSwitch("q", upstream.Pull)
		time.Sleep(time.Minute)
		n.completeSwitch("q", upstream.Proxy)
		time.Sleep(time.Minute)
		remote.send(numberedBodies("b", 60, 1000))

		n.startSwitch("q", upstream.Local)
		if got := n.status("q").Stage; got != upstream.Pull {
			w.Errorf("the stage is %s, want pull while the backlog exceeds the queue's share", got)
		}

		time.Sleep(time.Minute)
		if got := n.status("q").Stage; got != upstream.Local {
			w.Errorf("the stage is %s, want local once the backlog is pulled", got)
		}
	})
}

func TestSwitchIgnoresACountFromBeforeTheBacklog(t *testing.T) {
	forBothQueueTypes(t, func(w *world, name string) {
		n := w.startWithPullLimit()
		local, remote := n.pair(name, nil)
		n.RefreshCounts(w.Context(), 0, func(engine.QueueID) bool { return true })
		remote.send(numberedBodies("b", 300, 1000))
		time.Sleep(time.Millisecond)

		n.startSwitch(name, upstream.Local)
		time.Sleep(time.Minute)

		n.wantPending(name, "--max-pull-bytes")
		local.wantStoredBytesUnder(pullLimitWithPolls)
	})
}

func TestFIFOQueueDoesNotPassThePullLimitOnACountFromBeforeTheSwitch(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		local, remote := n.pair("q.fifo", nil)
		n.completeSwitch("q.fifo", upstream.Pull)

		// Single messages start no extra polls, which could pass the limit too.
		for i := 0; local.storedBytes() < pullLimit; i++ {
			remote.send(numberedBodies(fmt.Sprint("a", i, "-"), 1, 1000))
			time.Sleep(5 * time.Second)
		}
		time.Sleep(time.Minute) // for the open poll to end
		before := local.storedBytes()
		n.RefreshCounts(w.Context(), 0, func(engine.QueueID) bool { return true })
		remote.send(numberedBodies("b", 300, 1000))
		time.Sleep(time.Millisecond)

		n.startSwitch("q.fifo", upstream.Local)
		time.Sleep(time.Minute)

		local.wantStoredBytesUnder(before)
	})
}

func TestFIFOQueueThatHasPulledEverythingSwitchesAtThePullLimit(t *testing.T) {
	for name, reachLimit := range map[string]func(*node){
		"Backlog":     func(n *node) { n.reachPullLimit("large") },
		"FIFOBacklog": func(n *node) { n.reachPullLimit("large.fifo") },
		"DeadLetters": func(n *node) {
			failing, remote := n.localPair("failing", n.create("dead"))
			remote.send(numberedBodies("b", 300, 1000))
			failing.failAll()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				n := w.startWithPullLimit()
				local, remote := n.pair("q.fifo", nil)
				pulled := numberedBodies("a", 30, 1000) // more than its share
				remote.send(pulled)
				n.completeSwitch("q.fifo", upstream.Pull)
				time.Sleep(time.Minute)
				reachLimit(n)
				time.Sleep(time.Minute) // for the open poll to end
				local.send("a-late")

				n.completeSwitch("q.fifo", upstream.Local)

				local.send("a-last")
				local.wantDrain(pulled + " a-late a-last")
			})
		})
	}
}

func TestPullLimitHoldsWhileAFIFOSwitchIsPending(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.startWithPullLimit()
		local, remote := n.pair("q.fifo", nil)
		n.startSwitch("q.fifo", upstream.Local)

		// A direct producer keeps the switch pending, and the upstream nearly empty.
		for body := range strings.FieldsSeq(numberedBodies("a", 200, 1000)) {
			remote.send(body)
			time.Sleep(5 * time.Second)
		}

		local.wantStoredBytesUnder(pullLimit + pullLimit/2 + 11_000)
		n.wantPending("q.fifo", "--max-pull-bytes")
	})
}

func TestBlockedSwitchReadsTheCountsOncePerPoll(t *testing.T) {
	forBothQueueTypes(t, func(w *world, name string) {
		w.startWithPullLimit().reachPullLimit(name)
		var reads atomic.Int64
		w.aws.SetHook(func(action upstream.Action, isResponse bool) error {
			if action == upstream.ActionDescribe && !isResponse {
				reads.Add(1)
			}
			return nil
		})

		time.Sleep(10 * upstream.DefaultWaits.Poll)

		if got := reads.Load(); got > 11 {
			w.Errorf("the counts were read %d times during ten polls' waits, want at most 11", got)
		}
	})
}

func TestBacklogAtThePullLimitDoesNotBlockASwitchUnderSteadyTraffic(t *testing.T) {
	for _, delay := range []time.Duration{0, 10 * time.Second} {
		t.Run(fmt.Sprint("delay=", delay), func(t *testing.T) {
			inWorld(t, func(w *world) {
				n := w.startWithPullLimit()
				n.reachPullLimit("large")
				local, remote := n.pair("q", func(s *engine.Settings) { s.Delay = delay })
				remote.send(numberedBodies("a", 3, 1000)) // the local queue is empty, so their size is unknown
				time.Sleep(delay)

				n.startSwitch("q", upstream.Local)
				for i := 0; n.status("q").Stage != upstream.Local; i++ {
					if i == 300 {
						w.Fatalf("the status is %+v, want the stage local", n.status("q"))
					}
					local.send(numberedBodies("m", 2, 1000))
					time.Sleep(200 * time.Millisecond)
					local.delete(local.receive(0))
				}
			})
		})
	}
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

func TestBacklogAtThePullLimitDoesNotBlockTheSwitchOfAShortBacklog(t *testing.T) {
	for name, limits := range map[string]engine.ByteLimits{"WithoutStorageLimits": {}, "WithStorageLimits": {Queue: 200_000}} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.limits = limits
				n := w.startWithPullLimit()
				large := n.reachPullLimit("large")
				local, remote := n.pair("q", nil)
				remote.send(numberedBodies("a", 4, 1000))

				n.completeSwitch("q", upstream.Local)

				time.Sleep(time.Hour)
				local.wantStoredBytesUnder(pullLimitWithPolls - large.storedBytes())
				local.wantFirstReceives(4)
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
