package storetest

import (
	"slices"

	"queues/engine"
)

// message returns the model's message of a delivery, nil when it is gone.
func (w *walk) message(h walkHandle) *modelMessage {
	q := w.model.world.queues[h.queue.model]
	ref, known := w.model.world.refs[h.model]
	if q == nil || !known {
		return nil
	}
	return q.find(ref.arrival, w.e.clock.Now())
}

func (w *walk) kept(h walkHandle) bool { return w.message(h) != nil }

// decided reports whether the contract fixes what a reference does: it does not
// for the references of a message whose last receive was released.
func (w *walk) decided(h walkHandle) bool {
	msg := w.message(h)
	return msg == nil || msg.delivery != 0
}

// size is how many messages the model keeps in a queue.
func (w *walk) size(q *walkQueue) int {
	mq := w.model.world.queues[q.model]
	if mq == nil {
		return 0
	}
	return len(mq.messages)
}

// redrives reports whether a queue has a redrive policy. The contract does not
// say how the in-flight limit affects dead letters.
func (w *walk) redrives(q *walkQueue) bool {
	mq := w.model.world.queues[q.model]
	return mq != nil && mq.Redrive != nil
}

// released reports whether a message of a FIFO queue was received and released
// as if it had not been. Whether a longer delay delays it again is open.
func (w *walk) released(q *walkQueue) bool {
	mq := w.model.world.queues[q.model]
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

// delayedAgain reports whether the release of a delivery would meet a delay that
// has become longer since. What that does is open too.
func (w *walk) delayedAgain(q *walkQueue, h walkHandle) bool {
	mq := w.model.world.queues[q.model]
	msg := w.message(h)
	return mq != nil && msg != nil && mq.Kind == engine.FIFO && w.e.clock.Now().Before(msg.sent.Add(mq.Delay))
}

// quieten asks for a single message where a larger receive would make a group
// noisy on its way: whether that counts at once is open.
func (w *walk) quieten(q *walkQueue, p *engine.ReceiveParams) {
	mq := w.model.world.queues[q.model]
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
		if group != "" && n < noisyHeld && n+p.Max >= noisyHeld {
			p.Max = 1
		}
	}
	if p.Max >= noisyHeld {
		p.Max = noisyHeld - 1
	}
}

// unsettled reports whether the contract leaves open which messages of a queue a
// task moves first: dead letters that came together.
func (w *walk) unsettled(q *walkQueue) bool {
	mq := w.model.world.queues[q.model]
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

// busy reports whether a task of the queue is active.
func (w *walk) busy(q *walkQueue) bool {
	return slices.ContainsFunc(w.model.world.tasks(q.model), (*modelMove).active)
}

// crosses reports whether an active task may move to the same queue, so that the
// order of what arrives there would be open.
func (w *walk) crosses(target *engine.QueueName) bool {
	for _, t := range w.model.world.moves {
		if t.active() && (target == nil || t.Target == nil || *t.Target == *target) {
			return true
		}
	}
	return false
}

// returnable reports whether the model has something that a receive would return,
// beside what one has just returned.
func (w *walk) returnable(q *walkQueue, returned []engine.Delivery) bool {
	mq := w.model.world.queues[q.model]
	offered, _ := w.model.offer(mq, w.e.clock.Now())
	return slices.ContainsFunc(offered, func(msg *modelMessage) bool {
		now := slices.ContainsFunc(returned, func(d engine.Delivery) bool { return d.ID == msg.ID })
		return !now && w.model.world.deadLetters(mq, msg) == nil && msg.source != mq.Name
	})
}
