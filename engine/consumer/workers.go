package consumer

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"queues/engine"
)

// ErrWorkerLeft is returned by [Worker.Next] after the worker has left its pool.
var ErrWorkerLeft = errors.New("the worker has left")

// Workers is a [Target] made of workers that connect to the server and request batches.
// Messages are claimed only while a worker is waiting. Consumers that share a pool take turns.
type Workers struct {
	clock engine.Clock
	// id names the lease that the pool's consumers share. If it is empty, each consumer has its own lease.
	id string

	mu     sync.Mutex
	limits WorkerLimits
	joined []*Worker
	// waiting are the calls that have no batch yet, oldest first. A slot does not reserve a
	// particular call, so another worker can replace one that leaves.
	waiting  []*Call
	reserved int
	// reserving has a channel for each blocked Reserve, oldest first. It is closed to grant a slot.
	reserving []chan struct{}
	// running are the calls without a response, by the IDs of their batches.
	running map[string]*Call
	// changed is closed and replaced when the first worker joins or the last leaves, and when
	// PerNode changes.
	changed chan struct{}
}

// WorkerLimits apply to all consumers of a pool.
type WorkerLimits struct {
	// RequestTimeout, if not zero, overrides [Settings].RequestTimeout.
	RequestTimeout time.Duration
	// MaxConcurrency limits the total number of batches in flight. Zero means no limit.
	MaxConcurrency int
	// PerNode lets every node that has workers run the consumers, each within these limits.
	// Otherwise one node at a time does, so that the limits hold for the cluster.
	PerNode bool
}

// Worker is one member of a pool.
type Worker struct {
	pool *Workers
	info WorkerInfo
	left chan struct{}
	// roams is true if the worker may report its results to other nodes.
	roams bool
	// calls counts its running calls, under the pool's lock.
	calls int
	// problem is the text passed to SetProblem, under the pool's lock.
	problem string
}

// Call is one batch assigned to a worker.
type Call struct {
	Batch
	worker   *Worker
	result   Result
	assigned chan struct{}
	ended    chan struct{}
}

// NewWorkers returns a worker pool that has no workers until [Workers.Join] is called.
func NewWorkers(clock engine.Clock) *Workers { return NewSharedWorkers(clock, "") }

// NewSharedWorkers returns an empty pool whose consumers share one lease, if they need a lease at all. It
// is the lease that a consumer with the given ID would use; that consumer need not exist.
func NewSharedWorkers(clock engine.Clock, id string) *Workers {
	return &Workers{clock: clock, id: id, running: map[string]*Call{}, changed: make(chan struct{})}
}

func (ws *Workers) pool() *Workers { return ws }

// SetLimits sets the pool's limits, such as its timeout and maximum concurrency. Running batches are not
// affected.
func (ws *Workers) SetLimits(l WorkerLimits) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if l.PerNode != ws.limits.PerNode {
		closeAndRenew(&ws.changed)
	}
	ws.limits = l
	ws.grant()
}

// Limits returns the value passed to SetLimits.
func (ws *Workers) Limits() WorkerLimits {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return ws.limits
}

// busy reports whether any of the pool's workers is reserved for a batch or is processing a batch.
func (ws *Workers) busy() bool {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return ws.reserved+len(ws.running) > 0
}

// Join adds a worker. The client and address are for display.
func (ws *Workers) Join(client, address string) *Worker {
	w := &Worker{pool: ws, info: WorkerInfo{Client: client, Address: address, Since: ws.clock.Now()}, left: make(chan struct{})}
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.joined = append(ws.joined, w)
	if len(ws.joined) == 1 {
		closeAndRenew(&ws.changed)
	}
	return w
}

// JoinRoaming is like [Workers.Join] for a worker that may report its results to other nodes, with [Batch.Receipt].
func (ws *Workers) JoinRoaming(client, address string) *Worker {
	w := ws.Join(client, address)
	w.roams = true
	return w
}

// SetProblem records a sentence that says why the worker cannot start its function, or "" if it can.
func (w *Worker) SetProblem(text string) {
	w.pool.mu.Lock()
	defer w.pool.mu.Unlock()
	w.problem = text
}

// problem returns the oldest worker's problem if every worker has a problem, and otherwise "".
func (ws *Workers) problem() string {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if len(ws.joined) == 0 || slices.ContainsFunc(ws.joined, func(w *Worker) bool { return w.problem == "" }) {
		return ""
	}
	return ws.joined[0].problem
}

// CountWorkers returns the number of workers in the pool, and a channel that is closed when the first
// worker joins, the last worker leaves or [WorkerLimits].PerNode changes.
func (ws *Workers) CountWorkers() (int, <-chan struct{}) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return len(ws.joined), ws.changed
}

// List describes the workers, oldest first.
func (ws *Workers) List() []WorkerInfo {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	list := make([]WorkerInfo, len(ws.joined))
	for i, w := range ws.joined {
		list[i] = w.info
		list[i].Busy = w.calls > 0
	}
	return list
}

// Find returns the [Call] for a batch that a worker is still processing, or nil.
func (ws *Workers) Find(batchID string) *Call {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return ws.running[batchID]
}

