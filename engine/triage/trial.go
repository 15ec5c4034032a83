package triage

import (
	"context"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/triage/search"
)

// Outcome is what happened to the message of a trial redrive. It is computed on demand, so a trial adds no
// cost to receives and deletes.
type Outcome string

// The outcomes. The last three are final.
const (
	Visible Outcome = "visible"
	// Received means that the message is in flight for the first time.
	Received Outcome = "in_flight"
	// Returned means that the message was received and returned to the queue.
	Returned          Outcome = "returned"
	Deleted           Outcome = "deleted"
	DeadLetteredAgain Outcome = "dead_lettered"
	// Unknown means that the message is gone, but may have been purged, moved or expired.
	Unknown Outcome = "unknown"
)

// trialSteps bounds the search for the message among new dead letters.
const trialSteps = 20

// trial identifies the message of a trial redrive, and records the state of its queues just before the
// redrive. A delete leaves no trace, so it is inferred by ruling out every other way to leave the queue.
type trial struct {
	Target PinnedQueue `json:"target"`
	// Sequence and Message identify the message in the target queue.
	Sequence uint64    `json:"sequence"`
	Message  uuid.UUID `json:"message"`
	// The next four describe the target queue; see also [vanished].
	Modified     time.Time `json:"modified"`
	Deleted      int64     `json:"deleted"`
	DeadLettered int64     `json:"dead_lettered"`
	Vanished     int64     `json:"vanished"`
	// DLQ is the target's dead-letter queue. See also [departed].
	DLQ             PinnedQueue `json:"dlq,omitzero"`
	DLQLastSequence uint64      `json:"dlq_last_sequence"`
	DLQDeparted     int64       `json:"dlq_departed"`
}

// departed counts the messages that have left a queue in any way.
func departed(q engine.QueueStats) int64 { return q.Totals.Sent + q.Totals.DeadArrived - q.Messages() }

// vanished counts the messages that expired, were purged or were moved out of a queue.
func vanished(q engine.QueueStats) int64 {
	return departed(q) - q.Totals.Deleted - q.Totals.DeadLettered
}

func (s *Service) stats(ctx context.Context, id engine.QueueID) (engine.QueueStats, error) {
	res, err := s.engine.OperatorStats(ctx, engine.StatsParams{Queue: id})
	if err != nil {
		return engine.QueueStats{}, err
	}
	return res.Queues[0], nil
}

// newTrial records the counters of target and its dead-letter queue before one message is redriven from
// source as a test, so that the message's outcome can be inferred later.
func (s *Service) newTrial(ctx context.Context, source engine.QueueID, target engine.Grant) (trial, error) {
	q, err := s.stats(ctx, target.ID)
	if err != nil {
		return trial{}, err
	}

	t := trial{
		Target:       PinnedQueue{target.Name, uuid.UUID(target.ID)},
		Modified:     target.Modified,
		Deleted:      q.Totals.Deleted,
		DeadLettered: q.Totals.DeadLettered,
		Vanished:     vanished(q),
	}
	if target.ID == source {
		// The trial's own move takes the message out of this queue, which counts as a vanished message.
		t.Vanished++
	}

	if target.Redrive == nil {
		return t, nil
	}

	dlq, err := s.engine.Reopen(ctx, engine.ActionInspect, target.Redrive.Target, engine.QueueID{})
	if engine.HasCode(err, engine.QueueNotFound) {
		return t, nil
	}
	if err != nil {
		return trial{}, err
	}

	q, err = dlq.Stats(ctx)
	if err != nil {
		return trial{}, err
	}

	t.DLQ = PinnedQueue{dlq.Name, uuid.UUID(dlq.ID)}
	t.DLQDeparted = departed(q)
	if dlq.ID == source {
		t.DLQDeparted++
	}

	t.DLQLastSequence, err = search.LastSequence(ctx, dlq)
	if err != nil {
		return trial{}, err
	}
	return t, nil
}

// outcome determines what happened to a message that was redriven as a test, such as whether it was
// received, deleted or dead-lettered again. It returns QueueNotFound if one of the queues involved was
// deleted.
func (s *Service) outcome(ctx context.Context, t trial) (Outcome, error) {
	g, err := s.engine.Reopen(ctx, engine.ActionInspect, t.Target.Name, engine.QueueID(t.Target.ID))
	if err != nil {
		return Unknown, err
	}

	res, err := g.Peek(ctx, engine.PeekParams{Sequences: []uint64{t.Sequence}, Limit: 1})
	switch {
	case err != nil:
		return Unknown, err
	case len(res.Messages) == 0:
		return s.outcomeAfterLeaving(ctx, g, t)
	case res.Messages[0].Receives == 0:
		return Visible, nil
	case res.Messages[0].Receives == 1 && res.Messages[0].State == engine.StateInFlight:
		return Received, nil
	}
	return Returned, nil
}

// settledStats returns statistics that are at least as recent as any earlier peek. A peek can see a commit
// or an expiry before Stats does, so it first calls Counts, which waits for both.
func settledStats(ctx context.Context, g engine.Grant) (engine.QueueStats, error) {
	if _, err := g.Counts(ctx); err != nil {
		return engine.QueueStats{}, err
	}
	return g.Stats(ctx)
}

// outcomeAfterLeaving infers from the queue's counters how the trial's message left the target queue.
func (s *Service) outcomeAfterLeaving(ctx context.Context, target engine.Grant, t trial) (Outcome, error) {
	q, err := settledStats(ctx, target)
	if err != nil {
		return Unknown, err
	}

	if q.Totals.DeadLettered != t.DeadLettered {
		found, certain, err := s.findDeadLetter(ctx, t)
		if err != nil {
			return Unknown, err
		}
		if found {
			return DeadLetteredAgain, nil
		}
		// With other settings it may have moved to another dead-letter queue.
		if !certain || !q.Queue.Modified.Equal(t.Modified) {
			return Unknown, nil
		}
	}

	if q.Totals.Deleted == t.Deleted || vanished(q) != t.Vanished {
		return Unknown, nil
	}
	return Deleted, nil
}

// findDeadLetter looks for the trial's message in the dead-letter queue. If the message is not found,
// certain reports whether it can never have been there.
func (s *Service) findDeadLetter(ctx context.Context, t trial) (found, certain bool, err error) {
	dlq, err := s.engine.Reopen(ctx, engine.ActionInspect, t.DLQ.Name, engine.QueueID(t.DLQ.ID))
	if err != nil {
		return false, false, err
	}

	q := search.Query{After: t.DLQLastSequence}
	for range trialSteps {
		progress, err := s.search.Step(ctx, dlq, q, func(m *engine.Peeked) bool {
			found = m.ID == engine.MessageID(t.Message)
			return !found
		})
		if found { // a later error of the step does not matter
			return true, false, nil
		}
		if err != nil {
			return false, false, err
		}

		q.After = progress.Next
		if q.After == 0 {
			stats, err := settledStats(ctx, dlq)
			if err != nil {
				return false, false, err
			}
			return false, departed(stats) == t.DLQDeparted, nil
		}
	}
	return false, false, nil
}
