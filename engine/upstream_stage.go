package engine

import (
	"context"
	"fmt"
)

// The checks in this file reject an operation that a migrating queue's stage keeps from having its effect.

// requireLocal returns NotLocal if the queue forwards sends to its upstream. consequence completes the
// error text, as in "no topic can deliver to it".
func (e *Engine) requireLocal(ctx context.Context, q *Queue, consequence string) error {
	if !q.HasUpstream || e.upstreams == nil {
		return nil
	}

	isLocal, err := e.upstreams.IsLocal(ctx, q)
	if err != nil {
		return err
	}
	if isLocal {
		return nil
	}
	return &Error{Code: NotLocal, Text: "the queue " + q.Name.Name + " still sends to its upstream, so " + consequence + " until it is switched to the stage local"}
}

// RejectInProxy returns NotLocal if the queue is in the stage proxy. Its messages are then in the
// upstream, so an operation on this server would report success without reaching them. operation names it
// in the error, as in "a purge".
func (e *Engine) RejectInProxy(ctx context.Context, q *Queue, operation string) error {
	if !q.HasUpstream || e.upstreams == nil {
		return nil
	}

	isProxy, err := e.upstreams.IsProxy(ctx, q)
	if err != nil {
		return err
	}
	if !isProxy {
		return nil
	}

	const text = `the queue %s is in the stage proxy, so %s would not reach the messages in its upstream: ` +
		`call the upstream directly, or switch the queue to the stage pull`
	return &Error{Code: NotLocal, Text: fmt.Sprintf(text, q.Name.Name, operation)}
}

// RejectEmptyInProxy is like [Engine.RejectInProxy], but allows an operation on the messages that a rollback has left
// on this server.
func (g Grant) RejectEmptyInProxy(ctx context.Context, operation string) error {
	rejection := g.engine.RejectInProxy(ctx, g.Queue, operation)
	if !HasCode(rejection, NotLocal) {
		return rejection
	}

	counts, err := g.engine.store.Counts(ctx, g.ID)
	if err != nil {
		return err
	}
	if counts.Visible+counts.InFlight+counts.Delayed > 0 {
		return nil
	}
	return rejection
}

// checkMoveTask returns NotLocal if a stage forbids a move task from the queue to the targets. An attached account runs the
// task of a queue in the stage proxy on both sides, so only FIFO order can forbid its local part.
func (g Grant) checkMoveTask(ctx context.Context, targets []*Queue) error {
	e := g.engine
	rejection := e.RejectInProxy(ctx, g.Queue, "a move task")
	runsOnBothSides := HasCode(rejection, NotLocal) && e.IsAttached(g.Name.Namespace)

	if !runsOnBothSides || g.Kind == FIFO {
		for _, to := range targets {
			if err := e.CheckMove(ctx, g.Queue, to); err != nil {
				return err
			}
		}
	}

	if runsOnBothSides {
		return e.CheckChange(ctx, g.Name.Namespace)
	}
	if rejection != nil || !g.hasUpstream() {
		return rejection
	}

	defer g.awaitUpstream()()
	return e.upstreams.CheckPulled(ctx, g.Queue, "the move task", `move the pulled messages with "queues redrive"`)
}

// checkPurge returns NotLocal if a purge would leave messages in the queue's upstream. An attached account purges both
// sides.
func (g Grant) checkPurge(ctx context.Context) error {
	if !g.hasUpstream() || g.engine.IsAttached(g.Name.Namespace) {
		return nil
	}
	if err := g.engine.RejectInProxy(ctx, g.Queue, "a purge"); err != nil {
		return err
	}

	defer g.awaitUpstream()()
	return g.engine.upstreams.CheckPulled(ctx, g.Queue, "the purge", "purge the upstream first")
}

// CheckMove returns NotLocal if the stage of the queue to forbids redriving the local messages of from to it, and
// InvalidLimit if to is an archive.
// [Grant.Edit] and [Grant.StartMove] make the same check, so only dry runs need to call CheckMove.
func (e *Engine) CheckMove(ctx context.Context, from, to *Queue) error {
	if from.Name.Hidden() {
		return nil
	}
	if !to.HasUpstream || e.upstreams == nil {
		return to.rejectMoveIntoArchive()
	}
	return e.upstreams.CheckMove(ctx, from, to)
}
