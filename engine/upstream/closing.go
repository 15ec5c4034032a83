package upstream

import (
	"context"
	"log/slog"
	"time"

	"queues/engine"
)

// advanceToLocal runs until this node stops pulling. Whenever a switch to the Local stage is pending, it
// moves the FIFO queue from Pull through Closing to Local as each step becomes safe.
func (p *puller) advanceToLocal(ctx context.Context) {
	var check inFlightCheck
	for p.term.Err() == nil {
		changed := p.followed.next()
		known, _ := p.cached()
		if !known.isSwitchingToLocal() {
			check = inFlightCheck{}
			select {
			case <-changed:
			case <-p.term.Done():
			}
			continue
		}
		next := known
		p.advance(&next)
		switch {
		case known.Stage == Pull && next.Stage == Closing && !check.hasPassed:
			p.checkInFlight(&check)
		case next != known:
			_, _ = p.update(ctx, p.advance) // the next round tries again
		}
		p.sleep(p.term, p.o.Waits.Arrival/10)
	}
}

// inFlightCheck is the wait for the upstream to report no message in flight. A former consumer of the upstream may
// have hidden a message, which later local sends would overtake.
type inFlightCheck struct {
	hasPassed bool
	// suspendAt is the earliest time for the next suspension of the pull. backoff is the time between suspensions.
	suspendAt time.Time
	backoff   time.Duration
}

// maxSuspension is long enough for the pull's batches to leave the upstream, and for the counts to catch up.
func (w Waits) maxSuspension() time.Duration { return w.Claim + w.Quiet }

// checkInFlight sets c.hasPassed if the upstream reports no message in flight. That count includes the pull's own
// batches, so it may never be zero for a busy queue. The pull is therefore suspended if the check keeps failing.
func (p *puller) checkInFlight(c *inFlightCheck) {
	w := p.o.Waits
	now := p.clock.Now()
	if c.suspendAt.IsZero() {
		c.suspendAt = now.Add(w.Quiet / 2)
	}
	d, err := p.describeConfirmed()
	switch {
	case err == nil && d.Counts.InFlight == 0:
		c.hasPassed = true
	case err == nil && now.After(c.suspendAt) && p.hasPulledSince(now.Add(-w.Quiet)):
		// No message may expire upstream meanwhile. If the retention is not reported, assume the minimum of SQS.
		limit := min(w.maxSuspension(), max(d.Queue.Retention, time.Minute)/4)
		c.hasPassed = p.suspendUntilNoneInFlight(limit)
		c.backoff = max(2*c.backoff, w.Settle)
		c.suspendAt = p.clock.Now().Add(c.backoff)
	default:
		p.sleep(p.term, w.Arrival)
	}
}

// describeConfirmed describes the upstream. It reports no message in flight only if several readings in a row
// agree, because the counts are approximate.
func (p *puller) describeConfirmed() (Description, error) {
	confirmedAt := p.clock.Now().Add(p.o.Waits.Quiet / 6)
	for {
		isLast := !p.clock.Now().Before(confirmedAt)
		d, err := retryingClient{p.remote()}.Describe(p.term)
		if err != nil || d.Counts.InFlight > 0 || isLast {
			return d, err
		}
		if !p.sleep(p.term, p.o.Waits.Arrival) {
			return d, p.term.Err()
		}
	}
}

// suspendUntilNoneInFlight keeps new polls from starting until the upstream reports no message in flight. It
// returns false if that takes longer than limit, or if the switch is no longer pending.
func (p *puller) suspendUntilNoneInFlight(limit time.Duration) bool {
	p.logEvent(slog.LevelInfo, "the pull is suspended until the upstream reports no message in flight", slog.String("at_most", limit.String()))
	p.suspendUntil(p.clock.Now().Add(limit))
	defer p.suspendUntil(time.Time{})
	for p.isSuspended() && p.sleep(p.term, p.o.Waits.Arrival) {
		if d, err := p.describeConfirmed(); err == nil && d.Counts.InFlight == 0 {
			return true
		}
	}
	return false
}

func (p *puller) suspendUntil(end time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.suspendedUntil = end
}

func (p *puller) isSuspended() bool {
	known, _ := p.cached()
	p.mu.Lock()
	defer p.mu.Unlock()
	return known.isSwitchingToLocal() && p.clock.Now().Before(p.suspendedUntil)
}

func (p *puller) hasPulledSince(t time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lastBatch.After(t)
}

// advance updates the stage in s for a pending switch to Local, based on when this puller last saw a
// backlog upstream and last caught up (see [state.advance]). It does nothing if pulling has stopped.
func (p *puller) advance(s *state) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.pulls() && p.term.Err() == nil {
		s.advance(p.o.Waits, p.clock.Now(), p.lastBacklog, p.lastCaughtUp)
	}
}

// noteBacklog records that an old message may still be upstream, which restarts the wait before a FIFO
// queue may switch to the Local stage.
func (p *puller) noteBacklog() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastBacklog = p.clock.Now()
}

// noteCaughtUp records that a poll at the given time found no backlog upstream, which lets a FIFO queue's
// switch to the Local stage proceed.
func (p *puller) noteCaughtUp(at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastCaughtUp = engine.Latest(p.lastCaughtUp, at)
}
