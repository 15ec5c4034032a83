package upstream

import (
	"context"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

// pulledSizesAge is how late the limit may see what consumers and other nodes have done.
const pulledSizesAge = 100 * time.Millisecond

// These are the divisors of [Options].MaxPullBytes that give the room beyond it. The shares and the dead letters together
// leave part of the room for FIFO switches free.
const (
	sharesDivisor      = 8
	deadLettersDivisor = 4
	fifoSwitchDivisor  = 2
)

// pullShare returns how many pulled bytes each queue may hold, whatever the other queues hold.
func (s *Service) pullShare() int64 {
	return s.options.MaxPullBytes / sharesDivisor / int64(max(1, s.linkCount()))
}

// isWithinPullLimit reports whether [Options].MaxPullBytes lets a queue pull more than bytes. At the limit a queue may still
// fill its share. Dead letters leave that share, so a quarter beyond the limit its dead-letter queues count toward it too.
func (s *Service) isWithinPullLimit(ctx context.Context, id engine.QueueID, bytes int64) bool {
	limit := s.options.MaxPullBytes
	if limit == 0 {
		return true
	}

	all, held := s.pulledBytes(ctx, id, bytes)
	if all+bytes < limit {
		return true
	}

	if all+bytes >= limit+limit/deadLettersDivisor {
		q, err := s.engine.Lookup(ctx, engine.QueueKey{ID: id})
		if err != nil {
			return false
		}
		for dead := range s.deadLetterQueues(ctx, q) {
			_, deadBytes := s.pulledBytes(ctx, dead.ID, bytes)
			held += deadBytes
		}
	}
	return held+bytes <= s.pullShare()
}

// mayPullToSwitch reports whether a FIFO queue may pull more than bytes beyond its share, because it is switching to Local and
// its backlog is no larger than a share. Only polls can complete that switch, even if the upstream is empty.
func (l *link) mayPullToSwitch(ctx context.Context, bytes int64) bool {
	if cached, _ := l.cached(); !l.isFIFO || !cached.isSwitchingToLocal() {
		return false
	}

	limit := l.options.MaxPullBytes
	if all, _ := l.pulledBytes(ctx, l.id, bytes); all+bytes >= limit+limit/fifoSwitchDivisor {
		return false
	}

	waiting, err := l.countWaiting(ctx)
	if err != nil {
		return false
	}
	stats, err := l.statsOf(ctx, l.currentQueue())
	return err == nil && backlogBytes(&stats, waiting) <= l.pullShare()
}

// pulledBytes returns the size of the stored pulled messages in all queues, and in one queue. The caller is about to pull
// wanted bytes. Both sizes are zero if ctx has ended.
func (s *Service) pulledBytes(ctx context.Context, id engine.QueueID, wanted int64) (all, held int64) {
	if s.pulled.lock.Acquire(ctx) != nil {
		return 0, 0
	}
	defer s.pulled.lock.Release()

	unread := s.pulled.unread.Load()
	mayHaveReachedLimit := unread > 0 && s.pulled.total+unread+wanted >= s.options.MaxPullBytes
	if mayHaveReachedLimit || s.clock.Now().Sub(s.pulled.asked) >= pulledSizesAge {
		s.pulled.refresh(ctx, s.engine)
		s.pulled.asked = s.clock.Now()
	}
	return s.pulled.total, s.pulled.queues[id]
}

// pulledSizes follows how many pulled bytes each queue stores, whichever node has pulled them.
type pulledSizes struct {
	// unread is about how many bytes this node has pulled since the last read.
	unread atomic.Int64

	// lock guards the other fields. Callers wait for one read of the store instead of repeating it.
	lock     background.Semaphore
	asked    time.Time
	revision engine.Revision
	queues   map[engine.QueueID]int64
	total    int64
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
		p.queues = map[engine.QueueID]int64{}
		p.total = 0
	}
	for _, q := range changes.Queues {
		p.total += q.PulledBytes - p.queues[q.Queue.ID]
		p.queues[q.Queue.ID] = q.PulledBytes
	}
	for _, id := range changes.Deleted {
		p.total -= p.queues[id]
		delete(p.queues, id)
	}
}
