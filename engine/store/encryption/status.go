package encryption

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"

	"queues/engine"
)

// maxSkippedQueues bounds the map of queues whose receives skip messages. Deleted queues stay in it.
const maxSkippedQueues = 100_000

// unreadableStats tracks the messages that this node could not decrypt.
type unreadableStats struct {
	// version grows whenever a result of [Store.KeyErrors] may have changed.
	version atomic.Uint64
	// unreadableVersion is the result of [Store.UnreadableVersion].
	unreadableVersion atomic.Uint64

	mu sync.Mutex
	// skipped has the data key that the last empty receive of a queue skipped.
	skipped map[engine.QueueID]engine.KeyID
}

// recordSkip records the unusable data key that caused an empty receive. Key zero clears the queue's
// entry.
func (u *unreadableStats) recordSkip(queue engine.QueueID, key engine.KeyID) {
	u.mu.Lock()
	defer u.mu.Unlock()

	if u.skipped[queue] == key {
		return
	}

	if u.skipped == nil || len(u.skipped) >= maxSkippedQueues {
		u.skipped = map[engine.QueueID]engine.KeyID{}
	}

	u.skipped[queue] = key
	if key == 0 {
		delete(u.skipped, queue)
	}
	u.version.Add(1)
}

// forgetReadable stops reporting that a queue's receives skip messages if r can now use the data key that
// caused the skips. It also updates the version counters that invalidate cached key errors.
func (u *unreadableStats) forgetReadable(r *keyRing) {
	u.mu.Lock()
	defer u.mu.Unlock()
	maps.DeleteFunc(u.skipped, func(_ engine.QueueID, key engine.KeyID) bool { return !r.cannotRead(key) })
	if len(r.unreadable) == 0 {
		u.unreadableVersion.Store(0)
	} else {
		u.unreadableVersion.Store(u.version.Load() + 1)
	}
	u.version.Add(1)
}

// KeyErrors returns why the queue rejects sends, and why its receives on this node skip
// messages. Either may be nil.
func (s *Store) KeyErrors(q *engine.Queue) (sends, receives error) {
	s.stats.mu.Lock()
	key := s.stats.skipped[q.ID]
	s.stats.mu.Unlock()
	r := s.ring.Load()
	if r.cannotRead(key) {
		receives = r.keys[key].err
	}
	_, _, _, sends = r.keysOf(q)
	return sends, receives
}

// UnreadableVersion returns zero if every data key can be used. Otherwise it returns a number that changes
// whenever the keys change, for cache invalidation.
func (s *Store) UnreadableVersion() uint64 { return s.stats.unreadableVersion.Load() }

// KeyErrorsVersion returns a counter for cache invalidation. It changes whenever UnreadableVersion, or
// KeyErrors for an unchanged queue, may return a different result.
func (s *Store) KeyErrorsVersion() uint64 { return s.stats.version.Load() }

// Status is the state of encryption on this node.
type Status struct {
	// Missing is set if the store is encrypted and this node has no key file, or a key file without the
	// server key's material.
	Missing error
}

// Status returns the state of encryption on this node, without blocking.
func (s *Store) Status() Status {
	return Status{Missing: s.ring.Load().checkKeyFile()}
}

// Health returns an error if the underlying store is unhealthy, or if the data is encrypted and the key
// file is absent or wrong; see [Status].Missing.
func (s *Store) Health(ctx context.Context) error {
	if err := s.Store.Health(ctx); err != nil {
		return err
	}
	return s.ring.Load().checkKeyFile()
}
