package consumer

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"queues/engine"
)

// eagerReceives is how often a message may come back at once. An endpoint that asks for
// that without end must not keep the store busy.
const eagerReceives = 100

// settlement sorts claimed messages by what becomes of them, and tells the store.
type settlement struct {
	*flight
	// result is nil for messages that were not delivered.
	result                       *Result
	ack, retry, undo, bury, stop []engine.Delivery
	hide                         []engine.HandleChange
	// waiting are the FIFO groups of which a message comes again.
	waiting map[string]bool

	tally   Tally
	retryIn time.Duration
	lag     float64
}

// settlement sorts a batch by its result. Messages without an outcome get the fallback.
func (f *flight) settlement(batch []engine.Delivery, res *Result, fallback Action) *settlement {
	s := &settlement{flight: f, result: res}
	if fallback == Ack && len(res.Outcomes) == 0 {
		s.ack = batch
		return s
	}
	for i := range batch {
		d := &batch[i]
		o, listed := res.Outcomes[d.ID]
		if !listed {
			o.Action = fallback
		}
		switch {
		case o.Action == Ack && !listed && s.waiting[d.Group]:
			// It comes again for the order's sake, and must not run out of receives for that.
			s.undo = append(s.undo, *d)
			s.tally.Retried++
		case o.Action == Ack:
			s.ack = append(s.ack, *d)
		case o.Action == Defer:
			s.deferFor(d, *cmp.Or(o.Delay, &f.snapshot.VisibilityTimeout))
		case o.Action == DeadLetter && s.canBury():
			s.bury = append(s.bury, *d)
		case o.Action == Undo:
			s.undo = append(s.undo, *d)
			s.tally.Undone++
			s.holdGroup(d)
		default:
			if o.Action == DeadLetter && d.Receives == 1 {
				f.log.Warn("a message is retried, since its queue has no dead-letter queue", slog.String("message_id", d.ID.String()))
			}
			s.retry = append(s.retry, *d)
			s.holdGroup(d)
		}
	}
	return s
}

func (s *settlement) holdGroup(d *engine.Delivery) {
	if s.waiting == nil {
		s.waiting = map[string]bool{}
	}
	s.waiting[d.Group] = s.snapshot.Kind == engine.FIFO
}

func (s *settlement) hideFor(d *engine.Delivery, delay time.Duration) {
	s.hide = append(s.hide, engine.HandleChange{Handle: d.Handle, Timeout: min(max(delay, 0), MaxDelay)})
}

func (s *settlement) deferFor(d *engine.Delivery, delay time.Duration) {
	if redrive := s.snapshot.Redrive; s.stopsGroups() && redrive != nil && d.Receives >= redrive.MaxReceives {
		// If it came back, the redrive would let its group go on. Its handle still settles it.
		s.stop = append(s.stop, *d)
		return
	}
	if d.Receives > eagerReceives {
		delay = max(delay, failedDelay)
	}
	s.hideFor(d, delay)
	s.tally.Deferred++
}

// settle tells the store. The steps that free a FIFO group come last.
func (s *settlement) settle() {
	s.insist(len(s.ack), s.acknowledge)
	s.insist(len(s.retry), s.sortRetries)
	s.insist(len(s.stop), s.stopGroups)
	s.insist(len(s.undo), func(ctx context.Context) error { return s.release(ctx, s.undo) })
	s.insist(len(s.bury), s.deadLetter)
	s.insist(len(s.hide), func(ctx context.Context) error {
		_, err := s.changeVisibility(ctx, s.hide)
		return err
	})
}

// insist repeats a step for so many messages until it succeeds, or their claim is over.
func (s *settlement) insist(messages int, step func(context.Context) error) {
	ctx, end := s.registry.writing.ctx, s.claimed.Add(s.plan.Settings.Timeout+ClaimMargin)
	for try := 0; messages > 0; try++ {
		err := step(ctx)
		if err == nil || hasCode(err, engine.QueueNotFound) {
			return
		}
		next := s.clock.Now().Add(doubled(firstWait, try, storeRetry))
		if hasCode(err, engine.Closed) || next.After(end) || !await(ctx, s.clock, next, nil, nil) {
			s.log.Warn("messages could not be settled, and will come again", slog.Int("messages", messages), slog.Any("error", err))
			return
		}
	}
}

func (s *settlement) acknowledge(ctx context.Context) error {
	q, err := s.open(ctx, engine.ActionAcknowledge)
	if err != nil {
		return err
	}
	handles := make([]string, len(s.ack))
	for i := range s.ack {
		handles[i] = s.ack[i].Handle
	}
	results, err := q.Acknowledge(ctx, engine.SettleParams{Handles: handles})
	now := s.clock.Now()
	for i, failure := range results {
		if failure == nil || hasCode(failure, engine.MessageGone) { // the handler may have deleted it
			s.tally.Acked++
			s.lag += max(0, now.Sub(s.ack[i].Sent).Seconds())
		}
	}
	return err
}

