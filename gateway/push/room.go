package push

import (
	"context"
	"slices"
	"sync"
)

// room shares out the requests that a node may have open.
//
// Half of it is kept for the first request of each subscription, so slow
// endpoints stop nobody until there are that many of them. Of the other half a
// subscription gets more only while it holds no more than is left. So the more
// of them are slow, the less each takes.
type room struct {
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

// enter waits for a place. After a nil error the owner must leave.
func (r *room) enter(ctx context.Context, owner string) error {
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

func (r *room) leave(owner string) {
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

// admit takes a place if the owner may have one.
func (r *room) admit(owner string) bool {
	sharedLeft := r.size/2 - (r.used - len(r.held))
	if r.used == r.size || r.held[owner] > sharedLeft {
		return false
	}
	r.used++
	r.held[owner]++
	return true
}
