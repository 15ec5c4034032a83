package consumer

import (
	"context"
	"sync"
	"time"

	"queues/engine"
)

// await waits for a time, unless that is zero, or for one of two channels, which may be
// nil. It returns false once the context has ended.
func await(ctx context.Context, clock engine.SteppedClock, until time.Time, a, b <-chan struct{}) bool {
	var fired <-chan struct{}
	if !until.IsZero() {
		timer := clock.NewTimer(until)
		defer timer.Stop()
		fired = timer.C()
	}
	clock.Select(engine.Signals{ctx.Done(), fired, a, b})
	return ctx.Err() == nil
}

// spawn runs an actor of the clock. Only actors may call await.
func spawn(clock engine.SteppedClock, group *sync.WaitGroup, actor func()) {
	clock.Begin()
	group.Go(func() {
		defer clock.End()
		actor()
	})
}

// signal sends on c without blocking. c must have a buffer of one.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
