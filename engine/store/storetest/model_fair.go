package storetest

import (
	"slices"
	"time"

	"queues/engine"
)

const (
	// noisyInFlight is how many messages a noisy group has in flight at least.
	noisyInFlight = 30
	// A noisy group also has more than 1/noisyShare of the queue's messages in
	// flight.
	noisyShare = 10
)

// noisy returns the groups of a standard queue whose messages go last.
func (q *modelQueue) noisy(now time.Time) map[string]bool {
	held := make(map[string]int)
	total := 0
	for _, msg := range q.messages {
		if msg.place == inFlight && !q.expired(msg, now) {
			held[msg.Group]++
			total++
		}
	}
	noisy := make(map[string]bool)
	for group, n := range held {
		noisy[group] = q.Kind == engine.Standard && group != "" && n >= noisyInFlight && n*noisyShare > total
	}
	return noisy
}

const (
	// floodBacklog is how many visible messages that are not late a flooding group has at least.
	floodBacklog = 100
	// A flooding group also has more than 1/floodShare of the queue's visible messages.
	floodShare = 10
	// Every floodTurn-th delivery ignores floods.
	floodTurn = 10
)

// flooding returns the groups of a standard queue whose backlog yields to other groups.
func (q *modelQueue) flooding(now time.Time) map[string]bool {
	waiting := make(map[string]int)
	total := 0
	for _, msg := range q.messages {
		if msg.place != visible || q.expired(msg, now) {
			continue
		}
		total++
		if !msg.isLate() {
			waiting[msg.Group]++
		}
	}

	flooding := make(map[string]bool)
	for group, n := range waiting {
		hasRivals := q.Kind == engine.Standard && group != "" && len(waiting) > 1
		flooding[group] = hasRivals && n >= floodBacklog && n*floodShare > total
	}
	return flooding
}

// floodsLast reorders messages that are sorted by age, with the late messages at the end, for a receive that can
// take capacity messages.
func (q *modelQueue) floodsLast(offered []*modelMessage, capacity int, now time.Time) []*modelMessage {
	delivered := int(q.stats.Totals.Received + q.uncommitted.Received)
	turns := 0
	for n := delivered + 1; n <= delivered+capacity; n++ {
		if n%floodTurn == 0 {
			turns++
		}
	}

	flooding := q.flooding(now)
	var ordered, floods, late []*modelMessage
	for _, msg := range offered {
		switch {
		case msg.isLate():
			late = append(late, msg)
		case !flooding[msg.Group]:
			ordered = append(ordered, msg)
		case turns > 0:
			turns--
			ordered = append(ordered, msg)
		default:
			floods = append(floods, msg)
		}
	}

	// The flooding groups alternate: the choice rotates through their oldest messages.
	for n := delivered; len(floods) > 0; n++ {
		var heads []int
		seen := make(map[string]bool)
		for i, msg := range floods {
			if !seen[msg.Group] {
				seen[msg.Group] = true
				heads = append(heads, i)
			}
		}
		i := heads[n%len(heads)]
		ordered = append(ordered, floods[i])
		floods = slices.Delete(floods, i, i+1)
	}
	return append(ordered, late...)
}
