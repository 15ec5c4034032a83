package recent

import "queues/engine"

// claimant is the [engine.Receiver] of a push subscription or a function. It receives messages before it knows whether
// their handler can be reached, and undoes the receive if not. A test must not see such a receive in the meantime.
type claimant interface {
	// OnHandover arranges for f to be called once the handler has the messages that were not released. f may be
	// called more than once.
	OnHandover(f func())
}

func (l *log) addClaim(ref engine.Ref) {
	if l.claimed == nil {
		l.claimed = map[engine.Ref]bool{}
	}
	l.claimed[ref] = true
}

// confirmClaim counts a receive that is not counted yet. It ignores any other reference.
func (l *log) confirmClaim(ref engine.Ref) {
	if l.claimed[ref] {
		delete(l.claimed, ref)
		l.Received++
	}
}

// handoverOf returns a function that counts the claimed messages as received.
func (s *Store) handoverOf(queue engine.QueueID, messages []engine.Delivery) func() {
	refs := make([]engine.Ref, len(messages))
	for i := range messages {
		refs[i] = messages[i].Ref
	}

	return func() {
		r := &s.ring
		r.mu.Lock()
		defer r.mu.Unlock()

		l := r.logs[queue]
		if l == nil || len(l.claimed) == 0 {
			return
		}
		for _, ref := range refs {
			l.confirmClaim(ref)
		}

		if r.nextHandover != nil {
			close(r.nextHandover)
			r.nextHandover = nil
		}
	}
}

// NextHandover returns a channel that is closed when a push endpoint or a function next gets messages. That raises
// [Counts].Received without any change to the store.
func (s *Store) NextHandover() <-chan struct{} {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	if s.ring.nextHandover == nil {
		s.ring.nextHandover = make(chan struct{})
	}
	return s.ring.nextHandover
}
