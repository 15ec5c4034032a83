package engine

import (
	"maps"
	"slices"
)

// Work is a kind of background work that any node may do.
type Work uint8

// The kinds of work.
const (
	// Sweeping is [Store].Sweep, and Moving is [Store].Move.
	Sweeping Work = iota
	Moving
	// Resuming continues the tasks that another node has left in records.
	Resuming
	workKinds
)

// Wake asks for work that no commit of this node has announced. It does not block.
func (w *Wakeups) Wake(work Work) { signal(w.workSignals[work]) }

// Waiting returns the queues that receives or watches wait on. A store that may miss the commits
// of other nodes looks at these.
func (w *Wakeups) Waiting() []QueueID {
	w.mu.Lock()
	defer w.mu.Unlock()
	queues := slices.Collect(maps.Keys(w.lines))
	for id := range w.watches {
		if w.lines[id] == nil {
			queues = append(queues, id)
		}
	}
	return queues
}

// FirstWaiter is signaled when a queue gets its first long poll or watch, so that
// the store can start checking it for commits of other nodes.
func (w *Wakeups) FirstWaiter() <-chan struct{} { return w.firstWaiter }

// Orphans is signaled when another node may have left tasks behind. It is for one
// reader.
func (e *Engine) Orphans() <-chan struct{} { return e.wakeups.workSignals[Resuming] }

// NodeCount returns how many nodes are alive. It must not block. Nil stands for
// one.
type NodeCount func() int

func (n NodeCount) get() int {
	if n == nil {
		return 1
	}
	return max(1, n())
}

// Nodes returns how many nodes serve the store, this one included.
func (e *Engine) Nodes() int { return e.options.Nodes.get() }

// signal leaves a token in a channel that has room for one.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Embedded reports whether the store can have no other node.
func (e *Engine) Embedded() bool { return e.options.Nodes == nil }
