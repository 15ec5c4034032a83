// Package schema creates and migrates the tables of the PostgreSQL store, and grants permissions to roles.
//
// All files in migrations/ that begin with the same number form one migration. The number of the last
// migration is the format number, and nodes share a schema only if they have the same format number. Any
// change to stored data that an older release would misread or erase needs a migration, even if no table changes.
package schema

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"queues/engine"
	"queues/engine/base/shell"
)

// Version is the format number: the number of the last migration. Raise it when you add a migration.
const Version = 5

//go:embed migrations/*.sql
var files embed.FS

const (
	// A migration that waits for a table blocks everybody behind it, so it gives
	// up soon. It waits longer for another migration.
	beginSQL = `set local lock_timeout = '5min'; set local idle_in_transaction_session_timeout = '30s';
		select pg_advisory_xact_lock(1903519093, %d);
		set local lock_timeout = '1s'; set local search_path = %s, pg_temp`
	findSQL = `select id is not null, exists (select from pg_class where relname = 'recovery_marker' and relnamespace = id),
		exists (select from pg_depend where refclassid = 'pg_namespace'::regclass and refobjid = id and classid in ('pg_class'::regclass, 'pg_proc'::regclass)),
		coalesce(has_schema_privilege(id, 'create'), has_database_privilege(current_database(), 'create'))
		from (select (select oid from pg_namespace where nspname = $1) as id) schema`
	// The lock keeps a node from joining between this check and the end of the migration.
	lockNodesSQL = `lock table nodes in share mode`
	hasNodesSQL  = `select exists (select from nodes where expires > clock_timestamp())`
)

type migration struct {
	number int
	sql    string
}

func (m migration) apply(ctx context.Context, tx pgx.Tx) error {
	if _, err := tx.Exec(ctx, fmt.Sprintf("%s; insert into migrations values (%d)", m.sql, m.number)); err != nil {
		return err
	}
	if rewrite := rewrites[m.number]; rewrite != nil {
		return rewrite(ctx, tx)
	}
	return nil
}

func readMigrations(from fs.FS) ([]migration, error) {
	var all []migration
	for number := 1; ; number++ {
		names, err := fs.Glob(from, fmt.Sprintf("migrations/%04d_*.sql", number))
		if err != nil {
			return nil, err
		}
		if len(names) == 0 {
			return all, nil
		}

		m := migration{number: number}
		for _, name := range names {
			text, err := fs.ReadFile(from, name)
			if err != nil {
				return nil, err
			}
			m.sql += string(text) + "\n"
		}
		all = append(all, m)
	}
}

// Migrate creates or upgrades the schema and grants serveRole its permissions, all in one transaction.
// The serving role may call it if no migration is needed. It returns DataNewer if the schema requires a
// newer version, DataForeign if it holds something else, and DataInUse if running nodes prevent a migration.
func Migrate(ctx context.Context, c *pgx.Conn, name, serveRole string) error {
	return migrate(ctx, c, files, name, serveRole)
}

// Probe checks the schema's version and the role's permissions as [Migrate] does, without changing
// anything.
func Probe(ctx context.Context, c *pgx.Conn, name string) error {
	return withPlan(ctx, c, files, name, func(pgx.Tx, []migration) error { return nil })
}

func migrate(ctx context.Context, c *pgx.Conn, from fs.FS, name, serveRole string) error {
	return withPlan(ctx, c, from, name, func(tx pgx.Tx, pending []migration) error {
		if len(pending) == 0 && serveRole == "" {
			return nil
		}

		for _, m := range pending {
			if err := m.apply(ctx, tx); err != nil {
				return fmt.Errorf("migration %d: %w", m.number, err)
			}
		}

		return grant(ctx, tx, name, serveRole)
	})
}

// withPlan runs fn under the schema's lock, with the migrations to apply now.
func withPlan(ctx context.Context, c *pgx.Conn, from fs.FS, name string, fn func(pgx.Tx, []migration) error) error {
	all, err := readMigrations(from)
	if err != nil {
		return err
	}

	err = pgx.BeginTxFunc(ctx, c, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, fmt.Sprintf(beginSQL, crc32.ChecksumIEEE([]byte(name))>>1, quote(name))); err != nil {
			return err
		}

		pending, err := plan(ctx, tx, name, all)
		if err != nil {
			return err
		}
		if err := fn(tx, pending); err != nil {
			return err
		}

		return CheckPermissions(ctx, c, name)
	})

	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code == "42501" {
		return errMissingPermissions(c, name, err)
	}
	return err
}

