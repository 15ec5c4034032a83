package sqlite

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/store/internal/rules"
	"queues/engine/store/internal/snapshot"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/transfer"
)

func (f *fixture) save() *Snapshot {
	f.t.Helper()
	snap, err := f.Snapshot(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	return snap
}

func (f *fixture) replace(snap *Snapshot) {
	f.t.Helper()
	if err := f.Replace(f.t.Context(), snap); err != nil {
		f.t.Fatal(err)
	}
}

func fileOf(t testing.TB, snap *Snapshot) []byte {
	var file bytes.Buffer
	if err := snap.Encode(&file); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func anyQueue(*engine.Queue) error { return nil }

// varied is a store with every kind of row, and of time in a row.
type varied struct {
	*fixture
	plain, dead, fifo *engine.Queue
	body              *engine.LargeBody
}

func openVaried(t testing.TB) varied {
	f := open(t)
	v := varied{fixture: f, dead: f.create("dead"), fifo: f.createFIFO("q.fifo", func(p *engine.CreateQueueParams) {
		p.Tags = map[string]string{engine.TagDedupWindow: "1h"}
	})}
	v.plain = f.create("q", redriveTo("dead", 1), func(s *engine.Settings) {
		now := f.clock.Now()
		s.Dismissed = engine.Dismissed{DeadLetters: now, NoConsumer: now}
		s.Removals = []engine.Removal{{Group: "g", LastReceived: now}}
	})
	_, err := f.PutRecord(t.Context(), engine.Record{Kind: "kind", Key: "key", Value: []byte("value")})
	err = errors.Join(err, f.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: v.plain.ID}))
	if err := errors.Join(err, f.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: f.create("gone").ID})); err != nil {
		t.Fatal(err)
	}
	f.sendOnce(v.fifo, "a-1", "early")
	f.send(v.plain, 2)
	f.touch(v.plain, 2)
	f.clock.advance(22 * time.Minute)
	f.touch(v.plain, 2) // they become dead letters
	f.touch(v.dead, 1)
	f.hold(v.dead, 1, time.Hour)
	f.startMove(v.dead, "", 1)
	f.receiveAttempt(v.fifo, "attempt", 1)
	f.sendAll(v.plain, engine.Message{Body: "parked", Key: 7}, engine.Message{Body: "\x00\xff", Group: "g"})
	f.without(v.plain, 1, 7)
	v.body = f.upload(v.plain, 2)
	f.sendAll(v.plain, engine.Message{Large: v.body})
	f.upload(v.plain, 1)
	return v
}

// rowsAsJSON returns a line for each row of the store.
func rowsAsJSON(f *fixture) (lines []string) {
	f.writer.mu.Lock()
	defer f.writer.mu.Unlock()
	source, err := sourceOf(f.writer.conn)
	err = errors.Join(err, source.Rows(func(row transfer.Row) error {
		text, err := json.Marshal(row)
		lines = append(lines, fmt.Sprintf("%T %s", row, text))
		return err
	}))
	if err != nil {
		f.t.Fatal(err)
	}
	return lines
}

func TestSnapshotFileRestoresAtAnotherTime(t *testing.T) {
	t.Parallel()
	v := openVaried(t)
	snap, err := DecodeSnapshot(t.Context(), bytes.NewReader(fileOf(t, v.save())), anyQueue)
	if err != nil {
		t.Fatal(err)
	}
	const decade = 3653*24*time.Hour + 3*time.Minute
	for _, age := range []time.Duration{0, decade, -decade} {
		f := open(t)
		f.clock.set(v.clock.Now().Add(age))
		f.replace(snap)
		f.checkRows()
		ofTheSave := regexp.MustCompile(`\b177\d{10}\b|"2026-`)
		for _, row := range rowsAsJSON(f) {
			if age != 0 && ofTheSave.MatchString(row) {
				t.Errorf("a time has not moved: %s", row)
			}
		}
		moved := cmp.Comparer(func(a, b time.Time) bool { return a.IsZero() && b.IsZero() || a.Sub(b).Abs() == age.Abs() })
		for _, q := range []*engine.Queue{v.plain, v.dead, v.fifo} {
			if diff := cmp.Diff(v.peekAll(q), f.peekAll(q), moved); diff != "" {
				t.Errorf("%s after %v (-want +got):\n%s", q.Name.Name, age, diff)
			}
		}
		f.wantChunks(v.body)
		if chunks := f.rows("chunks"); chunks != 2 {
			t.Errorf("got %d chunks, want 2: none of an upload", chunks)
		}
		if len(f.receiveAttempt(v.fifo, "attempt", 1)) != 1 {
			t.Errorf("after %v the attempt is forgotten", age)
		}
		f.clock.advance(38*time.Minute - time.Millisecond)
		within := f.sendOnce(v.fifo, "a-2", "early")
		f.clock.advance(time.Millisecond)
		after := f.sendOnce(v.fifo, "a-3", "early")
		if !within.Duplicate || after.Duplicate {
			t.Errorf("after %v: got %+v within the deduplication window and %+v after it", age, within, after)
		}
	}
}

