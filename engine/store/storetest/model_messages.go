package storetest

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

// Send stores messages.
func (m *Model) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	q, now, err := m.queue(ctx, p.Queue)
	if err != nil {
		return nil, err
	}
	if p.Probe {
		return q.probe(p.Messages, now), nil
	}

	if err := m.data.checkLimits(q, p); err != nil {
		return nil, err
	}
	if err := m.data.checkUploads(q, p.Messages, now); err != nil {
		return nil, err
	}
	if p.Record != nil {
		if err := m.data.checkRecord(*p.Record); err != nil {
			return nil, err
		}
		m.data.storeRecord(*p.Record)
	}

	sent, report := m.send(q, p.Messages, now)
	m.data.commit(report)
	return sent, nil
}

// send stores messages that have passed the checks.
func (m *Model) send(q *modelQueue, messages []engine.NewMessage, now time.Time) ([]engine.Sent, engine.Report) {
	report := m.settleAndReport(q, now)
	last := q.sequence
	sent := make([]engine.Sent, 0, len(messages))
	turns := make(map[string]modelTurn)

	for _, n := range messages {
		before, again := q.sentBefore(n, now)
		if !again {
			before, again = q.sentAsOther(n, last, now)
		}
		window := q.DedupWindow()
		if n.DedupFor != nil {
			window = *n.DedupFor
		}
		again = again && window > 0

		if n.Large != nil {
			m.data.bodies[n.Large.ID].end(!again)
		}
		if again {
			q.uncommittedLifetime.Deduplicated++
			sent = append(sent, engine.Sent{ID: before.id, Sequence: before.sequence, Duplicate: true})
			continue
		}

		msg := m.data.arrive(q, copyMessage(n.Message), now)
		delay := q.Delay
		if n.Delay != nil && q.Kind != engine.FIFO {
			delay = *n.Delay
		}
		if window > 0 {
			q.sends[q.dedupKey(n, now)] = modelSend{
				group:    msg.Group,
				id:       msg.ID,
				sequence: msg.sequence,
				at:       now,
				window:   window,
				isPulled: n.UpstreamOrigin != nil,
			}
		}
		q.inherit(msg, n.UpstreamOrigin)
		if msg.source.Name != "" {
			delay = 0
		}
		q.postpone(msg, delay, &report, now)

		sent = append(sent, engine.Sent{ID: msg.ID, Sequence: msg.sequence})
		if _, known := turns[msg.Group]; !known {
			turns[msg.Group] = q.turn(now)
		}
	}

	if q.Kind == engine.FIFO {
		q.reorderGroups(now, func(_ *modelGroup, head *modelMessage) (earliest, latest modelTurn) {
			return turns[head.Group], turns[head.Group]
		})
	}
	return sent, report
}

// inherit copies a pulled message's upstream history into msg.
func (q *modelQueue) inherit(msg *modelMessage, h *engine.UpstreamOrigin) {
	if h == nil {
		return
	}
	msg.isPulled = true
	msg.sentShown = h.Sent
	msg.source = h.Source
	if h.Receives > 0 {
		msg.receives = h.Receives
		msg.first = h.FirstReceived
	}
	if q.Kind == engine.FIFO && h.Source.Name != "" {
		msg.Dedup = msg.ID.String()
	}
}

// arrive puts a message at the end of a queue, visible and not received yet.
func (d *modelData) arrive(q *modelQueue, content engine.Message, now time.Time) *modelMessage {
	q.sequence++
	d.arrivals++
	msg := &modelMessage{
		Message:  content,
		sequence: q.sequence,
		size:     storedSize(content),
		sent:     now,
		arrived:  now,
		arrival:  d.arrivals,
	}
	if msg.ID == (engine.MessageID{}) {
		msg.ID = engine.MessageID(uuid.New())
	}
	q.messages = append(q.messages, msg)
	return msg
}

// postpone counts and delays a new message that has just arrived.
func (q *modelQueue) postpone(msg *modelMessage, delay time.Duration, report *engine.Report, now time.Time) {
	q.uncommitted.Sent++
	q.uncommitted.SentBytes += int64(msg.SentSize())
	msg.due = now.Add(delay)
	if delay > 0 {
		msg.place = delayed
		report.Due = earlier(report.Due, msg.due)
	} else {
		report.Ready++
	}
}

// remove takes a message out of a queue.
func (q *modelQueue) remove(msg *modelMessage) { q.removeBecause(engine.GapRemoved, msg) }

// removeBecause is like remove, with the cause that an archive records.
func (q *modelQueue) removeBecause(cause engine.GapCause, msg *modelMessage) {
	q.recordDeparture(cause, msg)
	q.oldestRemoved = earlier(q.oldestRemoved, msg.sent)
	q.messages = slices.DeleteFunc(q.messages, func(other *modelMessage) bool { return other == msg })
}

// copyMessage returns a copy that shares nothing that can be changed.
func copyMessage(msg engine.Message) engine.Message {
	msg.Attributes = slices.Clone(msg.Attributes)
	for i := range msg.Attributes {
		msg.Attributes[i].Value = slices.Clone(msg.Attributes[i].Value)
	}
	return msg
}

// hide puts a message in flight for the timeout, or makes it visible when that
// is zero.
func (msg *modelMessage) hide(now time.Time, timeout time.Duration) {
	msg.place = visible
	msg.due = now.Add(timeout)
	if timeout > 0 {
		msg.place = inFlight
	}
}

// countReturn counts an in-flight message that becomes visible. It has no receive if a delayed release undid it.
func (q *modelQueue) countReturn(msg *modelMessage) {
	if msg.receivesHere == 0 {
		q.uncommitted.Undone++
	} else {
		q.uncommitted.Returned++
	}
}