// status describes a schema, which need not exist.
type status struct {
	exists    bool
	mayCreate bool
	// version is the format number, or zero if the schema holds no store.
	version int
}

// inspect returns the status of a schema. It rejects a schema that holds something other than a store,
// because our grants would apply to those objects too.
func inspect(ctx context.Context, c *pgx.Conn, name string) (status, error) {
	var s status
	var ours, used bool
	if err := c.QueryRow(ctx, findSQL, name).Scan(&s.exists, &ours, &used, &s.mayCreate); err != nil {
		return status{}, err
	}

	switch {
	case ours:
		if err := c.QueryRow(ctx, "select max(number) from "+quote(name)+".migrations").Scan(&s.version); err != nil {
			return status{}, err
		}
	case used:
		return status{}, &engine.Error{
			Code: engine.DataForeign,
			Text: "the schema " + name + " was written by another program or an incompatible pre-release version of Queues, and was not changed: " +
				"open it with the program that wrote it, or choose another schema with --store-schema",
		}
	}
	return s, nil
}

// plan returns the migrations that the schema lacks, or an error if they cannot be applied now.
func plan(ctx context.Context, tx pgx.Tx, name string, all []migration) ([]migration, error) {
	s, err := inspect(ctx, tx.Conn(), name)
	if err != nil {
		return nil, err
	}

	switch {
	case s.version == len(all):
		return nil, nil
	case s.version > len(all):
		return nil, errNewer
	case !s.mayCreate:
		return nil, unusable(nil, "the schema %s needs a migration from format %d to %d, which the role %s may not make; "+
			`run "%s" with the --store URL of a role that owns the schema or may create it`,
			name, s.version, len(all), tx.Conn().Config().User, migrateCommand(name))
	case !s.exists:
		all[0].sql = "create schema " + quote(name) + ";" + all[0].sql
	case s.version > 0:
		if err := checkNoNodes(ctx, tx); err != nil {
			return nil, err
		}
	}
	return all[s.version:], nil
}

// checkNoNodes returns DataInUse if a node is running. Such a node has the schema's current format number.
func checkNoNodes(ctx context.Context, tx pgx.Tx) error {
	if _, err := tx.Exec(ctx, lockNodesSQL); err != nil {
		return err
	}

	var hasNodes bool
	if err := tx.QueryRow(ctx, hasNodesSQL).Scan(&hasNodes); err != nil {
		return err
	}
	if !hasNodes {
		return nil
	}

	return &engine.Error{
		Code: engine.DataInUse,
		Text: "this version changes the data format, but older nodes are running; stop them first. A killed node counts as running for up to 15 seconds",
	}
}

// Verify returns an error unless the schema holds a store with the format number [Version]. It changes
// nothing and takes no lock.
func Verify(ctx context.Context, c *pgx.Conn, name string) error {
	s, err := inspect(ctx, c, name)
	if err != nil {
		return err
	}
	if s.version == 0 {
		return unusable(nil, "there is no data in the schema %s", name)
	}
	return CheckVersion(name, s.version)
}

// CheckVersion returns DataNewer or DataUnusable unless the named schema's format number is [Version].
func CheckVersion(name string, version int) error {
	switch {
	case version > Version:
		return errNewer
	case version < Version:
		return unusable(nil, "the schema needs a migration from format %d to %d; stop all nodes, then run \"%s\"", version, Version, migrateCommand(name))
	}
	return nil
}

// migrateCommand returns the command that migrates the named schema.
func migrateCommand(name string) string {
	return "queues admin postgres migrate --store-schema " + shell.Quote(name)
}

func unusable(cause error, format string, args ...any) error {
	return &engine.Error{Code: engine.DataUnusable, Text: fmt.Sprintf(format, args...), Err: cause}
}

// errNewer is returned if the schema requires a newer version of the server.
var errNewer error = &engine.Error{Code: engine.DataNewer, Text: "a newer version of queues has migrated the schema; upgrade this node"}

func quote(name string) string { return pgx.Identifier{name}.Sanitize() }
