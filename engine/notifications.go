package engine

import "sync"

// Topic is something that background work can wait for; see [Engine.Notified].
type Topic struct{ about, kind string }

// The topics other than [RecordsOf].
var (
	// QueueChanges means that a queue was created, updated or deleted.
	QueueChanges = Topic{about: "queues"}
	// FreeLeases means that a lease may be free: a node has left or released one, or
	// the store was unreachable. An expiring lease is not announced.
	FreeLeases = Topic{about: "vacancies"}
)

// RecordsOf returns the topic for changes by [Engine.PutRecord] to that kind.
func RecordsOf(kind string) Topic { return Topic{about: "records", kind: kind} }

// notifications has a channel for each topic that somebody waits for.
type notifications struct {
	mu   sync.Mutex
	next map[Topic]chan struct{}
}

// Notified returns a channel that is closed at the next notification of the topic, from any
// node. Call it before reading the state in question. Spurious wake-ups are
// possible.
func (e *Engine) Notified(t Topic) <-chan struct{} { return e.wakeups.Notified(t) }

// Notified is [Engine.Notified] for the layers below the engine.
func (w *Wakeups) Notified(t Topic) <-chan struct{} {
	n := &w.notifications
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.next == nil {
		n.next = map[Topic]chan struct{}{}
	}
	if n.next[t] == nil {
		n.next[t] = make(chan struct{})
	}
	return n.next[t]
}

// Notify wakes the topic's waiters. A store calls it for changes by other nodes.
func (w *Wakeups) Notify(t Topic) {
	w.notifications.mu.Lock()
	defer w.notifications.mu.Unlock()
	if c := w.notifications.next[t]; c != nil {
		close(c)
		delete(w.notifications.next, t)
	}
}

// notifyAfter calls Notify unless err shows that the call had no effect.
func (w *Wakeups) notifyAfter(err error, t Topic) {
	if err == nil || ErrorCode(err) == OutcomeUnknown {
		w.Notify(t)
	}
}
