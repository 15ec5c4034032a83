package consumer

import (
	"cmp"
	"context"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

const (
	// spreadLeases is how many leases the consumers without workers are hashed into. All nodes must
	// agree on it and on the hash.
	spreadLeases = 16
	// A node that offers a lease waits up to drainLimit for its batches, and looks every drainStep.
	// It does not renew the lease meanwhile, so the limit must be well below leaseTerm.
	drainLimit = 5 * time.Second
	drainStep  = 50 * time.Millisecond
	// headStart is how long a node that has its share leaves a released lease to the others.
	headStart = 250 * time.Millisecond
)

// leaseName returns the lease that a consumer needs in a cluster; empty if every node may run it.
// isSpread is false for a lease that follows the workers.
func leaseName(spec *Spec) (name string, isSpread bool) {
	t, usesWorkers := spec.Target.(WorkerTarget)
	switch {
	case !usesWorkers:
		return "consumers/" + strconv.Itoa(int(crc32.ChecksumIEEE([]byte(spec.ID))%spreadLeases)), true
	case t.pool().Limits().PerNode && spec.Settings.Exhausted != ExhaustedStopGroup:
		return "", false
	}
	return "consumer/" + cmp.Or(t.pool().id, spec.ID), false
}

// letOthersAskFirst waits a moment if a lease was released and this node has its share.
func (l *lease) letOthersAskFirst(ctx context.Context, clock engine.SteppedClock, leaseFreed <-chan struct{}) {
	select {
	case <-leaseFreed:
		if l.share.IsForOthers() {
			background.Await(ctx, clock, clock.Now().Add(headStart), nil, nil)
		}
	default:
	}
}

// handOver stops the claims, and yields the lease once no batch is in flight. Another node would
// not count such batches against their consumer's concurrency. If they take too long, the next
// renewal lets this node go on.
func (l *lease) handOver(ctx context.Context, clock engine.SteppedClock) {
	l.mu.Lock()
	l.until = time.Time{}
	l.mu.Unlock()
	limit := clock.Now().Add(drainLimit)
	for slices.ContainsFunc(l.wanting(), (*consumer).hasBatches) {
		isLate := !clock.Now().Before(limit)
		if isLate || !background.Await(ctx, clock, clock.Now().Add(drainStep), nil, nil) {
			return
		}
	}
	l.yield()
	for _, c := range l.wanting() {
		background.Signal(c.changed)
	}
}

// wanting returns the consumers that need the lease.
func (l *lease) wanting() []*consumer {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Keys(l.consumers))
}

func (c *consumer) hasBatches() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.inFlight > 0
}
