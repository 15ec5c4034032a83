package sqlite

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	viewQueueSQL = `SELECT ` + queueColumns + `, epoch, cut, delayed, in_flight, (SELECT cut FROM queue_state WHERE number = 0)
		FROM queues JOIN queue_state USING (number) WHERE id = ?`

	// These find ids between two others and read indexes only.
	allIDsSQL = `SELECT id FROM messages INDEXED BY messages_fresh WHERE queue = ?1 AND fresh = 1 AND id > ?2 AND id < ?3
		UNION ALL SELECT id FROM messages INDEXED BY messages_held WHERE queue = ?1 AND fresh = 0 AND id > ?2 AND id < ?3`
	hiddenIDsSQL  = `SELECT id FROM deliveries INDEXED BY deliveries_due WHERE queue = ?1 AND due IS NOT NULL AND id > ?2 AND id < ?3`
	memberIDsSQL  = `SELECT id FROM messages INDEXED BY messages_group WHERE grp = ?1 AND id > ?2 AND id < ?3` + rising
	retriedIDsSQL = `SELECT id FROM deliveries INDEXED BY deliveries_tries
		WHERE queue = ?1 AND state = 3 AND due IS NULL AND receives >= 2 AND id > ?2 AND id < ?3 LIMIT ?4`
	rising  = ` ORDER BY id LIMIT ?4`
	falling = ` ORDER BY id DESC LIMIT ?4`

	// ?1 is a list of ids, ?3 the time, ?4 the delay of a FIFO queue. The states are those
	// of engine.State. The first 11 columns are those of readOriginBodySQL.
	viewUntilSQL    = `iif(d.id IS NULL, m.arrived + ?4, d.due)`
	viewStateSQL    = `iif(` + viewUntilSQL + ` > ?3, iif(d.state = 2, 2, 3), 1)`
	viewMessagesSQL = `SELECT m.id, m.arrived, iif(?7 >= 0, m.meta, NULL), iif(?7 > 0, substr(CAST(m.body AS BLOB), 1, ?7), NULL)` + originColumns + `,
			` + viewStateSQL + `, ` + viewUntilSQL + `, d.receives, d.first_receive, d.received, octet_length(m.body), coalesce(m.grp, d.grp)
		FROM json_each(?1) AS j CROSS JOIN messages AS m ON m.id = j.value
			LEFT JOIN deliveries AS d ON d.id = m.id LEFT JOIN moved AS b ON b.id = m.id
		WHERE m.queue = ?2 AND coalesce(b.sent, m.arrived) > ?5 AND ?6 IN (0, ` + viewStateSQL + `)`

	groupFlightsSQL = `SELECT in_flight FROM fair_groups WHERE number = ?`
)

const (
	// maxViews is how many of the readers may look at messages. Receives keep the others.
	maxViews = readerCount / 2
	// viewRows is how many messages one search of a view looks at.
	viewRows = 2000
	// maxSortedIDs is how many hidden messages a view may sort by id.
	maxSortedIDs = 150_000
	// noContent asks for neither body nor attributes.
	noContent = -1
)

// viewStatements are the statements of views.
type viewStatements struct {
	begin, end, queue, messages, groupFlights *sqlitedb.Stmt
	all, allBack, hidden, hiddenBack          *sqlitedb.Stmt
	members, retried, received                *sqlitedb.Stmt
}

func (v *viewStatements) prepare(c *sqlitedb.Conn) {
	prepareAll(c, []preparation{
		{to: &v.begin, name: "view.begin", text: "BEGIN"},
		{to: &v.end, name: "view.end", text: "ROLLBACK"},
		{to: &v.queue, name: "view.queue", text: viewQueueSQL},
		{to: &v.messages, name: "view.messages", text: viewMessagesSQL},
		{to: &v.groupFlights, name: "view.group_flights", text: groupFlightsSQL},
		{to: &v.all, name: "view.all", text: allIDsSQL + rising},
		{to: &v.allBack, name: "view.all_back", text: allIDsSQL + falling},
		{to: &v.hidden, name: "view.hidden", text: hiddenIDsSQL + rising},
		{to: &v.hiddenBack, name: "view.hidden_back", text: hiddenIDsSQL + falling},
		{to: &v.members, name: "view.members", text: memberIDsSQL},
		{to: &v.received, name: "view.received", text: receivedSQL},
		{to: &v.retried, name: "view.retried", text: retriedIDsSQL},
	})
}

// view is one queue in one short read transaction. It takes nothing from the writer's
// memory, and works out from the clock what the writer has not yet promoted or expired.
type view struct {
	*viewStatements
	store                    *Store
	snapshot                 *engine.Queue
	number, epoch, watermark int64
	delayed, inFlight        int64
	// expiredUntil is the last send time whose retention is over.
	now, expiredUntil int64
}

