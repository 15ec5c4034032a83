package storetest

import (
	"context"
	"maps"
	"time"

	"queues/engine"
)

func (b *bent) PutPiece(ctx context.Context, p engine.PutPieceParams) error {
	if b.beforePut != nil {
		b.inside(p.Queue, func(*modelQueue) { b.beforePut(&p, b.world.bodies[p.Body]) })
	}
	return b.Model.PutPiece(ctx, p)
}

func (b *bent) DropUpload(ctx context.Context, body engine.BodyID) error {
	if b.dropUpload != nil {
		return b.dropUpload(ctx, body)
	}
	return b.Model.DropUpload(ctx, body)
}

func (b *bent) Received(ctx context.Context, queue engine.QueueID, ref engine.Ref) (engine.Message, error) {
	if b.beforeReceived != nil {
		b.inside(queue, func(q *modelQueue) {
			if msg := b.message(q, ref); msg != nil {
				b.beforeReceived(msg, &ref)
			}
		})
	}
	return b.Model.Received(ctx, queue, ref)
}

// locked runs work under the model's lock.
func (b *bent) locked(work func()) {
	b.world.mu.Lock()
	defer b.world.mu.Unlock()
	work()
}

// puts bends a piece and its upload, unless that is new.
func puts(bend func(p *engine.PutPieceParams, body *modelBody)) func(*bent) {
	return func(b *bent) {
		b.beforePut = func(p *engine.PutPieceParams, body *modelBody) {
			if body != nil {
				bend(p, body)
			}
		}
	}
}

// takes bends each known upload before a send takes it, and again after that.
func takes(bend func(now time.Time, q *modelQueue, large *engine.LargeBody, body *modelBody, done bool)) func(*bent) {
	return func(b *bent) {
		b.send = func(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
			each := func(done bool) {
				b.inside(p.Queue, func(q *modelQueue) {
					for i := range p.Messages {
						if large := p.Messages[i].Large; large != nil && b.world.bodies[large.ID] != nil {
							bend(b.clock.Now(), q, large, b.world.bodies[large.ID], done)
						}
					}
				})
			}
			each(false)
			defer each(true)
			return b.Model.Send(ctx, p)
		}
	}
}

// sweeps bends the bodies after a sweep, given those before it.
func sweeps(bend func(w *world, id engine.BodyID, body *modelBody, r *engine.SweepResult)) func(*bent) {
	return func(b *bent) {
		b.sweep = func(ctx context.Context) (engine.SweepResult, error) {
			var before map[engine.BodyID]*modelBody
			b.locked(func() { before = maps.Clone(b.world.bodies) })
			r, err := b.Model.Sweep(ctx)
			b.locked(func() {
				for id, body := range before {
					bend(b.world, id, body, &r)
				}
			})
			return r, err
		}
	}
}

