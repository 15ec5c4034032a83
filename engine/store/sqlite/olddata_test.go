package sqlite

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// makeOld creates a data directory from the saved database of a schema version. The returned store is not
// open yet.
func makeOld(t *testing.T, schema int) *fixture {
	t.Helper()
	f := &fixture{t: t, clock: newTestClock()}
	f.o = Options{Dir: t.TempDir(), Clock: f.clock, Sync: Off}
	overwrite(t, f.dataFile(), 0, readFile(t, schemaFile(schema)))
	return f
}

func readFile(t testing.TB, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// dataFile is the path of the data, also while the store is closed.
func (f *fixture) dataFile() string { return filepath.Join(f.o.Dir, DataName) }

// start opens the store. Its data is checked when the test ends.
func (f *fixture) start() {
	f.t.Helper()
	f.open()
	f.t.Cleanup(f.finish)
}

func (f *fixture) find(n string) *engine.Queue {
	f.t.Helper()
	q, err := f.FindQueue(f.t.Context(), name(n))
	if err != nil {
		f.t.Fatalf("FindQueue(%s): %v", n, err)
	}
	return q
}

func TestFIFOStateSurvivesUpgrade(t *testing.T) {
	t.Parallel()
	f := makeOld(t, 1)
	f.start()
	line := f.find("line.fifo")
	stored := f.peekAll(line)

	sent := f.sendGrouped(line, "a-1 e-1")
	if want := (engine.Sent{ID: stored[0].ID, Sequence: stored[0].Sequence, Duplicate: true}); sent[0] != want {
		t.Errorf("a repeated send gave %+v, want %+v", sent[0], want)
	}
	last := stored[len(stored)-1].Sequence
	if sent[1].Duplicate || sent[1].Sequence <= last {
		t.Errorf("a new send gave %+v, want a sequence number above %d", sent[1], last)
	}

	repeated := f.receiveAttempt(line, "attempt", 2)
	if got := bodies(repeated); !slices.Equal(got, []string{"a-1", "a-2"}) || repeated[0].Receives != 1 {
		t.Errorf("a repeated receive gave %v, want a-1 and a-2, still on their first receive", got)
	}
	f.wantReceiveUpTo(line, 10, time.Hour, "c-1 c-2 d-1 e-1")

	// This queue has a deduplication window of an hour.
	sealed := f.find("sealed.fifo")
	for _, want := range []bool{true, false} {
		f.clock.advance(59 * time.Minute)
		if got := f.sendAll(sealed, engine.Message{Group: "a", Dedup: "2"})[0].Duplicate; got != want {
			t.Errorf("at %v: duplicate is %v, want %v", f.clock.Now(), got, want)
		}
	}
}

func TestBackupsOfEarlierFormatsKeepEveryMessage(t *testing.T) {
	t.Parallel()
	for version := 1; version < SchemaVersion(); version++ {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			t.Parallel()
			f := &fixture{t: t, clock: newTestClock()}
			f.o = Options{Dir: t.TempDir(), Clock: f.clock, Sync: Off}
			if err := Restore(t.Context(), schemaFile(version), f.o); err != nil {
				t.Fatal(err)
			}

			f.clock.advance(24 * time.Hour)
			f.start()
			for name, q := range schemaQueues {
				if q.since <= version {
					wantQueue(f, name, q.want, nil)
				}
			}
		})
	}
}

func TestForeignDataIsRejectedAndLeftUnchanged(t *testing.T) {
	t.Parallel()
	stopped := makeOld(t, 1)
	c, err := sqlitedb.Open(stopped.dataFile(), "application_id = 7", "wal_checkpoint", "user_version = 13")
	if err != nil {
		t.Fatal(err)
	}
	// A copy of an open database has a WAL, like the data of a server that was killed.
	killedDir, killedFile := copyDir(t, stopped.o.Dir)
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	lock := filepath.Join(killedDir, LockName)
	overwrite(t, lock, 0, []byte("1\nopen\n"))
	before := map[string][]byte{}
	for _, path := range []string{stopped.dataFile(), killedFile, killedFile + "-wal", lock} {
		before[path] = readFile(t, path)
	}

	ctx := t.Context()
	for _, dir := range []string{stopped.o.Dir, killedDir} {
		_, err := Open(ctx, Options{Dir: dir, Clock: stopped.clock})
		wantCode(t, "Open", err, engine.DataForeign)
		wantCode(t, "Check", Check(ctx, dir), engine.DataForeign)
	}
	wantCode(t, "CheckFile", CheckFile(ctx, stopped.dataFile()), engine.DataForeign)
	target := t.TempDir()
	wantCode(t, "Restore", Restore(ctx, stopped.dataFile(), Options{Dir: target, Clock: stopped.clock}), engine.DataForeign)
	if left := filesIn(t, target); len(left) > 0 {
		t.Errorf("the rejected restore left the files %v, want none", left)
	}
	for path, want := range before {
		if !bytes.Equal(readFile(t, path), want) {
			t.Errorf("%s was changed", path)
		}
	}
}

// TestUpgradeSurvivesAKill opens the files as a kill after each write of the migration would leave them.
func TestUpgradeSurvivesAKill(t *testing.T) {
	t.Parallel()
	for version := 1; version < SchemaVersion(); version++ {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			t.Parallel()
			upgraded := makeOld(t, version)
			upgraded.start()
			wal := readFile(t, upgraded.dataFile()+"-wal")

			for size := walHeaderSize; size <= len(wal); size += frameSize {
				f := makeOld(t, version)
				overwrite(t, f.dataFile()+"-wal", 0, wal[:size])
				f.clock.advance(24 * time.Hour)
				f.open()
				for name, q := range schemaQueues {
					if q.since <= version {
						wantQueue(f, name, q.want, nil)
					}
				}
				f.finish()
			}
		})
	}
}
