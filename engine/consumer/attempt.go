package consumer

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/internal/background"
)

const (
	// responseGrace is how long after its deadline a response is still accepted. The rest of
	// ClaimMargin is for settling.
	responseGrace = 12 * time.Second
	// maxResultText limits the retained length of [Result].Text.
	maxResultText = 1000
)

// attempt is the state of one batch while it is claimed, delivered and settled.
type attempt struct {
	*dispatcher
	// size is how many messages to claim.
	size int
	// timeout is the request timeout at the claim.
	timeout time.Duration
	// round is the length of the limiter's failure streak when the batch was claimed.
	round int
	// probe is true if the consumer was in the state Failing at the claim.
	probe bool
	// dueUnknown is what [batcher.beginClaim] returned.
	dueUnknown  bool
	reservation reservation
	// snapshot is the queue at the time of the claim.
	snapshot  *engine.Queue
	claimedAt time.Time
	// more is true if the queue has more messages to claim.
	more bool
}

// execute receives a batch from the queue, delivers it to the target through slot, and then deletes,
// retries or dead-letters each message. Canceling ctx interrupts only the receive.
func (a *attempt) execute(ctx context.Context, slot Slot) {
	defer a.finish()
	b := Batch{Backlog: a.counts(ctx)}
	b.Messages = a.claim(ctx)
	b.Queue = a.snapshot
	if len(b.Messages) == 0 {
		slot.Cancel()
		return
	}
	a.mu.Lock()
	a.claims[a] = b.Messages[0].Deadline
	a.mu.Unlock()
	a.clock.SetExternalWait(true)
	res, rec := a.deliver(a.registry.delivering.ctx, slot, b, a.timeout)
	a.clock.SetExternalWait(false)
	shuttingDown := a.registry.delivering.ctx.Err() != nil
	if shuttingDown && res.Kind != Answered && res.Kind != Unreached {
		// The target may still be processing the batch, so let the claim expire.
		a.record(&res, rec, 0)
		return
	}
	s := a.settlement(b.Messages, &res)
	a.updateLimiter(b.Messages, s)
	s.settle()
	rec.Tally = s.tally
	rec.Probe = a.probe
	if s.retryIn != nil {
		rec.RetryIn = *s.retryIn
	}
	a.record(&res, rec, s.lagSeconds)
}

// finish releases the attempt's memory and its share of the concurrency limit, and wakes the dispatcher.
func (a *attempt) finish() {
	a.reservation.release()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.inFlight--
	delete(a.claims, a)
	background.Signal(a.wake)
}

// counts returns the queue's message counts for [Batch].Backlog, cached for up to a second. It returns
// zero counts unless [Settings].Backlog is set.
func (a *attempt) counts(ctx context.Context) engine.Counts {
	if !a.config.Settings.Backlog {
		return engine.Counts{}
	}
	now := a.clock.Now()
	a.mu.Lock()
	counts := a.backlog
	age := now.Sub(a.backlogAt)
	a.mu.Unlock()
	if age < time.Second && counts.Visible > 0 {
		return counts
	}
	// On error, use the old counts. The claim reports store failures.
	if q, err := a.open(ctx, engine.ActionInspect); err == nil {
		if fresh, err := q.Counts(ctx); err == nil {
			counts = fresh
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.backlog = counts
	a.backlogAt = now
	return counts
}

// deliver sends a batch to the target and waits for the result. It also returns a delivery record, whose
// Tally the caller fills in after settling.
func (c *consumer) deliver(ctx context.Context, slot Slot, b Batch, requestTimeout time.Duration) (Result, Record) {
	b.ID = uuid.NewString()
	b.Sent = c.clock.Now()
	b.Skew = engine.SkewOf(c.clock)
	b.Deadline = b.Sent.Add(requestTimeout)
	timeout := requestTimeout + responseGrace
	if !b.Test {
		timeout = b.Messages[0].Deadline.Sub(b.Sent) - (ClaimMargin - responseGrace)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c.addDelivering(1)
	res := slot.Deliver(ctx, b)
	c.addDelivering(-1)
	if len(res.Text) > maxResultText {
		res.Text = strings.ToValidUTF8(res.Text[:maxResultText], "") + "…"
	}
	return res, Record{
		BatchID: b.ID, At: b.Sent, Duration: c.clock.Now().Sub(b.Sent), Messages: len(b.Messages), Sequences: firstSequences(&b),
		Kind: res.Kind, Status: res.Status, Text: res.Text, Test: b.Test,
	}
}

func (c *consumer) addDelivering(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.delivering += n
}

// addressChanged reports whether the target's address has been reconfigured since the attempt began. A
// failure at the old address must not slow or pause the consumer.
func (a *attempt) addressChanged() bool { return a.spec.Load().Address != a.config.Address }

// updateLimiter adjusts the consumer's concurrency and backoff to the result of a batch, and pauses the
// consumer if it has been failing for [Options].AutoPause. It logs failures and state changes.
func (a *attempt) updateLimiter(batch []engine.Delivery, s *settlement) {
	now := a.clock.Now()
	settings := &a.config.Settings
	res := s.result
	a.mu.Lock()
	l := &a.limiter
	before := l.State
	firstInAWhile := now.Sub(l.LastErrorAt) > 2*maxWait
	switch {
	case s.succeeded:
		l.succeeded(settings, batch, s.ack, a.more || a.batcher.claimsWanted > 0, now)
	case !a.addressChanged():
		s.blamed = l.causesGatewayError(batch, res, a.snapshot.Kind, now)
		l.failed(settings, batch, res, a.round, a.inFlight-1, now)
	}
	if res.Kind == Answered && len(s.retry) > 1 && !settings.BlameMessages {
		for i := range s.retry {
			l.track(s.retry[i].ID, func(m *messageFailures) { m.sharedRetries++ })
		}
	}
	if limit := a.registry.options.AutoPause; limit > 0 && l.failingFor(limit) {
		l.enter(Paused, ReasonEndpointFailing, now)
	}
	after := l.health
	a.mu.Unlock()

	text := failureText(res)
	if res.Quoted {
		text = `not logged, since it may quote a message: see "queues consumer list" or the console`
	}
	if !s.succeeded {
		level := slog.LevelDebug
		if firstInAWhile {
			level = slog.LevelInfo
		}
		a.log.LogAttrs(a.lifetime.ctx, level, "a delivery failed", slog.Any("result", res.Kind), slog.Int("messages", len(batch)), slog.String("error", text))
	}
	switch after.State {
	case before:
		return
	case Active:
		a.log.Info("a consumer has resumed delivering")
	default:
		a.log.Warn("a consumer has stopped delivering; messages wait in the queue", slog.Any("state", after.State), slog.String("reason", after.Reason), slog.String("error", text))
	}
	background.Signal(a.changed)
}
