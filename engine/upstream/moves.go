package upstream

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"queues/engine"
)

// CheckMove implements [engine.Upstreams]. A redriven message is stored locally, where the consumers of the upstream never
// get it. In a FIFO queue it would also overtake its group, because receives assume that local messages are the oldest.
func (s *Service) CheckMove(ctx context.Context, from, to *engine.Queue, movesAll bool) error {
	isDeadLetter := from.Redrive != nil && from.Redrive.Target == to.Name
	if from.ID == to.ID || isDeadLetter {
		return nil
	}

	target, err := s.stateOf(ctx, to)
	if err != nil {
		return err
	}
	if target.Stage != Proxy {
		return s.checkRoomForMove(ctx, from, to, movesAll)
	}

	source, err := s.stateOf(ctx, from)
	if err != nil {
		return err
	}

	effect := "would not reach its upstream"
	if to.Kind == engine.FIFO {
		effect = "would overtake those in its upstream"
	}
	text := fmt.Sprintf("the queue %s is in the stage proxy, so messages from this server %s: redrive them when it is in the stage pull or local", to.Name.Name, effect)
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

// checkRoomForMove returns NotLocal if exempt messages would take the room of senders, because moves ignore the storage
// limits. A redrive retries its batch, so it continues at the speed of the consumers. A move task is checked only when it
// starts and can run beside others, so it must be as small as one batch.
func (s *Service) checkRoomForMove(ctx context.Context, from, to *engine.Queue, movesAll bool) error {
	batchBytes, err := s.MoveBatchBytes(ctx, from)
	if err != nil || batchBytes == 0 || to.ExemptBytes == engine.AllBytes {
		return err
	}

	source, err := s.sizeOfQueue(ctx, from.ID)
	if err != nil || source.own == 0 {
		return err
	}
	if movesAll && source.own > batchBytes {
		const text = `the migrated messages of %s count toward no storage limit, so a move task could make sends fail: use "queues redrive", which moves them as consumers make room`
		return &engine.Error{Code: engine.NotLocal, Text: fmt.Sprintf(text, from.Name.Name)}
	}

	target, err := s.sizeOfQueue(ctx, to.ID)
	if err != nil {
		return err
	}

	// The source's exemption can end when it has half of a queue's limit left, which then follows unchecked.
	limit := s.engine.MaxBytes().Queue
	holdsRest := limit == 0 || target.own+min(source.own, limit/2) <= limit/4*3
	if holdsRest && s.hasRoom(ctx, to, min(source.own, batchBytes)) {
		return nil
	}
	const text = "the migrated messages of %s count toward no storage limit, and %s has no room for them under --max-queue-bytes or --max-account-bytes: wait until consumers have made room"
	return &engine.Error{Code: engine.NotLocal, Text: fmt.Sprintf(text, from.Name.Name, to.Name.Name)}
}

// MoveBatchBytes implements [engine.Upstreams].
func (s *Service) MoveBatchBytes(ctx context.Context, from *engine.Queue) (int64, error) {
	if !s.hasLimits() || len(s.allLinks()) == 0 {
		return 0, nil
	}

	// A dead-letter queue inherits the exemptions of its sources.
	seen := map[engine.QueueID]bool{}
	for queues := []*engine.Queue{from}; len(queues) > 0; queues = queues[1:] {
		q := queues[0]
		if q.ExemptBytes > 0 {
			return max(1, s.smallestLimit()/100), nil
		}
		if seen[q.ID] {
			continue
		}
		seen[q.ID] = true

		sources, err := s.engine.Local(q).Sources(ctx)
		if err != nil {
			return 0, err
		}
		queues = append(queues, sources...)
	}
	return 0, nil
}

// CheckPulled implements [engine.Upstreams]. It asks the upstream, whose waiting and delayed messages would be pulled after
// the operation.
func (s *Service) CheckPulled(ctx context.Context, q *engine.Queue, operation, remedy string) error {
	l, current, err := s.open(ctx, q)
	if err != nil {
		return err
	}
	if !current.exists() || current.Stage == Proxy {
		return nil
	}

	var d Description
	if err = l.checkUsable(current); err == nil {
		d, err = retryingClient{l.remote()}.Describe(ctx)
	}

	var reason string
	switch {
	case errors.Is(err, ErrMissing):
		return nil
	case err != nil:
		reason = fmt.Sprintf("cannot be read, so its messages could arrive after %s: %s", operation, strings.TrimSuffix(textOf(err), "."))
	case total(d.Counts) > 0:
		reason = fmt.Sprintf("still reports messages (%d), which would arrive after %s: %s, or wait until they have been pulled", total(d.Counts), operation, remedy)
	default:
		return nil
	}
	return &engine.Error{Code: engine.NotLocal, Text: fmt.Sprintf("the queue %s is in the stage %s, and its upstream %s", q.Name.Name, current.Stage, reason)}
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
