package sqlite

import (
	"errors"
	"log/slog"
	"slices"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	readBodySQL   = `SELECT id, arrived, meta, body FROM messages WHERE id = ?`
	readBodiesSQL = `SELECT id, arrived, meta, body FROM messages WHERE id IN (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`

	// In a queue that has messages from other queues, their origin is read too.
	originColumns       = `, b.id, b.sent, b.prior, b.first, b.account, b.region, b.name`
	readOriginBodySQL   = `SELECT m.id, m.arrived, m.meta, m.body` + originColumns + ` FROM messages AS m LEFT JOIN moved AS b ON b.id = m.id WHERE m.id = ?`
	readOriginBodiesSQL = `SELECT m.id, m.arrived, m.meta, m.body` + originColumns + ` FROM messages AS m LEFT JOIN moved AS b ON b.id = m.id
		WHERE m.id IN (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`

	// SQLite reads the sizes from the heads of rows and touches no page of a body.
	sizesSQL = `SELECT sum(octet_length(meta) + octet_length(body)) FROM messages
		WHERE id IN (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`
)

// bodiesAtOnce is how many messages one statement reads.
const bodiesAtOnce = 10

// readerCount is how many connections read beside the writer.
const readerCount = 4

// readers are connections that never write. Each read is short: a long one
// would keep the WAL from being reset.
type readers struct {
	idle chan *reader
	// views has a token for each reader that a view has or waits for.
	views chan struct{}
	// failed is called for every failed read.
	failed func(error)
}

type reader struct {
	conn              *sqlitedb.Conn
	stored            storedStatements
	view              viewStatements
	list, sources     *sqlitedb.Stmt
	moveSource, moves *sqlitedb.Stmt
	record, records   *sqlitedb.Stmt
	piece             *sqlitedb.Stmt

	stats, queueStats, minutes *sqlitedb.Stmt
}

func openReaders(path string, o *Options, failed func(error)) (*readers, error) {
	rs := &readers{idle: make(chan *reader, readerCount), views: make(chan struct{}, maxViews), failed: failed}
	for range readerCount {
		r, err := openReader(path, o)
		if err != nil {
			return nil, errors.Join(err, rs.close())
		}
		rs.idle <- r
	}
	return rs, nil
}

func openReader(path string, o *Options) (*reader, error) {
	c, err := sqlitedb.Open(path, "query_only = ON", o.cacheSize(8))
	if err != nil {
		return nil, err
	}
	r := &reader{conn: c}
	r.stored.prepare(c)
	r.view.prepare(c)
	prepareAll(c, []preparation{
		{to: &r.stats, name: "read.stats", text: statsSQL},
		{to: &r.queueStats, name: "read.queue_stats", text: queueStatsSQL},
		{to: &r.minutes, name: "read.minutes", text: minutesSQL},
		{to: &r.list, name: "read.list", text: listQueuesSQL},
		{to: &r.sources, name: "read.sources", text: listSourcesSQL},
		{to: &r.moveSource, name: "read.move_source", text: moveSourceSQL},
		{to: &r.moves, name: "read.moves", text: listMovesSQL},
		{to: &r.piece, name: "read.piece", text: readPieceSQL},
		{to: &r.record, name: "read.record", text: getRecordSQL},
		{to: &r.records, name: "read.records", text: listRecordsSQL},
	})
	return r, nil
}

// with runs read with a connection that nothing else uses meanwhile.
func (rs *readers) with(read func(*reader) error) error {
	r := <-rs.idle
	defer func() { rs.idle <- r }()
	err := read(r)
	if err != nil {
		rs.failed(err)
	}
	return err
}

// close closes all connections. No read may be running or follow.
func (rs *readers) close() error {
	var errs []error
	for len(rs.idle) > 0 {
		errs = append(errs, (<-rs.idle).conn.Close())
	}
	return errors.Join(errs...)
}

// errNoMemory refuses a receive whose messages exceed the memory budget.
var errNoMemory = &engine.Error{
	Code: engine.Overloaded,
	Text: "no memory is free for the messages of a receive; they were not received, try again",
}

// read reads the claimed messages, if there is memory for them. It uses a
// reader after the commit, to keep the writer free.
func (c *claim) read(s *Store, receiver engine.Receiver) ([]engine.Delivery, error) {
	if c.wasRead || len(c.rows) == 0 {
		if c.noMemory {
			return nil, errNoMemory
		}
		return c.messages, nil
	}
	var messages []engine.Delivery
	err := s.readers.with(func(r *reader) (err error) {
		messages, err = r.stored.read(c, receiver, s)
		return err
	})
	if err != nil && err != errNoMemory { //nolint:errorlint // the very value
		err = unavailable(err)
	}
	return messages, err
}

