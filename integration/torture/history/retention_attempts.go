package history

import (
	"slices"
	"time"
)

// minCountingTime is the minimum time allowed for reading the counts of all queues.
const minCountingTime = 5 * time.Second

// checkRetention checks the size of a queue that loses messages only by expiry.
func (idx *index) checkRetention(f *findings, s *State, queue string, kept time.Duration, c Counts) {
	at := s.At
	counting := max(minCountingTime, s.CountingTime)

	least := 0
	most := 0
	for _, m := range idx.messages {
		if m.queue != queue || m.outcome == Refused || m.start > at {
			continue
		}
		if m.end+kept+margin+counting > at {
			most++
		}
		if m.outcome == Done && m.end <= at && m.start+kept > at+margin {
			least++
		}
	}

	if n := c.Visible + c.Hidden + c.Delayed; n < least || n > most {
		f.add(Retention, "%s counts %d messages at %v, want %d to %d that are younger than %v", queue, n, at, least, most, kept)
	}
}

// checkAttempts checks that a receive retried with the same attempt ID returns the same messages and
// receipt handles, as long as those messages are certainly in flight and unmodified.
func (idx *index) checkAttempts(f *findings) {
	got := make(map[int][]*Event) // by the call
	last := make(map[string]*Event)
	for i := range idx.h.events {
		if e := &idx.h.events[i]; e.Op == Deliver && e.Attempt != "" {
			got[e.Call] = append(got[e.Call], e)
		}
	}

	for i := range idx.h.events {
		e := &idx.h.events[i]
		if e.Op != Receive || e.Attempt == "" || e.Outcome != Done {
			continue
		}

		name := e.Queue + "/" + e.Attempt
		before := last[name]
		last[name] = e
		if before == nil || len(got[before.Call]) == 0 || before.End > e.Start || !idx.untouched(got[before.Call], e.End) {
			continue
		}
		if !slices.EqualFunc(got[before.Call], got[e.Call], func(a, b *Event) bool { return a.Key == b.Key && a.Handle == b.Handle }) {
			f.add(Attempts, "the receive of %s at %v got %d messages, and again at %v %d, or others", name, before.Start, len(got[before.Call]), e.Start, len(got[e.Call]))
		}
	}
}

// untouched reports whether all deliveries certainly remain in flight until the given time, with no
// delete, visibility change or purge attempted.
func (idx *index) untouched(deliveries []*Event, until time.Duration) bool {
	return !slices.ContainsFunc(deliveries, func(d *Event) bool {
		m := idx.messages[d.Key]
		settles := func(e *Event) bool { return e.Outcome != Refused && e.Start < until && e.End > d.Start }
		return d.Start+d.Hidden <= until+margin || slices.ContainsFunc(m.deletes, settles) || slices.ContainsFunc(m.changes, settles) ||
			slices.ContainsFunc(idx.wipes[d.Queue], settles)
	})
}
