//go:build postgres

package postgres

import (
	"cmp"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/store/postgres/pgtest"
)

// peer is a node with its engine.
type peer struct {
	*Store
	o      Options
	t      testing.TB
	engine *engine.Engine
}

// peerOptions returns the options of nodes over a new schema.
func peerOptions(t testing.TB) Options { return Options{URL: pgtest.URL(t), Schema: pgtest.Schema(t)} }

// peerServer starts a database that nobody else uses.
func peerServer(t testing.TB, settings ...string) *pgtest.Server {
	t.Helper()
	server, err := pgtest.NewServer(t.Context(), pgtest.ServerOptions{Settings: append(settings, "fsync = off", "autovacuum = off")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	return server
}

func startPeer(t testing.TB, o Options) *peer {
	t.Helper()
	clock := cmp.Or[engine.Clock](o.Clock, engine.NewSystemClock())
	o.Wakeups = engine.NewWakeups(clock)
	o.Report = o.Wakeups.Report

	s, err := Open(t.Context(), o)
	p := &peer{Store: s, t: t}
	p.wantOK(err)
	p.o = s.driver.options
	t.Cleanup(func() { s.Close() })

	p.engine = enginetest.New(t, enginetest.Options{Engine: engine.Options{Clock: clock, Log: s.driver.log, Wakeups: o.Wakeups, Nodes: s.Nodes}, Store: s}).Engine
	p.engine.Start()
	return p
}

func (p *peer) wantOK(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// silence stops the node's heartbeat and notifications, as its death would. It still commits.
func (p *peer) silence() {
	p.engine.Close()
	p.driver.node.stop()
	p.driver.node.running.Wait()
}

func (p *peer) create(name any) *engine.Queue {
	p.t.Helper()
	res, err := p.CreateQueue(p.t.Context(), engine.CreateQueueParams{
		Name:     engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Name: fmt.Sprint(name)},
		Kind:     engine.Standard,
		Settings: engine.Settings{Retention: 96 * time.Hour, VisibilityTimeout: time.Hour},
	})
	p.wantOK(err)
	return res.Queue
}

func (p *peer) put(q *engine.Queue, delay time.Duration) {
	p.t.Helper()
	_, err := p.Send(p.t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: engine.Message{Body: "m"}, Delay: &delay}}})
	p.wantOK(err)
}

// parking is a receiver that signals when it waits.
type parking struct{ signal }

func (parking) Take(int64) bool { return true }
func (p parking) Waiting(bool)  { p.raise() }

// poll starts a long poll and returns once it is waiting. The channel receives nil when a message arrives.
func (p *peer) poll(q *engine.Queue) <-chan error {
	p.t.Helper()
	g, err := p.engine.Open(p.t.Context(), engine.Principal{}, engine.ActionReceive, q.Name)
	p.wantOK(err)

	done := make(chan error, 1)
	parked := parking{make(signal, 1)}
	go func() {
		// The context ends first, so no last look can hide a lost wake.
		ctx, cancel := context.WithTimeout(p.t.Context(), 2*time.Minute)
		defer cancel()
		_, err := g.Receive(ctx, engine.ReceiveParams{Max: 1, Wait: time.Hour, Receiver: parked})
		done <- err
	}()

	select {
	case <-parked.signal:
	case err := <-done:
		p.t.Fatalf("the receive did not wait: %v", err)
	}
	return done
}

// session runs SQL as another program would, and leaves the connection open.
func (p *peer) session(url, sql string) *pgx.Conn {
	p.t.Helper()
	c, err := pgx.Connect(p.t.Context(), url)
	p.wantOK(err)
	p.t.Cleanup(func() { c.Close(context.Background()) })
	_, err = c.Exec(p.t.Context(), sql)
	p.wantOK(err)
	return c
}
