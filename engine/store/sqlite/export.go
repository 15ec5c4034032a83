package sqlite

import (
	"context"
	"encoding/binary"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/transfer"
)

const (
	exportStoreSQL  = `SELECT epoch - 1, cursor - 1, cut, (SELECT sum(bytes) FROM queue_state WHERE number > 0) FROM queue_state WHERE number = 0`
	exportQueuesSQL = `SELECT ` + queueColumns + `, epoch, ledger, s.fresh + delayed + in_flight + again + late,
			(SELECT count(*) FROM messages AS m WHERE m.queue = s.epoch AND m.fresh = 1 AND m.id <= s.cut)
			+ (SELECT count(*) FROM messages AS m WHERE m.queue = s.epoch AND m.fresh = 0 AND m.id <= s.cut)
			+ (SELECT count(*) FROM moved AS b WHERE b.queue = s.epoch AND b.sent = 0 AND b.id > s.cut)
		FROM queues JOIN queue_state AS s USING (number) ORDER BY number`

	// ?1 is the number of a queue. On a FIFO queue ?2 is the last time of arrival whose
	// delay is over: the cursor may lag behind a delay that has grown. Else it is NULL.
	exportState = `CASE WHEN d.state = 2 THEN 2
		WHEN d.state = 1 OR ?2 IS NOT NULL AND d.id IS NULL AND (m.id > s.cursor OR m.arrived > ?2) THEN 3 ELSE 1 END`
	exportMessages = `SELECT m.id, m.arrived, m.meta, CAST(m.body AS BLOB)` + originColumns + `,
			` + exportState + `, d.due, d.stamp, d.receives, d.first_receive, d.received, d.attempt
		FROM queue_state AS s CROSS JOIN messages AS m ON m.queue = s.epoch AND m.id > s.cut
			LEFT JOIN deliveries AS d ON d.id = m.id LEFT JOIN moved AS b ON b.id = m.id
		WHERE s.number = ?1 AND b.sent IS NOT 0 AND m.fresh = `
	exportMessagesSQL = exportMessages + `1 UNION ALL ` + exportMessages + `0 ORDER BY 1`

	// Beside min(), SQLite takes a bare column from the row of the minimum: the head. A
	// group whose stored head has expired may have no turn yet. It goes to the end.
	exportLineSQL = `SELECT g.name, count(*), min(m.id), sum(` + exportState + ` > 1),
			CASE WHEN ` + exportState + ` > 1 THEN 0 WHEN g.state = 1 THEN abs(g.turn)
				ELSE m.id + coalesce((SELECT max(abs(turn)) FROM groups WHERE queue = s.epoch AND state = 1), 0) END
		FROM queue_state AS s CROSS JOIN groups AS g ON g.queue = s.epoch CROSS JOIN messages AS m ON m.grp = g.number AND m.id > s.cut
			LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE s.number = ?1 GROUP BY g.name`
	exportInPlace  = `(d.state = 3 OR d.state < 0 AND d.receives <= 2)`
	exportFairHead = `min(iif(` + exportInPlace + `, d.id, NULL))`
	exportFairSQL  = `SELECT g.name, sum(` + exportInPlace + `), ` + exportFairHead + `, sum(d.state = 2), ` + exportFairHead + `
		FROM queue_state AS s CROSS JOIN fair_groups AS g ON g.queue = s.epoch CROSS JOIN deliveries AS d ON d.grp = g.number AND d.id > s.cut
			LEFT JOIN moved AS b ON b.id = d.id
		WHERE s.number = ?1 AND b.sent IS NOT 0 AND (d.state = 2 OR ` + exportInPlace + `) GROUP BY g.name`

	exportRecent      = ` WHERE at > ? AND queue IN (SELECT epoch FROM queue_state WHERE number > 0)`
	exportSendsSQL    = `SELECT queue, at, grp, id, sequence, message FROM dedup` + exportRecent
	exportAttemptsSQL = `SELECT queue, at, id, number, members FROM attempts` + exportRecent
	exportStampSQL    = `SELECT stamp FROM deliveries WHERE id = ? AND attempt = ?`
	exportPiecesSQL   = `SELECT number, data FROM pieces WHERE body = ? ORDER BY number`
	exportTasksSQL    = `SELECT ` + moveColumns + `, due FROM moves WHERE source = ? ORDER BY number DESC`
	exportRecordsSQL  = `SELECT kind, key, version, value FROM records`
	exportNamesSQL    = `SELECT account, region, name, deleted FROM dropped_names ORDER BY number`
)

