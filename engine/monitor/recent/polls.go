package recent

import (
	"queues/engine"
	"queues/engine/testbench/fault"
)

// waitCounter counts the long polls that are waiting on a queue. The test clock implements it.
type waitCounter interface{ Waiting(engine.QueueID) int }

// polls tracks clients' receives, to infer whether a queue's consumers are busy.
type polls struct {
	// delivered is true once a client has got a message.
	delivered bool
	// drained is true if the last receive found nothing.
	drained bool
	// peakWaiting is the peak number of concurrent long polls.
	peakWaiting int
}

// recordPoll records one receive attempt by a client. It ignores receives for push subscriptions and
// functions.
func (s *Store) recordPoll(p *engine.ReceiveParams, messages int) {
	_, byClient := p.Receiver.(fault.Client)
	if !byClient || s.waits == nil {
		return
	}

	waiting := s.waits.Waiting(p.Queue)
	r := &s.ring
	r.mu.Lock()
	defer r.mu.Unlock()

	history := &r.logOf(p.Queue).polls
	history.delivered = history.delivered || messages > 0
	history.drained = messages == 0
	history.peakWaiting = max(history.peakWaiting, waiting)

	if r.nextPoll != nil {
		close(r.nextPoll)
		r.nextPoll = nil
	}
}

// ConsumersBusy reports whether a client may still be processing a message from the queue. It becomes
// false once a receive has returned nothing and the number of waiting long polls is back at its peak.
func (s *Store) ConsumersBusy(queue engine.QueueID) bool {
	s.gate.mu.Lock()
	defer s.gate.mu.Unlock()
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	l := s.ring.logs[queue]
	if l == nil || !l.polls.delivered {
		return false
	}
	return !l.polls.drained || s.waits.Waiting(queue) < l.polls.peakWaiting
}

// NextPoll returns a channel that is closed at the next receive by any client.
func (s *Store) NextPoll() <-chan struct{} {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	if s.ring.nextPoll == nil {
		s.ring.nextPoll = make(chan struct{})
	}
	return s.ring.nextPoll
}
