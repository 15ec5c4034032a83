package server

import (
	"bytes"
	"cmp"
	"errors"
	"time"

	"queues/engine/audit"
)

// stallTimeout is how long a write may take before its output counts as blocked.
const stallTimeout = 2 * time.Second

var errStalled = errors.New("its output does not take the lines in time")

// confirm buffers an audit line, and waits until it is written. While the output is known to
// fail, it returns at once and buffers nothing.
func (o *logWriter) confirm(line []byte) error {
	outcome := make(chan error, 1)
	o.mu.Lock()
	err := o.trouble()
	if err == nil {
		c := o.addAudit(line)
		c.waiting = append(c.waiting, outcome)
	}
	o.mu.Unlock()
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

// settle gives the outcome of a write to those who wait for the chunk.
func (c *chunk) settle(err error) {
	for _, outcome := range c.waiting {
		outcome <- err
	}
	c.waiting = nil
}

// trouble returns why an audit line would not be written now, or nil. o.mu must be held.
func (o *logWriter) trouble() error {
	isStalled := o.current != nil && time.Since(o.currentSince) >= stallTimeout
	if isStalled || o.audit == maxAuditLines {
		return cmp.Or(o.err, errStalled)
	}
	return o.err
}

func (o *logWriter) status() audit.Status {
	o.mu.Lock()
	defer o.mu.Unlock()
	return audit.Status{Err: o.trouble(), Lost: o.lost}
}

// unwritten counts the lines that are still buffered, and the dropped ones that the output has not been told of.
func (o *logWriter) unwritten() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	lines := o.lines
	for _, c := range append([]*chunk{o.current}, o.chunks...) {
		if c != nil {
			lines += bytes.Count(c.text, []byte("\n")) + c.dropped
		}
	}
	return lines
}
