//go:build postgres

package postgres

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/store/postgres/pgtest"
)

func TestOutageShortOnlyDelaysCalls(t *testing.T) {
	t.Parallel()
	network := networkTo(t, peerServer(t))
	p := startPeer(t, Options{URL: pgtest.URLOf(network.Addr())})
	q := p.create("q")
	network.Cut()
	polltest.Until(p.t, "the node has noticed", func() bool { return !p.driver.node.listens.Load() })
	time.AfterFunc(time.Second, network.Heal)
	p.sendAndReceive(q, "a")
}

func TestOutageLong(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	p := startPeer(t, Options{URL: server.URL()})
	q := p.create("q")
	held := p.sendAndReceive(q, "a")
	waiting := p.poll(q)

	p.wantOK(server.Stop())
	outage := time.Minute
	if testing.Short() {
		outage = time.Second
	}
	for end := time.Now().Add(outage); time.Now().Before(end); {
		start := time.Now()
		wantError(t, p.trySend(q, "refused"), engine.Unavailable, "connection refused")
		if took := time.Since(start); took < connectionWait || took > connectionWait+timeoutSlack {
			t.Errorf("the refusal took %v, want %v to %v", took, connectionWait, connectionWait+timeoutSlack)
		}
	}
	wantError(t, p.Health(t.Context()), engine.Unavailable, "no connection")
	wantError(t, p.Status().Err, engine.Unavailable, "")
	wantError(t, openError(t, p.o), engine.Unavailable, "connection refused")

	p.wantOK(server.Start(t.Context()))
	polltest.Until(p.t, "the node is ready without a call", func() bool { return p.Status().Err == nil })
	p.wantOK(p.trySend(q, "b"))
	p.wantOK(<-waiting)
	p.wantOK(p.tryDelete(q, held))
	if next := p.sendAndReceive(q, "c"); next.Sequence != held.Sequence+2 {
		t.Errorf("after a clean restart the sequence went from %d to %d, want %d", held.Sequence, next.Sequence, held.Sequence+2)
	}
}

func TestOutageBlackhole(t *testing.T) {
	t.Parallel()
	network := networkTo(t, peerServer(t))
	p := startPeer(t, Options{URL: pgtest.URLOf(network.Addr())})
	q := p.create("q")

	// The next call must get the connection of the last, which has its statements prepared.
	p.silence()
	polltest.Until(p.t, "no connection is being made", func() (done bool) {
		p.driver.pool.change(func() { done = !p.driver.pool.dialing })
		return done
	})

	lease := func() error {
		_, err := p.Lease(t.Context(), engine.LeaseParams{Name: "l", Holder: "h", For: time.Hour})
		return err
	}
	p.wantOK(lease())

	network.Blackhole()
	start := time.Now()
	wantError(t, lease(), engine.OutcomeUnknown, "")
	if took := time.Since(start); took > slowWork+unresponsiveTimeout+timeoutSlack {
		t.Errorf("Lease took %v, want at most %v", took, slowWork+unresponsiveTimeout+timeoutSlack)
	}
	wantError(t, p.trySend(q, "refused"), engine.Unavailable, "no connection")
	wantError(t, p.Status().Err, engine.Unavailable, "")

	network.Heal()
	p.awaitReady()
	p.sendAndReceive(q, "a")
}

