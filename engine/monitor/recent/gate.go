package recent

import (
	"sync"

	"queues/engine"
)

// gate lets the test bench wait for the calls that change messages. A call is recorded after its
// commit, so a test could otherwise see an empty queue and no event of the last delete.
//
// Whoever waits for a slow call holds up all later ones. So only the test bench has a gate.
type gate struct {
	used bool
	// mu is read-locked by the calls, and write-locked by those who need them finished. No holder
	// waits for messages.
	mu sync.RWMutex
}

func (g *gate) enter() {
	if g.used {
		g.mu.RLock()
	}
}

func (g *gate) leave() {
	if g.used {
		g.mu.RUnlock()
	}
}

// Rewrite runs change while no other call changes messages. Change gets the wrapped
// store, and returns the queues whose events start over.
func (s *Store) Rewrite(change func(engine.Store) ([]engine.QueueID, error)) error {
	s.gate.mu.Lock()
	defer s.gate.mu.Unlock()
	queues, err := change(s.Store)
	s.ring.remove(queues...)
	return err
}

// Exclude runs do while no call sends, receives or deletes messages.
func (s *Store) Exclude(do func()) {
	s.gate.mu.Lock()
	defer s.gate.mu.Unlock()
	do()
}

// Read returns a queue's events after a cursor. It has every call committed so far.
func (s *Store) Read(queue engine.QueueID, after Cursor) Page {
	s.gate.mu.Lock()
	defer s.gate.mu.Unlock()
	return s.ring.read(queue, after)
}
