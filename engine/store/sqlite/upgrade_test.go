package sqlite

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const keptName = DataName + ".schema-9"

var upgradePoints = []string{"measure", "check_old", "checkpoint", "copy", "check_new", "sync", "replace", "rename"}

// makeKilled makes the folder of an old server that was killed. Only its WAL says that the
// message of the queue "purged" is "logged".
func makeKilled(t *testing.T) *fixture {
	t.Helper()
	f := makeOld(t, 9)
	c, err := sqlitedb.Open(f.dataFile(), "synchronous = OFF")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.Exec(`UPDATE messages SET body = 'logged' WHERE body = 'after'`); err != nil {
		t.Fatal(err)
	}
	f.o.Dir, _ = copyFolder(t, f.o.Dir)
	overwrite(t, filepath.Join(f.o.Dir, LockName), 0, []byte("1         \nsynced\nopen\n"))
	return f
}

// failAt returns a fault that calls fail at one step of an upgrade.
func failAt(step string, fail func() error) func(string) error {
	return func(point string) error {
		if point == "upgrade:"+step {
			return fail()
		}
		return nil
	}
}

// wantOldData checks that a file is still what makeKilled made of it.
func wantOldData(t *testing.T, path string) {
	t.Helper()
	c, err := sqlitedb.OpenAs(sqlitedb.ToRead, path)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	version, err := c.Int(`SELECT user_version FROM pragma_user_version, messages WHERE body = 'logged'`)
	if err != nil || version != 9 {
		t.Errorf("%s has the last commit in schema %d, %v, want 9", path, version, err)
	}
}

// wantUpgrade opens a folder of makeKilled, and checks the result.
func (f *fixture) wantUpgrade() {
	f.t.Helper()
	f.o.Fault = nil
	f.start()
	f.expect(f.find("purged"), 1, 0, "logged")
	f.wantNoLeftovers()
}

func (f *fixture) wantNoLeftovers() {
	f.t.Helper()
	if left, _ := filepath.Glob(filepath.Join(f.o.Dir, "*.tmp*")); len(left) > 0 {
		f.t.Errorf("these files are left: %v", left)
	}
}

func TestUpgradeKeepsTheOldFileUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	f := makeOld(t, 9)
	var log bytes.Buffer
	f.o.Log = slog.New(slog.NewTextHandler(&log, nil))
	f.start()
	f.reopen()
	kept := filepath.Join(filepath.Dir(f.path()), keptName)
	if !bytes.Equal(readFile(t, kept), readFile(t, schemaFile(9))) {
		t.Error("the old file has changed")
	}
	if got := f.Status().OldDataFile; got != kept {
		t.Errorf("the status names %q, want %q", got, kept)
	}
	if err := os.Remove(kept); err != nil {
		t.Fatal(err)
	}
	if got := f.Status().OldDataFile; got != "" {
		t.Errorf("the status names %q, which is gone", got)
	}
	f.reopen()
	if got := strings.Count(log.String(), kept); got != 2 {
		t.Errorf("%d of 3 starts named the old file, want 2:\n%s", got, &log)
	}
}

func TestUpgradeFailsAtEachStep(t *testing.T) {
	t.Parallel()
	for _, step := range upgradePoints {
		t.Run(step, func(t *testing.T) {
			t.Parallel()
			f := makeKilled(t)
			for failure, want := range map[error]string{syscall.EIO: "could not be upgraded", syscall.ENOSPC: "the disk became full"} {
				f.o.Fault = failAt(step, func() error { return failure })
				_, err := Open(t.Context(), f.o)
				if engine.ErrorCode(err) != engine.DataUnusable || !strings.Contains(err.Error(), want) {
					t.Fatalf("got %v, want %q", err, want)
				}
				f.wantNoLeftovers()
				_, copied := copyFolder(t, f.o.Dir) // reading would make a WAL
				wantOldData(t, copied)
			}
			f.wantUpgrade()
			wantOldData(t, filepath.Join(f.o.Dir, keptName))
		})
	}
}

