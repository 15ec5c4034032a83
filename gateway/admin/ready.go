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

// ready reports whether the server can do its work.
func (d *door) ready(w http.ResponseWriter, r *http.Request) {
	if d.o.Draining != nil && d.o.Draining() {
		reply(http.StatusServiceUnavailable, status{"unavailable", "the server is shutting down"}).ServeHTTP(w, r)
		return
	}
	err := d.health.ask(r.Context())
	var database bool
	if err != nil && d.o.Store != nil {
		// A check outwaits its caller if the database is down, but the status holds the
		// cause from an earlier one.
		store := d.o.Store()
		if database = store.Nodes != nil; database {
			err = cmp.Or(store.Err, err)
		}
	}
	if err == nil && d.o.Stuck != nil {
		err = d.o.Stuck()
	}
	if r.Context().Err() == nil { // else the caller left, which says nothing of the server
		d.note(err)
	}
	if err != nil {
		reason := err.Error()
		if e, ok := errors.AsType[*engine.Error](err); ok && database {
			reason = e.Text // anybody may ask, and the cause names hosts and roles
		}
		reply(http.StatusServiceUnavailable, status{"unavailable", reason}).ServeHTTP(w, r)
		return
	}
	reply(http.StatusOK, status{Status: "ok"}).ServeHTTP(w, r)
}

// note logs that readiness has changed. When the disk hangs, this may be the only sign
// in the log.
func (d *door) note(err error) {
	switch was := d.unready.Swap(err != nil); {
	case err != nil && !was:
		d.o.Log.Warn("not ready", slog.String("reason", err.Error()))
	case err == nil && was:
		d.o.Log.Info("ready again")
	}
}

// healthCheck runs one check at a time. Concurrent callers share it, however long it
// hangs.
type healthCheck struct {
	check func(context.Context) error
	mu    sync.Mutex
	// running is the check in progress, or nil if there is none.
	running *checking
}

// checking is one check. err is set when done is closed.
type checking struct {
	begun time.Time
	done  chan struct{}
	err   error
}

// ask returns the result of a check, or an error when it takes too long.
func (h *healthCheck) ask(ctx context.Context) error {
	c := h.join()
	timer := time.NewTimer(checkTimeout - time.Since(c.begun))
	defer timer.Stop()
	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return fmt.Errorf("the store has not answered a health check for %s: its database or its disk hangs, another program holds the data, or too much work waits",
			time.Since(c.begun).Round(100*time.Millisecond))
	}
}

// join returns the running check or starts one. The check has no timeout, because a
// hung system call cannot be interrupted.
func (h *healthCheck) join() *checking {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running != nil {
		return h.running
	}
	c := &checking{begun: time.Now(), done: make(chan struct{})}
	h.running = c
	go func() {
		err := h.check(context.Background())
		h.mu.Lock()
		defer h.mu.Unlock()
		c.err, h.running = err, nil
		close(c.done)
	}()
	return c
}

// SharedCheck wraps a health check so that concurrent callers share one run, and get an
// error if it hangs.
func SharedCheck(check func(context.Context) error) func(context.Context) error {
	return (&healthCheck{check: check}).ask
}
