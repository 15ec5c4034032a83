package engine

import (
	"fmt"
	"sync"
)

// QueueRates limit the calls per second to each standard queue and each FIFO queue. Sends and receives are
// counted separately, and a batch or a long poll counts as one call. Zero means no limit. Each node
// applies the limits separately.
type QueueRates struct {
	Standard int
	FIFO     int
}

// rateKey identifies the token bucket for either the sends or the receives of one queue.
type rateKey struct {
	queue  QueueID
	action Action
}

// Limits are an API's additions to the engine's limits.
type Limits struct {
	// Rate is the limit in calls per second that applies if [Options].QueueRates sets none for the queue's
	// kind.
	Rate int
	// MaxSends limits the API's concurrent sends per queue on this node. Further sends get Overloaded.
	// Zero means no limit.
	MaxSends int
	// CountWaitsLate charges a long poll to the rate limit when it returns instead of when it starts.
	CountWaitsLate bool
}

// WithLimits returns a copy of the grant that also enforces an API's own limits.
func (g Grant) WithLimits(l Limits) Grant {
	g.limits = &l
	return g
}

// senders counts the concurrent sends to each queue.
type senders struct {
	mu    sync.Mutex
	count map[QueueID]int
}

// enter counts a new send to the queue, or returns false if limit sends are already in progress.
func (s *senders) enter(queue QueueID, limit int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.count[queue] >= limit {
		return false
	}
	if s.count == nil {
		s.count = make(map[QueueID]int)
	}
	s.count[queue]++
	return true
}

func (s *senders) leave(queue QueueID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count[queue]--
	if s.count[queue] == 0 {
		delete(s.count, queue)
	}
}

// throttle charges a send or receive to the queue's rate limit, and returns Throttled if the limit is
// exceeded.
func (g Grant) throttle(pay payment) error {
	limit := g.engine.options.QueueRates.Standard
	if g.Kind == FIFO {
		limit = g.engine.options.QueueRates.FIFO
	}
	if limit == 0 && g.limits != nil {
		limit = g.limits.Rate
	}
	if limit == 0 {
		return nil
	}

	wait := g.engine.rateBuckets.take(rateKey{g.ID, g.action}, Rate{PerSecond: limit}, g.engine.clock.Now(), pay)
	if wait == 0 {
		return nil
	}
	text := fmt.Sprintf("the queue is over its limit of %d %ss per second", limit, g.action)
	return &Error{Code: Throttled, Limit: LimitQueueRate, Text: text, RetryAfter: wait}
}
