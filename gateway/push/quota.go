package push

import (
	"context"
	"slices"
	"sync"
)

// quota divides a node's concurrent requests among its subscriptions.
//
// Half of the slots are reserved for each subscription's first request, so slow endpoints
// block no others until they fill that half. A subscription gets a slot from the other half
// only while it holds no more than remain free. So each share shrinks as more endpoints
// become slow.
type quota struct {
	size int

	mu      sync.Mutex
	used    int
	held    map[string]int // by subscription; no zeros
	waiting []*waiter      // oldest first
}

type waiter struct {
	owner    string
	admitted chan struct{}
}

// acquire waits for a slot. On success the caller must call release.
func (r *quota) acquire(ctx context.Context, owner string) error {
	r.mu.Lock()
	if r.admit(owner) {
		r.mu.Unlock()
		return nil
	}
	w := &waiter{owner, make(chan struct{})}
	r.waiting = append(r.waiting, w)
	r.mu.Unlock()

	select {
	case <-w.admitted:
		return nil
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	i := slices.Index(r.waiting, w)
	if i < 0 {
		return nil // admitted meanwhile
	}
	r.waiting = slices.Delete(r.waiting, i, i+1)
	return ctx.Err()
}

func (r *quota) release(owner string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.used--
	if r.held[owner]--; r.held[owner] == 0 {
		delete(r.held, owner)
	}
	r.waiting = slices.DeleteFunc(r.waiting, func(w *waiter) bool {
		admitted := r.admit(w.owner)
		if admitted {
			close(w.admitted)
		}
		return admitted
	})
}

// admit takes a slot if the owner is entitled to one.
func (r *quota) admit(owner string) bool {
	sharedLeft := r.size/2 - (r.used - len(r.held))
	if r.used == r.size || r.held[owner] > sharedLeft {
		return false
	}
	r.used++
	r.held[owner]++
	return true
}
