package storetest

import (
	"cmp"
	"context"
	"slices"

	"queues/engine"
)

// peeked returns a message as a peek shows it.
func (q *modelQueue) peeked(msg *modelMessage, bodyBytes int) engine.Peeked {
	p := engine.Peeked{
		Message:       copyMessage(msg.Message),
		Sequence:      msg.sequence,
		BodyBytes:     msg.BodySize(),
		Bytes:         msg.Size(),
		StoredBytes:   storedSize(msg.Message),
		State:         engine.StateVisible,
		Sent:          msg.sent,
		Arrived:       msg.arrived,
		Expires:       q.expires(msg),
		Receives:      msg.receives,
		ReceivesHere:  msg.receivesHere,
		FirstReceived: msg.first,
		LastReceived:  msg.last,
		Source:        msg.source,
		LastError:     msg.lastError,
		SentTimestamp: cmp.Or(msg.sentShown, msg.sent),
	}
	p.Body = p.Body[:min(bodyBytes, len(p.Body))]
	switch msg.place {
	case inFlight:
		p.State = engine.StateInFlight
		p.Until = msg.due
	case delayed:
		p.State = engine.StateDelayed
		p.Until = msg.due
	}
	return p
}

// indexOf returns the index of the message with the given sequence number, or -1.
func (q *modelQueue) indexOf(sequence uint64) int {
	return slices.IndexFunc(q.messages, func(msg *modelMessage) bool { return msg.sequence == sequence })
}

// Peek returns one page of a queue's messages.
func (m *Model) Peek(ctx context.Context, p engine.PeekParams) (res engine.PeekResult, err error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	q, now, err := m.queue(ctx, p.Queue)
	if err != nil {
		return res, err
	}
	m.data.commit(m.settleAndReport(q, now))

	order := slices.All(q.messages)
	bytes := 0
	if p.Newest {
		order = slices.Backward(q.messages)
	}

	for _, msg := range order {
		passed := p.After > 0 && (msg.sequence == p.After || (msg.sequence > p.After) == p.Newest)
		unwanted := len(p.Sequences) > 0 && !slices.Contains(p.Sequences, msg.sequence)
		if passed || unwanted || !p.Arrival.Contains(msg.arrived) {
			continue
		}
		if n := len(res.Messages); n == max(p.Limit, 1) || bytes >= engine.MaxPeekBytes {
			res.Next = res.Messages[n-1].Sequence
			break
		}

		res.Scanned++
		found := q.peeked(msg, p.BodyBytes)
		if p.State == engine.AnyState || p.State == found.State {
			res.Messages = append(res.Messages, found)
			bytes += inlineSize(&msg.Message)
		}
	}
	return res, nil
}

// DeliveryStatus reports what stands between a message and its next receive.
func (m *Model) DeliveryStatus(ctx context.Context, queue engine.QueueID, sequence uint64) (st engine.DeliveryStatus, err error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	q, now, err := m.queue(ctx, queue)
	if err != nil {
		return st, err
	}
	m.data.commit(m.settleAndReport(q, now))

	i := q.indexOf(sequence)
	if i < 0 {
		return st, fail(engine.MessageGone, "the message is gone")
	}

	group := q.messages[i].Group
	fifo := q.Kind == engine.FIFO
	for _, msg := range slices.Backward(q.messages[:i]) {
		if msg.place == visible && (fifo || !msg.isLate()) {
			st.Ahead++
		}
		if msg.place != visible && fifo && msg.Group == group {
			st.WaitsFor = msg.sequence
		}
	}

	st.Late = !fifo && q.messages[i].isLate()
	st.Noisy = q.noisy(now)[group] || q.flooding(now)[group]
	st.Ahead, st.More = min(st.Ahead, engine.MaxCounted), st.Ahead > engine.MaxCounted
	return st, nil
}

// BlockedGroups returns groups whose first message keeps coming back.
func (m *Model) BlockedGroups(ctx context.Context, queue engine.QueueID, limit int) (blocked []engine.BlockedGroup, err error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	q, now, err := m.queue(ctx, queue)
	if err != nil {
		return nil, err
	}
	if q.Kind != engine.FIFO {
		return nil, nil
	}

	m.data.commit(m.settleAndReport(q, now))
	for _, run := range q.messagesByGroup(now) {
		if head := run[0]; head.receivesHere >= 2 && len(run) > 1 && len(blocked) < limit {
			blocked = append(blocked, engine.BlockedGroup{
				Group:    head.Group,
				Head:     head.sequence,
				Receives: head.receivesHere,
				Behind:   min(len(run)-1, engine.MaxCounted),
				Since:    run[1].arrived,
			})
		}
	}
	return blocked, nil
}
