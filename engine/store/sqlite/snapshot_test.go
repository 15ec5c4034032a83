package sqlite

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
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

func (f *fixture) snapshotFile() []byte {
	var file bytes.Buffer
	if err := f.save().Encode(&file); err != nil {
		f.t.Fatal(err)
	}
	return file.Bytes()
}

func anyQueue(*engine.Queue) error { return nil }

func TestSnapshotHasEveryColumn(t *testing.T) {
	known := []string{"queue_state.revision"}
	for _, table := range savedTables {
		list, _ := table.split()
		for column := range strings.SplitSeq(list, ", ") {
			known = append(known, table.name+"."+column)
		}
	}
	err := open(t).solo(t.Context(), "a test", func(x *tx) error {
		return x.w.conn.Query(`SELECT t.name || '.' || c.name FROM sqlite_schema AS t, pragma_table_info(t.name) AS c
			WHERE t.type = 'table' AND t.name NOT IN ('meta', 'garbage', 'minutes', 'records')`, func(r sqlitedb.Row) error {
			if !slices.Contains(known, r.Text(0)) {
				t.Errorf("savedTables lacks %s", r.Text(0))
			}
			return nil
		})
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestSnapshotThatFailsToCommitChangesNothing(t *testing.T) {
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

func TestSnapshotWithBrokenRulesIsRefused(t *testing.T) {
	f := open(t)
	f.send(f.create("q"), 2)
	good := f.save()
	for change, want := range map[string]string{
		`UPDATE queue_state SET fresh = 9`:         "counters that differ",
		`UPDATE messages SET id = -1 WHERE id = 1`: "out of range",
		`UPDATE messages SET meta = x'ff'`:         "message cannot be read",
		`UPDATE queues SET created = 1 << 62`:      "row cannot be read",
	} {
		if err := f.solo(t.Context(), "a test", func(x *tx) error { return x.w.conn.Exec(change) }); err != nil {
			t.Fatal(err)
		}
		if _, err := DecodeSnapshot(t.Context(), bytes.NewReader(f.snapshotFile()), anyQueue); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("after %s: got %v, want %s", change, err, want)
		}
		f.replace(good)
	}
}

// FuzzDecodeSnapshot requires that a file which is accepted makes a store that works.
func FuzzDecodeSnapshot(f *testing.F) {
	seed := open(f)
	plain := seed.create("q")
	fifo, err := seed.CreateQueue(f.Context(), engine.CreateQueueParams{Name: name("q.fifo"), Kind: engine.FIFO, Settings: plain.Settings})
	if err != nil {
		f.Fatal(err)
	}
	seed.send(plain, 1)
	for _, q := range []*engine.Queue{plain, fifo.Queue} {
		two := []engine.NewMessage{{Message: engine.Message{Body: "a", Group: "g", Dedup: "1"}}, {Message: engine.Message{Body: "b", Group: "h", Dedup: "2"}}}
		if _, err := seed.Send(f.Context(), engine.SendParams{Queue: q.ID, Messages: two}); err != nil {
			f.Fatal(err)
		}
		seed.receive(q, 1)
	}
	f.Add(seed.snapshotFile())
	fillSealed(seed, plain)
	f.Add(seed.snapshotFile())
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
		for _, q := range queues {
			store.receive(q, 10)
		}
	})
}
