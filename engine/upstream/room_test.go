package upstream_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

// numberedBodies returns count space-separated bodies of about size bytes, in a FIFO queue's group.
func numberedBodies(group string, count, size int) string {
	bodies := make([]string, count)
	for i := range bodies {
		bodies[i] = fmt.Sprint(group, i, strings.Repeat("x", size))
	}
	return strings.Join(bodies, " ")
}

func (q queue) storedBytes() int64 {
	q.w.Helper()
	stats, err := q.open(engine.ActionInspect).Stats(q.w.Context())
	q.w.check(err)
	return stats.Bytes
}

func (n *node) wantHeldBack(name string, want bool) {
	n.w.Helper()
	if s := n.status(name); s.HeldBack.IsZero() == want || s.Failure != nil {
		n.w.Errorf("%s has HeldBack %v and the failure %+v, want it held back: %t, and no failure", name, s.HeldBack, s.Failure, want)
	}
}

// wantFirstReceives receives and deletes count messages, none of which may have been received before.
func (q queue) wantFirstReceives(count int) {
	q.w.Helper()
	for count > 0 {
		got := q.receive(20 * time.Second)
		if len(got) == 0 {
			q.w.Fatalf("Receive from %s returned nothing, want %d more messages", q.name.Name, count)
		}
		for _, d := range got {
			if d.Receives != 1 {
				q.w.Fatalf("Receive from %s returned %.4s with %d receives, want 1", q.name.Name, d.Body, d.Receives)
			}
		}
		q.delete(got)
		count -= len(got)
	}
}

// limitSpace gives the store a size, which only the pull respects.
func (w *world) limitSpace(bytes, margin int64) {
	w.options.Space = func() upstream.Space {
		stats, _ := w.model.Stats(context.Background(), engine.StatsParams{}) // the model fails only for one queue
		space := upstream.Space{Free: bytes, Margin: margin}
		for _, q := range stats.Queues {
			space.Free -= q.Bytes
		}
		return space
	}
}

func (n *node) create(name string) queue {
	upstreamtest.Create(n.w, n.engine, named(name), nil)
	return n.queue(name)
}

// wantPending checks that a switch to local is blocked in pull, and what it waits for.
func (n *node) wantPending(name, text string) {
	n.w.Helper()
	if s := n.status(name); s.Stage != upstream.Pull || !s.IsBlocked || !strings.Contains(s.WaitsFor, text) {
		n.w.Fatalf("%s is in %s, waits for %q, and has IsBlocked %t; want it blocked in pull, waiting for %q", name, s.Stage, s.WaitsFor, s.IsBlocked, text)
	}
}

// fill sends messages of 1 kB until the queue rejects one with the code, and returns how many it has accepted.
func (q queue) fill(code engine.Code) int {
	q.w.Helper()
	for i := range 1000 {
		if _, err := q.trySend(fmt.Sprint("f", i, strings.Repeat("x", 1000))); err != nil {
			q.w.wantError(err, code, "full")
			return i
		}
	}
	q.w.Fatalf("%s has accepted 1,000 messages, want it to enforce its limit", q.name.Name)
	return 0
}

func hideForTwelveHours(s *engine.Settings) { s.VisibilityTimeout = 12 * time.Hour }

func TestQueueStaysInPullUntilItHasRoom(t *testing.T) {
	forBothQueueTypes(t, func(w *world, name string) {
		w.limits = engine.ByteLimits{Queue: 40_000, Account: 60_000}
		n := w.start()
		local, remote := n.pair(name, nil)
		remote.send(numberedBodies("a", 200, 1000))

		n.startSwitch(name, upstream.Local)
		time.Sleep(time.Hour)

		n.wantPending(name, "under half of --max-queue-bytes")
		remote.wantCount(0)
		local.send("a-last")
		other := n.create("other")
		other.send(numberedBodies("s", 35, 1000))
		other.wantFirstReceives(35)

		local.wantFirstReceives(201)
		n.completeSwitch(name, upstream.Local)
		if got := local.fill(engine.QueueFull); got < 35 || got > 40 {
			w.Errorf("the local queue has accepted %d messages of 1 kB, want its limit of 40 kB", got)
		}
	})
}

