package upstream_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

// crashAtCommit lets a node die just before or after it commits the upstream's first messages.
func crashAtCommit(w *world, after bool) (next *node, here queue) {
	n := w.start()
	_, there := n.pair("q", nil)
	there.send("a b")
	n.atCommit.Store(new(func(isDone bool) { n.isDead.Store(isDone == after) }))
	n.startSwitch("q", upstream.Pull)
	time.Sleep(time.Second)
	n.kill()
	next = w.start()
	return next, next.queue("q")
}

func TestCrashBeforeTheCommitLosesNothing(t *testing.T) {
	inWorld(t, func(w *world) {
		_, here := crashAtCommit(w, false)
		here.drain("a b")
	})
}

func TestCrashAfterTheCommitRepeatsNothing(t *testing.T) {
	for _, stage := range []upstream.Stage{upstream.Pull, upstream.Proxy} {
		t.Run(string(stage), func(t *testing.T) {
			inWorld(t, func(w *world) {
				n, here := crashAtCommit(w, true)
				n.startSwitch("q", stage)
				here.drain("a b")
				if got := n.status("q").Totals.Suppressed; got != 2 {
					w.Errorf("%d messages were suppressed, want 2", got)
				}
			})
		})
	}
}

func TestBatchIsNotCommittedAfterClaimExpires(t *testing.T) {
	inWorld(t, func(w *world) {
		slow := w.start()
		here, there := slow.pair("q", nil)
		var isDelayed atomic.Bool
		w.aws.SetHook(func(action upstream.Action, isResponse bool) error {
			if action == upstream.ActionReceive && isResponse && !isDelayed.Swap(true) {
				time.Sleep(time.Minute)
			}
			return nil
		})
		there.send("a")
		slow.startSwitch("q", upstream.Pull)
		time.Sleep(time.Second)
		w.start()
		time.Sleep(40 * time.Second)
		there.send("b") // its commit drops the id of a
		here.drain("a b")
	})
}

func TestDeduplicationCountsFromTheOriginalSend(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, _ := n.pair("q.fifo", nil)
		for range 3 {
			here.send("a")
			time.Sleep(engine.DedupWindow + time.Second)
		}
		n.startSwitch("q.fifo", upstream.Local)
		time.Sleep(engine.DedupWindow)
		first := here.send("b")
		n.completeSwitch("q.fifo", upstream.Local)
		if retried := here.send("b"); retried.ID != first.ID {
			w.Errorf("a retry across the cut got %v, want %v", retried.ID, first.ID)
		}
		first = here.send("c")
		n.startSwitch("q.fifo", upstream.Proxy)
		if retried := here.send("c"); retried.ID != first.ID {
			w.Errorf("a retry on the way back got %v, want %v", retried.ID, first.ID)
		}
		here.drain("a a a b c")
	})
}

// A forwarded send lost its response, its retry was stored locally, and no node has pulled the original.
func TestRollbackDropsDuplicateOfLocalSend(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, there := n.pair("q.fifo", nil)
		n.completeSwitch("q.fifo", upstream.Local)
		here.send("a1")
		here.delete(here.expect("a1"))
		n.startSwitch("q.fifo", upstream.Proxy)
		time.Sleep(time.Minute) // the last pull has ended
		there.send("a1 a2")
		here.drain("a2")
		there.wantCount(0)
	})
}

func TestRollbackDeliversLocalMessagesFirst(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, _ := n.pair("q.fifo", nil)
		n.completeSwitch("q.fifo", upstream.Local)
		here.send("a1")
		held := here.expect("a1")
		n.startSwitch("q.fifo", upstream.Proxy)
		here.send("a2")
		here.expect("")
		here.delete(held)
		here.expect("a2")
	})
}

