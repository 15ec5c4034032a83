package sqlite

import (
	"encoding/binary"
	"errors"
	"strconv"
	"strings"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// savedTable is a table in a snapshot. A column that a restore changes has its role after
// a colon; see [loader.change].
type savedTable struct{ name, columns, where string }

const (
	notPurged    = `+queue IN (SELECT epoch FROM queue_state WHERE number > 0)`
	notForgotten = notPurged + ` AND at > $forgotten`
	savedBodies  = `(SELECT b.id FROM bodies AS b CROSS JOIN messages AS m ON m.id = b.message WHERE +m.queue IN (
		SELECT epoch FROM queue_state WHERE number > 0))`
)

var savedTables = []savedTable{
	{name: "queues", columns: "id number:own slug account region name kind created:time modified:time purged:time settings tags dedup_per_group", where: "true"},
	{
		name:    "queue_state",
		columns: "number:queue epoch:epoch cursor cut fresh delayed in_flight again late moved fair_groups bytes ledger:ledger",
		where:   "number > 0",
	},
	{name: "messages", columns: "id queue:epoch fresh arrived:time grp meta body large", where: notPurged},
	{name: "bodies", columns: "id message queue due pieces bytes", where: "id IN " + savedBodies},
	{name: "pieces", columns: "body number data", where: "body IN " + savedBodies},
	{name: "deliveries", columns: "id queue:epoch state due:time stamp receives first_receive:time received:time attempt grp", where: notPurged},
	{name: "moved", columns: "id queue:epoch sent:time prior first:time account region name", where: notPurged},
	{name: "groups", columns: "number queue:epoch name state turn head data_key receives", where: notPurged},
	{name: "fair_groups", columns: "number queue:epoch name in_flight head late_head", where: notPurged},
	{name: "dedup", columns: "at:time generation:generation queue:epoch grp id sequence message", where: notForgotten},
	{name: "attempts", columns: "at:time generation:generation queue:epoch id number members", where: notForgotten},
	{name: "moves", columns: "number id source:queue target_account target_region target_name rate status failure moved to_move boundary " +
		"started:time paced:time due:time turn", where: "true"},
	{name: "dropped_names", columns: "number account region name deleted:time", where: "deleted > $forgotten"},
}

// split returns the columns as SQL, and the role of each.
func (t savedTable) split() (list string, roles []string) {
	var names []string
	for column := range strings.FieldsSeq(t.columns) {
		name, role, _ := strings.Cut(column, ":")
		names = append(names, name)
		roles = append(roles, role)
	}
	return strings.Join(names, ", "), roles
}

// A packed value is a tag, a varint and, for texts and blobs, that many bytes.
const (
	tagEnd byte = iota // of a table
	tagNull
	tagInt
	tagText
	tagBlob
)

// lastTime, in the year 6429, leaves room to move a time without an overflow.
const lastTime = 1 << 47

var errRow = errors.New("a row cannot be read")

func appendValue(b []byte, value any) []byte {
	switch v := value.(type) {
	case int64:
		return binary.AppendVarint(append(b, tagInt), v)
	case string:
		return append(binary.AppendVarint(append(b, tagText), int64(len(v))), v...)
	case []byte:
		return append(binary.AppendVarint(append(b, tagBlob), int64(len(v))), v...)
	}
	return append(b, tagNull, 0)
}

func cutValue(b []byte) (value any, rest []byte, ok bool) {
	if len(b) == 0 {
		return nil, nil, false
	}
	n, size := binary.Varint(b[1:])
	if size <= 0 {
		return nil, nil, false
	}
	rest = b[1+size:]
	switch {
	case b[0] == tagNull:
		return nil, rest, true
	case b[0] == tagInt:
		return n, rest, true
	case n < 0 || n > int64(len(rest)):
		return nil, nil, false
	case b[0] == tagText:
		return string(rest[:n]), rest[n:], true
	}
	return rest[:n], rest[n:], b[0] == tagBlob
}

// dump packs the rows of all tables.
func (s *Snapshot) dump(c *sqlitedb.Conn) error {
	count := 0
	for _, t := range savedTables {
		list, _ := t.split()
		where := strings.ReplaceAll(t.where, "$forgotten", strconv.FormatInt(toMS(s.Saved)-forgetWindow, 10))
		err := c.Query("SELECT "+list+" FROM "+t.name+" WHERE "+where, func(r sqlitedb.Row) error {
			for _, value := range r {
				s.rows = appendValue(s.rows, value)
			}
			count++
			if count > maxSnapshotRows || len(s.rows) > MaxSnapshotBytes {
				return ErrSnapshotSize
			}
			return nil
		})
		if err != nil {
			return err
		}
		s.rows = append(s.rows, tagEnd)
	}
	return nil
}

// prepareInserts returns a statement for each saved table. They replace, because two
// attempts of one id may move into the same generation.
func prepareInserts(c *sqlitedb.Conn) (inserts []*sqlitedb.Multi) {
	for _, t := range savedTables {
		list, roles := t.split()
		params := "(?" + strings.Repeat(", ?", len(roles)-1) + ")"
		inserts = append(inserts, c.PrepareMulti("restore."+t.name, "REPLACE INTO "+t.name+" ("+list+") VALUES ", params, ""))
	}
	return inserts
}

// loader writes packed rows into a database.
type loader struct {
	// shift is added to times.
	shift int64
	// next is the next unused number of a queue or an epoch.
	next *int64
	// live are the queues that keep their numbers.
	live            map[engine.QueueID]*queue
	numbers, epochs map[int64]int64
	count           int
}

func (l *loader) load(c *sqlitedb.Conn, inserts []*sqlitedb.Multi, rows []byte) error {
	l.numbers = map[int64]int64{}
	l.epochs = map[int64]int64{}
	wipe := "DELETE FROM garbage; DELETE FROM minutes; DELETE FROM records"
	for _, t := range savedTables {
		wipe += "; DELETE FROM " + t.name
	}
	err := c.Exec(wipe)
	for i := 0; i < len(savedTables) && err == nil; i++ {
		rows, err = l.loadTable(savedTables[i], inserts[i], rows)
	}
	if err == nil && len(rows) > 0 {
		return errRow
	}
	return err
}

func (l *loader) loadTable(t savedTable, insert *sqlitedb.Multi, rows []byte) (rest []byte, err error) {
	_, roles := t.split()
	row := make([]any, len(roles))
	step := func(s *sqlitedb.Stmt) error { return s.Step(nil) }
	for len(rows) == 0 || rows[0] != tagEnd {
		for i, role := range roles {
			var ok bool
			if row[i], rows, ok = cutValue(rows); ok && role != "" {
				row[i], ok = l.change(role, row[i], row[0])
			}
			if !ok {
				return nil, errRow
			}
		}
		insert.Add(row)
		l.count++
		if l.count > maxSnapshotRows {
			return nil, ErrSnapshotSize
		}
		if l.count%32 == 0 {
			if err := insert.Flush(step); err != nil {
				return nil, err
			}
		}
	}
	return rows[1:], insert.Flush(step)
}

// change returns a value as it is restored. first is the first value of its row.
func (l *loader) change(role string, value, first any) (changed any, ok bool) {
	n, ok := value.(int64)
	switch role {
	case "time":
		if value == nil {
			return nil, true
		}
		return l.move(n), ok && 0 <= n && n < lastTime
	case "generation":
		at, _ := first.(int64)
		return generation(at), ok
	case "ledger":
		packed, _ := value.([]byte)
		old, err := codec.DecodeLedger(packed)
		ledger := codec.Ledger{Totals: old.Totals, LastSendMS: l.move(old.LastSendMS), LastReceiveMS: l.move(old.LastReceiveMS)}
		ledger.Open.Level = old.Open.Level
		return ledger.Append(nil), err == nil && max(old.LastSendMS, old.LastReceiveMS) < lastTime
	case "epoch":
		return l.renumber(l.epochs, n), ok
	case "own":
		id, _ := first.([]byte)
		if len(id) != len(engine.QueueID{}) || l.numbers[n] != 0 {
			return nil, false
		}
		if q := l.live[engine.QueueID(id)]; q != nil {
			l.numbers[n] = q.number
		}
	}
	return l.renumber(l.numbers, n), ok
}

// move shifts a time. Zero is a mark, not a time.
func (l *loader) move(at int64) int64 {
	if at == 0 {
		return 0
	}
	return max(1, at+l.shift)
}

func (l *loader) renumber(given map[int64]int64, old int64) int64 {
	if given[old] == 0 {
		given[old] = *l.next
		*l.next++
	}
	return given[old]
}
