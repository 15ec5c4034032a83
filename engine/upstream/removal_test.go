package upstream_test

import (
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

func TestAddAndRemove(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, there := n.pair("q", nil)
		address := n.status("q").Address
		upstreamtest.Create(w, n.engine, named("used"), nil)
		n.queue("used").send("a")
		add := func(who engine.Principal, name string, a upstream.Address) error {
			_, err := n.Add(w.Context(), who, named(name), a, upstream.Proxy)
			return err
		}
		other := w.aws.Create("other", nil)
		w.wantError(add(engine.Principal{}, "used", other), engine.AccessDenied, "queue:Operate")
		w.wantError(add(anybody, "used", other), engine.InvalidUpstream, "must be empty")
		w.wantError(add(anybody, "used", address), engine.InvalidUpstream, "q has that upstream already")
		w.wantError(add(anybody, "q", other), engine.InvalidUpstream, "remove that one first")
		w.wantError(add(anybody, "used", upstream.Address{URL: "http://a/b/c"}), engine.InvalidUpstream, "use https")

		remove := func() error { return n.Remove(w.Context(), anybody, here.name, false) }
		n.completeSwitch("q", upstream.Pull)
		here.send("a")
		time.Sleep(time.Second)
		w.wantError(remove(), engine.InvalidUpstream, "stage pull")
		n.completeSwitch("q", upstream.Proxy)
		w.wantError(remove(), engine.InvalidUpstream, "stage proxy")
		n.completeSwitch("q", upstream.Local)
		w.wantError(remove(), engine.InvalidUpstream, "in use recently")
		w.breakCalls(upstream.ActionReceive, upstream.ErrDenied)
		time.Sleep(7 * time.Minute)
		w.wantError(remove(), engine.InvalidUpstream, "its polls fail")
		w.breakCalls(upstream.ActionReceive, nil)
		time.Sleep(2 * time.Minute)
		w.wantError(remove(), engine.InvalidUpstream, "could not be polled")
		time.Sleep(3 * time.Minute)
		w.must(remove())
		w.wantError(remove(), engine.UpstreamNotFound, "no upstream")
		there.send("b")
		here.drain("a")
		there.expect("b")
	})
}

// The wait for removal also ends while no node polls, and the counts miss the latest messages.
func TestRemovalFindsAMessageThatTheCountsMiss(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, there := n.pair("q", nil)
		n.completeSwitch("q", upstream.Local)
		resume := make(chan struct{})
		var isPullHeld atomic.Bool
		w.aws.SetHook(func(action upstream.Action, isResponse bool) error {
			if action == upstream.ActionReceive && !isResponse && !isPullHeld.Swap(true) {
				<-resume
			}
			return nil
		})
		time.Sleep(10 * time.Minute)
		there.send("a")
		w.aws.StaleInFlight.Store(-1) // the counts add up to zero
		err := n.Remove(w.Context(), anybody, here.name, false)
		close(resume)
		w.wantError(err, engine.InvalidUpstream, "has new messages")
		time.Sleep(time.Second)
		here.drain("a")
	})
}

func TestRemovalStopsIfTheQueueIsUsedDuringItsChecks(t *testing.T) {
	for name, use := range map[string]func(n *node, there queue){
		"rollback": func(n *node, _ queue) { n.startSwitch("q", upstream.Proxy) },
		"message":  func(_ *node, there queue) { there.send("a") },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				n := w.start()
				here, there := n.pair("q", nil)
				n.completeSwitch("q", upstream.Local)
				time.Sleep(10*time.Minute + time.Second)
				removed := make(chan error)
				go func() { removed <- n.Remove(w.Context(), anybody, here.name, false) }()
				time.Sleep(time.Second / 2)
				use(n, there)
				w.wantError(<-removed, engine.InvalidUpstream, "during the checks")
			})
		})
	}
}

func TestRemovalNeedsTheRedrivePolicyOfEveryOtherUpstream(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		here, _ := n.pair("q", nil)
		n.completeSwitch("q", upstream.Local)
		upstreamtest.Create(w, n.engine, named("gone"), nil)
		_, err := n.Add(w.Context(), anybody, named("gone"), upstream.Address{URL: "https://a/b/gone"}, upstream.Proxy)
		w.must(err)
		time.Sleep(10 * time.Minute)
		w.wantError(n.Remove(w.Context(), anybody, here.name, false), engine.InvalidUpstream, "detach gone --force")
		w.must(n.Remove(w.Context(), anybody, named("gone"), true))
		w.must(n.Remove(w.Context(), anybody, here.name, false))
	})
}
