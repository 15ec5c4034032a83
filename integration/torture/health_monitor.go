//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// healthInterval is how often a health check is made, and healthTimeout how long it
	// may take.
	healthInterval = 200 * time.Millisecond
	healthTimeout  = 2 * time.Second
	// workTime is how much the health monitor works, and workEvery how often, to see
	// whether the machine is overloaded.
	workTime  = 5 * time.Millisecond
	workEvery = 300 * time.Millisecond
)

// healthMonitor records a timeline of client results and health checks. Times are relative to its start.
type healthMonitor struct {
	begin time.Time
	stop  context.CancelFunc
	group sync.WaitGroup
	// complaint is the response of the last failed health check.
	complaint atomic.Value
	mu        sync.Mutex
	timeline  timeline
}

// startHealthMonitor starts polling the health endpoints at the URL admin. It writes to file to measure the
// machine's disk latency.
func startHealthMonitor(ctx context.Context, admin string, file *os.File) *healthMonitor {
	w := &healthMonitor{begin: time.Now()}
	ctx, w.stop = context.WithCancel(ctx)
	w.group.Go(func() { w.poll(ctx, admin+"/health/ready", &w.timeline.ready, &w.timeline.unready) })
	w.group.Go(func() { w.poll(ctx, admin+"/health/live", &w.timeline.live, new([]time.Duration)) })
	w.group.Go(func() { w.measureDelay(ctx, file) })
	return w
}

// poll polls a health endpoint, and appends the time of each check to good or bad.
func (m *healthMonitor) poll(ctx context.Context, url string, good, bad *[]time.Duration) {
	// Each on a connection of its own, as orchestrators do.
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for pause(ctx, healthInterval) == nil {
		// The check shares this process with the load's clients, which can delay it by seconds on a busy machine.
		client.Timeout = healthTimeout + m.slack()
		status, body, err := httpGet(ctx, client, url, "")
		switch {
		case ctx.Err() != nil:
			return
		case err == nil && status == http.StatusOK:
			m.note(good)
		default:
			m.note(bad)
			m.complaint.Store(fmt.Sprintf("%s %v", strings.TrimSpace(body), err))
		}
	}
}

func (m *healthMonitor) now() time.Duration { return time.Since(m.begin) }

// measureDelay periodically uses some CPU and syncs a page, and records the worst delay as a measure of the
// machine's load.
func (m *healthMonitor) measureDelay(ctx context.Context, file *os.File) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	page := make([]byte, 4096)
	for pause(ctx, workEvery) == nil {
		begun := m.now()
		worked := processorTime()
		for processorTime() < worked+workTime {
		}

		_, err := file.WriteAt(page, 0)
		if err := errors.Join(err, unix.Fdatasync(int(file.Fd()))); err != nil {
			panic(err) // nobody breaks this disk
		}

		m.mu.Lock()
		m.timeline.late = max(m.timeline.late, m.now()-begun-workTime)
		m.mu.Unlock()
	}
}

// processorTime returns this thread's CPU time.
func processorTime() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		panic(err) // Linux has it
	}
	return time.Duration(t.Nano())
}

// note appends the current time to a list in the timeline.
func (m *healthMonitor) note(to *[]time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	*to = append(*to, m.now())
}

// count increments a counter in the timeline.
func (m *healthMonitor) count(to *int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	*to++
}

// await reports whether the timeline meets the condition within the time limit.
func (m *healthMonitor) await(ctx context.Context, timeout time.Duration, condition func(*timeline) bool) bool {
	for end := m.now() + timeout; m.now() < end && pause(ctx, 10*time.Millisecond) == nil; {
		m.mu.Lock()
		is := condition(&m.timeline)
		m.mu.Unlock()
		if is {
			return true
		}
	}
	return false
}

// awaitRecovery waits for a successful send and a successful readiness check. If either does not come in
// time, the error says what happened instead, so that a stuck server can be told from a busy machine.
func (m *healthMonitor) awaitRecovery(ctx context.Context) error {
	begun := m.now()
	count := func(moments []time.Duration) int { return len(within(moments, begun, m.now())) }
	timeout := recoveryDeadline + m.slack()
	if m.await(ctx, timeout, func(r *timeline) bool { return count(r.sent) > 0 && count(r.ready) > 0 }) {
		return nil
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	r := &m.timeline
	return fmt.Errorf("no recovery within %v: %d sends, %d readiness checks and %d liveness checks succeeded; the machine delayed other work by up to %v; last error: %v",
		timeout.Round(time.Millisecond), count(r.sent), count(r.ready), count(r.live), r.late.Round(time.Millisecond), m.complaint.Load())
}

// slack is how much longer things may take because the machine is busy.
func (m *healthMonitor) slack() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.timeline.slack()
}

// end stops the checks and returns the record.
func (m *healthMonitor) end() timeline {
	m.stop()
	m.group.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timeline.until = m.now()
	return m.timeline
}

// changed returns how many purges and deletions of queues were answered so far.
func (m *healthMonitor) changed() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.timeline.changed
}

// httpGet makes a GET, with the given Host header unless that is empty.
func httpGet(ctx context.Context, client *http.Client, url, host string) (status int, body string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0, "", err
	}
	req.Host = host

	res, err := client.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer func() { _ = res.Body.Close() }()

	text, err := io.ReadAll(res.Body)
	return res.StatusCode, string(text), err // callers report a partial response with the error
}
