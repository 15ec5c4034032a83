//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"queues/cmd/queues/bench"
	"queues/integration/internal/harness"
	"queues/integration/torture/load"
)

// replicaLag is how long Litestream gets to catch up. It syncs once a second.
const replicaLag = 5 * time.Second

// replicated is a server with Litestream beside it.
type replicated struct {
	*backupTrial
	litestream *harness.Process
}

// litestream runs the program of that name beside a server under load. The server must
// keep its promises whichever of them is killed. The replica's state is only reported.
func litestream(ctx context.Context, t *torture) error {
	version, err := exec.CommandContext(ctx, "litestream", "version").Output()
	if err != nil {
		return fmt.Errorf("install Litestream: %w", err)
	}
	t.say("litestream: %s", strings.TrimSpace(string(version)))
	for _, trial := range []func(*replicated, context.Context) error{(*replicated).measure, (*replicated).disturb} {
		c, err := newBackupTrial(t, ballastCount)
		if err != nil {
			return err
		}
		if err := c.start(); err != nil {
			return err
		}
		r := &replicated{backupTrial: c}
		err = trial(r, ctx)
		r.server.Kill()
		if r.litestream != nil {
			r.litestream.Kill()
		}
		if err != nil || t.broken() {
			return err
		}
		if err := os.RemoveAll(c.dir); err != nil {
			return err
		}
	}
	return nil
}

func (r *replicated) replica() string { return "file://" + filepath.Join(r.dir, "replica") }

// replicate starts Litestream with its default settings.
func (r *replicated) replicate() error {
	args := []string{"litestream", "replicate", filepath.Join(r.data, "queues.db"), r.replica()}
	r.litestream = &harness.Process{Args: args, OnLine: keepBeginning()}
	return r.litestream.Start()
}

// measure saturates the server alone, beside Litestream, and beside one that hangs.
func (r *replicated) measure(ctx context.Context) error {
	if err := errors.Join(r.saturate(ctx, "alone"), r.replicate()); err != nil {
		return err
	}
	if err := r.saturate(ctx, "beside it"); err != nil {
		return err
	}
	time.Sleep(replicaLag)
	return errors.Join(r.litestream.Signal(syscall.SIGSTOP), r.saturate(ctx, "while it hangs"))
}

func (r *replicated) saturate(ctx context.Context, name string) error {
	var out []byte
	done := make(chan error, 1)
	go func() {
		var err error
		out, err = exec.CommandContext(ctx, r.torture.server, "bench", "--json", "--duration=15s", "--endpoint="+r.server.URL()).Output()
		done <- err
	}()
	var wal int64
	for ; len(done) == 0; time.Sleep(20 * time.Millisecond) {
		if info, err := os.Stat(filepath.Join(r.data, "queues.db-wal")); err == nil {
			wal = max(wal, info.Size())
		}
	}
	failure := <-done
	var result bench.Result
	if err := json.Unmarshal(out, &result); err != nil {
		return errors.Join(failure, err)
	}
	var longest float64
	for _, l := range result.Latencies {
		longest = max(longest, l.Max)
	}
	r.say("litestream: %s: %.0f messages/s, longest request %.0f ms, largest WAL %d MiB, failures %v",
		name, result.MessageRate, longest/1000, wal>>20, result.FailureCounts)
	return nil
}

// disturb ends one program or the other under load, and restores the replica each time.
func (r *replicated) disturb(ctx context.Context) error {
	if err := errors.Join(load.Create(ctx, r.load.Client), fillBallast(ctx, r.load.Client, r.ballast), r.replicate()); err != nil {
		return err
	}
	working, stop := context.WithCancel(ctx)
	defer r.load.Wait()
	defer stop()
	r.load.Start(working)
	events := []string{"nothing", "kill litestream", "kill the server", "stop the server"}
	for n := 0; n < 3*len(events) && !r.broken(); n++ {
		if err := cmp.Or(ctx.Err(), r.round(ctx, events[n%len(events)])); err != nil {
			return err
		}
	}
	stop()
	r.load.Wait()
	r.litestream.Kill()
	if err := os.RemoveAll(filepath.Join(r.data, ".queues.db-litestream")); err != nil {
		return err
	}
	r.end(ctx)
	r.say("litestream: %d replicas held all that was acknowledged; %d calls", r.made, r.load.Client.Calls())
	return nil
}

func (r *replicated) round(ctx context.Context, event string) (err error) {
	work := func() {
		r.load.Open()
		time.Sleep(time.Second + time.Duration(r.random.Int64N(int64(time.Second))))
	}
	work()
	switch event {
	case "kill litestream":
		r.litestream.Kill()
		work() // the server resets its WAL meanwhile
		err = r.replicate()
	case "kill the server":
		r.server.Kill()
		err = r.restart()
	case "stop the server":
		err = errors.Join(r.server.Stop(), r.restart())
	}
	if err != nil {
		return err
	}
	work()
	before := r.load.History.Now()
	r.load.Shut()
	r.load.Settle()
	time.Sleep(replicaLag)
	verdict, err := r.restoreReplica(ctx, before)
	r.say("litestream: %s: %.300s", event, strings.TrimSpace(verdict))
	return err
}

// restoreReplica reports whether the replica holds all that was acknowledged by before.
func (r *replicated) restoreReplica(ctx context.Context, before time.Duration) (string, error) {
	file := filepath.Join(r.copies, "replica.db")
	if out, err := exec.CommandContext(ctx, "litestream", "restore", "-o", file, r.replica()).CombinedOutput(); err != nil {
		return fmt.Sprintf("NO RESTORE: %v: %s", err, out), ctx.Err()
	}
	// A bad replica is no violation by the server, so it gets a separate record.
	judge := *r.backupTrial
	judge.torture = &torture{server: r.torture.server, out: io.Discard}
	if err := errors.Join(judge.judge(ctx, file, before, r.load.History.Now()), os.RemoveAll(file)); err != nil {
		return "", err
	}
	if judge.broken() {
		return "BEHIND OR WRONG: " + judge.violations[0], nil
	}
	r.made++
	return "the replica is complete", nil
}

// restart starts both again. The server refuses data that another program has open, so
// Litestream must end first.
func (r *replicated) restart() error {
	r.load.Shut()
	r.load.Settle()
	if err := r.litestream.Stop(); err != nil {
		r.say("litestream: its stop failed: %.200v", err)
	}
	err := r.start()
	_, missing := os.Stat(filepath.Join(r.data, "queues.db-wal"))
	if err != nil && missing != nil {
		// Follow the server's advice. The final check shows whether that lost anything.
		r.say("litestream: it removed the killed server's WAL, and the server refused to start")
		err = errors.Join(os.Remove(filepath.Join(r.data, "lock")), r.start())
	}
	return errors.Join(err, r.replicate())
}
