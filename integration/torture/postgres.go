//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"queues/integration/internal/harness"
	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

const (
	// faultsPerCheck is the number of faults between full checks.
	faultsPerCheck = 25
	// minCallsPerNode is how many sends, receives with messages and deletes each node
	// must answer between two faults, and recoveryLimit how long that may take.
	minCallsPerNode = 8
	recoveryLimit   = 90 * time.Second
	// betweenFaults is how long a full run leaves a recovered cluster alone, so that clients that have backed
	// off are active again at the next fault.
	betweenFaults = time.Second
	// busyClients make cheap calls, so that many calls are in progress at each fault even on two cores.
	busyClients = 192
)

// clusterTrial injects faults into a PostgreSQL cluster under load.
type clusterTrial struct {
	*torture
	cluster
	load *load.Load
	// competitors share the client of load, and have a history of their own. endpoint takes their pushes.
	competitors *load.Competitors
	endpoint    *httptest.Server
	// onSuccess, when set, sees each call that succeeded.
	onSuccess atomic.Pointer[func(action string, a *wire.Response)]
	// recoveries has, for each kind of fault, the times from its end until all
	// nodes had done their work.
	recoveries map[string][]time.Duration
	// refusedPublishes and unansweredPublishes count the calls since the last fault began.
	refusedPublishes    atomic.Int64
	unansweredPublishes atomic.Int64
	// succeeded counts the calls of load that succeeded.
	succeeded atomic.Int64
	// failedPublishes has the totals of failed publishes for each kind of fault.
	failedPublishes map[string]failedCalls
	// checked is the history's time of the last check.
	checked time.Duration
	faults  int
	checks  int
	stored  int
}

type failedCalls struct {
	refused    int64
	unanswered int64
}

// overPostgres runs the "postgres" part.
func overPostgres(ctx context.Context, t *torture) (err error) {
	w := &clusterTrial{
		torture:    t,
		cluster:    cluster{launch: t.startServer},
		load:       t.newLoad(),
		recoveries: make(map[string][]time.Duration),
	}
	w.failedPublishes = make(map[string]failedCalls)
	w.load.Cluster = true
	if t.Short {
		w.load.Interval = 40 * time.Millisecond
	} else {
		w.load.Busy = busyClients
	}
	w.load.Backoff = 200 * time.Millisecond

	w.competitors = load.NewCompetitors(w.load.Client, t.Seed)
	w.competitors.Cluster = true
	w.competitors.Interval = 40 * time.Millisecond
	w.competitors.Backoff = w.load.Backoff

	w.load.OnResponse = func(action string, a *wire.Response) {
		switch {
		case !isPublish(action):
		case a.Outcome == history.Unknown:
			w.unansweredPublishes.Add(1)
		case a.Status == http.StatusServiceUnavailable:
			w.refusedPublishes.Add(1)
		}

		if a.Outcome != history.Done {
			return
		}
		w.succeeded.Add(1)
		if see := w.onSuccess.Load(); see != nil {
			(*see)(action, a)
		}
	}

	defer func() { err = errors.Join(err, w.close()) }()
	nodes := 3
	if t.Short {
		nodes = 2
	}
	// The short form needs no root, unless it is asked for the faults of the disk.
	if !t.Short || strings.HasPrefix(t.Fault, "disk") {
		if w.disk, err = newDatabaseDisk(ctx); err != nil {
			t.skip("postgres", "power losses and a full disk", err)
		}
	}

	flags, err := w.nodeFlags(ctx, nodes)
	if err != nil {
		return err
	}
	if err := w.open(ctx, flags); err != nil {
		return err
	}

	w.load.Client.Use(w.urls(nil)...)
	if err := w.load.Create(ctx); err != nil {
		return err
	}

	stopCompetitors, err := w.startCompetitors(ctx)
	defer w.endpoint.Close()
	if err != nil {
		return err
	}
	defer stopCompetitors()

	working, stop := context.WithCancel(ctx)
	w.load.Start(working)
	w.load.Resume()
	if err := w.runFaults(ctx, stopCompetitors); err != nil && ctx.Err() == nil {
		t.violated("postgres: after %d faults: %v", w.faults, err)
	}

	stop()
	w.load.Wait()

	if t.hasViolations() {
		dir := filepath.Join(t.dir, "postgres")
		return errors.Join(w.saveEvidence(dir), saveHistory(w.load.History, dir), saveHistory(w.competitors.History, filepath.Join(dir, "rivals")))
	}
	return ctx.Err()
}

