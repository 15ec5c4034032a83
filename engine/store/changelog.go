package store

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// keptDeletions is how many deleted queues a partial result of Stats can name at least. A
// caller that has missed more may get a whole result.
const keptDeletions = 1024

// revision is an [engine.Revision].
type revision struct {
	// start tells this node's revisions from those of other nodes, and from before a restart.
	start uint64
	// number counts the changes. at is no later than the last of them.
	number int64
	at     rules.Time
}

func (r revision) encode() engine.Revision {
	return engine.Revision(fmt.Sprintf("%x-%x-%x", r.start, r.number, r.at))
}

// decodeRevision returns zero for text that is no revision.
func decodeRevision(text engine.Revision) (r revision) {
	if _, err := fmt.Sscanf(string(text), "%x-%x-%x", &r.start, &r.number, &r.at); err != nil {
		return revision{}
	}
	return r
}

// ChangeLog knows which queues have changed since a revision, and wakes those who wait for
// the next change. It learns this node's commits by itself, and the others from the driver.
type ChangeLog struct {
	mu     sync.Mutex
	latest revision
	// changed has the number of each queue's last revision.
	changed map[rules.Number]int64
	// deleted lists all deletions after the revision complete.
	deleted  []deletion
	complete int64
	// next is closed by the next change; nil until somebody asks.
	next chan struct{}
}

type deletion struct {
	revision int64
	queue    engine.QueueID
}

func newChangeLog() *ChangeLog {
	l := &ChangeLog{}
	l.restart()
	return l
}

// restart makes all earlier revisions unknown.
func (l *ChangeLog) restart() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.latest = revision{start: rand.Uint64() | 1}
	l.changed = make(map[rules.Number]int64)
	l.deleted = nil
	l.complete = 0
	l.wake()
}

// advance begins a new revision, in which some queues have changed.
func (l *ChangeLog) advance(queues ...rules.Number) {
	l.latest.number++
	for _, number := range queues {
		l.changed[number.Queue()] = l.latest.number
	}
	l.wake()
}

func (l *ChangeLog) wake() {
	if l.next != nil {
		close(l.next)
		l.next = nil
	}
}

func (l *ChangeLog) noteCommit(queues []rules.Changes, now rules.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range queues {
		if c := &queues[i]; c.After != nil {
			l.latest.at = now
			l.advance(c.Queue)
		}
	}
}

// noteCatalog forgets the replaced queues, then notes the changed and the deleted ones.
func (l *ChangeLog) noteCatalog(replaced, changed []rules.Number, deleted []engine.QueueID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, number := range replaced {
		delete(l.changed, number)
	}
	l.advance(changed...)
	for _, id := range deleted {
		l.deleted = append(l.deleted, deletion{revision: l.latest.number, queue: id})
	}
	if over := len(l.deleted) - keptDeletions; over >= keptDeletions {
		l.complete = l.deleted[over-1].revision
		l.deleted = slices.Clone(l.deleted[over:])
	}
}

// NoteChanged records that other nodes have changed queues. now is the store's time before
// the driver looked.
func (l *ChangeLog) NoteChanged(queues []rules.Number, now rules.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(queues) > 0 {
		l.latest.at = now
		l.advance(queues...)
	}
}

// Awaited reports whether somebody may be waiting for the next change.
func (l *ChangeLog) Awaited() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.next != nil
}

// Wake wakes those who wait, although nothing has changed. Those who are still there ask again.
func (l *ChangeLog) Wake() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wake()
}

// await returns a channel that the first change after a revision closes, and whether that
// is still to come.
func (l *ChangeLog) await(since engine.Revision) (next <-chan struct{}, waits bool) {
	r := decodeRevision(since)
	l.mu.Lock()
	defer l.mu.Unlock()
	if r != l.latest {
		past := make(chan struct{})
		close(past)
		return past, false
	}
	if l.next == nil {
		l.next = make(chan struct{})
	}
	return l.next, true
}

// changesAfter is what has happened after a revision.
type changesAfter struct {
	latest engine.Revision
	// known is false if the log cannot tell. The other fields are zero then.
	known   bool
	queues  []rules.Number
	deleted []engine.QueueID
	// from is a time before which nothing has changed since.
	from rules.Time
}

func (l *ChangeLog) after(since engine.Revision) changesAfter {
	r := decodeRevision(since)
	l.mu.Lock()
	defer l.mu.Unlock()
	c := changesAfter{latest: l.latest.encode()}
	c.known = r.start == l.latest.start && r.number >= l.complete && r.number <= l.latest.number
	if !c.known || r.number == l.latest.number {
		return c
	}
	c.from = r.at
	for number, revision := range l.changed {
		if revision > r.number {
			c.queues = append(c.queues, number)
		}
	}
	for _, d := range l.deleted {
		if d.revision > r.number {
			c.deleted = append(c.deleted, d.queue)
		}
	}
	return c
}