// Export checks a data folder that no process has open and passes its contents
// to use. It leaves the data as it is. Its own errors are as for [Open].
func Export(ctx context.Context, dir string, use func(transfer.Source) error) error {
	return datafile.Read(ctx, dir, rowRules(), func(data datafile.Contents) error {
		x := &export{conn: data.Conn, store: transfer.Store{Secret: data.Secret, Renewed: data.Renewed}}
		err := x.conn.Query(exportStoreSQL, func(r sqlitedb.Row) error {
			x.store.LastNumber = r.Int(0)
			x.store.LastSequence = r.Int(1)
			x.store.LastCommitMS = r.Int(2)
			x.store.Bytes = r.Int(3)
			return nil
		})
		if err != nil {
			return err
		}
		return use(x)
	})
}

// MarkMoved makes [Open] refuse a data folder with DataUnusable, because its messages are
// going to the store that to describes. Call it during [Export]. If nothing went there,
// undo takes the mark back, unless an earlier move made it.
func MarkMoved(dir, to string) (undo func() error, err error) { return datafile.MarkMoved(dir, to) }

// export is a data folder as a [transfer.Source].
type export struct {
	conn  *sqlitedb.Conn
	store transfer.Store
}

func (x *export) Store() transfer.Store { return x.store }

func (x *export) Queues(yield func(transfer.Queue) error) error {
	return x.conn.Query(exportQueuesSQL, func(r sqlitedb.Row) (err error) {
		q := transfer.Queue{Number: r.Int(0), PurgedMS: r.Int(9), Epoch: r.Int(13), Messages: r.Int(15) - r.Int(16), Expired: r.Int(16)}
		if q.Queue, err = readQueue(r); err != nil {
			return err
		}
		if q.Ledger, err = codec.DecodeLedger(r.Blob(14)); err != nil {
			return err
		}
		return yield(q)
	})
}

// undelayed returns the second parameter of exportState.
func (x *export) undelayed(q transfer.Queue) any {
	if q.Kind != engine.FIFO {
		return nil
	}
	return x.store.LastCommitMS - spanMS(q.Delay)
}

func (x *export) Messages(q transfer.Queue, yield func(transfer.Message) error) error {
	return x.conn.Query(exportMessagesSQL, func(r sqlitedb.Row) error {
		stored := storedMessage{sent: r.Int(1)}
		stored.takeOrigin(r)
		m := transfer.Message{
			Sequence: r.Int(0), ArrivedMS: r.Int(1), SentMS: stored.sent, Meta: r.Blob(2), Body: r.Blob(3),
			State: engine.State(r.Int(11)), UntilMS: r.Int(12), Stamp: r.Int(13),
			Receives: r.Int(14), FirstReceiveMS: r.Int(15), LastReceiveMS: r.Int(16), Repeatable: r[17] != nil,
		}
		if m.State == engine.StateDelayed && q.Kind == engine.FIFO {
			m.UntilMS = m.ArrivedMS + spanMS(q.Delay)
		}
		if o := stored.origin; o.source.Name != "" {
			m.Origin = &transfer.Origin{Source: o.source, Receives: o.receives, FirstReceiveMS: o.first}
		}
		return yield(m)
	}, q.Number, x.undelayed(q))
}

