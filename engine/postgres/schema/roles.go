package schema

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// Roles name existing roles beside the owner, who migrates. An empty name stands for none.
type Roles struct {
	// Serve may read and write rows, also in the tables of later migrations.
	Serve string
	// Send may only call the function send.
	Send string
}

const (
	serverSQL = `grant usage on schema %[1]s to %[2]s;
		grant select, insert, update, delete on all tables in schema %[1]s to %[2]s;
		grant usage, update on all sequences in schema %[1]s to %[2]s;
		alter default privileges in schema %[1]s grant select, insert, update, delete on tables to %[2]s;
		alter default privileges in schema %[1]s grant usage, update on sequences to %[2]s;`
	senderSQL = `grant usage on schema %[1]s to %[2]s; grant execute on function send to %[2]s;`
)

func grant(ctx context.Context, tx pgx.Tx, name string, roles Roles) error {
	// PostgreSQL only warns of a grant that grants nothing.
	var owner bool
	if err := tx.QueryRow(ctx, `select has_schema_privilege($1::text, 'usage with grant option')`, name).Scan(&owner); err != nil {
		return err
	}
	if !owner && roles != (Roles{}) {
		return refuse(nil, "only the owner of the schema %s can grant rights in it", name)
	}
	sql := "revoke all on all functions in schema " + quote(name) + " from public;"
	if roles.Serve != "" {
		sql += fmt.Sprintf(serverSQL, quote(name), quote(roles.Serve))
	}
	if roles.Send != "" {
		sql += fmt.Sprintf(senderSQL, quote(name), quote(roles.Send))
	}
	_, err := tx.Exec(ctx, sql)
	return err
}