// runFaults injects all planned faults, and stops at the first failed check.
func (t *clusterTrial) runFaults(ctx context.Context, stopCompetitors func()) error {
	if err := t.awaitProgress(ctx, nil); err != nil {
		return err
	}

	plan := t.plan()
	for _, m := range plan {
		if err := t.injectFault(ctx, m); err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
		if !t.Short {
			time.Sleep(betweenFaults)
		}

		t.faults++
		if t.faults%faultsPerCheck == 0 || t.faults == len(plan) {
			if err := t.check(ctx); err != nil {
				return err
			}
			if t.hasViolations() {
				return nil
			}

			t.progress("postgres: %d of %d faults, %d calls, %d succeeded, %d events",
				t.faults, len(plan), t.load.Client.Calls(), t.succeeded.Load(), t.load.History.Len())
		}
	}

	t.summary()
	stopCompetitors()
	if err := t.checkCompetitors(ctx); err != nil {
		return err
	}
	if t.hasViolations() || t.keys != "" {
		return nil
	}

	return t.loseOnPurpose(ctx)
}

// rate returns the calls per second that have succeeded so far.
func (t *clusterTrial) rate() float64 {
	return float64(t.succeeded.Load()) / t.load.History.Now().Seconds()
}

// injectFault causes one fault and waits until the cluster has recovered.
func (t *clusterTrial) injectFault(ctx context.Context, m clusterFault) error {
	if t.standby == nil && !m.noStandby {
		if err := t.addStandby(ctx); err != nil {
			return err
		}
	}

	fmt.Fprintf(&t.logs, "FAULT at %v (%s): %s\n", t.load.History.Now(), time.Now().UTC().Format(time.StampMilli), m.name)
	t.refusedPublishes.Store(0)
	t.unansweredPublishes.Store(0)
	if !m.noOutage {
		start := t.load.History.Now()
		defer func() { t.load.History.AddOutage(history.Outage{Start: start, End: t.load.History.Now()}) }()
	}

	if err := m.cause(t, ctx); err != nil {
		return err
	}

	ended := time.Now()
	err := t.awaitProgress(ctx, nil)
	t.recoveries[m.name] = append(t.recoveries[m.name], time.Since(ended))

	failed := t.failedPublishes[m.name]
	failed.refused += t.refusedPublishes.Load()
	failed.unanswered += t.unansweredPublishes.Load()
	t.failedPublishes[m.name] = failed
	return err
}

// awaitProgress directs the load to all nodes except the given node, which may be nil. It waits until each has
// served minCallsPerNode sends, receives and deletes.
func (t *clusterTrial) awaitProgress(ctx context.Context, except *node) error {
	t.load.Client.Use(t.urls(except)...)
	owed := make(map[string]int)
	for _, url := range t.urls(except) {
		for _, action := range []string{"SendMessage", "ReceiveMessage", "DeleteMessage"} {
			owed[url+" "+action] = minCallsPerNode
		}
	}

	if t.watch(ctx, recoveryLimit, func(action string, a *wire.Response) bool {
		key := a.Server + " " + action
		if action != "ReceiveMessage" || len(a.Messages) > 0 {
			owed[key]--
			if owed[key] <= 0 {
				delete(owed, key)
			}
		}
		return len(owed) == 0
	}) {
		return nil
	}

	return errors.Join(fmt.Errorf("after %v these responses are missing: %v", recoveryLimit, owed), t.checkAlive(except))
}

// watch passes successful responses to enough until it returns true, and
// reports whether that happened in time.
func (t *clusterTrial) watch(ctx context.Context, limit time.Duration, enough func(action string, a *wire.Response) bool) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	type success struct {
		action string
		answer wire.Response
	}
	successes := make(chan success)
	see := func(action string, a *wire.Response) {
		select {
		case successes <- success{action, *a}:
		case <-ctx.Done():
		}
	}
	t.onSuccess.Store(&see)
	defer t.onSuccess.Store(nil)

	for {
		select {
		case s := <-successes:
			if enough(s.action, &s.answer) {
				return true
			}
		case <-ctx.Done():
			return false
		}
	}
}

