package store

import (
	"time"

	"queues/engine/store/internal/rules"
)

const (
	// maxQueueBytes limits what one queue keeps in the cache.
	maxQueueBytes = 2 << 20
	// idleAfter is how long after its last commit a queue counts as idle.
	idleAfter = 100 * time.Millisecond
)

// cache keeps a worker's queues and their working sets in memory between transactions. In a cluster, each
// transaction verifies the cached states against the database. A nil cache keeps nothing.
type cache struct {
	queues map[rules.Number]*rules.Queue
	// bytes and limit are in bytes.
	bytes int
	limit int
	// trimmed is when trimIdle last shrank the idle queues.
	trimmed rules.Time
}

// take removes a queue from the cache and returns it; nil if it is not there.
func (c *cache) take(number rules.Number) *rules.Queue {
	if c == nil {
		return nil
	}
	q := c.queues[number]
	if q != nil {
		delete(c.queues, number)
		c.bytes -= q.MemoryBytes()
	}
	return q
}

// put adds a queue to the cache after its commit. If the cache is full, it first shrinks working sets and
// then evicts random queues.
func (c *cache) put(q *rules.Queue) {
	if c == nil || c.limit == 0 {
		return
	}
	if c.queues == nil {
		c.queues = make(map[rules.Number]*rules.Queue)
	}

	now := q.Now()
	q.Committed()
	if c.bytes+q.MemoryBytes() > c.limit {
		c.trimIdle(now)
	}

	free := c.limit - c.bytes
	q.Shrink(min(maxQueueBytes, max(free, c.fairShare())))
	c.queues[q.Number] = q
	c.bytes += q.MemoryBytes()

	if c.bytes <= c.limit {
		return
	}
	for number := range c.queues {
		c.take(number)
		if c.bytes <= c.limit {
			return
		}
	}
}

// fairShare returns the number of bytes that a queue may keep even when the cache is full.
func (c *cache) fairShare() int { return c.limit / 64 }

// trimIdle shrinks the idle queues to their fair share. Otherwise they would hold their memory forever,
// and a busy queue would lose its prefetched rows at every commit.
func (c *cache) trimIdle(now rules.Time) {
	idleSince := now.Back(idleAfter)
	if c.trimmed > idleSince {
		return
	}
	c.trimmed = now

	for _, q := range c.queues {
		if q.State.Committed <= idleSince {
			c.bytes -= q.MemoryBytes()
			q.Shrink(c.fairShare())
			c.bytes += q.MemoryBytes()
		}
	}
}

func (c *cache) clear() {
	c.queues = nil
	c.bytes = 0
}
