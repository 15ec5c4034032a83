package handlekey

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/store/storetest"
)

var jobs = engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "r"}, Name: "jobs"}

// cluster is a store with several nodes, inside a synctest bubble.
type cluster struct {
	t      *testing.T
	clock  *storetest.ManualClock
	model  *storetest.Model
	shared bool
	full   atomic.Bool
	nodes  []*node
}

type node struct {
	engine.Store
	cluster  *cluster
	wakeups  *engine.Wakeups
	engine   *engine.Engine
	service  *Service
	material atomic.Pointer[Material]
}

func withCluster(t *testing.T, f func(cl *cluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		clock := storetest.NewManualClock(time.Time{})
		f(&cluster{t: t, clock: clock, model: storetest.NewModel(clock, nil)})
	})
}

func accessKeys(secrets ...string) Material {
	var m Material
	for _, secret := range secrets {
		m.All = append(m.All, []byte(secret))
	}
	m.Wrapping = m.All
	return m
}

// startWithoutKeys starts a node without a [Service]. It has only what an attacker with a copy of the data would have.
func (cl *cluster) startWithoutKeys() *node {
	n := &node{cluster: cl, wakeups: engine.NewWakeups(cl.clock)}
	o := engine.Options{Clock: cl.clock, Wakeups: n.wakeups}
	if cl.shared {
		o.Nodes = func() int { return 2 }
	}
	n.engine = enginetest.New(cl.t, enginetest.Options{
		Engine: o,
		Model:  cl.model,
		Wrap: func(model engine.Store) engine.Store {
			n.Store = model
			return n
		},
	}).Engine
	return n
}

func (cl *cluster) start(m Material) *node {
	n := cl.startWithoutKeys()
	n.material.Store(&m)
	n.service = must(Start(cl.t.Context(), n.engine, Options{
		Material:    func() Material { return *n.material.Load() },
		StoreSecret: n.Secret(),
		Log:         slog.New(slog.DiscardHandler),
	}))
	cl.t.Cleanup(n.service.Stop)
	cl.nodes = append(cl.nodes, n)
	cl.notify()
	return n
}

// notify notifies every node, and then again of the changes that they made.
func (cl *cluster) notify() {
	for range 2 {
		for _, n := range cl.nodes {
			n.wakeups.Notify(Changes())
		}
		synctest.Wait()
	}
}

func (cl *cluster) record() engine.Record {
	return must(cl.startWithoutKeys().engine.Record(cl.t.Context(), recordKind, recordKey))
}

func (n *node) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	if n.cluster.full.Load() {
		return r, &engine.Error{Code: engine.Unavailable, Text: "full"}
	}
	return n.Store.PutRecord(ctx, r)
}

// handle sends and receives a message, and returns its receipt handle.
func (n *node) handle() string {
	ctx := n.cluster.t.Context()
	settings := engine.Settings{Retention: 100 * time.Hour, VisibilityTimeout: time.Hour}
	q := must(n.CreateQueue(ctx, engine.CreateQueueParams{Name: jobs, Settings: settings})).Queue
	must(n.Send(ctx, engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: engine.Message{Body: "m"}}}}))
	g := must(n.engine.Reopen(ctx, engine.ActionReceive, jobs, q.ID))
	return must(g.Claim(ctx, engine.ReceiveParams{Max: 1})).Messages[0].Handle
}

func (n *node) wantAccepts(handle string, want bool) {
	n.cluster.t.Helper()
	_, err := n.engine.OpenHandle(n.cluster.t.Context(), engine.Principal{}, engine.ActionFetch, handle)
	if err != nil && !engine.HasCode(err, engine.UnknownReceipt) {
		n.cluster.t.Fatal(err)
	}
	if got := err == nil; got != want {
		n.cluster.t.Errorf("OpenHandle accepts the handle: got %t, want %t", got, want)
	}
}

func TestTheDataAloneForgesNoHandle(t *testing.T) {
	withCluster(t, func(cl *cluster) {
		n := cl.start(accessKeys("a"))
		n.wantAccepts(cl.startWithoutKeys().handle(), false)
		cl.start(accessKeys("a")).wantAccepts(n.handle(), true)

		stranger := cl.start(accessKeys("guessed"))
		n.wantAccepts(stranger.handle(), false)
		stranger.wantAccepts(n.handle(), false)

		before := cl.record().Version
		cl.notify()
		if after := cl.record().Version; after != before {
			t.Errorf("nodes with different files keep writing: got version %d, want %d", after, before)
		}
	})
}

