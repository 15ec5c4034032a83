package sqlite

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/storetest"
)

// TestReceiptHandlesAfterRestore uses the original's handles, from before and after a backup,
// on the restored store.
func TestReceiptHandlesAfterRestore(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	f.send(q, 4) // m0 to m3
	before := f.receive(q, 2)
	path := f.backup()

	// The original goes on: m0 and m1 time out and are received again, m2 and m3
	// for the first time, and so are the newer messages.
	f.clock.advance(time.Minute)
	if _, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(3, "later")}); err != nil {
		t.Fatal(err)
	}
	after := f.receive(q, 10)
	if len(after) != 7 {
		t.Fatalf("the original gave %d messages, want 7", len(after))
	}
	last := after[6].Sequence

	f.clock.advance(time.Minute)
	r := restored(t, path, f.clock)
	outcomes, err := r.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: refs(before[:1])})
	if err != nil || outcomes[0] != nil {
		t.Errorf("Acknowledge of a handle from before the backup = %v, %v; want no errors", outcomes, err)
	}

	sent, err := r.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(4, "new")})
	if err != nil {
		t.Fatal(err)
	}
	if sent[0].Sequence <= last {
		t.Errorf("sequence %d was given again: the original had come to %d", sent[0].Sequence, last)
	}

	held := r.receive(q, 10)
	if len(held) != 7 {
		t.Fatalf("the restored store gave %d messages, want 7: %v", len(held), bodies(held))
	}

	old := append(refs(before[1:]), refs(after)...)
	want := r.counts(q)
	for name, stale := range map[string]engine.StaleRule{"Fails": engine.RejectStale, "Acts": engine.AcceptStale} {
		if _, err := r.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: old, Stale: stale}); err != nil {
			t.Fatal(err)
		}
		p := engine.ChangeVisibilityParams{Queue: q.ID, Stale: stale}
		for _, ref := range old {
			p.Changes = append(p.Changes, engine.Change{Ref: ref})
		}
		outcomes, err := r.ChangeVisibility(t.Context(), p)
		if err != nil {
			t.Fatal(err)
		}
		for i, outcome := range outcomes {
			if outcome == nil && stale == engine.AcceptStale {
				t.Errorf("%s: old handle %d changed a visibility", name, i)
			}
		}
		if got := r.counts(q); got != want {
			t.Fatalf("%s: Counts after using old handles = %+v, want %+v", name, got, want)
		}
	}
	r.ack(q, held...)

	// On messages sent here since, an earlier handle acts as ever.
	r.clock.advance(time.Minute)
	if _, err := r.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "own")}); err != nil {
		t.Fatal(err)
	}
	first := r.receive(q, 1)
	r.clock.advance(time.Minute)
	r.receive(q, 1)
	outcomes, err = r.ChangeVisibility(t.Context(), engine.ChangeVisibilityParams{
		Queue:   q.ID,
		Stale:   engine.AcceptStale,
		Changes: []engine.Change{{Ref: first[0].Ref}},
	})
	if err != nil || outcomes[0] != nil || r.counts(q).Visible != 1 {
		t.Errorf("ChangeVisibility with a stale handle from after the restore = %v, %v, and Counts = %+v; want no errors and 1 visible",
			outcomes, err, r.counts(q))
	}
}

// A volume snapshot has no backup mark, so each restore of it assigns the same IDs again.
func TestHandlesDoNotMatchOtherMessagesAfterAVolumeSnapshot(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}

	snapshot := os.DirFS(f.o.Dir)
	var old []engine.Ref
	for range 3 {
		r := open(t, func(o *Options) {
			o.Dir = t.TempDir()
			if err := os.CopyFS(o.Dir, snapshot); err != nil {
				t.Fatal(err)
			}
		})
		r.send(q, 1)
		held := r.receive(q, 1)

		if _, err := r.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: old, Stale: engine.AcceptStale}); err != nil {
			t.Fatal(err)
		}
		if c := r.counts(q); c.InFlight != 1 {
			t.Fatalf("handles of %d earlier restores left %+v, want 1 in flight", len(old), c)
		}
		old = append(old, held[0].Ref)
	}
	f.open()
}

