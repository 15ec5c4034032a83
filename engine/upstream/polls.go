package upstream

import (
	"slices"
	"sync"
)

// pollSet has the polls that one node is making for the receives of a queue in Proxy.
type pollSet struct {
	mu    sync.Mutex
	polls []*openPoll
}

// openPoll is a receive call to the upstream. The set's mutex guards its fields.
type openPoll struct {
	Poll
	// waiter started the poll, or has taken it over. The poll is abandoned if the waiter has left.
	waiter      *waiter
	hasResponse bool
}

// waiter is a receive that waits for the response to a poll.
type waiter struct {
	// wants is the poll that the receive would make itself.
	wants   Poll
	results chan pollResult
	// left is closed when the receive stops waiting.
	left chan struct{}
}

func (w *waiter) hasLeft() bool {
	select {
	case <-w.left:
		return true
	default:
		return false
	}
}

// accepts reports whether the receive can return a poll's messages as they are. It cannot if they were received
// under another caller's attempt ID: until their visibility changes, that caller's retry would get them too.
func (w *waiter) accepts(poll Poll, messages []Received) bool {
	isOtherAttempt := poll.AttemptID != "" && poll.AttemptID != w.wants.AttemptID
	return len(messages) <= w.wants.Max && poll.Visibility == w.wants.Visibility && !isOtherAttempt
}

// add registers and returns a new upstream poll for the waiting receive w. It clears the poll's attempt ID
// if another poll has the same ID, because the upstream would replay messages that may be on their way to
// a different receive.
func (s *pollSet) add(w *waiter) *openPoll {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := &openPoll{Poll: w.wants, waiter: w}
	if slices.ContainsFunc(s.polls, func(other *openPoll) bool { return other.AttemptID == p.AttemptID }) {
		p.AttemptID = ""
	}
	s.polls = append(s.polls, p)
	return p
}

// takeOver gives the oldest abandoned long poll to a waiter, and reports whether there was one.
func (s *pollSet) takeOver(w *waiter) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.polls {
		if p.isAbandoned() {
			p.waiter = w
			return true
		}
	}
	return false
}

// hasAbandoned reports whether there is a long poll that a waiter could take over.
func (s *pollSet) hasAbandoned() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.polls, (*openPoll).isAbandoned)
}

func (p *openPoll) isAbandoned() bool { return p.Wait > 0 && !p.hasResponse && p.waiter.hasLeft() }

// finish marks an upstream poll as having its response, so that no other receive can adopt the poll. It
// returns the receive that last waited for the poll.
func (s *pollSet) finish(p *openPoll) *waiter {
	s.mu.Lock()
	defer s.mu.Unlock()
	p.hasResponse = true
	return p.waiter
}

func (s *pollSet) remove(p *openPoll) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.polls = slices.DeleteFunc(s.polls, func(other *openPoll) bool { return other == p })
}
