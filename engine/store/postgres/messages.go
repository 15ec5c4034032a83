package postgres

import (
	"context"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

const nextEpochSQL = `select nextval('number')`

// onQueue runs a call on one queue. It returns the result only if fn succeeds:
// after an error a lane may still be writing it.
func onQueue[T any](ctx context.Context, s *Store, id engine.QueueID, fn func(e *entry, result *T) error) (none T, err error) {
	if err := s.enter(ctx); err != nil {
		return none, err
	}
	defer s.calls.Done()
	e, err := s.registry.byID(ctx, id)
	if err != nil {
		return none, err
	}
	var result T
	if err := fn(e, &result); err != nil {
		return none, err
	}
	return result, nil
}

// Send stores messages.
func (s *Store) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	return onQueue(ctx, s, p.Queue, func(e *entry, sent *[]engine.Sent) error {
		bytes := 0
		adds := int64(0)
		for i := range p.Messages {
			m := &p.Messages[i]
			bytes += m.Size()
			adds += int64(m.Size())
			if m.Large != nil {
				bytes -= int(m.Large.Bytes) // its pieces are stored already
			}
		}
		return s.withAccountBytes(ctx, e, p.Limits.Account, adds, func(others int64) error {
			return s.submit(ctx, e, "a send", bytes, &call{
				expect: func(w *rules.Window) { w.ExpectSend(&p) },
				run: func(w *rules.Window) (err error) {
					*sent, err = w.Send(p, others)
					return err
				},
			})
		})
	})
}

// Receive claims messages.
func (s *Store) Receive(ctx context.Context, p engine.ReceiveParams) (engine.ReceiveResult, error) {
	if p.Receiver != nil {
		p.Receiver = &takeOnce{Receiver: p.Receiver}
	}
	return onQueue(ctx, s, p.Queue, func(e *entry, res *engine.ReceiveResult) error {
		var repeated bool
		return s.submit(ctx, e, "a receive", 0, &call{
			expect: func(w *rules.Window) { w.ExpectReceive(&p) },
			run: func(w *rules.Window) (err error) {
				repeated = w.Repeats(&p)
				*res, err = w.Receive(p)
				return err
			},
			undo: func(w *rules.Window) error {
				if repeated {
					return nil // the first receiver may have the messages
				}
				refs := make([]engine.Ref, len(res.Messages))
				for i := range refs {
					refs[i] = res.Messages[i].Ref
				}
				w.Release(refs, true)
				return nil
			},
		})
	})
}

// takeOnce lets a retried receive reuse the memory that the last attempt
// reserved.
type takeOnce struct {
	engine.Receiver
	taken int64
}

func (r *takeOnce) Take(bytes int64) bool {
	if bytes > r.taken && !r.Receiver.Take(bytes-r.taken) {
		return false
	}
	r.taken = max(r.taken, bytes)
	return true
}

// Release undoes receives.
func (s *Store) Release(ctx context.Context, queue engine.QueueID, refs []engine.Ref) error {
	_, err := onQueue(ctx, s, queue, func(e *entry, _ *struct{}) error {
		return s.submit(ctx, e, "a release", 0, &call{
			expect: func(w *rules.Window) { w.ExpectRefs(refs...) },
			run: func(w *rules.Window) error {
				w.Release(refs, false)
				return nil
			},
		})
	})
	return err
}

// Acknowledge removes received messages.
func (s *Store) Acknowledge(ctx context.Context, p engine.AcknowledgeParams) ([]error, error) {
	return onQueue(ctx, s, p.Queue, func(e *entry, results *[]error) error {
		return s.submit(ctx, e, "an acknowledgement", 0, &call{
			expect: func(w *rules.Window) { w.ExpectRefs(p.Refs...) },
			run: func(w *rules.Window) error {
				*results = w.Acknowledge(p)
				return nil
			},
		})
	})
}

// ChangeVisibility sets new deadlines.
func (s *Store) ChangeVisibility(ctx context.Context, p engine.ChangeVisibilityParams) ([]error, error) {
	return onQueue(ctx, s, p.Queue, func(e *entry, results *[]error) error {
		return s.submit(ctx, e, "a change of visibility", 0, &call{
			expect: func(w *rules.Window) {
				for _, c := range p.Changes {
					w.ExpectRefs(c.Ref)
				}
			},
			run: func(w *rules.Window) error {
				*results = w.ChangeVisibility(p)
				return nil
			},
		})
	})
}

// Counts returns the sizes of a queue.
func (s *Store) Counts(ctx context.Context, queue engine.QueueID) (engine.Counts, error) {
	return onQueue(ctx, s, queue, func(e *entry, counts *engine.Counts) error {
		return s.submit(ctx, e, "a count", 0, &call{run: func(w *rules.Window) error {
			*counts = w.Measure()
			return nil
		}})
	})
}

// PurgeQueue removes all messages of a queue.
func (s *Store) PurgeQueue(ctx context.Context, p engine.PurgeQueueParams) error {
	_, err := onQueue(ctx, s, p.Queue, func(e *entry, _ *struct{}) error {
		return s.transact(ctx, []int64{e.number}, func(x *exchange) error {
			w := x.window(e.number)
			if w == nil {
				return errQueueNotFound()
			}
			var epoch int64
			if err := x.conn.QueryRow(x.ctx, nextEpochSQL).Scan(&epoch); err != nil {
				return err
			}
			x.last.Queue(putGarbageSQL, w.Epoch)
			x.last.Queue(clearArrivalsSQL, e.number, w.Now)
			return w.Purge(epoch, p.Cooldown)
		})
	})
	return err
}

// Edit removes, releases and moves chosen messages.
func (s *Store) Edit(ctx context.Context, p engine.EditParams) (engine.EditResult, error) {
	return onQueue(ctx, s, p.Queue, func(e *entry, res *engine.EditResult) error {
		numbers, err := s.editTargets(ctx, p.Edits)
		if err != nil {
			return err
		}
		var adds int64
		for _, edit := range p.Edits {
			if edit.Content != nil {
				adds += int64(edit.Content.Size())
			}
		}
		return s.withAccountBytes(ctx, e, p.AccountLimit, adds, func(others int64) error {
			return s.transact(ctx, append(numbers, e.number), func(x *exchange) (err error) {
				w := x.window(e.number)
				if w == nil {
					return errQueueNotFound()
				}
				if res.Edits, err = w.Edit(p, others, x.windows); err == nil && p.Record != nil {
					res.Record, err = putRecord(x.ctx, x.conn, p.RecordAfter(res.Edits))
				}
				return err
			})
		})
	})
}

// editTargets returns the numbers of the targets that exist.
func (s *Store) editTargets(ctx context.Context, edits []engine.Edit) (numbers []int64, err error) {
	seen := map[engine.QueueID]bool{{}: true}
	for _, edit := range edits {
		if seen[edit.Target] {
			continue
		}
		seen[edit.Target] = true
		switch e, err := s.registry.byID(ctx, edit.Target); {
		case err == nil:
			numbers = append(numbers, e.number)
		case engine.ErrorCode(err) != engine.QueueNotFound:
			return nil, err
		}
	}
	return numbers, nil
}
