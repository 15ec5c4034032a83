package storetest

import (
	"context"
	"maps"
	"slices"
	"time"

	"queues/engine"
)

// modelBody is an upload, and later the body of a message.
type modelBody struct {
	queue  engine.QueueID
	chunks [][]byte
	bytes  int64
	// until is when the upload times out; zero once it has ended.
	until time.Time
	taken bool
}

// alive reports whether b is an upload to the queue that has neither ended nor timed out. b may be nil.
func (b *modelBody) alive(queue engine.QueueID, now time.Time) bool {
	return b != nil && b.queue == queue && now.Before(b.until)
}

func (b *modelBody) end(taken bool) {
	b.until = time.Time{}
	b.taken = taken
}

// inlineSize returns the size of a message without its chunks.
func inlineSize(m *engine.Message) int { return m.Size() - m.BodySize() + len(m.Body) }

// PutChunk adds a chunk to an upload.
func (m *Model) PutChunk(ctx context.Context, p engine.PutChunkParams) error {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	q, now, err := m.queue(ctx, p.Queue)
	if err != nil {
		return err
	}

	b := m.data.bodies[p.Body]
	if b == nil && p.Index == 0 {
		b = &modelBody{queue: q.ID}
	} else if !b.alive(q.ID, now) || p.Index != len(b.chunks) {
		return fail(engine.BodyGone, "the upload has ended, or the chunk is not its next")
	}

	size := int64(len(p.Data))
	queue, account := m.data.uploading(q, now)
	if err := p.Limits.Check(q.stats.Bytes-m.data.exemption(q)+queue+size, m.data.accountBytes(q)+account+size); err != nil {
		return err
	}

	b.chunks = append(b.chunks, slices.Clone(p.Data))
	b.bytes += size
	b.until = now.Add(engine.UploadTimeout)
	m.data.bodies[p.Body] = b
	return nil
}

// uploading returns the bytes of the live uploads of a queue, and of its account.
func (d *modelData) uploading(q *modelQueue, now time.Time) (queue, account int64) {
	for _, b := range d.bodies {
		if to := d.queues[b.queue]; to != nil && to.Name.Account == q.Name.Account && now.Before(b.until) {
			account += b.bytes
			if to == q {
				queue += b.bytes
			}
		}
	}
	return queue, account
}

// checkUploads rejects a send unless each large body has a complete upload of its own.
func (d *modelData) checkUploads(q *modelQueue, messages []engine.NewMessage, now time.Time) error {
	var seen []*modelBody
	for i := range messages {
		if large := messages[i].Large; large != nil {
			b := d.bodies[large.ID]
			if !b.alive(q.ID, now) || len(b.chunks) != large.Chunks() || slices.Contains(seen, b) {
				return fail(engine.BodyGone, "the body has no whole upload")
			}
			seen = append(seen, b)
		}
	}
	return nil
}

// DropUpload ends an upload.
func (m *Model) DropUpload(ctx context.Context, body engine.BodyID) error {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	if _, err := m.begin(ctx); err != nil {
		return err
	}

	if b := m.data.bodies[body]; b != nil && !b.taken {
		b.end(false)
	}
	return nil
}

// Chunk returns one chunk of a message's body.
func (m *Model) Chunk(ctx context.Context, body engine.BodyID, index int) ([]byte, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	if _, err := m.begin(ctx); err != nil {
		return nil, err
	}
	b := m.data.bodies[body]
	if b == nil || !b.taken || index < 0 || index >= len(b.chunks) {
		return nil, fail(engine.BodyGone, "no message has that chunk")
	}
	return slices.Clone(b.chunks[index]), nil
}

// Received returns the message of a delivery.
func (m *Model) Received(ctx context.Context, queue engine.QueueID, ref engine.Ref) (engine.Message, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	q, now, err := m.queue(ctx, queue)
	if err != nil {
		return engine.Message{}, err
	}
	m.data.commit(m.settleAndReport(q, now))
	msg, err := m.data.resolve(q, ref, engine.RejectStale, false, now)
	if err != nil {
		return engine.Message{}, err
	}
	return copyMessage(msg.Message), nil
}

// sweepBodies removes the chunks that belong to no message and no live upload. It returns
// when the next upload times out.
func (d *modelData) sweepBodies(now time.Time) (next time.Time) {
	owned := make(map[engine.BodyID]bool)
	for _, q := range d.queues {
		for _, msg := range q.messages {
			if msg.Large != nil {
				owned[msg.Large.ID] = true
			}
		}
	}
	maps.DeleteFunc(d.bodies, func(id engine.BodyID, b *modelBody) bool { return !owned[id] && !now.Before(b.until) })
	for _, b := range d.bodies {
		next = earlier(next, b.until)
	}
	return next
}
