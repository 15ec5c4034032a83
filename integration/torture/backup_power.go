//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"queues/integration/internal/harness"
	"queues/integration/torture/contents"
	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/powercut"
)

const (
	// cutBallast is the number of large messages in a recorded copy.
	cutBallast = 20
	// copyName is the file that a recorded backup makes, temporaryCopy the one
	// that its server makes in the data directory.
	copyName      = "copy.db"
	temporaryCopy = "backup.tmp"
)

// recordedBackup is one backup whose client was recorded.
type recordedBackup struct {
	// dir is the client's output directory, and log is the recording of its system calls.
	dir string
	log string
	// data is the backup's content, or nil if the backup failed.
	data []byte
	// before and after are the backup's start and end times. from and to are the lengths of the server's
	// recording at those times.
	before time.Duration
	after  time.Duration
	from   int64
	to     int64
}

// backupPowerTrial simulates power loss on a server and its backup clients.
type backupPowerTrial struct {
	*recording
	recorded []recordedBackup
	// images counts states of the directories of copies, by what was there.
	images map[string]int
}

// cutBackups simulates power loss during backups. It checks the server's data and temporary file, and that
// every acknowledged backup is complete on the client.
func cutBackups(ctx context.Context, t *torture) error {
	library, err := powercut.Build(ctx, t.dir)
	if err != nil {
		return err
	}
	r, err := newRecording(t, "backup-power", library)
	if err != nil {
		return err
	}
	defer func() { _ = r.faults.Close() }() // the program is about to end

	r.name = "backup: power loss"
	r.sync = "full"
	r.args = []string{"--admin=127.0.0.1:0"}
	r.ballast = cutBallast
	c := &backupPowerTrial{recording: r, images: make(map[string]int)}
	r.unfinished = c.checkUnfinished

	if err := c.recordBackups(ctx); err != nil {
		return err
	}

	random := rand.New(rand.NewPCG(r.Seed, uint64(len(r.name))))
	for i := range c.recorded {
		records, err := powercut.Read(c.recorded[i].log)
		if err != nil {
			return err
		}
		if err := c.cutClient(ctx, random, &c.recorded[i], records); err != nil {
			return err
		}
		if t.hasViolations() {
			return nil
		}
	}

	records, err := powercut.Read(r.log)
	if err != nil {
		return err
	}
	cuts := r.Cuts / 2
	if r.Short {
		cuts = r.Cuts / 4
	}
	at, kinds := c.choose(random, records, cuts)
	if err := r.cutAll(ctx, random, records, at, kinds); err != nil {
		return err
	}

	var words []string
	for what, n := range c.images {
		words = append(words, fmt.Sprintf("%d %s", n, what))
	}
	slices.Sort(words)
	r.reportf("%s: %d backups; the disk images contained: %s", r.name, len(c.recorded), strings.Join(words, ", "))
	return ctx.Err()
}

// recordBackups takes backups under load, and records the system calls of the server and the backup clients.
func (t *backupPowerTrial) recordBackups(ctx context.Context) error {
	if err := t.start(); err != nil {
		return err
	}
	defer func() { t.server.Kill() }()

	if err := errors.Join(load.Create(ctx, t.load.Client), fillBallast(ctx, t.load.Client, t.ballast)); err != nil {
		return err
	}

	t.ready = t.length()
	t.load.Mark = t.mark
	working, stop := context.WithCancel(ctx)
	defer t.load.Wait()
	defer stop()
	t.load.Start(working)

	copies := 16
	if t.Short {
		copies = 4
	}
	for n := range copies {
		if ctx.Err() != nil {
			return ctx.Err()
		}

		t.load.Resume()
		time.Sleep(time.Duration(t.random.Int64N(int64(200 * time.Millisecond))))
		if err := t.recordBackup(ctx, n, n == copies/2); err != nil {
			return err
		}
	}

	t.load.Pause()
	t.load.WaitIdle()
	return nil
}

