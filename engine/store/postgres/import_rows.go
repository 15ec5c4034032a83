package postgres

import (
	"encoding/binary"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
	"queues/engine/store/transfer"
)

// firstVersion is that of [rules.NewState].
const firstVersion = 1

// nullIfZero maps the zero value to NULL.
func nullIfZero[T comparable](v T) any {
	if v == *new(T) {
		return nil
	}
	return v
}

// queueImport is the import of one queue. Its state grows with the rows.
type queueImport struct {
	*importer
	q     transfer.Queue
	state rules.State
}

func (im *importer) queue(q transfer.Queue) error {
	im.number++
	qi := &queueImport{importer: im, q: q, state: rules.NewState(q.Epoch, im.number, im.store.LastCommitMS)}
	st := &qi.state
	st.Purged = q.PurgedMS
	st.LastID = im.store.LastSequence
	st.Renewed = im.store.Renewed
	st.Ledger = q.Ledger
	for _, step := range []func() error{
		func() error { return im.from.Messages(q, qi.message) },
		func() error { return im.from.Groups(q, qi.group) },
		func() error { return im.from.Minutes(q, qi.minute) },
		qi.countExpired, qi.setAlarm, qi.putTasks,
		func() error {
			return putQueue(&im.batch, &entry{Queue: q.Queue, number: q.Number, revision: st.Settings})
		},
	} {
		if err := step(); err != nil {
			return err
		}
	}
	if read := st.Lists[rules.AllList].Size; read != q.Messages {
		return internal("the queue %s has %d messages, but %d were read", q.Name.Name, q.Messages, read)
	}
	insertState(&im.batch, q.Number, *st)
	im.done.Queues++
	return im.grow(8 << 10)
}

func (qi *queueImport) message(t transfer.Message) error {
	content, err := codec.DecodeMessage(t.Meta)
	if err != nil {
		return err
	}
	m := rules.Message{
		ID: t.Sequence, Arrived: t.ArrivedMS, Sent: t.SentMS, Size: int64(len(t.Meta) + len(t.Body)),
		Group: rules.GroupOf(qi.q.Kind, content.Group), Origin: (*rules.Origin)(t.Origin), Large: content.Large,
	}
	fifo := qi.q.Kind == engine.FIFO
	switch {
	case t.State == engine.StateInFlight:
		m.Place = rules.InFlight
		m.Due = t.UntilMS
	case t.State == engine.StateDelayed:
		m.Place = rules.Delayed
		m.Due = t.UntilMS
	case t.Stamp != 0 || t.Receives > 0 || !fifo && content.Group != "":
		m.Place = rules.VisiblePlace(qi.q.Kind, t.Receives)
	}
	qi.state.Tally(&m, qi.q.Kind)
	qi.done.Messages++
	qi.done.Bytes += m.Size
	if err := qi.pieces(m.Large); err != nil {
		return err
	}

	var sent, run, fair, list any
	if m.Sent < m.Arrived {
		sent = m.Sent
	}
	if fifo {
		run = [16]byte(m.Group)
	} else {
		fair = nullIfZero([16]byte(m.Group))
		list = nullIfZero([16]byte(m.List(qi.q.Kind)))
	}
	err = qi.add(table{"message", "epoch id arrived sent grp origin meta body"}, int(m.Size),
		qi.q.Epoch, m.ID, m.Arrived, sent, run, m.Origin.Encode(), t.Meta, t.Body)
	if err != nil || m.Place == rules.Fresh {
		return err
	}
	return qi.add(table{"delivery", "epoch id due stamp first received previous receives place touched grp list"}, 0,
		qi.q.Epoch, m.ID, nullIfZero(m.Due), t.Stamp, t.FirstReceiveMS, t.LastReceiveMS, t.LastReceiveMS, t.Receives, int16(m.Place), !t.Repeatable, fair, list)
}

func (im *importer) pieces(l *engine.LargeBody) error {
	if l == nil {
		return nil
	}
	return im.from.Chunks(l.ID, func(index int, data []byte) error {
		im.done.Bytes += int64(len(data))
		return im.add(table{"piece", "body n data"}, len(data), [16]byte(l.ID), index, data)
	})
}

func (qi *queueImport) group(g transfer.Group) error {
	if g.Position != 0 {
		qi.state.Lists[rules.LineList].Include(g.Position)
		qi.state.LastTurn = max(qi.state.LastTurn, g.Position)
	}
	return qi.add(table{"grp", "epoch grp version head members hidden turn"}, 0,
		qi.q.Epoch, [16]byte(rules.GroupOf(qi.q.Kind, g.Name)), firstVersion, g.Head, g.Members, g.Hidden, nullIfZero(g.Position))
}

func (qi *queueImport) minute(m codec.Minute) error {
	return qi.add(table{"minute", "queue minute figures"}, 0, qi.q.Number, m.Number, m.Append(nil))
}

// countExpired adds the expired messages that the source omitted to the ledger.
func (qi *queueImport) countExpired() error {
	ended, keep := qi.state.Ledger.Record(qi.state.Latest, engine.Totals{Expired: qi.q.Expired}, qi.state.Counts().Level())
	if !keep {
		return nil
	}
	qi.state.Ledger.Closed = ended.Number
	return qi.minute(ended)
}

// setAlarm schedules an immediate sweep, which computes the real alarm time.
func (qi *queueImport) setAlarm() error {
	if qi.q.Messages == 0 {
		return nil
	}
	qi.state.Alarm = qi.state.Latest
	return qi.add(table{"alarm", "at queue"}, 0, qi.state.Alarm, qi.q.Number)
}

func (qi *queueImport) putTasks() error {
	tasks := moveTasks{queue: qi.q.Number, now: qi.state.Latest}
	err := qi.from.Tasks(qi.q, func(t transfer.Task) error {
		tasks.all = append(tasks.all, moveTask{MoveTask: t.MoveTask, LastID: t.LastSequence, Pace: t.Pace})
		return nil
	})
	if err != nil || len(tasks.all) == 0 {
		return err
	}
	return tasks.put(qi.ctx, qi.conn)
}

func (im *importer) memo(epoch int64, m rules.Memo) error {
	for generation := range m.Generations {
		err := im.add(table{"memo", "generation epoch key version at until value"}, len(m.Value),
			generation, epoch, [16]byte(m.Key), firstVersion, m.At, m.Until, m.Value)
		if err != nil {
			return err
		}
	}
	return nil
}

func (im *importer) send(s transfer.Send) error {
	return im.memo(s.Epoch, rules.Memo{Key: rules.DedupKey(s.Group, s.Dedup), At: s.AtMS, Until: s.UntilMS, Value: rules.SentMemo(s.ID, s.Sequence)})
}

func (im *importer) attempt(a transfer.Attempt) error {
	var value []byte
	for _, d := range a.Deliveries {
		value = binary.AppendUvarint(binary.AppendUvarint(value, uint64(d.Sequence)), uint64(d.Stamp))
	}
	return im.memo(a.Epoch, rules.Memo{Key: rules.AttemptKey(a.ID), At: a.AtMS, Until: a.AtMS + rules.MemoSpan, Value: value})
}

func (im *importer) record(r engine.Record) error {
	return im.add(table{"record", "kind key version value"}, len(r.Value), []byte(r.Kind), []byte(r.Key), r.Version, r.Value)
}

func (im *importer) deletedName(n transfer.DeletedName) error {
	im.number++
	return im.add(table{"dropped", "revision number name deleted"}, 0, im.number, im.number, droppedName(n.QueueName), n.AtMS)
}
