package store

import "queues/engine/store/internal/rules"

// maxQueueBytes limits what one queue keeps in the cache.
const maxQueueBytes = 2 << 20

// cache keeps the queues of a worker, with their working sets, between transactions. In a
// cluster each transaction compares them with the database. A nil cache keeps nothing.
type cache struct {
	queues map[rules.Number]*rules.Queue
	// weight and limit are in bytes.
	weight, limit int
}

// take removes a queue from the cache and returns it; nil if it is not there.
func (c *cache) take(number rules.Number) *rules.Queue {
	if c == nil {
		return nil
	}
	q := c.queues[number]
	if q != nil {
		delete(c.queues, number)
		c.weight -= q.Weight()
	}
	return q
}

// put keeps a queue after its commit. It evicts random ones to make room.
func (c *cache) put(q *rules.Queue) {
	if c == nil || c.limit == 0 {
		return
	}
	if c.queues == nil {
		c.queues = make(map[rules.Number]*rules.Queue)
	}
	free := c.limit - c.weight
	fairShare := c.limit / 64
	q.Committed(min(maxQueueBytes, max(free, fairShare)))
	c.queues[q.Number] = q
	c.weight += q.Weight()
	if c.weight <= c.limit {
		return
	}
	for number := range c.queues {
		c.take(number)
		if c.weight <= c.limit {
			return
		}
	}
}

func (c *cache) clear() {
	c.queues = nil
	c.weight = 0
}