func TestSteadySendsDoNotLetABacklogExpire(t *testing.T) {
	for _, isLocalFirst := range []bool{false, true} {
		t.Run(fmt.Sprint("isLocalFirst=", isLocalFirst), func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.limits = engine.ByteLimits{Queue: 40_000, Account: 60_000}
				n := w.start()
				local, remote := n.pair("q", nil)
				remote.configure(func(q *engine.Queue) { q.Retention = time.Minute })
				waiting := 0
				if isLocalFirst {
					n.completeSwitch("q", upstream.Local)
					waiting = 30
					local.send(numberedBodies("w", waiting, 1000))
				}
				remote.send(numberedBodies("b", 200, 1000))
				n.startSwitch("q", upstream.Local)

				for range 120 {
					time.Sleep(time.Second)
					got := local.receive(0)
					local.delete(got)
					local.send(numberedBodies("s", len(got), 1000))
				}

				local.wantFirstReceives(waiting + 200)
			})
		})
	}
}

func TestPullOfALocalQueueLeavesSendersTheirRoomAndTheirLimit(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits = engine.ByteLimits{Queue: 40_000, Account: 100_000}
		n := w.start()
		local, remote := n.pair("q", nil)
		n.completeSwitch("q", upstream.Local)

		remote.send(numberedBodies("b", 200, 1000))
		time.Sleep(time.Minute)

		remote.wantCount(0)
		sent := local.fill(engine.QueueFull)
		if sent < 35 || sent > 70 {
			w.Errorf("the queue has accepted %d messages of 1 kB, want its limit of 40 kB, and what the pull has overestimated", sent)
		}
		n.create("other").send(numberedBodies("s", 35, 1000))

		// The exemption ends with the backlog.
		local.wantFirstReceives(200 + sent)
		time.Sleep(time.Minute)
		if got := local.fill(engine.QueueFull); got > 40 {
			w.Errorf("the emptied queue has accepted %d messages of 1 kB, want its limit of 40 kB", got)
		}
	})
}

func TestLargeQueueEscapesAnOutageWithoutRejectingSends(t *testing.T) {
	forBothQueueTypes(t, func(w *world, name string) {
		w.limits = engine.ByteLimits{Queue: 40_000, Account: 60_000}
		n := w.start()
		local, remote := n.pair(name, nil)
		remote.send(numberedBodies("a", 200, 1000))
		n.startSwitch(name, upstream.Local)
		time.Sleep(time.Minute)
		w.aws.SetHook(func(upstream.Action, bool) error { return upstreamtest.ErrLost })

		w.check(n.trySwitch(name, upstream.SwitchParams{To: upstream.Local, SendersPaused: name == "q.fifo"}))

		local.send(numberedBodies("s", 35, 1000))
		local.fill(engine.QueueFull)
	})
}

func TestLargeQueueEscapesAnUpstreamThatFailsOnlySends(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits.Queue = 40_000
		n := w.start()
		local, remote := n.pair("q", nil)
		remote.send(numberedBodies("a", 200, 1000))
		n.startSwitch("q", upstream.Local)
		time.Sleep(time.Minute)
		w.breakCalls(upstream.ActionSend, upstreamtest.ErrLost)

		n.startSwitch("q", upstream.Local)

		local.send("s")
	})
}

// failOnBacklog returns a local queue whose consumers have dead-lettered a pulled backlog of 200 kB.
func (n *node) failOnBacklog() (local, dead queue) {
	dead = n.create("dead")
	local, remote := n.pair("q", nil)
	n.completeSwitch("q", upstream.Local)
	local.configure(func(q *engine.Queue) { q.Redrive = &engine.Redrive{Target: dead.name, MaxReceives: 1} })

	remote.send(numberedBodies("m", 200, 1000))
	for range 50 {
		local.receive(20 * time.Second)
	}
	dead.wantCount(200)
	return local, dead
}

func TestRedriveOfAPulledBacklogToItsSourceLeavesSendersTheirRoom(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits = engine.ByteLimits{Queue: 40_000, Account: 60_000}
		local, dead := w.start().failOnBacklog()

		_, err := dead.open(engine.ActionStartMove).StartMove(w.Context(), anybody, new(local.open(engine.ActionSend)), 0)
		w.check(err)
		time.Sleep(time.Minute)

		dead.wantCount(0)
		local.send(numberedBodies("s", 35, 1000))
	})
}

func TestSteadyPullDoesNotLiftTheLimitOfSenders(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits.Queue = 40_000
		n := w.start()
		local, remote := n.pair("q", nil)
		n.completeSwitch("q", upstream.Local)

		sent := 0
		for range 20 {
			remote.send("event")
			time.Sleep(time.Second)
			sent += local.fill(engine.QueueFull)
			time.Sleep(time.Minute)
		}

		remote.wantCount(0)
		if sent < 35 || sent > 48 {
			w.Errorf("the queue has accepted %d messages of 1 kB, want its limit of 40 kB and at most a fifth more", sent)
		}
	})
}

