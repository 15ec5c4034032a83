package storetest

import (
	"context"
	"time"

	"queues/engine"
)

func (b *bent) Stats(ctx context.Context, p engine.StatsParams) (engine.StatsResult, error) {
	r, err := b.Model.Stats(ctx, p)
	if b.stats != nil {
		b.stats(&r)
	}
	return r, err
}

func (b *bent) Changed(since engine.Revision) <-chan struct{} {
	if b.changed != nil {
		return b.changed(since)
	}
	return b.Model.Changed(since)
}

// statsFaults break totals, minutes, revisions and the limits of bytes.
func statsFaults() []brokenStore {
	each := func(bend func(*engine.QueueStats)) func(*bent) {
		return func(b *bent) {
			b.stats = func(r *engine.StatsResult) {
				for i := range r.Queues {
					bend(&r.Queues[i])
				}
			}
		}
	}
	restart := func(bend func(*engine.QueueStats)) func(*bent) {
		return func(b *bent) {
			b.reopened = func(m *Model) {
				for _, q := range m.world.queues {
					bend(&q.stats)
				}
			}
		}
	}
	limits := func(bend func(engine.ByteLimits) engine.ByteLimits) func(*bent) {
		return func(b *bent) {
			b.send = func(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
				p.Limits = bend(p.Limits)
				return b.Model.Send(ctx, p)
			}
		}
	}
	return []brokenStore{
		{"UndoneIsNotCounted", "Totals", true, each(func(s *engine.QueueStats) { s.Totals.Undone = 0 })},
		{"ReturnsAreNotCounted", "Totals", false, each(func(s *engine.QueueStats) { s.Totals.Returned = 0 })},
		{"ExpiredCountsAsDeleted", "Totals", true, each(func(s *engine.QueueStats) { s.Totals.Deleted += s.Totals.Expired })},
		{"DeadLettersCountAsSent", "Totals", true, each(func(s *engine.QueueStats) { s.Totals.Sent += s.Totals.DeadArrived })},
		{"BytesAreNeverFreed", "Totals", true, each(func(s *engine.QueueStats) { s.Bytes = s.Totals.SentBytes })},
		{"StatsHaveNoOldest", "Totals", true, each(func(s *engine.QueueStats) { s.Counts.Oldest = time.Time{} })},
		{"RestartForgetsTotals", "Totals", true, restart(func(s *engine.QueueStats) { s.Totals = engine.Totals{} })},
		{"DuplicatesCountAsSent", "Totals", true, func(b *bent) {
			b.send = func(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
				sent, err := b.Model.Send(ctx, p)
				if len(sent) > 0 && sent[0].Duplicate {
					b.inside(p.Queue, func(q *modelQueue) { q.stats.Totals.Sent++ })
				}
				return sent, err
			}
		}},
		{"RestartForgetsMinutes", "Stats", false, restart(func(s *engine.QueueStats) { s.Minutes = nil })},
		{"OnlyTheLastMinute", "Stats", false, each(func(s *engine.QueueStats) { s.Minutes = s.Minutes[max(0, len(s.Minutes)-1):] })},
		{"DeletionsAreNotTold", "Stats", true, func(b *bent) { b.stats = func(r *engine.StatsResult) { r.Deleted = nil } }},
		{"NothingEverChanges", "Stats", false, func(b *bent) { b.changed = func(engine.Revision) <-chan struct{} { return nil } }},
		{"EverythingAlwaysChanges", "Stats", false, func(b *bent) {
			b.changed = func(engine.Revision) <-chan struct{} { return b.Model.Changed("") }
		}},
		{"QueuesHaveNoMostBytes", "ByteLimits", false, limits(func(l engine.ByteLimits) engine.ByteLimits { return engine.ByteLimits{Account: l.Account} })},
		{"AccountsAreQueues", "ByteLimits", false, limits(func(l engine.ByteLimits) engine.ByteLimits { return engine.ByteLimits{Queue: l.Queue + l.Account} })},
		{"RestartForgetsBytes", "ByteLimits", false, restart(func(s *engine.QueueStats) { s.Bytes = 0 })},
	}
}
