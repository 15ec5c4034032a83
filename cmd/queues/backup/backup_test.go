package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/base/system"
	"queues/engine/store/sqlite"
)

const series = "1111111122222222"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newBackup returns a copy of a new store.
func newBackup(t *testing.T) []byte {
	store := must(sqlite.Open(t.Context(), sqlite.Options{Dir: t.TempDir(), Clock: engine.NewSystemClock(), Sync: sqlite.Off}))
	defer store.Close()
	c := must(store.Backup(t.Context()))
	defer c.Close()
	return must(io.ReadAll(c))
}

// fixture is an hourly schedule that keeps two backups. It must be used in a synctest bubble.
type fixture struct {
	*Schedule
	t    *testing.T
	data []byte
	stop func()

	sourceMu sync.Mutex
	source   func() (io.Reader, error)
}

func withFixture(t *testing.T, test func(*testing.T, *fixture)) {
	t.Parallel()
	data := newBackup(t)
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, data: data, Schedule: &Schedule{Dir: t.TempDir(), Keep: 2}, stop: func() {}}
		f.setSource(f.intact)
		defer func() { f.stop() }()
		test(t, f)
	})
}

func (f *fixture) intact() (io.Reader, error) { return bytes.NewReader(f.data), nil }

func (f *fixture) setSource(source func() (io.Reader, error)) {
	f.sourceMu.Lock()
	defer f.sourceMu.Unlock()
	f.source = source
}

func (f *fixture) snapshot(context.Context) (io.ReadCloser, int64, error) {
	f.sourceMu.Lock()
	defer f.sourceMu.Unlock()
	r, err := f.source()
	if closer, ok := r.(io.ReadCloser); ok {
		return closer, int64(len(f.data)), err
	}
	return io.NopCloser(r), int64(len(f.data)), err
}

// restart starts a schedule that knows nothing of the previous one, and waits until it is idle.
func (f *fixture) restart() {
	f.stop()
	s := &Schedule{
		Dir:      f.Dir,
		DataDir:  f.DataDir,
		Series:   series,
		Interval: time.Hour,
		Keep:     f.Keep,
		Snapshot: f.snapshot,
		Log:      slog.New(slog.DiscardHandler),
	}
	f.Schedule = s
	ctx, cancel := context.WithCancel(f.t.Context())
	var running sync.WaitGroup
	running.Go(func() { s.Run(ctx) })
	f.stop = func() {
		cancel()
		running.Wait()
	}
	synctest.Wait()
}

func (f *fixture) advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// put writes a backup of the given age.
func (f *fixture) put(series string, number int, age time.Duration) string {
	path := filepath.Join(f.Dir, fmt.Sprintf("queues-%s-%06d-%s.db", series, number, time.Now().Add(-age).UTC().Format(timeLayout)))
	must(0, os.WriteFile(path, f.data, 0o600))
	return path
}

// wantBackups checks the numbers of the schedule's backups, and a part of its error, which is empty for none.
func (f *fixture) wantBackups(failure string, numbers ...int64) {
	f.t.Helper()
	var got []int64
	files, _ := List(f.Dir)
	for _, file := range files {
		if file.series == series {
			got = append(got, file.number)
		}
	}
	err := f.Status().Err
	if !slices.Equal(got, numbers) {
		f.t.Fatalf("the backups are %v, want %v (Status().Err = %v)", got, numbers, err)
	}
	if failure == "" && err != nil {
		f.t.Fatalf("Status().Err = %v, want no error", err)
	}
	if failure != "" && (err == nil || !strings.Contains(err.Error(), failure)) {
		f.t.Fatalf("Status().Err = %v, want an error that contains %q", err, failure)
	}
	if _, err := os.Stat(filepath.Join(f.Dir, workName)); err == nil {
		f.t.Fatal("the work directory still exists, want it removed after each attempt")
	}
}

func TestRestartsNeitherAddNorSkipBackups(t *testing.T) {
	withFixture(t, func(_ *testing.T, f *fixture) {
		for range 8 {
			f.restart()
			f.advance(7 * time.Minute)
			f.wantBackups("", 1)
		}

		must(0, os.MkdirAll(filepath.Join(f.Dir, workName, "left by a kill"), 0o700))
		f.restart()
		f.wantBackups("", 1)
		f.advance(4 * time.Minute)
		f.wantBackups("", 2, 1)
		f.advance(time.Hour)
		f.wantBackups("", 3, 2)
	})
}

func TestEmptyFileIsNeitherSkippedByARestoreNorKeptAsABackup(t *testing.T) {
	withFixture(t, func(t *testing.T, f *fixture) {
		f.put(series, 1, 2*time.Hour)
		empty := f.put(series, 2, 0)
		must(0, os.Truncate(empty, 0))
		if got := must(Newest(f.Dir)); got != empty {
			t.Errorf("Newest() = %s, want %s, because a restore must not silently use an older backup", got, empty)
		}
		f.restart()
		f.wantBackups("", 3, 2, 1)
	})
}

func TestWrongClockNeitherDelaysNorRemovesBackups(t *testing.T) {
	for _, age := range []time.Duration{1e5 * time.Hour, -1e5 * time.Hour} {
		t.Run(age.String(), func(t *testing.T) {
			withFixture(t, func(_ *testing.T, f *fixture) {
				f.put(series, 1, 2*age)
				f.put(series, 2, age)
				f.restart()
				f.wantBackups("", 3, 2)
				f.advance(time.Hour)
				f.wantBackups("", 4, 3)
			})
		})
	}
}

