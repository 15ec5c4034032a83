//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"queues/integration/internal/harness"
	"queues/integration/torture/contents"
	"queues/integration/torture/history"
	"queues/integration/torture/load"
)

// ballastCount is the number of large messages that make a backup slow enough to interrupt.
const ballastCount = 300

// abortTime is how long the server may take to give up the copy of a client that has gone.
// It rejects other backups meanwhile.
const abortTime = 10 * time.Second

// backupTrial takes backups of a server under load, and kills the server or the backup client.
type backupTrial struct {
	*torture
	dir     string
	data    string
	copies  string
	ballast int
	load    *load.Load
	server  *server
	usual   time.Duration
	// abandoned is when a client was last cut off.
	abandoned time.Time
	// made counts completed backups, and ended counts interrupted backups by the process that was killed.
	made  int
	ended map[string]int
}

// backups runs the "backup" part.
func backups(ctx context.Context, t *torture) (err error) {
	count := ballastCount
	if t.keys != "" {
		count /= 10 // the large bodies do the rest
	}
	c, err := newBackupTrial(t, count)
	if err != nil {
		return err
	}

	if err := c.start(); err != nil {
		return err
	}
	defer func() { c.server.Kill() }()
	if err := errors.Join(c.load.Create(ctx), fillBallast(ctx, c.load.Client, c.ballast)); err != nil {
		return err
	}

	working, stop := context.WithCancel(ctx)
	defer c.load.Wait()
	defer stop()
	c.load.Start(working)
	if err := c.load.AwaitHuge(ctx); err != nil {
		return err
	}

	for n := 0; n < c.Copies && ctx.Err() == nil && !t.hasViolations(); n++ {
		c.load.Resume()
		if err := c.once(ctx, n); err != nil {
			return err
		}
	}

	stop()
	c.load.Wait()
	if !t.hasViolations() {
		c.checkOriginal(ctx)
	}

	t.reportf("backup: %d backups were completed and restored, typically in %v; interrupted: %v; %d calls, %d events",
		c.made, c.usual.Round(time.Millisecond), c.ended, c.load.Client.Calls(), c.load.History.Len())
	if t.hasViolations() {
		return saveHistory(c.load.History, c.dir)
	}

	if ctx.Err() != nil || t.keys != "" {
		return ctx.Err()
	}
	return cutBackups(ctx, t)
}

// newBackupTrial makes the directories of a backupTrial.
func newBackupTrial(t *torture, ballast int) (*backupTrial, error) {
	c := &backupTrial{
		torture: t,
		dir:     filepath.Join(t.dir, "backup"),
		ballast: ballast,
		load:    t.newLoad(),
		ended:   make(map[string]int),
	}
	c.data = filepath.Join(c.dir, "data")
	c.copies = filepath.Join(c.dir, "copies")
	return c, os.MkdirAll(c.copies, 0o700)
}

// start starts the server, with its admin port.
func (t *backupTrial) start() (err error) {
	if t.server, err = t.startServer(t.data, nil, "--admin=127.0.0.1:0"); err != nil {
		return err
	}
	if err := t.server.Await(); err != nil {
		return err
	}
	t.load.Client.Use(t.server.URL())
	return t.checkNoTempFiles()
}

// checkNoTempFiles reports a violation if temporary backup files have survived a restart.
func (t *backupTrial) checkNoTempFiles() error {
	found, err := filepath.Glob(filepath.Join(t.data, "backup.tmp*"))
	if err != nil {
		return err
	}
	if len(found) > 0 {
		t.violated("backup: files remain after a restart: %v", found)
	}
	return nil
}

