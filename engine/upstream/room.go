package upstream

import (
	"cmp"
	"context"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
)

// The pull ignores the storage limits, and an exemption ([engine.Settings].ExemptBytes) keeps its messages from taking the
// room of senders. The exemption covers the whole queue until it is Local, and it becomes Local only when it has room.

// sizeInterval is how often a queue's size is read while something depends on it.
const sizeInterval = time.Second

// size holds the stored bytes of a queue, and of the dead-letter queues that depend on its exemption.
type size struct {
	own  int64
	dead int64
	// exemption is the queue's ExemptBytes.
	exemption int64
}

func (s *Service) sizeOfQueue(ctx context.Context, id engine.QueueID) (size, error) {
	stats, err := s.engine.Hidden().Stats(ctx, engine.StatsParams{Queue: id})
	if err != nil {
		return size{}, err
	}
	q := stats.Queues[0].Queue
	z := size{own: stats.Queues[0].Bytes, exemption: q.ExemptBytes}

	byName := func(name engine.QueueName) *engine.Queue {
		dead, _ := s.engine.LookupName(ctx, name) // a queue that cannot be found gets no dead letters
		return dead
	}
	for dead := range q.DeadLetterQueues(byName) {
		if dead.Exempt() == engine.AllBytes {
			continue
		}

		stats, err := s.engine.Hidden().Stats(ctx, engine.StatsParams{Queue: dead.ID})
		if err != nil {
			return size{}, err
		}
		z.dead += stats.Queues[0].Bytes
	}
	return z, nil
}

// fits reports whether a queue would leave half of each limit to senders without its exemption, after it has stored
// incoming bytes. A queue that is nearly empty needs only an account that is not nearly full.
func (s *Service) fits(ctx context.Context, q *engine.Queue, z size, incoming int64) bool {
	limits := s.engine.MaxBytes()
	if limits.Queue > 0 && z.own+incoming > limits.Queue/2 {
		return false
	}
	if limits.Account == 0 {
		return true
	}

	added := min(z.own, z.exemption) + min(z.dead, z.exemption) + incoming
	room := limits.Account/2 - added
	if added <= limits.Account/100 {
		room = limits.Account / 10 * 9
	}
	return room > 0 && s.engine.Local(q).CheckSize(ctx, engine.ByteLimits{Account: room}) == nil
}

// hasRoom reports whether a queue is small enough to be Local, after it has stored incoming bytes. Its dead letters do not
// hold it back.
func (s *Service) hasRoom(ctx context.Context, q *engine.Queue, incoming int64) bool {
	if !s.hasLimits() {
		return true
	}

	z, err := s.sizeOfQueue(ctx, q.ID)
	return err == nil && s.fits(ctx, q, size{own: z.own, exemption: z.exemption}, incoming)
}

func (s *Service) hasLimits() bool { return s.engine.MaxBytes() != engine.ByteLimits{} }

func (s *Service) smallestLimit() int64 {
	limits := s.engine.MaxBytes()
	return min(cmp.Or(limits.Queue, limits.Account), cmp.Or(limits.Account, limits.Queue))
}

// followSize keeps the exemption up to date until the lease ends, and once more for a rollback that has ended it.
func (p *puller) followSize(ctx context.Context) {
	for p.sleep(p.term, sizeInterval) {
		p.committer.refreshExemption(ctx)
	}
	p.committer.refreshExemption(ctx)
}

// refreshExemption adjusts the exemption to the stage and the size. After a failure, the next commit or refresh does that.
func (c *committer) refreshExemption(ctx context.Context) {
	select {
	case c.committing <- struct{}{}:
		defer c.committing.Release()
		_ = c.exempt(ctx, nil)
	case <-ctx.Done():
	}
}

// exempt stores the exemption that the queue needs before it gets messages. The caller must hold c.committing.
func (c *committer) exempt(ctx context.Context, messages []engine.NewMessage) error {
	cached, _ := c.cached()
	if !c.hasLimits() || !cached.exists() {
		return nil
	}

	q, err := c.engine.Lookup(ctx, engine.QueueKey{ID: c.id})
	if err != nil {
		return err
	}

	if cached.Stage == Local && q.ExemptBytes > 0 {
		if err := c.endingExemption.Acquire(ctx); err != nil {
			return err
		}
		defer c.endingExemption.Release()
	}

	wanted := int64(engine.AllBytes)
	if cached.Stage == Local {
		if wanted, err = c.exemptionInLocal(ctx, q, storedSize(messages)); err != nil {
			return err
		}
	}
	if wanted == q.ExemptBytes {
		return nil
	}

	if err := c.engine.Local(q).SetExemptBytes(ctx, wanted); err != nil {
		c.prepaid = 0
		return err
	}
	return nil
}

// exemptionInLocal returns zero for a queue that fits. Otherwise the exemption grows by what is pulled, and shrinks with the
// queue. It moves in steps of an eighth of a limit, because each change is a write.
func (c *committer) exemptionInLocal(ctx context.Context, q *engine.Queue, incoming int64) (int64, error) {
	if incoming == 0 && q.ExemptBytes == 0 {
		return 0, nil
	}

	z, err := c.sizeOfQueue(ctx, q.ID)
	if err != nil {
		return 0, err
	}
	if c.fits(ctx, q, z, incoming) {
		c.prepaid = 0
		return 0, nil
	}

	step := 1 + c.smallestLimit()/8
	exemption := min(z.exemption, ((z.own+z.dead)/step+1)*step)
	if c.prepaid -= incoming; c.prepaid < 0 {
		exemption += step - c.prepaid
		c.prepaid = step
	}
	return exemption, nil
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
