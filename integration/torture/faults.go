//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/powercut"
	"queues/integration/torture/wire"
)

// diskFaultTrial injects disk faults into a server.
type diskFaultTrial struct {
	*torture
	dir       string
	data      string
	library   string
	faults    *powercut.Faults
	faultFile string
	load      *load.Load
	server    *server
	// changes and deletes count the calls that succeeded.
	changes atomic.Int64
	deletes atomic.Int64
	// refusedPublishes counts those that were answered with a 503.
	refusedPublishes atomic.Int64
	// results counts scenarios by outcome, and fired counts the injected failures by scenario.
	results map[string]int
	fired   map[string]int
}

// diskFaults runs the "faults" part.
func diskFaults(ctx context.Context, t *torture) error {
	b := &diskFaultTrial{
		torture: t,
		dir:     filepath.Join(t.dir, "faults"),
		load:    t.newLoad(),
		results: make(map[string]int),
		fired:   make(map[string]int),
	}
	b.data = filepath.Join(b.dir, "data")
	b.faultFile = filepath.Join(b.dir, "control")
	if err := os.MkdirAll(b.data, 0o700); err != nil {
		return err
	}

	var err error
	if b.library, err = powercut.Build(ctx, b.dir); err != nil {
		return err
	}
	if b.faults, err = powercut.NewFaults(b.faultFile); err != nil {
		return err
	}
	defer func() { _ = b.faults.Close() }() // the program is about to end

	if err := b.start(); err != nil {
		return err
	}
	defer func() { b.server.Kill() }()
	if err := b.load.Create(ctx); err != nil {
		return err
	}

	b.load.Watch(func(action string) {
		if strings.HasPrefix(action, "SendMessage") || action == "SetQueueAttributes" {
			b.changes.Add(1)
		}
		if strings.HasPrefix(action, "DeleteMessage") {
			b.deletes.Add(1)
		}
	})
	b.load.OnResponse = func(action string, a *wire.Response) {
		if isPublish(action) && a.Outcome == history.Refused && a.Status == 503 {
			b.refusedPublishes.Add(1)
		}
	}

	working, stop := context.WithCancel(ctx)
	defer b.load.Wait()
	defer stop()
	b.load.Start(working)

	all := scenarios()
	if b.keys != "" {
		// Large bodies change what is written, and little else.
		all = slices.DeleteFunc(all, func(s scenario) bool { return s.starting || s.fault.Kind == powercut.ReadAt })
	}
	if b.Fault != "" {
		all = slices.DeleteFunc(all, func(s scenario) bool { return !strings.Contains(s.name, b.Fault) })
	} else if b.Short {
		b.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		// Always include some read faults.
		reads := slices.DeleteFunc(slices.Clone(all), func(s scenario) bool { return s.fault.Kind != powercut.ReadAt })
		if b.keys == "" {
			all = append(all[:16], reads[:4]...)
		} else {
			all = all[:2]
		}
	}

	for _, s := range all {
		if ctx.Err() != nil {
			return ctx.Err()
		}

		began := time.Now()
		if err := b.runScenario(ctx, s); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		if d := time.Since(began); d > 5*time.Second {
			b.progress("faults: %s took %v", s.name, d.Round(time.Second/10))
		}
	}

	if err := b.fillDisk(ctx); err != nil {
		return err
	}

	stop()
	b.load.Wait()
	if b.keys == "" {
		if err := b.freshStarts(ctx); err != nil {
			return err
		}
	}

	b.summary(len(all))
	if b.hasViolations() {
		return saveHistory(b.load.History, b.dir)
	}
	return nil
}

// launch starts the server under the recorder without waiting for it.
func (t *diskFaultTrial) launch() (err error) {
	t.server, err = t.startServer(t.data, []string{
		"LD_PRELOAD=" + t.library, "TORTURE_DATA=" + t.data, "TORTURE_FAULTS=" + t.faultFile, "TORTURE_READS=1",
	})
	return err
}

// start starts the server, waits until it is ready and points the clients at it.
func (t *diskFaultTrial) start() error {
	if err := t.launch(); err != nil {
		return err
	}
	if err := t.server.Await(); err != nil {
		return err
	}
	t.load.Client.Use(t.server.URL())
	return nil
}

// runScenario injects a scenario's fault, then checks the server's reaction and its data.
func (t *diskFaultTrial) runScenario(ctx context.Context, s scenario) error {
	if s.starting {
		if err := t.restartWithFault(s); err != nil {
			return err
		}
	} else {
		t.load.Resume()
		t.await(300*time.Millisecond, func() bool { return false })

		s.fault.Skip = uint32(t.random.IntN(10))
		if s.fault.Kind == powercut.SyncBegin {
			s.fault.Skip = uint32(t.random.IntN(2)) // the database file is rarely synced
		}
		if err := t.faults.Arm(s.fault); err != nil {
			return err
		}

		// Checkpoints come after a thousand pages.
		t.await(20*time.Second, func() bool { return t.faults.Fired() > 0 })
		t.await(400*time.Millisecond, func() bool { return false })
	}

	fired := t.faults.Fired()
	t.fired[s.name] += fired
	t.faults.Disarm()

	ended := t.hasExited(s.mustExit)
	switch {
	case fired == 0 && !s.starting:
		t.violated("faults: %s: the point was not reached", s.name)
	case ended && !s.mustExit && !s.mayExit:
		t.violated("faults: %s: the server exited: %v\n%s", s.name, t.server.Err(), t.server.Log())
	case !ended && s.mustExit && fired > 0:
		t.violated("faults: %s: the server kept running", s.name)
	case ended:
		t.checkExit(s)
		t.results["stopped"]++
	default:
		t.checkRecovery(s)
	}

	return t.check(ctx, s.name)
}

