package engine

import (
	"errors"
	"fmt"
	"time"
)

// QueueRates bound how many sends a second one queue takes, and how many receives,
// by its kind; zero for no bound. A batch counts once, and so does a receive that
// waits. Each living node allows an equal part.
type QueueRates struct{ Standard, FIFO int }

// lane is the sends or the receives of one queue.
type lane struct {
	queue  QueueID
	action Action
}

// throttle counts a send or a receive, and returns Throttled for one too many.
func (g Grant) throttle() error {
	limit := g.engine.options.QueueRates.Standard
	if g.Kind == FIFO {
		limit = g.engine.options.QueueRates.FIFO
	}
	if limit == 0 {
		return nil
	}
	wait := g.engine.lanes.Take(lane{g.ID, g.action}, Rate{PerSecond: limit}, g.engine.clock.Now())
	if wait == 0 {
		return nil
	}
	text := fmt.Sprintf("the queue is over its limit of %d %ss a second%s", limit, g.action, g.engine.lanes.Sharing())
	return &Error{Code: Throttled, Text: text, RetryAfter: wait}
}

// RetryAfter returns how long the caller should wait after err; zero if that is
// not known.
func RetryAfter(err error) time.Duration {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.RetryAfter
	}
	return 0
}
