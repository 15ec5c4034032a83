package postgres

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

const (
	newestStatesSQL = `select q.number, s.data from unnest($1::bigint[]) q(number)
		cross join lateral (select data from state where queue = q.number order by version desc limit 1) s`
	// A NULL parameter skips its part of the query.
	figuresSQL = `select coalesce(least(
			(select arrived from message where q.first is not null and epoch = q.epoch and id >= q.first order by id limit 1),
			(select sent from message where q.aged is not null and epoch = q.epoch and sent >= q.aged order by sent, id limit 1)), 0),
		array(select figures from minute where q.minute is not null and queue = q.number and minute >= q.minute order by minute)
		from unnest($1::bigint[], $2::bigint[], $3::bigint[], $4::bigint[], $5::bigint[])
			with ordinality q(number, epoch, first, aged, minute, n) order by n`
)

const (
	// statsPage is how many queues one transaction reads.
	statsPage = 500
	// lateMinutes allows for a commit that becomes visible long after it read the
	// time.
	lateMinutes = 2
)

// Stats returns the figures of queues. It reads their stored state and takes no lock.
func (s *Store) Stats(ctx context.Context, p engine.StatsParams) (res engine.StatsResult, err error) {
	if err := s.enter(ctx); err != nil {
		return res, err
	}
	defer s.calls.Done()
	r := statsRead{store: s, StatsParams: p, now: s.now()}
	r.firstMinute = r.now/codec.MinuteMS - engine.KeptMinutes
	if p.Queue == (engine.QueueID{}) {
		res, err = r.all(ctx)
	} else {
		res, err = r.one(ctx)
	}
	if err != nil {
		return engine.StatsResult{}, err
	}
	// No time in the result is later than Now.
	res.Now = timeOrZero(max(r.now, s.now()))
	return res, nil
}

// statsRead is one call of Stats.
type statsRead struct {
	engine.StatsParams
	store            *Store
	now, firstMinute int64
}

// queueFigures is what was read of one queue.
type queueFigures struct {
	engine.QueueStats
	number int64
	state  rules.State
}

func (r *statsRead) one(ctx context.Context) (res engine.StatsResult, err error) {
	e, err := r.store.registry.byID(ctx, r.Queue)
	if err != nil {
		return res, err
	}
	page, err := r.page(ctx, []int64{e.number})
	if err != nil {
		return res, err
	}
	if len(page) == 0 || page[0].Queue.ID != r.Queue {
		return res, errQueueNotFound()
	}
	if page[0].Damaged {
		return res, classify(rules.ErrState)
	}
	return engine.StatsResult{Queues: []engine.QueueStats{page[0].QueueStats}}, nil
}

func (r *statsRead) all(ctx context.Context) (res engine.StatsResult, err error) {
	n := r.store.node
	var cs *census
	select {
	case cs = <-n.census:
		defer func() { n.census <- cs }()
	case <-ctx.Done():
		return res, ctx.Err()
	}
	latest, err := cs.scan(ctx, r.store)
	if err != nil {
		return res, err
	}
	latest.at = r.now
	since := decodeRevision(r.Since)
	res.Revision = latest.encode()
	if res.Partial = since.node == latest.node && since.scan >= cs.complete && since.scan <= latest.scan; !res.Partial {
		since = revision{}
	}
	r.firstMinute = max(r.firstMinute, since.at/codec.MinuteMS-lateMinutes)
	for numbers := range slices.Chunk(cs.changedAfter(since.scan), statsPage) {
		page, err := r.page(ctx, numbers)
		if err != nil {
			return res, err
		}
		for _, q := range page {
			cs.name(q.number, q.Queue.ID)
			res.Queues = append(res.Queues, q.QueueStats)
		}
	}
	if res.Partial {
		res.Deleted = cs.deletedAfter(since.scan)
	}
	return res, nil
}

