package upstream

import (
	"context"
	"time"

	"queues/engine"
)

// The lease only saves requests: two nodes that both pull stay correct.
const (
	leaseTerm    = 10 * time.Second
	leaseRenewal = 3 * time.Second
	leaseRetry   = time.Second
)

// lead pulls whenever this node has the lease, until ctx ends.
func (l *link) lead(ctx context.Context) {
	if l.engine.Embedded() {
		l.startPuller(ctx)
		return
	}
	defer l.lease(l.finishing, 0)
	for ctx.Err() == nil {
		if l.lease(ctx, leaseTerm) {
			term, end := context.WithCancel(ctx)
			l.startPuller(term)
			for l.sleep(ctx, leaseRenewal) && l.lease(ctx, leaseTerm) {
			}
			end()
		}
		l.sleep(ctx, leaseRetry)
	}
}

// lease takes, renews or releases the lease, and reports whether this node has it.
func (l *link) lease(ctx context.Context, term time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, leaseRenewal)
	defer cancel()
	has, err := l.engine.Lease(ctx, engine.LeaseParams{Name: "upstream/" + l.id.String(), Holder: l.holder, For: term})
	return has && err == nil
}
