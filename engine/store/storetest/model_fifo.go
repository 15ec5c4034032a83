package storetest

import (
	"cmp"
	"math"
	"slices"
	"time"

	"queues/engine"
)

// modelTurn is a position in the order in which a FIFO queue serves its groups.
type modelTurn struct {
	at time.Time
	n  uint64
}

func (t modelTurn) compare(other modelTurn) int {
	return cmp.Or(t.at.Compare(other.at), cmp.Compare(t.n, other.n))
}

// endOf returns the last possible turn at a time.
func endOf(at time.Time) modelTurn { return modelTurn{at, math.MaxUint64} }

// modelGroup is a message group of a FIFO queue that has messages.
type modelGroup struct {
	name string
	// head is the oldest message that is kept.
	head *modelMessage
	// open is true if the head is visible.
	open bool
	// earliest and latest bound the group's position. They differ where the contract leaves it
	// unspecified: for groups that became available at the same time, and after an expiry, which a store
	// may notice late.
	earliest modelTurn
	latest   modelTurn
}

// turn allocates the next position in the group order.
func (q *modelQueue) turn(now time.Time) modelTurn {
	q.turns++
	return modelTurn{now, q.turns}
}

// applyDelay applies a FIFO queue's current delay to a message, unless the message was received or is a dead
// letter.
func (q *modelQueue) applyDelay(msg *modelMessage, now time.Time) {
	if msg.receivesHere > 0 || msg.source.Name != "" || msg.place == inFlight {
		return
	}
	msg.due = msg.sent.Add(q.Delay)
	if now.Before(msg.due) {
		msg.place = delayed
	}
}

// messagesByGroup returns each group's unexpired messages, oldest first. The groups are ordered by their first
// messages.
func (q *modelQueue) messagesByGroup(now time.Time) [][]*modelMessage {
	var all [][]*modelMessage
	at := make(map[string]int)
	for _, msg := range q.messages {
		if q.expired(msg, now) {
			continue
		}
		i, seen := at[msg.Group]
		if !seen {
			i = len(all)
			at[msg.Group] = i
			all = append(all, nil)
		}
		all[i] = append(all[i], msg)
	}
	return all
}

// reorderGroups rebuilds q.groups from the messages. place returns the range of positions for a newly available
// group, given its previous state, which may be nil.
func (q *modelQueue) reorderGroups(now time.Time, place func(was *modelGroup, head *modelMessage) (earliest, latest modelTurn)) {
	groups := make(map[string]*modelGroup, len(q.groups))
	for _, head := range q.messages {
		if groups[head.Group] != nil || q.expired(head, now) {
			continue
		}

		was := q.groups[head.Group]
		g := &modelGroup{name: head.Group, head: head, open: head.place == visible}
		groups[g.name] = g

		earliest, latest := place(was, head)
		switch {
		case !g.open:
			continue
		case was == nil || !was.open:
			g.earliest = earliest
			g.latest = latest
		case was.head != head:
			g.earliest = was.earliest
			g.latest = latest
		default:
			g.earliest = was.earliest
			g.latest = was.latest
		}
	}

	q.groups = groups
	q.orderedAt = now
}

// reorderAfterTime updates the group order after timeouts and expirations.
func (q *modelQueue) reorderAfterTime(now time.Time) {
	last := q.orderedAt
	q.reorderGroups(now, func(was *modelGroup, head *modelMessage) (earliest, latest modelTurn) {
		if was != nil && was.head == head {
			return modelTurn{at: head.due}, endOf(head.due)
		}
		return modelTurn{at: last}, endOf(now)
	})
}

// reorderAfterCall updates the group order after a call. Groups that the call made available may have any position
// from begin to the end.
func (q *modelQueue) reorderAfterCall(begin modelTurn, now time.Time) {
	end := q.turn(now)
	q.reorderGroups(now, func(*modelGroup, *modelMessage) (earliest, latest modelTurn) { return begin, end })
}

// reorderAndReport updates a FIFO queue's group order after a call that started at position begin, and counts all
// receivable messages in report.
func (m *Model) reorderAndReport(q *modelQueue, report *engine.Report, begin modelTurn, now time.Time) {
	if q.Kind != engine.FIFO {
		return
	}
	q.reorderAfterCall(begin, now)
	report.Ready = max(report.Ready, len(q.receivableInOrder(nil, now)))
}

// applyFIFOSettings applies a FIFO queue's changed settings to its messages and its group order.
func (m *Model) applyFIFOSettings(q *modelQueue, now time.Time) {
	for _, msg := range q.messages {
		q.applyDelay(msg, now)
		if msg.place == delayed && !now.Before(msg.due) {
			msg.place = visible
		}
	}
	q.reorderGroups(now, func(*modelGroup, *modelMessage) (earliest, latest modelTurn) { return modelTurn{}, endOf(now) })
}

// receivableInOrder returns a FIFO queue's receivable messages in delivery order. Each group contributes the messages
// before its first in-flight or delayed message.
func (q *modelQueue) receivableInOrder(rank func(*modelMessage) int, now time.Time) []*modelMessage {
	var waiting [][]*modelMessage
	for _, run := range q.messagesByGroup(now) {
		hidden := slices.IndexFunc(run, func(msg *modelMessage) bool { return msg.place != visible })
		if hidden >= 0 {
			run = run[:hidden]
		}
		if len(run) > 0 {
			waiting = append(waiting, run)
		}
	}

	if rank == nil {
		slices.SortStableFunc(waiting, func(a, b []*modelMessage) int { return q.groupOf(a).latest.compare(q.groupOf(b).latest) })
		return slices.Concat(waiting...)
	}

	var offered []*modelMessage
	for len(waiting) > 0 {
		i := q.nextGroup(waiting, rank)
		offered = append(offered, waiting[i]...)
		waiting = slices.Delete(waiting, i, i+1)
	}
	return offered
}

func (q *modelQueue) groupOf(run []*modelMessage) *modelGroup { return q.groups[run[0].Group] }

// nextGroup returns the index of the group to serve next: the group with the lowest rank among all that the
// contract allows to be first.
func (q *modelQueue) nextGroup(waiting [][]*modelMessage, rank func(*modelMessage) int) int {
	first := q.groupOf(waiting[0]).latest
	for _, run := range waiting {
		if latest := q.groupOf(run).latest; latest.compare(first) < 0 {
			first = latest
		}
	}

	best := -1
	bestRank := 0
	for i, run := range waiting {
		if first.compare(q.groupOf(run).earliest) < 0 {
			continue
		}
		least := rankOf(run, rank)
		if best < 0 || least < bestRank {
			best = i
			bestRank = least
		}
	}
	return best
}

// rankOf returns the rank of a group: the least of its messages that were
// chosen. A group of which only dead letters were chosen comes before all
// others.
func rankOf(run []*modelMessage, rank func(*modelMessage) int) int {
	least := rankedLast
	dead := false
	for _, msg := range run {
		if r := rank(msg); r >= 0 {
			least = min(least, r)
		} else {
			dead = true
		}
	}
	if dead && least == rankedLast {
		return -1
	}
	return least
}

// sendToBack moves the groups to the end of the group order if they are still available.
func (q *modelQueue) sendToBack(groups []string, now time.Time) {
	for _, name := range groups {
		if g := q.groups[name]; g != nil && g.open {
			g.earliest = q.turn(now)
			g.latest = g.earliest
		}
	}
}
