package consumer

import (
	"cmp"
	"slices"
	"time"

	"queues/engine"
)

const (
	// Once a streak is slowStreak long, each failure makes the whole consumer wait: firstWait,
	// then twice as long each time. At failingStreak its state becomes Failing.
	slowStreak    = 5
	failingStreak = 9
	firstWait     = 50 * time.Millisecond
	// maxProbeWait limits that wait while the target responds. It is short, because the next
	// message may be a good one.
	maxProbeWait = time.Second
	// maxWait limits that wait during an outage, and the default wait of a message.
	maxWait = time.Minute
	// outageMessages is how many different messages must fail to prove an outage.
	outageMessages = 5
	// exhaustInterval is the time between two dead letters while nothing succeeds.
	exhaustInterval = time.Minute
	maxRetryAfter   = time.Hour
	// minFailingTime is how long a consumer must have been trying before it pauses itself.
	minFailingTime = 5 * time.Minute
	// isolateAfter is the number of failed batches after which a message is delivered alone.
	isolateAfter = 2
	// stuckAfter is how long a message is throttled before the status reports it.
	stuckAfter = 5 * time.Minute
	// maxTracked bounds the messages whose failures the limiter remembers.
	maxTracked = 2 * MaxBatchSize
)

// limiter decides how much a consumer may claim, and when. It also limits the dead letters
// while nothing succeeds. See "Failures" in the package comment.
type limiter struct {
	health
	// unstored is true from a change of state until it is stored.
	unstored bool
	// extraConcurrency is the concurrency limit minus one.
	extraConcurrency int
	// waitUntil is when the consumer may claim again.
	waitUntil time.Time
	streak    streak
	// nextExhaust is when the next message may run out of retries while nothing succeeds.
	nextExhaust time.Time
	// failingSince is when deliveries from this node began to fail. A long gap restarts it.
	failingSince time.Time
	messages     map[engine.MessageID]messageFailures
	successes    successCounts
	// stuck is reported until stuckUntil, which each throttled retry extends. That also ends the
	// report if somebody else deletes the message.
	stuck      StuckMessage
	stuckUntil time.Time
}

// streak describes the failures since the last success.
type streak struct {
	// length counts rounds: batches that were in flight together count once.
	length int
	// inFlight has the messages of the first round.
	inFlight map[engine.MessageID]bool
	// heads has the first message of each failed batch, up to outageMessages different ones.
	heads []engine.MessageID
	// outage is true if a few bad messages cannot explain the last failure.
	outage   bool
	evidence failureEvidence
}

// messageFailures is the in-memory failure history of one message.
type messageFailures struct {
	// batches counts the batches with this message that failed as a whole, including single-message
	// batches. A message that failed alone is isolated too, because its retry delay is already long and
	// sharing a batch with a bad message would lengthen it.
	batches int32
	// sharedRetries counts the responses that asked to retry this message together with others. A target that
	// stops at its first failure may not have tried the message.
	sharedRetries int32
	// uncounted is the number of failures that did not count as a receive.
	uncounted int32
	// alone counts the failed batches that had no other message.
	alone                          int32
	firstFailure, lastFailureAlone time.Time
	// successesBefore counts the successes that began before firstFailure.
	successesBefore successCounts
}

// reset makes the limiter Active as of since, and clears its failure streak, backoff and adaptive
// concurrency. It keeps the last error and the history of individual messages.
func (l *limiter) reset(since time.Time) {
	h := health{State: Active, Since: since, LastError: l.LastError, LastErrorAt: l.LastErrorAt}
	*l = limiter{health: h, messages: l.messages, successes: l.successes, nextExhaust: l.nextExhaust}
}

// inherit resets the limiter and restores the Failing state if h, stored by another node or an earlier
// process, has that state.
func (l *limiter) inherit(h health) {
	l.reset(h.Since)
	if h.State == Failing {
		l.health = h
		l.streak.length = failingStreak
	}
}

// enter changes the state and resets the adaptive concurrency. It does nothing if the state is unchanged
// or the limiter is paused.
func (l *limiter) enter(state State, reason string, now time.Time) {
	if l.State == state || l.State == Paused {
		return
	}
	l.State = state
	l.Reason = reason
	l.Since = now
	l.unstored = true
	l.extraConcurrency = 0
}

// concurrencyLimit returns how many batches may be in flight now. It is 1 unless the consumer is active.
func (l *limiter) concurrencyLimit(s *Settings) int {
	switch {
	case l.State != Active:
		return 1
	case s.FixedConcurrency:
		return s.MaxConcurrency
	}
	return min(1+l.extraConcurrency, s.MaxConcurrency)
}

// succeeded records a successful batch, which ends any failure streak. If backlog is set, more messages
// are waiting, and the concurrency limit grows by one.
func (l *limiter) succeeded(s *Settings, batch, acknowledged []engine.Delivery, backlog bool, now time.Time) {
	if backlog {
		l.extraConcurrency = min(l.extraConcurrency+1, s.MaxConcurrency-1)
	}
	l.Failures = 0
	l.endStreak(now)
	l.streak.evidence.followsSuccess = true
	l.successes.add(l.messages[batch[0].ID])
	for i := range acknowledged {
		delete(l.messages, acknowledged[i].ID)
		if acknowledged[i].Sequence == l.stuck.Sequence {
			l.stuckUntil = time.Time{}
		}
	}
}

