package recent

import (
	"slices"
	"sync"

	"queues/engine"
)

// These limits apply to the events of all queues together.
const (
	maxEvents = 50_000
	maxBytes  = 32 << 20
)

// log has the events of one queue.
type log struct {
	Counts
	queue  engine.QueueID
	events []*Event
	polls  polls
	// claimed has the receives that Counts.Received does not include yet; see [claimant].
	claimed map[engine.Ref]bool
	// purged is the logical time of the last purge.
	purged uint64
	// unobserved is a logical time. Messages sent before it may have left the queue without an event.
	unobserved uint64
}

// ring is a bounded buffer of the newest events of all queues.
type ring struct {
	// testBench keeps counts, and the events of purged and forgotten messages, for [Store.Read].
	testBench bool

	mu   sync.Mutex
	logs map[engine.QueueID]*log
	// owners has the log of each event, oldest first. Removed logs age out like the others.
	owners []*log
	bytes  int
	// forgotten is the logical time of the last [Store.ForgetAll].
	forgotten uint64
	// nextPoll and nextHandover are nil until somebody asks for them.
	nextPoll     chan struct{}
	nextHandover chan struct{}
}

func (r *ring) logOf(queue engine.QueueID) *log {
	l := r.logs[queue]
	if l == nil {
		l = &log{queue: queue}
		r.logs[queue] = l
	}
	return l
}

func (r *ring) add(queue engine.QueueID, e Event) {
	r.mu.Lock()
	defer r.mu.Unlock()

	l := r.logOf(queue)
	if r.isForgotten(l, &e) && !r.testBench {
		return
	}
	if e.begun <= r.forgotten {
		e = e.withoutMessage()
	}

	l.count(&e)
	l.events = append(l.events, &e)
	r.owners = append(r.owners, l)
	r.bytes += e.bytes()

	for len(r.owners) > maxEvents || r.bytes > maxBytes {
		owner := pop(&r.owners)
		oldest := pop(&owner.events)
		r.bytes -= oldest.bytes()
		owner.Dropped++
		// Another node may have deleted the queue.
		if owner.events == nil && !r.testBench && r.logs[owner.queue] == owner {
			delete(r.logs, owner.queue)
		}
	}
}

// count adds an event to the log's totals.
func (l *log) count(e *Event) {
	switch {
	case e.Kind == Sent:
		l.Sent++
	case e.isClaim:
		l.addClaim(e.ref)
	case e.Kind == Received:
		l.Received++
	case e.Kind == Released:
		l.confirmClaim(e.ref)
		l.Received--
	case e.Kind == Deleted:
		l.confirmClaim(e.ref)
		l.Deleted++
	}
}

// isForgotten reports whether an event must be hidden because the store call that produced it began before
// the queue's last purge or the last [Store.ForgetAll].
func (r *ring) isForgotten(l *log, e *Event) bool { return e.begun <= max(l.purged, r.forgotten) }

// pop removes and returns the first item. It frees the backing array when the list becomes empty.
func pop[T any](list *[]*T) *T {
	first := (*list)[0]
	(*list)[0] = nil
	*list = (*list)[1:]
	if len(*list) == 0 {
		*list = nil
	}
	return first
}

func (r *ring) has(queue engine.QueueID, ref engine.Ref) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range slices.Backward(r.logOf(queue).events) {
		if e.ref == ref {
			return true
		}
	}
	return false
}

// remove discards the events and counts of the queues.
func (r *ring) remove(queues ...engine.QueueID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range queues {
		r.erase(r.logOf(id))
		delete(r.logs, id)
	}
}

func (r *ring) purge(queue engine.QueueID, order uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.logOf(queue)
	l.purged = max(l.purged, order)
	if !r.testBench {
		r.erase(l)
	}
}

func (r *ring) forgetAll(order uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.forgotten = max(r.forgotten, order)
	for _, l := range r.logs {
		r.erase(l)
	}
}

// erase removes the message content from all events in a queue's log and deducts it from the memory in
// use. The events themselves remain.
func (r *ring) erase(l *log) {
	for i, e := range l.events {
		r.bytes -= e.bytes()
		l.events[i] = new(e.withoutMessage())
	}
}

func (r *ring) markUnobserved(queue engine.QueueID, order uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.logOf(queue)
	l.unobserved = max(l.unobserved, order)
}

// snapshot returns a queue's events since its last purge or [Store.ForgetAll]. It also returns
// [log].unobserved, which marks when messages may last have left the queue without an event.
func (r *ring) snapshot(queue engine.QueueID) (events []*Event, unobserved uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.logs[queue]
	if l == nil {
		return nil, 0
	}
	return slices.DeleteFunc(slices.Clone(l.events), func(e *Event) bool { return r.isForgotten(l, e) }), l.unobserved
}

func (r *ring) read(queue engine.QueueID, after Cursor) Page {
	r.mu.Lock()
	defer r.mu.Unlock()

	l := r.logOf(queue)
	p := Page{Counts: l.Counts, Next: Cursor{l, l.Dropped + int64(len(l.events))}, Restarted: after.log != l}
	if p.Restarted {
		after.next = 0
	}

	for _, e := range l.events[max(0, after.next-l.Dropped):] {
		if e.Kind != edited && e.Kind != seenAsDeadLetter {
			p.Events = append(p.Events, *e)
		}
	}
	return p
}