func TestOutageOfStandbyFailsCommits(t *testing.T) {
	t.Parallel()
	primary := peerServer(t, "synchronous_commit = local", "client_min_messages = error")
	a := startPeer(t, Options{URL: primary.URL()})
	b := startPeer(t, Options{URL: primary.URL()})
	q := a.create("q")
	params := engine.CreateQueueParams{Name: engine.QueueName{Name: "q.fifo"}, Kind: engine.FIFO, Settings: q.Settings}
	fifo, err := a.CreateQueue(t.Context(), params)
	a.wantOK(err)
	held := a.sendAndReceive(q, "a")

	a.silence()
	b.silence()
	_, network := standbyOf(t, primary, false)
	network.Blackhole()

	params.Name.Name = "new.fifo"
	for _, call := range []func(*peer) error{
		func(p *peer) error { return p.trySend(fifo.Queue, "once") },
		func(p *peer) error {
			_, err := p.Receive(t.Context(), engine.ReceiveParams{Queue: fifo.Queue.ID, Max: 1, AttemptID: "once"})
			return err
		},
		func(p *peer) error { return p.tryDelete(q, held) },
		func(p *peer) error {
			_, err := p.CreateQueue(t.Context(), params)
			return err
		},
		func(p *peer) error {
			_, err := p.UpdateQueue(t.Context(), engine.UpdateQueueParams{
				Queue: q.ID,
				Change: func(q *engine.Queue) error {
					q.Paused = true
					return nil
				},
			})
			return err
		},
		func(p *peer) error { return p.Health(t.Context()) },
	} {
		// The second and third try find that all is done already.
		for _, p := range []*peer{a, a, b} {
			done := make(chan error, 1)
			go func() { done <- call(p) }()
			polltest.Until(p.t, "the call returns", func() bool {
				p.wantOK(primary.Exec(t.Context(), "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'"))
				return len(done) > 0
			})
			wantError(t, <-done, engine.OutcomeUnknown, "standby")
		}
	}

	network.Heal()
	a.awaitReady()
}

func TestOutageOfConnections(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	wantOK(t, server.Exec(t.Context(), "create role few login connection limit 1", "create schema queues authorization few"))
	p := startPeer(t, Options{URL: server.URL() + "&user=few"})

	var callers sync.WaitGroup
	for _, q := range []*engine.Queue{p.create(1), p.create(2), p.create(3)} {
		callers.Go(func() {
			for range 20 {
				if err := errors.Join(p.trySend(q, "a"), p.Health(t.Context())); err != nil {
					t.Errorf("Send and Health with one connection: %v", err)
				}
			}
		})
	}
	callers.Wait()

	wantError(t, openError(t, p.o), engine.Unavailable, "too many connections")
	p.wantOK(server.Exec(t.Context(), "alter role few connection limit 0", "select pg_terminate_backend(pid, 60000) from pg_stat_activity where usename = 'few'"))
	wantError(t, p.Health(t.Context()), engine.Unavailable, "too many connections")

	p.wantOK(server.Exec(t.Context(), "alter role few connection limit -1"))
	p.awaitReady()
}

func TestOutageOfWrites(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	p := startPeer(t, Options{URL: server.URL()})
	q := p.create("q")
	p.wantOK(server.Set(t.Context(), "default_transaction_read_only", "on"))
	polltest.Until(p.t, "the node is not ready", func() bool { return p.Health(t.Context()) != nil })
	wantError(t, p.trySend(q, "refused"), engine.Unavailable, "read")
	p.wantOK(server.Set(t.Context(), "default_transaction_read_only", "off"))
	p.awaitReady()
	p.sendAndReceive(q, "a")
}

// smallTablespace makes the tablespace "small" on a disk of its own. It returns the error of the mount.
func smallTablespace(t *testing.T, server *pgtest.Server, size string) (disk string, err error) {
	t.Helper()
	disk = filepath.Join(filepath.Dir(server.Dir()), "small")
	wantOK(t, os.Mkdir(disk, 0o700))
	var owner syscall.Stat_t
	wantOK(t, syscall.Stat(server.Dir(), &owner))
	if err := syscall.Mount("none", disk, "tmpfs", 0, fmt.Sprintf("size=%s,uid=%d", size, owner.Uid)); err != nil {
		return "", err
	}
	t.Cleanup(func() { syscall.Unmount(disk, syscall.MNT_DETACH) })
	wantOK(t, server.Exec(t.Context(), "create tablespace small location '"+disk+"'"))
	return disk, nil
}

