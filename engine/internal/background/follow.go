package background

import (
	"context"
	"time"

	"queues/engine"
)

// Follow calls refresh after each signal until ctx is canceled, and retries a failure after a second, slowing down to
// a minute. It waits in real time, and is not an actor.
//
// Changes returns the next signals, and must leave the last one free. Pending is its result from before the caller's own
// refresh, and err is the result of that refresh. OnFailure gets the first error of each series of failures.
func Follow(ctx context.Context, pending engine.Signals, err error, changes func() engine.Signals, refresh func() error, onFailure func(error)) {
	for delay := time.Duration(0); ; {
		retry, cancel := ctx, func() {}
		if err == nil {
			delay = 0
		} else {
			if delay == 0 {
				onFailure(err)
			}
			delay = min(max(2*delay, time.Second), time.Minute)
			retry, cancel = context.WithTimeout(ctx, delay)
		}

		pending[len(pending)-1] = retry.Done()
		pending.Select()
		cancel()
		if ctx.Err() != nil {
			return
		}

		pending = changes()
		err = refresh()
	}
}
