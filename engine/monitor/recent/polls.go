package recent

import (
	"queues/engine"
	"queues/engine/testbench/fault"
)

// waitCounter is the test clock, which knows the receives that wait.
type waitCounter interface{ Waiting(engine.QueueID) int }

// polls is what the clients' receives tell about the consumers of a queue.
type polls struct {
	// delivered is true once a client has got a message.
	delivered bool
	// drained is true if the last receive found nothing.
	drained bool
	// mostWaiting is the most receives that have waited at once.
	mostWaiting int
}

// notePoll records one attempt of a receive. The claims of push and functions do not count.
func (s *Store) notePoll(p *engine.ReceiveParams, messages int) {
	_, byClient := p.Receiver.(fault.Client)
	if !byClient || s.waits == nil {
		return
	}
	waiting := s.waits.Waiting(p.Queue)
	r := &s.ring
	r.mu.Lock()
	defer r.mu.Unlock()
	known := &r.logOf(p.Queue).polls
	known.delivered = known.delivered || messages > 0
	known.drained = messages == 0
	known.mostWaiting = max(known.mostWaiting, waiting)
	if r.nextPoll != nil {
		close(r.nextPoll)
		r.nextPoll = nil
	}
}

// ConsumersAway reports whether a client may still work on a message of the queue. It is
// false once a receive has found nothing since the last delivery, and as many receives
// wait as ever have.
func (s *Store) ConsumersAway(queue engine.QueueID) bool {
	s.gate.mu.Lock()
	defer s.gate.mu.Unlock()
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	l := s.ring.logs[queue]
	if l == nil || !l.polls.delivered {
		return false
	}
	return !l.polls.drained || s.waits.Waiting(queue) < l.polls.mostWaiting
}

// NextPoll returns a channel that the next receive of any client closes.
func (s *Store) NextPoll() <-chan struct{} {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	if s.ring.nextPoll == nil {
		s.ring.nextPoll = make(chan struct{})
	}
	return s.ring.nextPoll
}