// readNow reads messages claimed with a timeout of zero. It runs before the
// commit, because the next request may acknowledge or move them.
func (c *claim) readNow(t *tx, receiver engine.Receiver) (err error) {
	if len(c.rows) == 0 || c.deadline.After(fromMS(t.now)) {
		return nil
	}
	c.wasRead = true
	c.messages, err = t.w.stored.read(c, receiver, t.w.store)
	c.noMemory = err == errNoMemory //nolint:errorlint // the very value
	if err == nil || c.noMemory {
		return nil
	}
	return t.fail("read.bodies", err)
}

// size returns how many bytes the messages of a claim have.
func (s *storedStatements) size(c *claim) (size int64, err error) {
	err = inTens(c.rows, func(args []any) error {
		return s.sizes.Run(func(row sqlitedb.Row) error {
			size += row.Int(0)
			return nil
		}, args...)
	})
	return size, err
}

// storedMessage is a message as a reader found it.
type storedMessage struct {
	found   bool
	message engine.Message
	sent    int64
	origin  origin
}

// origin is a dead letter's history in earlier queues.
type origin struct {
	receives int64
	first    int64 // zero for never
	source   engine.QueueName
}

// takeOrigin reads the origin from the columns after those of the message.
func (m *storedMessage) takeOrigin(r sqlitedb.Row) {
	if r[4] == nil {
		return
	}
	if r[5] != nil {
		m.sent = r.Int(5)
	} else {
		// Only on FIFO queues, whose dead letters are known by their own id.
		m.message.Dedup = m.message.ID.String()
	}
	m.origin = origin{receives: r.Int(6), first: r.Int(7), source: engine.QueueName{
		Namespace: engine.Namespace{Account: r.Text(8), Region: r.Text(9)}, Name: r.Text(10),
	}}
}

// read reads the messages of a claim, in its order, if there is memory for them.
// One that is gone by now is left out: its delivery row went with it. So is one that
// cannot be read.
func (s *storedStatements) read(c *claim, receiver engine.Receiver, store *Store) ([]engine.Delivery, error) {
	if receiver != nil {
		size, err := s.size(c)
		if err != nil {
			return nil, err
		}
		if !receiver.Take(size) {
			return nil, errNoMemory
		}
	}
	stored := make([]storedMessage, len(c.rows))
	take := func(row sqlitedb.Row) error {
		m, err := codec.DecodeMessage(row.Blob(2))
		if err != nil {
			// Its claim ends with its deadline; others must not wait for it.
			store.log.Error("a message cannot be read and is left out",
				slog.Int64("sequence", row.Int(0)), slog.Any("error", err))
			store.noteDamage(err)
			return nil
		}
		m.Body = row.Text(3)
		// With so few rows, a linear search is cheaper than a map of large values.
		i := slices.IndexFunc(c.rows, func(claimed claimedRow) bool { return claimed.id == row.Int(0) })
		stored[i] = storedMessage{found: true, message: m, sent: row.Int(1)}
		if c.origins {
			stored[i].takeOrigin(row)
		}
		return nil
	}
	body := s.body
	bodies := s.bodies
	if c.origins {
		body = s.originBody
		bodies = s.originBodies
	}
	var err error
	if len(c.rows) == 1 {
		err = body.Run(take, c.rows[0].id)
	} else {
		err = inTens(c.rows, func(args []any) error { return bodies.Run(take, args...) })
	}
	if err != nil {
		return nil, err
	}
	messages := make([]engine.Delivery, 0, len(c.rows))
	for i, row := range c.rows {
		m := &stored[i]
		if !m.found {
			continue
		}
		if m.origin.first == 0 {
			m.origin.first = row.first
		}
		messages = append(messages, engine.Delivery{
			Message:       m.message,
			Ref:           codec.Ref{Queue: c.number, Epoch: c.epoch, Message: row.id, Stamp: row.stamp}.Encode(),
			Sequence:      uint64(row.id),
			Sent:          fromMS(m.sent),
			FirstReceived: fromMS(m.origin.first),
			Receives:      int(m.origin.receives + row.receives),
			Source:        m.origin.source,
			Deadline:      c.deadline,
		})
	}
	return messages, nil
}

// inTens hands the ids of rows to read, ten at a time. The last ten are filled
// up with NULL, which finds nothing.
func inTens(rows []claimedRow, read func(args []any) error) error {
	for len(rows) > 0 {
		args := make([]any, bodiesAtOnce)
		n := min(len(rows), bodiesAtOnce)
		for i := range n {
			args[i] = rows[i].id
		}
		if err := read(args); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}
