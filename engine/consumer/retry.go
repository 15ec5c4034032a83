package consumer

import (
	"context"
	"time"

	"queues/engine"
)

// uncountedRetry is a scheduled retry that does not increase the message's receive count.
type uncountedRetry struct {
	ref      engine.Ref
	due      time.Time
	position engine.Position
}

// classifyRetries decides for each message in s.retry whether to retry it, dead-letter it or stop its FIFO
// group. It reads the messages from the store, because the handler may have deleted them or changed their
// visibility.
func (s *settlement) classifyRetries(ctx context.Context) error {
	sequences := make([]uint64, len(s.retry))
	for i := range s.retry {
		sequences[i] = s.retry[i].Sequence
	}
	found, err := s.peek(ctx, sequences)
	if err != nil {
		return err
	}
	now := s.clock.Now()
	// The messages of a batch share their jitter, so they can come back as a batch.
	factor := jitter()
	// In a FIFO group only the first failed message is charged a receive. For a function, AWS
	// charges all of them.
	fifo := s.snapshot.Kind == engine.FIFO
	chargesFirstOnly := s.stopsGroups() || (fifo && !s.config.Settings.BlameMessages)
	failedGroups := map[string]bool{}
	for i := range s.retry {
		d := &s.retry[i]
		m, exists := found[d.Sequence]
		if !exists || m.Receives != d.Receives { // deleted, or received again since the claim
			continue
		}
		behind := fifo && failedGroups[d.Group]
		if behind && chargesFirstOnly {
			s.undo = append(s.undo, *d)
			s.tally.Retried++
			continue
		}
		failedGroups[d.Group] = true
		last := s.isLastTry(m.ReceivesHere)
		if !s.countsReceive(d, last, now) {
			s.retryUncounted(d, s.retryDelay(d, &m, factor), now)
			continue
		}
		if text := s.errorOf(d, behind); text != m.LastError {
			s.setError(d, text)
		}
		switch {
		case last && s.stopsGroups():
			s.stop = append(s.stop, *d)
		case last && s.canDeadLetter():
			s.deadLetters = append(s.deadLetters, *d)
		default:
			s.retryCounted(d, s.retryDelay(d, &m, factor))
		}
	}
	return nil
}

// isLastTry reports whether a message that fails with this receive count has reached MaxRetries or the
// queue's maxReceiveCount. For a Lambda function, maxReceiveCount applies only at the next receive, as on
// AWS.
func (s *settlement) isLastTry(receives int) bool {
	if s.exhausted(receives) {
		return true
	}
	return s.atRedriveLimit(receives) && !s.config.Settings.BlameMessages
}

// countsReceive reports whether a failed delivery counts toward the message's receive count, and so brings
// the message closer to the dead-letter queue. last is true if it was the message's last allowed attempt.
//
// A failure that is probably not the message's fault does not count. That applies to throttling, unless the
// messages are blamed for it, and to a last attempt while every delivery fails (see [limiter.mayExhaust]).
func (s *settlement) countsReceive(d *engine.Delivery, last bool, now time.Time) bool {
	if s.result.Kind == Throttled && !s.blamed {
		return false
	}
	if !last || s.succeeded {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.limiter.mayExhaust(d.ID, now)
}

// retryDelay returns how long a failed message waits, at most [MaxDelay].
func (s *settlement) retryDelay(d *engine.Delivery, m *engine.Peeked, jitter float64) time.Duration {
	s.mu.Lock()
	failures := m.ReceivesHere + int(s.limiter.messages[d.ID].uncounted)
	s.mu.Unlock()
	now := s.clock.Now()
	requested := s.result.Outcomes[d.ID].Delay
	var delay time.Duration
	switch {
	case requested != nil:
		delay = *requested
	case !m.Until.Equal(d.Deadline): // the handler has set a visibility timeout
		delay = m.Until.Sub(now)
	case s.result.RetryAfter > 0:
		delay = min(s.result.RetryAfter, maxRetryAfter)
	default:
		delay = s.config.Settings.retryDelay(s.snapshot, failures, now.Sub(s.claimedAt), jitter)
	}
	if failures > maxImmediateRetries {
		delay = max(delay, firstRetryDelay)
	}
	return min(max(delay, 0), MaxDelay)
}

func (s *settlement) retryCounted(d *engine.Delivery, delay time.Duration) {
	s.noteRetry(delay)
	s.hideFor(d, delay)
	s.tally.Retried++
}

// releaseAfter keeps a message claimed for delay, and then makes it visible without counting the receive.
// It returns the delay, shortened to what a claim allows. See [delayedRelease].
func (s *settlement) releaseAfter(d *engine.Delivery, delay time.Duration, now time.Time) time.Duration {
	delay = min(delay, MaxDelay-ClaimMargin)
	s.hideFor(d, delay+ClaimMargin)
	s.uncounted = append(s.uncounted, uncountedRetry{ref: d.Ref, due: now.Add(delay), position: s.retryPosition(d)})
	return delay
}

const (
	// retriesInPlace is the number of uncounted failures for which a message may keep its position.
	retriesInPlace = 2
	// minRetentionToYield keeps messages from expiring at the back of a queue, where they yield to new
	// arrivals for five minutes.
	minRetentionToYield = 30 * time.Minute
)

// retryPosition returns where a message goes after a failure that does not count as a receive. The store
// only moves messages back by their receive count, so a consumer that has slowed down would otherwise spend
// all its requests on the same bad messages.
func (s *settlement) retryPosition(d *engine.Delivery) engine.Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	failedAlone := len(s.retry) == 1
	mayBlockOthers := s.limiter.streak.length >= slowStreak || s.limiter.messages[d.ID].uncounted >= retriesInPlace
	if failedAlone && mayBlockOthers && s.snapshot.Retention >= minRetentionToYield {
		return engine.BackOfQueue
	}
	return engine.PreviousPosition
}

// retryUncounted schedules a retry that does not increase the receive count.
func (s *settlement) retryUncounted(d *engine.Delivery, delay time.Duration, now time.Time) {
	delay = s.releaseAfter(d, delay, now)
	s.noteRetry(delay)
	s.tally.Undone++
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limiter.track(d.ID, func(m *messageFailures) { m.uncounted++ })
	if s.result.Kind == Throttled {
		s.limiter.trackStuck(d, now.Add(delay+s.timeout), now)
	}
}

// noteRetry tracks the batch's shortest retry delay for [Record].RetryIn.
func (s *settlement) noteRetry(delay time.Duration) {
	if s.retryIn == nil || delay < *s.retryIn {
		s.retryIn = &delay
	}
}

// stopsGroups reports whether a message without retries left stops its FIFO group instead of being
// dead-lettered.
func (a *attempt) stopsGroups() bool {
	return a.config.Settings.Exhausted == ExhaustedStopGroup && a.snapshot.Kind == engine.FIFO
}

// exhausted reports whether a message with this receive count has used up MaxRetries. It also checks the
// queue's maxReceiveCount if the consumer stops FIFO groups instead of dead-lettering. Otherwise the store
// enforces that limit.
func (a *attempt) exhausted(receives int) bool {
	retries := a.config.Settings.MaxRetries
	if retries != nil && receives > *retries {
		return true
	}
	return a.stopsGroups() && a.atRedriveLimit(receives)
}

func (a *attempt) atRedriveLimit(receives int) bool {
	return a.snapshot.Redrive != nil && receives >= a.snapshot.Redrive.MaxReceives
}
