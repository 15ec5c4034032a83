package engine

import (
	"context"
	"time"
)

// HandleChange is a new visibility timeout for one receipt handle.
type HandleChange struct {
	Handle string
	// Timeout counts from the commit. Zero makes the message visible immediately.
	Timeout time.Duration
}

// ChangeHandlesParams are the arguments of [Grant.ChangeVisibility].
type ChangeHandlesParams struct {
	Changes []HandleChange
	Stale   StaleRule
	// RejectExpired rejects a handle with ExpiredReceipt if its visibility timeout has expired.
	RejectExpired bool
	// MaxTotal limits how long a message may stay hidden after its last receive. Zero means no limit.
	MaxTotal time.Duration
}

// ChangeVisibility sets new visibility timeouts for received messages. The result has one entry per
// change: nil, VisibilityLimit, or one of the errors of [Grant.Acknowledge].
func (g Grant) ChangeVisibility(ctx context.Context, params ChangeHandlesParams) ([]error, error) {
	if err := g.requireAction(ActionChangeVisibility); err != nil {
		return nil, err
	}

	results, indexes, refs := g.engine.handles.verifyAll(len(params.Changes), func(i int) string { return params.Changes[i].Handle })
	err := g.forwardUnknownHandles(results, func(foreign []int) ([]error, error) {
		changes := make([]HandleChange, len(foreign))
		for k, i := range foreign {
			changes[k] = HandleChange{Handle: g.engine.handles.upstreamHandle(params.Changes[i].Handle), Timeout: params.Changes[i].Timeout}
		}
		return g.engine.upstreams.ChangeVisibility(ctx, g.Queue, changes)
	})
	if err != nil {
		return nil, err
	}
	if len(refs) == 0 {
		return results, nil
	}

	changes := make([]Change, len(refs))
	for k, ref := range refs {
		changes[k] = Change{Ref: ref, Timeout: params.Changes[indexes[k]].Timeout}
	}
	outcomes, err := g.engine.store.ChangeVisibility(ctx, ChangeVisibilityParams{
		Queue:         g.ID,
		Changes:       changes,
		Stale:         params.Stale,
		RejectExpired: params.RejectExpired,
		MaxTotal:      params.MaxTotal,
	})
	if err != nil {
		return nil, err
	}

	if g.observer != nil {
		g.observer.Changed(changes, outcomes)
	}
	return mergeOutcomes(results, indexes, outcomes), nil
}
