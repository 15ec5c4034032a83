package upstream

import (
	"cmp"
	"context"
	"iter"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
)

// The pull ignores the storage limits, and an exemption ([engine.Settings].ExemptBytes) keeps its messages from taking the
// room of senders. Until the queue is Local, the exemption is unlimited. Then it grows by what is pulled, and shrinks to what
// the queue and its dead-letter queues still hold. It therefore never ends while it covers a pulled message.

// shrinkInterval is how often an exemption shrinks. It is long because each change is a write that every node reads.
const shrinkInterval = 10 * time.Second

func (s *Service) hasLimits() bool { return s.engine.MaxBytes() != engine.ByteLimits{} }

func (s *Service) smallestLimit() int64 {
	limits := s.engine.MaxBytes()
	return min(cmp.Or(limits.Queue, limits.Account), cmp.Or(limits.Account, limits.Queue))
}

func (s *Service) statsOf(ctx context.Context, q *engine.Queue) (engine.QueueStats, error) {
	stats, err := s.engine.Hidden().Stats(ctx, engine.StatsParams{Queue: q.ID})
	if err != nil {
		return engine.QueueStats{}, err
	}
	return stats.Queues[0], nil
}

// deadLetterQueues yields the [engine.Queue.DeadLetterQueues] of q.
func (s *Service) deadLetterQueues(ctx context.Context, q *engine.Queue) iter.Seq[*engine.Queue] {
	return q.DeadLetterQueues(func(name engine.QueueName) *engine.Queue {
		dead, _ := s.engine.LookupName(ctx, name) // a queue that cannot be found gets no dead letters
		return dead
	})
}

// hasRoom reports whether a queue is under half of each limit, and its account would be under 90% with added more bytes.
func (s *Service) hasRoom(ctx context.Context, q *engine.Queue, added int64) bool {
	if !s.hasLimits() {
		return true
	}
	if stats, err := s.statsOf(ctx, q); err != nil || stats.Bytes > s.smallestLimit()/2 {
		return false
	}

	limit := s.engine.MaxBytes().Account
	room := limit/10*9 - added
	return limit == 0 || room > 0 && s.engine.Local(q).CheckSize(ctx, engine.ByteLimits{Account: room}) == nil
}

// usedExemption returns how much of its exemption a queue and its dead-letter queues can still need.
func (s *Service) usedExemption(ctx context.Context, q *engine.Queue) (int64, error) {
	if q.ExemptBytes == 0 {
		return 0, nil
	}

	// The source is read first, so that a message that is dead-lettered meanwhile is not missed.
	source, err := s.statsOf(ctx, q)
	if err != nil {
		return 0, err
	}

	held := source.Bytes
	for dead := range s.deadLetterQueues(ctx, q) {
		if dead.Exempt() == engine.AllBytes { // its own exemption covers it
			continue
		}

		stats, err := s.statsOf(ctx, dead)
		if err != nil {
			return 0, err
		}
		held += stats.Bytes
	}
	return min(held, q.ExemptBytes), nil
}

// followSize keeps the exemption up to date with the stage and the size, until the lease has ended.
func (p *puller) followSize(ctx context.Context) {
	for isPulling := true; isPulling; {
		_, stage := p.cached()
		isPulling = p.term.Err() == nil
		_ = p.committer.shrinkExemption(ctx) // the next round tries again

		waiting, cancel := context.WithCancel(p.term)
		stop := context.AfterFunc(stage, cancel)
		p.sleep(waiting, shrinkInterval)
		stop()
		cancel()
	}
}

// shrinkExemption takes back the part of the exemption that covers no pulled message.
func (c *committer) shrinkExemption(ctx context.Context) error {
	if err := c.committing.Acquire(ctx); err != nil {
		return err
	}
	defer c.committing.Release()

	unused := c.prepaid
	c.prepaid = 0
	return c.changeExemption(ctx, func(q *engine.Queue) (int64, error) {
		used, err := c.usedExemption(ctx, q)
		return min(used, max(0, q.ExemptBytes-unused)), err
	})
}

// growExemption makes the exemption cover messages before their commit. It adds an eighth of a limit in advance, so that
// most commits need no change. The caller must hold c.committing.
func (c *committer) growExemption(ctx context.Context, messages []engine.NewMessage) error {
	prepaid := c.prepaid
	err := c.changeExemption(ctx, func(q *engine.Queue) (int64, error) {
		var added int64
		if prepaid -= storedSize(messages); prepaid < 0 {
			added = c.smallestLimit()/8 - prepaid
			prepaid += added
		}
		return min(q.ExemptBytes+added, engine.AllBytes), nil
	})
	if err == nil {
		c.prepaid = prepaid
	}
	return err
}

// changeExemption stores the result of inLocal as the exemption of a queue in Local, and exempts any other queue entirely.
func (c *committer) changeExemption(ctx context.Context, inLocal func(*engine.Queue) (int64, error)) error {
	cached, _ := c.cached()
	if !c.hasLimits() || !cached.exists() {
		return nil
	}

	q, err := c.engine.Lookup(ctx, engine.QueueKey{ID: c.id})
	if err != nil {
		return err
	}

	wanted := int64(engine.AllBytes)
	if cached.Stage == Local {
		if wanted, err = inLocal(q); err != nil {
			return err
		}
	}
	if wanted == q.ExemptBytes {
		return nil
	}
	return c.engine.Local(q).SetExemptBytes(ctx, wanted)
}

// encryptionOverhead is more than encryption adds to a stored message.
const encryptionOverhead = 128

// storedSize returns at least the bytes that messages add to their queue.
func storedSize(messages []engine.NewMessage) (bytes int64) {
	for i := range messages {
		m := &messages[i].Message
		bytes += int64(len(codec.EncodeMessage(m)) + m.BodySize() + encryptionOverhead)
	}
	return bytes
}
