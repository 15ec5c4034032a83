package upstream_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/storetest"
	"queues/engine/upstream"
)

// rolledBack returns a queue that has left Local just now with a message for each word, and its upstream.
func (n *node) rolledBack(name, bodies string) (local, remote queue) {
	n.w.Helper()
	local, remote = n.pair(name, nil)
	n.completeSwitch(name, upstream.Local)
	local.send(bodies)
	n.completeSwitch(name, upstream.Proxy)
	return local, remote
}

// tryReturn takes steps as the command does, and adds up their messages.
func (n *node) tryReturn(name string, sendersPaused bool) (last upstream.Returned, err error) {
	var moved int64
	for range 3600 {
		last, err = n.Return(n.w.Context(), anybody, named(name), sendersPaused)
		moved += last.Moved
		last.Moved = moved
		if err != nil || last.IsDone {
			return last, err
		}
		time.Sleep(time.Second)
	}
	return last, fmt.Errorf("after an hour the return has %+v", last)
}

func (n *node) wantReturn(name string, sendersPaused bool, moved, remaining int64) upstream.Returned {
	n.w.Helper()
	got, err := n.tryReturn(name, sendersPaused)
	if err != nil || got.Moved != moved || got.Remaining != remaining {
		n.w.Fatalf("Return = %+v, %v; want %d moved and %d remaining", got, err, moved, remaining)
	}
	return got
}

// store adds messages to the local queue in any stage.
func (q queue) store(messages ...engine.NewMessage) {
	q.w.Helper()
	_, err := q.engine.Local(q.open(engine.ActionSend).Queue).Store(q.w.Context(), messages)
	q.w.check(err)
}

func (q queue) peek() []engine.Peeked {
	q.w.Helper()
	page, err := q.open(engine.ActionPeek).Peek(q.w.Context(), engine.PeekParams{Limit: engine.MaxPeek, BodyBytes: engine.WholeBody})
	q.w.check(err)
	return page.Messages
}

// interruptAtSend runs a return on n, and kills n once the upstream has accepted the nth message.
func (n *node) interruptAtSend(name string, nth int64) {
	n.w.Helper()
	var sends atomic.Int64
	n.w.aws.SetHook(func(action upstream.Action, isResponse bool) error {
		if action == upstream.ActionSend && isResponse && sends.Add(1) == nth {
			n.isDead.Store(true)
			return errDead
		}
		return nil
	})

	if _, err := n.tryReturn(name, true); err == nil {
		n.w.Fatal("Return on a dead node succeeded, want an error")
	}
	n.kill()
	n.w.aws.SetHook(nil)
}

func TestReturnKeepsContentAndDelay(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("mails", func(s *engine.Settings) { s.Delay = time.Hour / 4 })
		n.completeSwitch("mails", upstream.Local)
		content := storetest.FullMessage()
		content.Body = "now"
		content.Dedup = "" // a standard queue has none
		local.store(engine.NewMessage{Message: content, Delay: new(time.Duration)}, engine.NewMessage{Message: engine.Message{Body: "later"}, Delay: new(10 * time.Minute)})
		due := local.peek()[1].Until

		_, err := n.tryReturn("mails", true)
		w.wantError(err, engine.InvalidUpstream, "--to proxy")
		n.completeSwitch("mails", upstream.Proxy)
		_, err = n.Return(w.Context(), engine.Principal{ID: "application"}, named("mails"), true)
		w.wantError(err, engine.AccessDenied, "queue:Operate")

		n.wantReturn("mails", false, 2, 0)
		got := remote.peek()
		slices.SortFunc(got, func(a, b engine.Peeked) int { return cmp.Compare(b.Body, a.Body) })
		content.ID, content.Sender, content.Digest = got[0].ID, got[0].Sender, got[0].Digest
		if fmt.Sprint(got[0].Message) != fmt.Sprint(content) {
			w.Errorf("the returned message = %+v, want %+v", got[0].Message, content)
		}
		if got[0].State != engine.StateVisible || got[0].Receives != 0 {
			w.Errorf("the returned message has the state %v and %d receives, want visible and 0", got[0].State, got[0].Receives)
		}
		if late := got[1].Until.Sub(due); late < 0 || late > time.Second {
			w.Errorf("the delay ends %v late, want at most a second", late)
		}
	})
}

func TestReturnTakesAPoisonMessageFromItsConsumer(t *testing.T) {
	for _, name := range []string{"mails", "orders.fifo"} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				n := w.start()
				local, remote := n.rolledBack(name, "poison")

				var hasReturned atomic.Bool
				var consumers sync.WaitGroup
				consumers.Go(func() {
					for !hasReturned.Load() {
						local.receive(20 * time.Second)
					}
				})
				consumers.Go(func() { // as a function does
					for ; !hasReturned.Load(); time.Sleep(time.Millisecond * 100) {
						_, _ = local.open(engine.ActionReceive).Claim(w.Context(), engine.ReceiveParams{Max: 1})
					}
				})
				defer consumers.Wait()
				defer hasReturned.Store(true)

				n.wantReturn(name, true, 1, 0)
				remote.wantCount(1)
			})
		})
	}
}

