package sqlite

import (
	"context"

	"queues/engine/inbox"
)

// request is one call on its way through the writer.
type request struct {
	// name is what the call is, for errors.
	name  string
	bytes int
	// run does the work. It may run more than once and starts afresh each time.
	run func(*tx) error
	// brief: it may be done on its caller's goroutine. What takes back what it
	// did for a caller that left may not: it has to notice that during a sync.
	brief bool
	// patient: once taken, the call waits for the end whatever its context says.
	patient bool
	// vanished undoes the work for a caller that left; nil when there is
	// nothing to undo.
	vanished func(*tx) error

	// err is what the last run returned.
	err error
	inbox.Ticket
}

// Busy reports that a call with so many bytes of bodies would be refused now
// because too much waits for the disk. It does not block.
func (s *Store) Busy(bytes int64) bool { return s.writer.inbox.Busy(bytes) }

// do hands a request to the writer and waits for its outcome, or for the end
// of the context; alone, it does the request itself.
func (s *Store) do(ctx context.Context, r *request) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	w := s.writer
	w.callers.Add(1)
	defer w.callers.Add(-1)
	if r.brief && w.alone(r) {
		return r.Err()
	}
	if err := w.inbox.Put(r, r.bytes, false); err != nil {
		return err
	}
	return r.Await(ctx, r.name, r.patient)
}

// enter begins a call; every entered call is waited for by Close.
func (s *Store) enter(ctx context.Context) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closing {
		return errClosed()
	}
	if err := s.failed.Load(); err != nil {
		return *err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	s.calls.Add(1)
	return nil
}
