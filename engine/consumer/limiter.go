package consumer

import (
	"cmp"
	"time"

	"queues/engine"
)

const (
	// breakerFailures is the number of consecutive failures that open the circuit breaker.
	breakerFailures = 5
	// firstWait is the backoff after the first failure. It then doubles. The waits before the
	// breaker opens total less than failedDelay, so with a backlog it opens before any message
	// fails twice.
	firstWait   = 50 * time.Millisecond
	failedDelay = time.Second
	// The wait for a probe doubles from firstProbe to maxWait.
	firstProbe, maxWait = time.Second, time.Minute
	maxRetryAfter       = time.Hour
	// minFailingTime is how long a consumer must have been trying before it pauses itself.
	minFailingTime = 5 * time.Minute
	// isolateAfter is the number of failures after which a message is delivered alone.
	isolateAfter = 2
	maxSuspects  = 2 * MaxBatchSize
)

// limiter decides how much a consumer may claim, and when. It combines an adaptive
// concurrency limit, backoff and a circuit breaker.
type limiter struct {
	health
	// extra is the concurrency limit minus one.
	extra int
	until time.Time
	// refusals counts consecutive batches that were throttled or did not reach the target.
	// faults counts failed batches that known bad messages do not explain.
	refusals, faults int
	probes           int
	// unreached is true when the last failure cannot have been a message's fault.
	unreached bool
	// sameOutage is true from an outage until the next success, even across a resume.
	sameOutage bool
	// failingSince is the start of this node's failures. A long gap restarts it.
	failingSince time.Time
	suspects     map[engine.MessageID]suspect
}

// suspect is a message that was in a failed batch.
type suspect struct {
	failures, probes int32
	// outages counts how often a 5xx rejection of this message opened the breaker.
	outages int32
	alone   bool
}

// reset returns to the active state. It keeps the suspects.
func (l *limiter) reset(since time.Time) {
	h := health{State: Active, Since: since, LastError: l.LastError, LastErrorAt: l.LastErrorAt}
	*l = limiter{health: h, suspects: l.suspects, sameOutage: l.sameOutage}
}

// inherit continues from the health that another node or an earlier process stored.
func (l *limiter) inherit(h health) {
	if l.reset(h.Since); h.State == Failing {
		l.health, l.faults = h, breakerFailures
	}
}

func (l *limiter) enter(state State, reason string, now time.Time) {
	if l.State != state && l.State != Paused {
		l.State, l.Reason, l.Since, l.probes, l.extra = state, reason, now, 0, 0
	}
}

// allowed returns the current concurrency limit.
func (l *limiter) allowed(s *Settings) int {
	switch {
	case l.State != Active:
		return 1
	case s.FixedConcurrency:
		return s.MaxConcurrency
	}
	return min(1+l.extra, s.MaxConcurrency)
}

// probeCandidates returns the number of messages that a probe chooses from.
func (l *limiter) probeCandidates() int {
	if l.unreached {
		return 1
	}
	return 16 << min(l.probes, 4)
}

func (l *limiter) succeeded(s *Settings, batch []engine.Delivery, backlog bool, now time.Time) {
	if backlog {
		l.extra = min(l.extra+1, s.MaxConcurrency-1)
	}
	l.Failures, l.refusals, l.faults, l.sameOutage = 0, 0, 0, false
	l.enter(Active, "", now)
	for i := range batch {
		delete(l.suspects, batch[i].ID)
	}
}

// failed records any result except Answered, and reports whether it counts as a receive.
func (l *limiter) failed(s *Settings, batch []engine.Delivery, res *Result, probe bool, now time.Time) (counts bool) {
	l.recordFailure(res, now)
	// Behind a proxy, a message that kills its handler looks like an outage. Such a message is
	// recognized by starting several outages.
	outage := res.Kind == Throttled && res.Status >= 500 && res.RetryAfter == 0
	switch {
	case res.Kind == Gone:
		l.enter(Paused, ReasonEndpointGone, now)
		return false
	case l.unreached, res.Kind == Throttled && (!outage || probe || l.suspects[batch[0].ID].outages < 2):
		if l.refusals++; outage && l.refusals == breakerFailures && !l.sameOutage {
			l.sameOutage = true
			l.mark(batch, func(m *suspect) { m.outages++ })
		}
		l.halve(s)
	case s.BlameMessages:
		l.blame(batch)
		l.refusals, l.faults = 0, 0
		l.enter(Active, "", now)
		return true
	case l.faults < breakerFailures:
		if counts, l.refusals = !probe, 0; l.blame(batch) {
			l.faults++
			l.halve(s)
		}
	}
	if probe {
		l.probes++
		l.mark(batch, func(m *suspect) { m.probes++ })
	}
	l.backOff(res.RetryAfter, now)
	return counts
}

func (l *limiter) recordFailure(res *Result, now time.Time) {
	if l.failingSince.IsZero() || now.Sub(l.LastErrorAt) > 2*maxRetryAfter {
		l.failingSince = now
	}
	l.Failures++
	l.LastError, l.LastErrorAt, l.unreached = cmp.Or(res.Text, string(res.Kind)), now, res.Kind == Unreached
}

// failingFor reports whether the target has been failing for at least d. One failure after
// a day of downtime or idleness is not enough.
func (l *limiter) failingFor(d time.Duration) bool {
	return l.State == Failing && !l.failingSince.IsZero() && l.LastErrorAt.Sub(l.Since) >= d && l.LastErrorAt.Sub(l.failingSince) >= min(d, minFailingTime)
}

func (l *limiter) halve(s *Settings) { l.extra = max(l.allowed(s)/2-1, 0) }

func (l *limiter) backOff(asked time.Duration, now time.Time) {
	streak := max(l.refusals, l.faults)
	wait := doubled(firstWait, streak-1, maxWait)
	if streak >= breakerFailures {
		l.enter(Failing, ReasonEndpointFailing, now)
		wait = doubled(firstProbe, l.probes, maxWait)
	} else {
		l.enter(Active, "", now)
	}
	if asked > 0 {
		wait = min(asked, maxRetryAfter)
	}
	l.until = later(l.until, now.Add(wait))
}

// blame marks the messages of a failed batch as suspects. It reports whether the failure is
// new evidence against the endpoint.
func (l *limiter) blame(batch []engine.Delivery) (unexplained bool) {
	l.mark(batch, func(m *suspect) {
		unexplained = unexplained || m.failures == 0 || len(batch) == 1 && !m.alone
		m.failures++
		m.alone = m.alone || len(batch) == 1
	})
	return unexplained
}

func (l *limiter) mark(batch []engine.Delivery, change func(*suspect)) {
	if l.suspects == nil || len(l.suspects) > maxSuspects {
		l.suspects = map[engine.MessageID]suspect{}
	}
	for i := range batch {
		m := l.suspects[batch[i].ID]
		change(&m)
		l.suspects[batch[i].ID] = m
	}
}

func (l *limiter) isolated(d *engine.Delivery) bool { return l.suspects[d.ID].failures >= isolateAfter }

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

// chooseProbe chooses the message that has failed least. Among equals it takes the last,
// since bad messages tend to come in runs.
func (l *limiter) chooseProbe(claimed []engine.Delivery, fifo bool) (best int) {
	score := func(i int) int32 {
		m := l.suspects[claimed[i].ID]
		return m.failures + m.probes + m.outages
	}
	groups := map[string]bool{}
	for i := range claimed {
		if !groups[claimed[i].Group] && score(i) <= score(best) {
			best = i
		}
		groups[claimed[i].Group] = fifo
	}
	return best
}
