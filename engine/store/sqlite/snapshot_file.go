package sqlite

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"queues/engine"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// A snapshot file is this line, a line of JSON, and the packed rows. It is not a database,
// so SQLite never opens a stranger's pages or schema.
const (
	snapshotMagic   = "queues snapshot 1\n"
	maxSnapshotHead = 2 << 20
)

type snapshotHead struct {
	Schema        int
	Saved, NextID int64
	Records       []engine.Record
}

// foreignRules find values that no damage would cause, but that an author could choose.
var foreignRules = []rule{
	{"a number out of range", `SELECT 'number ' || n FROM (SELECT id AS n FROM messages
		UNION ALL SELECT number FROM groups UNION ALL SELECT number FROM fair_groups UNION ALL SELECT grp FROM messages
		UNION ALL SELECT cut FROM queue_state WHERE number > 0 AND cut <> 0)
		WHERE n < 1 OR n >= (SELECT cursor FROM queue_state WHERE number = 0)`},
	{"a message that cannot be", `SELECT 'message ' || id FROM messages WHERE fresh NOT IN (0, 1) OR ` + sizeColumn + ` > 2 << 20
		OR large > 2 << 30`},
	{"a count out of range", `SELECT 'count ' || n FROM (SELECT receives AS n FROM deliveries UNION ALL SELECT prior FROM moved
		UNION ALL SELECT iif(turn < 0, -turn, turn) FROM groups
		UNION ALL SELECT rate FROM moves UNION ALL SELECT moved FROM moves) WHERE n NOT BETWEEN 0 AND 1 << 40`},
	{"a body that no message has", `SELECT 'body ' || hex(id) FROM bodies WHERE coalesce(queue, due) IS NOT NULL`},
	{"a piece that cannot be", `SELECT 'body ' || hex(body) FROM pieces WHERE octet_length(data) > 2 << 20`},
	{"a group in line without a turn", `SELECT 'group ' || number FROM groups WHERE state = 1 AND turn = 0`},
}

// Encode writes the snapshot with all its records. It adds no checksum.
func (s *Snapshot) Encode(w io.Writer) error {
	head, err := json.Marshal(snapshotHead{Schema: SchemaVersion(), Saved: toMS(s.Saved), NextID: s.nextID, Records: s.Records})
	if err != nil {
		return err
	}
	if _, err = fmt.Fprintf(w, "%s%s\n", snapshotMagic, head); err == nil {
		_, err = w.Write(s.rows)
	}
	return err
}

// DecodeSnapshot reads what Encode wrote, and trusts none of it. It restores the rows into
// a scratch database and checks that as [Check] does. The caller judges each queue's name
// and settings with accept, and must judge the records.
func DecodeSnapshot(ctx context.Context, r io.Reader, accept func(*engine.Queue) error) (*Snapshot, error) {
	magic := make([]byte, len(snapshotMagic))
	if _, err := io.ReadFull(r, magic); err != nil || string(magic) != snapshotMagic {
		return nil, errors.New("it does not begin like a snapshot")
	}
	const most = MaxSnapshotBytes + maxSnapshotHead
	data, err := io.ReadAll(io.LimitReader(r, most))
	if err != nil {
		return nil, err
	}
	var h snapshotHead
	head, rows, _ := bytes.Cut(data, []byte("\n"))
	switch {
	case len(data) == most:
		return nil, ErrSnapshotSize
	case len(head) > maxSnapshotHead || json.Unmarshal(head, &h) != nil || h.Saved < 1 || h.Saved >= lastTime || h.NextID < 1 || h.NextID > 1<<60:
		return nil, errors.New("its head cannot be read")
	case h.Schema != SchemaVersion():
		return nil, fmt.Errorf("it has schema %d and this server has %d: use the version that saved it", h.Schema, SchemaVersion())
	}
	c, err := datafile.OpenScratch(int64(h.Schema))
	if err != nil {
		return nil, err
	}
	s := &Snapshot{Saved: fromMS(h.Saved), Records: h.Records, nextID: h.NextID, rows: rows}
	return s, errors.Join(s.prove(ctx, c, accept), c.Close())
}

func (s *Snapshot) prove(ctx context.Context, c *sqlitedb.Conn, accept func(*engine.Queue) error) (err error) {
	l := loader{next: new(int64(1))}
	if err := l.load(c, prepareInserts(c), s.rows); err != nil {
		return err
	}
	const stateSQL = `INSERT INTO queue_state (number, epoch, cursor, cut, fresh, delayed, in_flight, again, late) VALUES (0, ?, ?, ?, 0, 0, 0, 0, 0)`
	if err := c.Query(stateSQL, nil, *l.next, s.nextID, toMS(s.Saved)); err != nil {
		return err
	}
	if err := errors.Join(checkRules(ctx, c, foreignRules), rowRules().All(ctx, c, true)); err != nil {
		return err
	}
	if s.Messages, err = c.Int(`SELECT count(*) FROM messages`); err != nil {
		return err
	}
	return c.Query(`SELECT `+queueColumns+` FROM queues`, func(r sqlitedb.Row) error {
		q, err := readQueue(r)
		if err != nil {
			return err
		}
		s.Queues++
		return accept(q)
	})
}