// check compares the history with the database. It first verifies that every kind of queue has had traffic
// since the last check, because an idle queue would pass trivially.
func (t *clusterTrial) check(ctx context.Context) error {
	for _, queue := range load.ProgressQueues {
		if !eventually(ctx, func() bool { return t.load.History.Delivered(t.checked)[queue] >= minCallsPerNode }) {
			t.violated("postgres: %s has made no progress since %v", queue, t.checked)
		}
	}
	if err := t.load.AwaitHuge(ctx); err != nil {
		return err
	}

	t.load.Pause()
	defer t.load.Resume()
	t.load.WaitIdle()
	if !eventually(ctx, func() bool { return t.load.ReadSettings(ctx, t.urls(nil)) }) {
		t.violated("postgres: the nodes do not agree on the settings within %v", recoveryLimit)
	}

	violations, err := t.findViolations(ctx) // the failed calls are reported even after an error
	for _, found := range violations {
		t.violated("postgres: %v", found)
	}
	for _, text := range t.load.Failed() {
		t.violated("postgres: %s", text)
	}

	t.checks++
	t.checked = t.load.History.Now()
	return err
}

// findViolations runs "queues backup verify", receives all messages from a copy of the database,
// and checks the history. No call may be in progress.
func (t *clusterTrial) findViolations(ctx context.Context) ([]history.Violation, error) {
	var state *history.State
	var err error
	// A node may still have a connection that a fault has broken.
	if !eventually(ctx, func() bool {
		state, err = idleState(ctx, t.load)
		return err == nil
	}) {
		return nil, err
	}

	check := exec.CommandContext(ctx, t.server, "backup", "verify", "--store="+t.primary.URL(), "--store-schema="+clusterSchema)
	check.Env = harness.Environ()
	if out, err := check.CombinedOutput(); err != nil {
		t.violated("postgres: queues backup verify: %v\n%s", err, out)
	}

	copied, err := t.primary.Copy(ctx)
	if err != nil {
		return nil, err
	}
	found, err := t.keys.OfDatabase(ctx, copied.URL(), clusterSchema)
	if err := errors.Join(err, copied.Close()); err != nil {
		return nil, err
	}
	t.stored += found.Total
	t.tally(found)

	if err := t.scan(t.primary.Dir()); err != nil {
		t.violated("postgres: %v", err)
	}
	if t.keys != "" {
		t.scanner.scan([]byte(t.logs.String() + t.primary.Log()))
	}

	state.Contents = found.Messages
	for _, queue := range load.Contested {
		delete(state.Contents, queue)
	}
	t.load.History.AddState(*state)
	return t.load.History.Check(), nil
}

// loseOnPurpose is a control experiment. It promotes an asynchronous standby that is missing commits, and
// fails unless the checker detects the loss.
func (t *clusterTrial) loseOnPurpose(ctx context.Context) error {
	if err := t.injectFault(ctx, clusterFault{name: "asynchronous standby disconnected", cause: (*clusterTrial).leaveStandbyBehind}); err != nil {
		return err
	}

	t.load.Pause()
	t.load.WaitIdle()
	if err := t.failOver(ctx); err != nil {
		return err
	}

	violations, err := t.findViolations(ctx)
	if err != nil {
		return err
	}
	lost := slices.IndexFunc(violations, func(v history.Violation) bool { return v.Rule == history.Lost })
	if lost < 0 {
		return errors.New("the check found no loss after the promotion of an asynchronous standby that was cut off")
	}

	t.reportf("postgres: control run with an asynchronous standby: the check fails as expected, with %d findings such as %q", len(violations), violations[lost])
	return nil
}

// summary prints the part's statistics.
func (t *clusterTrial) summary() {
	for _, name := range slices.Sorted(maps.Keys(t.recoveries)) {
		times := t.recoveries[name]
		failed := t.failedPublishes[name]
		t.reportf("postgres: %3d × %s; %d publishes rejected, %d without a response; all nodes recovered after %v to %v",
			len(times), name, failed.refused, failed.unanswered, minOf(times), maxOf(times))
	}

	t.reportf("postgres: %.0f successful calls per second, including outages and checks", t.rate())
	t.reportf("postgres: %s", t.load.History.Tally())

	var words []string
	delivered := t.load.History.Delivered(0)
	for _, queue := range load.ProgressQueues {
		words = append(words, fmt.Sprintf("%d from %s", delivered[queue], queue))
	}
	t.reportf("postgres: deliveries: %s", strings.Join(words, ", "))
	t.reportf("postgres: %d full checks found %d stored messages", t.checks, t.stored)
}

// eventually reports whether a condition becomes true within the recovery limit.
func eventually(ctx context.Context, holds func() bool) bool {
	for end := time.Now().Add(recoveryLimit); !holds(); time.Sleep(100 * time.Millisecond) {
		if ctx.Err() != nil || time.Now().After(end) {
			return false
		}
	}
	return true
}
