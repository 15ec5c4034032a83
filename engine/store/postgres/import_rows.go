package postgres

import (
	"queues/engine/store"
	"queues/engine/store/internal/rules"
	"queues/engine/store/transfer"
)

// firstVersion is the version of imported rows. It equals the version of [rules.NewState], so no row is
// newer than its queue's state.
const firstVersion = 1

// nullIfZero maps the zero value to NULL.
func nullIfZero[T comparable](v T) any {
	if v == *new(T) {
		return nil
	}
	return v
}

// row converts one row of the store being imported and buffers it for the matching PostgreSQL table,
// flushing the buffer if it is full.
func (im *importer) row(row transfer.Row) error {
	switch r := row.(type) {
	case transfer.Queue:
		return im.queue(r)
	case transfer.Message:
		return im.message(r)
	case transfer.Chunk:
		im.done.Bytes += int64(len(r.Data))
		return im.add(table{"chunks", "body n data"}, len(r.Data), [16]byte(r.Body), r.Index, r.Data)
	case transfer.Group:
		return im.add(table{"groups", "epoch group_key version head members hidden position"}, 0,
			int64(r.Epoch), [16]byte(r.Key), firstVersion, r.Members.Floor, r.Members.Size, r.Hidden, nullIfZero(r.Position))
	case transfer.DedupEntry:
		return im.add(table{"dedup_entries", "generation epoch key version at until value"}, len(r.Value),
			r.Generation, int64(r.Epoch), [16]byte(r.Key), firstVersion, int64(r.At), int64(r.Until), r.Value)
	case transfer.Minute:
		return im.add(table{"minutes", "queue minute statistics"}, 0, int64(r.Queue), r.Number, r.Append(nil))
	case transfer.Block:
		return im.add(table{"history", "queue step start points"}, len(r.Data), int64(r.Queue), r.Step, r.Start, r.Data)
	case transfer.MoveTasks:
		return im.moveTasks(r)
	case transfer.Record:
		return im.add(table{"records", "kind key version value"}, len(r.Value), []byte(r.Kind), []byte(r.Key), r.Version, r.Value)
	case transfer.DeletedName:
		im.number++
		return im.add(table{"deleted_queues", "revision number name deleted"}, 0, im.number, im.number, deletedName(r.Name), int64(r.At))
	}
	return internal("a row of type %T cannot be imported", row)
}

// statementBytes estimates the size of the statement that stores a queue or its move tasks.
const statementBytes = 8 << 10

func (im *importer) queue(q transfer.Queue) error {
	if err := putQueue(&im.batch, &store.Entry{Queue: q.Queue, Number: q.Number, Revision: q.State.Revision}); err != nil {
		return err
	}
	insertState(&im.batch, q.Number, &q.State)
	if !q.Name.Hidden() {
		im.done.Queues++
	}

	if q.State.SweepAt == rules.Never {
		return im.grow(statementBytes)
	}
	return im.add(table{"sweeps", "at queue"}, statementBytes, int64(q.State.SweepAt), int64(q.Number))
}

func (im *importer) moveTasks(r transfer.MoveTasks) error {
	args, err := putTasksArgs(r.Source, r.Tasks, im.header.Committed)
	if err != nil {
		return err
	}
	im.batch.Queue(putTasksSQL, args...)
	return im.grow(statementBytes)
}

func (im *importer) message(m transfer.Message) error {
	size := len(m.Meta) + len(m.Body)
	im.done.Messages++
	im.done.Bytes += int64(size)

	var sent any
	if m.IsAged() {
		sent = int64(m.Sent)
	}
	fifoGroup, fairGroup := groupColumns(m.Message, m.Kind)
	err := im.add(table{"messages", "epoch id arrived sent group_key origin meta body"}, size,
		int64(m.Epoch), int64(m.ID), int64(m.Arrived), sent, nullIfZero([16]byte(fifoGroup)), m.Origin.Encode(), m.Meta, []byte(m.Body))
	if err != nil {
		return err
	}
	if m.Place == rules.Fresh {
		return nil
	}

	return im.add(table{"deliveries", "epoch id due stamp first received previous receives place touched group_key list"}, 0,
		int64(m.Epoch), int64(m.ID), nullIfZero(int64(m.Due)), m.Stamp,
		int64(m.FirstReceived), int64(m.LastReceived), int64(m.PreviousReceived), m.Receives, m.StoredPlace(), m.Touched,
		nullIfZero([16]byte(fairGroup)), nullIfZero([16]byte(m.ListKey(m.Kind))))
}