// look runs read on one of the readers that may look at messages.
func (s *Store) look(ctx context.Context, read func(*reader) error) error {
	if err := s.enter(ctx); err != nil {
		return err
	}
	defer s.calls.Done()
	select {
	case s.readers.views <- struct{}{}:
		defer func() { <-s.readers.views }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := s.readers.with(read); err != nil {
		return unavailable(err)
	}
	return nil
}

// view runs look on a reader.
func (s *Store) view(ctx context.Context, queue engine.QueueID, look func(*view) error) error {
	v := &view{store: s}
	err := s.look(ctx, func(r *reader) (err error) {
		v.viewStatements = &r.view
		if err := v.begin.Run(nil); err != nil {
			return err
		}
		defer func() {
			if r.conn.InTransaction() {
				err = errors.Join(err, v.end.Run(nil))
			}
		}()
		if err := v.queue.Run(v.takeQueue, queue[:]); err != nil || v.snapshot == nil {
			return err
		}
		return look(v)
	})
	if err == nil && v.snapshot == nil {
		return errQueueNotFound()
	}
	return err
}

func (v *view) takeQueue(r sqlitedb.Row) (err error) {
	if v.snapshot, err = readQueue(r); err != nil {
		return err
	}
	clock := v.store.o.Clock
	v.number = r.Int(0)
	v.epoch = r.Int(13)
	v.watermark = r.Int(14)
	v.delayed = r.Int(15)
	v.inFlight = r.Int(16)
	v.now = max(r.Int(17), toMS(clock.Now()))
	v.expiredUntil = -1
	// graceUntil does not change after Open.
	if v.now >= v.store.writer.graceUntil && clock.Trusted() {
		v.expiredUntil = v.now - spanMS(v.snapshot.Retention)
	}
	return nil
}

// ids returns up to limit ids of a queue or group that lie between two others.
func (v *view) ids(s *sqlitedb.Stmt, of, above, below int64, limit int) ([]int64, error) {
	var ids []int64
	err := s.Run(func(r sqlitedb.Row) error {
		ids = append(ids, r.Int(0))
		return nil
	}, of, max(above, v.watermark), below, int64(limit))
	return ids, err
}

// viewed is a message with the number of its group, zero for none.
type viewed struct {
	engine.Peeked
	group int64
	// large is the size of its large body, which takes no memory.
	large int
}

// errEnough stops a statement early.
var errEnough = errors.New("enough rows")

// each calls yield, until it returns false, for those of the ids that are live messages
// of the queue in a state. Yield must not use the view.
func (v *view) each(ids []int64, state engine.State, bodyBytes int, yield func(viewed) bool) error {
	list := []byte("[0")
	for _, id := range ids {
		if id > v.watermark {
			list = strconv.AppendInt(append(list, ','), id, 10)
		}
	}
	delay := int64(0)
	if v.snapshot.Kind == engine.FIFO {
		delay = spanMS(v.snapshot.Delay)
	}
	err := v.messages.Run(func(r sqlitedb.Row) error {
		if !yield(v.message(r)) {
			return errEnough
		}
		return nil
	}, string(append(list, ']')), v.epoch, v.now, delay, v.expiredUntil, int64(state), int64(bodyBytes))
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// live returns those of the ids that are live messages, without their content.
func (v *view) live(ids ...int64) ([]viewed, error) {
	found := slices.Grow([]viewed(nil), len(ids))
	err := v.each(ids, engine.AnyState, noContent, func(m viewed) bool {
		found = append(found, m)
		return true
	})
	return found, err
}

// message reads a row of viewMessagesSQL. A message with damaged attributes is shown
// without them, so that an operator can find and remove it.
func (v *view) message(r sqlitedb.Row) viewed {
	stored := storedMessage{sent: r.Int(1)}
	if r[2] != nil {
		var err error
		if stored.message, err = codec.DecodeMessage(r.Blob(2)); err != nil {
			v.store.noteDamage(err)
		}
	}
	stored.takeOrigin(r)
	large := stored.message.BodySize()
	m := engine.Peeked{
		Message: stored.message, Sequence: uint64(r.Int(0)), State: engine.State(r.Int(11)),
		BodyBytes: int(r.Int(16)) + large, Bytes: int(r.Int(16)) + stored.message.Size(),
		Sent: fromMS(stored.sent), Arrived: fromMS(r.Int(1)), Source: stored.origin.source,
		Receives: int(stored.origin.receives + r.Int(13)), ReceivesHere: int(r.Int(13)),
	}
	m.Body = string(r.Blob(3))
	if m.State != engine.StateVisible {
		m.Until = fromMS(r.Int(12))
	}
	if m.ReceivesHere > 0 {
		m.FirstReceived = fromMS(r.Int(14))
		m.LastReceived = fromMS(r.Int(15))
	}
	if stored.origin.first > 0 {
		m.FirstReceived = fromMS(stored.origin.first)
	}
	return viewed{Peeked: m, group: r.Int(17), large: large}
}
