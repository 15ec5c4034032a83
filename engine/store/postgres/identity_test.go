//go:build postgres

package postgres

import (
	"os"
	"path/filepath"
	"testing"

	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/store/postgres/pgtest"
)

func postgresProgram(name string) string { return filepath.Join(os.Getenv(pgtest.BinDirEnv), name) }

func TestNodeStopsBeforeItReadsARecordOfALoadedDump(t *testing.T) {
	t.Parallel()
	for name, replace := range map[string]func(t *testing.T, server *pgtest.Server){
		"NewSchema": func(t *testing.T, server *pgtest.Server) { restoredDump(t, server, nil)() },
		"SameSchema": func(t *testing.T, server *pgtest.Server) {
			dump := runProgram(t, nil, postgresProgram("pg_dump"), "--format=custom", server.URL())
			runProgram(t, dump, postgresProgram("pg_restore"), "--single-transaction", "--clean", "--schema=queues", "--dbname="+server.URL())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := peerServer(t)
			fatal := make(chan error, 1)
			p := startPeer(t, Options{URL: server.URL(), OnFatal: func(err error) { fatal <- err }})
			_, err := p.PutRecord(t.Context(), engine.Record{Kind: "k", Key: "k", Value: []byte("v")})
			p.wantOK(err)
			p.silence()

			replace(t, server)

			_, err = p.Record(t.Context(), "k", "k")
			wantError(t, err, engine.Unavailable, "")
			wantError(t, <-fatal, engine.DataUnusable, "was replaced")
		})
	}
}

func TestNodeStopsWhenItsDatabaseMovesToAnotherCluster(t *testing.T) {
	t.Parallel()
	original := peerServer(t)
	wantOK(t, openError(t, Options{URL: original.URL()}))
	dump := runProgram(t, nil, postgresProgram("pg_dump"), "--format=custom", original.URL())

	// Two new clusters that load the same dump assign the same OIDs.
	first, second := peerServer(t), peerServer(t)
	for _, server := range []*pgtest.Server{first, second} {
		runProgram(t, dump, postgresProgram("pg_restore"), "--single-transaction", "--dbname="+server.URL())
	}
	network := networkTo(t, first)
	fatal := make(chan error, 1)
	startPeer(t, Options{URL: pgtest.URLOf(network.Addr()), OnFatal: func(err error) { fatal <- err }})

	network.Retarget(second.Addr())
	wantOK(t, first.Kill())

	polltest.Until(t, "the node stops", func() bool { return len(fatal) > 0 })
	wantError(t, <-fatal, engine.DataUnusable, "was replaced")
}

func TestMaintenanceKeepsTheIdentity(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	p := startPeer(t, Options{URL: server.URL()})

	p.wantOK(server.Exec(t.Context(), "vacuum (full, freeze) queues.migrations"))
	p.wantOK(Migrate(t.Context(), p.o, ""))
	p.wantOK(server.Stop())
	p.wantOK(server.Start(t.Context()))

	p.awaitReady()
	p.wantOK(retrying(t.Context(), p.driver.withConn, p.driver.verifyIdentity))
}

// repackSQL rewrites the rows of each logged table that has a unique index of non-null columns, as pg_repack does.
const repackSQL = `do $$ declare t regclass; begin
	for t in select distinct c.oid from pg_class c join pg_index i on i.indrelid = c.oid
		where c.relnamespace = 'queues'::regnamespace and c.relpersistence = 'p' and i.indisunique and i.indpred is null
		and not exists (select from pg_attribute where attrelid = c.oid and attnum = any(i.indkey) and not attnotnull)
	loop
		execute format('create temporary table old as table %1$s; delete from %1$s; insert into %1$s table old; drop table old', t);
	end loop;
end $$`

func TestRepackingKeepsTheIdentity(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	p := startPeer(t, Options{URL: server.URL()})
	p.silence()

	p.wantOK(server.Exec(t.Context(), repackSQL))

	p.wantOK(retrying(t.Context(), p.driver.withConn, p.driver.verifyIdentity))
}
