package engine

import "sync"

// Topic is something that background work can wait for; see [Engine.News].
type Topic struct{ about, kind string }

// The topics beside [RecordsOf].
var (
	// QueueChanges is that a queue was created, updated or deleted.
	QueueChanges = Topic{about: "queues"}
	// Vacancies is that a lease may be free: a node has gone or has given one back, or
	// the store was away. A lease that runs out makes no news.
	Vacancies = Topic{about: "vacancies"}
)

// RecordsOf is the topic that [Engine.PutRecord] has changed a record of that kind.
func RecordsOf(kind string) Topic { return Topic{about: "records", kind: kind} }

// news has a channel for each topic that somebody waits for.
type news struct {
	mu   sync.Mutex
	next map[Topic]chan struct{}
}

// News returns a channel that is closed at the next news of the topic, from any node.
// Take it before you read what it is about. It may be closed for nothing.
func (e *Engine) News(t Topic) <-chan struct{} {
	n := &e.wakeups.news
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

// Tell wakes all who wait for the topic. A store tells what other nodes have done.
func (w *Wakeups) Tell(t Topic) {
	w.news.mu.Lock()
	defer w.news.mu.Unlock()
	if c := w.news.next[t]; c != nil {
		close(c)
		delete(w.news.next, t)
	}
}

// tellAfter is Tell for a call that has had an effect, or may have.
func (w *Wakeups) tellAfter(err error, t Topic) {
	if err == nil || ErrorCode(err) == OutcomeUnknown {
		w.Tell(t)
	}
}
