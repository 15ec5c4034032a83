package sqlite

import (
	"context"
	"errors"
	"slices"

	"queues/engine"
	"queues/engine/internal/codec"
)

// The stamp changes too, which invalidates the undone receive's reference.
const releaseSQL = `UPDATE deliveries SET state = ?2, due = NULL, stamp = random(), receives = receives - 1, attempt = NULL,
	first_receive = CASE WHEN receives > 1 THEN first_receive END
	WHERE id = ?1`

// Release undoes receives that never reached their receiver.
func (s *Store) Release(ctx context.Context, queue engine.QueueID, refs []engine.Ref) error {
	if err := s.enter(ctx); err != nil {
		return err
	}
	defer s.calls.Done()
	refs = slices.Clone(refs)
	return s.do(ctx, &request{name: "a release", run: func(t *tx) error {
		q, err := t.queue(queue)
		if err != nil {
			return err
		}
		if err := q.kind().catchUp(t); err != nil {
			return err
		}
		for _, ref := range refs {
			r, ok := codec.DecodeRef(ref)
			if !ok || r.Queue != q.number {
				continue
			}
			if err := (receipt{q, r}).undo(t, true); err != nil {
				return err
			}
		}
		return nil
	}})
}

// undo reverts a message's last receive, if the receipt belongs to it.
func (r receipt) undo(t *tx, onlyInFlight bool) error {
	d, err := r.delivery(t)
	if err != nil || !d.found || d.stamp != r.Stamp || d.receives < 1 {
		return err
	}
	if onlyInFlight && (d.state != inFlight || d.due <= t.now) {
		return nil
	}
	t.ready(r.q, 1)
	t.count(r.q).Undone++
	to, err := r.q.kind().unreceive(t, r.Message, d)
	if err != nil {
		return err
	}
	return r.q.kind().reclass(t, r.Message, d.group, d.state, to)
}

// undo undoes a receive whose caller left, whether or not its messages are
// still in flight. A repeated receive is not undone: the original may have
// reached its receiver.
func (c *claim) undo(t *tx, id engine.QueueID) error {
	if len(c.rows) == 0 || c.repeated || t.w.byID[id] == nil {
		return nil
	}
	q, err := t.queue(id)
	if err != nil {
		return err
	}
	for _, row := range c.rows {
		r := codec.Ref{Queue: q.number, Epoch: c.epoch, Message: row.id, Stamp: row.stamp}
		if err := (receipt{q, r}).undo(t, false); err != nil {
			return err
		}
	}
	return nil
}

// giveBack undoes a claim whose messages could not be read, and returns the
// error of the receive. If the undo fails too, they stay claimed until the
// deadline and count as received.
func (c *claim) giveBack(w *writer, id engine.QueueID, failure error) error {
	r := &request{
		name: "a receive undone",
		run:  func(t *tx) error { return c.undo(t, id) },
	}
	err := w.inbox.Put(r, 0, true)
	if err == nil {
		err = r.Await(context.Background(), r.name, true)
	}
	if err != nil {
		return outcomeUnknown("messages were received and could be neither read nor given back", errors.Join(failure, err))
	}
	return failure
}
