package consumer

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"queues/engine"
)

// claim returns the messages to deliver. What it has claimed beyond them is settled.
func (f *flight) claim(ctx context.Context) []engine.Delivery {
	var res engine.ReceiveResult
	q, err := f.open(ctx, engine.ActionReceive)
	if err == nil {
		res, err = q.Claim(ctx, engine.ReceiveParams{Max: f.size, Visibility: new(f.plan.Settings.Timeout + ClaimMargin), Receiver: &f.loan})
	}
	f.snapshot, f.claimed = q.Queue, f.clock.Now()
	rest := settlement{flight: f}
	batch := f.cut(f.sift(res.Messages, &rest), &rest)
	res.More = res.More || len(rest.undo) > 0 || err != nil
	rest.settle()
	if len(batch) > 0 && !f.inTime(ctx, &batch[0]) {
		late := settlement{flight: f, undo: batch}
		late.settle()
		batch = nil
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	f.more, f.needs = res.More, need{}
	f.gauge.end(&res, f.size, f.blind)
	if err != nil {
		f.refused(err)
	} else if f.here {
		f.obstacle = ""
	}
	nudge(f.wake)
	return batch
}

// inTime reports whether a claim may still be delivered. A slow store may have outlasted
// the shift, the lease or the claim's margin.
func (f *flight) inTime(ctx context.Context, d *engine.Delivery) bool {
	now := f.clock.Now()
	held, _ := f.lease.held(now)
	return held && ctx.Err() == nil && d.Deadline.Sub(now) >= f.plan.Settings.Timeout+ClaimMargin-lateAnswer
}

// refused takes the error of a claim. It needs the lock.
func (f *flight) refused(err error) {
	switch bytes, holds := f.loan.refusal(); {
	case bytes == 0:
		f.fault = err
	case f.size > 1 && bytes > f.loan.most:
		f.fit = max(1, int(int64(f.size)*f.loan.most/2/bytes))
	case f.size > 1 && !holds:
		f.fit = f.size / 2 // a small batch now is better than a full one after the slow targets
	default:
		f.needs = need{bytes, f.size > 1}
	}
}

// sift takes out what the filter refuses, and what has no retry left.
func (f *flight) sift(claimed []engine.Delivery, rest *settlement) []engine.Delivery {
	settings := &f.plan.Settings
	if len(claimed) == 0 || settings.Filter == nil && settings.MaxRetries == nil {
		return claimed
	}
	kept := make([]engine.Delivery, 0, len(claimed))
	var filtered, spent int64
	for i := range claimed {
		switch d := &claimed[i]; {
		case rest.waiting[d.Group]:
			rest.undo = append(rest.undo, *d)
		case settings.Filter != nil && !settings.Filter(d):
			filtered++
			rest.refuse(d)
		// Its last try was never settled. The receives of a dead letter include other queues'.
		case d.Source == engine.QueueName{} && !f.stopsGroups() && f.exhausted(d.Receives-1) && rest.canBury():
			spent++
			rest.bury = append(rest.bury, *d)
		default:
			kept = append(kept, *d)
		}
	}
	f.mu.Lock()
	first := filtered > 0 && f.seen.Totals.Filtered == 0
	f.seen.Totals.Filtered += filtered
	f.seen.Totals.DeadLettered += spent
	f.mu.Unlock()
	if first {
		f.log.Warn("the filter of a consumer has refused its first message", slog.Bool("deleted", settings.Filtered == FilteredDelete))
	}
	return kept
}

// refuse adds a message that the filter has refused.
func (s *settlement) refuse(d *engine.Delivery) {
	switch rule := s.plan.Settings.Filtered; {
	case rule == FilteredDelete:
		s.ack = append(s.ack, *d)
	case rule == FilteredDeadLetter && s.canBury():
		s.bury = append(s.bury, *d)
	default:
		s.hideFor(d, max(s.snapshot.VisibilityTimeout, time.Second))
		s.holdGroup(d)
	}
}

// cut returns the messages that make one batch, and has the others undone.
func (f *flight) cut(claimed []engine.Delivery, rest *settlement) []engine.Delivery {
	if len(claimed) == 0 {
		return nil
	}
	settings := &f.plan.Settings
	from, to, bytes := 0, 0, 0
	for i := range claimed {
		if bytes += settings.Size(&claimed[i]); i == 0 || bytes <= settings.BatchBytes {
			to++
		}
	}
	f.mu.Lock()
	f.fit = int(max(1, min(MaxBatchSize, int64(settings.BatchBytes)*int64(len(claimed))/int64(max(bytes, 1)))))
	if f.probe {
		from = f.pace.probeWith(claimed, f.snapshot.Kind == engine.FIFO)
		to = from + 1
	} else if n, singles := f.pace.together(claimed); n < to {
		to, f.singles = n, singles
	} else if f.singles > 0 && f.pace.goesAlone(&claimed[0]) {
		f.singles--
	} else {
		f.singles = 0
	}
	f.mu.Unlock()
	if to-from == len(claimed) {
		return claimed
	}
	rest.undo = slices.Concat(rest.undo, claimed[:from], claimed[to:])
	return slices.Clone(claimed[from:to])
}