func TestRestoreEmptiesEveryTable(t *testing.T) {
	t.Parallel()
	v := openVaried(t)
	v.replace(open(t).save())
	var tables []string
	v.writer.mu.Lock()
	err := v.writer.conn.Query(`SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT IN ('meta', 'counters')`, func(r sqlitedb.Row) error {
		tables = append(tables, r.Text(0))
		return nil
	})
	v.writer.mu.Unlock()
	if err != nil {
		t.Fatal(err)
	}
	for _, table := range tables {
		if !strings.Contains(wipeSQL, "FROM "+table) || v.rows(table) != 0 {
			t.Errorf("a restore leaves %s", table)
		}
	}
	if _, err := v.FindQueue(t.Context(), v.plain.Name); engine.ErrorCode(err) != engine.QueueNotFound {
		t.Errorf("got %v, want QueueNotFound", err)
	}
}

func TestRestoreUsesNoSequenceNumberTwice(t *testing.T) {
	t.Parallel()
	f := open(t)
	empty := f.save()
	q := f.create("q")
	snap := f.save()
	for what, between := range map[string]func(){
		"nothing":         func() {},
		"another restore": func() { f.replace(empty) },
		"a deletion": func() {
			if err := f.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: q.ID}); err != nil {
				t.Fatal(err)
			}
		},
	} {
		used := f.sendGrouped(q, "a")[0].Sequence
		between()
		f.replace(snap)
		if got := f.sendGrouped(q, "b")[0].Sequence; got <= used {
			t.Errorf("after %s: got %d, want more than %d", what, got, used)
		}
	}
}

func TestRestoreSetsTheSizeOfAnAccount(t *testing.T) {
	t.Parallel()
	f := open(t)
	full := f.create("full")
	other := f.create("other")
	without := f.save()
	f.sendAll(full, engine.Message{Body: strings.Repeat("x", 2000)})
	with := f.save()
	for _, snap := range []*Snapshot{without, with} {
		f.replace(snap)
		_, err := f.Send(t.Context(), engine.SendParams{Queue: other.ID, Messages: messages(1, ""), Limits: engine.ByteLimits{Account: 1000}})
		if refused := err != nil; refused != (snap == with) {
			t.Errorf("with %d messages: got %v", snap.Messages, err)
		}
	}
}

func TestSnapshotThatFailsToCommitChangesNothing(t *testing.T) {
	t.Parallel()
	var failing atomic.Bool
	f := open(t, func(o *Options) {
		o.Fault = func(point string) error {
			if point == "commit" && failing.Swap(false) {
				return errors.New("no luck")
			}
			return nil
		}
	})
	empty := f.save()
	q := f.create("q")
	f.send(q, 3)
	held := f.receive(q, 1)
	failing.Store(true)
	if f.Replace(t.Context(), empty) == nil {
		t.Fatal("the restore has succeeded")
	}
	f.ack(q, held...)
	f.replace(f.save())
	f.reopen()
	if len(f.receive(q, 10)) != 2 {
		t.Error("the two other messages are not there")
	}
}

func TestSnapshotFileHoldsTheLargestMessage(t *testing.T) {
	t.Parallel()
	f := open(t)
	most := strings.Repeat("x", engine.ChunkBytes)
	f.sendAll(f.create("q"), engine.Message{Body: most, Attributes: []engine.Attribute{{Value: []byte(most)}}})
	if _, err := DecodeSnapshot(t.Context(), bytes.NewReader(fileOf(t, f.save())), anyQueue); err != nil {
		t.Error(err)
	}
}

func TestStateThatIsTooLargeForASnapshot(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	f.sendAll(q, engine.Message{Large: f.upload(q, MaxSnapshotBytes/engine.ChunkBytes+1)})
	if _, err := f.Snapshot(t.Context()); !errors.Is(err, ErrSnapshotSize) {
		t.Errorf("got %v, want %v", err, ErrSnapshotSize)
	}
}

