package postgres

import (
	"context"
	"log/slog"
	"slices"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

const (
	viewStateSQL = `select data from state where queue = $1 order by version desc limit 1`

	// These find ids. $1 is the epoch, and $2 bounds how many rows they look at.
	viewOldestSQL  = `select array(select id from message where epoch = $1 and id >= $3 and id <= $4 order by id limit $2)`
	viewNewestSQL  = `select array(select id from message where epoch = $1 and id >= $3 and id <= $4 order by id desc limit $2)`
	viewHiddenSQL  = `select array(select id from delivery where epoch = $1 and due >= $3 order by due, id limit $2)`
	viewMembersSQL = `select array(select id from message where epoch = $1 and (grp, id) >= ($3, $4) and grp <= $3 order by grp, id limit $2)`
	viewRetriedSQL = `select array(select id from (
		select id, receives from delivery where epoch = $1 and id >= $3 order by id limit $2) d where receives >= 2)`

	viewMessagesSQL = `select u.id, m.arrived, coalesce(m.sent, m.arrived), m.size, m.origin,
			coalesce(m.grp, d.grp, '00000000000000000000000000000000'), coalesce(d.place, 0), coalesce(d.due, 0),
			coalesce(d.receives, 0), coalesce(d.first, 0), coalesce(d.received, 0)
		from unnest($2::bigint[]) u (id)
		cross join lateral (select arrived, sent, origin, grp, octet_length(meta) + octet_length(body) as size
			from message where epoch = $1 and id = u.id limit 1) m
		left join lateral (select * from delivery where epoch = $1 and id = u.id limit 1) d on true`
	viewContentSQL = `select m.* from unnest($2::bigint[]) u (id)
		cross join lateral (select meta, substr(body, 1, $3), octet_length(body) from message where epoch = $1 and id = u.id limit 1) m`
	viewGroupSQL = `select head, members, hidden from grp where epoch = $1 and grp = $2 order by version desc limit 1`
)

// view is one queue in a short snapshot. It takes no lock, and derives from the
// clock what no exchange has promoted or expired yet. After an error it finds
// nothing more.
type view struct {
	ctx    context.Context
	conn   *conn
	log    *slog.Logger
	queue  *engine.Queue
	number int64
	rules.State
	// expiredUntil is the last send time whose retention is over.
	now, expiredUntil int64
	err               error
}

// inView returns what look finds in a view of a queue.
func inView[T any](ctx context.Context, s *Store, queue engine.QueueID, look func(*view) T) (T, error) {
	var found, none T
	if err := s.enter(ctx); err != nil {
		return none, err
	}
	defer s.calls.Done()
	e, err := s.registry.byID(ctx, queue)
	if err != nil {
		return none, err
	}
	err = s.with(ctx, func(ctx context.Context, c *conn) error {
		v, err := s.openView(ctx, c, e)
		if err != nil {
			return err
		}
		found = look(v)
		return v.err
	})
	if err != nil {
		return none, err
	}
	return found, nil
}

// openView begins a transaction, which [Store.with] ends.
func (s *Store) openView(ctx context.Context, c *conn, e *entry) (*view, error) {
	if _, err := c.Exec(ctx, "begin isolation level repeatable read read only"); err != nil {
		return nil, err
	}
	v := &view{ctx: ctx, conn: c, log: s.log, number: e.number, expiredUntil: -1}
	var data []byte
	v.each(viewStateSQL, []any{e.number}, []any{&data}, func() (err error) {
		v.State, err = rules.DecodeState(data)
		return err
	})
	if v.err == nil && (data == nil || v.Settings != e.revision) {
		e, v.err = s.registry.load(ctx, c, e.number)
	}
	switch {
	case v.err != nil:
		return nil, v.err
	case e == nil || data == nil:
		return nil, errQueueNotFound()
	}
	v.queue = e.Queue
	v.now = max(s.now(), v.Latest)
	if s.mayExpire() {
		v.expiredUntil = v.now - rules.Millis(e.Retention)
	}
	return v, nil
}

func (v *view) fifo() bool { return v.queue.Kind == engine.FIFO }

// each scans each row of a query and calls yield.
func (v *view) each(query string, args, scans []any, yield func() error) {
	if v.err == nil {
		rows, _ := v.conn.Query(v.ctx, query, args...) // the rows have the error
		_, v.err = pgx.ForEachRow(rows, scans, yield)
	}
}

// ids runs a query for up to limit ids of a list. It stops at the size of the list, since
// only deleted rows lie beyond.
func (v *view) ids(query string, list rules.Extent, limit int, args ...any) (ids []int64) {
	if v.err == nil && list.Size > 0 {
		v.err = v.conn.QueryRow(v.ctx, query, append([]any{v.Epoch, min(int64(limit), list.Size)}, args...)...).Scan(&ids)
	}
	return ids
}

// group returns the row of a group, zero for none.
func (v *view) group(key rules.Key) (g rules.Group) {
	v.each(viewGroupSQL, []any{v.Epoch, [16]byte(key)}, []any{&g.Members.Floor, &g.Members.Size, &g.Hidden}, func() error { return nil })
	return g
}

// viewed is a message without its content.
type viewed struct {
	engine.Peeked
	group rules.Key
	// size is no less than the message's [engine.Message.Size] without a large body.
	size int64
}

// live returns those of the ids that are messages of the queue, in the same order.
func (v *view) live(ids ...int64) []viewed {
	if len(ids) == 0 {
		return nil
	}
	found := slices.Grow([]viewed(nil), len(ids))
	var m rules.Message
	var origin []byte
	var place int64
	scans := []any{&m.ID, &m.Arrived, &m.Sent, &m.Size, &origin, (*[16]byte)(&m.Group), &place, &m.Due, &m.Receives, &m.First, &m.Received}
	v.each(viewMessagesSQL, []any{v.Epoch, ids}, scans, func() (err error) {
		m.SetStoredPlace(place)
		m.Origin, err = rules.DecodeOrigin(origin)
		v.noteDamage(m.ID, err)
		if m.Sent > v.expiredUntil && (m.ID > v.ExpiredUpToID || m.Sent > v.ExpiredUpToMS) {
			found = append(found, viewed{Peeked: v.peeked(m), group: m.Group, size: m.Size})
		}
		return nil
	})
	return found
}

// peeked returns a message in the state that it has now.
func (v *view) peeked(m rules.Message) engine.Peeked {
	p := engine.Peeked{
		Sequence: uint64(m.ID), State: engine.StateVisible, Sent: timeOrZero(m.Sent), Arrived: timeOrZero(m.Arrived),
		Receives: int(m.Receives), ReceivesHere: int(m.Receives),
	}
	if v.fifo() && m.Receives == 0 && m.Origin == nil && m.Place != rules.InFlight {
		m.Due = m.Arrived + rules.Millis(v.queue.Delay)
	}
	switch {
	case m.Due <= v.now:
	case m.Place == rules.InFlight:
		p.State = engine.StateInFlight
		p.Until = timeOrZero(m.Due)
	default:
		p.State = engine.StateDelayed
		p.Until = timeOrZero(m.Due)
	}
	if m.Receives > 0 {
		p.FirstReceived = timeOrZero(m.First)
		p.LastReceived = timeOrZero(m.Received)
	}
	if o := m.Origin; o != nil {
		p.Source = o.Source
		p.Receives += int(o.Receives)
		if o.FirstReceiveMS > 0 {
			p.FirstReceived = timeOrZero(o.FirstReceiveMS)
		}
	}
	return p
}

// fill reads the content of messages, with up to bodyBytes of each body.
func (v *view) fill(messages []engine.Peeked, bodyBytes int) {
	if len(messages) == 0 {
		return
	}
	ids := make([]int64, len(messages))
	for i := range messages {
		ids[i] = int64(messages[i].Sequence)
	}
	var meta, body []byte
	var i, whole int
	v.each(viewContentSQL, []any{v.Epoch, ids, min(max(bodyBytes, 0), engine.WholeBody)}, []any{&meta, &body, &whole}, func() (err error) {
		m := &messages[i]
		m.Message, err = codec.DecodeMessage(meta)
		v.noteDamage(ids[i], err)
		if v.fifo() && m.Source.Name != "" {
			m.Dedup = m.ID.String()
		}
		m.BodyBytes = whole + m.BodySize()
		m.Bytes = whole + m.Size()
		m.Body = string(body)
		i++
		return nil
	})
}

// noteDamage logs a part of a message that cannot be read. The message is shown without
// that part, so that an operator can find and remove it.
func (v *view) noteDamage(id int64, err error) {
	if err != nil {
		v.log.Error("a stored message is damaged", slog.String("queue", v.queue.Name.Name), slog.Int64("sequence", id), slog.Any("error", err))
	}
}
