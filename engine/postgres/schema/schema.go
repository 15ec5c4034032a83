// Package schema makes and migrates the tables of the PostgreSQL store, and grants roles
// their rights.
//
// All files in migrations/ that begin with the same number are one migration. A migration
// only adds, so that older nodes go on working. One that removes something begins with the
// line "-- oldest: N": it waits until no node of a version below N is alive, and locks such
// nodes out. The program must work with and without it.
package schema

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"queues/engine"
)

// Version is the number of the last migration. Each node tells it in the table node.
const Version = 1

//go:embed migrations/*.sql
var files embed.FS

const (
	// A migration that waits for a table holds up everybody behind it, so it gives up soon.
	// It waits longer for another migration.
	beginSQL = `set local lock_timeout = '5min'; set local idle_in_transaction_session_timeout = '30s';
		select pg_advisory_xact_lock(1903519093, %d);
		set local lock_timeout = '1s'; set local search_path = %s, pg_temp`
	findSQL = `select exists (select from pg_namespace where nspname = $1),
		exists (select from pg_class where relname = 'migration' and relnamespace = (select oid from pg_namespace where nspname = $1))`
	olderNodesSQL = `select exists (select from node where schema < $1 and expires > clock_timestamp())`
)

type migration struct {
	number, oldest int
	sql            string
}

func (m migration) adds() bool { return m.oldest == 0 }

func readMigrations(from fs.FS) ([]migration, error) {
	var all []migration
	for number := 1; ; number++ {
		names, err := fs.Glob(from, fmt.Sprintf("migrations/%04d_*.sql", number))
		if err != nil || len(names) == 0 {
			return all, err
		}
		m := migration{number: number}
		for _, name := range names {
			text, err := fs.ReadFile(from, name)
			if err != nil {
				return nil, err
			}
			_, _ = fmt.Sscanf(string(text), "-- oldest: %d", &m.oldest) // most files have no such line
			m.sql += string(text) + "\n"
		}
		all = append(all, m)
	}
}

// Migrate makes the schema or brings it up to date, and grants the roles their rights, all
// in one transaction. Any role that may read the schema can call it while there is nothing
// to do. It returns DataNewer for a schema that no longer admits this version.
func Migrate(ctx context.Context, c *pgx.Conn, name string, roles Roles) error {
	return migrate(ctx, c, files, name, roles)
}

func migrate(ctx context.Context, c *pgx.Conn, from fs.FS, name string, roles Roles) error {
	all, err := readMigrations(from)
	if err != nil {
		return err
	}
	err = pgx.BeginTxFunc(ctx, c, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, fmt.Sprintf(beginSQL, crc32.ChecksumIEEE([]byte(name))>>1, quote(name))); err != nil {
			return err
		}
		pending, err := findPending(ctx, tx, name, all)
		if err != nil || len(pending) == 0 && roles == (Roles{}) {
			return err
		}
		if err := apply(ctx, tx, pending); err != nil {
			return err
		}
		return grant(ctx, tx, name, roles)
	})
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code == "42501" {
		return &engine.Error{Code: engine.DataUnusable, Err: err, Text: fmt.Sprintf(
			"the schema %s needs a migration, or the role %s lacks its rights there; run `queues migrate` as the schema's owner, and name the role that serves",
			quote(name), quote(c.Config().User))}
	}
	return err
}

// findPending returns the migrations to apply. It makes the schema if there is none.
func findPending(ctx context.Context, tx pgx.Tx, name string, all []migration) ([]migration, error) {
	var exists, filled, owner bool
	if err := tx.QueryRow(ctx, findSQL, name).Scan(&exists, &filled); err != nil {
		return nil, err
	}
	if !exists {
		_, err := tx.Exec(ctx, "create schema "+quote(name))
		return all, err
	}
	if !filled {
		return all, checkEmpty(ctx, tx, name)
	}
	var version, oldest int
	err := tx.QueryRow(ctx, "select max(number), max(oldest), has_schema_privilege($1::text, 'create') from "+quote(name)+".migration", name).
		Scan(&version, &oldest, &owner)
	if err != nil {
		return nil, err
	}
	if oldest > len(all) {
		return nil, ErrNewer
	}
	pending := all[min(version, len(all)):]
	if !owner && !slices.ContainsFunc(pending, migration.adds) {
		return nil, nil
	}
	return pending, nil
}

// ErrNewer is the error of a schema that no longer admits this version.
var ErrNewer error = &engine.Error{Code: engine.DataNewer, Text: "a newer version of queues has migrated the schema; upgrade this node"}

// checkEmpty refuses a schema that somebody else uses: grants go to all that is in it.
func checkEmpty(ctx context.Context, tx pgx.Tx, name string) error {
	var used bool
	err := tx.QueryRow(ctx, `select exists (select from pg_depend where refclassid = 'pg_namespace'::regclass
		and refobjid = $1::text::regnamespace and classid in ('pg_class'::regclass, 'pg_proc'::regclass))`, quote(name)).Scan(&used)
	if err != nil || !used {
		return err
	}
	return &engine.Error{Code: engine.DataUnusable, Text: "the schema " + quote(name) + " has other tables or functions; give queues a schema of its own"}
}

func apply(ctx context.Context, tx pgx.Tx, pending []migration) error {
	for i, m := range pending {
		var older bool
		if !m.adds() {
			if err := tx.QueryRow(ctx, olderNodesSQL, m.oldest).Scan(&older); err != nil {
				return err
			}
		}
		if older && slices.ContainsFunc(pending[i:], migration.adds) {
			return &engine.Error{Code: engine.DataInUse, Text: fmt.Sprintf("nodes with a schema version below %d are running; upgrade or stop them first", m.oldest)}
		}
		if older {
			return nil
		}
		if _, err := tx.Exec(ctx, fmt.Sprintf("%s; insert into migration values (%d, %d)", m.sql, m.number, m.oldest)); err != nil {
			return fmt.Errorf("migration %d: %w", m.number, err)
		}
	}
	return nil
}

func quote(name string) string { return pgx.Identifier{name}.Sanitize() }
