package encryption

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"

	"queues/engine"
)

// maxPassed bounds the queues that are remembered as passed by. Deleted ones stay among them.
const maxPassed = 100_000

// troubles is what this node has seen of unreadable messages.
type troubles struct {
	// version grows whenever a result of [Store.Trouble] may have changed.
	version, damaged atomic.Uint64
	// lacking is the result of [Store.Lacking].
	lacking atomic.Uint64

	mu sync.Mutex
	// passed has the data key that the last empty receive of a queue passed by.
	passed map[engine.QueueID]engine.KeyID
}

// note records the PassedBy of an empty receive.
func (t *troubles) note(queue engine.QueueID, key engine.KeyID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.passed[queue] == key {
		return
	}
	if t.passed == nil || len(t.passed) >= maxPassed {
		t.passed = map[engine.QueueID]engine.KeyID{}
	}
	if t.passed[queue] = key; key == 0 {
		delete(t.passed, queue)
	}
	t.version.Add(1)
}

// review forgets the keys that a new ring can read.
func (t *troubles) review(r *ring) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.passed, func(_ engine.QueueID, key engine.KeyID) bool { return !r.cannotRead(key) })
	if len(r.unreadable) == 0 {
		t.lacking.Store(0)
	} else {
		t.lacking.Store(t.version.Load() + 1)
	}
	t.version.Add(1)
}

// Trouble returns why the queue takes no sends, and why its receives on this node pass
// messages by. Either may be nil.
func (s *Store) Trouble(q *engine.Queue) (sends, receives error) {
	s.troubles.mu.Lock()
	key := s.troubles.passed[q.ID]
	s.troubles.mu.Unlock()
	r := s.ring.Load()
	if r.cannotRead(key) {
		receives = r.keys[key].err
	}
	_, _, _, sends = r.keysOf(q)
	return sends, receives
}

// Lacking is zero while every data key can be read. Otherwise it changes with the keys.
func (s *Store) Lacking() uint64 { return s.troubles.lacking.Load() }

// TroubleVersion changes whenever a result of Lacking or Trouble may have, for the same queue.
func (s *Store) TroubleVersion() uint64 { return s.troubles.version.Load() }

// Status is the state of encryption on this node.
type Status struct {
	// Stale is true while the latest version of the key file is refused.
	Stale bool
	// Missing is not nil while the store has been encrypted and this node has no key file, or
	// one without the material of the server's own key. It says which.
	Missing error
	// Damaged counts how often a receive has met a message that its key does not open.
	Damaged uint64
}

// Status does not block.
func (s *Store) Status() Status {
	return Status{
		Stale:   s.o.Keys != nil && s.o.Keys.stale.Load(),
		Missing: s.ring.Load().missing(),
		Damaged: s.troubles.damaged.Load(),
	}
}

// Health returns the store's error, or else [Status].Missing.
func (s *Store) Health(ctx context.Context) error {
	if err := s.Store.Health(ctx); err != nil {
		return err
	}
	return s.ring.Load().missing()
}
