package consumer

import (
	"cmp"
	"time"

	"queues/engine"
)

const (
	// breakerFailures in a row open the breaker.
	breakerFailures = 5
	// firstWait follows a failure, and doubles. The waits before the breaker opens add up to
	// less than failedDelay, so a backlog opens it before any message has failed twice.
	firstWait   = 50 * time.Millisecond
	failedDelay = time.Second
	// The wait for a probe doubles from firstProbe to longestWait.
	firstProbe, longestWait = time.Second, time.Minute
	maxRetryAfter           = time.Hour
	// leastTrial is how long a consumer must have been trying before it pauses itself.
	leastTrial = 5 * time.Minute
	// aloneAfter so many failed batches a message is delivered alone.
	aloneAfter  = 2
	maxSuspects = 2 * MaxBatchSize
)

// pace decides from the results how much a consumer may claim, and when.
type pace struct {
	health
	// grown is how many batches beyond the first may be out.
	grown int
	until time.Time
	// refusals counts the batches in a row that were not taken. faults counts the failed
	// ones that known bad messages do not explain.
	refusals, faults int
	probes           int
	// unreached is true when the last failure cannot have been a message's fault.
	unreached bool
	// sameOutage is true from an outage until the next success, also over a resume.
	sameOutage bool
	// trying is when this node's failures began to follow each other without a long gap.
	trying   time.Time
	suspects map[engine.MessageID]suspect
}

// suspect is a message that was in a failed batch.
type suspect struct {
	failures, probes int32
	// outages counts how often a server error that refused it has opened the breaker.
	outages int32
	alone   bool
}

// reset starts over as active. It keeps what is known of messages.
func (p *pace) reset(since time.Time) {
	h := health{State: Active, Since: since, LastError: p.LastError, LastErrorAt: p.LastErrorAt}
	*p = pace{health: h, suspects: p.suspects, sameOutage: p.sameOutage}
}

// inherit goes on where another node or an earlier process has stopped.
func (p *pace) inherit(h health) {
	if p.reset(h.Since); h.State == Failing {
		p.health, p.faults = h, breakerFailures
	}
}

func (p *pace) enter(state State, reason string, now time.Time) {
	if p.State != state && p.State != Paused {
		p.State, p.Reason, p.Since, p.probes, p.grown = state, reason, now, 0, 0
	}
}

// allowed returns how many batches may be out.
func (p *pace) allowed(s *Settings) int {
	switch {
	case p.State != Active:
		return 1
	case s.FixedConcurrency:
		return s.MaxConcurrency
	}
	return min(1+p.grown, s.MaxConcurrency)
}

// reach returns among how many messages a probe chooses.
func (p *pace) reach() int {
	if p.unreached {
		return 1
	}
	return 16 << min(p.probes, 4)
}

func (p *pace) succeeded(s *Settings, batch []engine.Delivery, backlog bool, now time.Time) {
	if backlog {
		p.grown = min(p.grown+1, s.MaxConcurrency-1)
	}
	p.Failures, p.refusals, p.faults, p.sameOutage = 0, 0, 0, false
	p.enter(Active, "", now)
	for i := range batch {
		delete(p.suspects, batch[i].ID)
	}
}

// failed takes any result but Answered, and reports whether it costs a receive.
func (p *pace) failed(s *Settings, batch []engine.Delivery, res *Result, probe bool, now time.Time) (counts bool) {
	p.note(res, now)
	// Behind a proxy, a message that kills its handler looks like an outage. It gives itself
	// away by starting one again and again.
	outage := res.Kind == Throttled && res.Status >= 500 && res.RetryAfter == 0
	switch {
	case res.Kind == Gone:
		p.enter(Paused, ReasonEndpointGone, now)
		return false
	case p.unreached, res.Kind == Throttled && (!outage || probe || p.suspects[batch[0].ID].outages < 2):
		if p.refusals++; outage && p.refusals == breakerFailures && !p.sameOutage {
			p.sameOutage = true
			p.mark(batch, func(m *suspect) { m.outages++ })
		}
		p.halve(s)
	case s.BlameMessages:
		p.blame(batch)
		p.refusals, p.faults = 0, 0
		p.enter(Active, "", now)
		return true
	case p.faults < breakerFailures:
		if counts, p.refusals = !probe, 0; p.blame(batch) {
			p.faults++
			p.halve(s)
		}
	}
	if probe {
		p.probes++
		p.mark(batch, func(m *suspect) { m.probes++ })
	}
	p.backOff(res.RetryAfter, now)
	return counts
}

func (p *pace) note(res *Result, now time.Time) {
	if p.trying.IsZero() || now.Sub(p.LastErrorAt) > 2*maxRetryAfter {
		p.trying = now
	}
	p.Failures++
	p.LastError, p.LastErrorAt, p.unreached = cmp.Or(res.Text, string(res.Kind)), now, res.Kind == Unreached
}

// failingFor reports whether the other side has been failing for so long. One failure after
// a day with the server off, or with nothing to send, does not show that.
func (p *pace) failingFor(d time.Duration) bool {
	return p.State == Failing && !p.trying.IsZero() && p.LastErrorAt.Sub(p.Since) >= d && p.LastErrorAt.Sub(p.trying) >= min(d, leastTrial)
}

func (p *pace) halve(s *Settings) { p.grown = max(p.allowed(s)/2-1, 0) }

func (p *pace) backOff(asked time.Duration, now time.Time) {
	streak := max(p.refusals, p.faults)
	wait := doubled(firstWait, streak-1, longestWait)
	if streak >= breakerFailures {
		p.enter(Failing, ReasonEndpointFailing, now)
		wait = doubled(firstProbe, p.probes, longestWait)
	} else {
		p.enter(Active, "", now)
	}
	if asked > 0 {
		wait = min(asked, maxRetryAfter)
	}
	p.until = later(p.until, now.Add(wait))
}

// blame notes a failed batch, and reports whether that is news about the endpoint.
func (p *pace) blame(batch []engine.Delivery) (news bool) {
	p.mark(batch, func(m *suspect) {
		news = news || m.failures == 0 || len(batch) == 1 && !m.alone
		m.failures++
		m.alone = m.alone || len(batch) == 1
	})
	return news
}

func (p *pace) mark(batch []engine.Delivery, change func(*suspect)) {
	if p.suspects == nil || len(p.suspects) > maxSuspects {
		p.suspects = map[engine.MessageID]suspect{}
	}
	for i := range batch {
		m := p.suspects[batch[i].ID]
		change(&m)
		p.suspects[batch[i].ID] = m
	}
}

func (p *pace) goesAlone(d *engine.Delivery) bool { return p.suspects[d.ID].failures >= aloneAfter }

// together returns how many of the first messages may share a batch, and how many
// right behind them must go alone.
func (p *pace) together(claimed []engine.Delivery) (n, singles int) {
	for n < len(claimed) && !p.goesAlone(&claimed[n]) {
		n++
	}
	n = max(n, 1)
	for n+singles < len(claimed) && p.goesAlone(&claimed[n+singles]) {
		singles++
	}
	return n, singles
}

// probeWith chooses the message that has failed least. Among equals it takes the last,
// since bad messages tend to come in runs.
func (p *pace) probeWith(claimed []engine.Delivery, fifo bool) (best int) {
	doubt := func(i int) int32 {
		m := p.suspects[claimed[i].ID]
		return m.failures + m.probes + m.outages
	}
	groups := map[string]bool{}
	for i := range claimed {
		if !groups[claimed[i].Group] && doubt(i) <= doubt(best) {
			best = i
		}
		groups[claimed[i].Group] = fifo
	}
	return best
}
