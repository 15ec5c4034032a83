package encryption

import (
	"fmt"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
)

func TestNodeLearnsTheDataKeysOfOthers(t *testing.T) {
	t.Parallel()
	a := start(t)
	b := a.startPeer(a.path)
	q := a.queue("q", "own")
	a.send(q, "m")
	b.below.away.Store(true)
	_, err := b.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})
	wantCode(t, err, engine.Unavailable)
	b.below.away.Store(false)
	b.want(q, "m")
}

func TestNodeWithAnOldFileCountsNoReceive(t *testing.T) {
	t.Parallel()
	for _, visibility := range []time.Duration{0, time.Second} {
		a := start(t)
		old := a.startPeer(copyOf(t, a.path))
		q := a.queue("q", "")
		dead := a.queue("dead", "")
		a.update(q, func(q *engine.Queue) {
			q.Redrive = &engine.Redrive{Target: dead.Name, MaxReceives: 1}
			q.VisibilityTimeout = visibility
		})
		a.reloadAfter(Rotate(a.path, ServerName))
		a.send(q, "new")
		wantCode(t, old.want(q, "").KeyError, engine.KeyInvalid)
		old.send(q, "old")
		a.want(q, "new old")
	}
}

func TestFullDiskDoesNotPreventAStart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := blankNode(t).startPeer(keyFile(t), func(f *flaky) { f.full.Store(true) })
		q := n.queue("q", "")
		n.wantSendsRejected(q, engine.Unavailable)
		n.below.full.Store(false)
		time.Sleep(time.Second) // the first retry
		synctest.Wait()
		wantEqual(t, "the number of data keys", len(n.records(recordKind)), 2)
		n.send(q, "m")
	})
}

func TestLostDataKeysAreStoredAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		q := n.queue("q.fifo", "own")
		n.send(q, "a")

		n.below.full.Store(true)
		wantOK(t, n.loseDataKeys())
		n.options.Wakeups.Notify(engine.RecordsOf(recordKind))
		synctest.Wait()
		n.wantSendsRejected(q, engine.Unavailable)
		wantCode(t, n.startPeer("").want(q, "").KeyError, engine.KeyInvalid)

		n.below.full.Store(false)
		n.send(q, "a2")
		n.startPeer(n.path).want(q, "a a2")

		n.send(q, "c")
		wantOK(t, n.loseDataKeys()) // as a failover may
		n.options.Wakeups.Notify(engine.FreeLeases)
		synctest.Wait()
		n.startPeer(n.path).want(q, "c")
	})
}

// watch gives the node a real watcher, as Rewrap needs.
func (n *node) watch() {
	n.options.Keys = must(OpenKeys(n.path, slog.New(slog.DiscardHandler), nil))
	n.t.Cleanup(func() { n.options.Keys.Close() })
	n.options.Keys.watch(n.reload)
}

func TestRewrap(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.watch()
	q := n.queue("q.fifo", "")
	own := n.queue("own", "own")
	n.send(q, "a")
	n.send(own, "b c")
	stale := n.startPeer(copyOf(t, n.path))

	wantOK(t, Rotate(n.path, ServerName))
	wantOK(t, Rotate(n.path, "own"))
	wantOK(t, SetEnabled(n.path, "own", false))

	rewraps := func(want string) {
		t.Helper()
		wantEqual(t, "Rewrap", fmt.Sprint(must(n.Rewrap(t.Context()))), want)
	}

	n.below.full.Store(true)
	_, err := n.Rewrap(t.Context())
	wantCode(t, err, engine.Unavailable)

	n.below.full.Store(false)
	rewraps(`{[{server 2 2 [1]} {own 2 0 []}] [The encryption key "own" is disabled.]}`)
	wantOK(t, SetEnabled(n.path, "own", true))
	rewraps(`{[{server 2 0 [1]} {own 2 1 [1]}] []}`)
	rewraps(`{[{server 2 0 [1]} {own 2 0 [1]}] []}`)

	// A node that lacks the new version goes on with what it has.
	wantOK(t, stale.withKeyLock(t.Context(), stale.loadDataKeys, stale.ensureDataKeys))
	stale.want(own, "b c")
	stale.send(own, "d")

	wantOK(t, dropFirstVersions(n.path))
	fresh := n.startPeer(n.path)
	wantEqual(t, "Duplicate of a send after the rewrap", must(fresh.trySend(q, "a")).Duplicate, true)
	fresh.send(q, "b")
	if stored := n.stored(q); stored[0].Key == stored[1].Key {
		t.Errorf("the message after the rotation has the old data key %d, want a new key", stored[1].Key)
	}
	fresh.want(q, "a b")
	fresh.want(own, "d")

	wantOK(t, os.WriteFile(n.path, []byte("keys: ["), 0o600))
	_, err = n.Rewrap(t.Context())
	wantCode(t, err, engine.KeyInvalid)
	if n.options.Keys.Err() == nil {
		t.Fatal("Keys.Err() with an invalid file = nil, want an error")
	}
	n.send(q, "with the previous keys")
	_, err = n.startPeer("").Rewrap(t.Context())
	wantCode(t, err, engine.KeyNotFound)
}

func TestSubscriptionsNeedTheirKey(t *testing.T) {
	t.Parallel()
	const value = `{"endpoint":"https://h/?private","headers":{"Authorization":"private"},"secrets":[{"value":"private"}],"slug":"s"}`
	ctx := t.Context()
	first := blankNode(t).startPeer("")
	must(first.PutRecord(ctx, engine.Record{Kind: engine.SubscriptionRecord, Key: "k", Value: []byte(value)}))
	n := first.startPeer(keyFile(t))
	stored := n.records(engine.SubscriptionRecord)[0]
	wantHidden(t, stored.Value, "private")
	wantEqual(t, "the value from Record", string(must(n.engine.Record(ctx, engine.SubscriptionRecord, "k")).Value), value)

	wrong := n.startPeer(keyFile(t))
	_, err := wrong.PutRecord(ctx, engine.Record{Kind: engine.SubscriptionRecord, Key: "new", Value: []byte(value)})
	wantCode(t, err, engine.KeyInvalid)
	wrong.watch()
	wantOK(t, Rotate(wrong.path, ServerName))
	_, err = wrong.Rewrap(ctx)
	wantCode(t, err, engine.KeyInvalid)

	stored.Value = nil
	must(wrong.PutRecord(ctx, stored))
	must(wrong.Rewrap(ctx))
}
