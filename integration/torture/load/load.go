package load

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

// Load is a set of clients at work.
type Load struct {
	Client  *wire.Client
	History *history.History
	// Mark, when set, is called before and after every call, with the time of
	// the history.
	Mark func(at time.Duration)
	// Look, when set, sees every answer. It must be quick.
	Look func(action string, a *wire.Answer)
	// Large is how many clients send messages of 1 MiB, and as many receive them.
	Large int
	// Busy is how many more clients share one queue, and so share their commits.
	Busy int
	// Round, when set, is in every key, so that loads that follow each other on
	// one server have no key in common.
	Round int
	// Pace is the longest rest of a client between two calls, and Patience its
	// longest after one that did not succeed.
	Pace, Patience time.Duration
	// Cluster is for several nodes that fail while the load stays open. Clients
	// repeat a delete until it is answered, or soon all FIFO groups would be
	// blocked. A node may show a setting late, so only [Load.ReadSettings] counts.
	// The standard queues get more and more partitions.
	Cluster bool

	// perform makes the calls of the clients.
	perform func(ctx context.Context, action string, in wire.Args) wire.Answer
	// secrets is nil unless the load is for a server that encrypts.
	secrets *secrets
	// groupLife is how many messages a sender sends before it switches to new
	// FIFO groups.
	groupLife int

	gate    *gate
	seed    uint64
	workers sync.WaitGroup
	watch   atomic.Pointer[func(action string)]
	mu      sync.Mutex
	failed  []string
	live    map[string]*atomic.Int64
}

// New makes a load over all scenarios. Nothing runs before [Load.Start].
func New(client *wire.Client, seed uint64) *Load { return over(queues(), client, seed) }

func over(queues map[string]history.Queue, client *wire.Client, seed uint64) *Load {
	l := &Load{
		Client: client, History: history.New(queues), Pace: 8 * time.Millisecond,
		perform: client.Call, groupLife: math.MaxInt,
		gate: newGate(), seed: seed, live: make(map[string]*atomic.Int64),
	}
	for queue := range l.History.Queues {
		l.live[queue] = new(atomic.Int64)
	}
	for queue, rule := range l.History.Queues { // a family counts together
		for _, next := range []string{rule.DeadLetters, rule.MovesTo} {
			if next != "" {
				l.countTogether(queue, next)
			}
		}
	}
	return l
}

// countTogether gives the counter of queue to other, and to all queues that share other's.
func (l *Load) countTogether(queue, other string) {
	replaced := l.live[other]
	for name, counter := range l.live {
		if counter == replaced {
			l.live[name] = l.live[queue]
		}
	}
}

// Start starts the clients of all scenarios. They wait until [Load.Open] and end
// with ctx, each after its call.
func (l *Load) Start(ctx context.Context) {
	all := append(clients(), topicClients()...)
	for range l.Large {
		all = append(all, largeSender, consumer(large, orderly))
	}
	for range l.Busy {
		all = append(all, cycler(busy))
	}
	if l.secrets != nil {
		all = append(all, hugeClients()...)
	}
	if l.Cluster {
		all = append(all, partitioner)
	}
	l.start(ctx, all)
}

func (l *Load) start(ctx context.Context, all []func(*worker)) {
	for i, run := range all {
		w := &worker{Load: l, ctx: ctx, name: i, random: rand.New(rand.NewPCG(l.seed, uint64(i))), numbers: make(map[string]int)}
		l.workers.Go(func() { run(w) })
	}
	context.AfterFunc(ctx, l.gate.end)
}

// Wait returns when all clients have ended.
func (l *Load) Wait() { l.workers.Wait() }

// Open lets calls begin.
func (l *Load) Open() { l.gate.open() }

// Shut lets no further call begin. Calls in progress go on.
func (l *Load) Shut() { l.gate.shut() }

// Settle returns when no call is in progress. Shut the load first.
func (l *Load) Settle() { l.gate.settle() }

// Watch calls f after every call that was answered with success; f may be nil.
// It must be quick.
func (l *Load) Watch(f func(action string)) {
	if f == nil {
		l.watch.Store(nil)
		return
	}
	l.watch.Store(&f)
}

// Failed returns the answers that the server should not have given.
func (l *Load) Failed() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failed
}

func (l *Load) fail(action string, at time.Duration, a *wire.Answer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failed = append(l.failed, fmt.Sprintf("%s at %v: status %d, %s %s, failed entries %v", action, at, a.Status, a.Code, a.Message, a.Failed))
}

// worker is one client. It makes one call at a time.
type worker struct {
	*Load
	ctx    context.Context
	name   int
	random *rand.Rand
	sent   int
	held   []holding
	// numbers are those of handles that may come again.
	numbers map[string]int
}

// call makes one call when the gate is open. It reports false when the load has
// ended and nothing was done.
func (w *worker) call(action string, in wire.Args) (a wire.Answer, start, end time.Duration, ok bool) {
	if !w.gate.enter() {
		return a, 0, 0, false
	}
	defer w.gate.leave()
	start = w.History.Now()
	if w.Mark != nil {
		w.Mark(start)
	}
	a = w.perform(context.WithoutCancel(w.ctx), action, in)
	end = w.History.Now()
	if w.Mark != nil {
		w.Mark(end)
	}
	if w.Look != nil {
		w.Look(action, &a)
	}
	if a.Faulty() {
		w.fail(action, end, &a)
	}
	if a.Outcome != history.Done {
		w.rest(w.Patience)
	}
	if watch := w.watch.Load(); watch != nil && a.Outcome == history.Done {
		(*watch)(action)
	}
	return a, start, end, true
}

// rest waits a moment of random length; false when the load has ended.
func (w *worker) rest(most time.Duration) bool {
	if most > 0 {
		t := time.NewTimer(time.Duration(w.random.Int64N(int64(most))))
		defer t.Stop()
		select {
		case <-t.C:
		case <-w.ctx.Done():
		}
	}
	return w.ctx.Err() == nil
}

// chance is true once in n times.
func (w *worker) chance(n int) bool { return w.random.IntN(n) == 0 }

// gate lets calls begin or not.
type gate struct {
	mu     sync.Mutex
	change *sync.Cond
	opened bool
	ended  bool
	inside int
}

func newGate() *gate {
	g := &gate{}
	g.change = sync.NewCond(&g.mu)
	return g
}

func (g *gate) enter() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for !g.opened && !g.ended {
		g.change.Wait()
	}
	if g.ended {
		return false
	}
	g.inside++
	return true
}

func (g *gate) leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inside--
	g.change.Broadcast()
}

func (g *gate) set(to *bool, value bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	*to = value
	g.change.Broadcast()
}

func (g *gate) open() { g.set(&g.opened, true) }
func (g *gate) shut() { g.set(&g.opened, false) }
func (g *gate) end()  { g.set(&g.ended, true) }

func (g *gate) settle() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for g.inside > 0 {
		g.change.Wait()
	}
}