// Reserve blocks until there are more waiting workers than reserved slots, within the limits.
// Callers get their slots in the order of their calls.
func (ws *Workers) Reserve(ctx context.Context) (Slot, error) {
	granted := make(chan struct{})
	ws.mu.Lock()
	ws.reserving = append(ws.reserving, granted)
	ws.grant()
	ws.mu.Unlock()

	select {
	case <-granted:
	case <-ctx.Done():
	}

	ws.mu.Lock()
	defer ws.mu.Unlock()
	i := slices.Index(ws.reserving, granted)
	if i < 0 {
		return workerSlot{ws}, nil
	}
	ws.reserving = slices.Delete(ws.reserving, i, i+1)
	return nil, ctx.Err()
}

// grant unblocks one waiting Reserve call for each idle, unreserved worker, oldest call first and within
// MaxConcurrency. The caller holds mu.
func (ws *Workers) grant() {
	free := len(ws.waiting) - ws.reserved
	if limit := ws.limits.MaxConcurrency; limit > 0 {
		free = min(free, limit-ws.reserved-len(ws.running))
	}
	for range min(free, len(ws.reserving)) {
		close(ws.reserving[0])
		ws.reserving = ws.reserving[1:]
		ws.reserved++
	}
}

// workerSlot reserves one waiting worker.
type workerSlot struct{ pool *Workers }

func (s workerSlot) Cancel() {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.pool.reserved--
	s.pool.grant()
}

// Deliver gives the batch to a waiting worker and returns its response. It waits until ctx is done, even
// past the batch's deadline, because a worker cannot be stopped and a batch released early would run twice
// concurrently.
func (s workerSlot) Deliver(ctx context.Context, b Batch) Result {
	c := s.pool.assign(b)
	if c == nil {
		return unreachedWorker()
	}

	b.HandedOver()
	select {
	case <-c.ended:
	case <-ctx.Done():
		c.Respond(Result{Kind: TimedOut, Text: "the worker did not respond in time", Presumed: true})
	}

	if c.result.Presumed && c.worker.roams && b.Claim != nil && !b.Claim.isUntouched() {
		return Result{Kind: SettledElsewhere, Settled: c.result.Settled}
	}
	return c.result
}

// assign hands a batch to the worker that has waited longest; nil if none waits.
func (ws *Workers) assign(b Batch) *Call {
	ws.mu.Lock()
	defer ws.mu.Unlock()

	ws.reserved--
	if len(ws.waiting) == 0 {
		return nil
	}

	c := ws.waiting[0]
	ws.waiting = slices.Delete(ws.waiting, 0, 1)
	c.Batch = b
	ws.running[b.ID] = c
	c.worker.calls++
	close(c.assigned)
	return c
}

// Next blocks until a batch is assigned to the worker, and returns it as a [Call]. It fails if ctx is done
// or the worker leaves the pool. A worker may process several batches at once. If the caller cannot
// forward the batch, it must respond with [Unreached].
func (w *Worker) Next(ctx context.Context) (*Call, error) {
	p := w.pool
	c := &Call{worker: w, assigned: make(chan struct{}), ended: make(chan struct{})}
	p.mu.Lock()
	if slices.Contains(p.joined, w) {
		p.waiting = append(p.waiting, c)
		p.grant()
	}
	p.mu.Unlock()

	err := ErrWorkerLeft
	select {
	case <-c.assigned:
		return c, nil
	case <-w.left:
	case <-ctx.Done():
		err = ctx.Err()
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = slices.DeleteFunc(p.waiting, func(other *Call) bool { return other == c })
	c.end(unreachedWorker()) // a batch may have come meanwhile
	return nil, err
}

// Leave removes the worker from the pool and ends its running calls with [Crashed]. It
// may be called more than once.
func (w *Worker) Leave() {
	p := w.pool
	p.mu.Lock()
	defer p.mu.Unlock()

	i := slices.Index(p.joined, w)
	if i < 0 {
		return
	}

	p.joined = slices.Delete(p.joined, i, i+1)
	if len(p.joined) == 0 {
		closeAndRenew(&p.changed)
	}
	close(w.left)

	p.waiting = slices.DeleteFunc(p.waiting, func(c *Call) bool { return c.worker == w })
	for _, c := range p.running {
		if c.worker == w {
			c.end(Result{Kind: Crashed, Text: "the worker disconnected without a response", Presumed: true})
		}
	}
}

// Calls returns a [Call] for each batch that the worker has been assigned and has not yet responded to.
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

// Respond completes the call with the worker's result. It reports false if the call had already ended.
func (c *Call) Respond(r Result) bool {
	c.worker.pool.mu.Lock()
	defer c.worker.pool.mu.Unlock()
	return c.end(r)
}

// Overdue returns how long ago the response was due; negative before that.
func (c *Call) Overdue() time.Duration { return c.worker.pool.clock.Now().Sub(c.Deadline) }

// Done returns a channel that is closed when the call ends.
func (c *Call) Done() <-chan struct{} { return c.ended }

// end completes the call with a result, and reports false if the call is not running. The caller holds the
// pool's lock.
func (c *Call) end(r Result) bool {
	running := c.worker.pool.running
	if running[c.ID] != c {
		return false
	}
	delete(running, c.ID)
	c.worker.calls--
	c.result = r
	close(c.ended)
	c.worker.pool.grant()
	return true
}

func unreachedWorker() Result {
	return Result{Kind: Unreached, Text: "the worker disconnected before it received the batch"}
}

func closeAndRenew(c *chan struct{}) {
	close(*c)
	*c = make(chan struct{})
}

// WorkerInfo describes a worker.
type WorkerInfo struct {
	// Client is the name of the worker's program, and Address is its network address.
	Client  string
	Address string
	// Busy is true while it has a batch.
	Busy bool
	// Since is when it joined.
	Since time.Time
}