func TestUpgradeIsKilledAtEachStep(t *testing.T) {
	t.Parallel()
	f := makeKilled(t)
	var left []string
	f.o.Fault = func(point string) error {
		if strings.HasPrefix(point, "upgrade:") {
			dir, _ := copyFolder(t, f.o.Dir)
			left = append(left, dir)
		}
		return nil
	}
	f.start()
	if len(left) < len(upgradePoints) {
		t.Fatalf("the upgrade had %d steps, want %d", len(left), len(upgradePoints))
	}
	for _, dir := range left {
		if err := Check(t.Context(), dir); err != nil {
			t.Errorf("Check: %v", err)
		}
		next := &fixture{t: t, clock: f.clock, o: Options{Dir: dir, Clock: f.clock, Sync: Off}}
		next.wantUpgrade()
	}
}

func TestUpgradeStopsWithItsContext(t *testing.T) {
	t.Parallel()
	f := makeKilled(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	f.o.Fault = failAt("check_new", func() error {
		cancel()
		return nil
	})
	if _, err := Open(ctx, f.o); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want the context's error", err)
	}
	f.wantNoLeftovers()
	f.wantUpgrade()
}

func TestUpgradeLogsItsProgress(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := makeOld(t, 1)
		var log bytes.Buffer
		f.o.Log = slog.New(slog.NewTextHandler(&log, nil))
		f.o.Fault = failAt("check_new", func() error {
			time.Sleep(11 * time.Second)
			return nil
		})
		f.open()
		f.finish()
		if got := strings.Count(log.String(), "step=check_new copied=9 messages=9"); got != 2 {
			t.Errorf("%d reports in 11 seconds, want 2:\n%s", got, &log)
		}
	})
}

func TestUpgradeRefuses(t *testing.T) {
	t.Parallel()
	purged := ` WHERE epoch = ` + oldQueue("purged", "epoch")
	for title, test := range map[string]struct{ change, want string }{
		"LostMessage": {`DELETE FROM messages WHERE body = 'after'`, "queue purged: counters that differ"},
		"LostState":   {`DELETE FROM queue_state` + purged, "without a state"},
		"LostQueue":   {`DELETE FROM queues WHERE name = 'purged'`, "without a queue"},
		"LostTable":   {`DROP TABLE records`, "no such table"},
		"BadMessage":  {`UPDATE messages SET meta = x'ff' WHERE body = 'after'`, "queue purged: message"},
		"Advice":      {`UPDATE messages SET meta = x'ff'`, "drain and purge this queue"},
		"BadIndex": {
			`PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, '(source)', '(rate)') WHERE name = 'moves_source'`,
			"missing from index",
		},
		"LostChunk": {`DELETE FROM pieces`, "queue sealed: a message without its whole body"},
		"BadChunk":  {`UPDATE pieces SET number = number + 1000`, "queue sealed: a message without its whole body"},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			f := makeOld(t, 9)
			execOn(t, f.o.Dir, test.change)
			before := readFile(t, f.dataFile())
			if err := Check(t.Context(), f.o.Dir); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("Check: got %v, want %q", err, test.want)
			}
			if _, err := Open(t.Context(), f.o); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("Open: got %v, want %q", err, test.want)
			}
			if !bytes.Equal(readFile(t, f.dataFile()), before) {
				t.Error("the old file has changed")
			}
			f.wantNoLeftovers()

			restored := Options{Dir: filepath.Join(t.TempDir(), "restored"), Clock: f.clock}
			if err := Restore(t.Context(), f.dataFile(), restored); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("Restore: got %v, want %q", err, test.want)
			}
			if _, err := os.Stat(restored.Dir); err == nil {
				t.Error("the restore left its folder")
			}
		})
	}
}