// page reads queues from one snapshot. It leaves out those that are gone.
func (r *statsRead) page(ctx context.Context, numbers []int64) (page []*queueFigures, err error) {
	err = r.store.with(ctx, func(ctx context.Context, c *conn) error {
		page = nil
		var b pgx.Batch
		b.Queue("begin isolation level repeatable read read only")
		askStates(&b, numbers, func(number int64, st rules.State, damaged bool) {
			page = append(page, &queueFigures{QueueStats: engine.QueueStats{Damaged: damaged}, number: number, state: st})
		})
		if err := c.SendBatch(ctx, &b).Close(); err != nil {
			return err
		}
		if err := r.complete(ctx, c, page); err != nil {
			return err
		}
		for _, q := range page {
			e := r.store.registry.known(q.number)
			if e == nil || e.revision < q.state.Settings {
				if e, err = r.store.registry.load(ctx, c, q.number); err != nil {
					return err
				}
			}
			if e != nil {
				q.Queue = e.Queue
			}
		}
		return nil
	})
	return slices.DeleteFunc(page, func(q *queueFigures) bool { return q.Queue == nil }), err
}

// askStates adds a read of the newest state of queues to a batch. A state that cannot be
// decoded comes as a zero one that is damaged, so that it does not hide the others.
func askStates(b *pgx.Batch, numbers []int64, take func(number int64, st rules.State, damaged bool)) {
	b.Queue(newestStatesSQL, numbers).Query(func(rows pgx.Rows) error {
		var number int64
		var data []byte
		_, err := pgx.ForEachRow(rows, []any{&number, &data}, func() error {
			st, err := rules.DecodeState(data)
			if err != nil {
				st = rules.State{}
			}
			take(number, st, err != nil)
			return nil
		})
		return err
	})
}

// complete reads what the states lack, and ends the transaction.
func (r *statsRead) complete(ctx context.Context, c *conn, page []*queueFigures) error {
	var numbers, epochs []int64
	var first, aged, minutes []*int64
	when := func(wanted bool, n int64) *int64 {
		if wanted {
			return &n
		}
		return nil
	}
	for _, q := range page {
		all := q.state.Lists[rules.AllList]
		old := q.state.Lists[rules.AgedList]
		numbers = append(numbers, q.number)
		epochs = append(epochs, q.state.Epoch)
		first = append(first, when(all.Size > 0, all.Floor))
		aged = append(aged, when(old.Size > 0, old.Floor))
		minutes = append(minutes, when(r.Minutes && q.state.Ledger.Open.Number > r.firstMinute, r.firstMinute))
	}
	var b pgx.Batch
	b.Queue(figuresSQL, numbers, epochs, first, aged, minutes).Query(func(rows pgx.Rows) error {
		var oldest int64
		var closed [][]byte
		_, err := pgx.ForEachRow(rows, []any{&oldest, &closed}, func() error {
			q := page[0]
			page = page[1:]
			r.fill(q, oldest, closed)
			return nil
		})
		return err
	})
	b.Queue("commit")
	return c.SendBatch(ctx, &b).Close()
}

func (r *statsRead) fill(q *queueFigures, oldest int64, closed [][]byte) {
	l := &q.state.Ledger
	q.Counts = q.state.Counts()
	q.Bytes = q.state.Bytes
	q.Totals = l.Totals
	q.Counts.Oldest = timeOrZero(oldest)
	q.LastSend = timeOrZero(l.LastSendMS)
	q.LastReceive = timeOrZero(l.LastReceiveMS)
	r.now = max(r.now, q.state.Latest)
	for _, figures := range closed {
		m, err := codec.DecodeMinute(figures)
		if err != nil {
			continue // a hole in the history must not hide the figures; "queues check" reports it
		}
		q.Minutes = append(q.Minutes, m.Minute())
	}
	if r.Minutes && l.Open.Number >= r.firstMinute {
		q.Minutes = append(q.Minutes, l.Open.Minute())
	}
}

// timeOrZero returns the time of Unix milliseconds, where zero means never.
func timeOrZero(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}
