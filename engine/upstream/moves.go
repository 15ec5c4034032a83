package upstream

import (
	"context"
	"fmt"
	"time"

	"queues/engine"
)

// CheckMove implements [engine.Upstreams]. Receives assume that a FIFO queue's local messages are older than those
// of its upstream, so a redriven message would overtake its group, even while a consumer holds that group.
func (s *Service) CheckMove(ctx context.Context, from, to *engine.Queue) error {
	refuse := func(format string, args ...any) error {
		return &engine.Error{Code: engine.NotLocal, Text: fmt.Sprintf(format, args...)}
	}
	source, err := s.stateOf(ctx, from)
	if err != nil {
		return err
	}
	target, err := s.stateOf(ctx, to)
	if err != nil {
		return err
	}
	now := s.clock.Now()
	const duringReturn = `messages cannot be moved from or to the FIFO queue %s until "queues migrate return %[1]s" has succeeded`
	isDeadLetter := from.Redrive != nil && from.Redrive.Target == to.Name
	switch {
	case source.isReturnRunning(now): // afterwards, the operator may need to move a message that the upstream has refused
		return refuse(duringReturn, from.Name.Name)
	case from.ID == to.ID, isDeadLetter:
		return nil
	case target.rejectsSends(now):
		return refuse(duringReturn, to.Name.Name)
	case target.pulls() && target.Stage != Local && now.Before(target.HeldUntil):
		return refuse("consumers of the FIFO queue %s may still hold messages from its upstream: try again in %s", to.Name.Name, target.HeldUntil.Sub(now).Truncate(time.Second)+time.Second)
	case target.Stage != Proxy:
		return nil
	}
	counts, err := s.engine.Local(from).Counts(ctx)
	runsOnlyUpstream := source.Stage == Proxy && total(counts) == 0
	if err != nil || runsOnlyUpstream {
		return err
	}
	return refuse(`the FIFO queue %s is in the stage proxy, so messages from this server would overtake those in its upstream: `+
		`switch it to the stage pull, or run "queues migrate return %s" and redrive them on the upstream`, to.Name.Name, from.Name.Name)
}

// CheckPulled implements [engine.Upstreams]. It passes if the upstream is paused or failing, because a queue that
// has left Proxy must keep working without its upstream.
func (s *Service) CheckPulled(ctx context.Context, q *engine.Queue) error {
	l, current, err := s.open(ctx, q)
	if err != nil || !current.pulls() {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, countsTimeout)
	defer cancel()
	d, err := retryingClient{l.remote()}.Describe(ctx)
	if err == nil && total(d.Counts) > 0 {
		const text = `the upstream of %s still has messages, which the move task would miss: ` +
			`try again when they have been pulled, or move only the local messages with "queues redrive %[1]s"`
		return &engine.Error{Code: engine.NotLocal, Text: fmt.Sprintf(text, q.Name.Name)}
	}
	return nil
}

// stateOf returns the current state of q's upstream, or zero if q has none.
func (s *Service) stateOf(ctx context.Context, q *engine.Queue) (current state, err error) {
	if q.HasUpstream {
		_, current, err = s.open(ctx, q)
	}
	return current, err
}

// cancelMoves cancels the queue's move tasks, which [Service.CheckMove] checks only when they start.
func (l *link) cancelMoves(ctx context.Context) error {
	running, err := l.local().RunningMoves(ctx)
	for _, task := range running {
		g, err := l.engine.Reopen(ctx, engine.ActionCancelMove, task.Source, engine.QueueID{})
		if err == nil {
			_, err = g.CancelMove(ctx, task.ID)
		}
		if err != nil && !engine.HasCode(err, engine.MoveEnded) {
			return err
		}
	}
	return err
}
