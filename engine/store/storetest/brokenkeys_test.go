package storetest

import (
	"context"
	"slices"
	"strings"
	"time"

	"queues/engine"
)

// keyFaults break the passing by of unreadable messages.
func keyFaults() []brokenStore {
	keys := func(bend func(q *modelQueue, p *engine.ReceiveParams)) func(*bent) {
		return func(b *bent) {
			b.receiving(func(q *modelQueue, p *engine.ReceiveParams) func(*engine.ReceiveResult) { bend(q, p); return nil })
		}
	}
	// passed bends each message that has one of the keys, after the receive.
	passed := func(bend func(q *modelQueue, msg *modelMessage, r *engine.ReceiveResult)) func(*bent) {
		return func(b *bent) {
			b.receiving(func(q *modelQueue, p *engine.ReceiveParams) func(*engine.ReceiveResult) {
				return func(r *engine.ReceiveResult) {
					for _, msg := range slices.Clone(q.messages) {
						if slices.Contains(p.Unreadable, msg.Key) {
							bend(q, msg, r)
						}
					}
				}
			})
		}
	}
	return []brokenStore{
		{"OnlyTheFirstKeyIsUnreadable", "Unreadable", true, keys(func(_ *modelQueue, p *engine.ReceiveParams) {
			p.Unreadable = p.Unreadable[:min(1, len(p.Unreadable))]
		})},
		{"KeysComeBackTogether", "Unreadable", true, func(b *bent) {
			var lost []engine.KeyID
			keys(func(_ *modelQueue, p *engine.ReceiveParams) {
				if lost = append(lost, p.Unreadable...); len(p.Unreadable) == 0 {
					lost = nil
				}
				p.Unreadable = lost
			})(b)
		}},
		{"AttemptRepeatsUnreadable", "UnreadableFIFO", false, func(b *bent) {
			keys(func(q *modelQueue, p *engine.ReceiveParams) {
				if q.repeated(p.AttemptID, b.clock.Now()) != nil {
					p.Unreadable = nil
				}
			})(b)
		}},
		{"GroupDoesNotWait", "UnreadableFIFO", true, keys(func(q *modelQueue, p *engine.ReceiveParams) {
			lost := unreadable(p.Unreadable)
			q.messages = slices.Concat(slices.DeleteFunc(slices.Clone(q.messages), lost),
				slices.DeleteFunc(q.messages, func(msg *modelMessage) bool { return !lost(msg) }))
		})},
		{"PassingCountsAReceive", "Unreadable", true, passed(func(_ *modelQueue, msg *modelMessage, _ *engine.ReceiveResult) { msg.receives++ })},
		{"PassingLosesTheMessage", "Unreadable", true, passed(func(q *modelQueue, msg *modelMessage, _ *engine.ReceiveResult) { q.remove(msg) })},
		{"PassingLosesThePlace", "Unreadable", true, passed(func(q *modelQueue, msg *modelMessage, _ *engine.ReceiveResult) { msg.batch = q.sequence + 1 })},
		{"PassingBlamesNoKey", "Unreadable", true, passed(func(_ *modelQueue, _ *modelMessage, r *engine.ReceiveResult) { r.PassedBy = 0 })},
		{"PassingNeverEnds", "Unreadable", false, passed(func(_ *modelQueue, _ *modelMessage, r *engine.ReceiveResult) { r.More, r.PassedBy = true, 0 })},
		{"HiddenArePassedBy", "Unreadable", true, passed(func(_ *modelQueue, msg *modelMessage, r *engine.ReceiveResult) {
			if len(r.Messages) == 0 && r.PassedBy == 0 && msg.place != visible {
				r.PassedBy = msg.Key
			}
		})},
		{"LastKeyOfAGroupIsBlamed", "UnreadableFIFO", false, passed(func(_ *modelQueue, msg *modelMessage, r *engine.ReceiveResult) {
			if r.PassedBy != 0 {
				r.PassedBy = msg.Key
			}
		})},
		{"UnreadableNeverExpire", "Unreadable", false, passed(func(_ *modelQueue, msg *modelMessage, _ *engine.ReceiveResult) {
			msg.sent = msg.sent.Add(time.Millisecond)
		})},
	}
}

// liftedFaults break long delays, deduplication windows and the other form of an id.
func liftedFaults() []brokenStore {
	each := func(bend func(q *modelQueue, n *engine.NewMessage, now time.Time)) func(*bent) {
		return func(b *bent) {
			b.send = func(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
				p.Messages = slices.Clone(p.Messages)
				b.inside(p.Queue, func(q *modelQueue) {
					for i := range p.Messages {
						bend(q, &p.Messages[i], b.clock.Now())
					}
				})
				return b.Model.Send(ctx, p)
			}
		}
	}
	windows := func(of func(q *modelQueue, was time.Duration) time.Duration) func(*bent) {
		return each(func(q *modelQueue, _ *engine.NewMessage, _ time.Time) {
			for key, s := range q.sends {
				s.window = of(q, s.window)
				q.sends[key] = s
			}
		})
	}
	return []brokenStore{
		{"WindowIsAtMostTheDefault", "Lifted", true, windows(func(_ *modelQueue, was time.Duration) time.Duration { return min(was, engine.DedupWindow) })},
		{"WindowIsAtLeastTheDefault", "Lifted", true, windows(func(_ *modelQueue, was time.Duration) time.Duration { return max(was, engine.DedupWindow) })},
		{"IdsFollowTheTag", "Lifted", true, windows(func(q *modelQueue, _ time.Duration) time.Duration { return q.DedupWindow() })},
		{"OtherDedupIsIgnored", "Lifted", true, each(func(_ *modelQueue, n *engine.NewMessage, _ time.Time) { n.OtherDedup = "" })},
		{"OtherDedupIsWrittenDown", "Lifted", true, each(func(q *modelQueue, n *engine.NewMessage, now time.Time) {
			if _, again := q.sentAsOther(*n, q.sequence, now); !again && n.OtherDedup != "" {
				q.sends[q.dedupKey(engine.Message{Group: n.Group, Dedup: n.OtherDedup})] = modelSend{n.ID, q.sequence + 1, now, q.DedupWindow()}
			}
		})},
		{"DelaysEndAfterADay", "Lifted", false, each(func(_ *modelQueue, n *engine.NewMessage, _ time.Time) {
			if n.Delay != nil {
				n.Delay = new(min(*n.Delay, day))
			}
		})},
		{"CiphertextIsMadeText", "Bodies", false, each(func(_ *modelQueue, n *engine.NewMessage, _ time.Time) { n.Body = strings.ToValidUTF8(n.Body, "?") })},
	}
}
