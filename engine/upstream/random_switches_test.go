package upstream_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/base/seedtest"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

// switchTest switches a queue at random, under steady sends and receives on two nodes, with the waits of
// production.
type switchTest struct {
	*world
	name   string
	random *rand.Rand
	ledger upstreamtest.Checker
	slots  [2]atomic.Pointer[node]
	// failures counts the calls of clients that have failed.
	failures atomic.Int64
	sending  atomic.Bool
	working  atomic.Bool
	kills    atomic.Int64
	// beforeSwitch runs before each switch. It may be nil.
	beforeSwitch func()

	// slow has the bodies of the slow groups' messages that have not been processed. Consumers fail on them while the
	// producers are sending.
	slow sync.Map
	// redrive is the local queue's redrive policy, or nil.
	redrive *engine.Redrive
}

// slowRetry is how long a consumer hides a message of a slow group.
const slowRetry = 20 * time.Minute

func (t *switchTest) anyNode() *node { return t.slots[t.random.IntN(len(t.slots))].Load() }

// below returns a random duration that is shorter than limit.
func (t *switchTest) below(limit time.Duration) time.Duration {
	return time.Duration(t.random.Int64N(int64(limit)))
}

func (t *switchTest) jitter(most time.Duration) { time.Sleep(time.Millisecond + t.below(most)) }

// pause waits between two sends. Most of a switch is spent waiting, so sends are frequent only around a change of stage.
func (t *switchTest) pause() {
	for range 1 + t.random.IntN(40) {
		t.jitter(time.Second)
		for _, s := range t.anyNode().All() {
			if s.Stage == upstream.Closing && time.Until(s.WaitsUntil) < 5*time.Second || time.Since(s.Since) < 10*time.Second {
				return
			}
		}
	}
}

func (t *switchTest) produce(group string) {
	for m := (upstreamtest.Message{Group: group, N: 1}); t.sending.Load(); {
		if sent, err := t.anyNode().queue(t.name).trySend(m.Body()); err == nil {
			t.ledger.Sent(m, sent.ID.String())
			m.N++
		} else {
			t.failures.Add(1)
		}
		t.pause()
	}
}

func (t *switchTest) consume() {
	visibility := 30 * time.Second
	for t.working.Load() {
		until := time.Now().Add(visibility)
		p := engine.ReceiveParams{Max: 1 + t.random.IntN(10), Wait: time.Duration(t.random.IntN(3)) * 10 * time.Second, Visibility: &visibility}
		res, err := t.anyNode().queue(t.name).open(engine.ActionReceive).Receive(t.Context(), p)
		res.Messages = slices.DeleteFunc(res.Messages, t.handleSlow)
		var batch []upstreamtest.Delivery
		for _, d := range res.Messages {
			batch = append(batch, upstreamtest.Delivery{Body: d.Body, ID: d.ID.String()})
		}
		t.ledger.Received(batch, until)
		t.jitter(time.Second)

		for i := 0; i < len(batch) && err == nil; i++ {
			t.ledger.Deleting(batch[i : i+1])
			var outcomes []error
			p := engine.AcknowledgeHandlesParams{Handles: []string{res.Messages[i].Handle}, RejectExpired: true}
			if outcomes, err = t.anyNode().queue(t.name).open(engine.ActionAcknowledge).Acknowledge(t.Context(), p); err == nil {
				err = outcomes[0]
			}
			if err == nil {
				t.ledger.Deleted(batch[i], until)
			}
		}
		if err != nil {
			t.failures.Add(1)
		}
	}
}

// handleSlow reports whether a message belongs to a slow group, and then postpones or deletes it.
func (t *switchTest) handleSlow(d engine.Delivery) bool {
	if !strings.HasSuffix(d.Body, " slow") {
		return false
	}

	// After a failed call, the message returns.
	q := t.anyNode().queue(t.name)
	if t.sending.Load() {
		q.open(engine.ActionChangeVisibility).ChangeVisibility(t.Context(), engine.ChangeHandlesParams{Changes: []engine.HandleChange{{Handle: d.Handle, Timeout: slowRetry}}})
		return true
	}
	t.slow.Delete(d.Body)
	q.open(engine.ActionAcknowledge).Acknowledge(t.Context(), engine.AcknowledgeHandlesParams{Handles: []string{d.Handle}})
	return true
}

// replace kills a node, at once or at its next commit of pulled messages, and starts another.
func (t *switchTest) replace(slot *atomic.Pointer[node]) {
	old := slot.Load()
	if aim := t.random.IntN(3); aim > 0 {
		old.atCommit.Store(new(func(isDone bool) {
			if isDone == (aim == 1) {
				old.isDead.Store(true)
			}
		}))
		for range 50 {
			if !old.isDead.Load() {
				time.Sleep(200 * time.Millisecond)
			}
		}
	}

	old.kill()
	slot.Store(t.start())
	t.kills.Add(1)
}