func TestReturnLetsConsumersFinish(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.rolledBack("orders.fifo", "a1")
		time.Sleep(time.Minute)
		held := local.wantReceive("a1")
		local.store(engine.NewMessage{Message: engine.Message{Body: "a2", Group: "a", Dedup: "a2"}}, engine.NewMessage{Message: engine.Message{Body: "b1", Group: "b", Dedup: "b1"}})

		step, err := n.Return(w.Context(), anybody, local.name, true)
		if err != nil || step.IsDone || step.Moved != 1 || !strings.Contains(step.WaitsFor, "in flight") {
			w.Fatalf("Return = %+v, %v; want only b1 to move", step, err)
		}

		local.delete(held)
		n.wantReturn("orders.fifo", true, 1, 0)
		remote.wantDrain("b1 a2")
	})
}

func TestInterruptedFIFOReturnKeepsTheOrder(t *testing.T) {
	inWorld(t, func(w *world) {
		w.isCluster = true
		first, second := w.start(), w.start()
		_, remote := first.rolledBack("orders.fifo", "a1 a2 a3 a4")
		first.interruptAtSend("orders.fifo", 2)
		remote.wantCount(2)

		time.Sleep(2 * time.Minute)
		local := second.queue("orders.fifo")
		local.wantCount(3)
		second.startSwitch("orders.fifo", upstream.Proxy)
		err := second.trySwitch("orders.fifo", upstream.SwitchParams{To: upstream.Pull, Force: true})
		w.wantError(err, engine.InvalidUpstream, "queues migrate return orders.fifo")

		local.delete(local.wantReceive("a1 a2"))
		local.send("b1") // no send is rejected
		local.delete(local.wantReceive("b1"))
		local.wantReceive("")
		local.wantFirstReceive(engine.ReceiveParams{Max: 1, Wait: time.Second, Receiver: spareConnection{}}, "")

		second.wantReturn("orders.fifo", false, 3, 0)
		local.send("a5")
		local.wantDrain("a3 a4 a5")
	})
}

func TestInterruptedReturnReleasesAStandardQueue(t *testing.T) {
	inWorld(t, func(w *world) {
		first := w.start()
		_, remote := first.rolledBack("mails", "a")
		first.interruptAtSend("mails", 1)
		remote.wantDrain("a")
		second := w.start()
		second.queue("mails").wantDrain("a")

		if second.status("mails").Returning.IsZero() {
			w.Fatal("Status.Returning after an interrupted return is zero, want the time of its last step")
		}
		if got := second.wantReturn("mails", false, 0, 0); !got.IsDone {
			w.Fatalf("Return = %+v, want it done", got)
		}
		if got := second.status("mails").Returning; !got.IsZero() {
			w.Errorf("Status.Returning after a complete return = %v, want zero", got)
		}
	})
}

func TestReturnedFIFOMessageIsNoDuplicateOfItsOriginal(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		_, remote := n.pair("orders.fifo", nil)
		remote.send("a1")
		n.completeSwitch("orders.fifo", upstream.Pull)
		time.Sleep(time.Second)
		n.completeSwitch("orders.fifo", upstream.Proxy)
		n.wantReturn("orders.fifo", true, 1, 0)
		remote.wantDrain("a1")
	})
}

func TestFIFOReturnWaitsForConsumers(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, _ := n.rolledBack("orders.fifo", "a1")
		time.Sleep(time.Minute)

		step, err := n.Return(w.Context(), anybody, local.name, false)
		if err != nil || step.IsDone || step.Moved > 0 || step.WaitsFor != upstream.ConsumersOrPause {
			w.Fatalf("Return = %+v, %v; want it to wait", step, err)
		}

		local.send("a2")
		local.wantDrain("a1 a2")
		n.wantReturn("orders.fifo", false, 0, 0)
	})
}

func TestRefusedMessagesStayLocal(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("mails", func(s *engine.Settings) { s.MaxMessageBytes = 1024 })
		local.store(
			engine.NewMessage{Message: engine.Message{Body: strings.Repeat("a", 1025)}},
			engine.NewMessage{Message: engine.Message{Body: strings.Repeat("a", engine.ChunkBytes+1)}},
			engine.NewMessage{Message: engine.Message{Body: "tomorrow"}, Delay: new(24 * time.Hour)},
			engine.NewMessage{Message: engine.Message{Body: "fine"}})

		got := fmt.Sprint(n.wantReturn("mails", false, 1, 3).Refused)
		for _, want := range []string{"MaximumMessageSize is 1024", "larger than 1 MiB", "only 15 minutes"} {
			if !strings.Contains(got, want) {
				w.Errorf("Return refused %s, want a reason with %q", got, want)
			}
		}

		remote.wantDrain("fine")
		if len(local.receive(0)) == 0 {
			w.Error("Receive returned nothing, want the refused messages")
		}
	})
}

