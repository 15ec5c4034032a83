package upstream_test

import (
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/upstream"
)

func TestPullStopsBeforeTheDiskIsFullAndUsesNoReceives(t *testing.T) {
	inWorld(t, func(w *world) {
		w.limitSpace(50_000, 25_000)
		n := w.start()
		_, remote := n.pair("q.fifo", nil)
		remote.send(numberedBodies("a", 200, 1000))
		n.startSwitch("q.fifo", upstream.Local)

		for range 4 {
			time.Sleep(5 * time.Minute)
			n.kill()
			n = w.start()
		}
		time.Sleep(time.Minute)

		n.wantHeldBack("q.fifo", true)
		n.wantPending("q.fifo", "free space")
		if got := n.queue("q.fifo").storedBytes(); got > 50_000+2*11_500 {
			w.Errorf("the queue has pulled %d bytes, want at most two batches more than 50,000", got)
		}

		// A queue whose consumers keep up is not held back.
		live, _ := n.pair("live", nil)
		n.completeSwitch("live", upstream.Pull)
		live.send(numberedBodies("m", 50, 1000))
		live.wantFirstReceives(50)

		n.queue("q.fifo").wantFirstReceives(200)
		time.Sleep(time.Minute)
		n.wantHeldBack("q.fifo", false)
	})
}

// rollBackWithoutSpace returns a FIFO queue in proxy, whose local messages of the groups a and b have taken the store's
// space. A consumer holds the first message of each group.
func rollBackWithoutSpace(w *world) (n *node, local queue, held []engine.Delivery) {
	w.limitSpace(9000, 0)
	n = w.start()
	local, _ = n.pair("q.fifo", nil)
	n.completeSwitch("q.fifo", upstream.Local)
	local.configure(func(q *engine.Queue) { q.VisibilityTimeout = 4 * time.Hour })
	local.send("a0 b0" + strings.Repeat("x", 9000))
	held = local.receive(0)
	local.configure(func(q *engine.Queue) { q.VisibilityTimeout = 30 * time.Second })

	n.completeSwitch("q.fifo", upstream.Proxy)
	time.Sleep(time.Minute)
	return n, local, held
}

func TestRollbackWithoutSpaceCostsNoReceives(t *testing.T) {
	inWorld(t, func(w *world) {
		n, local, held := rollBackWithoutSpace(w)
		local.send(numberedBodies("a", 3, 1000))
		for range 30 {
			if got := local.receive(20 * time.Second); len(got) > 0 {
				w.Fatalf("Receive returned %d messages, want none while a consumer holds their group", len(got))
			}
		}
		n.wantHeldBack("q.fifo", true)

		local.send("c0")
		local.wantFirstReceives(1)

		// The group b still takes the space.
		local.delete(held[:1])
		local.wantFirstReceives(3)
		n.wantHeldBack("q.fifo", false)
	})
}

func TestStoreFailureAfterARollbackCostsNoReceives(t *testing.T) {
	failing := map[string]func(engine.SendParams) bool{
		"Commits": func(p engine.SendParams) bool { return p.Record != nil },
		"Probes":  func(p engine.SendParams) bool { return p.Probe },
	}
	for name, fails := range failing {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				n := w.start()
				local, remote := n.pair("q.fifo", hideForTwelveHours)
				n.completeSwitch("q.fifo", upstream.Pull)
				local.send("a0")
				held := local.wantReceive("a0")
				n.completeSwitch("q.fifo", upstream.Proxy)
				time.Sleep(time.Minute)
				remote.send("a1 a2")

				n.failsSend.Store(&fails)
				for range 30 {
					res, err := local.open(engine.ActionReceive).Receive(w.Context(), engine.ReceiveParams{Max: 10, Wait: 20 * time.Second})
					if len(res.Messages) > 0 {
						w.Fatalf("Receive = %q, %v; want no messages while a consumer holds their group", bodiesOf(res.Messages), err)
					}
				}
				n.failsSend.Store(nil)

				local.delete(held)
				local.wantFirstReceives(2)
			})
		})
	}
}

func TestBatchThatIsHeldInProxyIsPulledInOrder(t *testing.T) {
	inWorld(t, func(w *world) {
		n, local, held := rollBackWithoutSpace(w)
		later := numberedBodies("a", 3, 1000)
		local.send(later)
		local.wantReceive("")

		n.startSwitch("q.fifo", upstream.Local)
		time.Sleep(3 * time.Hour)
		local.send("a-last")

		local.delete(held)
		local.wantDrain(later + " a-last")
	})
}

func TestPurgeAlsoRemovesABatchThatWaitsForTheStore(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.start()
		local, remote := n.pair("q", nil)
		remote.send("a b c")
		n.failsSend.Store(new(func(p engine.SendParams) bool { return p.Record != nil }))
		n.completeSwitch("q", upstream.Pull)
		time.Sleep(time.Minute)

		w.check(remote.open(engine.ActionPurge).Purge(w.Context()))
		w.check(local.open(engine.ActionPurge).Purge(w.Context()))
		n.failsSend.Store(nil)

		time.Sleep(5 * time.Minute)
		local.wantReceive("")
	})
}
