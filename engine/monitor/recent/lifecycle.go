package recent

import (
	"cmp"
	"slices"

	"queues/engine"
)

// lifecycle summarizes the events of one message in one queue.
type lifecycle struct {
	queue *engine.Queue
	// first is the message's send, or its first receive that is known.
	first    *Event
	receives int
	// outcome is nil if no event says that the message has left.
	outcome *Outcome
	// deadLetter is nil unless a message of this ID was seen as a dead letter.
	deadLetter *Outcome
	// observed is true if every delete or move of the message since its send has an event.
	observed bool
}

// lifecycles groups a queue's events by message, and returns a summary for each message.
func (s *Store) lifecycles(q *engine.Queue) []*lifecycle {
	events, unobserved := s.ring.snapshot(q.ID)
	slices.SortStableFunc(events, func(a, b *Event) int { return cmp.Compare(a.order, b.order) })

	var all []*lifecycle
	bySequence := map[uint64]*lifecycle{}
	byRef := map[engine.Ref]*lifecycle{}
	deadLetters := map[engine.MessageID]*Outcome{}
	begin := func(e *Event) *lifecycle {
		p := &lifecycle{queue: q, first: e, observed: s.options.Embedded && e.Kind == Sent && e.order > unobserved}
		all = append(all, p)
		return p
	}

	for _, e := range events {
		switch e.Kind {
		case Sent:
			bySequence[e.sequence] = begin(e)
		case Deduplicated:
			begin(e).outcome = &Outcome{Status: StatusDuplicate}
		case Received:
			if bySequence[e.sequence] == nil {
				bySequence[e.sequence] = begin(e)
			}
			byRef[e.ref] = bySequence[e.sequence]
			byRef[e.ref].receives = e.Receives
		case Released:
			if p := byRef[e.ref]; p != nil {
				p.receives = max(0, p.receives-1)
			}
		case Deleted:
			if p := byRef[e.ref]; p != nil {
				p.outcome = e.outcome
			}
		case edited:
			if p := bySequence[e.sequence]; p != nil {
				p.outcome = e.outcome
			}
		case seenAsDeadLetter:
			deadLetters[e.id] = cmp.Or(deadLetters[e.id], e.outcome)
		}
	}

	for _, p := range all {
		p.deadLetter = deadLetters[p.first.id]
	}
	return all
}

func (l *lifecycle) message() *Message {
	content, _ := l.first.Message() // a send or a receive has its message
	m := &Message{
		Outcome: Outcome{Status: StatusUnknown},
		Queue:   l.queue,
		Key:     l.first.order,
		arrived: l.first.At,
	}
	m.Peeked = engine.Peeked{
		Message:   content,
		Sequence:  l.first.sequence,
		Sent:      l.first.sent,
		Receives:  l.receives,
		BodyBytes: content.BodySize(),
		Bytes:     content.Size(),
	}
	if l.outcome != nil {
		m.Outcome = *l.outcome
	}
	return m
}
