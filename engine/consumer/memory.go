package consumer

import "sync"

// budget is the memory that all consumers of a node share. Each may hold only a part of
// what is still free, so slow targets always leave room for the others.
type budget struct {
	mu          sync.Mutex
	limit, used int64
	// freed is closed when memory comes back; nil while nobody waits.
	freed chan struct{}
}

// share is what one consumer holds. It belongs to the budget's lock.
type share struct {
	*budget
	held int64
}

func (s *share) fits(bytes int64) bool {
	free := s.limit - s.used
	if s.held > 0 {
		return s.held+bytes <= free/2
	}
	return s.used == 0 || bytes <= free/4
}

// need is the memory of a claim that was refused.
type need struct {
	bytes int64
	// divisible is true when a smaller claim may do, once the consumer holds nothing.
	divisible bool
}

// lacks returns nil if a claim is worth a try, and else a channel that says when to ask again.
func (s *share) lacks(n need) <-chan struct{} {
	if n.bytes == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fits(n.bytes) || n.divisible && s.held == 0 {
		return nil
	}
	if s.freed == nil {
		s.freed = make(chan struct{})
	}
	return s.freed
}

// loan is the memory of one batch, and the [engine.Receiver] of its claim.
type loan struct {
	*share
	// most bounds the claim; zero for no bound.
	most           int64
	taken, refused int64
	returned       bool
}

func (l *loan) Take(bytes int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.returned || l.most > 0 && bytes > l.most || !l.fits(bytes) {
		l.refused = bytes
		return false
	}
	l.taken += bytes
	l.held += bytes
	l.used += bytes
	return true
}

func (*loan) Waiting(bool) {}

// refusal returns the bytes that Take has refused, and whether the consumer holds any.
func (l *loan) refusal() (bytes int64, holds bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.refused, l.held > 0
}

func (l *loan) giveBack() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held -= l.taken
	l.used -= l.taken
	l.returned = true
	if l.freed != nil && l.taken > 0 {
		close(l.freed)
		l.freed = nil
	}
}
