package upstream_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

var targets = []upstream.Stage{upstream.Proxy, upstream.Pull, upstream.Local}

func TestEachStageSendsAndReceivesOnItsSide(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("q", nil)
		local.send("a")
		remote.wantCount(1)
		if total, err := local.open(engine.ActionInspect).TotalCounts(w.Context()); total.Visible != 1 || err != nil {
			w.Errorf("TotalCounts = %+v, %v; want the upstream's message counted", total, err)
		}
		local.delete(local.wantReceive("a"))
		remote.wantCount(0)

		n.completeSwitch("q", upstream.Pull)
		id := local.send("b").ID
		time.Sleep(time.Second)
		remote.wantCount(0)
		if got := local.wantReceive("b"); got[0].ID != id || got[0].Sender != upstreamtest.SenderID {
			w.Errorf("Receive = %+v, want the id %v and the server as its sender", got[0], id)
		}

		n.completeSwitch("q", upstream.Local)
		w.breakCalls(upstream.ActionSend, upstreamtest.ErrLost)
		local.send("c")
		remote.send("d")
		time.Sleep(time.Second)
		local.wantReceive("c d")
		if got := n.status("q"); got.OtherSender != "AIDAAPPLICATION" || got.Totals != (upstream.Totals{Pulled: 2, FromOthers: 1}) {
			w.Errorf("the status is %+v, want 2 pulled messages, 1 of them from AIDAAPPLICATION", got)
		}
	})
}

func TestReceiptHandlesWorkAcrossStages(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("q.fifo", func(s *engine.Settings) { s.VisibilityTimeout = time.Hour })
		enter := func(to upstream.Stage) {
			n.startSwitch("q.fifo", to)
			w.check(n.trySwitch("q.fifo", upstream.SwitchParams{To: to, SendersPaused: to == upstream.Local}))
			time.Sleep(time.Minute)
		}

		for _, from := range targets {
			for _, to := range targets {
				enter(from)
				body := string(from + "-" + to)
				local.send(body)
				got := local.wantReceive(body)

				enter(to)
				change := engine.ChangeHandlesParams{Changes: []engine.HandleChange{{Handle: got[0].Handle, Timeout: time.Hour}, {Handle: "wrong"}}}
				outcomes, err := local.open(engine.ActionChangeVisibility).ChangeVisibility(w.Context(), change)
				if err != nil || outcomes[0] != nil || !engine.HasCode(outcomes[1], engine.UnknownReceipt) {
					w.Fatalf("%s: ChangeVisibility = %v, %v; want only the wrong handle to fail", body, outcomes, err)
				}
				local.delete(got)
				local.wantCount(0)
				remote.wantCount(0)
			}
		}
	})
}

func TestPulledMessageKeepsItsMetadata(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("q.fifo", func(s *engine.Settings) { s.VisibilityTimeout = time.Second })
		m := engine.Message{
			Body:       "b",
			Group:      "g",
			Dedup:      "d",
			Sender:     "AIDAOTHER",
			Trace:      "Root=1",
			Attributes: []engine.Attribute{{Name: "n", Type: "Binary.x", Value: []byte{0, 1}}},
		}
		_, err := remote.open(engine.ActionSend).Send(w.Context(), []engine.NewMessage{{Message: m}})
		w.check(err)
		time.Sleep(time.Hour)
		want := remote.wantReceive("b")[0]
		time.Sleep(time.Hour)

		n.completeSwitch("q.fifo", upstream.Pull)
		got := local.wantReceive("b")[0]
		if !reflect.DeepEqual(got.Message, want.Message) {
			w.Errorf("Receive after the pull = %+v, want %+v", got.Message, want.Message)
		}
		if !got.Sent.Equal(want.Sent) {
			w.Errorf("Sent after the pull = %v, want %v", got.Sent, want.Sent)
		}
		if !got.FirstReceived.Equal(want.FirstReceived) {
			w.Errorf("FirstReceived after the pull = %v, want %v", got.FirstReceived, want.FirstReceived)
		}
		if got.Receives != 2 {
			w.Errorf("Receives after the pull = %d, want 2", got.Receives)
		}
	})
}

func redriveTo(name string, space engine.Namespace, receives int) func(*engine.Settings) {
	return func(s *engine.Settings) {
		s.VisibilityTimeout = 0
		s.Redrive = &engine.Redrive{Target: engine.QueueName{Namespace: space, Name: name}, MaxReceives: receives}
	}
}

// withDeadLetters makes a pair whose dead letters go to the pair "dead" after three receives.
func (n *node) withDeadLetters(name, upstreamName string) queue {
	address := n.w.aws.Create(upstreamName, redriveTo("dead", upstreamtest.Home, 3))
	upstreamtest.Create(n.w, n.engine, named(name), redriveTo("dead", home, 3))
	_, err := n.Add(n.w.Context(), anybody, named(name), address, upstream.Proxy)
	n.w.check(err)
	return n.queue(name)
}

func TestDeadLetterQueueSwitchesOnItsOwn(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		dead, _ := n.pair("dead", nil)
		first := n.withDeadLetters("first", "first-prod")
		first.send("a")
		for _, want := range []string{"a", "a", "a", ""} {
			first.wantReceive(want)
		}

		n.startSwitch("first", upstream.Local)
		time.Sleep(time.Second)
		dead.wantCount(0)

		n.startSwitch("dead", upstream.Local)
		time.Sleep(time.Second)
		dead.wantCount(1)
		if got := dead.wantReceive("a")[0]; got.Source != first.name {
			w.Errorf("got the source %v, want the local queue", got.Source)
		}
	})
}

