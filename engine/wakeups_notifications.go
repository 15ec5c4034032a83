package engine

import "sync"

// Channel identifies a kind of event that background work can wait for. See [Engine.Notified].
type Channel struct {
	about string
	kind  string
}

// The channels other than [RecordsOf].
var (
	// QueueChanges means that a queue was created, updated or deleted.
	QueueChanges = Channel{about: "queues"}
	// FreeLeases means that a lease may be free: a node has left or released one, or
	// the store was unreachable. An expiring lease is not announced.
	FreeLeases = Channel{about: "leases"}
)

// RecordsOf returns the channel that is notified when [Engine.PutRecord] changes a record of the given
// kind.
func RecordsOf(kind string) Channel { return Channel{about: "records", kind: kind} }

// notifications has a Go channel for each [Channel] that somebody waits for.
type notifications struct {
	mu   sync.Mutex
	next map[Channel]chan struct{}
}

// Notified returns a channel that is closed at the next notification on ch, from any
// node. Call it before reading the state in question. Spurious wake-ups are
// possible.
func (e *Engine) Notified(ch Channel) <-chan struct{} { return e.wakeups.Notified(ch) }

// Notify wakes the channel's waiters on this node.
func (e *Engine) Notify(ch Channel) { e.wakeups.Notify(ch) }

// Notified returns a channel that is closed at the next notification on ch. It serves store layers, which
// cannot call [Engine.Notified].
func (w *Wakeups) Notified(ch Channel) <-chan struct{} {
	n := &w.notifications
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.next == nil {
		n.next = map[Channel]chan struct{}{}
	}
	if n.next[ch] == nil {
		n.next[ch] = make(chan struct{})
	}
	return n.next[ch]
}

// Notify wakes the channel's waiters. A store calls it for changes by other nodes.
func (w *Wakeups) Notify(ch Channel) {
	w.notifications.mu.Lock()
	defer w.notifications.mu.Unlock()
	if c := w.notifications.next[ch]; c != nil {
		close(c)
		delete(w.notifications.next, ch)
	}
}

// notifyAfter wakes the waiters on ch if the store call that returned err may have committed, that is, if
// err is nil or OutcomeUnknown.
func (w *Wakeups) notifyAfter(err error, ch Channel) {
	if err == nil || ErrorCode(err) == OutcomeUnknown {
		w.Notify(ch)
	}
}
