package consumer

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"queues/engine"
)

// ErrLeft ends the wait of a worker that has left its pool.
var ErrLeft = errors.New("the worker has left")

// Workers is a [Target] whose other side calls us: a pool of workers that wait for a
// batch, and answer or die. Messages are claimed only for a worker that waits.
type Workers struct {
	clock engine.Clock

	mu     sync.Mutex
	joined []*Worker
	// waiting are the calls that have no batch yet, oldest first. A slot reserves one by
	// count and not by name, so another worker stands in for one that leaves meanwhile.
	waiting  []*Call
	reserved int
	// running are the calls without an answer, by the ids of their batches.
	running map[string]*Call
	// freed is closed when a slot may be free, and turned when the first worker comes or
	// the last goes. Each is then replaced.
	freed, turned chan struct{}
}

// Worker is one member of a pool.
type Worker struct {
	pool *Workers
	info WorkerInfo
	left chan struct{}
	// calls counts its running calls, under the pool's lock.
	calls int
}

// Call is one batch in the hands of a worker.
type Call struct {
	Batch
	worker       *Worker
	result       Result
	given, ended chan struct{}
}

// NewWorkers returns an empty pool.
func NewWorkers(clock engine.Clock) *Workers {
	return &Workers{clock: clock, running: map[string]*Call{}, freed: make(chan struct{}), turned: make(chan struct{})}
}

// Join adds a worker, until it leaves. Client and address describe it to people.
func (p *Workers) Join(client, address string) *Worker {
	w := &Worker{pool: p, info: WorkerInfo{Client: client, Address: address, Since: p.clock.Now()}, left: make(chan struct{})}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.joined = append(p.joined, w); len(p.joined) == 1 {
		closeAndRenew(&p.turned)
	}
	return w
}

// Staff counts the workers; see [Staffed].
func (p *Workers) Staff() (int, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.joined), p.turned
}

// List describes the workers, oldest first.
func (p *Workers) List() []WorkerInfo {
	p.mu.Lock()
	defer p.mu.Unlock()
	list := make([]WorkerInfo, len(p.joined))
	for i, w := range p.joined {
		list[i] = w.info
		list[i].Busy = w.calls > 0
	}
	return list
}

// Find returns the call of a batch, or nil if that waits for no answer.
func (p *Workers) Find(batchID string) *Call {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.running[batchID]
}

// Reserve blocks until a worker waits for whom no other slot is reserved.
func (p *Workers) Reserve(ctx context.Context) (Slot, error) {
	for {
		p.mu.Lock()
		free, freed := len(p.waiting) > p.reserved, p.freed
		if free {
			p.reserved++
		}
		p.mu.Unlock()
		if free {
			return workerSlot{p}, nil
		}
		select {
		case <-freed:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// workerSlot is the right to one waiting worker.
type workerSlot struct{ pool *Workers }

func (s workerSlot) Cancel() {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.pool.reserved--
	closeAndRenew(&s.pool.freed)
}

// Deliver waits until ctx ends, also past the batch's deadline: we cannot stop a worker,
// and a batch given back early would run twice at once.
func (s workerSlot) Deliver(ctx context.Context, b Batch) Result {
	c := s.pool.give(b)
	if c == nil {
		return unseenByWorker()
	}
	select {
	case <-c.ended:
	case <-ctx.Done():
		c.Answer(Result{Kind: TimedOut, Text: "the worker did not answer in time"})
	}
	return c.result
}

// give hands a batch to the worker that has waited longest; nil if none waits.
func (p *Workers) give(b Batch) *Call {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reserved--
	if len(p.waiting) == 0 {
		return nil
	}
	c := p.waiting[0]
	p.waiting = slices.Delete(p.waiting, 0, 1)
	c.Batch, p.running[b.ID] = b, c
	c.worker.calls++
	close(c.given)
	return c
}

// Next waits for a batch. A worker may wait, and work, several times at once. A batch
// that cannot be passed on must be answered with [Unreached].
func (w *Worker) Next(ctx context.Context) (*Call, error) {
	p := w.pool
	c := &Call{worker: w, given: make(chan struct{}), ended: make(chan struct{})}
	p.mu.Lock()
	if slices.Contains(p.joined, w) {
		p.waiting = append(p.waiting, c)
		closeAndRenew(&p.freed)
	}
	p.mu.Unlock()
	err := ErrLeft
	select {
	case <-c.given:
		return c, nil
	case <-w.left:
	case <-ctx.Done():
		err = ctx.Err()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = slices.DeleteFunc(p.waiting, func(other *Call) bool { return other == c })
	c.end(unseenByWorker()) // a batch may have come meanwhile
	return nil, err
}

// Leave takes the worker out of the pool. What it has not answered has crashed. It may
// be called more than once.
func (w *Worker) Leave() {
	p := w.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.joined, w)
	if i < 0 {
		return
	}
	if p.joined = slices.Delete(p.joined, i, i+1); len(p.joined) == 0 {
		closeAndRenew(&p.turned)
	}
	close(w.left)
	p.waiting = slices.DeleteFunc(p.waiting, func(c *Call) bool { return c.worker == w })
	for _, c := range p.running {
		if c.worker == w {
			c.end(Result{Kind: Crashed, Text: "the worker went away without an answer"})
		}
	}
}

// Calls returns the calls that the worker has not answered.
func (w *Worker) Calls() []*Call {
	w.pool.mu.Lock()
	defer w.pool.mu.Unlock()
	var calls []*Call
	for _, c := range w.pool.running {
		if c.worker == w {
			calls = append(calls, c)
		}
	}
	return calls
}

// Answer ends the call. It reports false if the call had ended already.
func (c *Call) Answer(r Result) bool {
	c.worker.pool.mu.Lock()
	defer c.worker.pool.mu.Unlock()
	return c.end(r)
}

// Overdue returns how long ago the answer was due; negative before that.
func (c *Call) Overdue() time.Duration { return c.worker.pool.clock.Now().Sub(c.Deadline) }

// Done is closed when the call has ended.
func (c *Call) Done() <-chan struct{} { return c.ended }

// end is Answer under the pool's lock.
func (c *Call) end(r Result) bool {
	running := c.worker.pool.running
	if running[c.ID] != c {
		return false
	}
	delete(running, c.ID)
	c.worker.calls--
	c.result = r
	close(c.ended)
	return true
}

func unseenByWorker() Result {
	return Result{Kind: Unreached, Text: "the worker went away before it got the batch"}
}

func closeAndRenew(c *chan struct{}) {
	close(*c)
	*c = make(chan struct{})
}

// WorkerInfo describes a worker.
type WorkerInfo struct {
	// Client names its program, and Address where it calls from.
	Client, Address string
	// Busy is true while it has a batch.
	Busy bool
	// Since is when it joined.
	Since time.Time
}
