package store

import (
	"context"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

const (
	// maxHandoffs limits the receives that one transaction adds to its calls. The commit wakes the other polls.
	maxHandoffs = 256
	// busyBatchSize is the batch size from which a transaction makes no handoffs. A busy worker commits again
	// anyway, and a poll that receives in that commit gets more messages per request.
	busyBatchSize = 8
)

// handOff runs the receives of waiting long polls on the messages that the transaction has made available,
// so that the polls need no commit of their own. The receives join the group, and from then on are retried,
// failed and undone like any other receive.
func (g *callGroup) handOff(t *Transaction) {
	// Only a worker can undo a receive, and receives never share a transaction with catalog changes.
	if t.store.options.Wakeups == nil || g.handedOff || g.worker == nil || g.calls[0].purpose == ForCatalog {
		return
	}

	g.handedOff = true
	if len(g.calls) >= busyBatchSize {
		return
	}

	limit := len(g.calls) + maxHandoffs
	for _, q := range t.queues {
		for len(g.calls) < limit && q.Partitions() == 1 && q.BecameReady() {
			r := t.store.beginHandoff(q)
			if r == nil {
				break
			}

			g.calls = append(g.calls, &r.call)
			t.changes.Calls++
			t.runCall(&r.call)
			if r.err != nil || r.claim.IsEmpty() {
				break
			}
		}
	}
}

// beginHandoff returns a receive for the long poll that has waited longest on q, or nil if no poll waits.
func (s *Store) beginHandoff(q *rules.Queue) (r *receive) {
	s.options.Wakeups.HandOff(q.ID, func(p *engine.ReceiveParams) engine.Handoff {
		r = newReceive(q.Number, p)
		r.BeginForCaller()
		return handoff{r, s}
	})
	return r
}

// handoff implements [engine.Handoff].
type handoff struct {
	*receive
	store *Store
}

// await waits for the commit, and reports whether the receive has claimed messages. It returns an error only
// if that is unknown.
func (h handoff) await(ctx context.Context) (claimed bool, _ error) {
	const mustFinish = false
	err := h.Await(ctx, h.name, mustFinish)
	if engine.HasCode(err, engine.OutcomeUnknown) {
		return false, err
	}
	return err == nil && !h.claim.IsEmpty(), nil
}

// Abandon undoes the receive. If that fails, the messages return after their visibility timeout.
func (h handoff) Abandon(ctx context.Context) {
	if claimed, _ := h.await(ctx); !claimed {
		return // the worker undoes the receive if ctx has ended before the commit
	}
	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	_, _ = withOpenStore(ctx, h.store, func(*noResult) error { return h.store.submit(ctx, undoCall(&h.call)) })
}