func TestLocalOnlyFeaturesAreRejectedInEarlierStages(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, _ := n.pair("q", nil)
		upstreamtest.Create(w, n.engine, named("other"), nil)
		other := n.queue("other")
		topic := other.open(engine.ActionInspect).ID
		attempts := []func() error{
			func() error {
				copies := []engine.Copy{{Queue: local.open(engine.ActionSend).Queue, NewMessage: engine.NewMessage{Message: engine.Message{Body: "a"}}}}
				_, err := n.engine.Hidden().Publish(w.Context(), engine.PublishParams{Topic: topic, Messages: []engine.Publication{{Copies: copies}}})
				return err
			},
			func() error {
				_, err := local.trySend(string(make([]byte, engine.ChunkBytes+1)))
				return err
			},
		}

		for _, stage := range targets {
			n.completeSwitch("q", stage)
			for _, attempt := range attempts {
				if stage == upstream.Local {
					w.check(attempt())
				} else {
					w.wantError(attempt(), engine.NotLocal, "the queue q still sends to its upstream")
				}
			}
		}
	})
}

func TestProxyRejectsChangesThatWouldMissItsMessages(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, _ := n.pair("q", nil)
		upstreamtest.Create(w, n.engine, named("other"), nil)
		other := n.queue("other")
		update := func(change func(*engine.Queue)) error {
			return local.open(engine.ActionConfigure).Update(w.Context(), true, func(q *engine.Queue) error {
				change(q)
				return nil
			})
		}
		attempt := func() []error {
			_, moveErr := local.open(engine.ActionStartMove).StartMove(w.Context(), anybody, new(other.open(engine.ActionSend)), 0)
			return []error{
				moveErr,
				local.open(engine.ActionPurge).Purge(w.Context()),
				update(func(q *engine.Queue) { q.Retention = time.Hour }),
				update(func(q *engine.Queue) { q.Redrive = &engine.Redrive{Target: other.name, MaxReceives: 5} }),
			}
		}

		for _, err := range attempt() {
			w.wantError(err, engine.NotLocal, "the queue q is in the stage proxy")
		}
		w.check(update(func(q *engine.Queue) { q.VisibilityTimeout = time.Minute }))

		n.completeSwitch("q", upstream.Pull)
		for _, err := range attempt() {
			w.check(err)
		}
	})
}

func TestWaitingReceiveFollowsASwitch(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, _ := n.pair("q.fifo", nil)
		for _, to := range []upstream.Stage{upstream.Pull, upstream.Proxy} {
			got := make(chan []engine.Delivery)
			go func() { got <- local.receive(20 * time.Second) }()
			time.Sleep(time.Second)
			n.startSwitch("q.fifo", to)

			began := time.Now()
			local.send(string(to))
			all := <-got
			if bodiesOf(all) != string(to) || time.Since(began) > 250*time.Millisecond {
				w.Errorf("Receive across a switch to %s = %q after %s, want %q within 250ms", to, bodiesOf(all), time.Since(began), to)
			}
			local.delete(all)
			time.Sleep(time.Minute)
		}
	})
}

func TestSizeLimitDoesNotApplyToPulledMessages(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, _ := n.pair("q", nil)
		large := engine.NewMessage{Message: engine.Message{ID: engine.MessageID{1}, Body: strings.Repeat("a", 3*engine.ChunkBytes)}}
		q := *local.open(engine.ActionInspect).Queue
		q.MaxMessageBytes = 1024
		_, err := n.engine.Local(&q).Store(w.Context(), []engine.NewMessage{large})
		w.check(err)
		local.wantCount(1)
	})
}

func TestSealedHandleOfTheUpstreamOpensItsQueue(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("q", nil)
		remote.send("a b")
		got := local.wantReceive("a b")
		unsealed := got[1].Handle
		local.open(engine.ActionReceive).EmbedPermissions(w.Context(), anybody, got)

		ours, _, _ := strings.Cut(got[0].Handle, ".")
		for _, forged := range []string{ours, ours + "." + unsealed, unsealed} {
			_, err := n.engine.OpenHandle(w.Context(), anybody, engine.ActionAcknowledge, forged)
			w.wantError(err, engine.UnknownReceipt, "")
		}

		g, err := n.engine.OpenHandle(w.Context(), anybody, engine.ActionChangeVisibility, got[0].Handle)
		w.check(err)
		outcomes, err := g.ChangeVisibility(w.Context(), engine.ChangeHandlesParams{Changes: []engine.HandleChange{{Handle: got[0].Handle}}})
		w.check(err)
		w.check(outcomes[0])
		local.delete(got[1:])
		remote.wantDrain("a")
	})
}

func TestPausedQueueDeliversNoUpstreamMessages(t *testing.T) {
	inWorld(t, func(w *world) {
		local, remote := w.start().pair("q", nil)
		got := make(chan []engine.Delivery)
		go func() { got <- local.receive(20 * time.Second) }()
		time.Sleep(time.Second)

		_, err := local.engine.Hidden().Update(w.Context(), engine.UpdateQueueParams{
			Queue: local.open(engine.ActionInspect).ID,
			Change: func(q *engine.Queue) error {
				q.Paused = true
				return nil
			},
		})
		w.check(err)
		time.Sleep(time.Second)

		remote.send("a")
		if early := <-got; len(early) > 0 {
			w.Errorf("a Receive that began before the pause = %q, want nothing", bodiesOf(early))
		}
		local.wantReceive("")
		remote.wantDrain("a")
	})
}

func TestStartedNodeKnowsItsUpstreams(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start().pair("jobs", func(*engine.Settings) {})
		known := w.start().All()
		if len(known) != 1 {
			w.Errorf("a node that has just started knows %d upstreams, want 1", len(known))
		}
	})
}