func TestProxyRechecksLocalQueueAfterPoll(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, there := n.pair("q.fifo", nil)
		n.startSwitch("q.fifo", upstream.Pull)
		n.atCommit.Store(new(func(isDone bool) {
			if !isDone {
				time.Sleep(time.Second)
			}
		}))
		there.send("a1")
		synctest.Wait()
		time.Sleep(100 * time.Millisecond) // a1 is on its way into the store
		there.send("a2")
		n.startSwitch("q.fifo", upstream.Proxy)
		w.aws.SetHook(func(action upstream.Action, isResponse bool) error {
			if action == upstream.ActionReceive && !isResponse {
				time.Sleep(2 * time.Second)
			}
			return nil
		})
		got := make(chan []engine.Delivery)
		go func() { got <- here.receive(20 * time.Second) }()
		time.Sleep(500 * time.Millisecond)
		go func() { got <- here.receive(20 * time.Second) }()
		if first, second := bodiesOf(<-got), bodiesOf(<-got); first != "a1" || second != "" {
			w.Errorf("got %q and %q, want a2 to wait for the delete of a1", first, second)
		}
		here.drain("a1 a2")
	})
}

func TestClosingWaitsForHiddenMessage(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, _ := n.pair("q.fifo", nil)
		n.startSwitch("q.fifo", upstream.Local)
		for n.status("q.fifo").Stage != upstream.Closing {
			time.Sleep(time.Second)
		}
		time.Sleep(30 * time.Second)
		w.breakCalls(upstream.ActionReceive, upstreamtest.ErrHidden)
		time.Sleep(25 * time.Second)
		began := time.Now()
		here.send("a1")
		if took := time.Since(began); took < upstream.DefaultWaits.Arrival {
			w.Errorf("the send was answered after %s, before it had arrived", took)
		}
		time.Sleep(20 * time.Second)
		here.send("a2")
		w.aws.SetHook(nil)
		n.completeSwitch("q.fifo", upstream.Local)
		here.drain("a1 a2")
	})
}

func TestSwitchWaitsForHandlesAndOtherSenders(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, there := n.pair("q.fifo", nil)
		here.send("a1")
		held := here.expect("a1")
		_, err := here.open(engine.ActionChangeVisibility).ChangeVisibility(w.Context(), engine.ChangeHandlesParams{
			Changes: []engine.HandleChange{{Handle: held[0].Handle, Timeout: 20 * time.Minute}},
		})
		w.must(err)
		here.send("a2")
		n.startSwitch("q.fifo", upstream.Local)
		waitsFor := func(text string) {
			w.Helper()
			if got := n.status("q.fifo"); got.Stage != upstream.Pull || got.WaitsFor[:len(text)] != text {
				w.Fatalf("got %s and %q, want pull and %q", got.Stage, got.WaitsFor, text)
			}
		}
		waitsFor("the deduplication window")
		time.Sleep(15 * time.Minute)
		waitsFor("the visibility timeouts")
		here.send("a3")
		for _, body := range []string{"a4", "a5", "a6", "a7"} {
			there.send(body)
			time.Sleep(engine.DedupWindow - time.Second)
		}
		waitsFor("AIDAAPPLICATION to stop")
		n.completeSwitch("q.fifo", upstream.Local)
		here.drain("a1 a2 a3 a4 a5 a6 a7")
	})
}

func TestSwitchToLocalWaitsForAMessageThatAFormerConsumerHid(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, there := n.pair("q.fifo", nil)
		here.send("a1")
		_, err := there.open(engine.ActionReceive).Receive(w.Context(), engine.ReceiveParams{Max: 1, Visibility: new(8 * time.Minute)})
		w.must(err)
		n.completeSwitch("q.fifo", upstream.Local)
		here.send("a2")
		here.drain("a1 a2")
	})
}

