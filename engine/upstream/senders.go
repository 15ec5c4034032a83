package upstream

import (
	"context"
	"log/slog"
	"strings"
	"time"
)

// noteSenders records when a batch was pulled and whether a producer sent any of it directly to the
// upstream. It also warns about FIFO messages that arrive after the switch to Local.
func (p *puller) noteSenders(ctx context.Context, b *batch) error {
	self, isIdentified := p.identity()
	if !isIdentified {
		p.noteBacklog()
	}

	cached, _ := p.cached()
	var otherSent time.Time
	var otherSender string
	var fromSelf, fromOthers int64
	for _, m := range b.stored {
		switch {
		case self == "":
			continue // senders cannot be told apart
		case isSameSender(m.Sender, self):
			fromSelf++
		default:
			fromOthers++
			if sent := b.receivedAt.Add(-m.Age); sent.After(otherSent) {
				otherSent = sent
				otherSender = m.Sender
			}
		}
	}

	p.count(func(t *Totals) { t.FromOthers += fromOthers })
	if p.isFIFO && cached.Stage == Local && fromSelf > 0 && b.oldestSend().Before(cached.Since.Add(-p.options.Waits.Arrival)) {
		p.count(func(t *Totals) { t.Late += fromSelf })
		p.logEvent(slog.LevelWarn, "messages arrived from the upstream after the switch, so later ones of their groups may have overtaken them", slog.Int64("messages", fromSelf))
	}

	isOutdated := func(recorded, seen time.Time) bool { return seen.Sub(recorded) > p.options.Waits.Quiet }
	if !isOutdated(cached.Pulled, b.receivedAt) && !isOutdated(cached.OtherSent, otherSent) {
		return nil
	}

	_, err := p.update(ctx, func(s *state) {
		if isOutdated(s.Pulled, b.receivedAt) {
			s.Pulled = b.receivedAt
		}
		if isOutdated(s.OtherSent, otherSent) {
			s.OtherSent = otherSent
			s.OtherSender = otherSender
		}
	})
	return err
}

func (b *batch) oldestSend() time.Time {
	var oldest time.Duration
	for i := range b.stored {
		oldest = max(oldest, b.stored[i].Age)
	}
	return b.receivedAt.Add(-oldest)
}

// isSameSender compares two SenderIds without the session of a role, which differs from node to node.
func isSameSender(a, b string) bool {
	a, _, _ = strings.Cut(a, ":")
	b, _, _ = strings.Cut(b, ":")
	return a == b
}
