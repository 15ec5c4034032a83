package legacy

import (
	"fmt"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/transfer"
)

const (
	// The last column counts the expired messages that still have rows. Each value of fresh
	// has an index of its own.
	queuesSQL = `SELECT number, id, slug, account, region, name, kind, dedup_per_group, settings, tags, created, modified,
			purged, epoch, cursor, cut, ledger, ` + countedSQL + `,
			(SELECT count(*) FROM messages AS m WHERE m.queue = s.epoch AND m.fresh = 1 AND m.id <= s.cut)
			+ (SELECT count(*) FROM messages AS m WHERE m.queue = s.epoch AND m.fresh = 0 AND m.id <= s.cut)
			+ (SELECT count(*) FROM moved AS b WHERE b.queue = s.epoch AND b.sent = 0 AND b.id > s.cut)
		FROM queues JOIN queue_state AS s USING (number) ORDER BY number`
	// Each queue has a ring of 64 slots.
	minutesSQL = `SELECT figures FROM minutes WHERE slot BETWEEN ?1 * 64 AND ?1 * 64 + 63 AND minute >= ?2`
	tasksSQL   = `SELECT id, target_account, target_region, target_name, rate, status, failure, moved, to_move, boundary, started, paced, due
		FROM moves WHERE source = ? ORDER BY number DESC`
)

// advicePurge ends a finding in the messages of one queue. A backup would lose much more.
const advicePurge = "; to keep all other messages, serve the data with the previous version, and drain and purge this queue"

// queue is the reading of one queue. Its state grows with the rows.
type queue struct {
	*pass
	settings *engine.Queue
	number   rules.Number
	state    rules.State
	// cursor and cut are those of queue_state.
	cursor, cut int64
	// counted is what its counters say, and expired how many of those are left out.
	counted, expired int64
}

// queue yields a row of queuesSQL, after all that belongs to it.
func (p *pass) queue(r sqlitedb.Row) error {
	q := &queue{pass: p}
	for _, step := range []func() error{
		func() error { return q.scan(r) }, q.messages, q.compare, q.groups, q.minutes, q.updateLedger, q.moveTasks,
	} {
		if err := step(); err != nil {
			return fmt.Errorf("queue %s: %w", r.Text(5), err)
		}
	}
	if q.state.Lists[rules.AllList].Size > 0 {
		q.state.SweepAt = q.state.Committed // that sweep finds the time of the next
	}
	return p.yield(transfer.Queue{Queue: q.settings, Number: q.number, State: q.state})
}

func (q *queue) scan(r sqlitedb.Row) (err error) {
	q.number = rules.Number(r.Int(0))
	q.settings = &engine.Queue{
		Slug: r.Text(2), Name: scanName(r[3:]), Kind: engine.Kind(r.Int(6)), DedupPerGroup: r.Int(7) != 0,
		Created: rules.Time(r.Int(10)).UTC(), Modified: rules.Time(r.Int(11)).UTC(),
	}
	if copy(q.settings.ID[:], r.Blob(1)) != len(q.settings.ID) {
		return fmt.Errorf("number %d has no id", q.number)
	}
	if err := codec.DecodeSettings(r.Text(8), r.Text(9), q.settings); err != nil {
		return err
	}
	q.state = rules.NewState(rules.Epoch(r.Int(13)), int64(q.number), q.Committed)
	q.state.Purged = rules.Time(r.Int(12))
	q.state.LastID = q.lastID
	q.state.RenewedID = q.renewedID
	q.cursor = r.Int(14)
	q.cut = r.Int(15)
	q.counted = r.Int(17)
	q.expired = r.Int(18)
	q.state.Ledger, err = codec.DecodeLedger(r.Blob(16))
	return err
}

func (q *queue) fifo() bool { return q.settings.Kind == engine.FIFO }

// compare makes sure that no message is left behind unnoticed.
func (q *queue) compare() error {
	found := q.state.Lists[rules.AllList].Size + q.expired
	if found != q.counted {
		return fmt.Errorf("counters that differ from the rows: it counts %d messages, and has %d"+advicePurge, q.counted, found)
	}
	return nil
}

func (q *queue) minutes() error {
	return q.conn.Query(minutesSQL, func(r sqlitedb.Row) error {
		m, err := codec.DecodeMinute(r.Blob(0))
		if err != nil {
			return err
		}
		return q.yield(transfer.Minute{Queue: q.number, Minute: m})
	}, int64(q.number), int64(q.Committed)/codec.MinuteMS-engine.KeptMinutes)
}

// updateLedger counts the expired messages that were left out.
func (q *queue) updateLedger() error {
	ledger := &q.state.Ledger
	change := codec.Change{NowMS: int64(q.Committed), Totals: engine.Totals{Expired: q.expired}, Counts: q.state.Counts()}
	ledger.Open.Delayed = change.Counts.Delayed
	if ledger.Open.Number == 0 {
		ledger.Open.Level = change.Counts.Level() // its messages are from before anything was counted
	}
	var ended codec.Minute
	if ledger.BeginsMinute(&change) {
		ended = ledger.BeginMinute(change.NowMS, 0)
	}
	ledger.Record(&change)
	if ended.Number == 0 {
		return nil
	}
	ledger.NoteRow(ended.Number)
	return q.yield(transfer.Minute{Queue: q.number, Minute: ended})
}

func (q *queue) moveTasks() error {
	var tasks rules.MoveTasks
	err := q.conn.Query(tasksSQL, func(r sqlitedb.Row) error {
		task := engine.MoveTask{
			Source: q.settings.Name, Rate: int(r.Int(4)), Status: engine.MoveStatus(r.Int(5)), Failure: engine.MoveFailure(r.Int(6)),
			Moved: r.Int(7), ToMove: r.Int(8), Started: rules.Time(r.Int(10)).UTC(),
		}
		if copy(task.ID[:], r.Blob(0)) != len(task.ID) {
			return fmt.Errorf("a move task has the id %x", r.Blob(0))
		}
		if r[3] != nil {
			task.Target = new(scanName(r[1:]))
		}
		tasks = append(tasks, rules.MoveTask{MoveTask: task, LastID: rules.ID(r.Int(9)), Pace: codec.Pace{From: r.Int(11), Due: r.Int(12)}})
		return nil
	}, int64(q.number))
	if err != nil || len(tasks) == 0 {
		return err
	}
	return q.yield(transfer.MoveTasks{Source: q.number, Tasks: tasks})
}
