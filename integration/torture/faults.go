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
func (b *diskFaultTrial) launch() (err error) {
	b.server, err = b.startServer(b.data, []string{
		"LD_PRELOAD=" + b.library, "TORTURE_DATA=" + b.data, "TORTURE_FAULTS=" + b.faultFile, "TORTURE_READS=1",
	})
	return err
}

// start starts the server, waits until it is ready and points the clients at it.
func (b *diskFaultTrial) start() error {
	if err := b.launch(); err != nil {
		return err
	}
	if err := b.server.Await(); err != nil {
		return err
	}
	b.load.Client.Use(b.server.URL())
	return nil
}

// runScenario injects a scenario's fault, then checks the server's reaction and its data.
func (b *diskFaultTrial) runScenario(ctx context.Context, s scenario) error {
	if s.starting {
		if err := b.restartWithFault(s); err != nil {
			return err
		}
	} else {
		b.load.Resume()
		b.await(300*time.Millisecond, func() bool { return false })

		s.fault.Skip = uint32(b.random.IntN(10))
		if s.fault.Kind == powercut.SyncBegin {
			s.fault.Skip = uint32(b.random.IntN(2)) // the database file is rarely synced
		}
		if err := b.faults.Arm(s.fault); err != nil {
			return err
		}

		// Checkpoints come after a thousand pages.
		b.await(20*time.Second, func() bool { return b.faults.Fired() > 0 })
		b.await(400*time.Millisecond, func() bool { return false })
	}

	fired := b.faults.Fired()
	b.fired[s.name] += fired
	b.faults.Disarm()

	ended := b.hasExited(s.mustExit)
	switch {
	case fired == 0 && !s.starting:
		b.violated("faults: %s: the point was not reached", s.name)
	case ended && !s.mustExit && !s.mayExit:
		b.violated("faults: %s: the server exited: %v\n%s", s.name, b.server.Err(), b.server.Log())
	case !ended && s.mustExit && fired > 0:
		b.violated("faults: %s: the server kept running", s.name)
	case ended:
		b.checkExit(s)
		b.results["stopped"]++
	default:
		b.checkRecovery(s)
	}

	return b.check(ctx, s.name)
}

// restartWithFault restarts the server with the fault armed. If the server starts anyway, the load runs
// briefly.
func (b *diskFaultTrial) restartWithFault(s scenario) error {
	if b.random.IntN(2) == 0 {
		b.server.Kill() // with a WAL to recover
	} else if err := b.server.Stop(); err != nil {
		return err
	}

	if err := b.faults.Arm(s.fault); err != nil {
		return err
	}
	if err := b.launch(); err != nil {
		return err
	}

	// An exit is no error here. Its message is checked.
	if b.server.Await() == nil {
		b.load.Client.Use(b.server.URL())
		b.load.Resume()
		b.await(300*time.Millisecond, func() bool { return false })
	}
	return nil
}

// await waits until the condition holds, the server has ended, or the time is
// over.
func (b *diskFaultTrial) await(timeout time.Duration, condition func() bool) {
	for end := time.Now().Add(timeout); time.Now().Before(end) && !condition(); {
		select {
		case <-b.server.Done():
			return
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// hasExited reports whether the server has exited. If should is true, it waits up to five seconds for the
// exit.
func (b *diskFaultTrial) hasExited(should bool) bool {
	if should {
		b.await(5*time.Second, func() bool { return false })
	}
	select {
	case <-b.server.Done():
		return true
	default:
		return false
	}
}

// checkExit checks that the server exited with status 1 and an error message.
func (b *diskFaultTrial) checkExit(s scenario) {
	text := b.server.Log()
	if code := b.server.State().ExitCode(); code != 1 {
		b.violated("faults: %s: the server exited with %v, want status 1\n%s", s.name, b.server.State(), text)
	}
	if !strings.Contains(text, "queues: ") {
		b.violated("faults: %s: the server exited without an error message: %q", s.name, text)
	}
}

// checkRecovery checks that the server accepts writes again after a fault.
func (b *diskFaultTrial) checkRecovery(s scenario) {
	before := b.changes.Load()
	b.await(20*time.Second, func() bool { return b.changes.Load() >= before+20 })
	if s.mayExit && b.hasExited(false) { // it was still shutting down at the first look
		b.checkExit(s)
		b.results["stopped"]++
		return
	}

	b.results["kept running"]++
	if got := b.changes.Load() - before; got < 20 {
		b.violated("faults: %s: the server accepted %d changes in the 20s after the fault was removed\n%s", s.name, got, b.server.Log())
	}
}

// check restarts the server without faults and checks its data against the history.
func (b *diskFaultTrial) check(ctx context.Context, name string) error {
	b.load.Pause()
	select {
	case <-b.server.Done():
	default:
		b.load.WaitIdle()
		if b.random.IntN(2) == 0 {
			b.server.Kill()
		} else if err := b.server.Stop(); err != nil {
			b.violated("faults: %s: %v", name, err)
		}
	}
	b.load.WaitIdle()

	if err := b.scan(b.data); err != nil { // before a start takes the WAL away
		b.violated("faults: %s: %v", name, err)
	}

	if err := b.start(); err != nil {
		b.violated("faults: %s: afterwards: %v", name, err)
		return err
	}
	state, err := idleState(ctx, b.load)
	if err != nil {
		return err
	}

	b.server.Kill()
	if err := b.examine(ctx, b.load.History, state, b.data, filepath.Join(b.dir, "copy")); err != nil {
		b.violated("faults: %s: %v", name, err)
		return err
	}
	for _, found := range b.load.History.Check() {
		b.violated("faults: %s: %v", name, found)
	}
	for _, text := range b.load.Failed() {
		b.violated("faults: %s", text)
	}

	b.results["told"]++
	if b.results["told"]%10 == 0 {
		b.progress("faults: %d scenarios, %d calls, %d events, %d violations", b.results["told"], b.load.Client.Calls(), b.load.History.Len(), len(b.violations)-b.before)
	}

	return b.start()
}

// summary prints the part's statistics.
func (b *diskFaultTrial) summary(n int) {
	failed := 0
	var idle []string
	for name, fired := range b.fired {
		failed += fired
		if fired == 0 {
			idle = append(idle, name)
		}
	}
	slices.Sort(idle)

	b.reportf("faults: %d scenarios, %d failed system calls; the server kept running in %d scenarios and exited with an error in %d", n, failed, b.results["kept running"], b.results["stopped"])
	b.reportf("faults: %d calls; %s", b.load.Client.Calls(), b.load.History.Tally())
	if len(idle) > 0 {
		b.reportf("faults: these points are not reached during startup: %s", strings.Join(idle, ", "))
	}
}
