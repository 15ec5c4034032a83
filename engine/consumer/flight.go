package consumer

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

const (
	// lateAnswer is how long after its deadline an answer still counts. The rest of
	// ClaimMargin is for settling.
	lateAnswer = 12 * time.Second
	// maxResultText bounds what is kept of [Result].Text.
	maxResultText = 1000
)

// flight is one batch from its claim to its settlement.
type flight struct {
	*shift
	// size is how many messages to claim.
	size         int
	probe, blind bool
	loan         loan
	// snapshot is the queue at the time of the claim.
	snapshot *engine.Queue
	claimed  time.Time
	// more is true when the claim has left messages behind.
	more bool
}

// fly claims, delivers and settles. The context bounds only the claim.
func (f *flight) fly(ctx context.Context, slot Slot) {
	defer f.land()
	b := Batch{Backlog: f.counts(ctx)}
	b.Messages = f.claim(ctx)
	if b.Queue = f.snapshot; len(b.Messages) == 0 {
		slot.Cancel()
		return
	}
	f.clock.Outside(true)
	res, rec := f.handOver(f.registry.delivering.ctx, f.plan, slot, b)
	f.clock.Outside(false)
	if f.registry.delivering.ctx.Err() != nil && res.Kind != Answered && res.Kind != Unreached {
		// The server has stopped waiting. The other side may still be at work.
		f.record(&res, rec, 0)
		return
	}
	s := f.settlement(b.Messages, &res, f.judge(b.Messages, &res))
	s.settle()
	rec.Tally, rec.RetryIn, rec.Probe = s.tally, s.retryIn, f.probe
	f.record(&res, rec, s.lag)
}

func (f *flight) land() {
	f.loan.giveBack()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.out--
	nudge(f.wake)
}

// counts returns [Batch].Backlog.
func (f *flight) counts(ctx context.Context) engine.Counts {
	if !f.plan.Settings.Backlog {
		return engine.Counts{}
	}
	now := f.clock.Now()
	f.mu.Lock()
	counts, age := f.backlog, now.Sub(f.backlogAt)
	f.mu.Unlock()
	if age < time.Second && counts.Visible > 0 {
		return counts
	}
	// Old figures will do: the claim reports a store that fails.
	if q, err := f.open(ctx, engine.ActionInspect); err == nil {
		if fresh, err := q.Counts(ctx); err == nil {
			counts = fresh
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.backlog, f.backlogAt = counts, now
	return counts
}

// handOver delivers a batch, and returns its record without the tally.
func (c *consumer) handOver(ctx context.Context, spec *Spec, slot Slot, b Batch) (Result, Record) {
	b.ID, b.Sent = uuid.NewString(), c.clock.Now()
	b.Deadline = b.Sent.Add(spec.Settings.Timeout)
	patience := spec.Settings.Timeout + lateAnswer
	if !b.Test {
		patience = b.Messages[0].Deadline.Sub(b.Sent) - (ClaimMargin - lateAnswer)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	c.addDelivering(1)
	res := slot.Deliver(ctx, b)
	c.addDelivering(-1)
	if len(res.Text) > maxResultText {
		res.Text = strings.ToValidUTF8(res.Text[:maxResultText], "") + "…"
	}
	return res, Record{
		BatchID: b.ID, At: b.Sent, Duration: c.clock.Now().Sub(b.Sent), Messages: len(b.Messages),
		Kind: res.Kind, Status: res.Status, Text: res.Text, Test: b.Test,
	}
}

func (c *consumer) addDelivering(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.delivering += n
}

// judge tells the pace of a result, and returns the action for messages without an outcome.
func (f *flight) judge(batch []engine.Delivery, res *Result) Action {
	now, settings, action := f.clock.Now(), &f.plan.Settings, Undo
	f.mu.Lock()
	p := &f.pace
	before, quiet := p.State, now.Sub(p.LastErrorAt) > longestWait
	switch {
	case res.Kind == Answered:
		p.succeeded(settings, batch, f.more || f.gauge.looks > 0, now)
		action = Ack
	case f.spec.Load().Address != f.plan.Address: // it says nothing of the new address
	case p.failed(settings, batch, res, f.probe, now):
		action = Retry
	}
	if limit := f.registry.options.AutoPause; limit > 0 && p.failingFor(limit) {
		p.enter(Paused, ReasonEndpointFailing, now)
	}
	after := p.health
	f.mu.Unlock()

	text := res.Text
	if res.Quoted {
		text = `not logged, since it may quote a message: see "queues consumers" or the console`
	}
	if res.Kind != Answered {
		level := slog.LevelDebug
		if quiet {
			level = slog.LevelInfo
		}
		f.log.LogAttrs(f.life.ctx, level, "a delivery failed", slog.Any("result", res.Kind), slog.Int("messages", len(batch)), slog.String("error", text))
	}
	switch after.State {
	case before:
		return action
	case Active:
		f.log.Info("a consumer delivers again")
	default:
		f.log.Warn("a consumer has stopped delivering; messages wait in the queue", slog.Any("state", after.State), slog.String("reason", after.Reason), slog.String("error", text))
	}
	nudge(f.changed)
	return action
}