// uploadFaults break uploads.
func uploadFaults() []brokenStore {
	return []brokenStore{
		{"PiecesInAnyOrder", "Uploads", true, puts(func(p *engine.PutPieceParams, body *modelBody) { p.Index = len(body.pieces) })},
		{"PiecesIgnoreTheQueueLimit", "Uploads", false, puts(func(p *engine.PutPieceParams, _ *modelBody) { p.Limits.Queue = 0 })},
		{"PiecesIgnoreTheAccountLimit", "Uploads", false, func(b *bent) {
			b.beforePut = func(p *engine.PutPieceParams, _ *modelBody) { p.Limits.Account = 0 }
		}},
		{"UploadsAreNotCounted", "Uploads", false, puts(func(_ *engine.PutPieceParams, body *modelBody) { body.bytes = 0 })},
		{"LongPiecesAreCut", "Uploads", false, func(b *bent) {
			b.beforePut = func(p *engine.PutPieceParams, _ *modelBody) { p.Data = p.Data[:min(len(p.Data), engine.PieceBytes)] }
		}},
		{"SendTakesAnyQueuesUpload", "Uploads", false, takes(func(_ time.Time, q *modelQueue, _ *engine.LargeBody, body *modelBody, _ bool) {
			body.queue = q.ID
		})},
		{"SendTakesHalfAnUpload", "Uploads", true, takes(func(_ time.Time, _ *modelQueue, large *engine.LargeBody, body *modelBody, _ bool) {
			for len(body.pieces) < large.Pieces() {
				body.pieces = append(body.pieces, nil)
			}
		})},
		{"UploadLivesTooLong", "Uploads", false, takes(func(now time.Time, _ *modelQueue, _ *engine.LargeBody, body *modelBody, _ bool) {
			if body.until.Equal(now) {
				body.until = now.Add(time.Millisecond)
			}
		})},
		{"BodyIsTakenTwice", "Uploads", true, takes(func(now time.Time, _ *modelQueue, _ *engine.LargeBody, body *modelBody, done bool) {
			if done && body.taken {
				body.until = now.Add(engine.UploadTimeout)
			}
		})},
		{"DuplicateKeepsItsUpload", "Uploads", false, takes(func(now time.Time, q *modelQueue, _ *engine.LargeBody, body *modelBody, done bool) {
			if done && !body.taken && q.Kind == engine.FIFO {
				body.until = now.Add(engine.UploadTimeout)
			}
		})},
		{"RefusedSendEndsItsUploads", "Uploads", true, takes(func(_ time.Time, _ *modelQueue, _ *engine.LargeBody, body *modelBody, done bool) {
			if done {
				body.end(body.taken)
			}
		})},
		{"DropDoesNothing", "Uploads", true, func(b *bent) { b.dropUpload = func(context.Context, engine.BodyID) error { return nil } }},
		{"DropTakesTheBodyOfAMessage", "Uploads", true, func(b *bent) {
			b.dropUpload = func(_ context.Context, id engine.BodyID) error {
				b.locked(func() { delete(b.world.bodies, id) })
				return nil
			}
		}},
		{"SweepTakesLiveUploads", "Uploads", true, sweeps(func(w *world, id engine.BodyID, body *modelBody, _ *engine.SweepResult) {
			if !body.taken {
				delete(w.bodies, id)
			}
		})},
		{"NoSweepForUploads", "Uploads", false, sweeps(func(_ *world, _ engine.BodyID, body *modelBody, r *engine.SweepResult) {
			if body.until.Equal(r.Next) {
				r.Next = time.Time{}
			}
		})},
	}
}

// bodyFaults break the large bodies of messages.
func bodyFaults() []brokenStore {
	return []brokenStore{
		{"BodiesAreNeverSwept", "Bodies", true, sweeps(func(w *world, id engine.BodyID, body *modelBody, _ *engine.SweepResult) {
			w.bodies[id] = body
		})},
		{"BodyGoesWithItsFirstQueue", "Bodies", false, sweeps(func(w *world, id engine.BodyID, body *modelBody, _ *engine.SweepResult) {
			if w.queues[body.queue] == nil {
				delete(w.bodies, id)
			}
		})},
		{"MovesLoseTheBody", "Bodies", true, func(b *bent) { b.arrivals(func(_ *modelQueue, msg *modelMessage) { msg.Large = nil }) }},
		{"MovesLoseTheKey", "Bodies", true, func(b *bent) { b.arrivals(func(_ *modelQueue, msg *modelMessage) { msg.Key = 0 }) }},
		{"RestartLosesBodies", "Bodies", true, func(b *bent) { b.reopened = func(m *Model) { clear(m.world.bodies) } }},
		{"BodiesAreNotCounted", "Bodies", true, func(b *bent) {
			b.stats = func(r *engine.StatsResult) {
				for i := range r.Queues {
					r.Queues[i].Bytes %= engine.PieceBytes
				}
			}
		}},
		{"BodiesTakeTheReceiversMemory", "Bodies", false, func(b *bent) {
			b.receiving(func(q *modelQueue, p *engine.ReceiveParams) func(*engine.ReceiveResult) {
				if p.Receiver != nil && !p.Receiver.Take(q.stats.Bytes) {
					p.Receiver = &receiver{}
				}
				return nil
			})
		}},
		{"EditTakesAnyBody", "Bodies", false, func(b *bent) {
			b.beforeEdit = func(_ context.Context, p *engine.EditParams) {
				b.inside(p.Queue, func(q *modelQueue) {
					if e := p.Edits[0]; e.Content != nil && q.numbered(e.Sequence) >= 0 {
						q.messages[q.numbered(e.Sequence)].Large = e.Content.Large
					}
				})
			}
		}},
		{"ReceivedTakesStaleReferences", "Bodies", true, func(b *bent) {
			b.beforeReceived = func(msg *modelMessage, ref *engine.Ref) { *ref = msg.ref }
		}},
		{"ReceivedHidesAgain", "Bodies", true, func(b *bent) {
			b.beforeReceived = func(msg *modelMessage, _ *engine.Ref) { msg.hide(b.clock.Now(), time.Second) }
		}},
	}
}
