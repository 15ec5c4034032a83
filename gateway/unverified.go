package gateway

import (
	"container/list"
	"context"
	"sync"
	"time"
)

// evictAfter is the minimum age at which an unverified request can be evicted for its memory. Legitimate
// uploads are usually verified sooner, so in a burst they wait instead of evicting each other.
const evictAfter = time.Second

// unverifiedBudget limits the memory for request bodies whose signatures are not verified yet. A signature
// covers the body, so a forged request cannot be recognized before its last byte.
type unverifiedBudget struct {
	limit int64
	// semaphore admits one reservation at a time, in the order of arrival.
	semaphore chan struct{}
	// freed wakes the request that holds the semaphore.
	freed chan struct{}

	mu   sync.Mutex
	used int64
	// holders lists the active *reservation values, oldest (and therefore slowest) first.
	holders list.List
}

// reservation is one request's part of an unverifiedBudget, whose lock guards it.
type reservation struct {
	began time.Time
	// evict closes the request's connection.
	evict func()
	bytes int64
	place *list.Element
	// hasEvicted is true if the request took the memory of another request. Only the request itself uses it.
	hasEvicted bool
}

func newUnverifiedBudget(limit int64) *unverifiedBudget {
	return &unverifiedBudget{limit: limit, semaphore: make(chan struct{}, 1), freed: make(chan struct{}, 1)}
}

// reserve grows the memory reservation r of an unauthenticated request to total bytes, or to the whole
// budget if that is less. If the budget is full, it evicts the oldest requests, waiting until they are
// evictAfter old. It returns false if ctx is canceled first.
func (b *unverifiedBudget) reserve(ctx context.Context, r *reservation, total int64) bool {
	select {
	case b.semaphore <- struct{}{}:
		defer func() { <-b.semaphore }()
	case <-ctx.Done():
		return false
	}
	for ctx.Err() == nil {
		slowest := b.tryReserve(r, min(total, b.limit))
		if slowest == nil {
			return true
		}
		wait := evictAfter - time.Since(slowest.began)
		if wait <= 0 {
			if b.release(slowest) {
				slowest.evict()
				r.hasEvicted = true
			}
			continue
		}
		select {
		case <-time.After(wait):
		case <-b.freed:
		case <-ctx.Done():
		}
	}
	return false
}

// tryReserve grows the memory reservation r to total bytes and returns nil. If they do not fit in the
// budget, it changes nothing and returns the oldest other reservation, as a candidate for eviction.
func (b *unverifiedBudget) tryReserve(r *reservation, total int64) (slowest *reservation) {
	b.mu.Lock()
	defer b.mu.Unlock()
	more := total - r.bytes
	if b.used+more > b.limit {
		oldest := b.holders.Front()
		if oldest == r.place {
			oldest = oldest.Next()
		}
		return oldest.Value.(*reservation)
	}
	b.used += more
	r.bytes = total
	if r.place == nil {
		r.place = b.holders.PushBack(r)
	}
	return nil
}

// release frees r, which may be nil, and reports whether it held anything.
func (b *unverifiedBudget) release(r *reservation) bool {
	if r == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if r.place == nil {
		return false
	}
	b.holders.Remove(r.place)
	b.used -= r.bytes
	r.place = nil
	r.bytes = 0
	select {
	case b.freed <- struct{}{}:
	default:
	}
	return true
}

// isUnverified reports whether the server authenticates callers and has not authenticated this caller so
// far.
func (x *Exchange) isUnverified() bool {
	return (x.s.o.Signatures != nil || x.s.o.Tokens != nil) && x.Caller.Identity() == nil
}

// reserveUnverified reserves size bytes from the budget for unverified requests, and reports whether it
// succeeded. A body larger than the budget must be signed, and reserves the whole budget.
func (x *Exchange) reserveUnverified(size int64) bool {
	b := x.s.unverified
	isSigned := x.Caller.proof != nil
	if size > b.limit && !isSigned {
		return false
	}
	if x.reservation == nil {
		x.reservation = &reservation{began: x.start, evict: x.conn.evict}
	}
	return b.reserve(x.Request.Context(), x.reservation, size)
}