// unreliable returns a hook that simulates latency, false empty responses and, if isLossy is set, lost
// calls.
func (t *switchTest) unreliable(isLossy bool) upstreamtest.Hook {
	var hiddenUntil atomic.Int64
	return func(action upstream.Action, isResponse bool) error {
		time.Sleep(5*time.Millisecond + t.below(10*time.Millisecond))
		polls := action == upstream.ActionReceive && !isResponse
		if polls && t.random.IntN(150) == 0 {
			hiddenUntil.Store(time.Now().Add(t.below(8 * time.Second)).UnixMilli())
		}
		switch {
		case polls && time.Now().UnixMilli() < hiddenUntil.Load():
			return upstreamtest.ErrHidden
		case isLossy && t.random.IntN(700) == 0:
			return upstreamtest.ErrLost
		}
		return nil
	}
}

func (t *switchTest) run(switches int, withFaults bool) (cutovers int) {
	t.isCluster = true
	for i := range t.slots {
		t.slots[i].Store(t.start())
	}
	if t.redrive != nil {
		t.anyNode().create(t.redrive.Target.Name)
		t.anyNode().create("bystander")
	}
	address := t.aws.Create(t.name, nil)
	upstreamtest.Create(t, t.anyNode().engine, named(t.name), func(s *engine.Settings) { s.Redrive = t.redrive })
	_, err := t.anyNode().Add(t.Context(), anybody, named(t.name), address, upstream.Proxy)
	t.check(err)
	local := t.anyNode().queue(t.name)
	t.ledger.Ordered = local.open(engine.ActionSend).Kind == engine.FIFO
	t.aws.SetHook(t.unreliable(withFaults))

	t.sending.Store(true)
	t.working.Store(true)
	var clients sync.WaitGroup
	for _, group := range []string{"a", "b", "c"} {
		clients.Go(func() { t.produce(group) })
		clients.Go(t.consume)
	}

	for range switches {
		if t.beforeSwitch != nil {
			t.beforeSwitch()
		}

		n := t.anyNode()
		before := n.status(t.name).Stage
		to := []upstream.Stage{upstream.Proxy, upstream.Pull, upstream.Local, upstream.Local}[t.random.IntN(4)]
		_, err := n.Switch(t.Context(), anybody, named(t.name), upstream.SwitchParams{To: to, Force: t.random.IntN(2) == 0})
		if withFaults && t.random.IntN(6) == 0 {
			t.jitter([]time.Duration{10 * time.Second, 7 * time.Minute}[t.random.IntN(2)])
			t.replace(&t.slots[t.random.IntN(len(t.slots))])
		}
		// Most switches are left to finish, and the others are overruled on the way.
		for end := time.Now().Add(t.below(30 * time.Minute)); err == nil && t.anyNode().status(t.name).Stage != to && time.Now().Before(end); {
			t.jitter(2 * time.Second)
		}
		if before != upstream.Local && t.anyNode().status(t.name).Stage == upstream.Local {
			cutovers++
		}
		t.jitter(10 * time.Second)
	}

	t.sending.Store(false)
	time.Sleep(5 * time.Minute)
	if t.redrive != nil {
		time.Sleep(slowRetry)
	}
	t.working.Store(false)
	clients.Wait()
	return cutovers
}

func TestRandomSwitchesKeepMessagesAndOrder(t *testing.T) {
	switches := 500
	if testing.Short() {
		switches = 25
	}
	for _, name := range []string{"orders.fifo", "mails"} {
		for _, withFaults := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ",faults=", withFaults), func(t *testing.T) {
				inWorld(t, func(w *world) {
					test := &switchTest{world: w, name: name, random: seedtest.New(t)}
					test.runAndVerify(switches, withFaults)
				})
			})
		}
	}
}

func TestRandomSwitchesWithLimitsAndChangingSettings(t *testing.T) {
	switches := 100
	if testing.Short() {
		switches = 25
	}
	for _, name := range []string{"orders.fifo", "mails"} {
		for _, withFaults := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ",faults=", withFaults), func(t *testing.T) {
				inWorld(t, func(w *world) {
					w.limits = engine.ByteLimits{Queue: 30_000, Account: 40_000}
					test := &switchTest{world: w, name: name, random: seedtest.New(t)}
					test.beforeSwitch = test.disturbUpstream
					test.runAndVerify(switches, withFaults)
				})
			})
		}
	}
}

