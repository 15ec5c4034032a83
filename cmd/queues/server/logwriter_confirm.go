package server

import (
	"bytes"
	"cmp"
	"errors"
	"time"

	"queues/engine/base/audit"
)

// stallTimeout is how long a write may take before its output counts as blocked.
const stallTimeout = 2 * time.Second

var errStalled = errors.New("the log's output is blocked")

// confirm buffers the log line for a configuration change, and waits up to stallTimeout for the result of
// writing it. If the output is already failing, it returns that error at once and buffers nothing.
func (w *logWriter) confirm(line []byte) error {
	outcome := make(chan error, 1)
	w.mu.Lock()
	err := w.failure()
	if err == nil {
		c := w.addChange(line)
		c.waiting = append(c.waiting, outcome)
	}
	w.mu.Unlock()
	if err != nil {
		return err
	}

	timer := time.NewTimer(stallTimeout)
	defer timer.Stop()
	select {
	case err := <-outcome:
		return err
	case <-timer.C:
		return errStalled
	}
}

// notifyWaiters sends a write's result to the callers of confirm that are waiting for the chunk.
func (c *chunk) notifyWaiters(err error) {
	for _, outcome := range c.waiting {
		outcome <- err
	}
	c.waiting = nil
}

// failure returns why a change line would not be written now, or nil. w.mu must be held.
func (w *logWriter) failure() error {
	isStalled := w.current != nil && time.Since(w.currentSince) >= stallTimeout
	if isStalled || w.changes == maxChangeLines {
		return cmp.Or(w.err, errStalled)
	}
	return w.err
}

func (w *logWriter) status() audit.Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	return audit.Status{Err: w.failure(), Lost: w.lost}
}

// unwritten returns the number of lines that are still buffered, plus the dropped lines that have not been
// reported in the output.
func (w *logWriter) unwritten() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	lines := w.gapLines
	for _, c := range append([]*chunk{w.current}, w.chunks...) {
		if c != nil {
			lines += bytes.Count(c.text, []byte("\n")) + c.dropped
		}
	}
	return lines
}
