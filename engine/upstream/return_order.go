package upstream

import (
	"context"
	"slices"
)

// findNeeds sets [Returned].Needs, so that the dead letters of FIFO queues keep their order. First the source
// queues stop their sends and deliveries, so that neither side gets new dead letters. Then the dead letters
// are returned, and then the messages of the source queues.
func (r *returnStep) findNeeds(ctx context.Context) error {
	if !r.keepsOrder() {
		return nil
	}
	chain, isLoop, err := r.deadLetterChain(ctx)
	if err != nil || isLoop { // queues in a loop would wait for each other
		return err
	}
	for _, dead := range chain {
		counts, err := dead.local().Counts(ctx)
		if err != nil {
			return err
		}
		if total(counts) > 0 {
			known, _ := dead.cached()
			r.followsPartialReturn = r.followsPartialReturn || known.PartlyReturned
			r.result.Needs = append(r.result.Needs, dead.name.Name)
		}
	}
	if r.result.Remaining == 0 {
		return nil
	}
	active, err := r.activeSources(ctx)
	r.result.Needs = append(r.result.Needs, active...)
	return err
}

// deadLetterChain returns the queue's dead-letter queue, that queue's dead-letter queue, and so on, as far as
// they have upstreams.
func (l *link) deadLetterChain(ctx context.Context) (chain []*link, isLoop bool, err error) {
	for {
		l, err = l.deadLetterLink(ctx, l.currentQueue())
		if err != nil || l == nil {
			return chain, false, err
		}
		if slices.Contains(chain, l) {
			return chain, true, nil
		}
		chain = append(chain, l)
	}
}

// activeSources returns the names of the migrating queues that may still add dead letters to this queue. It returns
// InvalidUpstream if one of them is not in Proxy.
func (l *link) activeSources(ctx context.Context) (names []string, _ error) {
	sources, err := l.local().Sources(ctx)
	if err != nil {
		return nil, err
	}
	for _, q := range sources {
		current, err := l.stateOf(ctx, q)
		switch {
		case err != nil:
			return nil, err
		case !current.exists():
			continue
		case current.Stage != Proxy:
			const text = `the FIFO queue %s can still add dead letters to %s: run "queues migrate switch %[1]s --to proxy" first, or give up the order with --force`
			return nil, invalid(text, q.Name.Name, l.name.Name)
		}
		counts, err := l.engine.Local(q).Counts(ctx)
		if err != nil {
			return nil, err
		}
		if !current.isReturning(l.clock.Now()) || counts.InFlight > 0 {
			names = append(names, q.Name.Name)
		}
	}
	return names, nil
}
