package gateway

import (
	"fmt"
	"sync/atomic"
	"time"
)

// stuckAfter is how long the server may work on a request, with none finished
// meanwhile, before it counts as stuck.
const stuckAfter = 3 * time.Second

// workTracker tracks whether requests make progress. Work on a request lasts from the arrival
// of its body to the start of its response, excluding waits for messages. Tracking
// costs a few atomic operations; callers supply the time.
type workTracker struct {
	began time.Time
	// count is the number of requests being worked on. busySince is when it last rose from
	// zero, and ended is when it last fell. Both are relative to began.
	count     atomic.Int64
	busySince atomic.Int64
	ended     atomic.Int64
}

// now returns the time since the server was created.
func (w *workTracker) now() time.Duration { return time.Since(w.began) }

// enter records that work on a request starts or resumes. It stores the time first, so a reader that sees
// the new count also sees the new time.
func (w *workTracker) enter(now time.Duration) {
	if w.count.Load() == 0 {
		w.busySince.Store(int64(now))
	}
	w.count.Add(1)
}

// leave records that work on a request has finished or paused.
func (w *workTracker) leave(now time.Duration) {
	w.ended.Store(int64(now))
	w.count.Add(-1)
}

// progress returns the number of requests being worked on and the time without progress.
func (w *workTracker) progress() (requests int64, silent time.Duration) {
	requests = w.count.Load()
	silent = w.now() - time.Duration(max(w.busySince.Load(), w.ended.Load()))
	return requests, silent
}

// Stuck returns an error for operators if requests have been in progress for three
// seconds beyond [Options.LockWait] and none has finished. Requests waiting for messages
// or for their client do not count.
func (s *Server) Stuck() error {
	requests, silent := s.work.progress()
	if requests == 0 || silent < stuckAfter+s.options.LockWait {
		return nil
	}
	return fmt.Errorf("requests are stuck: none has finished for %s, and %d are being worked on; the disk may hang, or the machine may be overloaded",
		silent.Round(100*time.Millisecond), requests)
}