func TestFIFODeadLettersArePulledBeforeNewOnesArrive(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		_, deadThere := n.pair("dead.fifo", nil)
		for _, name := range []string{"first.fifo", "second.fifo"} {
			address := w.aws.Create(name, redriveTo("dead.fifo", upstreamtest.Home, 3))
			upstreamtest.Create(w, n.engine, named(name), redriveTo("dead.fifo", home, 3))
			_, err := n.Add(w.Context(), anybody, named(name), address, upstream.Proxy)
			w.must(err)
		}
		deadThere.send("a1")
		_, err := n.Switch(w.Context(), anybody, named("first.fifo"), upstream.SwitchParams{To: upstream.Pull})
		w.wantError(err, engine.InvalidUpstream, "queues migrate switch dead.fifo --to pull")
		n.startSwitch("dead.fifo", upstream.Pull)
		time.Sleep(time.Second)
		for _, stage := range []upstream.Stage{upstream.Pull, upstream.Proxy, upstream.Pull} {
			n.startSwitch("first.fifo", stage)
			if got := n.status("dead.fifo").Stage; got != stage {
				w.Errorf("the shared dead-letter queue is in %s, want %s", got, stage)
			}
		}
	})
}

// keepPullBusy sends to a FIFO queue until stop is called, so that the upstream always has a batch of the pull in
// flight. stop returns the number of messages.
func keepPullBusy(q queue) (stop func() int64) {
	q.w.aws.SetHook(func(action upstream.Action, isResponse bool) error {
		if action == upstream.ActionDelete && !isResponse {
			time.Sleep(1500 * time.Millisecond)
		}
		return nil
	})
	sent := make(chan int64)
	go func() {
		for n := int64(1); ; n++ {
			if _, err := q.trySend(fmt.Sprintf("%c%d", 'x'+n%3, n)); err != nil {
				q.w.Error(err)
			}
			time.Sleep(time.Second)
			select {
			case sent <- n:
				return
			default:
			}
		}
	}()
	return func() int64 { return <-sent }
}

func TestBusyQueueWaitsForAMessageThatAFormerConsumerHid(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, there := n.pair("q.fifo", nil)
		here.send("a1")
		_, err := there.open(engine.ActionReceive).Receive(w.Context(), engine.ReceiveParams{Max: 1, Visibility: new(10 * time.Minute)})
		w.must(err)
		defer keepPullBusy(here)()
		began := time.Now()
		n.completeSwitch("q.fifo", upstream.Local)
		if took := time.Since(began); took < 10*time.Minute {
			w.Errorf("the queue became local after %s, while a1 was hidden upstream", took)
		}
	})
}

func TestSuspendedPullLetsNoMessageExpire(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		address := w.aws.Create("q.fifo", func(s *engine.Settings) { s.Retention = time.Minute })
		upstreamtest.Create(w, n.engine, named("q.fifo"), nil)
		_, err := n.Add(w.Context(), anybody, named("q.fifo"), address, upstream.Proxy)
		w.must(err)
		n.startSwitch("q.fifo", upstream.Local)
		here := n.queue("q.fifo")
		stop := keepPullBusy(here)
		w.aws.StaleInFlight.Store(1)
		time.Sleep(9 * time.Minute)
		sent := stop()
		time.Sleep(time.Minute)
		here.wantCount(sent)
	})
}

func TestBriefZeroCountDoesNotStartClosing(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		n.pair("q.fifo", nil)
		w.aws.StaleInFlight.Store(1)
		n.startSwitch("q.fifo", upstream.Local)
		time.Sleep(6 * time.Minute)
		w.aws.StaleInFlight.Store(0)
		time.Sleep(5 * time.Second)
		w.aws.StaleInFlight.Store(1)
		time.Sleep(time.Minute)
		if got := n.status("q.fifo").Stage; got != upstream.Pull {
			w.Errorf("the queue is in %s, want pull", got)
		}
	})
}

// Concurrent polls are empty while the group is locked, although the group has a backlog.
func TestBacklogOfOneGroupPostponesClosing(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, _ := n.pair("q.fifo", nil)
		n.startSwitch("q.fifo", upstream.Pull)
		time.Sleep(engine.DedupWindow)
		defer keepPullBusy(here)()
		for i := range 600 {
			here.send(fmt.Sprint("a", i))
		}
		time.Sleep(10 * time.Second)
		n.startSwitch("q.fifo", upstream.Local)
		time.Sleep(70 * time.Second)
		if got := n.status("q.fifo").Stage; got != upstream.Pull {
			w.Errorf("the queue is in %s, want pull", got)
		}
		n.completeSwitch("q.fifo", upstream.Local)
	})
}
