package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"queues/engine"
)

// checkTimeout is when a health check counts as hung. Probes wait at least two seconds.
const checkTimeout = 1500 * time.Millisecond

// ready serves the readiness probe. It responds with 503 during startup and shutdown, or if the store is
// failing or requests are stuck.
func (p *port) ready(w http.ResponseWriter, r *http.Request) {
	if p.options.Draining != nil && p.options.Draining() {
		healthResponse(http.StatusServiceUnavailable, status{"unavailable", "the server is shutting down"}).ServeHTTP(w, r)
		return
	}
	if p.options.Starting != nil && p.options.Starting() {
		healthResponse(http.StatusServiceUnavailable, status{"unavailable", "the init hooks are still running"}).ServeHTTP(w, r)
		return
	}

	err := p.health.result(r.Context())
	var hasDatabase bool
	if err != nil && p.options.Store != nil {
		// If the database is down, a check outlasts its caller. The status then has the
		// cause from an earlier check.
		store := p.options.Store()
		hasDatabase = store.Nodes != nil
		if hasDatabase {
			err = cmp.Or(store.Err, err)
		}
	}
	if err == nil && p.options.Stuck != nil {
		err = p.options.Stuck()
	}

	if r.Context().Err() == nil { // a disconnected client says nothing about readiness
		p.logReadiness(err)
	}

	if err != nil {
		reason := err.Error()
		if e, ok := errors.AsType[*engine.Error](err); ok && hasDatabase {
			reason = e.Text // the probe is public, and the full error names hosts and roles
		}
		healthResponse(http.StatusServiceUnavailable, status{"unavailable", reason}).ServeHTTP(w, r)
		return
	}
	healthResponse(http.StatusOK, status{Status: "ok"}).ServeHTTP(w, r)
}

// logReadiness logs that readiness has changed. When the disk hangs, this may be the only sign
// in the log.
func (p *port) logReadiness(err error) {
	wasUnready := p.unready.Swap(err != nil)
	switch {
	case err != nil && !wasUnready:
		p.options.Log.Warn("not ready", slog.String("reason", err.Error()))
	case err == nil && wasUnready:
		p.options.Log.Info("ready again")
	}
}

// healthCheck runs one check at a time. Concurrent callers share it, however long it
// hangs.
type healthCheck struct {
	check func(context.Context) error
	mu    sync.Mutex
	// running is the check in progress, or nil if there is none.
	running *checkRun
}

// checkRun is one run of the check. err is set when done is closed.
type checkRun struct {
	begun time.Time
	done  chan struct{}
	err   error
}

// result returns the outcome of a check, or an error when it takes too long.
func (h *healthCheck) result(ctx context.Context) error {
	c := h.join()
	timer := time.NewTimer(checkTimeout - time.Since(c.begun))
	defer timer.Stop()

	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return fmt.Errorf("the store has not responded to a health check for %s: its database or its disk hangs, another program holds the data, or too much work waits",
			time.Since(c.begun).Round(100*time.Millisecond))
	}
}

// join returns the running check or starts one. The check has no timeout, because a
// hung system call cannot be interrupted.
func (h *healthCheck) join() *checkRun {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running != nil {
		return h.running
	}

	c := &checkRun{begun: time.Now(), done: make(chan struct{})}
	h.running = c
	go func() {
		err := h.check(context.Background())
		h.mu.Lock()
		defer h.mu.Unlock()
		c.err = err
		h.running = nil
		close(c.done)
	}()
	return c
}

// SharedCheck wraps a health check so that concurrent callers share one run, and get an
// error if it hangs.
func SharedCheck(check func(context.Context) error) func(context.Context) error {
	return (&healthCheck{check: check}).result
}
