package storetest

import (
	"cmp"
	"slices"
	"time"

	"queues/engine"
)

// unreadable returns a predicate that matches messages with any of the given keys.
func unreadable(keys []engine.KeyID) func(*modelMessage) bool {
	return func(msg *modelMessage) bool { return slices.Contains(keys, msg.Key) }
}

// readable drops the offered messages that have one of the keys, and on a FIFO queue those
// behind them. It returns the first such key. Dead letters stay: moving needs no key.
func (d *modelData) readable(q *modelQueue, offered []*modelMessage, keys []engine.KeyID) (left []*modelMessage, first engine.KeyID) {
	if len(keys) == 0 {
		return offered, 0
	}
	waits := make(map[string]bool)
	for _, msg := range offered {
		switch {
		case waits[msg.Group]:
			continue
		case slices.Contains(keys, msg.Key) && d.deadLetterTarget(q, msg) == nil:
			waits[msg.Group] = q.Kind == engine.FIFO
			first = cmp.Or(first, msg.Key)
		default:
			left = append(left, msg)
		}
	}
	return left, first
}

// relaxGroupOrder widens the allowed positions of each group that has waited for a key, from its old position to
// the end.
func (q *modelQueue) relaxGroupOrder(keys []engine.KeyID, now time.Time) {
	if q.Kind != engine.FIFO {
		return
	}
	for _, msg := range q.messages {
		msg.wasUnreadable = msg.wasUnreadable || slices.Contains(keys, msg.Key)
	}
	for _, run := range q.messagesByGroup(now) {
		if g := q.groupOf(run); g.head.wasUnreadable {
			g.latest = q.turn(now)
		}
	}
}
