package sqlite

import (
	"context"
	"fmt"
	"strings"

	"queues/engine/base/system"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/transfer"
)

const (
	selectDedupEntries = `SELECT generation, epoch, key, at, until, value FROM dedup_entries`

	exportHeaderSQL = `SELECT last_number, max(committed, coalesce((SELECT max(committed) FROM states), 0)), (SELECT sum(bytes) FROM states),
		(SELECT CAST(value AS INTEGER) FROM meta WHERE key = 'grace') FROM counters`
	exportQueuesSQL   = `SELECT ` + queueColumns + `, data FROM queues JOIN states ON queue = number ORDER BY number`
	exportMessagesSQL = `SELECT ` + beforeContent + `m.meta, m.body` + afterContent + `
		FROM messages AS m INDEXED BY messages_all` + withDelivery + ` WHERE m.epoch = ? ORDER BY m.id`
	exportChunksSQL       = `SELECT number, data FROM chunks WHERE body = ? ORDER BY number`
	exportGroupsSQL       = selectGroups + ` WHERE epoch = ?`
	exportDedupEntriesSQL = selectDedupEntries + ` WHERE until > ? AND +epoch IN (SELECT epoch FROM states)`
	exportMinutesSQL      = `SELECT queue, data FROM minutes`
	exportTasksSQL        = `SELECT source, tasks FROM move_tasks`
	exportNamesSQL        = `SELECT account, region, name, deleted FROM deleted_names ORDER BY number`
)

// Export checks a data directory that no process has open and passes its contents
// to use. It leaves the data as it is. Its own errors are as for [Open].
func Export(ctx context.Context, dir string, use func(transfer.Source) error) error {
	return datafile.Read(ctx, dir, rowRules(nil), func(data datafile.Contents) error {
		source, err := sourceOf(data.Conn)
		if err != nil {
			return err
		}
		source.Secret = data.Secret
		source.Renewed = rules.Time(data.Renewed)
		source.Identity = system.FileIdentity(data.Path)
		return use(source)
	})
}

// MarkMoved records that the messages in dir are being moved to another store, whose description is to.
// [Open] then rejects the directory with DataUnusable. Call MarkMoved during [Export], and call undo if
// nothing was moved. undo does not remove the mark of an earlier move.
func MarkMoved(dir, to string) (undo func() error, err error) { return datafile.MarkMoved(dir, to) }

// sourceOf returns a source that streams all rows of a database, which must not change while the source is
// in use. The header's Secret, Renewed and Identity are left unset.
func sourceOf(c *sqlitedb.Conn) (source transfer.Source, err error) {
	err = c.Query(exportHeaderSQL, func(r sqlitedb.Row) error {
		source.Header = transfer.Header{LastNumber: r.Int(0), Committed: rules.Time(r.Int(1)), Bytes: r.Int(2), Doubted: rules.Time(r.Int(3))}
		return nil
	})
	committed := source.Committed
	source.Rows = func(yield func(transfer.Row) error) error { return export{conn: c, yield: yield}.all(committed) }
	return source, err
}

// export decodes the rows of a database and passes each row to yield.
type export struct {
	conn  *sqlitedb.Conn
	yield func(transfer.Row) error
}

// all yields every row, except deduplication entries that had expired by the time committed.
func (exp export) all(committed rules.Time) error {
	for _, table := range []struct {
		query string
		each  func(sqlitedb.Row) error
		args  []any
	}{
		{query: exportQueuesSQL, each: exp.queue},
		{
			query: exportDedupEntriesSQL,
			each:  func(r sqlitedb.Row) error { return exp.yield(scanDedupEntry(r)) },
			args:  []any{int64(committed)},
		},
		{query: exportMinutesSQL, each: exp.minute},
		{query: selectBlocks, each: exp.block},
		{query: exportTasksSQL, each: exp.moveTasks},
		{query: selectRecords, each: func(r sqlitedb.Row) error { return exp.yield(transfer.Record{Record: scanRecord(r)}) }},
		{query: exportNamesSQL, each: exp.deletedName},
	} {
		if err := exp.conn.Query(table.query, table.each, table.args...); err != nil {
			return err
		}
	}
	return nil
}

