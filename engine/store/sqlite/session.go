package sqlite

import (
	"slices"

	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// statement is a piece of SQL that connections prepare when they first need it.
type statement struct {
	// name is its point for faults and errors.
	name, text string
	// row is empty unless the statement takes many rows. It then follows text once for each,
	// and tail comes last.
	row, tail string
	// index is its place in statements.
	index int
}

// statements has all of them.
var statements []*statement

func newStatement(name, text string) *statement { return newInsert(name, text, "") }

func newInsert(name, text, row string) *statement {
	s := &statement{name: name, text: text, row: row, index: len(statements)}
	statements = append(statements, s)
	return s
}

// newUpsert is newInsert with the clause for rows that exist.
func newUpsert(name, text, row, onConflict string) *statement {
	s := newInsert(name, text, row)
	s.tail = " ON CONFLICT " + onConflict
	return s
}

// session runs statements on one connection. It is used by one goroutine at a time.
type session struct {
	conn *sqlitedb.Conn
	// before, unless nil, comes before each statement and may fail in its place.
	before func(point string) error

	prepared []*sqlitedb.Stmt
	inserts  []*sqlitedb.Multi
	// buffering has the indexes of the inserts that have rows waiting.
	buffering []int
	// writes counts the rows and statements that change something, and bytes their contents.
	writes, bytes int
}

func newSession(c *sqlitedb.Conn) *session {
	return &session{conn: c, prepared: make([]*sqlitedb.Stmt, len(statements)), inserts: make([]*sqlitedb.Multi, len(statements))}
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

// number returns the first column of a statement's row, or none if that is missing or NULL.
func (s *session) number(sql *statement, none int64, args ...any) (int64, error) {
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
func (s *session) flush() (err error) {
	slices.Sort(s.buffering)
	for _, i := range s.buffering {
		if err == nil {
			err = s.inserts[i].Flush(func(stmt *sqlitedb.Stmt) error { return s.step(stmt, nil) })
		}
	}
	s.discard()
	return err
}

// discard drops the buffered rows.
func (s *session) discard() {
	for _, i := range s.buffering {
		s.inserts[i].Drop()
	}
	s.buffering = s.buffering[:0]
}

// nullable returns NULL for zero.
func nullable[T ~int64](n T) any {
	if n == 0 {
		return nil
	}
	return int64(n)
}

// keyColumn returns NULL for the zero key.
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

// blobColumn returns an empty blob for nil, which would be NULL.
func blobColumn(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}
