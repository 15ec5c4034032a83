//go:build postgres && external

package postgres

import (
	"strings"
	"testing"

	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/store/postgres/pgtest"
	"queues/engine/store/storetest"
)

// behindPooler starts a pooler, applies the role settings that the store requires, and returns the
// pooler's URL.
func behindPooler(t *testing.T, server *pgtest.Server) string {
	t.Helper()
	start := func() string {
		pooler, err := server.NewPooler(t.Context())
		wantOK(t, err)
		t.Cleanup(func() { pooler.Close() })
		return pooler.URL()
	}
	o := Options{URL: start()}
	wantOK(t, Migrate(t.Context(), o, ""))
	err := openError(t, o)
	wantError(t, err, engine.DataUnusable, "alter role")
	pgtest.Exec(t, o.URL, `do $$ begin assert not exists (select from pg_settings where source = 'session' and name !~ 'application_name|client_encoding|^transaction_'); end $$`)
	_, advice, _ := strings.Cut(err.Error(), "\n")
	wantOK(t, server.Exec(t.Context(), advice))
	return start()
}

func TestPooler(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	o := Options{URL: behindPooler(t, server)}
	a := startPeer(t, o)
	b := startPeer(t, o)
	t.Logf("prepared statements: %v", !a.driver.dialer.unnamed.Load())
	q := a.create("q")
	waiting := b.poll(q)
	a.wantOK(a.trySend(q, "a"))
	b.wantOK(<-waiting)

	gone := b.create("gone")
	a.wantOK(a.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: gone.ID}))
	_, err := b.FindQueue(t.Context(), gone.Name)
	wantError(t, err, engine.QueueNotFound, "")

	held := a.sendAndReceive(q, "b")
	a.wantOK(server.Kill())
	a.wantOK(server.Start(t.Context()))
	polltest.Until(b.t, "the node has noticed the recovery", func() bool { return b.driver.timeline.renewed.Load() != 0 })
	b.awaitReady()
	b.wantOK(b.tryDelete(q, held))
}

func TestPoolerReportsLoweredSynchronousCommit(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	p := startPeer(t, Options{URL: behindPooler(t, server)})
	standbyOf(t, server, false)
	p.wantDurability(engine.Durability{})
	p.wantOK(server.Set(t.Context(), "synchronous_commit", "local"))
	p.wantDurability(engine.Durability{Asynchronous: true, TurnedOff: true})
}

func TestPoolerKeepsNodesApartFromOtherPrograms(t *testing.T) {
	t.Parallel()
	wantForeignLocksFound(t, openManualNode(t, Options{URL: behindPooler(t, peerServer(t)), Schema: DefaultSchema, NoListen: true}))
}

func TestPoolerRandomized(t *testing.T) {
	t.Parallel()
	storetest.RunRandomized(t, harness(1, Options{URL: behindPooler(t, peerServer(t)), Schema: DefaultSchema}), 1)
}
