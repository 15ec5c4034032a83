package legacy

import (
	"fmt"

	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/transfer"
)

// These take the arguments of [queue.bounds].
const (
	// hiddenSQL is 1 for delayed, 2 for in flight and 0 for visible, as in [rules.Place]. A FIFO
	// queue's cursor may lag behind a delay that has grown, so the time of arrival counts too.
	hiddenSQL = `CASE WHEN d.state IN (1, 2) THEN d.state WHEN d.id IS NULL AND (m.id > ?3 OR m.arrived > ?4) THEN 1 ELSE 0 END`
	// Each value of fresh has an index of its own, and SQLite merges the two without a sort.
	someMessagesSQL = `SELECT m.id, m.arrived, m.meta, m.body, ` + hiddenSQL + `,
			d.due, d.stamp, d.receives, d.first_receive, d.received, d.attempt, b.sent, b.prior, b.first, b.account, b.region, b.name
		FROM messages AS m LEFT JOIN deliveries AS d ON d.id = m.id LEFT JOIN moved AS b ON b.id = m.id
		WHERE m.queue = ?1 AND m.id > ?2 AND b.sent IS NOT 0 AND m.fresh = `
	messagesSQL = someMessagesSQL + `1 UNION ALL ` + someMessagesSQL + `0 ORDER BY 1`
)

const chunksSQL = `SELECT number, data FROM pieces WHERE body = ? AND number BETWEEN 0 AND ? - 1 ORDER BY number`

// bounds returns the epoch, the last id that has expired, and the last id and time of arrival
// whose delay is over. The last two are NULL on a standard queue.
func (q *queue) bounds() []any {
	if !q.fifo() {
		return []any{int64(q.state.Epoch), q.cut, nil, nil}
	}
	return []any{int64(q.state.Epoch), q.cut, q.cursor, int64(q.Committed.Back(q.settings.Delay))}
}

func (q *queue) messages() error { return q.conn.Query(messagesSQL, q.message, q.bounds()...) }

func (q *queue) message(r sqlitedb.Row) error {
	content, err := codec.DecodeMessage(r.Blob(2))
	if err != nil {
		return fmt.Errorf("message %d: %w"+advicePurge, r.Int(0), err)
	}
	kind := q.settings.Kind
	m := &rules.Message{
		ID: rules.ID(r.Int(0)), Arrived: rules.Time(r.Int(1)), Sent: rules.Time(r.Int(1)), Meta: r.Blob(2), Body: r.Text(3),
		Group: rules.GroupKey(kind, content.Group), DataKey: content.Key, Large: content.Large,
	}
	m.Size = int64(len(m.Meta) + len(m.Body))
	m.Delivery = q.delivery(m, r[4:])
	if r[11] != nil {
		m.Sent = rules.Time(r.Int(11))
	}
	if r[16] != nil {
		m.Origin = &rules.Origin{Source: scanName(r[14:]), Receives: r.Int(12), FirstReceived: rules.Time(r.Int(13))}
	}
	q.state.Tally(m, kind)
	if err := q.tallyGroup(m); err != nil {
		return err
	}
	if err := q.chunks(m); err != nil {
		return err
	}
	return q.yield(transfer.Message{Epoch: q.state.Epoch, Kind: kind, Message: m})
}

// delivery reads hiddenSQL and the columns of deliveries. A parked message becomes visible:
// the next receive that cannot read it parks it again.
func (q *queue) delivery(m *rules.Message, r sqlitedb.Row) rules.Delivery {
	d := rules.Delivery{
		Place: rules.Place(r.Int(0)), Due: rules.Time(r.Int(1)), Stamp: r.Int(2), Receives: r.Int(3),
		FirstReceived: rules.Time(r.Int(4)), LastReceived: rules.Time(r.Int(5)), PreviousReceived: rules.Time(r.Int(5)),
	}
	hadRow := r[2] != nil
	d.Touched = hadRow && r[6] == nil // no attempt can repeat its last receive
	switch {
	case d.Place == rules.Delayed && q.fifo():
		d.Due = m.Arrived.Add(q.settings.Delay)
	case d.Place.Hidden():
	case hadRow || q.inFairGroup(m):
		d.Place = rules.VisiblePlace(q.settings.Kind, d.Receives)
	}
	return d
}

// chunks fails unless a large body has all its chunks.
func (q *queue) chunks(m *rules.Message) error {
	body := m.Large
	if body == nil {
		return nil
	}
	found := 0
	err := q.conn.Query(chunksSQL, func(r sqlitedb.Row) error {
		found++
		return q.yield(transfer.Chunk{Body: body.ID, Index: int(r.Int(0)), Data: r.Blob(1)})
	}, body.ID[:], int64(body.Chunks()))
	if err == nil && found != body.Chunks() {
		return fmt.Errorf("a message without its whole body: message %d has %d of %d chunks"+advicePurge, m.ID, found, body.Chunks())
	}
	return err
}
