package postgres

import (
	"context"
	"fmt"
)

const (
	// Hosted services may withhold pg_control_system.
	mayIdentifySQL = `select coalesce(has_function_privilege(to_regprocedure('pg_catalog.pg_control_system()')::oid, 'execute'), false)`
	clusterSQL     = `select system_identifier::text from pg_catalog.pg_control_system()`

	// Nothing updates a row of migrations, and pg_repack skips the table because it has no primary key. The row's xmin
	// therefore changes only if a dump is loaded.
	tablesSQL = `select (select oid::bigint from pg_database where datname = current_database()),
		coalesce((select oid::bigint from pg_namespace where nspname = $1), 0),
		coalesce((select xmin::text from migrations order by number limit 1), '')`

	textReplaced = "the database or its schema was replaced since this node started, for example by a dump or pg_upgrade; restart the node"
)

// identity says where a store's data is. Physical replication keeps all of it, and a logical copy does not.
type identity struct {
	// cluster is the system identifier, or "" if the role may not read it.
	cluster string
	tables  tablesIdentity
}

// tablesIdentity is the part of an [identity] that can change while a connection stays open.
type tablesIdentity struct {
	databaseOID int64
	schemaOID   int64
	// loadedBy is the transaction that filled the tables. It reveals a dump that was loaded into the same schema.
	loadedBy string
}

// Identity returns a text that differs between the schema and a logical copy of it, such as a restored dump or a
// database created from a template. Physical standbys and base backups have the identity of their original.
// It returns "" if the role may not read the cluster's system identifier. The store fails if its identity changes.
func (s *Store) Identity() string {
	id := s.driver.identity
	if id.cluster == "" {
		return ""
	}
	return fmt.Sprintf("cluster %s, database %d, schema %d", id.cluster, id.tables.databaseOID, id.tables.schemaOID)
}

func (d *driver) readIdentity(ctx context.Context, c *conn) (id identity, err error) {
	var mayIdentify bool
	r := d.reader(ctx, c)
	r.eachTablesIdentity(func(tables tablesIdentity) { id.tables = tables })
	if _, err := r.row(mayIdentifySQL, nil, &mayIdentify); err != nil {
		return identity{}, err
	}
	if !mayIdentify {
		return id, nil
	}

	err = c.QueryRow(ctx, clusterSQL).Scan(&id.cluster)
	return id, err
}

// eachTablesIdentity adds a query to the next round trip that calls visit with the identity of the tables.
func (r *reader) eachTablesIdentity(visit func(tablesIdentity)) {
	var tables tablesIdentity
	r.each(tablesSQL, []any{r.driver.options.Schema}, []any{&tables.databaseOID, &tables.schemaOID, &tables.loadedBy}, func() error {
		visit(tables)
		return nil
	})
}

// verifyIdentity stops the store if c leads to other data than the node started on. That may be a copy of
// another server's data, which the server pauses only at startup.
func (d *driver) verifyIdentity(ctx context.Context, c *conn) error {
	current, err := d.readIdentity(ctx, c)
	if err != nil {
		return err
	}

	leftCluster := d.identity.cluster != "" && current.cluster != d.identity.cluster
	if leftCluster || current.tables != d.identity.tables {
		return d.fail(unusable(textReplaced, nil))
	}
	return nil
}

// sendVerified is like [reader.send], but stops the store if the results come from replaced tables. Reads of
// records cannot wait for the next heartbeat to notice that, because a record can make the node call an endpoint.
func (r *reader) sendVerified() error {
	var current tablesIdentity
	r.eachTablesIdentity(func(tables tablesIdentity) { current = tables })
	if err := r.send(); err != nil {
		return err
	}

	if current != r.driver.identity.tables {
		return r.driver.fail(unusable(textReplaced, nil))
	}
	return nil
}