// TestRestoredStoresDoNotShareHandles restores one copy twice: the handles of one store do not work
// on the other.
func TestRestoredStoresDoNotShareHandles(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	path := f.backup()

	one := restored(t, path, f.clock)
	one.send(q, 2)
	got := one.receive(q, 2)

	f.clock.advance(time.Second)
	two := restored(t, path, f.clock)
	two.send(q, 2)
	held := two.receive(q, 2)

	if _, err := two.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: refs(got), Stale: engine.AcceptStale}); err != nil {
		t.Fatal(err)
	}
	if c := two.counts(q); c.InFlight != 2 {
		t.Errorf("Counts after using the handles of another restore = %+v, want 2 in flight", c)
	}
	two.ack(q, held...)
}

// TestRestoreIgnoresStaleWALIndex restores into a directory that has only the index of a
// WAL that is gone: no data is in that.
func TestRestoreIgnoresStaleWALIndex(t *testing.T) {
	t.Parallel()
	source := open(t)
	source.send(source.create("q"), 3)
	o := Options{Dir: t.TempDir(), Clock: source.clock}
	if err := os.WriteFile(filepath.Join(o.Dir, DataName+"-shm"), []byte("index"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := Restore(t.Context(), source.backup(), o); err != nil {
		t.Fatal(err)
	}
	if err := Check(t.Context(), o.Dir); err != nil {
		t.Errorf("Check of the restored data: %v", err)
	}
}

func TestRestoreRejectsBadSourceOrTarget(t *testing.T) {
	t.Parallel()
	source := open(t)
	source.send(source.create("q"), 3)
	good := source.backup()

	write := func(t *testing.T, dir, name string, content []byte) string {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	read := func(t *testing.T) []byte {
		t.Helper()
		b, err := os.ReadFile(good)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}

	for name, tc := range map[string]struct {
		// prepare may change the directory, and returns the file to restore.
		prepare func(t *testing.T, dir string) string
		code    engine.Code
		advice  string
	}{
		"DataThere": {func(t *testing.T, dir string) string {
			write(t, dir, DataName, nil)
			return good
		}, engine.DataUnusable, "not overwritten"},
		"WALThere": {func(t *testing.T, dir string) string {
			write(t, dir, DataName+"-wal", nil)
			return good
		}, engine.DataUnusable, "not overwritten"},
		"AllThere": {func(t *testing.T, dir string) string {
			for _, end := range []string{"", "-wal", "-journal", "-shm"} {
				write(t, dir, DataName+end, nil)
			}
			return good
		}, engine.DataUnusable, "/queues.db-wal and "},
		"NoFile": {func(_ *testing.T, dir string) string { return filepath.Join(dir, "none") }, engine.DataUnusable, "cannot be copied"},
		"Folder": {func(_ *testing.T, dir string) string { return dir }, engine.DataUnusable, "is not a file"},
		"Device": {func(*testing.T, string) string { return "/dev/zero" }, engine.DataUnusable, "is not a file"},
		"Pipe": {func(t *testing.T, dir string) string {
			path := filepath.Join(dir, "pipe")
			if err := makePipe(path); err != nil {
				t.Fatal(err)
			}
			return path
		}, engine.DataUnusable, "is not a file"},
		"Empty":      {func(t *testing.T, dir string) string { return write(t, dir, "x", nil) }, engine.DataUnusable, "empty"},
		"NoDatabase": {func(t *testing.T, dir string) string { return write(t, dir, "x", make([]byte, 10_000)) }, engine.DataUnusable, "use another backup"},
		"Truncated":  {func(t *testing.T, dir string) string { return write(t, dir, "x", read(t)[:5*pageSize]) }, engine.DataUnusable, "use another backup"},
		"WithWAL": {func(t *testing.T, dir string) string {
			write(t, dir, "x-wal", []byte("wal"))
			return write(t, dir, "x", read(t))
		}, engine.DataUnusable, "not a complete backup"},
		// These copies are intact, but their names mark them as unfinished.
		"NeverSent":     {func(t *testing.T, dir string) string { return write(t, dir, backupName, read(t)) }, engine.DataUnusable, "never finished"},
		"NeverRestored": {func(t *testing.T, dir string) string { return write(t, dir, restoreName, read(t)) }, engine.DataUnusable, "never finished"},
		"NeverPlaced": {func(t *testing.T, dir string) string {
			path := write(t, dir, ".queues-backup-1234.tmp", read(t))
			if err := CheckFile(t.Context(), path); err == nil || !strings.Contains(err.Error(), "never finished") {
				t.Errorf("CheckFile gave %v, want it refused", err)
			}
			return path
		}, engine.DataUnusable, "never finished"},
		"BrokenRules": {func(t *testing.T, dir string) string {
			path := write(t, dir, "x", read(t))
			c, err := sqlitedb.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := c.Exec("DELETE FROM messages WHERE id = 2"); err != nil {
				t.Fatal(err)
			}
			if err := c.Close(); err != nil {
				t.Fatal(err)
			}
			return path
		}, engine.DataUnusable, "counters that differ"},
		"Newer": {func(t *testing.T, dir string) string {
			path := write(t, dir, "x", read(t))
			c, err := sqlitedb.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := c.Exec("PRAGMA user_version = 99"); err != nil {
				t.Fatal(err)
			}
			if err := c.Close(); err != nil {
				t.Fatal(err)
			}
			return path
		}, engine.DataNewer, "newer version"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			from := tc.prepare(t, dir)
			before := filesIn(t, dir)

			err := Restore(t.Context(), from, Options{Dir: dir, Clock: newTestClock()})
			wantCode(t, "Restore", err, tc.code)
			if !strings.Contains(err.Error(), tc.advice) {
				t.Errorf("the error does not say %q: %v", tc.advice, err)
			}
			if after := filesIn(t, dir); !maps.Equal(after, before) {
				t.Errorf("the rejected Restore changed the files (-before +after):\n%s", cmp.Diff(before, after))
			}
		})
	}

	err := Restore(t.Context(), good, source.o)
	wantCode(t, "Restore beside a store", err, engine.DataInUse)

	t.Run("NewFolder", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		err := Restore(t.Context(), write(t, dir, "x", read(t)[:5*pageSize]), Options{Dir: filepath.Join(dir, "new", "data"), Clock: newTestClock()})
		wantCode(t, "Restore", err, engine.DataUnusable)
		if after := filesIn(t, dir); len(after) != 1 {
			t.Errorf("the rejected Restore left the files %v, want only the backup", after)
		}
	})

	t.Run("LockThere", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		write(t, dir, LockName, nil)
		err := Restore(t.Context(), filepath.Join(dir, "none"), Options{Dir: dir, Clock: newTestClock()})
		wantCode(t, "Restore", err, engine.DataUnusable)
		if !filesIn(t, dir)[LockName] {
			t.Error("the lock was removed, which was there before")
		}
	})
}

