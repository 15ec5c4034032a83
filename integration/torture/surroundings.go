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
func (s *environmentTrial) observe(action string, a *wire.Response) {
	r := &s.monitor.timeline
	if isAlwaysLogged(action) && a.Outcome == history.Done {
		s.monitor.count(&r.changed)
	}

	sends := strings.HasPrefix(action, "SendMessage")
	deletes := strings.HasPrefix(action, "DeleteMessage")
	done := a.Outcome == history.Done
	storeRefused := strings.HasPrefix(a.Message, unavailablePrefix)
	switch {
	case done && sends && len(a.Failed) == 0:
		s.monitor.note(&r.sent)
	case done && (deletes || action == "PurgeQueue" || len(a.Messages) > 0):
		s.monitor.note(&r.removed)
		if deletes && s.full.Load() {
			s.removed.Add(1)
		}
	case storeRefused && sends:
		s.monitor.note(&r.refused)
	case storeRefused && (deletes || action == "PurgeQueue" || action == "ReceiveMessage"):
		s.monitor.note(&r.denied)
	}
}

// unavailablePrefix is the prefix of errors caused by an unavailable store, as opposed to overload.
const unavailablePrefix = "The server cannot do this at the moment"

// round starts the server, injects one environment fault, and stops the server.
func (s *environmentTrial) round(ctx context.Context, n int) error {
	m := s.logModes.draw()
	t := s.faults.draw()
	name := fmt.Sprintf("surroundings: round %d, its log %s, %s", n, m, t.name)

	if s.filler != nil {
		s.filler.mode.Store(takesIntermittently)
	}
	if err := s.start(m); err != nil {
		s.violated("%s: %v", name, err)
		if s.filler != nil { // there may have been no room
			s.filler.mode.Store(takesNothing)
		}
		if err := s.start(m); err != nil {
			return err
		}
	}

	s.monitor = startHealthMonitor(ctx, s.server.AdminURL(), s.page)
	s.monitor.timeline.stalled = t.stalls
	s.monitor.timeline.suspended = t.suspends
	s.load.Resume()

	s.checkAdminPort(ctx, name)
	switch m {
	case hangs:
		s.floodLog(ctx)
	case reads:
		if err := callWrongRegion(ctx, s.server.URL()); err != nil {
			s.violated("%s: a call for another region: %v", name, err)
		}
	}

	s.sleep(ctx, time.Duration(s.random.Int64N(int64(time.Second))))
	end, err := t.begin(ctx, s)
	if err != nil {
		return fmt.Errorf("%s: %w", t.name, err)
	}

	lasts := t.lasts
	if t.random {
		lasts = time.Duration(s.random.Int64N(int64(lasts)))
	}
	s.sleep(ctx, lasts)
	if !t.random {
		s.sleep(ctx, s.monitor.slack()) // so that it can be judged
	}

	// Sometimes stop the server during the fault.
	amid := s.random.IntN(3) == 0
	if end != nil && (t.blocksExit || !amid) {
		if err := end(); err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
		end = nil
		if !amid {
			s.checkRecovery(ctx, name)
		}
	}

	// The log is complete only after a graceful shutdown.
	s.finish(name, s.random.IntN(3) == 0 || m == reads)
	if m == reads {
		for _, text := range checkLog(s.logReader.text.String(), s.monitor.changed()) {
			s.violated("%s: %s", name, text)
		}
	}

	if end != nil {
		if err := end(); err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
	}

	s.load.Pause()
	s.load.WaitIdle()
	return nil
}

// sleep sleeps for d, or until the server exits or ctx is done.
func (s *environmentTrial) sleep(ctx context.Context, d time.Duration) {
	select {
	case <-s.server.Done():
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// checkRecovery frees the disk, and reports a violation unless the server recovers in time.
func (s *environmentTrial) checkRecovery(ctx context.Context, name string) {
	if s.filler != nil {
		s.filler.mode.Store(takesNothing)
	}
	if err := s.monitor.awaitRecovery(ctx); err != nil {
		s.violated("%s: %v", name, err)
	}
}

// finish checks the health timeline, stops the server with SIGTERM if orderly is true or SIGKILL
// otherwise, and checks for OOM kills.
func (s *environmentTrial) finish(name string, orderly bool) {
	seen := s.monitor.end()
	for _, text := range seen.violations() {
		s.violated("%s: %s", name, text)
	}
	s.shown = max(s.shown, seen.maxDetectionDelay())

	select {
	case <-s.server.Done():
		s.violated("%s: the server exited unexpectedly: %v\n%s", name, s.server.Err(), s.server.Log())
	default:
	}

	if orderly {
		begun := time.Now()
		_ = s.server.Signal(syscall.SIGTERM) // it may have exited already
		select {
		case <-s.server.Done():
			s.ended = max(s.ended, time.Since(begun))
		case <-time.After(shutdownDeadline + seen.slack()):
			s.violated("%s: the server is still running %v after SIGTERM", name, shutdownDeadline)
		}
	}
	s.server.Kill()

	if s.memory == nil {
		return
	}
	if n, err := s.memory.killed(); err != nil || n > s.killed {
		s.violated("%s: OOM-killed with a limit of %d MiB: %d times (%v)", name, memoryLimit>>20, n-s.killed, err)
		s.killed = n
	}
}

// check frees the disk, restarts the server and checks its data against the history.
func (s *environmentTrial) check(ctx context.Context, n int) error {
	if s.filler != nil {
		s.filler.mode.Store(takesNothing)
	}
	if err := s.start(reads); err != nil {
		s.violated("surroundings: after %d rounds: %v", n, err)
		return err
	}

	state, err := idleState(ctx, s.load)
	if err != nil {
		s.violated("surroundings: after %d rounds: %v", n, err)
		return nil
	}

	s.server.Kill()
	if err := s.examine(ctx, s.load.History, state, s.data, filepath.Join(s.dir, "copy")); err != nil {
		s.violated("surroundings: after %d rounds: %v", n, err)
		return nil
	}

	for _, found := range s.load.History.Check() {
		s.violated("surroundings: %v", found)
	}
	for _, text := range s.load.Failed() {
		s.violated("surroundings: %s", text)
	}

	s.progress("surroundings: %d of %d rounds, %d calls, %d events, %d violations", n, s.Rounds, s.load.Client.Calls(), s.load.History.Len(), len(s.violations)-s.before)
	return nil
}

// summary prints the part's statistics.
func (s *environmentTrial) summary() {
	s.reportf("surroundings: %d calls; %s", s.load.Client.Calls(), s.load.History.Tally())
	s.reportf("surroundings: outages were reported within %v, and servers exited within %v of SIGTERM", s.shown.Round(time.Millisecond), s.ended.Round(time.Millisecond))
	if s.filler != nil {
		s.reportf("surroundings: another process filled the disk %d times; %d deletes succeeded on a full disk", s.filler.filled.Load(), s.removed.Load())
	}
}
