package upstream

import (
	"context"
	"fmt"

	"queues/engine"
)

// CheckMove implements [engine.Upstreams]. Receives assume that a FIFO queue's local messages are older than those
// of its upstream, so a redriven message would overtake its group, even while a consumer holds that group.
func (s *Service) CheckMove(ctx context.Context, from, to *engine.Queue) error {
	target, err := s.stateOf(ctx, to)
	if err != nil {
		return err
	}

	isDeadLetter := from.Redrive != nil && from.Redrive.Target == to.Name
	if target.Stage != Proxy || from.ID == to.ID || isDeadLetter {
		return nil
	}

	source, err := s.stateOf(ctx, from)
	if err != nil {
		return err
	}

	text := "the FIFO queue " + to.Name.Name + " is in the stage proxy, so messages from this server would overtake those in its upstream: " +
		"redrive them when it is in the stage pull or local"
	if source.Stage == Proxy {
		counts, err := s.engine.Local(from).Counts(ctx)
		if err != nil {
			return err
		}
		if total(counts) == 0 { // the task then runs only upstream
			return nil
		}
		text += fmt.Sprintf(`, or run "queues migrate return %s" and redrive them on the upstream`, from.Name.Name)
	}
	return &engine.Error{Code: engine.NotLocal, Text: text}
}

// stateOf returns the current state of q's upstream, or zero if q has none.
func (s *Service) stateOf(ctx context.Context, q *engine.Queue) (current state, err error) {
	if q.HasUpstream {
		_, current, err = s.open(ctx, q)
	}
	return current, err
}

// cancelMoves cancels the move tasks into the queue, which [Service.CheckMove] checks only when they start.
func (l *link) cancelMoves(ctx context.Context) error {
	running, err := l.local().RunningMoves(ctx)
	if err != nil {
		return err
	}

	for _, task := range running {
		g, err := l.engine.Reopen(ctx, engine.ActionCancelMove, task.Source, engine.QueueID{})
		if err != nil {
			return err
		}

		_, err = g.CancelMove(ctx, task.ID)
		if err != nil && !engine.HasCode(err, engine.MoveEnded) {
			return err
		}
	}
	return nil
}
