package postgres

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
)

// blockersSQL lists what keeps vacuum from removing rows in this database, oldest first. A write
// transaction in any database blocks vacuum. It also holds back all other snapshots, so it sorts before
// them as the root cause. Any role can read these columns, except the start time and address of another
// role's session.
const blockersSQL = `select kind, who, remedy, xid::text, hidden,
		coalesce(extract(epoch from clock_timestamp() - began) * 1000, 0)::bigint from (
	select case when datid is null then 'standby' else 'transaction' end,
		concat_ws(', ', 'process ' || pid, 'role ' || usename, 'database ' || datname,
			'application ' || nullif(application_name, ''), 'address ' || host(client_addr)),
		case when datid is null then 'End the long query on that standby, or turn its hot_standby_feedback off'
			else format('Let it end, or end it with "select pg_terminate_backend(%s);"', pid) end,
		x.xid, x.rank, xact_start, backend_type is null and datid is not null
	from pg_stat_activity cross join lateral (values (backend_xid, 0), (backend_xmin, 1)) x(xid, rank)
	where (x.rank = 0 or datid is null or datname = current_database()) and usesysid is not null
		and pid <> pg_backend_pid() and pid not in (select pid from pg_stat_progress_vacuum)
	union all
	select 'prepared transaction', format('%L, role %s, database %s', gid, owner, database),
		format('End it with "commit prepared %1$L;" or "rollback prepared %1$L;"', gid), transaction, 0, prepared, false
	from pg_prepared_xacts
	union all
	select 'replication slot', slot_name::text,
		case when active then 'End the long query on its standby, or turn hot_standby_feedback off there'
			else format('Start its standby, or drop it with "select pg_drop_replication_slot(%L);"', slot_name) end, xmin, 2, null, false
	from pg_replication_slots
	) h(kind, who, remedy, xid, rank, began, hidden)
	where xid is not null order by age(xid) desc, rank, began limit 20`

// In milliseconds.
const (
	// blockerAge is the age at which a blocker causes a warning. blockerCheckInterval is the
	// interval between checks.
	blockerAge           = 60_000
	blockerCheckInterval = 15_000
	// blockerRepeat is how often the log repeats its warning.
	blockerRepeat = 600_000
)

// vacuumBlockers finds what keeps the database from reusing the space of deleted messages.
type vacuumBlockers struct {
	current atomic.Pointer[engine.VacuumBlocker]
	// since records when each blocker was first seen with its transaction ID. That
	// is the only known age of a slot, a standby or a session that this role may
	// not inspect.
	since   map[string]int64
	checked int64
	warned  int64
}

// check updates v.current with whatever is blocking vacuum. It logs when a blocker appears, persists or
// goes away.
func (v *vacuumBlockers) check(ctx context.Context, c *conn, now int64, log *slog.Logger) error {
	v.checked = now
	found, err := v.find(ctx, c, now)
	if err != nil {
		return err
	}

	last := v.current.Swap(found)
	switch {
	case found == nil && last != nil:
		log.Info("the database can reuse the space of deleted messages again")
	case found != nil && (last == nil || last.Who != found.Who || elapsed(v.warned, now, blockerRepeat)):
		v.warned = now
		log.Warn("the database cannot reuse the space of deleted messages", slog.String("held_by", found.Kind),
			slog.String("who", found.Who), slog.Duration("age", found.Age.Truncate(time.Second)), slog.String("remedy", found.Remedy))
	}
	return nil
}

// find returns the oldest blocker that has existed for at least blockerAge, or nil.
func (v *vacuumBlockers) find(ctx context.Context, c *conn, now int64) (found *engine.VacuumBlocker, err error) {
	rows, err := c.Query(ctx, blockersSQL)
	if err != nil {
		return nil, err
	}

	var (
		blocker engine.VacuumBlocker
		xid     string
		hidden  bool
		age     int64
	)
	since := map[string]int64{}
	_, err = pgx.ForEachRow(rows, []any{&blocker.Kind, &blocker.Who, &blocker.Remedy, &xid, &hidden, &age}, func() error {
		key := xid + " " + blocker.Who
		if first, seen := v.since[key]; seen {
			age = max(age, now-first)
		}

		since[key] = now - age

		if found == nil && age >= blockerAge {
			blocker.Age = time.Duration(age) * time.Millisecond
			if hidden {
				blocker.Remedy += ". To see its true age and its address here, grant pg_read_all_stats to the role that serves"
			}
			found = new(blocker)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	v.since = since
	return found, nil
}
