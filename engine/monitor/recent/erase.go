package recent

import (
	"slices"

	"queues/engine"
)

// CountMatching returns the number of a queue's recent messages that match.
func (s *Store) CountMatching(queue engine.QueueID, matches func(*engine.Peeked) bool) int64 {
	_, n := s.matchingEvents(queue, matches)
	return n
}

// ForgetMatching discards the recent messages of a queue that match, and returns their number.
func (s *Store) ForgetMatching(queue engine.QueueID, matches func(*engine.Peeked) bool) int64 {
	events, n := s.matchingEvents(queue, matches)
	if n == 0 {
		return 0
	}

	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	l := s.ring.logs[queue]
	if l == nil {
		return n
	}

	for i, e := range l.events {
		if events[e] {
			s.ring.bytes -= e.bytes()
			l.events[i] = new(e.withoutMessage())
		}
	}
	return n
}

// matchingEvents returns the events that hold a matching message, and the number of those messages. It does not hold
// the ring's lock while it decodes bodies.
func (s *Store) matchingEvents(queue engine.QueueID, matches func(*engine.Peeked) bool) (map[*Event]bool, int64) {
	var all []*Event
	s.ring.mu.Lock()
	if l := s.ring.logs[queue]; l != nil {
		all = slices.Clone(l.events)
	}
	s.ring.mu.Unlock()

	events := map[*Event]bool{}
	messages := map[engine.MessageID]bool{}
	for _, e := range all {
		if m, hasContent := e.Message(); hasContent && matches(&engine.Peeked{Message: m}) {
			events[e] = true
			messages[e.id] = true
		}
	}
	return events, int64(len(messages))
}