// filesIn returns the names in a directory.
func filesIn(t *testing.T, dir string) map[string]bool {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	names := make(map[string]bool)
	for _, entry := range entries {
		names[entry.Name()] = true
	}
	return names
}

func TestOnRestoreChangesRecordsAndKeepsTheExpiryGrace(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q", func(s *engine.Settings) { s.Retention = time.Hour })
	f.send(q, 3)
	path := f.backup()
	f.clock.advance(2 * time.Hour)
	o := Options{Dir: t.TempDir(), Clock: f.clock, ExpiryGrace: 10 * time.Minute}

	o.OnRestore = func(context.Context, engine.RecordStore) error { return errors.New("it failed") }
	wantCode(t, "Restore", Restore(t.Context(), path, o), engine.DataUnusable)

	var put engine.Record
	o.OnRestore = func(ctx context.Context, records engine.RecordStore) (err error) {
		put, err = records.PutRecord(ctx, engine.Record{Kind: "kind", Key: "key", Value: []byte("value")})
		return err
	}
	if err := Restore(t.Context(), path, o); err != nil {
		t.Fatal(err)
	}
	s, err := Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	counts, err := s.Counts(t.Context(), q.ID)
	if err != nil || counts.Visible != 3 {
		t.Errorf("within the grace there are %+v, %v; want 3 visible", counts, err)
	}
	next, err := s.PutRecord(t.Context(), put)
	if err != nil || next.Version <= put.Version {
		t.Errorf("the record of version %d got %d, %v; want a newer one", put.Version, next.Version, err)
	}
}

// Each restart ends in another directory, into which a backup was restored.
func TestHistoryOutlivesRestores(t *testing.T) {
	t.Parallel()
	h := harness(nil)
	var dir string
	storetest.RunLongHistory(t, storetest.Harness{
		Features: h.Features,
		Open: func(_ testing.TB, data string, clock engine.Clock, report engine.ReportFunc) engine.Store {
			if dir == "" {
				dir = data
				return h.Open(t, dir, clock, report)
			}

			original := &fixture{t: t, o: Options{Dir: dir, Clock: clock, Sync: Off}}
			original.open()
			path := original.backup()
			original.finish()

			dir = filepath.Join(t.TempDir(), "restored")
			if err := Restore(t.Context(), path, Options{Dir: dir, Clock: clock, Sync: Off}); err != nil {
				t.Fatal(err)
			}
			return h.Open(t, dir, clock, report)
		},
	})
}