func TestUpgradeLooksForRoomFirst(t *testing.T) {
	t.Parallel()
	f := makeOld(t, 9)
	execOn(t, f.o.Dir, `UPDATE queue_state SET fresh = 1 << 50 WHERE epoch = `+oldQueue("purged", "epoch"))
	f.o.Fault = failAt("check_old", func() error { return errors.New("the upgrade went on") })
	if _, err := Open(t.Context(), f.o); err == nil || !strings.Contains(err.Error(), "needs about 137438953505 MiB free") {
		t.Errorf("got %v, want to hear how much room it needs", err)
	}
}

func TestUpgradeWithoutHardLinks(t *testing.T) {
	t.Parallel()
	f := makeKilled(t)
	f.o.Fault = failAt("link", func() error { return syscall.EPERM })
	f.start()
	f.expect(f.find("purged"), 1, 0, "logged")
	f.wantNoLeftovers()
	wantOldData(t, filepath.Join(f.o.Dir, keptName))
}

func TestUpgradeOverwritesNoKeptFile(t *testing.T) {
	t.Parallel()
	f := makeKilled(t)
	earlier := filepath.Join(f.o.Dir, keptName)
	overwrite(t, earlier, 0, []byte("earlier"))
	// An attempt that was killed before its rename has left this one.
	if err := os.Link(f.dataFile(), earlier+".2"); err != nil {
		t.Fatal(err)
	}
	f.wantUpgrade()
	if kept, _ := filepath.Glob(earlier + "*"); len(kept) != 2 || string(readFile(t, earlier)) != "earlier" {
		t.Errorf("the kept files are %v, want the two that were there", kept)
	}
	wantOldData(t, earlier+".2")
}

func TestUpgradeFollowsALink(t *testing.T) {
	t.Parallel()
	f := makeKilled(t)
	target := f.dataFile()
	overwrite(t, filepath.Join(f.o.Dir, "upgrade.tmp"), 0, []byte("left over"))
	f.o.Dir = t.TempDir()
	if err := os.Symlink(target, f.dataFile()); err != nil {
		t.Fatal(err)
	}
	f.wantUpgrade()
	if got, err := os.Readlink(f.dataFile()); err != nil || got != target {
		t.Errorf("the link points to %q, %v, want %q", got, err, target)
	}
	wantOldData(t, target+".schema-9")
}

// The WAL of a program that has opened the old file would be applied to the new one.
func TestUpgradeNoticesAnotherProgram(t *testing.T) {
	t.Parallel()
	f := makeOld(t, 9)
	f.o.Fault = failAt("rename", func() error { return os.WriteFile(f.dataFile()+"-wal", nil, 0o600) })
	if _, err := Open(t.Context(), f.o); err == nil || !strings.Contains(err.Error(), "another program") {
		t.Errorf("got %v, want to hear of another program", err)
	}
}

func TestRestoreUpgradesAnOldBackup(t *testing.T) {
	t.Parallel()
	f := &fixture{t: t, clock: newTestClock()}
	f.o = Options{Dir: t.TempDir(), Clock: f.clock, Sync: Off}
	f.o.OnRestore = func(ctx context.Context, records engine.RecordStore) error {
		_, err := records.PutRecord(ctx, engine.Record{Kind: "kind", Key: "key", Value: []byte("restored")})
		return err
	}
	if err := Restore(t.Context(), schemaFile(5), f.o); err != nil {
		t.Fatal(err)
	}
	f.wantNoLeftovers()
	f.start()
	if r, err := f.Record(t.Context(), "kind", "key"); err != nil || string(r.Value) != "restored" {
		t.Errorf("got the record %+v, %v", r, err)
	}
	q := f.find("purged")
	f.expect(q, 10, 0, "after")
	if got := f.sendAll(q, engine.Message{})[0].Sequence; got < 1<<50 {
		t.Errorf("the next sequence number is %d: the store has not skipped ahead", got)
	}
	if got := f.Status().OldDataFile; got != "" {
		t.Errorf("the restore kept %s", got)
	}
}