func TestHandlesOutliveAnUpgradeAndARotationByTwelveHours(t *testing.T) {
	withCluster(t, func(cl *cluster) {
		old := cl.startWithoutKeys().handle()
		n := cl.start(accessKeys("a"))
		for range 2 {
			next := n.handle()
			cl.clock.Advance(12*time.Hour - time.Millisecond)
			restarted := cl.start(accessKeys("a"))
			restarted.wantAccepts(old, true)
			cl.clock.Advance(time.Millisecond)
			restarted.wantAccepts(old, false)
			n.wantAccepts(old, false)
			n.wantAccepts(next, true)

			old = next
			want := cl.clock.Now().Add(12 * time.Hour)
			if got := must(n.service.Rotate(t.Context())); !got.Equal(want) {
				t.Errorf("old handles end at %v, want %v", got, want)
			}
		}
	})
}

func TestANewKeySignsOnlyOnceAllNodesCanKnowIt(t *testing.T) {
	withCluster(t, func(cl *cluster) {
		cl.shared = true
		older := cl.startWithoutKeys()
		older.handle()
		a := cl.start(accessKeys("a"))
		older.wantAccepts(a.handle(), true)
		cl.clock.Advance(activationDelay)
		older.wantAccepts(a.handle(), false)

		b := cl.start(accessKeys("a"))
		must(a.service.Rotate(t.Context()))
		last := a.handle()
		b.wantAccepts(last, true)

		cl.notify()
		cl.clock.Advance(activationDelay)
		next := b.handle()

		cl.clock.Advance(gracePeriod - time.Millisecond)
		b.wantAccepts(last, true)
		cl.clock.Advance(time.Millisecond)
		b.wantAccepts(last, false)
		a.wantAccepts(next, true)
	})
}

func TestHandlesOutliveChangesOfTheKeysFile(t *testing.T) {
	withCluster(t, func(cl *cluster) {
		n := cl.start(accessKeys("a", "b"))
		handle := n.handle()
		n.service.Stop()
		n = cl.start(accessKeys("b", "c"))
		n.wantAccepts(handle, true)
		n.material.Store(new(accessKeys("d")))
		cl.notify()
		cl.start(accessKeys("d")).wantAccepts(handle, true)

		// After a rotation, a key that has left the file unwraps nothing new.
		must(n.service.Rotate(t.Context()))
		cl.start(accessKeys("c")).wantAccepts(n.handle(), false)
	})
}

func TestAnEncryptionKeyFileTakesOverFromAccessKeys(t *testing.T) {
	withCluster(t, func(cl *cluster) {
		client := cl.start(accessKeys("a"))
		handle := client.handle()
		client.service.Stop()

		both := accessKeys("encryption", "a")
		both.Wrapping = both.All[:1]
		both.Encryption = true
		n := cl.start(both)
		n.wantAccepts(handle, true)

		cl.clock.Advance(gracePeriod)
		n.wantAccepts(client.handle(), false)
		next := n.handle()
		cl.start(accessKeys("a")).wantAccepts(next, false)
	})
}

func TestKeysThatTheStoreLacksAreStoredLater(t *testing.T) {
	withCluster(t, func(cl *cluster) {
		cl.full.Store(true)
		n := cl.start(accessKeys("a"))
		handle := n.handle()
		if _, err := n.service.Rotate(t.Context()); err == nil {
			t.Error("Rotate on a full disk succeeded, want an error")
		}

		cl.full.Store(false)
		time.Sleep(time.Minute) // the longest pause between retries
		synctest.Wait()
		cl.start(accessKeys("a")).wantAccepts(handle, true)

		// A failover loses a rotation.
		before := cl.record()
		must(n.service.Rotate(t.Context()))
		next := n.handle()

		before.Version = cl.record().Version
		must(cl.model.PutRecord(t.Context(), before))
		n.wakeups.Notify(engine.FreeLeases)
		synctest.Wait()

		cl.clock.Advance(gracePeriod)
		restarted := cl.start(accessKeys("a"))
		restarted.wantAccepts(next, true)
		restarted.wantAccepts(handle, false)
	})
}
