package server

import (
	"context"
	"sync"
	"time"

	"queues/engine/base/realtime"
)

// recheckInterval is the least time between the checks that end a notice.
const recheckInterval = 2 * time.Second

// checkUntilResolved calls check, and repeats it in the background until it reports true or stop is called. On a
// large server, the checks take at most 1 % of the time.
func checkUntilResolved(ctx context.Context, check func(context.Context) (isResolved bool)) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	began := time.Now()
	isResolved := check(ctx)

	var checking sync.WaitGroup
	checking.Go(func() {
		for !isResolved && realtime.Sleep(ctx, max(recheckInterval, 100*time.Since(began))) {
			began = time.Now()
			isResolved = check(ctx)
		}
	})

	return func() {
		cancel()
		checking.Wait()
	}
}
