package history

import (
	"slices"
	"sync"

	"queues/engine"
)

// The bounds of the events of all queues together.
const (
	maxEvents = 50_000
	maxBytes  = 32 << 20
)

// log is the history of one queue.
type log struct {
	Counts
	events []*Event
	polls  polls
}

// ring keeps the newest events.
type ring struct {
	mu   sync.Mutex
	logs map[engine.QueueID]*log
	// owners has the log of each event, oldest first. Forgotten logs age out like the others.
	owners []*log
	bytes  int
	// nextPoll is nil until somebody asks for it.
	nextPoll chan struct{}
}

func (r *ring) logOf(queue engine.QueueID) *log {
	l := r.logs[queue]
	if l == nil {
		l = new(log)
		r.logs[queue] = l
	}
	return l
}

func (r *ring) add(queue engine.QueueID, e Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.logOf(queue)
	switch e.Kind {
	case Sent:
		l.Sent++
	case Received:
		l.Received++
	case Undone:
		l.Received--
	case Deleted:
		l.Deleted++
	}
	l.events = append(l.events, &e)
	r.owners = append(r.owners, l)
	r.bytes += len(e.meta) + len(e.body)
	for len(r.owners) > maxEvents || r.bytes > maxBytes {
		owner := pop(&r.owners)
		oldest := pop(&owner.events)
		r.bytes -= len(oldest.meta) + len(oldest.body)
		owner.Dropped++
	}
}

// pop removes the first item, and frees the array with the last.
func pop[T any](list *[]*T) *T {
	first := (*list)[0]
	(*list)[0] = nil
	if *list = (*list)[1:]; len(*list) == 0 {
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

func (r *ring) forget(queues []engine.QueueID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range queues {
		delete(r.logs, id)
	}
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
		p.Events = append(p.Events, *e)
	}
	return p
}
