package postgres

import "context"

const (
	// Hosted services may withhold pg_control_system.
	mayIdentifySQL = `select coalesce(has_function_privilege(to_regprocedure('pg_catalog.pg_control_system()')::oid, 'execute'), false)`
	identitySQL    = `select format('cluster %s, database %s, schema %s', system_identifier,
		(select oid from pg_database where datname = current_database()), (select oid from pg_namespace where nspname = $1))
		from pg_catalog.pg_control_system()`
)

// Identity returns a text that differs between the schema and a logical copy of it, such as a restored dump or a
// database created from a template. Physical standbys and base backups have the identity of their original.
// It returns "" if the role may not read the cluster's system identifier.
func (s *Store) Identity(ctx context.Context) (identity string, _ error) {
	err := retrying(ctx, s.driver.withConn, func(ctx context.Context, c *conn) error {
		var isAllowed bool
		if err := c.QueryRow(ctx, mayIdentifySQL).Scan(&isAllowed); err != nil {
			return err
		}
		if !isAllowed {
			return nil
		}

		return c.QueryRow(ctx, identitySQL, s.driver.options.Schema).Scan(&identity)
	})
	return identity, err
}