// once runs backup number n, may kill the server or the client during it, and checks the result.
func (t *backupTrial) once(ctx context.Context, n int) error {
	admin := t.server.Addresses().Admin
	time.Sleep(time.Duration(t.random.Int64N(int64(400 * time.Millisecond)))) // let the clients make progress

	file := filepath.Join(t.copies, fmt.Sprintf("%d.db", n))
	var said bytes.Buffer
	client := exec.CommandContext(ctx, t.torture.server, "backup", "create", "--server="+admin, file)
	client.Env = harness.Environ()
	client.Stdout = &said
	client.Stderr = &said
	client.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}

	before := t.load.History.Now()
	begun := time.Now()
	if err := client.Start(); err != nil {
		return err
	}

	victim := []string{"nobody", "nobody", "server", "client", "client with SIGTERM"}[t.random.IntN(5)]
	if t.usual == 0 {
		victim = "nobody" // to see how long it takes
	}
	if victim != "nobody" {
		time.Sleep(time.Duration(t.random.Int64N(int64(t.usual) * 5 / 4)))
	}

	var err error
	switch victim {
	case "server":
		t.server.Kill()
	case "client":
		err = client.Process.Kill()
	case "client with SIGTERM":
		err = client.Process.Signal(syscall.SIGTERM)
	}
	if err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}

	failure := client.Wait()
	after := t.load.History.Now()
	stillAborting := strings.Contains(said.String(), "Another backup is in progress") && begun.Sub(t.abandoned) < abortTime
	if victim == "nobody" && stillAborting {
		return t.once(ctx, n)
	}

	if victim == "nobody" {
		t.usual = max(t.usual/2, time.Since(begun))
	} else {
		t.abandoned = time.Now()
	}
	if victim == "server" {
		t.load.Pause()
		t.load.WaitIdle()
	}

	if err := t.scan(t.copies); err != nil { // finished or not
		t.violated("backup: %v", err)
	}

	_, there := os.Stat(file)
	switch {
	case there == nil && (failure == nil || victim != "nobody"): // the client may be killed after it has installed the file
		err = t.checkBackup(ctx, file, before, after)
	case !errors.Is(there, fs.ErrNotExist):
		err = there
	case failure == nil || victim == "nobody":
		t.violated("backup: %d (killed: %s) made no copy: %v: %s", n, victim, failure, said.String())
	default:
		t.ended[victim]++
	}

	return errors.Join(err, t.cleanUp(victim))
}

// cleanUp checks for and removes the client's temporary files, and restarts the server if it was killed.
func (t *backupTrial) cleanUp(victim string) error {
	left, err := filepath.Glob(filepath.Join(t.copies, ".queues-backup-*"))
	if err != nil {
		return err
	}
	if len(left) > 0 && victim != "client" { // SIGKILL prevents cleanup
		t.violated("backup: %s was ended, and the client left %v", victim, left)
	}

	for _, file := range left {
		err = errors.Join(err, os.Remove(file))
	}

	if victim == "server" {
		return errors.Join(err, t.start())
	}
	return err
}

// checkBackup restores a completed backup and checks that it matches the store's state at some time between
// before and after.
func (t *backupTrial) checkBackup(ctx context.Context, file string, before, after time.Duration) error {
	data := filepath.Join(t.dir, "restored")
	if err := os.RemoveAll(data); err != nil {
		return err
	}

	for _, args := range [][]string{{"backup", "verify", file}, {"backup", "restore", file, "--data=" + data}, {"backup", "verify", data}} {
		cmd := exec.CommandContext(ctx, t.torture.server, args...)
		cmd.Env = harness.Environ()
		if out, err := cmd.CombinedOutput(); err != nil {
			t.violated("backup: queues %v: %v: %s", args, err, out)
			return nil
		}
	}

	found, err := t.contentsOf(ctx, data)
	if err != nil {
		t.violated("backup: %s restored: %v", file, err)
		return nil
	}
	t.checkBallast(file, found)

	// The copy may include calls that are still in progress and not yet in the
	// history.
	t.load.Pause()
	t.load.WaitIdle()
	h := t.load.History.Until(before, after)
	h.AddState(history.State{At: after, Contents: found.Messages})
	for _, v := range h.Check() {
		t.violated("backup: %s: %v", file, v)
	}
	if t.hasViolations() {
		return nil // the copy is the evidence
	}

	t.made++
	return os.Remove(file)
}

// checkBallast removes the ballast queue from found, and reports a violation if it is incomplete.
func (t *backupTrial) checkBallast(where string, found contents.Found) {
	if text := takeBallast(found, t.ballast); text != "" {
		t.violated("backup: %s %s", where, text)
	}
}

// checkOriginal stops the server and checks its data against the full history.
func (t *backupTrial) checkOriginal(ctx context.Context) {
	fail := func(err error) { t.violated("backup: the original: %v", err) }

	state, err := idleState(ctx, t.load)
	if err != nil {
		fail(err)
		return
	}
	if err := t.server.Stop(); err != nil {
		fail(err)
		return
	}

	dir := filepath.Join(t.dir, "copy")
	if err := contents.Copy(t.data, dir); err != nil {
		fail(err)
		return
	}
	found, err := t.contentsOf(ctx, dir)
	if err != nil {
		fail(err)
		return
	}

	t.checkBallast("the original", found)
	state.Contents = found.Messages
	t.load.History.AddState(*state)
	for _, v := range t.load.History.Check() {
		t.violated("backup: the original: %v", v)
	}
	for _, text := range t.load.Failed() {
		t.violated("backup: %s", text)
	}
}
