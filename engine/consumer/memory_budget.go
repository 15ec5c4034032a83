package consumer

import "sync"

// budget is the memory that all consumers of a node share. Each may hold only a fraction of
// the free memory, so slow targets cannot starve the others.
type budget struct {
	mu    sync.Mutex
	limit int64
	used  int64
	// freed is closed when memory is released. It is nil without waiters.
	freed chan struct{}
}

// share is the memory that one consumer holds. budget.mu guards it.
type share struct {
	*budget
	held int64
}

// fits reports whether the consumer may take bytes more from the budget. Any size fits in an unused
// budget. The caller holds mu.
func (s *share) fits(bytes int64) bool {
	free := s.limit - s.used
	if s.held > 0 {
		return s.held+bytes <= free/2
	}
	return s.used == 0 || bytes <= free/4
}

// shortage is the memory that a rejected claim asked for.
type shortage struct {
	bytes int64
	// divisible is true if a smaller claim may fit once the consumer holds no memory.
	divisible bool
}

// blocked returns nil if a claim that was rejected for lack of memory can be retried now. Otherwise it
// returns a channel that is closed when memory is released.
func (s *share) blocked(n shortage) <-chan struct{} {
	if n.bytes == 0 {
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	smallerMayFit := n.divisible && s.held == 0
	if s.fits(n.bytes) || smallerMayFit {
		return nil
	}

	if s.freed == nil {
		s.freed = make(chan struct{})
	}
	return s.freed
}

// reservation is the memory of one batch, and the [engine.Receiver] of its claim.
type reservation struct {
	*share
	// maxBytes limits the claim. Zero means no limit.
	maxBytes int64
	taken    int64
	rejected int64
	released bool
	// handovers are set during the claim, and only read afterwards.
	handovers []func()
}

// OnHandover arranges for f to be called when the target has the claimed messages, and again when the attempt ends.
func (r *reservation) OnHandover(f func()) { r.handovers = append(r.handovers, f) }

func (r *reservation) handOver() {
	for _, f := range r.handovers {
		f()
	}
}

// Take reserves more memory for the batch, and reports whether the limits allowed it.
func (r *reservation) Take(bytes int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	// A claim with large bodies calls Take twice. Check the sum as one request, so that the
	// first call does not count against the second.
	before := r.taken
	r.set(0)
	bytes += before
	overLimit := r.maxBytes > 0 && bytes > r.maxBytes
	if r.released || overLimit || !r.fits(bytes) {
		r.set(before)
		r.rejected = bytes
		return false
	}

	r.set(bytes)
	return true
}

// set changes the size of the reservation, and updates the totals of the consumer and the node. The caller
// holds mu.
func (r *reservation) set(bytes int64) {
	r.held += bytes - r.taken
	r.used += bytes - r.taken
	r.taken = bytes
}

func (*reservation) Waiting(bool) {}

// rejection returns the size of the memory request that Take rejected, and whether other batches of the
// consumer currently hold memory.
func (r *reservation) rejection() (bytes int64, holdsMemory bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.rejected, r.held > r.taken
}

func (r *reservation) release() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.freed != nil && r.taken > 0 {
		close(r.freed)
		r.freed = nil
	}
	r.set(0)
	r.released = true
}
