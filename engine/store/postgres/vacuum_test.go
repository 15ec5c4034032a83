//go:build postgres

package postgres

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"queues/engine/base/polltest"
	"queues/engine/store/postgres/pgtest"
)

func TestVacuumBlockerIsNamed(t *testing.T) {
	t.Parallel()
	server := peerServer(t, "max_prepared_transactions = 1")
	url := server.URL()
	pgtest.Exec(t, url, "create role plain login; grant create on database postgres to plain")
	p := startPeer(t, Options{URL: url + "&user=plain"})
	p.silence()

	var now int64
	// look returns what is logged after some milliseconds.
	look := func(after int64) string {
		var log strings.Builder
		now += after
		p.wantOK(p.driver.withConn(t.Context(), func(ctx context.Context, c *conn) error {
			return p.driver.node.vacuumBlockers.check(ctx, c, now, slog.New(slog.NewTextHandler(&log, nil)))
		}))
		return log.String()
	}

	want := func(kind, who, remedy string, end func()) {
		t.Helper()
		if early := look(0); early != "" {
			t.Errorf("a new %s logged %q, want nothing", kind, early)
		}
		log := look(blockerAge)
		if h := p.Status().VacuumBlocker; h == nil || h.Kind != kind || !strings.Contains(log, who) || !strings.Contains(log, remedy) || look(blockerCheckInterval) != "" {
			t.Fatalf("VacuumBlocker = %+v with the log %q; want a %s, and one warning with %q and %q", h, log, kind, who, remedy)
		}
		end()
		polltest.Until(p.t, "the warning ends", func() bool { return strings.Contains(look(0), "again") && p.Status().VacuumBlocker == nil })
	}

	// runRemedy runs the last statement that the blocker's remedy quotes.
	runRemedy := func() {
		t.Helper()
		parts := strings.Split(p.Status().VacuumBlocker.Remedy, `"`)
		pgtest.Exec(t, url, parts[max(0, len(parts)-2)])
	}

	const snapshot = "begin isolation level repeatable read; select 1"
	elsewhere := url + "&dbname=template1"

	harmless := p.session(elsewhere, snapshot)
	if log := look(0) + look(blockerAge); log != "" {
		t.Errorf("a reader of another database logged %q, want nothing", log)
	}
	harmless.Close(t.Context())

	c := p.session(url+"&application_name=report", snapshot)
	who := fmt.Sprintf("process %d, role postgres, database postgres, application report", c.PgConn().PID())
	want("transaction", who, "grant pg_read_all_stats", func() { c.Close(t.Context()) })

	pgtest.Exec(t, url, "begin; select pg_current_xact_id(); prepare transaction 'lost'")
	want("prepared transaction", "'lost'", "rollback prepared", runRemedy)

	standby, err := server.NewStandby(t.Context(), pgtest.StandbyOptions{Async: true})
	p.wantOK(err)
	defer standby.Close()
	p.wantOK(standby.Set(t.Context(), "hot_standby_feedback", "on"))
	p.wantOK(server.Await(t.Context(), "select count(backend_xmin) > 0 from pg_stat_replication"))
	want("standby", "role postgres", "hot_standby_feedback", func() {
		pgtest.Exec(t, url, "select pg_create_physical_replication_slot('left')")
		p.wantOK(standby.Set(t.Context(), "primary_slot_name", "left"))
	})

	p.wantOK(server.Await(t.Context(), "select xmin is not null from pg_replication_slots"))
	standby.Kill()
	p.wantOK(server.Await(t.Context(), "select not active from pg_replication_slots"))
	want("replication slot", "left", "pg_drop_replication_slot", runRemedy)

	pgtest.Exec(t, url, "grant pg_read_all_stats to plain")
	p.session(elsewhere, "begin; select pg_current_xact_id()")
	want("transaction", "database template1, address 127.0.0.1", "pg_terminate_backend", runRemedy)
}
