package sqlite

import (
	"context"

	"queues/engine/store/internal/batch"
)

// request is one call on its way through the writer.
type request struct {
	// name describes the call in errors.
	name  string
	bytes int
	// run does the work. It may run more than once and starts afresh each time.
	run func(*tx) error
	// brief lets the request run on its caller's goroutine. A request with vanished
	// cannot be brief: it must notice a cancellation during the sync.
	brief bool
	// patient makes the caller ignore its context once the writer takes the
	// request.
	patient bool
	// vanished undoes the work for a caller that left; nil when there is
	// nothing to undo.
	vanished func(*tx) error

	// err is what the last run returned.
	err error
	batch.Ticket
}

// Busy reports whether the writer's backlog is too long to accept a call with
// the given body size. It does not block.
func (s *Store) Busy(bytes int64) bool { return s.writer.inbox.Busy(bytes) }

// do hands a request to the writer and waits for its outcome, or for the end of
// the context. A lone caller runs a brief request itself.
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

// enter begins a call. Close waits for all entered calls.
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
