package engine

import "sync"

// Topic is something that background work can wait for; see [Engine.News].
type Topic struct{ about, kind string }

// The topics other than [RecordsOf].
var (
	// QueueChanges means that a queue was created, updated or deleted.
	QueueChanges = Topic{about: "queues"}
	// Vacancies means that a lease may be free: a node has left or released one, or
	// the store was unreachable. An expiring lease is not announced.
	Vacancies = Topic{about: "vacancies"}
)

// RecordsOf returns the topic for changes by [Engine.PutRecord] to that kind.
func RecordsOf(kind string) Topic { return Topic{about: "records", kind: kind} }

// news has a channel for each topic that somebody waits for.
type news struct {
	mu   sync.Mutex
	next map[Topic]chan struct{}
}

// News returns a channel that is closed at the next news of the topic, from any
// node. Call it before reading the state in question. Spurious wake-ups are
// possible.
func (e *Engine) News(t Topic) <-chan struct{} { return e.wakeups.News(t) }

// News is [Engine.News] for the layers below the engine.
func (w *Wakeups) News(t Topic) <-chan struct{} {
	n := &w.news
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

// Tell wakes the topic's waiters. A store calls it for changes by other nodes.
func (w *Wakeups) Tell(t Topic) {
	w.news.mu.Lock()
	defer w.news.mu.Unlock()
	if c := w.news.next[t]; c != nil {
		close(c)
		delete(w.news.next, t)
	}
}

// tellAfter calls Tell unless err shows that the call had no effect.
func (w *Wakeups) tellAfter(err error, t Topic) {
	if err == nil || ErrorCode(err) == OutcomeUnknown {
		w.Tell(t)
	}
}
