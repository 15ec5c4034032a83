package store

import (
	"errors"
	"slices"
	"sync"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

const (
	// shortLockWait is the least time that a transaction waits for a lock while it holds up other queues.
	shortLockWait = 100 * time.Millisecond
	// LockTimeout is how long calls wait for the lock of their queue before they fail.
	LockTimeout = 5 * time.Second
)

// LockedError is among the causes of an error if a transaction has given up waiting for the lock
// of a queue. Nothing has happened then.
type LockedError struct {
	// Queues are those of the transaction that others hold. It is empty if they have just let go.
	Queues []rules.Number
	// Holder names who holds the first of them. It is for operators only.
	Holder string
}

func (e *LockedError) Error() string {
	if len(e.Queues) == 0 {
		return "its holder has let go since"
	}
	return "held by " + e.Holder
}

// lockedQueues returns the queues whose locks have caused an error.
func lockedQueues(err error) []rules.Number {
	if locked, ok := errors.AsType[*LockedError](err); ok {
		return locked.Queues
	}
	return nil
}

// stuckQueues gives each queue whose lock is held for long a worker of its own, so that the
// other queues of its usual worker go on.
type stuckQueues struct {
	store   *Store
	running sync.WaitGroup

	mu      sync.Mutex
	workers map[rules.Number]*worker
}

// setAside takes the calls that need one of the locked queues, and returns the rest.
func (s *stuckQueues) setAside(calls []*call, locked []rules.Number) []*call {
	s.mu.Lock()
	defer s.mu.Unlock()
	isLocked := func(queue rules.Number) bool { return slices.Contains(locked, queue) }
	before := len(calls)
	calls = s.handOver(calls, isLocked)
	if len(calls) < before {
		return calls
	}
	// No call names the locked queue, so it is a dead-letter queue. Any of them may need it.
	return s.handOver(calls, func(rules.Number) bool { return true })
}

// divert takes the calls that need a queue which is stuck already, and returns the rest.
func (s *stuckQueues) divert(calls []*call) []*call {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.workers) == 0 {
		return calls
	}
	return s.handOver(calls, func(queue rules.Number) bool { return s.workers[queue] != nil })
}

// handOver gives each call to the worker of its first stuck queue, and returns those without one.
func (s *stuckQueues) handOver(calls []*call, isStuck func(rules.Number) bool) []*call {
	return slices.DeleteFunc(calls, func(c *call) bool {
		queues := append([]rules.Number{c.queue}, c.others...)
		i := slices.IndexFunc(queues, isStuck)
		switch {
		case i < 0:
			return false
		case c.optional:
			c.Answer(&engine.Error{Code: engine.Unavailable, Text: "the queue is locked; nothing was done"})
		default:
			s.workerOf(queues[i]).inbox.PutBack(c)
		}
		return true
	})
}

// workerOf returns the worker of a stuck queue, and starts it if there is none. s.mu must be held.
func (s *stuckQueues) workerOf(queue rules.Number) *worker {
	w := s.workers[queue]
	if w == nil {
		w = newWorker(s.store)
		w.awaits = queue
		s.workers[queue] = w
		s.running.Go(func() { s.run(w) })
	}
	return w
}

// run serves a stuck queue until a transaction gets through or no call is left. New calls then
// go to the usual worker again.
func (s *stuckQueues) run(w *worker) {
	w.inbox.Wait()
	w.step()
	for w.outage != nil && !w.inbox.Idle() {
		w.step()
	}
	s.mu.Lock()
	delete(s.workers, w.awaits)
	s.mu.Unlock()
	w.inbox.Close(errClosed())
	w.loop() // for the calls that have come meanwhile
}
