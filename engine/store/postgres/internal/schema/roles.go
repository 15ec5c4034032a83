package schema

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"queues/engine/base/shell"
)

const (
	serverSQL = `grant usage on schema %[1]s to %[2]s;
		grant select, insert, update, delete on all tables in schema %[1]s to %[2]s;
		grant execute on function resize_reserve to %[2]s;
		grant usage, update on all sequences in schema %[1]s to %[2]s;
		alter default privileges in schema %[1]s grant select, insert, update, delete on tables to %[2]s;
		alter default privileges in schema %[1]s grant usage, update on sequences to %[2]s;`
	// missingSQL finds the first permission of serverSQL that the session lacks. It ignores objects of
	// other owners, such as a copy of a table. It also ignores the reserve table, which nodes access only
	// through a function.
	missingSQL = `select coalesce(min(case when not has_schema_privilege(n.oid, 'usage') then 'usage of the schema'
			when not case c.relkind when 'S' then has_sequence_privilege(c.oid, need) else has_table_privilege(c.oid, need) end
			then need || ' on ' || c.relname end), (select min('execute on resize_reserve') from pg_proc p join pg_namespace n on n.oid = pronamespace
			where nspname = $1 and proname = 'resize_reserve' and not has_function_privilege(p.oid, 'execute')), '')
		from pg_namespace n join pg_class ours on ours.relnamespace = n.oid and ours.relname = 'recovery_marker'
		join pg_class c on c.relnamespace = n.oid and c.relowner = ours.relowner and c.relname <> 'reserve',
		unnest(case c.relkind when 'S' then array['usage', 'update'] when 'r' then array['select', 'insert', 'update', 'delete'] end) need
		where n.nspname = $1`
)

// CheckPermissions returns DataUnusable if the connection's role lacks a permission that a node needs in the
// schema with the given name.
func CheckPermissions(ctx context.Context, c *pgx.Conn, name string) error {
	var missing string
	if err := c.QueryRow(ctx, missingSQL, name).Scan(&missing); err != nil {
		return err
	}
	if missing == "" {
		return nil
	}

	return errMissingPermissions(c, name, fmt.Errorf("it needs %s", missing))
}

func errMissingPermissions(c *pgx.Conn, name string, cause error) error {
	role := c.Config().User
	return unusable(cause, `the role %s lacks permissions in the schema %s; to serve with this role, run "%s --serve-role %s" with the --store URL of the schema's owner`,
		role, name, migrateCommand(name), shell.Quote(role))
}

// grant lets serveRole read and write rows, also in the tables of later migrations. An empty role is skipped.
func grant(ctx context.Context, tx pgx.Tx, name, serveRole string) error {
	// Check first, because PostgreSQL only warns about a GRANT that has no effect.
	var owner bool
	if err := tx.QueryRow(ctx, `select has_schema_privilege($1::text, 'usage with grant option')`, name).Scan(&owner); err != nil {
		return err
	}
	if !owner && serveRole != "" {
		return unusable(nil, "only the owner of the schema %s can grant permissions in it", name)
	}

	sql := "revoke all on all functions in schema " + quote(name) + " from public;"
	if serveRole != "" {
		sql += fmt.Sprintf(serverSQL, quote(name), quote(serveRole))
	}
	_, err := tx.Exec(ctx, sql)
	return err
}