func TestRandomSwitchesWithBacklogsBeyondThePullLimit(t *testing.T) {
	switches := 100
	if testing.Short() {
		switches = 25
	}
	for _, name := range []string{"orders.fifo", "mails"} {
		for _, withFaults := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ",faults=", withFaults), func(t *testing.T) {
				inWorld(t, func(w *world) {
					w.options.MaxPullBytes = 10_000
					test := &switchTest{world: w, name: name, random: seedtest.New(t)}
					test.beforeSwitch = test.disturbUpstream
					test.runAndVerify(switches, withFaults)
				})
			})
		}
	}
}

func TestRandomSwitchesWithSlowGroupsAndFailingConsumers(t *testing.T) {
	switches := 100
	if testing.Short() {
		switches = 25
	}
	for name, dead := range map[string]string{"orders.fifo": "dead.fifo", "mails": "dead"} {
		for _, withFaults := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ",faults=", withFaults), func(t *testing.T) {
				inWorld(t, func(w *world) {
					w.limits = engine.ByteLimits{Queue: 30_000, Account: 40_000}
					test := &switchTest{world: w, name: name, random: seedtest.New(t), redrive: &engine.Redrive{Target: named(dead), MaxReceives: 3}}
					round := 0
					test.beforeSwitch = func() {
						if round%20 == 5 {
							test.sendSlowGroups(round)
						}
						round++

						bystander := test.anyNode().queue("bystander")
						bystander.send(numberedBodies("s", 10, 1000))
						bystander.wantFirstReceives(10)
					}

					test.runAndVerify(switches, withFaults)
					test.wantSlowMessagesKept()
				})
			})
		}
	}
}

// sendSlowGroups sends the upstream a message for each of 200 slow groups, which together exceed the limits.
func (t *switchTest) sendSlowGroups(round int) {
	remote := queue{w: t.world, engine: t.aws.Engine, name: engine.QueueName{Namespace: upstreamtest.Home, Name: t.name}}
	text := fmt.Sprint(round, strings.Repeat("x", 500), " slow")
	for group := range 200 {
		t.slow.Store(fmt.Sprint(group, "-", text), true)
	}
	remote.sendToSlowGroups(200, text)
}

// wantSlowMessagesKept checks that each message of the slow groups was processed or is a dead letter.
func (t *switchTest) wantSlowMessagesKept() {
	dead := t.anyNode().queue(t.redrive.Target.Name)
	for got := dead.receive(0); len(got) > 0; got = dead.receive(0) {
		dead.delete(got)
		for _, d := range got {
			t.slow.Delete(d.Body)
		}
	}
	for body := range t.slow.Range {
		t.Fatalf("the message %.12q was neither processed nor dead-lettered", body)
	}
}

// disturbUpstream changes the upstream's settings without telling the nodes, and sends it a backlog beyond their limits.
// The backlog's groups share their deduplication IDs, which only the upstream's new scope allows.
func (t *switchTest) disturbUpstream() {
	remote := queue{w: t.world, engine: t.aws.Engine, name: engine.QueueName{Namespace: upstreamtest.Home, Name: t.name}}
	remote.dedupPerGroup()
	remote.configure(func(q *engine.Queue) { q.VisibilityTimeout = time.Duration(1+t.random.IntN(60)) * time.Second })

	round := time.Now().UnixMilli()
	for n := 1; n <= 12; n++ {
		for group := range 4 {
			m := upstreamtest.Message{Group: fmt.Sprint("backlog", round, "-", group), N: n}
			message := engine.Message{Body: m.Body() + " " + strings.Repeat("x", 1000)}
			if t.ledger.Ordered {
				message.Group = m.Group
				message.Dedup = fmt.Sprint(round, "-", n)
			}

			sent, err := remote.open(engine.ActionSend).Send(t.Context(), []engine.NewMessage{{Message: message}})
			t.check(err)
			t.ledger.Sent(m, sent[0].ID.String())
		}
	}

	// A queue leaves Proxy only if the scopes agree.
	remote.configure(func(q *engine.Queue) { q.Extra = nil })
}

func (t *switchTest) runAndVerify(switches int, withFaults bool) {
	cutovers := t.run(switches, withFaults)

	got := t.ledger.Summary()
	t.Logf("%d switches, %d cutovers, %d kills, %d messages, %d failed calls", switches, cutovers, t.kills.Load(), got.Sent, t.failures.Load())
	if got.Missing > 0 || len(got.Violations) > 0 {
		t.Errorf("got %d missing messages and %d violations, want none: %.200q", got.Missing, len(got.Violations), got.Violations[:min(5, len(got.Violations))])
	}
	if !withFaults && t.failures.Load() > 0 || cutovers < switches/25 {
		t.Errorf("%d calls failed, and %d switches reached local; want no failures without faults, and at least %d switches", t.failures.Load(), cutovers, switches/25)
	}
}
