// Package legacy reads a database of schema 1 to 9, whose tables are not those of the queue
// rules. It writes only temporary tables, so the version that made the data can still serve it.
//
// These are the old tables, as far as they are read. Times are Unix milliseconds.
//
//   - queue_state has a row for each queue. Messages up to the id in cut have expired. On a
//     FIFO queue, those behind the id in cursor are delayed. The five counters include expired
//     messages. Row 0 is the store's: epoch is its next number, cursor its next message id,
//     and cut the time of its last commit.
//   - messages has one sequence of ids for all queues. Its column queue is an epoch, as in
//     all tables that belong to messages.
//   - deliveries has the state 1 for delayed, 2 for in flight, and others for visible.
//   - moved has the origins of dead letters. A sent of 0 marks one that has expired.
//   - groups has the groups of FIFO queues. Those in state 1 are in line, by the absolute
//     value of turn.
//   - dedup and attempts have what FIFO queues remember. A row counts for five minutes from at.
//   - pieces, minutes, moves, records and dropped_names have what their names say.
package legacy

import (
	"errors"
	"fmt"

	"queues/engine"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/transfer"
)

// LastVersion is the last schema that this package reads.
const LastVersion = 9

const (
	// No counter can reach these limits, and no time is after the year 9999.
	storeSQL = `SELECT epoch - 1, cursor - 1, cut FROM main.queue_state
		WHERE number = 0 AND epoch BETWEEN 1 AND 1 << 62 AND cursor BETWEEN 1 AND 1 << 62 AND cut BETWEEN 0 AND 253402300799999`
	countedSQL  = `fresh + delayed + in_flight + again + late`
	unpairedSQL = `SELECT count(*) FROM queues FULL JOIN queue_state AS s USING (number)
		WHERE number > 0 AND (id IS NULL OR s.epoch IS NULL)`
	recordsSQL = `SELECT kind, key, version, value FROM records`
	namesSQL   = `SELECT account, region, name, deleted FROM dropped_names ORDER BY number`
)

// Count returns how many messages a database says it has, including expired ones.
func Count(c *sqlitedb.Conn) (int64, error) {
	return c.Int(`SELECT sum(` + countedSQL + `) FROM main.queue_state WHERE number > 0`)
}

// Source returns the rows of a database that does not change meanwhile. renewed is the number
// that its table meta has under that key; zero for none. The header lacks Secret and Bytes.
//
// Rows fails if a queue's counters differ from its messages. Its memory does not grow with
// messages or groups, unless the connection keeps temporary tables in memory.
func Source(c *sqlitedb.Conn, renewed rules.ID) (transfer.Source, error) {
	version, err := c.Int(`PRAGMA user_version`)
	if err != nil {
		return transfer.Source{}, err
	}
	db := &database{conn: c, version: version, renewedID: renewed}
	found := false
	err = c.Query(storeSQL, func(r sqlitedb.Row) error {
		found = true
		db.Header = transfer.Header{LastNumber: r.Int(0), Committed: rules.Time(r.Int(2)), Renewed: rules.RenewedAt(renewed)}
		db.lastID = rules.ID(r.Int(1))
		return nil
	})
	if err == nil && !found {
		err = errors.New("the state of the store is missing or invalid")
	}
	return transfer.Source{Header: db.Header, Rows: db.rows}, err
}

// database is what all passes over the old data share.
type database struct {
	transfer.Header
	conn    *sqlitedb.Conn
	version int64
	// lastID is the last message id given out, and renewedID the first after a restore.
	lastID, renewedID rules.ID
}

func (db *database) rows(yield func(transfer.Row) error) (err error) {
	if err := db.conn.Exec(`SAVEPOINT legacy`); err != nil {
		return err
	}
	defer func() {
		// This drops the temporary tables. A full disk may have done so already.
		if db.conn.InTransaction() {
			err = errors.Join(err, db.conn.Exec(`ROLLBACK TO legacy; RELEASE legacy`))
		}
	}()
	if err := db.conn.Exec(emulation(db.version) + createTalliesSQL); err != nil {
		return err
	}
	unpaired, err := db.conn.Int(unpairedSQL)
	if err != nil {
		return err
	}
	if unpaired > 0 {
		return fmt.Errorf("queues without a state, or states without a queue: %d", unpaired)
	}
	p := &pass{database: db, yield: yield, tally: db.conn.Prepare("legacy.tally", tallySQL), stamp: db.conn.Prepare("legacy.stamp", stampSQL)}
	return p.all()
}

// pass is one reading of all rows.
type pass struct {
	*database
	yield        func(transfer.Row) error
	tally, stamp *sqlitedb.Stmt
}

func (p *pass) all() error {
	since := []any{int64(p.Committed.Back(memoSpan))}
	for _, table := range []struct {
		query string
		each  func(sqlitedb.Row) error
		args  []any
	}{
		{query: queuesSQL, each: p.queue},
		{query: sendsSQL, each: p.send, args: since},
		{query: attemptsSQL, each: p.attempt, args: since},
		{query: recordsSQL, each: p.record},
		{query: namesSQL, each: p.deletedName},
	} {
		if err := p.conn.Query(table.query, table.each, table.args...); err != nil {
			return err
		}
	}
	return nil
}

func (p *pass) record(r sqlitedb.Row) error {
	value := append([]byte{}, r.Blob(3)...) // nil would mean no record
	return p.yield(transfer.Record{Record: engine.Record{Kind: r.Text(0), Key: r.Text(1), Version: r.Int(2), Value: value}})
}

func (p *pass) deletedName(r sqlitedb.Row) error {
	return p.yield(transfer.DeletedName{Name: scanName(r), At: rules.Time(r.Int(3))})
}

// scanName reads the columns account, region and name.
func scanName(r sqlitedb.Row) engine.QueueName {
	return engine.QueueName{Namespace: engine.Namespace{Account: r.Text(0), Region: r.Text(1)}, Name: r.Text(2)}
}
