package upstream

import (
	"context"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

const (
	// pulledSizesAge is how late the limit may see what consumers and other nodes have done.
	pulledSizesAge = 100 * time.Millisecond
	// Beyond MaxPullBytes, the queues get equal shares of another 1/marginDivisor of it.
	marginDivisor = 8
)

// isWithinPullLimit reports whether [Options].MaxPullBytes lets the pull store more than bytes. At the limit a queue may still
// use its share of the margin, which no other queue's backlog can take.
func (l *link) isWithinPullLimit(ctx context.Context, bytes int64) bool {
	limit := l.options.MaxPullBytes
	if limit == 0 || l.pulled.lock.Acquire(ctx) != nil {
		return true
	}
	defer l.pulled.lock.Release()

	unread := l.pulled.unread.Load()
	mayHaveReachedLimit := unread > 0 && l.pulled.total+unread+bytes >= limit
	if mayHaveReachedLimit || l.clock.Now().Sub(l.pulled.asked) >= pulledSizesAge {
		l.pulled.refresh(ctx, l.engine)
		l.pulled.asked = l.clock.Now()
	}
	if l.pulled.total+bytes < limit {
		return true
	}

	share := limit / marginDivisor / int64(max(1, l.linkCount()))
	return l.ownPulledBytes(ctx)+bytes <= share
}

// ownPulledBytes returns the size of the queue's pulled messages, including those that it has dead-lettered. The caller must
// hold l.pulled.lock.
func (l *link) ownPulledBytes(ctx context.Context) int64 {
	own := l.pulled.queues[l.id]
	bytes := own.bytes
	source, err := l.engine.Lookup(ctx, engine.QueueKey{ID: l.id})
	if err != nil {
		source = l.currentQueue()
	}

	for q := range l.deadLetterQueues(ctx, source) {
		// A dead-letter queue can also hold its own backlog and other queues' dead letters, and the store does not
		// count by source.
		if dead := l.pulled.queues[q.ID]; dead.messages > 0 {
			bytes += int64(float64(dead.bytes) * min(1, float64(own.deadLettered)/float64(dead.messages)))
		}
	}
	return bytes
}

// pulledSizes follows how many pulled bytes each queue stores, whichever node has pulled them.
type pulledSizes struct {
	// unread is about how many bytes this node has pulled since the last read.
	unread atomic.Int64

	// lock guards the other fields. Callers wait for one read of the store instead of repeating it.
	lock     background.Semaphore
	asked    time.Time
	revision engine.Revision
	queues   map[engine.QueueID]pulledSize
	total    int64
}

// pulledSize has the parts of [engine.QueueStats] that the limit needs. Only bytes is restricted to pulled messages.
type pulledSize struct {
	bytes        int64
	messages     int64
	deadLettered int64
}

// refresh reads the queues that have changed. If the store fails, the last sizes still apply.
func (p *pulledSizes) refresh(ctx context.Context, e *engine.Engine) {
	p.unread.Store(0)
	changes, err := e.Hidden().Stats(ctx, engine.StatsParams{Since: p.revision})
	if err != nil {
		return
	}

	p.revision = changes.Revision
	if !changes.Partial {
		p.queues = map[engine.QueueID]pulledSize{}
		p.total = 0
	}
	for _, q := range changes.Queues {
		p.total += q.PulledBytes - p.queues[q.Queue.ID].bytes
		p.queues[q.Queue.ID] = pulledSize{bytes: q.PulledBytes, messages: q.Messages(), deadLettered: q.Totals.DeadLettered}
	}
	for _, id := range changes.Deleted {
		p.total -= p.queues[id].bytes
		delete(p.queues, id)
	}
}
