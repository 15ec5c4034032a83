package storetest

import (
	"context"
	"time"

	"queues/engine"
)

func (b *bent) Peek(ctx context.Context, p engine.PeekParams) (engine.PeekResult, error) {
	if b.beforePeek != nil {
		b.beforePeek(ctx, &p)
	}
	return b.Model.Peek(ctx, p)
}

func (b *bent) Edit(ctx context.Context, p engine.EditParams) (engine.EditResult, error) {
	if b.beforeEdit != nil {
		b.beforeEdit(ctx, &p)
	}
	return b.Model.Edit(ctx, p)
}

// editFaults break peeks, edits and holds.
func editFaults() []brokenStore {
	peek := func(bend func(*engine.PeekParams)) func(*bent) {
		return func(b *bent) { b.beforePeek = func(_ context.Context, p *engine.PeekParams) { bend(p) } }
	}
	edit := func(bend func(*engine.EditParams, *engine.Edit)) func(*bent) {
		return func(b *bent) {
			b.beforeEdit = func(_ context.Context, p *engine.EditParams) {
				for i := range p.Edits {
					bend(p, &p.Edits[i])
				}
			}
		}
	}
	wakesNobody := func(b *bent) { b.reports = func(r engine.Report) engine.Report { r.Ready = 0; return r } }
	return []brokenStore{
		{"PeekReceives", "Peek", true, func(b *bent) {
			b.beforePeek = func(ctx context.Context, p *engine.PeekParams) {
				_, _ = b.Model.Receive(ctx, engine.ReceiveParams{Queue: p.Queue, Max: 1, Visibility: new(time.Duration)})
			}
		}},
		{"PeekShowsExpired", "Peek", false, func(b *bent) {
			b.beforePeek = func(_ context.Context, p *engine.PeekParams) {
				b.inside(p.Queue, func(q *modelQueue) { q.Retention += time.Millisecond })
			}
		}},
		{"PeekIgnoresState", "Peek", true, peek(func(p *engine.PeekParams) { p.State = engine.AnyState })},
		{"PeekIgnoresOrder", "Peek", false, peek(func(p *engine.PeekParams) { p.Newest = false })},
		{"PeekIgnoresSequences", "Peek", false, peek(func(p *engine.PeekParams) { p.Sequences = nil })},
		{"PeekCutsNoBody", "Peek", false, peek(func(p *engine.PeekParams) { p.BodyBytes = engine.WholeBody })},
		{"EditTakesWhatIsInFlight", "Edit", true, edit(func(p *engine.EditParams, _ *engine.Edit) { p.InFlight = true })},
		{"EditLeavesWhatIsInFlight", "Edit", true, edit(func(p *engine.EditParams, _ *engine.Edit) { p.InFlight = false })},
		{"EditIgnoresContent", "Edit", true, edit(func(_ *engine.EditParams, e *engine.Edit) { e.Content = nil })},
		{"EditRenewsDeadLetters", "Edit", true, edit(func(_ *engine.EditParams, e *engine.Edit) { e.Op = min(e.Op, engine.EditMove) })},
		{"EditCommitsBeforeItsRecord", "Edit", false, func(b *bent) {
			b.beforeEdit = func(ctx context.Context, p *engine.EditParams) {
				if p.Record != nil {
					_, _ = b.Model.Edit(ctx, engine.EditParams{Queue: p.Queue, Edits: p.Edits})
				}
			}
		}},
		{"EditWakesNobody", "Edit", false, wakesNobody},
		{"EndOfHoldWakesNobody", "Hold", false, wakesNobody},
		{"HoldIsIgnored", "Hold", true, func(b *bent) {
			b.receive = func(ctx context.Context, p engine.ReceiveParams) (engine.ReceiveResult, error) {
				b.inside(p.Queue, func(q *modelQueue) { q.OnHold = false })
				return b.Model.Receive(ctx, p)
			}
		}},
		{"HoldSpins", "Hold", false, func(b *bent) {
			b.receive = func(ctx context.Context, p engine.ReceiveParams) (engine.ReceiveResult, error) {
				res, err := b.Model.Receive(ctx, p)
				b.inside(p.Queue, func(q *modelQueue) { res.More = res.More || q.OnHold })
				return res, err
			}
		}},
	}
}
