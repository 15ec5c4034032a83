package storetest

import (
	"slices"
	"time"

	"queues/engine"
)

// modelView inspects the model's state for the randomized test, mostly to avoid calls whose results the
// contract leaves unspecified.
type modelView struct{ model *Model }

func (v modelView) now() time.Time { return v.model.clock.Now() }

// queue returns the model's queue, nil when it is deleted.
func (v modelView) queue(q *queuePair) *modelQueue { return v.model.data.queues[q.model] }

// message returns the model's message of a delivery, nil when it is gone.
func (v modelView) message(h deliveryPair) *modelMessage {
	q := v.queue(h.queue)
	ref, known := v.model.data.refs[h.model]
	if q == nil || !known {
		return nil
	}
	return q.find(ref.arrival, v.now())
}

func (v modelView) kept(h deliveryPair) bool { return v.message(h) != nil }

// isSpecified reports whether the contract specifies the effect of a reference. It does not if the message's
// last receive was released.
func (v modelView) isSpecified(h deliveryPair) bool {
	msg := v.message(h)
	return msg == nil || msg.delivery != 0
}

// size is how many messages the model keeps in a queue.
func (v modelView) size(q *queuePair) int {
	mq := v.queue(q)
	if mq == nil {
		return 0
	}
	return len(mq.messages)
}

// partitioned reports whether the store's queue has several partitions.
func (v modelView) partitioned(q *queuePair) bool {
	return v.model.anyOrder && q.kind == engine.Standard
}

// redrives reports whether a queue has a redrive policy. The contract does not
// say how the in-flight limit affects dead letters.
func (v modelView) redrives(q *queuePair) bool {
	mq := v.queue(q)
	return mq != nil && mq.Redrive != nil
}

// released reports whether a FIFO queue has a message whose only receive was released. It is unspecified
// whether a longer delay applies to such a message.
func (v modelView) released(q *queuePair) bool {
	mq := v.queue(q)
	if mq == nil || mq.Kind != engine.FIFO {
		return false
	}
	for _, msg := range mq.messages {
		if msg.receives == 0 && msg.ref != "" {
			return true
		}
	}
	return false
}

// delayedAgain reports whether a FIFO queue's delay has been raised so far that it covers a delivered
// message. The effect of releasing that message is unspecified.
func (v modelView) delayedAgain(q *queuePair, h deliveryPair) bool {
	mq := v.queue(q)
	msg := v.message(h)
	return mq != nil && msg != nil && mq.Kind == engine.FIFO && v.now().Before(msg.sent.Add(mq.Delay))
}

// avoidBecomingNoisy lowers p.Max if a group could become noisy during the receive, because it is unspecified whether
// that takes effect within the same receive.
func (v modelView) avoidBecomingNoisy(q *queuePair, p *engine.ReceiveParams) {
	mq := v.queue(q)
	if mq == nil || mq.Kind == engine.FIFO {
		return
	}

	held := make(map[string]int)
	for _, msg := range mq.messages {
		if msg.place == inFlight {
			held[msg.Group]++
		}
	}

	for group, n := range held {
		if group != "" && n < noisyInFlight && n+p.Max >= noisyInFlight {
			p.Max = 1
		}
	}
	if p.Max >= noisyInFlight {
		p.Max = noisyInFlight - 1
	}
}

// hasUnorderedMessages reports whether a queue holds dead letters that arrived together, which a move task may move
// in any order.
func (v modelView) hasUnorderedMessages(q *queuePair) bool {
	mq := v.queue(q)
	if mq == nil {
		return false
	}
	batches := make(map[uint64]int)
	for _, msg := range mq.messages {
		batches[msg.batch]++
		if msg.batch > 0 && batches[msg.batch] > 1 || msg.batch > 0 && mq.Kind == engine.FIFO {
			return true
		}
	}
	return false
}

// mayFailMidway reports whether a task could move some messages of a queue and fail at another.
func (v modelView) mayFailMidway(q *queuePair, target *engine.QueueName) bool {
	mq := v.queue(q)
	return mq != nil && slices.ContainsFunc(mq.messages, func(msg *modelMessage) bool {
		return msg.Large != nil || target == nil && msg.source != mq.messages[0].source
	})
}

// busy reports whether a task of the queue is active.
func (v modelView) busy(q *queuePair) bool {
	return slices.ContainsFunc(v.model.data.tasks(q.model), (*modelMove).active)
}

// sharesTarget reports whether an active move task may have the same target, which would leave the order of
// arrival unspecified.
func (v modelView) sharesTarget(target *engine.QueueName) bool {
	for _, t := range v.model.data.moves {
		if t.active() && (target == nil || t.Target == nil || *t.Target == *target) {
			return true
		}
	}
	return false
}

// returnable reports whether the model has something that a receive would return,
// beside what one has just returned.
func (v modelView) returnable(q *queuePair, returned []engine.Delivery) bool {
	mq := v.queue(q)
	offered := v.model.offer(mq, 0, v.now())
	return slices.ContainsFunc(offered, func(msg *modelMessage) bool {
		now := slices.ContainsFunc(returned, func(d engine.Delivery) bool { return d.ID == msg.ID })
		return !now && v.model.data.deadLetterTarget(mq, msg) == nil && msg.source != mq.Name
	})
}
