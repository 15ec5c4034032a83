//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

const (
	// checkRounds is the number of rounds between full checks.
	checkRounds = 10
	// shutdownDeadline is the deadline for exiting after SIGTERM: 10 seconds to drain requests, plus a margin.
	shutdownDeadline = 15 * time.Second
	// largeClients is how many clients send messages of 1 MiB, and as many
	// receive them.
	largeClients = 50
)

// environmentTrial is the state of the "surroundings" part, which runs a server in a failing environment.
type environmentTrial struct {
	*torture
	dir       string
	data      string
	load      *load.Load
	server    *server
	logReader *logReader
	monitor   *healthMonitor
	// disk, filler and memory are nil if the machine does not support them.
	disk   *disk
	filler *diskFiller
	memory *cgroup
	// page is a file on the machine's own disk, to see how slow that is.
	page     *os.File
	logModes deck[logMode]
	faults   deck[environmentFault]

	// full is true while the filler keeps the disk full, and removed counts
	// the deletes meanwhile.
	full    atomic.Bool
	removed atomic.Int64
	killed  int
	// shown is the longest delay until readiness reported an outage, and ended is the longest shutdown.
	shown time.Duration
	ended time.Duration
}

// surroundings runs the "surroundings" part.
func surroundings(ctx context.Context, t *torture) (err error) {
	s := &environmentTrial{torture: t, dir: filepath.Join(t.dir, "surroundings"), load: load.New(wire.New(), t.Seed)}
	defer func() { err = errors.Join(err, s.tearDown()) }()
	if err := s.setUp(ctx); err != nil {
		return err
	}

	s.logModes = deck[logMode]{random: t.random, all: []logMode{reads, hangs, readsSlowly, closesLog}}
	s.faults = deck[environmentFault]{random: t.random}
	for _, trouble := range environmentFaults() {
		if (s.disk != nil || !trouble.onDisk) && strings.Contains(trouble.name, t.Fault) {
			s.faults.all = append(s.faults.all, trouble)
		}
	}

	if err := s.start(reads); err != nil {
		return err
	}
	if err := load.Create(ctx, s.load.Client); err != nil {
		return err
	}
	s.server.Kill()

	s.load.Large = largeClients
	s.load.OnResponse = s.observe
	s.load.Backoff = 300 * time.Millisecond
	working, stop := context.WithCancel(ctx)
	defer s.load.Wait()
	defer stop()
	s.load.Start(working)

	for n := 1; n <= t.Rounds && ctx.Err() == nil; n++ {
		if err := s.round(ctx, n); err != nil {
			return err
		}

		if n%checkRounds != 0 && n != t.Rounds {
			continue
		}
		before := len(t.violations)
		if err := s.check(ctx, n); err != nil {
			return err
		}
		if len(t.violations) > before {
			break // what is broken stays so
		}
	}

	stop()
	s.load.Wait()

	s.summary()
	if t.hasViolations() {
		return saveHistory(s.load.History, s.dir)
	}
	return ctx.Err()
}

// observe records a response from the load in the health timeline.
func (trial *environmentTrial) observe(action string, a *wire.Response) {
	r := &trial.monitor.timeline
	if isAlwaysLogged(action) && a.Outcome == history.Done {
		trial.monitor.count(&r.changed)
	}

	sends := strings.HasPrefix(action, "SendMessage")
	deletes := strings.HasPrefix(action, "DeleteMessage")
	done := a.Outcome == history.Done
	storeRefused := strings.HasPrefix(a.Message, unavailablePrefix)
	switch {
	case done && sends && len(a.Failed) == 0:
		trial.monitor.note(&r.sent)
	case done && (deletes || action == "PurgeQueue" || len(a.Messages) > 0):
		trial.monitor.note(&r.removed)
		if deletes && trial.full.Load() {
			trial.removed.Add(1)
		}
	case storeRefused && sends:
		trial.monitor.note(&r.refused)
	case storeRefused && (deletes || action == "PurgeQueue" || action == "ReceiveMessage"):
		trial.monitor.note(&r.denied)
	}
}

// unavailablePrefix is the prefix of errors caused by an unavailable store, as opposed to overload.
const unavailablePrefix = "The server cannot do this at the moment"

