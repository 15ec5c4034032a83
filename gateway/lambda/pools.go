package lambda

import (
	"runtime"
	"sync"
	"weak"

	"queues/compat/eventsource"
	"queues/engine"
	"queues/engine/consumer"
)

// pools maps function names to worker pools. Ports, topic subscriptions and remote workers come and go in
// any order, so none of them owns a pool. A pool is garbage collected when it is no longer referenced.
type pools struct {
	mu     sync.Mutex
	byName map[string]weak.Pointer[consumer.Workers]
}

func newPools() *pools { return &pools{byName: map[string]weak.Pointer[consumer.Workers]{}} }

func (p *pools) get(name string, clock engine.Clock) *consumer.Workers {
	p.mu.Lock()
	defer p.mu.Unlock()
	if pool := p.byName[name].Value(); pool != nil {
		return pool
	}
	pool := consumer.NewSharedWorkers(clock, ConsumerID(name))
	pool.SetLimits(eventsource.Function{}.WorkerLimits())
	p.byName[name] = weak.Make(pool)
	runtime.AddCleanup(pool, p.forget, name)
	return pool
}

// forget removes the entry of a garbage-collected pool, unless a new pool has replaced it.
func (p *pools) forget(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byName[name].Value() == nil {
		delete(p.byName, name)
	}
}
