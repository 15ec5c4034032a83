//go:build postgres

package postgres

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/store/postgres/pgtest"
	"queues/engine/store/storetest"
)

func TestFailoverKeepsMessagesAndHandles(t *testing.T) {
	t.Parallel()
	primary := peerServer(t)
	standby, _ := standbyOf(t, primary, false)
	wantError(t, openError(t, Options{URL: standby.URL()}), engine.Unavailable, "read only")

	p := startPeer(t, Options{URL: "postgres://postgres@" + standby.Addr() + "," + primary.Addr() + "/postgres"})
	q := p.create("q")
	other := p.create("other")
	held := p.sendAndReceive(q, "a")
	waiting := p.poll(other)
	p.wantOK(p.trySend(q, "b"))
	identity := p.Identity()

	p.wantOK(primary.Kill())
	p.wantOK(standby.Promote(t.Context()))
	p.awaitReady()

	p.wantOK(p.tryDelete(q, held))
	p.takeOnly(q, "b")
	p.wantOK(p.trySend(other, "c"))
	p.wantOK(<-waiting)

	if got := startPeer(t, p.o).Identity(); got != identity || got == "" {
		t.Errorf("Identity after the failover = %q; want %q, which must not be empty", got, identity)
	}
}

// A setback saves a copy of the database, and returns a function that replaces the database with the copy.
type rollbackMethod func(t *testing.T, server *pgtest.Server, network *pgtest.Proxy) (restore func())

func runProgram(t *testing.T, input []byte, program string, args ...string) []byte {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdin = bytes.NewReader(input)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	wantOK(t, err)
	return out
}

func laggingStandby(t *testing.T, server *pgtest.Server, network *pgtest.Proxy) func() {
	standby, replication := standbyOf(t, server, true)
	replication.Blackhole()
	return func() {
		wantOK(t, server.Kill())
		replication.Cut()
		wantOK(t, standby.Promote(t.Context()))
		network.Retarget(standby.Addr())
	}
}

// restoredDump restores from a dump, which leaves the connections of a running node open.
func restoredDump(t *testing.T, server *pgtest.Server, _ *pgtest.Proxy) func() {
	bin := os.Getenv(pgtest.BinDirEnv)
	dump := runProgram(t, nil, filepath.Join(bin, "pg_dump"), "--format=custom", server.URL())
	return func() {
		wantOK(t, server.Exec(t.Context(), "alter schema queues rename to former"))
		runProgram(t, dump, filepath.Join(bin, "pg_restore"), "--single-transaction", "--dbname="+server.URL())
	}
}

func coldCopy(t *testing.T, server *pgtest.Server, _ *pgtest.Proxy) func() {
	whileDown := func(script string) {
		wantOK(t, server.Stop())
		runProgram(t, nil, "sh", "-ec", script, server.Dir())
		wantOK(t, server.Start(t.Context()))
	}
	whileDown(`cp -a "$0" "$0.copy"`)
	return func() { whileDown(`rm -r "$0"; mv "$0.copy" "$0"`) }
}