// trackStuck remembers the oldest message that has been throttled for stuckAfter or longer. due is
// when its next retry should have ended.
func (l *limiter) trackStuck(d *engine.Delivery, due, now time.Time) {
	since := l.messages[d.ID].firstFailure
	hasOlder := now.Before(l.stuckUntil) && l.stuck.Sequence < d.Sequence
	if since.IsZero() || now.Sub(since) < stuckAfter || hasOlder {
		return
	}
	l.stuck = StuckMessage{Sequence: d.Sequence, Since: since}
	l.stuckUntil = due.Add(maxWait)
}

func (l *limiter) endStreak(now time.Time) {
	l.streak = streak{}
	l.enter(Active, "", now)
}

// failed records a batch in which no message succeeded. It may halve the concurrency, start a backoff
// wait, or change the state to Failing or Paused. round is the length of the failure streak when the batch
// was claimed, so that concurrent failures count once.
func (l *limiter) failed(s *Settings, batch []engine.Delivery, res *Result, round, othersInFlight int, now time.Time) {
	l.recordFailure(res, now)
	if res.Kind == Gone {
		l.enter(Paused, ReasonEndpointGone, now)
		return
	}
	reached := res.Kind != Unreached
	if reached && res.Kind != Answered {
		l.trackFailedBatch(batch, othersInFlight, now)
	}
	if s.BlameMessages && reached && res.Kind != Throttled {
		l.endStreak(now)
		return
	}
	if round >= l.streak.length {
		l.streak.length++
		l.extraConcurrency = max(l.concurrencyLimit(s)/2-1, 0)
	}
	l.streak.add(batch, round, reached)
	l.waitUntil = engine.Latest(l.waitUntil, now.Add(l.streak.wait(res)))
	l.streak.evidence.add(batch)
	hasBadMessages := reached && res.Kind != Throttled && l.streak.evidence.blamesMessages()
	if l.streak.length >= failingStreak && !hasBadMessages {
		l.enter(Failing, ReasonEndpointFailing, now)
	}
}

func (s *streak) add(batch []engine.Delivery, round int, reached bool) {
	if !reached {
		s.length = max(s.length, slowStreak)
		s.outage = true
		return
	}
	if round == 0 {
		if s.inFlight == nil {
			s.inFlight = map[engine.MessageID]bool{}
		}
		for i := range batch {
			s.inFlight[batch[i].ID] = true
		}
	}
	if len(s.heads) < outageMessages && !slices.Contains(s.heads, batch[0].ID) {
		s.heads = append(s.heads, batch[0].ID)
	}
	s.outage = len(s.heads) == outageMessages
}

// wait returns how long the whole consumer waits after a failure.
func (s *streak) wait(res *Result) time.Duration {
	switch {
	case s.outage && res.RetryAfter > 0:
		return min(res.RetryAfter, maxWait)
	case s.length < slowStreak:
		return 0
	case res.Kind == Unreached:
		return backoff(firstWait, s.length-slowStreak, maxWait, jitter())
	}
	return backoff(firstWait, s.length-slowStreak, maxProbeWait, jitter())
}

// mayExhaust reports whether a message of a failed batch may use up its last retry now. During a failure
// streak it allows the messages of the first round, and one other message per exhaustInterval. That keeps
// an outage from dead-lettering the whole queue.
func (l *limiter) mayExhaust(id engine.MessageID, now time.Time) bool {
	if l.streak.length == 0 || l.streak.inFlight[id] {
		return true
	}
	if now.Before(l.nextExhaust) {
		return false
	}
	l.nextExhaust = now.Add(exhaustInterval)
	return true
}

func (l *limiter) recordFailure(res *Result, now time.Time) {
	if l.failingSince.IsZero() || now.Sub(l.LastErrorAt) > 2*maxRetryAfter {
		l.failingSince = now
	}
	l.Failures++
	l.LastError = failureText(res)
	l.LastErrorAt = now
}

// failureText returns the error text for a batch in which no message succeeded.
func failureText(res *Result) string {
	if res.Kind == Answered {
		return "the response asked to retry every message"
	}
	return cmp.Or(res.Text, string(res.Kind))
}

// failingFor reports whether an outage has lasted for at least d. One failure after a day
// of downtime or idleness is not enough.
func (l *limiter) failingFor(d time.Duration) bool {
	if l.State != Failing || !l.streak.outage {
		return false
	}
	triedFor := l.LastErrorAt.Sub(l.failingSince)
	return l.LastErrorAt.Sub(l.Since) >= d && triedFor >= min(d, minFailingTime)
}

// track applies change to the failure history of a message. To bound memory, it first clears all histories
// if there are more than maxTracked.
func (l *limiter) track(id engine.MessageID, change func(*messageFailures)) {
	if l.messages == nil || len(l.messages) > maxTracked {
		l.messages = map[engine.MessageID]messageFailures{}
	}
	m := l.messages[id]
	change(&m)
	l.messages[id] = m
}

// isolated reports whether a message has failed so often that it must be delivered alone.
func (l *limiter) isolated(d *engine.Delivery) bool {
	m := l.messages[d.ID]
	return m.batches+m.sharedRetries >= isolateAfter
}

// batchable returns how many leading messages may share a batch, and how many directly
// after them must be delivered alone.
func (l *limiter) batchable(claimed []engine.Delivery) (n, singles int) {
	for n < len(claimed) && !l.isolated(&claimed[n]) {
		n++
	}
	n = max(n, 1)
	for n+singles < len(claimed) && l.isolated(&claimed[n+singles]) {
		singles++
	}
	return n, singles
}