func TestFailureKeepsBackupsAndIsRetried(t *testing.T) {
	withFixture(t, func(t *testing.T, f *fixture) {
		f.Keep = 1
		f.put(series, 1, 0)
		f.put(series, 2, 0)
		f.restart()

		damaged := bytes.Clone(f.data)
		clear(damaged[len(damaged)/2:])
		for i, step := range []struct {
			after  time.Duration
			source io.Reader
			want   string
		}{
			{time.Hour, bytes.NewReader(damaged), "failed its verification"},
			{10 * time.Second, bytes.NewReader(f.data[:4096]), "EOF"},
			{20 * time.Second, iotest.ErrReader(syscall.ENOSPC), "lower --backup-keep"},
		} {
			f.setSource(func() (io.Reader, error) { return step.source, nil })
			f.advance(step.after)
			f.wantBackups(step.want, 2)
			if status := f.Status(); status.Failures != i+1 || status.Overdue {
				t.Errorf("after the failure %q, Status() = %+v, want %d failures and not overdue", step.want, status, i+1)
			}
		}

		f.setSource(f.intact)
		f.advance(40 * time.Second)
		f.wantBackups("", 3)
	})
}

func TestSingleBackupDelaysTheSchedule(t *testing.T) {
	withFixture(t, func(t *testing.T, f *fixture) {
		f.setSource(func() (io.Reader, error) { return nil, &engine.Error{Code: engine.Overloaded} })
		f.put(series, 1, 2*time.Hour-time.Minute)

		f.restart()
		f.advance(2 * time.Minute)
		f.wantBackups("", 1)
		if !f.Status().Overdue {
			t.Error("Status().Overdue = false after two intervals without a backup, want true")
		}

		f.setSource(f.intact)
		f.advance(firstRetry)
		f.wantBackups("", 2, 1)
		if f.Status().Overdue {
			t.Error("Status().Overdue = true after a new backup, want false")
		}
	})
}

func TestStalledBackupReleasesItsSnapshot(t *testing.T) {
	withFixture(t, func(_ *testing.T, f *fixture) {
		stalled, _ := io.Pipe()
		f.setSource(func() (io.Reader, error) { return stalled, nil })
		f.restart()
		f.advance(maxStall)
		f.wantBackups("closed pipe")
	})
}

func TestMissingOrLockedDirectory(t *testing.T) {
	withFixture(t, func(_ *testing.T, f *fixture) {
		f.Dir = filepath.Join(f.Dir, "unmounted")
		f.restart()
		f.wantBackups("is mounted")

		must(0, os.Mkdir(f.Dir, 0o700))
		lock := must(os.Create(filepath.Join(f.Dir, lockName)))
		must(0, system.TryLock(lock))
		f.advance(firstRetry)
		f.wantBackups("another process")

		must(0, errors.Join(system.Unlock(lock), lock.Close()))
		f.advance(2 * firstRetry)
		f.wantBackups("", 1)
	})
}

func TestRetentionIgnoresOtherFiles(t *testing.T) {
	withFixture(t, func(t *testing.T, f *fixture) {
		f.Keep = 1
		old := f.put(series, 2, 2*time.Hour)
		link := strings.Replace(old, "-000002-", "-000001-", 1)
		others := []string{old + ".gz", filepath.Join(f.Dir, "queues-20200101T000000.000Z.db"), filepath.Join(f.Dir, "keep-"+filepath.Base(old))}
		for _, path := range others {
			must(0, os.WriteFile(path, []byte("x"), 0o600))
		}
		must(0, os.Symlink(others[0], link))
		others = append(others, link, f.put(series[:8], 3, 0), f.put(series[:8]+"33333333", 4, 0))

		f.restart()
		f.wantBackups("", 5)
		for _, path := range others {
			if _, err := os.Lstat(path); err != nil {
				t.Errorf("Lstat returned %v, want retention to keep a file outside its series", err)
			}
		}
	})
}

func TestSecondWriterOfTheSeriesStopsRetention(t *testing.T) {
	withFixture(t, func(_ *testing.T, f *fixture) {
		f.restart()
		f.advance(time.Minute)
		f.put(series, 2, 0)
		f.advance(time.Hour)
		f.wantBackups("another server", 3, 2, 1)
		f.advance(time.Hour)
		f.wantBackups("", 4, 3)
	})
}

func TestNewest(t *testing.T) {
	t.Parallel()
	const (
		current  = "queues-1111111122222222-000002-20260103T000000Z.db"
		setBack  = "queues-1111111122222222-000003-19700101T000000Z.db"
		restored = "queues-1111111133333333-000003-20260104T000000Z.db"
	)
	for _, c := range []struct {
		files []string
		want  string
	}{
		{[]string{"today.db"}, "no scheduled backups"},
		{[]string{current}, current},
		{[]string{current, setBack}, setBack},
		{[]string{current, restored}, "several data directories"},
	} {
		dir := t.TempDir()
		for _, name := range c.files {
			must(0, os.WriteFile(filepath.Join(dir, name), []byte("x"), 0o600))
		}
		path, err := Newest(dir)
		if filepath.Base(path) != c.want && (err == nil || strings.HasSuffix(c.want, ".db") || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("Newest() among %q = %q, %v; want %s", c.files, path, err, c.want)
		}
	}
}