// recordBackup records one backup. If kill is true, it kills and restarts the server during the backup.
func (t *backupPowerTrial) recordBackup(ctx context.Context, n int, kill bool) error {
	one := recordedBackup{dir: filepath.Join(t.dir, "copy-"+strconv.Itoa(n)), log: filepath.Join(t.dir, fmt.Sprintf("copy-%d.log", n))}
	if err := os.Mkdir(one.dir, 0o700); err != nil {
		return err
	}

	file := filepath.Join(one.dir, copyName)
	admin := t.server.Addresses().Admin
	client := exec.CommandContext(ctx, t.torture.server, "backup", "create", "--server="+admin, file)
	var said bytes.Buffer
	client.Stdout = &said
	client.Stderr = &said
	client.Env = append(harness.Environ(),
		"LD_PRELOAD="+t.library, "TORTURE_DATA="+one.dir, "TORTURE_LOG="+one.log, "TORTURE_FAULTS="+filepath.Join(t.dir, "faults"))

	if n%4 == 1 { // as on a file system without links
		if err := t.faults.Arm(powercut.Fault{Kind: powercut.Link, Error: syscall.EPERM, Times: powercut.Always}); err != nil {
			return err
		}
		defer t.faults.Disarm()
	}

	client.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	one.before = t.load.History.Now()
	one.from = t.length()
	if err := client.Start(); err != nil {
		return err
	}

	if kill {
		for deadline := time.Now().Add(5 * time.Second); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
			if _, err := os.Stat(filepath.Join(t.data, temporaryCopy)); err == nil {
				break
			}
		}
		t.server.Kill()
	}

	failure := client.Wait()
	one.after = t.load.History.Now()
	one.to = t.length()

	if kill {
		t.load.Pause()
		t.load.WaitIdle()
		if err := t.start(); err != nil {
			return err
		}
	}

	var err error
	one.data, err = os.ReadFile(file)
	switch {
	case failure == nil && err != nil:
		return err
	case failure != nil && !errors.Is(err, fs.ErrNotExist):
		t.violated("%s: a backup failed but its file exists: %v: %s", t.name, failure, said.String())
	case failure != nil && !kill:
		t.violated("%s: a backup failed: %v: %s", t.name, failure, said.String())
	}

	t.recorded = append(t.recorded, one)
	return nil
}

// choose returns the sorted indexes of the records after which to simulate power loss, and a summary for
// the report. It favors records during and near the end of backups.
func (t *backupPowerTrial) choose(random *rand.Rand, records []powercut.Record, cuts int) (at []int, kinds string) {
	var during, late []int
	temporary := make(map[uint64]bool)
	for i := range records {
		r := &records[i]
		if r.Kind == powercut.Create {
			temporary[r.File] = r.Path == temporaryCopy
		}
		if slices.ContainsFunc(t.recorded, func(one recordedBackup) bool { return one.from < r.End && r.End <= one.to }) {
			during = append(during, i)
		}
		if r.Kind == powercut.Unlink && r.Path == temporaryCopy {
			late = append(late, i-1) // until here it has its name
			for j := i - 1; j > max(0, i-10); j-- {
				if temporary[records[j].File] {
					late = append(late, j)
				}
			}
		}
	}

	middle := 0
	end := 0
	for range cuts {
		n := random.IntN(10)
		switch {
		case n < 5 && len(during) > 0:
			at = append(at, during[random.IntN(len(during))])
			middle++
		case n < 8 && len(late) > 0:
			at = append(at, late[random.IntN(len(late))])
			end++
		default:
			at = append(at, random.IntN(len(records)))
		}
	}

	slices.Sort(at)
	return at, fmt.Sprintf("%d during a backup, %d near the end of a backup", middle, end)
}

// checkUnfinished checks that the server's temporary backup file in the image at dir is either complete or
// rejected by restore. length is the size of the recording at the power loss.
func (t *backupPowerTrial) checkUnfinished(ctx context.Context, length int64, dir string) error {
	file := filepath.Join(dir, temporaryCopy)
	if _, err := os.Stat(file); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		return err
	}

	restored := filepath.Join(t.dir, "restored")
	if t.isRejected(ctx, file, restored) {
		t.images["rejected backups in the data directory"]++
		return nil
	}

	t.images["complete backups in the data directory"]++
	found, err := contents.Of(ctx, restored)
	if err != nil {
		return fmt.Errorf("%s was accepted as complete: %w", file, err)
	}
	if text := takeBallast(found, t.ballast); text != "" {
		return fmt.Errorf("%s was accepted as complete but %s", file, text)
	}

	// It may be an earlier copy: an unlink is not durable at once.
	var all []history.Violation
	for _, one := range t.recorded {
		if one.from <= length {
			h := t.load.History.Until(one.before, one.after)
			h.AddState(history.State{At: one.after, Contents: found.Messages})
			if all = h.Check(); len(all) == 0 {
				return nil
			}
		}
	}
	return fmt.Errorf("%s was accepted as complete: %v", file, all)
}

// isRejected reports whether "queues backup verify" or "queues backup restore" rejects file. It reports a
// violation if they disagree.
func (t *backupPowerTrial) isRejected(ctx context.Context, file, restored string) bool {
	_ = os.RemoveAll(restored) // what cannot be removed lets the restore fail, which shows
	var failures []error
	for _, args := range [][]string{{"backup", "verify", file}, {"backup", "restore", file, "--data=" + restored}} {
		cmd := exec.CommandContext(ctx, t.torture.server, args...)
		cmd.Env = harness.Environ()
		if out, err := cmd.CombinedOutput(); err != nil {
			failures = append(failures, fmt.Errorf("%v: %w: %s", args, err, out))
		}
	}

	if len(failures) == 1 && ctx.Err() == nil {
		t.violated("%s: only one of verify and restore rejects %s: %v", t.name, file, failures)
	}
	return len(failures) > 0
}