func TestDatabaseRollbackDoesNotReuseIDs(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		copy    rollbackMethod
		restart bool
		byHand  bool
	}{
		"LaggingStandby":          {copy: laggingStandby},
		"LaggingStandbyAtOpening": {copy: laggingStandby, restart: true},
		"DumpAtOpening":           {copy: restoredDump, restart: true},
		"ColdCopy":                {copy: coldCopy},
		"ColdCopyAtOpening":       {copy: coldCopy, restart: true, byHand: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := peerServer(t)
			network := networkTo(t, server)
			p := startPeer(t, Options{URL: pgtest.URLOf(network.Addr())})
			q := p.create("q")
			deleted := p.create("deleted")
			before := p.sendAndReceive(q, "held")
			p.wantOK(p.trySend(q, "kept"))
			restore := tc.copy(t, server, network)

			p.awaitReady()
			kept := p.takeOnly(q, "kept")
			lost := p.sendAndReceive(q, "lost")
			lostQueue := p.create("lost")
			p.wantOK(p.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: deleted.ID}))
			lostRecord, err := p.PutRecord(t.Context(), engine.Record{Kind: "k", Key: "k", Value: []byte("v")})
			p.wantOK(err)
			p.wantOK(p.driver.withConn(t.Context(), p.driver.verifyDatabase)) // as the next heartbeat would

			if tc.restart {
				p.engine.Close()
				p.Close()
			}
			restore()
			if tc.byHand {
				p.wantOK(Renew(t.Context(), p.o))
			}
			if tc.restart {
				p = startPeer(t, p.o)
			}

			polltest.Until(p.t, "the node has noticed", func() bool { return p.driver.timeline.renewed.Load() != 0 })
			p.awaitReady()
			// A new node has seen no commit that it could miss.
			if lost := p.durability().CommitsLost; lost.IsZero() != tc.restart {
				t.Errorf("CommitsLost is %v, want it set: %t", lost, !tc.restart)
			}

			_, err = p.FindQueue(t.Context(), lostQueue.Name)
			wantError(t, err, engine.QueueNotFound, "")
			p.sendAndReceive(deleted, "back again")
			p.takeOnly(q, "kept")
			if next := p.sendAndReceive(q, "new"); next.Sequence <= lost.Sequence {
				t.Errorf("the sequence went from %d to %d, want an increase", lost.Sequence, next.Sequence)
			}
			wantError(t, p.tryDelete(q, lost), engine.MessageGone, "")
			wantError(t, p.tryDelete(q, kept), engine.StaleReceipt, "")
			p.wantOK(p.tryDelete(q, before))

			record, err := p.PutRecord(t.Context(), engine.Record{Kind: "k", Key: "k", Value: []byte("v")})
			p.wantOK(err)
			if record.Version <= lostRecord.Version {
				t.Errorf("the record's version went from %d to %d, want an increase", lostRecord.Version, record.Version)
			}
			p.sendAndReceive(p.create("new"), "a")
		})
	}
}

func TestMaintenanceIsNotMistakenForRollback(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	wantOK(t, openError(t, o))
	pgtest.Exec(t, o.URL, "vacuum (full, freeze) "+o.Schema+".recovery_marker")
	if mark := startPeer(t, o).driver.timeline.renewed.Load(); mark != 0 {
		t.Errorf("the store was renewed at %d, want no renewal", mark)
	}
}

func TestRegistryCatchesUpBeyondTheHorizon(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	clock := storetest.NewManualClock(time.Time{})
	o.Clock = clock
	p := startPeer(t, o)
	kept := p.create("kept")
	gone := []*engine.Queue{p.create(1), p.create(2)}
	late, err := newDriver(o)
	p.wantOK(err)
	p.wantOK(p.driver.withConn(t.Context(), late.refreshRegistry))

	for _, q := range gone {
		clock.Advance(2 * deletionRetention)
		p.wantOK(p.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: q.ID}))
	}
	p.session(o.URL, "do 'begin assert (select count(*) from "+o.Schema+".deleted_queues) = 1; end'")

	p.wantOK(p.driver.withConn(t.Context(), late.refreshRegistry))
	if all := late.store.Registry().All(); len(all) != 1 || all[0].ID != kept.ID {
		t.Errorf("the registry has %v, want only the queue %v", all, kept.ID)
	}
}

// Each restart finds a dump in the database's place.
func TestHistoryOutlivesRestores(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	h := harness(1, Options{URL: server.URL()})
	used := false
	storetest.RunLongHistory(t, storetest.Harness{
		Features: h.Features,
		Open: func(_ testing.TB, data string, clock engine.Clock, report engine.ReportFunc) engine.Store {
			if used {
				restoredDump(t, server, nil)()
				wantOK(t, server.Exec(t.Context(), "drop schema former cascade"))
			}
			used = true
			return h.Open(t, data, clock, report)
		},
	})
}
