package sqlite

import (
	"context"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	// The last three columns are the oldest send times of fresh messages, of the
	// others, and of dead letters that kept their original time.
	statsColumns = `s.number, q.id, q.account, q.region, q.name, s.fresh + s.again + s.late, s.in_flight, s.delayed, s.bytes, s.ledger,
		iif(s.bytes > 0, (SELECT arrived FROM messages AS m INDEXED BY messages_fresh
			WHERE m.queue = s.epoch AND m.fresh = 1 AND m.id > s.cut ORDER BY m.id LIMIT 1), NULL),
		iif(s.bytes > 0, (SELECT arrived FROM messages AS m INDEXED BY messages_held
			WHERE m.queue = s.epoch AND m.fresh = 0 AND m.id > s.cut ORDER BY m.id LIMIT 1), NULL),
		iif(s.moved > 0, (SELECT sent FROM moved AS b INDEXED BY moved_sent WHERE b.queue = s.epoch AND sent > 0 ORDER BY sent LIMIT 1), NULL)`
	queueStatsSQL = `SELECT ` + statsColumns + ` FROM queues AS q CROSS JOIN queue_state AS s ON s.number = q.number WHERE q.id = ?`
	// No index has the revisions: every commit would pay for it, and the rows are short.
	statsSQL = `SELECT ` + statsColumns + ` FROM queue_state AS s CROSS JOIN queues AS q ON q.number = s.number
		WHERE s.number > ? AND s.revision > ? ORDER BY s.number LIMIT ?`
	minutesSQL = `SELECT figures FROM minutes WHERE slot BETWEEN ?1 * 64 AND ?1 * 64 + 63 AND minute >= ?2`
)

// statsPage is how many queues one read returns. A long read would hold back the WAL,
// and a connection that receives need.
const statsPage = 200

// Stats returns the figures of queues. It reads their stored state beside the writer.
func (s *Store) Stats(ctx context.Context, p engine.StatsParams) (engine.StatsResult, error) {
	if err := s.enter(ctx); err != nil {
		return engine.StatsResult{}, err
	}
	defer s.calls.Done()
	// Read the revision first, so that the next result includes concurrent commits.
	since := decodeRevision(p.Since)
	latest, deleted, known := s.revisions.since(since)
	now := max(latest.at, toMS(s.o.Clock.Now()))
	c := statsRead{store: s, StatsParams: p, firstMinute: now/codec.MinuteMS - engine.KeptMinutes}
	res := engine.StatsResult{Revision: latest.encode()}
	var err error
	switch {
	case p.Queue != engine.QueueID{}:
		err = c.one()
	case !known:
		err = c.changedAfter(ctx, -1)
	default:
		res.Partial = true
		res.Deleted = deleted
		c.firstMinute = max(c.firstMinute, since.minute())
		if since != latest {
			err = c.changedAfter(ctx, since.number)
		}
	}
	if err != nil {
		return engine.StatsResult{}, err
	}
	// No time in the result is later than Now.
	res.Queues = c.queues
	res.Now = fromMS(max(now, toMS(s.o.Clock.Now())))
	return res, nil
}

// statsRead is one call of Stats.
type statsRead struct {
	engine.StatsParams
	store       *Store
	firstMinute int64
	queues      []engine.QueueStats
}

func (c *statsRead) one() error {
	err := c.store.readers.with(func(r *reader) error {
		return r.queueStats.Run(func(row sqlitedb.Row) error { return c.take(r, row) }, c.Queue[:])
	})
	switch {
	case err != nil:
		return unavailable(err)
	case len(c.queues) == 0:
		return errQueueNotFound()
	}
	return nil
}

// changedAfter reads the queues that commits after a revision have written, page by page.
func (c *statsRead) changedAfter(ctx context.Context, revision int64) error {
	for last, rows := int64(0), statsPage; rows == statsPage; {
		if err := ctx.Err(); err != nil {
			return err
		}
		rows = 0
		err := c.store.readers.with(func(r *reader) error {
			return r.stats.Run(func(row sqlitedb.Row) error {
				last = row.Int(0)
				rows++
				return c.take(r, row)
			}, last, revision, int64(statsPage))
		})
		if err != nil {
			return unavailable(err)
		}
	}
	return nil
}

// take adds the queue of a row. One that the registry does not have is being
// created or deleted, and a later revision reports it.
func (c *statsRead) take(r *reader, row sqlitedb.Row) error {
	q := c.store.registry.find(engine.QueueName{Namespace: engine.Namespace{Account: row.Text(2), Region: row.Text(3)}, Name: row.Text(4)})
	if q == nil || !slices.Equal(q.ID[:], row.Blob(1)) {
		return nil
	}
	l, err := codec.DecodeLedger(row.Blob(9))
	if err != nil {
		return err
	}
	oldest := int64(0)
	for i := 10; i < len(row); i++ {
		if sent := row.Int(i); sent > 0 && (oldest == 0 || sent < oldest) {
			oldest = sent
		}
	}
	stats := engine.QueueStats{
		Queue: q, Counts: engine.Counts{Visible: row.Int(5), InFlight: row.Int(6), Delayed: row.Int(7), Oldest: timeOrZero(oldest)},
		Bytes: row.Int(8), Totals: l.Totals, LastSend: timeOrZero(l.LastSendMS), LastReceive: timeOrZero(l.LastReceiveMS),
	}
	if c.Minutes {
		stats.Minutes, err = c.minutes(r, row.Int(0), &l)
	}
	c.queues = append(c.queues, stats)
	return err
}

// minutes reads the minutes of a queue. The statement that found its ledger is still
// running, so both see the same commit.
func (c *statsRead) minutes(r *reader, queue int64, l *codec.Ledger) (minutes []engine.Minute, err error) {
	if l.Closed >= c.firstMinute {
		err = r.minutes.Run(func(row sqlitedb.Row) error {
			m, err := codec.DecodeMinute(row.Blob(0))
			minutes = append(minutes, m.Minute())
			return err
		}, queue, c.firstMinute)
		slices.SortFunc(minutes, func(a, b engine.Minute) int { return a.Start.Compare(b.Start) })
	}
	if l.Open.Number >= c.firstMinute {
		minutes = append(minutes, l.Open.Minute())
	}
	return minutes, err
}

// timeOrZero is fromMS where zero means never.
func timeOrZero(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return fromMS(ms)
}