func TestRestOfAGroupPassesARefusedMessage(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("orders.fifo", func(s *engine.Settings) { s.MaxMessageBytes = 1024 })
		for _, body := range []string{"a1", strings.Repeat("a", 1025), "a3"} {
			local.store(engine.NewMessage{Message: engine.Message{Body: body, Group: "a", Dedup: body[:2]}})
		}

		w.breakCalls(upstream.ActionSend, &engine.Error{Code: engine.UpstreamRejected, Text: "too many attributes"})
		if got := n.wantReturn("orders.fifo", true, 0, 3).Refused; len(got) != 3 || got[0].Reason != "too many attributes" {
			w.Errorf("Returned.Refused = %+v, want the upstream's reason for the first message", got)
		}

		w.breakCalls(upstream.ActionSend, &engine.Error{Code: engine.Throttled, Text: "slow down"})
		_, err := n.tryReturn("orders.fifo", true)
		w.wantError(err, engine.InvalidUpstream, "slow down")
		w.aws.SetHook(nil)

		n.wantReturn("orders.fifo", true, 2, 1)
		remote.wantDrain("a1 a3")
		local.wantDrain(strings.Repeat("a", 1025))
	})
}

func TestConcurrentReturnsSendEachMessageOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		w.isCluster = true
		nodes := []*node{w.start(), w.start()}
		const backlog = 200
		local, remote := nodes[0].rolledBack("mails", strings.Repeat("m ", backlog))
		time.Sleep(time.Minute)
		w.aws.SetHook(func(upstream.Action, bool) error {
			time.Sleep(200 * time.Millisecond)
			return nil
		})

		step, err := nodes[0].Return(w.Context(), anybody, local.name, false)
		if err != nil || step.Moved == 0 || step.Remaining == 0 || step.Moved+step.Remaining != backlog {
			w.Fatalf("Return = %+v, %v; want a part of the backlog", step, err)
		}

		var operators sync.WaitGroup
		for _, n := range nodes {
			operators.Go(func() {
				if _, err := n.tryReturn("mails", false); err != nil {
					w.Errorf("a concurrent Return = %v, want nil", err)
				}
			})
		}
		operators.Wait()

		local.wantCount(0)
		remote.wantCount(backlog)
	})
}

// localWithDeadLetters returns a local FIFO queue, and its dead-letter queue with ten messages.
func (n *node) localWithDeadLetters() (orders, dead queue) {
	dead, _ = n.pair("dead.fifo", nil)
	orders, _ = n.pair("orders.fifo", nil)
	n.completeSwitch("dead.fifo", upstream.Local)
	n.completeSwitch("orders.fifo", upstream.Local)
	orders.configure(func(q *engine.Queue) { q.Redrive = &engine.Redrive{Target: dead.name, MaxReceives: 5} })
	dead.send("d0 d1 d2 d3 d4 d5 d6 d7 d8 d9")
	return orders, dead
}

func TestNothingIsRedrivenToAFIFOQueueInProxy(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		orders, dead := n.localWithDeadLetters()
		to := orders.open(engine.ActionSend)
		startMove := func() error {
			_, err := dead.open(engine.ActionStartMove).StartMove(w.Context(), anybody, &to, 1)
			return err
		}

		w.check(startMove())
		n.startSwitch("orders.fifo", upstream.Proxy)
		time.Sleep(time.Minute)
		left := dead.peek()
		if len(left) < 8 {
			w.Fatalf("the move task left %d messages, want at least 8 because the rollback cancels it", len(left))
		}

		redrive := func() error {
			_, err := dead.open(engine.ActionEdit).Edit(w.Context(), engine.EditParams{Edits: []engine.Edit{{Op: engine.EditMove, Sequence: left[0].Sequence, Target: to.ID}}}, to)
			return err
		}
		w.wantError(startMove(), engine.NotLocal, "would overtake")
		w.wantError(redrive(), engine.NotLocal, "would overtake")
	})
}

func TestFIFODeadLettersOfAQueueAreReturnedWithoutAPause(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		n.localWithDeadLetters()
		n.startSwitch("dead.fifo", upstream.Proxy)
		n.wantReturn("dead.fifo", false, 10, 0)
	})
}

func TestFIFODeadLettersOfATopicAreReturnedWithoutAPause(t *testing.T) {
	inWorld(t, func(w *world) {
		w.options.TopicDeadLetterQueues = func(context.Context) (map[engine.QueueName][]engine.QueueName, error) {
			return map[engine.QueueName][]engine.QueueName{named("dead.fifo"): {named("jobs.fifo")}}, nil
		}
		n := w.start()
		n.rolledBack("dead.fifo", "a1")
		n.wantReturn("dead.fifo", false, 1, 0)
	})
}
