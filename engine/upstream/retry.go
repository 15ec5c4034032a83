package upstream

import (
	"context"
	"errors"
	"slices"
	"time"

	"queues/engine"
)

// The server retries its own receives, deletes and visibility changes, because one failure would stall a FIFO
// group for a whole claim. The backoff doubles, and totals much less than [Waits].Arrival.
const (
	maxAttempts  = 4
	firstBackoff = 50 * time.Millisecond
)

func isTransient(err error) bool {
	if errors.Is(err, ErrDenied) || errors.Is(err, ErrMissing) {
		return false
	}
	return engine.HasCode(err, engine.Throttled) || engine.HasCode(err, engine.UpstreamFailed)
}

// retry calls attempt until it returns false, maxAttempts are used up, or ctx ends.
func (s *Service) retry(ctx context.Context, attempt func() (shouldRetry bool)) {
	backoff := firstBackoff
	for n := 1; attempt() && n < maxAttempts && s.sleep(ctx, backoff); n++ {
		backoff *= 2
	}
}

// retryEntries makes a batch call, and repeats it with the entries that have failed transiently. It returns the
// last outcome of each entry. The error of a whole call counts as the outcome of all its entries.
func retryEntries[T any](ctx context.Context, s *Service, entries []T, call func(context.Context, []T) ([]error, error)) []error {
	if len(entries) == 0 {
		return nil
	}

	outcomes := make([]error, len(entries))
	isFinal := make([]bool, len(entries))
	s.retry(ctx, func() (shouldRetry bool) {
		var pending []T
		var indexes []int
		for i, entry := range entries {
			if !isFinal[i] {
				pending = append(pending, entry)
				indexes = append(indexes, i)
			}
		}

		results, err := call(ctx, pending)
		if err != nil {
			results = slices.Repeat([]error{err}, len(pending))
		}

		for k, i := range indexes {
			outcomes[i] = results[k]
			isFinal[i] = !isTransient(outcomes[i])
			shouldRetry = shouldRetry || !isFinal[i]
		}
		return shouldRetry
	})
	return outcomes
}

// retryingClient retries the calls of a check, so that a single failure does not fail an operator's command. It does
// not back off, because the operator is waiting and the calls are rare.
type retryingClient struct{ Client }

func (c retryingClient) Describe(ctx context.Context) (d Description, err error) {
	err = retryAtOnce(ctx, func() error {
		d, err = c.Client.Describe(ctx)
		return err
	})
	return d, err
}

func (c retryingClient) CheckPermission(ctx context.Context, action Action) error {
	return retryAtOnce(ctx, func() error { return c.Client.CheckPermission(ctx, action) })
}

func retryAtOnce(ctx context.Context, call func() error) error {
	for attempt := 1; ; attempt++ {
		if err := call(); !isTransient(err) || attempt == maxAttempts || ctx.Err() != nil {
			return err
		}
	}
}
