package sqlite

import (
	"context"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/internal/codec"
)

const (
	insertMessagesSQL   = `INSERT INTO messages (id, queue, fresh, arrived, grp, meta, body) VALUES `
	insertMessageParams = `(?, ?, ?, ?, ?, ?, ?)`
)

// Send stores messages in their order.
func (s *Store) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	// Encode the messages here, to keep the writer free.
	c := &send{queue: p.Queue, limits: p.Limits, sent: make([]engine.Sent, len(p.Messages))}
	c.messages = c.one[:]
	if len(p.Messages) != 1 {
		c.messages = make([]packedMessage, len(p.Messages))
	}
	for i := range p.Messages {
		m := &p.Messages[i]
		if m.ID == (engine.MessageID{}) {
			id, err := uuid.NewRandom()
			if err != nil {
				return nil, &engine.Error{Code: engine.Internal, Text: "no random bytes for a message id", Err: err}
			}
			m.ID = engine.MessageID(id)
		}
		meta := codec.EncodeMessage(&m.Message)
		c.messages[i] = pack(m, meta)
		c.bytes += len(meta) + len(m.Body)
		c.size += c.messages[i].size
	}
	c.name = "a send"
	c.brief = true
	c.run = c.store
	if err := s.do(ctx, &c.request); err != nil {
		return nil, err
	}
	return c.sent, nil
}

// send is a request with its data. one saves an allocation for a single
// message.
type send struct {
	request
	queue    engine.QueueID
	limits   engine.ByteLimits
	size     int64 // with the large bodies
	messages []packedMessage
	sent     []engine.Sent
	one      [1]packedMessage
}

func (c *send) store(t *tx) error {
	q, err := t.queue(c.queue)
	if err != nil {
		return err
	}
	if err := t.room(); err != nil {
		return err
	}
	if c.limits != (engine.ByteLimits{}) {
		if err := c.limits.Check(q.bytes+c.size, t.w.accountBytes[q.snapshot.Name.Account]+c.size); err != nil {
			return err
		}
	}
	if err := q.checkUploads(t, c.messages); err != nil {
		return err
	}
	err = q.kind().send(t, c.messages, c.sent)
	for i := 0; i < len(c.messages) && err == nil; i++ {
		err = t.takeBody(c.messages[i].large, c.sent[i])
	}
	return err
}

// packedMessage is a message ready to be written: meta and body are arguments
// of the statement. The delay is -1 for the queue's.
type packedMessage struct {
	id                engine.MessageID
	meta              any
	body              any
	large             *engine.LargeBody
	group             string
	dedup, otherDedup string
	delay             int64
	size              int64
}

func pack(m *engine.NewMessage, meta []byte) packedMessage {
	p := packedMessage{
		id: m.ID, meta: meta, body: m.Body, large: m.Large, group: m.Group, dedup: m.Dedup, otherDedup: m.OtherDedup,
		delay: -1, size: int64(len(meta) + m.BodySize()),
	}
	if m.Delay != nil {
		p.delay = spanMS(*m.Delay)
	}
	return p
}

func (q standard) send(t *tx, messages []packedMessage, sent []engine.Sent) error {
	queueDelay := spanMS(q.snapshot.Delay)
	epoch := any(q.epoch)
	for i := range messages {
		m := &messages[i]
		id := t.w.nextID
		t.w.nextID++
		sent[i] = engine.Sent{ID: m.id, Sequence: uint64(id)}
		delay := m.delay
		if delay < 0 {
			delay = queueDelay
		}
		isFresh, err := q.enter(t, id, m.group, delay)
		if err != nil {
			return err
		}
		t.add(t.w.insertMessages, id, epoch, isFresh, t.nowArg, nil, m.meta, m.body)
		t.stored(q.queue, m.size)
	}
	if len(messages) > 0 {
		q.nextExpiry = min(q.nextExpiry, t.now+spanMS(q.snapshot.Retention))
	}
	return nil
}
