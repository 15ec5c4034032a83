package recent

import (
	"sync"

	"queues/engine"
)

// gate lets the test bench wait for the calls that change messages. A call is recorded after its
// commit, so a test could otherwise see an empty queue and no event of the last delete.
//
// Waiting for a slow call blocks all later calls, so the gate is enabled only for the test bench.
type gate struct {
	enabled bool
	// mu is read-locked during each store call, and write-locked to wait for those calls. It is never held
	// during a long poll.
	mu sync.RWMutex
}

func (g *gate) enter() {
	if g.enabled {
		g.mu.RLock()
	}
}

func (g *gate) leave() {
	if g.enabled {
		g.mu.RUnlock()
	}
}

// Rewrite calls change with the underlying store while all other calls that modify messages are blocked.
// It then discards the events of the queues that change returns.
func (s *Store) Rewrite(change func(engine.Store) ([]engine.QueueID, error)) error {
	s.gate.mu.Lock()
	defer s.gate.mu.Unlock()
	queues, err := change(s.Store)
	s.ring.remove(queues...) // a failed change may have rewritten some queues
	return err
}

// RunExclusive runs do while no call sends, receives or deletes messages.
func (s *Store) RunExclusive(do func()) {
	s.gate.mu.Lock()
	defer s.gate.mu.Unlock()
	do()
}

// Read returns a queue's events after a cursor, including the events of every call committed so far.
func (s *Store) Read(queue engine.QueueID, after Cursor) Page {
	s.gate.mu.Lock()
	defer s.gate.mu.Unlock()
	return s.ring.read(queue, after)
}
