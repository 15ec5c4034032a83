package contents

import (
	"context"
	"log/slog"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/store/sqlite"
	"queues/integration/torture/history"
)

// DrainOptions says how [Drain] uses a store.
type DrainOptions struct {
	// Batch is the maximum number of messages in a receive.
	Batch int
	// Groups lists, by queue, the FIFO groups that get one more message before the first receive.
	Groups map[string][]string
}

// Drained is what the clients of a store have seen. Its messages have only an ID and a group.
type Drained struct {
	// Sent has the new messages that each queue accepted.
	Sent map[string][]history.Stored
	// Received has each queue's messages in the order of their delivery, including those that could not be deleted.
	Received map[string][]history.Stored
	// Corrupt counts the messages that were withheld because of their checksum.
	Corrupt int
	// Failure is the first error of a call, or nil.
	Failure error
	// IsReported is true if the store's status said in the end that the data is corrupt.
	IsReported bool
}

// Drain receives and deletes what it can from a data directory that may be damaged. Unlike [Keys.OfDamaged], it runs only
// the checks that a starting server runs, and continues with the next queue after a call has failed. It returns an error
// if the store does not open.
func Drain(ctx context.Context, dir string, o DrainOptions) (Drained, error) {
	clock := &manualClock{at: time.Now().UTC().Truncate(time.Millisecond).Add(ahead)}
	s, err := sqlite.Open(ctx, sqlite.Options{Dir: dir, Clock: clock, Sync: sqlite.Off, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return Drained{}, err
	}

	d := drainer{
		Drained: Drained{Sent: map[string][]history.Stored{}, Received: map[string][]history.Stored{}},
		options: o,
		store:   s,
	}
	list, err := listQueues(ctx, s)
	d.note(err)
	for _, q := range list {
		d.note(d.drain(ctx, q))
	}

	d.IsReported = s.Status().Corrupt
	d.note(s.Close())
	return d.Drained, nil
}

type drainer struct {
	Drained
	options DrainOptions
	store   engine.Store
}

func (d *drainer) note(err error) {
	if d.Failure == nil {
		d.Failure = err
	}
}

func (d *drainer) drain(ctx context.Context, q *engine.Queue) error {
	if err := removeRedrivePolicy(ctx, d.store, q); err != nil {
		return err
	}

	name := q.Name.Name
	for _, group := range d.options.Groups[name] {
		id := uuid.New()
		m := engine.Message{ID: engine.MessageID(id), Body: "new", Group: group, Dedup: id.String()}
		_, err := d.store.Send(ctx, engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: m}}})
		d.note(err)
		if err == nil {
			d.Sent[name] = append(d.Sent[name], history.Stored{ID: m.ID.String(), Group: group})
		}
	}

	// The clock stands still, so a message that cannot be deleted stays hidden until the next call of Drain.
	visibility := time.Millisecond
	for {
		got, err := d.store.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: d.options.Batch, Visibility: &visibility})
		if err != nil {
			return err
		}
		d.Corrupt += len(got.Corrupt)
		if len(got.Messages)+len(got.Corrupt) == 0 && !got.More {
			return nil
		}

		var refs []engine.Ref
		for _, m := range got.Messages {
			refs = append(refs, m.Ref)
			d.Received[name] = append(d.Received[name], history.Stored{ID: m.ID.String(), Group: m.Group})
		}

		// After a failed delete, the other groups can still be received.
		_, err = d.store.Acknowledge(ctx, engine.AcknowledgeParams{Queue: q.ID, Refs: refs, ByOperator: true})
		d.note(err)
	}
}
