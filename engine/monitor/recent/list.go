package recent

import (
	"cmp"
	"context"
	"slices"
	"time"

	"queues/engine"
)

// Message is a recent message and its outcome.
type Message struct {
	// Peeked has the content, Sequence, Sent, Receives and the sizes. A large body is not kept.
	engine.Peeked
	Outcome
	Queue *engine.Queue
	// Key is unique on this node. The message ID is not, because a duplicate has the ID of the original.
	Key uint64
	// arrived is when this node first saw it in the queue. A dead letter was sent before that.
	arrived time.Time
}

// ListParams are the parameters of [Store.List].
type ListParams struct {
	// Queues must be opened for [engine.ActionPeek].
	Queues  []engine.Grant
	Matches func(*engine.Peeked) bool
	// Limit is the maximum number of messages to return, up to [engine.MaxPeek].
	Limit int
}

// List returns the matching recent messages, most recently sent first, and reports whether there are more.
// It does not wait for running calls, so a message that is being deleted may briefly appear as [StatusGone].
func (s *Store) List(ctx context.Context, p ListParams) (list []*Message, more bool, err error) {
	var all []*lifecycle
	for _, g := range p.Queues {
		if !g.CanReadContent() {
			return nil, false, &engine.Error{Code: engine.Internal, Text: "recent messages need a queue that was opened to peek"}
		}
		all = append(all, s.lifecycles(g.Queue)...)
	}
	slices.SortFunc(all, func(a, b *lifecycle) int {
		return cmp.Or(b.first.sent.Compare(a.first.sent), cmp.Compare(b.first.order, a.first.order))
	})

	open := map[*engine.Queue][]unresolved{}
	purges := map[engine.QueueID]time.Time{}
	for _, one := range all {
		m := one.message()
		if !p.Matches(&m.Peeked) {
			continue
		}

		isPurged, err := s.isPurgedElsewhere(ctx, m, purges)
		if err != nil {
			return nil, false, err
		}
		if isPurged {
			continue
		}

		if len(list) == p.Limit {
			more = true
			break
		}

		list = append(list, m)
		if m.Status == StatusUnknown {
			open[m.Queue] = append(open[m.Queue], unresolved{m, one})
		}
	}

	for q, messages := range open {
		s.resolve(ctx, q, messages)
	}
	return list, more, ctx.Err()
}

// isPurgedElsewhere reports whether another node has purged or deleted the message's queue since the
// message arrived. purges caches the last purge time of each queue.
func (s *Store) isPurgedElsewhere(ctx context.Context, m *Message, purges map[engine.QueueID]time.Time) (bool, error) {
	if s.options.Embedded {
		return false, nil
	}

	queue := m.Queue.ID
	if _, isKnown := purges[queue]; !isKnown {
		stats, err := s.Stats(ctx, engine.StatsParams{Queue: queue})
		if engine.HasCode(err, engine.QueueNotFound) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
		purges[queue] = stats.Queues[0].LastPurge
	}
	return !m.arrived.After(purges[queue]), nil
}

// Has reports whether a queue may have recent messages.
func (s *Store) Has(queue engine.QueueID) bool {
	s.ring.mu.Lock()
	defer s.ring.mu.Unlock()
	return s.ring.logs[queue] != nil
}
