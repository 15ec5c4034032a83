package sqlite

import (
	"slices"

	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// statement is a piece of SQL that connections prepare when they first need it.
type statement struct {
	// name identifies the statement in errors and for fault injection.
	name string
	text string
	// row and tail are set only for multi-row inserts, whose SQL is text, then row once per row, then
	// tail.
	row  string
	tail string
	// index is the statement's position in statements.
	index int
}

// statements lists every statement in the order of declaration.
var statements []*statement

// newStatement registers a statement. Call it only during package initialization.
func newStatement(name, text string) *statement { return newInsert(name, text, "") }

// newInsert registers a multi-row insert for [session.add]. row holds the placeholders of one row.
func newInsert(name, text, row string) *statement {
	s := &statement{name: name, text: text, row: row, index: len(statements)}
	statements = append(statements, s)
	return s
}

// newUpsert registers a multi-row insert with an ON CONFLICT clause.
func newUpsert(name, text, row, onConflict string) *statement {
	s := newInsert(name, text, row)
	s.tail = " ON CONFLICT " + onConflict
	return s
}

// session runs statements on one connection. It is used by one goroutine at a time.
type session struct {
	conn *sqlitedb.Conn
	// before, if not nil, is called before each statement. If it returns an error, the statement does not
	// run.
	before func(point string) error

	prepared []*sqlitedb.Stmt
	inserts  []*sqlitedb.MultiRowStmt
	// buffering has the indexes of the inserts that have rows waiting.
	buffering []int
	// writes counts the buffered rows and modifying statements, and bytes the message content written.
	// They are used to estimate the growth of the WAL.
	writes int
	bytes  int
}

func newSession(c *sqlitedb.Conn) *session {
	return &session{
		conn:     c,
		prepared: make([]*sqlitedb.Stmt, len(statements)),
		inserts:  make([]*sqlitedb.MultiRowStmt, len(statements)),
	}
}

// query runs a statement and passes its rows to each, which may be nil. Arguments are nil,
// int64, string or []byte.
func (s *session) query(sql *statement, each func(sqlitedb.Row) error, args ...any) error {
	stmt := s.prepared[sql.index]
	if stmt == nil {
		stmt = s.conn.Prepare(sql.name, sql.text)
		s.prepared[sql.index] = stmt
	}
	stmt.Bind(args)
	return s.step(stmt, each)
}

func (s *session) step(stmt *sqlitedb.Stmt, each func(sqlitedb.Row) error) error {
	if s.before != nil {
		if err := s.before(stmt.Point); err != nil {
			return err
		}
	}

	if err := stmt.Step(each); err != nil {
		return &storageError{point: stmt.Point, err: err}
	}
	if stmt.Writes {
		s.writes++
	}
	return nil
}

// exec runs a statement that returns no rows.
func (s *session) exec(sql *statement, args ...any) error { return s.query(sql, nil, args...) }

// queryInt runs a statement that returns one integer. It returns none if there is no row or the value is
// NULL.
func (s *session) queryInt(sql *statement, none int64, args ...any) (int64, error) {
	n := none
	err := s.query(sql, func(r sqlitedb.Row) error {
		if r[0] != nil {
			n = r.Int(0)
		}
		return nil
	}, args...)
	return n, err
}

// add buffers a row for an insert, until flush.
func (s *session) add(sql *statement, row ...any) {
	m := s.inserts[sql.index]
	if m == nil {
		m = s.conn.PrepareMulti(sql.name, sql.text, sql.row, sql.tail)
		s.inserts[sql.index] = m
	}
	if m.Empty() {
		s.buffering = append(s.buffering, sql.index)
	}
	m.Add(row)
	s.writes++
}

// flush writes the buffered rows, in the order in which their statements are declared. After
// an error it discards the rest.
func (s *session) flush() error {
	defer s.discard()

	slices.Sort(s.buffering)
	for _, i := range s.buffering {
		if err := s.inserts[i].Flush(func(stmt *sqlitedb.Stmt) error { return s.step(stmt, nil) }); err != nil {
			return err
		}
	}
	return nil
}

// discard drops the buffered rows.
func (s *session) discard() {
	for _, i := range s.buffering {
		s.inserts[i].Drop()
	}
	s.buffering = s.buffering[:0]
}

// nullable converts n to a statement argument, using NULL for zero.
func nullable[T ~int64](n T) any {
	if n == 0 {
		return nil
	}
	return int64(n)
}

// keyColumn converts a key to a statement argument, using NULL for the zero key.
func keyColumn(key rules.Key) any {
	if key == (rules.Key{}) {
		return nil
	}
	stored := key // only this copy goes to the heap
	return stored[:]
}

func keyOf(stored []byte) (key rules.Key) {
	copy(key[:], stored)
	return key
}

func boolColumn(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// blobColumn returns b, or an empty slice if b is nil, because nil would be stored as NULL.
func blobColumn(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}