// sortRetries decides on each retry by what the store knows of its message.
func (s *settlement) sortRetries(ctx context.Context) error {
	sequences := make([]uint64, len(s.retry))
	for i := range s.retry {
		sequences[i] = s.retry[i].Sequence
	}
	found, err := s.peek(ctx, sequences)
	if err != nil {
		return err
	}
	behind, soonest := map[string]bool{}, time.Duration(-1)
	for i := range s.retry {
		d := &s.retry[i]
		m, there := found[d.Sequence]
		last := s.exhausted(m.ReceivesHere)
		switch {
		case !there || m.Receives != d.Receives: // settled by its handle
			continue
		case behind[d.Group]:
			// Only the first of a group can stop it, so the others must keep their receives.
			s.undo = append(s.undo, *d)
			s.tally.Retried++
		case last && s.stopsGroups():
			s.stop = append(s.stop, *d)
		case last && s.canBury():
			s.bury = append(s.bury, *d)
		default:
			if delay := s.schedule(d, &m); soonest < 0 || delay < soonest {
				soonest = delay
			}
			s.tally.Retried++
		}
		behind[d.Group] = s.stopsGroups()
	}
	s.retryIn = max(soonest, 0)
	return nil
}

// schedule hides a message until its retry, and returns how long that is.
func (s *settlement) schedule(d *engine.Delivery, m *engine.Peeked) time.Duration {
	now, settings := s.clock.Now(), &s.plan.Settings
	delay := settings.retryDelay(s.snapshot, m.ReceivesHere, now.Sub(s.claimed))
	switch asked := s.result.Outcomes[d.ID].Delay; {
	case asked != nil:
		delay = *asked
	case !m.Until.Equal(d.Deadline): // what the handler has set by the handle stands
		return max(m.Until.Sub(now), 0)
	case s.result.RetryAfter > 0:
		delay = min(s.result.RetryAfter, maxRetryAfter)
	case s.result.Kind != Answered && delay == 0:
		delay = doubled(failedDelay, m.ReceivesHere-1, longestWait)
	}
	if m.ReceivesHere > eagerReceives {
		delay = max(delay, failedDelay)
	}
	s.hideFor(d, delay)
	return min(max(delay, 0), MaxDelay)
}

func (f *flight) stopsGroups() bool {
	return f.plan.Settings.Exhausted == ExhaustedStopGroup && f.snapshot.Kind == engine.FIFO
}

// exhausted reports whether the consumer ends the retries after so many receives. It
// leaves the redrive to the store, unless it has to stop the group before that.
func (f *flight) exhausted(receives int) bool {
	retries, redrive := f.plan.Settings.MaxRetries, f.snapshot.Redrive
	return retries != nil && receives > *retries || f.stopsGroups() && redrive != nil && receives >= redrive.MaxReceives
}

// canBury reports whether the queue has a dead-letter queue that takes its messages.
func (s *settlement) canBury() bool {
	if s.snapshot.Redrive == nil {
		return false
	}
	target, err := s.deadLetterQueue(s.registry.writing.ctx)
	return err == nil && target.Kind == s.snapshot.Kind && target.ID != s.queue
}

func (s *settlement) deadLetterQueue(ctx context.Context) (engine.Grant, error) {
	return s.engine.Reopen(ctx, engine.ActionSend, s.snapshot.Redrive.Target, engine.QueueID{})
}

func (s *settlement) deadLetter(ctx context.Context) error {
	target, err := s.deadLetterQueue(ctx)
	if err != nil {
		return err
	}
	// An edit asks for no handle. Renewing the claim proves that the message is still ours.
	results, err := s.changeVisibility(ctx, hiding(s.bury, ClaimMargin))
	if err != nil {
		return err
	}
	var edits []engine.Edit
	for i, failure := range results {
		if failure == nil {
			edits = append(edits, engine.Edit{Sequence: s.bury[i].Sequence, Op: engine.EditDeadLetter, Target: target.ID})
		}
	}
	done, err := s.edit(ctx, edits, target)
	s.tally.DeadLettered += done
	return err
}

func hiding(deliveries []engine.Delivery, timeout time.Duration) []engine.HandleChange {
	changes := make([]engine.HandleChange, len(deliveries))
	for i := range deliveries {
		changes[i] = engine.HandleChange{Handle: deliveries[i].Handle, Timeout: timeout}
	}
	return changes
}