func TestQueueWithABacklogEscapesAnUpstreamThatFailsOnlyReceives(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits.Queue = 40_000
		n := w.start()
		_, remote := n.pair("q", nil)
		n.completeSwitch("q", upstream.Pull)
		w.breakCalls(upstream.ActionReceive, upstreamtest.ErrLost)
		time.Sleep(time.Minute)
		remote.send("a b c")

		n.startSwitch("q", upstream.Local)

		if got := n.status("q").Stage; got != upstream.Local {
			w.Errorf("the stage is %s, want local", got)
		}
	})
}

func TestDetachWaitsUntilThePulledBacklogFitsTheLimits(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits.Account = 60_000
		n := w.start()
		local, remote := n.pair("q", nil)
		n.completeSwitch("q", upstream.Local)
		remote.send(numberedBodies("a", 200, 1000))
		time.Sleep(time.Minute)
		w.aws.Delete("q")

		const force = false
		w.wantError(n.Remove(w.Context(), anybody, local.name, force), engine.InvalidUpstream, "sends to any queue could fail")

		local.wantFirstReceives(200)
		time.Sleep(time.Minute)
		w.check(n.Remove(w.Context(), anybody, local.name, force))
	})
}

func TestDetachWaitsOnlyForDeadLettersThatWouldFillTheAccount(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits.Account = 60_000
		n := w.start()
		local, dead := n.failOnBacklog()
		w.aws.Delete("q")

		const force = false
		w.wantError(n.Remove(w.Context(), anybody, local.name, force), engine.InvalidUpstream, "sends to any queue could fail")

		for range 18 {
			dead.delete(dead.receive(0))
		}
		w.check(n.Remove(w.Context(), anybody, local.name, force))
		local.send(numberedBodies("s", 30, 1000))
	})
}

func TestDetachWaitsForDeadLettersThatWouldFillTheirQueue(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits.Queue = 60_000
		n := w.start()
		local, dead := n.failOnBacklog()
		w.aws.Delete("q")

		const force = false
		w.wantError(n.Remove(w.Context(), anybody, local.name, force), engine.InvalidUpstream, "sends to any queue could fail")

		for range 18 {
			dead.delete(dead.receive(0))
		}
		w.check(n.Remove(w.Context(), anybody, local.name, force))
		dead.send(numberedBodies("s", 30, 1000))
	})
}

func TestQueuesThatBecomeLocalTogetherLeaveSendersTheirRoom(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits.Account = 100_000
		n := w.start()
		names := []string{"a", "b", "c", "d", "e", "f"}
		for _, name := range names {
			_, remote := n.pair(name, nil)
			remote.send(numberedBodies("m", 40, 1000))
			n.completeSwitch(name, upstream.Pull)
		}
		time.Sleep(time.Minute)

		for _, name := range names {
			go n.startSwitch(name, upstream.Local)
		}
		time.Sleep(time.Minute)

		n.create("other").send(numberedBodies("s", 90, 1000))
	})
}

func TestEmptyQueueBecomesLocalUnlessItsAccountIsNearlyFull(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits.Account = 100_000
		n := w.start()
		other := n.create("other")
		n.pair("first", nil)
		n.pair("second", nil)

		other.send(strings.Repeat("x", 76_000))
		n.completeSwitch("first", upstream.Local)

		other.send(strings.Repeat("x", 20_000))
		n.startSwitch("second", upstream.Local)
		time.Sleep(time.Minute)
		n.wantPending("second", "--max-account-bytes")
	})
}

func TestDelayedStandardQueueCatchesUpUnderSteadySends(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits.Queue = 1_000_000
		n := w.start()
		local, _ := n.pair("q", func(s *engine.Settings) { s.Delay = 10 * time.Second })

		for i := range 40 {
			local.send("m")
			time.Sleep(time.Second)
			if i == 20 {
				n.startSwitch("q", upstream.Local)
			}
		}

		if got := n.status("q").Stage; got != upstream.Local {
			w.Errorf("the stage is %s, want local", got)
		}
	})
}

func TestDelayThatAppearsDuringASwitchKeepsAFIFOQueueInPull(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		_, remote := n.pair("q.fifo", nil)
		n.startSwitch("q.fifo", upstream.Local)
		for n.status("q.fifo").Stage != upstream.Closing {
			time.Sleep(time.Second)
		}

		time.Sleep(40 * time.Second)
		remote.configure(func(q *engine.Queue) { q.Delay = 15 * time.Minute })
		time.Sleep(time.Hour)

		n.wantPending("q.fifo", "has a delay")
	})
}

