package upstream

import (
	"context"
	"slices"
	"time"

	"queues/engine"
)

// Acknowledge deletes messages from q's upstream by their upstream receipt handles, and returns one error
// or nil per handle. It works in every migration stage.
func (s *Service) Acknowledge(ctx context.Context, q *engine.Queue, handles []string) ([]error, error) {
	l, err := s.linkOf(ctx, q)
	if err != nil {
		return nil, err
	}
	if l == nil {
		return unknownHandles(len(handles)), nil
	}

	cached, _ := l.cached()
	if err := l.checkUsable(cached); err != nil {
		return nil, err
	}
	return l.remote().Delete(ctx, handles)
}

// ChangeVisibility forwards visibility timeout changes to q's upstream, and returns one error or nil per
// change. For a FIFO queue, a longer timeout can postpone the switch to the Local stage.
func (s *Service) ChangeVisibility(ctx context.Context, q *engine.Queue, changes []engine.HandleChange) ([]error, error) {
	l, current, err := s.open(ctx, q)
	if err != nil {
		return nil, err
	}
	if !current.exists() {
		return unknownHandles(len(changes)), nil
	}
	if err := l.checkUsable(current); err != nil {
		return nil, err
	}

	var longest time.Duration
	for _, change := range changes {
		longest = max(longest, change.Timeout)
	}
	// All handles have expired after HeldUntil, so an invalid handle must not postpone a switch.
	if l.clock.Now().Before(current.HeldUntil) {
		if _, err := l.recordInFlight(ctx, current, longest); err != nil {
			return nil, err
		}
	}

	return l.remote().ChangeVisibility(ctx, changes)
}

func unknownHandles(n int) []error {
	return slices.Repeat([]error{&engine.Error{Code: engine.UnknownReceipt, Text: "the receipt handle was not issued here"}}, n)
}

// recordInFlight extends HeldUntil to cover a message that a FIFO consumer keeps in flight upstream for d, because
// that message hides the rest of its group from the pull. It returns the updated state.
func (l *link) recordInFlight(ctx context.Context, current state, d time.Duration) (state, error) {
	until := l.clock.Now().Add(d)
	if !l.isFIFO || !until.After(current.HeldUntil) {
		return current, nil
	}
	return l.update(ctx, func(s *state) {
		if until.After(s.HeldUntil) {
			// Extend further than needed, so that the next calls are already covered and need no write.
			s.HeldUntil = until.Add(l.options.Waits.Quiet)
		}
	})
}