// queue yields a queue, and then its messages and groups.
func (exp export) queue(r sqlitedb.Row) error {
	e, err := scanQueue(r)
	if err != nil {
		return err
	}

	state, err := rules.DecodeState(r.Blob(13))
	if err != nil {
		return err
	}
	if err := exp.yield(transfer.Queue{Queue: e.Queue, Number: e.Number, State: state}); err != nil {
		return err
	}

	err = exp.conn.Query(exportMessagesSQL, func(r sqlitedb.Row) error {
		return exp.message(transfer.Message{Epoch: state.Epoch, Kind: e.Kind, Message: scanMessage(r)})
	}, int64(state.Epoch))
	if err != nil {
		return err
	}

	return exp.conn.Query(exportGroupsSQL, func(r sqlitedb.Row) error {
		return exp.yield(transfer.Group{Epoch: state.Epoch, Group: scanGroup(r)})
	}, int64(state.Epoch))
}

// message yields a message, followed by the chunks of its large body if it has one. It decompresses the
// body, because only this driver stores compressed bodies.
func (exp export) message(m transfer.Message) error {
	const advice = `message %s is corrupt, so start the server and delete it with "queues purge QUEUE --id ID": %w`
	if m.OriginErr != nil {
		return fmt.Errorf(advice, codec.DecodeID(m.Meta), m.OriginErr)
	}

	body, err := codec.DecompressBody(m.Body, m.SavedBytes)
	if err != nil && !codec.HasChecksum(m.Meta) {
		return fmt.Errorf(advice, codec.DecodeID(m.Meta), err)
	}
	if err != nil {
		// The message keeps its size and its checksum, so that it is corrupt in the other store too.
		body = m.Body + strings.Repeat("\x00", m.SavedBytes)
	}

	m.Body = body
	m.SavedBytes = 0
	if err := exp.yield(m); err != nil {
		return err
	}
	if m.Large == nil {
		return nil
	}

	return exp.conn.Query(exportChunksSQL, func(r sqlitedb.Row) error {
		return exp.yield(transfer.Chunk{Body: m.Large.ID, Index: int(r.Int(0)), Data: blobColumn(r.Blob(1))})
	}, m.Large.ID[:])
}

// scanDedupEntry converts a result row of selectDedupEntries to a deduplication entry.
func scanDedupEntry(r sqlitedb.Row) transfer.DedupEntry {
	entry := rules.DedupEntry{
		Key:   keyOf(r.Blob(2)),
		At:    rules.Time(r.Int(3)),
		Until: rules.Time(r.Int(4)),
		Value: r.Blob(5),
	}
	return transfer.DedupEntry{Generation: r.Int(0), Epoch: rules.Epoch(r.Int(1)), DedupEntry: entry}
}

func (exp export) minute(r sqlitedb.Row) error {
	m, err := codec.DecodeMinute(r.Blob(1))
	if err != nil {
		return err
	}
	return exp.yield(transfer.Minute{Queue: rules.Number(r.Int(0)), Minute: m})
}

func (exp export) block(r sqlitedb.Row) error {
	return exp.yield(transfer.Block{Queue: rules.Number(r.Int(3)), Block: scanBlock(r)})
}

func (exp export) moveTasks(r sqlitedb.Row) error {
	tasks, err := rules.DecodeMoveTasks(r.Blob(1))
	if err != nil {
		return err
	}
	return exp.yield(transfer.MoveTasks{Source: rules.Number(r.Int(0)), Tasks: tasks})
}

func (exp export) deletedName(r sqlitedb.Row) error {
	return exp.yield(transfer.DeletedName{Name: scanName(r), At: rules.Time(r.Int(3))})
}