func TestSlowGroupsBeyondTheLimitHoldBackOnlyThemselves(t *testing.T) {
	for _, stage := range []upstream.Stage{upstream.Proxy, upstream.Pull} {
		t.Run(string(stage), func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.limits = engine.ByteLimits{Queue: 40_000, Account: 60_000}
				n := w.start()
				local, _ := n.pair("q.fifo", hideForTwelveHours)
				n.completeSwitch("q.fifo", upstream.Pull)
				held := local.holdSlowGroups(200)
				n.completeSwitch("q.fifo", stage)
				time.Sleep(time.Minute)

				// Restarts must not use up the receives of the slow groups' messages.
				for round := range 4 {
					local.sendToSlowGroups(200, fmt.Sprint(round, strings.Repeat("x", 500)))
					local.send(fmt.Sprint("a", round))
					local.wantFirstReceives(1)
					n.stop()
					n = w.start()
					local = n.queue("q.fifo")
				}

				n.create("other").send(numberedBodies("s", 35, 1000))
				local.delete(held)
				local.wantFirstReceives(800)
			})
		})
	}
}

// sendToSlowGroups sends a message to each of count numbered groups.
func (q queue) sendToSlowGroups(count int, text string) {
	q.w.Helper()
	for i := range count {
		m := engine.Message{Body: fmt.Sprint(i, "-", text), Group: fmt.Sprint("slow", i)}
		_, err := q.open(engine.ActionSend).Send(q.w.Context(), []engine.NewMessage{{Message: m}})
		q.w.check(err)
	}
}

// holdSlowGroups sends and receives the first message of count numbered groups.
func (q queue) holdSlowGroups(count int) (held []engine.Delivery) {
	q.sendToSlowGroups(count, "first")
	for len(held) < count {
		held = append(held, q.receive(20*time.Second)...)
	}
	return held
}

func TestDeadLettersOfABacklogDoNotStopOtherQueues(t *testing.T) {
	for _, stage := range []upstream.Stage{upstream.Pull, upstream.Local} {
		t.Run(string(stage), func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.limits.Account = 100_000
				n := w.start()
				dead, _ := n.pair("dead", nil)
				n.completeSwitch("dead", upstream.Local)
				local, remote := n.pair("q", nil)
				n.completeSwitch("q", stage)
				local.configure(func(q *engine.Queue) {
					q.VisibilityTimeout = time.Second
					q.Redrive = &engine.Redrive{Target: named("dead"), MaxReceives: 1}
				})

				for range 20 {
					remote.send(numberedBodies("m", 15, 1000))
					for range 10 {
						local.receive(2 * time.Second)
					}
				}
				n.completeSwitch("q", upstream.Local)
				time.Sleep(time.Minute)

				dead.wantCount(300)
				n.create("other").send(numberedBodies("s", 40, 1000))
			})
		})
	}
}

func TestPulledMessagesDoNotCountOnBothSides(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("q", nil)
		remote.send(numberedBodies("m", 30, 1))
		wantTotal := func() {
			w.Helper()
			if got, err := local.open(engine.ActionInspect).TotalCounts(w.Context()); err != nil || got.Visible != 30 {
				w.Errorf("TotalCounts() = %+v, %v; want 30 visible messages", got, err)
			}
		}
		wantTotal()

		n.startSwitch("q", upstream.Pull)
		time.Sleep(upstream.CountsTTL / 2)

		if s := n.status("q"); s.Totals.Pulled != 30 || s.Backlog == nil || s.Backlog.Visible != 0 {
			w.Errorf("the status has %d pulled messages and the backlog %+v, want 30 and none", s.Totals.Pulled, s.Backlog)
		}
		wantTotal()
	})
}

func TestFIFOBacklogBeyondTheLimitReturnsWithStuckConsumers(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limits.Queue = 40_000
		n := w.start()
		local, remote := n.pair("q.fifo", nil)
		local.wantReceive("")
		backlog := numberedBodies("a", 100, 1000)
		local.send(backlog)

		n.completeSwitch("q.fifo", upstream.Pull)
		time.Sleep(5 * time.Minute)
		remote.wantCount(0)

		n.completeSwitch("q.fifo", upstream.Proxy)
		n.wantReturn("q.fifo", true, 100, 0)
		remote.wantDrain(backlog)
	})
}
