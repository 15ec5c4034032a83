package push

import (
	"context"
	"slices"
	"sync"

	"queues/engine"
)

// accountSlotsPerFree is how many slots an account may hold for each slot that remains free.
const accountSlotsPerFree = 7

// slotOwner identifies a subscription in the quota. Alarms have no account.
type slotOwner struct {
	account      string
	subscription string
}

// quota divides a node's concurrent requests among its subscriptions.
//
// Half of the slots are reserved for the first request of each subscription, so slow endpoints cannot
// block other endpoints until they fill that half. A subscription gets a slot from the shared half only if
// it holds no more slots than remain free there. Each subscription's share therefore shrinks as more
// endpoints become slow.
//
// An account could still fill the node by creating many subscriptions, so it may take only seven
// eighths of the slots that other accounts do not hold.
type quota struct {
	size     int
	limitLog *engine.LimitLog

	mu            sync.Mutex
	used          int
	held          map[slotOwner]int // no zeros
	heldByAccount map[string]int    // no zeros
	waiting       []*waiter         // oldest first
}

type waiter struct {
	owner    slotOwner
	admitted chan struct{}
}

// acquire waits until owner may start another concurrent push request, or ctx is canceled. On success the
// caller must call release.
func (q *quota) acquire(ctx context.Context, owner slotOwner) error {
	q.mu.Lock()
	if q.admit(owner) {
		q.mu.Unlock()
		return nil
	}

	w := &waiter{owner, make(chan struct{})}
	q.waiting = append(q.waiting, w)
	q.mu.Unlock()
	q.limitLog.Record(engine.LimitPushes)

	select {
	case <-w.admitted:
		return nil
	case <-ctx.Done():
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	i := slices.Index(q.waiting, w)
	if i < 0 {
		return nil // admitted meanwhile
	}
	q.waiting = slices.Delete(q.waiting, i, i+1)
	return ctx.Err()
}

// release frees a slot and wakes the waiters that can now get a slot.
func (q *quota) release(owner slotOwner) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.used--
	q.held[owner]--
	if q.held[owner] == 0 {
		delete(q.held, owner)
	}
	q.heldByAccount[owner.account]--
	if q.heldByAccount[owner.account] == 0 {
		delete(q.heldByAccount, owner.account)
	}

	q.waiting = slices.DeleteFunc(q.waiting, func(w *waiter) bool {
		admitted := q.admit(w.owner)
		if admitted {
			close(w.admitted)
		}
		return admitted
	})
}

// admit counts one more concurrent push request for owner, and reports whether it did. It returns false if
// owner or its account already has its fair share of the quota. q.mu must be held.
func (q *quota) admit(owner slotOwner) bool {
	sharedLeft := q.size/2 - (q.used - len(q.held))
	free := q.size - q.used
	if q.heldByAccount[owner.account] >= accountSlotsPerFree*free || q.held[owner] > sharedLeft {
		return false
	}
	q.used++
	q.held[owner]++
	q.heldByAccount[owner.account]++
	return true
}
