package storetest

import (
	"slices"
	"time"

	"queues/engine"
)

// addWaiter adds a simulated waiter to an empty queue. It retries when woken, or at
// the due time that the receive returned.
func (rt *randomTest) addWaiter(q *queuePair, due time.Time) {
	if reports := rt.wakeWaiters(); reports[q.real].Ready == 0 {
		rt.waiters[q] = due
	}
}

// wakeWaiters wakes the simulated waiters that have a report or whose due time has passed, as the engine does. It
// returns the reports since its last call.
func (rt *randomTest) wakeWaiters() map[engine.QueueID]engine.Report {
	reports := rt.e.log.take()
	now := rt.e.clock.Now()
	for q, due := range rt.waiters {
		r := reports[q.real]
		due = earlier(due, r.Due)
		rt.waiters[q] = due
		if r.Ready > 0 || r.Deleted || !due.IsZero() && !now.Before(due) {
			delete(rt.waiters, q)
		}
	}
	return reports
}

// receivable reports whether the model would return a message.
func (rt *randomTest) receivable(q *queuePair) bool {
	mq := rt.view.queue(q)
	if mq == nil || mq.Paused {
		return false
	}
	now := rt.e.clock.Now()
	if mq.Kind == engine.FIFO {
		left, _ := rt.model.data.readable(mq, mq.receivableInOrder(nil, now), rt.unreadable(q))
		return len(left) > 0
	}
	for _, msg := range mq.messages {
		if !mq.expired(msg, now) && (msg.place == visible || !now.Before(msg.due)) && !slices.Contains(rt.unreadable(q), msg.Key) {
			return true
		}
	}
	return false
}

// checkWaiters wakes the waiters and checks that none sleeps while a message is
// receivable.
func (rt *randomTest) checkWaiters() {
	rt.t.Helper()
	rt.wakeWaiters()
	for _, q := range rt.queues {
		if _, waits := rt.waiters[q]; waits && q.kind == engine.FIFO && rt.receivable(q) {
			// Only a sweep notices that a message has expired.
			rt.e.drain()
			rt.wakeWaiters()
		}

		due, waits := rt.waiters[q]
		switch {
		case !waits:
			continue
		case rt.receivable(q):
			rt.log.failf("a message of %v can be received and whoever waits for it was not told; due %v", q, due)
		case q.deleted:
			rt.log.failf("%v is deleted and whoever waits there was not told", q)
		}
	}
}