// restartWithFault restarts the server with the fault armed. If the server starts anyway, the load runs
// briefly.
func (t *diskFaultTrial) restartWithFault(s scenario) error {
	if t.random.IntN(2) == 0 {
		t.server.Kill() // with a WAL to recover
	} else if err := t.server.Stop(); err != nil {
		return err
	}

	if err := t.faults.Arm(s.fault); err != nil {
		return err
	}
	if err := t.launch(); err != nil {
		return err
	}

	// An exit is no error here. Its message is checked.
	if t.server.Await() == nil {
		t.load.Client.Use(t.server.URL())
		t.load.Resume()
		t.await(300*time.Millisecond, func() bool { return false })
	}
	return nil
}

// await waits until the condition holds, the server has ended, or the time is
// over.
func (t *diskFaultTrial) await(timeout time.Duration, condition func() bool) {
	for end := time.Now().Add(timeout); time.Now().Before(end) && !condition(); {
		select {
		case <-t.server.Done():
			return
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// hasExited reports whether the server has exited. If should is true, it waits up to five seconds for the
// exit.
func (t *diskFaultTrial) hasExited(should bool) bool {
	if should {
		t.await(5*time.Second, func() bool { return false })
	}
	select {
	case <-t.server.Done():
		return true
	default:
		return false
	}
}

// checkExit checks that the server exited with status 1 and an error message.
func (t *diskFaultTrial) checkExit(s scenario) {
	text := t.server.Log()
	if code := t.server.State().ExitCode(); code != 1 {
		t.violated("faults: %s: the server exited with %v, want status 1\n%s", s.name, t.server.State(), text)
	}
	if !strings.Contains(text, "queues: ") {
		t.violated("faults: %s: the server exited without an error message: %q", s.name, text)
	}
}

// checkRecovery checks that the server accepts writes again after a fault.
func (t *diskFaultTrial) checkRecovery(s scenario) {
	before := t.changes.Load()
	t.await(20*time.Second, func() bool { return t.changes.Load() >= before+20 })
	if s.mayExit && t.hasExited(false) { // it was still shutting down at the first look
		t.checkExit(s)
		t.results["stopped"]++
		return
	}

	t.results["kept running"]++
	if got := t.changes.Load() - before; got < 20 {
		t.violated("faults: %s: the server accepted %d changes in the 20s after the fault was removed\n%s", s.name, got, t.server.Log())
	}
}

// check restarts the server without faults and checks its data against the history.
func (t *diskFaultTrial) check(ctx context.Context, name string) error {
	t.load.Pause()
	select {
	case <-t.server.Done():
	default:
		t.load.WaitIdle()
		if t.random.IntN(2) == 0 {
			t.server.Kill()
		} else if err := t.server.Stop(); err != nil {
			t.violated("faults: %s: %v", name, err)
		}
	}
	t.load.WaitIdle()

	if err := t.scan(t.data); err != nil { // before a start takes the WAL away
		t.violated("faults: %s: %v", name, err)
	}

	if err := t.start(); err != nil {
		t.violated("faults: %s: afterwards: %v", name, err)
		return err
	}
	state, err := idleState(ctx, t.load)
	if err != nil {
		return err
	}

	t.server.Kill()
	if err := t.examine(ctx, t.load.History, state, t.data, filepath.Join(t.dir, "copy")); err != nil {
		t.violated("faults: %s: %v", name, err)
		return err
	}
	for _, found := range t.load.History.Check() {
		t.violated("faults: %s: %v", name, found)
	}
	for _, text := range t.load.Failed() {
		t.violated("faults: %s", text)
	}

	t.results["told"]++
	if t.results["told"]%10 == 0 {
		t.progress("faults: %d scenarios, %d calls, %d events, %d violations", t.results["told"], t.load.Client.Calls(), t.load.History.Len(), len(t.violations)-t.before)
	}

	return t.start()
}

// summary prints the part's statistics.
func (t *diskFaultTrial) summary(n int) {
	failed := 0
	var idle []string
	for name, fired := range t.fired {
		failed += fired
		if fired == 0 {
			idle = append(idle, name)
		}
	}
	slices.Sort(idle)

	t.reportf("faults: %d scenarios, %d failed system calls; the server kept running in %d scenarios and exited with an error in %d", n, failed, t.results["kept running"], t.results["stopped"])
	t.reportf("faults: %d calls; %s", t.load.Client.Calls(), t.load.History.Tally())
	if len(idle) > 0 {
		t.reportf("faults: these points are not reached during startup: %s", strings.Join(idle, ", "))
	}
}
