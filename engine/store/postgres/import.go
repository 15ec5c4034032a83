package postgres

import (
	"context"
	"errors"
	"strings"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store/postgres/internal/audit"
	"queues/engine/store/postgres/internal/schema"
	"queues/engine/store/transfer"
)

const (
	// Receipt handle keys and the records of durability and renewals do not count as existing data, because a
	// node creates them at startup.
	importTargetSQL = `select exists (select from nodes where expires > clock_timestamp()),
		exists (select from queues) or exists (select from records where kind > '\x00' and kind not in ('handle-keys', 'durability', 'renewal')),
		nextval('number')`
	// Rows left by deleted queues may collide with the imported numbers.
	importClearSQL = `delete from garbage; delete from messages; delete from deliveries; delete from groups; delete from dedup_entries;
		delete from minutes; delete from history; delete from deleted_queues; delete from uploads; delete from chunks;
		delete from records where kind = 'handle-keys'`
	importMetaSQL   = `update meta set secret = $1, renewed = greatest(renewed, $2), doubted = greatest(doubted, $3) where one`
	importNumberSQL = `select setval('number', $1)`
)

// Imported counts what an import has copied.
type Imported struct {
	Queues   int64
	Messages int64
	Bytes    int64
}

// Import copies another store into a schema, which it creates if needed. The source's receipt handles stay
// valid. Everything is written and verified in one transaction, so nothing is imported after any error
// except OutcomeUnknown.
//
// Import returns DataInUse if the schema has queues, records or running nodes. It calls progress every few
// megabytes.
func Import(ctx context.Context, o Options, from transfer.Source, progress func(Imported)) (Imported, error) {
	d, err := newDriver(o)
	if err != nil {
		return Imported{}, err
	}

	c, err := d.dialer.dial(ctx)
	if err != nil {
		return Imported{}, openingError(err)
	}
	defer c.close()

	if err := schema.Migrate(ctx, c.Conn, d.options.Schema, ""); err != nil {
		return Imported{}, openingError(err)
	}

	im := &importer{
		ctx:      ctx,
		conn:     c,
		header:   from.Header,
		progress: progress,
		rows:     map[table][][]any{},
	}
	for _, step := range []func() error{
		im.checkTargetUnused, // check before locking, because the lock would block running nodes
		func() error { return im.exec("begin" + longTimeouts + "; lock table meta, nodes, queues") },
		im.checkTargetUnused,
		func() error { return im.exec(importClearSQL) },
		func() error { return from.Rows(im.row) },
		im.commit,
	} {
		if err := step(); err != nil {
			return Imported{}, err
		}
	}
	return im.done, nil
}

// importer holds the state of an import. It buffers a few megabytes of rows at a time.
type importer struct {
	ctx      context.Context
	conn     *conn
	header   transfer.Header
	progress func(Imported)
	done     Imported
	// number is the highest value that the source or the target has assigned from its number sequence.
	number int64

	// The buffered rows and their approximate size in bytes.
	rows    map[table][][]any
	batch   pgx.Batch
	waiting int
}

func (im *importer) exec(sql string) error {
	_, err := im.conn.Exec(im.ctx, sql)
	return err
}

// checkTargetUnused returns DataInUse if the schema has data or running nodes. It also initializes im.number.
func (im *importer) checkTargetUnused() error {
	var served, filled bool
	err := im.conn.QueryRow(im.ctx, importTargetSQL).Scan(&served, &filled, &im.number)
	if err != nil {
		return err
	}

	switch {
	case filled:
		return &engine.Error{Code: engine.DataInUse, Text: "the schema already has queues or other data; name a new schema, or drop this one"}
	case served:
		return &engine.Error{Code: engine.DataInUse, Text: "nodes are running on the schema; stop them first. A killed node counts as running for up to 15 seconds"}
	}

	im.number = max(im.number, im.header.LastNumber)
	return nil
}

// table is a table name and the space-separated columns that an import fills.
type table struct {
	name    string
	columns string
}

// add buffers a row, and flushes the buffer if it is full. bytes is the size of the row's variable-length
// columns.
func (im *importer) add(to table, bytes int, row ...any) error {
	im.rows[to] = append(im.rows[to], row)
	return im.grow(bytes)
}

// grow adds a row of the given size to the buffer's total, and flushes the buffer if it is full.
func (im *importer) grow(bytes int) error {
	const (
		rowBytes   = 400
		flushBytes = 4 << 20
	)
	im.waiting += rowBytes + bytes
	if im.waiting < flushBytes {
		return nil
	}
	return im.flush()
}

func (im *importer) flush() error {
	for to, rows := range im.rows {
		if _, err := im.conn.CopyFrom(im.ctx, pgx.Identifier{to.name}, strings.Fields(to.columns), pgx.CopyFromRows(rows)); err != nil {
			return err
		}
	}
	if err := im.conn.SendBatch(im.ctx, &im.batch).Close(); err != nil {
		return err
	}

	clear(im.rows)
	im.batch = pgx.Batch{}
	im.waiting = 0
	im.progress(im.done)
	return nil
}

func (im *importer) commit() error {
	im.batch.Queue(importMetaSQL, im.header.Secret[:], im.header.Renewed, im.header.Doubted)
	im.batch.Queue(importNumberSQL, im.number)
	if err := im.flush(); err != nil {
		return err
	}

	// A corrupt message keeps its checksum, so this store does not deliver it either.
	checked, err := audit.Run(im.ctx, im.conn.Conn)
	if err != nil {
		return err
	}
	if len(checked.Findings) > 0 {
		return &engine.Error{Code: engine.Internal, Text: "the imported data did not pass its check", Err: errors.Join(checked.Findings...)}
	}

	im.batch.Queue("commit")
	return im.conn.commit(im.ctx, &im.batch)
}