// forge returns a file of a snapshot in which change has edited each row of one type.
func forge[R transfer.Row](change func(*R)) func(*testing.T, *Snapshot) []byte {
	return func(t *testing.T, good *Snapshot) []byte {
		now := good.rows.Saved
		source := good.rows.Restore(snapshot.Target{Now: now}, nil)
		forged := transfer.Source{Rows: func(yield func(transfer.Row) error) error {
			return source.Rows(func(row transfer.Row) error {
				if r, ok := row.(R); ok {
					change(&r)
					row = r
				}
				return yield(row)
			})
		}}
		rows, err := snapshot.Save(forged, now, nil)
		if err != nil {
			t.Fatal(err)
		}
		return fileOf(t, newSnapshot(rows, nil))
	}
}

func TestForgedSnapshotIsRefused(t *testing.T) {
	t.Parallel()
	good := openVaried(t).save()
	const outOfRange = "out of range"
	for i, c := range []struct {
		file func(*testing.T, *Snapshot) []byte
		want string
	}{
		{forge(func(q *transfer.Queue) { q.State.Count[rules.Fresh] = 9 }), "counters that differ"},
		{forge(func(q *transfer.Queue) { q.State.Bytes++ }), "bytes that differ"},
		{forge(func(q *transfer.Queue) { q.State.Lists[rules.AllList].Size = 1 << 50 }), "a list that differs"},
		{forge(func(q *transfer.Queue) { q.State.Lists[rules.AllList].Floor = -1 }), outOfRange},
		{forge(func(q *transfer.Queue) { q.State.LastID = rules.Never - 1 }), outOfRange},
		{forge(func(q *transfer.Queue) { q.State.LastPosition = rules.Never }), outOfRange},
		{forge(func(q *transfer.Queue) { q.State.Expired.ID = 1 << 50 }), outOfRange},
		{forge(func(q *transfer.Queue) { q.State.Redelay.Below = 1 }), outOfRange},
		{forge(func(q *transfer.Queue) { q.State.Parked += q.State.Parked }), outOfRange},
		{forge(func(q *transfer.Queue) { q.State.Newer = "x" }), outOfRange},
		{forge(func(q *transfer.Queue) { q.State.Ledger.Totals.Sent = -1 }), outOfRange},
		{forge(func(q *transfer.Queue) { q.Created = q.Created.Add(time.Hour) }), outOfRange},
		{forge(func(q *transfer.Queue) { q.Kind = 2 }), "row cannot be read"},
		{forge(func(q *transfer.Queue) { q.ID = engine.QueueID{1} }), "UNIQUE"},
		{forge(func(m *transfer.Message) { m.ID -= 100 }), "a message from the future"},
		{forge(func(m *transfer.Message) { m.Epoch = 99 }), "no queue"},
		{forge(func(m *transfer.Message) { m.Meta = []byte{0xff} }), "a message that cannot be read"},
		{forge(func(m *transfer.Message) { m.Receives = rules.Never }), outOfRange},
		{forge(func(m *transfer.Message) { m.Due <<= 20 }), outOfRange},
		{forge(func(m *transfer.Message) { m.Body = strings.Repeat("x", 3<<20) }), outOfRange},
		{forge(func(c *transfer.Chunk) { c.Index++ }), "without its whole body"},
		{forge(func(g *transfer.Group) { g.Key = rules.Key{} }), outOfRange},
		{forge(func(m *transfer.Memo) { m.Until += 1 << 40 }), outOfRange},
		{forge(func(m *transfer.MoveTasks) { m.Tasks[0].Status = 9 }), outOfRange},
		{forge(func(m *transfer.MoveTasks) { m.Tasks = append(m.Tasks, m.Tasks...) }), outOfRange},
		{forge(func(n *transfer.DeletedName) { n.At += 1 << 30 }), outOfRange},
		{func(*testing.T, *Snapshot) []byte {
			return []byte(snapshotMagic + `{"Schema":9,"Saved":1,"NextID":1}` + "\n")
		}, "it has schema 9 and this server has"},
	} {
		_, err := DecodeSnapshot(t.Context(), bytes.NewReader(c.file(t, good)), anyQueue)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("case %d: got %v, want %s", i, err, c.want)
		}
	}
}

// FuzzDecodeSnapshot requires that a file which is accepted makes a store that works.
func FuzzDecodeSnapshot(f *testing.F) {
	f.Add(fileOf(f, open(f).save()))
	f.Add(fileOf(f, openVaried(f).save()))
	f.Fuzz(func(t *testing.T, file []byte) {
		var queues []*engine.Queue
		snap, err := DecodeSnapshot(t.Context(), bytes.NewReader(file), func(q *engine.Queue) error {
			queues = append(queues, q)
			return nil
		})
		if err != nil {
			return
		}
		snap.Records = nil // they are the caller's to judge
		store := open(t)
		store.replace(snap)
		store.clock.advance(time.Minute)
		store.step()
		for _, q := range queues {
			store.receive(q, 10)
		}
	})
}
