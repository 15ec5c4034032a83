package api

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"queues/engine"
	"queues/gateway/admin/apitypes"
	"queues/gateway/requestlog"
)

// maxShownReceives limits a message's timeline to its latest receives.
const maxShownReceives = 50

// knownReceives returns a message's receive events, keyed by receive count. The store has the times of the
// first and last receive, and all other details come from this node's request log.
func knownReceives(r *request, g engine.Grant, m *engine.Peeked) map[int]apitypes.Event {
	receives := make(map[int]apitypes.Event)
	if m.Receives == 0 {
		return receives
	}

	if m.ReceivesHere > 0 {
		receives[m.Receives] = apitypes.Event{At: stamp(m.LastReceived), What: "received", Count: m.Receives}
	}
	receives[1] = apitypes.Event{At: wallStamp(m.FirstReceived), What: "received", Count: 1}

	// Name another queue's receivers only if the caller may look at that queue.
	mayName := map[engine.QueueID]bool{g.ID: true}
	if m.Source.Name != "" {
		if source, err := r.api.engine.OpenToPeek(r.ctx, r.who, m.Source); err == nil {
			mayName[source.ID] = true
		}
	}

	for _, c := range r.api.options.Calls.Receives(m.ID) {
		if c.Number > m.Receives || c.Number <= m.Receives-maxShownReceives {
			continue
		}

		e := apitypes.Event{At: stamp(c.At), What: "received", Count: c.Number}
		if mayName[c.Queue] {
			e.Who = receiverName(c.Who)
		}

		held := c.Until.Sub(c.At).Seconds()
		switch {
		case c.End == requestlog.DeletedLate:
			e.Ended = "deleted_late"
		case c.Number == m.Receives && m.State == engine.StateInFlight:
			e.Ended = "" // this receive is still in flight
		case !r.api.engine.Embedded():
			e.Ended = "" // the consumer may have extended or released it through another node
		case g.IsArchive() && c.Number == m.Receives-m.ReceivesHere:
			e.Ended = "" // the delete is the next event
		case c.End == requestlog.InFlight, c.Queue != g.ID && c.Until.After(m.Arrived):
			// This node did not see the receive end: the message was released in another way, or an operator dead-lettered it.
			e.Ended = "released"
		case c.End == requestlog.Released:
			e.Ended = "released"
			e.Held = held
		default:
			// A timeout is whole seconds, but the receive was noted a moment after it began.
			e.Ended = "timed_out"
			e.Held = math.Round(held)
		}
		receives[c.Number] = e
	}
	return receives
}

func receiverName(who requestlog.Who) string {
	if who.Name != "" && who.Address != "" {
		return who.Name + " (" + who.Address + ")"
	}
	return cmp.Or(who.Name, who.Address)
}

// timeline returns a message's past and scheduled events in order. Receives without known details are
// collapsed into "not_kept" events.
func timeline(q *engine.Queue, m *engine.Peeked, sender string, known map[int]apitypes.Event, expires time.Time) []apitypes.Event {
	events := []apitypes.Event{{At: wallStamp(m.SentTimestamp), What: "sent", Who: sender}}
	listed := 0
	skipTo := func(number int) {
		if number > listed {
			events = append(events, apitypes.Event{What: "not_kept", Count: number - listed})
			listed = number
		}
	}

	listUpTo := func(last int) {
		for _, number := range slices.Sorted(maps.Keys(known)) {
			if number > listed && number <= last {
				skipTo(number - 1)
				events = append(events, known[number])
				listed = number
			}
		}
		skipTo(last)
	}

	if m.Source.Name != "" {
		listUpTo(m.Receives - m.ReceivesHere)
		arrival := apitypes.Event{At: stamp(m.Arrived), What: "dead_lettered"}
		if q.IsArchive() {
			arrival.What = "archived"
		}
		events = append(events, arrival)
	}
	listUpTo(m.Receives)

	expiry := apitypes.Event{At: stamp(expires), What: "expires"}
	if !m.Until.Before(expires) {
		return append(events, expiry)
	}
	switch {
	case m.State == engine.StateDelayed:
		events = append(events, apitypes.Event{At: stamp(m.Until), What: "due"})
	case m.State == engine.StateInFlight:
		events = append(events, apitypes.Event{At: stamp(m.Until), What: "returns"})
	case m.ReceivesHere > 0 && known[m.Receives].Ended == "":
		events = append(events, apitypes.Event{What: "returned"})
	}
	return append(events, expiry)
}