func (x *export) Chunks(body engine.BodyID, yield func(index int, data []byte) error) error {
	return x.conn.Query(exportPiecesSQL, func(r sqlitedb.Row) error { return yield(int(r.Int(0)), r.Blob(1)) }, body[:])
}

func (x *export) Groups(q transfer.Queue, yield func(transfer.Group) error) error {
	each := func(r sqlitedb.Row) error {
		return yield(transfer.Group{Name: r.Text(0), Members: r.Int(1), Head: r.Int(2), Hidden: r.Int(3), Position: r.Int(4)})
	}
	if q.Kind == engine.FIFO {
		return x.conn.Query(exportLineSQL, each, q.Number, x.undelayed(q))
	}
	return x.conn.Query(exportFairSQL, each, q.Number)
}

func (x *export) Minutes(q transfer.Queue, yield func(codec.Minute) error) error {
	return x.conn.Query(minutesSQL, func(r sqlitedb.Row) error {
		m, err := codec.DecodeMinute(r.Blob(0))
		if err != nil {
			return err
		}
		return yield(m)
	}, q.Number, x.store.LastCommitMS/codec.MinuteMS-engine.KeptMinutes)
}

func (x *export) Sends(yield func(transfer.Send) error) error {
	return x.conn.Query(exportSendsSQL, func(r sqlitedb.Row) error {
		s := transfer.Send{Epoch: r.Int(0), AtMS: min(r.Int(1), x.store.LastCommitMS), UntilMS: r.Int(1) + forgetWindow, Group: r.Text(2), Dedup: r.Text(3), Sequence: r.Int(4)}
		copy(s.ID[:], r.Blob(5))
		return yield(s)
	}, x.store.LastCommitMS-forgetWindow)
}

func (x *export) Attempts(yield func(transfer.Attempt) error) error {
	stamp := x.conn.Prepare("export.stamp", exportStampSQL)
	return x.conn.Query(exportAttemptsSQL, func(r sqlitedb.Row) error {
		a := transfer.Attempt{Epoch: r.Int(0), AtMS: r.Int(1), ID: r.Text(2)}
		for b := r.Blob(4); len(b) >= 8; b = b[8:] {
			d := transfer.Delivery{Sequence: int64(binary.BigEndian.Uint64(b))}
			untouched := false
			err := stamp.Run(func(r sqlitedb.Row) error {
				d.Stamp = r.Int(0)
				untouched = true
				return nil
			}, d.Sequence, r.Int(3))
			if err != nil || !untouched {
				return err
			}
			a.Deliveries = append(a.Deliveries, d)
		}
		return yield(a)
	}, x.store.LastCommitMS-forgetWindow)
}

func (x *export) Tasks(q transfer.Queue, yield func(transfer.Task) error) error {
	return x.conn.Query(exportTasksSQL, func(r sqlitedb.Row) error {
		m, err := readMove(r)
		if err != nil {
			return err
		}
		m.Source = q.Name
		return yield(transfer.Task{MoveTask: m.MoveTask, LastSequence: m.boundary, Pace: codec.Pace{From: r.Int(13), Due: r.Int(14)}})
	}, q.Number)
}

func (x *export) Records(yield func(engine.Record) error) error {
	return x.conn.Query(exportRecordsSQL, func(r sqlitedb.Row) error {
		return yield(engine.Record{Kind: r.Text(0), Key: r.Text(1), Version: r.Int(2), Value: append([]byte{}, r.Blob(3)...)})
	})
}

func (x *export) DeletedNames(yield func(transfer.DeletedName) error) error {
	return x.conn.Query(exportNamesSQL, func(r sqlitedb.Row) error {
		name := engine.QueueName{Namespace: engine.Namespace{Account: r.Text(0), Region: r.Text(1)}, Name: r.Text(2)}
		return yield(transfer.DeletedName{QueueName: name, AtMS: r.Int(3)})
	})
}