// round starts the server, injects one environment fault, and stops the server.
func (trial *environmentTrial) round(ctx context.Context, n int) error {
	m := trial.logModes.draw()
	t := trial.faults.draw()
	name := fmt.Sprintf("surroundings: round %d, its log %s, %s", n, m, t.name)

	if trial.filler != nil {
		trial.filler.mode.Store(takesIntermittently)
	}
	if err := trial.start(m); err != nil {
		trial.violated("%s: %v", name, err)
		if trial.filler != nil { // there may have been no room
			trial.filler.mode.Store(takesNothing)
		}
		if err := trial.start(m); err != nil {
			return err
		}
	}

	trial.monitor = startHealthMonitor(ctx, trial.server.AdminURL(), trial.page)
	trial.monitor.timeline.stalled = t.stalls
	trial.monitor.timeline.suspended = t.suspends
	trial.load.Resume()

	trial.checkAdminPort(ctx, name)
	switch m {
	case hangs:
		trial.floodLog(ctx)
	case reads:
		if err := callWrongRegion(ctx, trial.server.URL()); err != nil {
			trial.violated("%s: a call for another region: %v", name, err)
		}
	}

	trial.sleep(ctx, time.Duration(trial.random.Int64N(int64(time.Second))))
	end, err := t.begin(ctx, trial)
	if err != nil {
		return fmt.Errorf("%s: %w", t.name, err)
	}

	lasts := t.lasts
	if t.random {
		lasts = time.Duration(trial.random.Int64N(int64(lasts)))
	}
	trial.sleep(ctx, lasts)
	if !t.random {
		trial.sleep(ctx, trial.monitor.slack()) // so that it can be judged
	}

	// Sometimes stop the server during the fault.
	amid := trial.random.IntN(3) == 0
	if end != nil && (t.blocksExit || !amid) {
		if err := end(); err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
		end = nil
		if !amid {
			trial.checkRecovery(ctx, name)
		}
	}

	// The log is complete only after a graceful shutdown.
	trial.finish(name, trial.random.IntN(3) == 0 || m == reads)
	if m == reads {
		for _, text := range checkLog(trial.logReader.text.String(), trial.monitor.changed()) {
			trial.violated("%s: %s", name, text)
		}
	}

	if end != nil {
		if err := end(); err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
	}

	trial.load.Pause()
	trial.load.WaitIdle()
	return nil
}

// sleep sleeps for d, or until the server exits or ctx is done.
func (trial *environmentTrial) sleep(ctx context.Context, d time.Duration) {
	select {
	case <-trial.server.Done():
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// checkRecovery frees the disk, and reports a violation unless the server recovers in time.
func (trial *environmentTrial) checkRecovery(ctx context.Context, name string) {
	if trial.filler != nil {
		trial.filler.mode.Store(takesNothing)
	}
	if err := trial.monitor.awaitRecovery(ctx); err != nil {
		trial.violated("%s: %v", name, err)
	}
}

// finish checks the health timeline, stops the server with SIGTERM if orderly is true or SIGKILL
// otherwise, and checks for OOM kills.
func (trial *environmentTrial) finish(name string, orderly bool) {
	seen := trial.monitor.end()
	for _, text := range seen.violations() {
		trial.violated("%s: %s", name, text)
	}
	trial.shown = max(trial.shown, seen.maxDetectionDelay())

	select {
	case <-trial.server.Done():
		trial.violated("%s: the server exited unexpectedly: %v\n%s", name, trial.server.Err(), trial.server.Log())
	default:
	}

	if orderly {
		begun := time.Now()
		_ = trial.server.Signal(syscall.SIGTERM) // it may have exited already
		select {
		case <-trial.server.Done():
			trial.ended = max(trial.ended, time.Since(begun))
		case <-time.After(shutdownDeadline + seen.slack()):
			trial.violated("%s: the server is still running %v after SIGTERM", name, shutdownDeadline)
		}
	}
	trial.server.Kill()

	if trial.memory == nil {
		return
	}
	if n, err := trial.memory.killed(); err != nil || n > trial.killed {
		trial.violated("%s: OOM-killed with a limit of %d MiB: %d times (%v)", name, memoryLimit>>20, n-trial.killed, err)
		trial.killed = n
	}
}

// check frees the disk, restarts the server and checks its data against the history.
func (trial *environmentTrial) check(ctx context.Context, n int) error {
	if trial.filler != nil {
		trial.filler.mode.Store(takesNothing)
	}
	if err := trial.start(reads); err != nil {
		trial.violated("surroundings: after %d rounds: %v", n, err)
		return err
	}

	state, err := idleState(ctx, trial.load)
	if err != nil {
		trial.violated("surroundings: after %d rounds: %v", n, err)
		return nil
	}

	trial.server.Kill()
	if err := trial.examine(ctx, trial.load.History, state, trial.data, filepath.Join(trial.dir, "copy")); err != nil {
		trial.violated("surroundings: after %d rounds: %v", n, err)
		return nil
	}

	for _, found := range trial.load.History.Check() {
		trial.violated("surroundings: %v", found)
	}
	for _, text := range trial.load.Failed() {
		trial.violated("surroundings: %s", text)
	}

	trial.progress("surroundings: %d of %d rounds, %d calls, %d events, %d violations", n, trial.Rounds, trial.load.Client.Calls(), trial.load.History.Len(), len(trial.violations)-trial.before)
	return nil
}

// summary prints the part's statistics.
func (trial *environmentTrial) summary() {
	trial.reportf("surroundings: %d calls; %s", trial.load.Client.Calls(), trial.load.History.Tally())
	trial.reportf("surroundings: outages were reported within %v, and servers exited within %v of SIGTERM", trial.shown.Round(time.Millisecond), trial.ended.Round(time.Millisecond))
	if trial.filler != nil {
		trial.reportf("surroundings: another process filled the disk %d times; %d deletes succeeded on a full disk", trial.filler.filled.Load(), trial.removed.Load())
	}
}