// fillDisk leaves the table of messages no room to grow. Where the test may mount no file
// system, a trigger raises the error of a full one.
func fillDisk(t *testing.T, server *pgtest.Server) (free func() error) {
	t.Helper()
	disk, err := smallTablespace(t, server, "1m")
	if err != nil {
		t.Logf("the full disk is simulated: %v", err)
		wantOK(t, server.Exec(t.Context(), "create function no_room() returns trigger language plpgsql as 'begin raise disk_full; end'",
			"create trigger no_room before insert on queues.messages for each row execute function no_room()"))
		return func() error { return server.Exec(t.Context(), "drop function no_room cascade") }
	}
	wantOK(t, server.Exec(t.Context(), "alter table queues.messages set tablespace small"))
	ballast := filepath.Join(disk, "ballast")
	if err := os.WriteFile(ballast, make([]byte, 1<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("filling the disk: %v; want ENOSPC", err)
	}
	return func() error { return os.Remove(ballast) }
}

func TestOutageOfDiskSpace(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	p := startPeer(t, Options{URL: server.URL()})
	q := p.create("q")
	p.silence() // the node is on its own until its next heartbeat
	large := strings.Repeat("x", 100_000)
	p.wantOK(p.trySend(q, "a"))

	free := fillDisk(t, server)
	for _, err := range []error{p.trySend(q, large), p.Health(t.Context()), p.Status().Err} {
		if !errors.Is(err, engine.ErrDiskFull) {
			t.Errorf("Send, Health or Status returned %v, want a full disk", err)
		}
	}

	// Even a send that would fit is rejected now, so it cannot fail the transaction of a delete.
	p.driver.health.full.Store(new(time.Now().Add(time.Hour))) // however slow the test is
	if err := p.trySend(q, "b"); !errors.Is(err, engine.ErrDiskFull) || sqlState(err) != "" {
		t.Errorf("Send returned %v, want the node's own refusal", err)
	}
	p.wantOK(p.tryDelete(q, p.takeOnly(q, "a")))

	p.wantOK(free())
	p.driver.health.full.Store(new(time.Now().Add(-drainTime)))
	p.sendAndReceive(q, large)
	p.driver.health.full.Store(new(time.Now().Add(-fullDiskMemory)))
	p.wantOK(errors.Join(p.Health(t.Context()), p.Status().Err))
}

func TestFrozenNodeLosesItsLocks(t *testing.T) {
	t.Parallel()
	unfinished := func(sql string) func(*testing.T, *conn, string) {
		return func(t *testing.T, c *conn, lock string) {
			batch := c.PgConn().StartPipeline(t.Context())
			batch.SendQueryParams(lock, nil, nil, nil, nil)
			batch.SendFlushRequest()
			batch.SendQueryParams(sql, nil, nil, nil, nil)
			wantOK(t, batch.Flush())
			_, err := batch.GetResults()
			wantOK(t, err)
		}
	}

	for name, freeze := range map[string]func(t *testing.T, c *conn, lock string){
		"BetweenTrips": func(t *testing.T, c *conn, lock string) {
			_, err := c.Exec(t.Context(), "begin;"+lock)
			wantOK(t, err)
		},
		"WhileSending": unfinished("select"),
		"WhileReading": unfinished("select repeat('x', 100000) from generate_series(1, 10000)"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startPeer(t, peerOptions(t))
			q := p.create("q")
			frozen, err := p.driver.dialer.dial(t.Context())
			p.wantOK(err)
			defer frozen.close()

			start := time.Now()
			freeze(t, frozen, fmt.Sprintf("select pg_advisory_xact_lock(%d)", p.driver.lockKey(p.driver.store.Registry().ByID(q.ID).Number)))
			p.wantOK(p.trySend(q, "a")) // it would fail at lock_timeout
			took := time.Since(start)
			t.Logf("the send took %v", took)
			if took < 2*time.Second {
				t.Errorf("Send took %v, want it to wait at least 2s for the frozen node", took)
			}

			var b pgx.Batch
			b.Queue("commit")
			if name == "BetweenTrips" && !retryable(frozen.commit(t.Context(), &b)) {
				t.Error("the frozen node's commit returned no retryable error, want one because nothing was committed")
			}
		})
	}
}
