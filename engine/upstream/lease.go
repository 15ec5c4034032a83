package upstream

import (
	"context"

	"queues/engine/internal/lease"
)

// pullWhileLeased pulls whenever this node holds the upstream's lease, until ctx ends. The lease
// only saves requests: two nodes that both pull stay correct.
func (l *link) pullWhileLeased(ctx context.Context) {
	var current *puller
	stopCurrent := func() {}
	pullLease := lease.New(l.engine, lease.Options{
		Name: "upstream/" + l.id.String(),
		Log:  l.options.Log,
		OnChange: func(status lease.Status) {
			stopCurrent()
			if status == lease.Held {
				term, cancel := context.WithCancel(ctx)
				current = l.startPuller(term)
				stopCurrent = cancel
			}
		},
		Balancing: &lease.Balancing{
			Set: l.leases,
			// A new puller would restart the waiting periods of a switch.
			IsPinned: func() bool {
				cached, _ := l.cached()
				return cached.isSwitchingToLocal()
			},
			IsBusy:     func() bool { return current.polls.Load() > 0 },
			DrainLimit: l.options.Waits.Poll + l.options.Waits.Claim,
		},
	})

	pullLease.SetWanted(true)
	pullLease.Run(ctx)
}
