package rules

import (
	"strings"

	"queues/engine"
	"queues/engine/internal/codec"
)

// View gives read-only access to one queue in a database snapshot. It accounts for expirations and
// timeouts that no transaction has applied yet. Its methods must be called inside [Run].
type View struct {
	q *Queue
}

// NewView returns a view of q. The caller must have called [Queue.Begin], but not [Queue.Settle].
func NewView(q *Queue) View { return View{q: q} }

// Received returns the message that a delivery reference refers to; see [engine.ChunkStore].
func (v View) Received(ref engine.Ref) (engine.Message, error) {
	m, err := receipts{q: v.q, stale: engine.RejectStale}.resolve(ref)
	if err != nil {
		return engine.Message{}, err
	}
	v.q.rows.loadContents(m)

	message, err := m.content(v.q.Kind).decode()
	if err != nil {
		return engine.Message{}, engine.ErrMessageCorrupt
	}
	return message, nil
}

// read runs queries without adding their rows to the working set.
func (v View) read(qs ...*Query) {
	for _, q := range qs {
		q.Epoch = v.q.State.Epoch
	}
	if len(qs) > 0 {
		Abort(v.q.tx.Reader.Read(qs))
	}
}

// list runs a query for up to limit rows of a list. It stops at the size of the list, since
// only deleted rows lie beyond.
func (v View) list(q Query, extent Extent, limit int) *Query {
	q.Limit = min(int64(limit), extent.Size)
	if q.Limit > 0 {
		v.read(&q)
	}
	return &q
}

// byIDs reads the messages with the given IDs, in that order. An element is nil if its message does not
// exist.
func (v View) byIDs(ids []ID) []*Message {
	qs := make([]*Query, len(ids))
	for i, id := range ids {
		qs[i] = new(messageQuery(id, 0))
	}
	v.read(qs...)

	messages := make([]*Message, len(ids))
	for i, q := range qs {
		if len(q.Messages) > 0 {
			messages[i] = q.Messages[0]
		}
	}
	return messages
}

// isLive reports whether a message is there and has not expired.
func (v View) isLive(m *Message) bool { return m != nil && !v.q.retention().expired(m) }

func (v View) live(messages []*Message) (found []*Message) {
	for _, m := range messages {
		if v.isLive(m) {
			found = append(found, m)
		}
	}
	return found
}

// group returns the row of a group, or zero if there is none.
func (v View) group(key Key) Group {
	q := Query{Kind: OneGroup, Key: key}
	v.read(&q)
	if len(q.Groups) == 0 {
		return Group{}
	}
	return q.Groups[0]
}

// members reads up to [engine.MaxCounted]+1 messages from the start of a FIFO group, and returns the
// messages that have not expired.
func (v View) members(key Key) []*Message {
	extent := v.group(key).Members
	q := Query{Kind: GroupList, Key: key, From: SortKey{Key: extent.Floor}}
	return v.live(v.list(q, extent, engine.MaxCounted+1).Messages)
}

// state returns the state that a message has now, and until when it is hidden.
func (v View) state(m *Message) (engine.State, Time) {
	due := m.Due
	if v.q.fifo() && m.followsDelay() {
		due = m.Arrived.Add(v.q.Delay)
	}

	switch {
	case due <= v.q.now:
		return engine.StateVisible, 0
	case m.Place == InFlight:
		return engine.StateInFlight, due
	}
	return engine.StateDelayed, due
}

func (v View) isVisible(m *Message) bool {
	state, _ := v.state(m)
	return state == engine.StateVisible
}

// describe returns messages with their state, their content and up to bodyBytes of each body.
func (v View) describe(messages []*Message, bodyBytes int) (all []engine.Peeked) {
	qs := make([]*Query, len(messages))
	for i, m := range messages {
		qs[i] = &Query{Kind: BodyPrefix, From: SortKey{Key: int64(m.ID)}, Limit: int64(min(max(bodyBytes, 0), engine.WholeBody))}
	}
	v.read(qs...)

	for i, m := range messages {
		if len(qs[i].Messages) == 0 {
			Abort(ErrMissing)
		}
		m.Meta = qs[i].Messages[0].Meta
		m.Body = qs[i].Messages[0].Body
		all = append(all, v.peeked(m, int(qs[i].Limit)))
	}
	return all
}

// peeked builds the peek result for a message whose content was read with [BodyPrefix]. It shows up to
// bodyBytes of the body.
func (v View) peeked(m *Message, bodyBytes int) engine.Peeked {
	c := m.content(v.q.Kind)
	if bodyBytes == 0 {
		c.saved = 0 // the body was not read, so there is nothing to decompress
	}

	decode := c.decodeUnchecked
	inlineBody := int(m.Size) - len(m.Meta)
	if len(c.body)+c.saved == inlineBody {
		decode = c.decode
	}

	message, err := decode()
	if err != nil {
		// Show what an operator needs to find and delete the message.
		readable, _ := codec.DecodeMessage(m.Meta) // zero after an error
		message = engine.Message{ID: codec.DecodeID(m.Meta), Group: readable.Group, Key: m.DataKey, Large: m.Large}
	}

	prefix := message.Body
	if len(prefix) > bodyBytes {
		prefix = strings.Clone(prefix[:bodyBytes]) // so that the whole body can be freed
	}

	// Clear the body, or the sizes below would count it twice: inlineBody already includes it.
	message.Body = ""

	state, until := v.state(m)
	history := m.history()
	result := engine.Peeked{
		Message:       message,
		Sequence:      uint64(m.ID),
		State:         state,
		Until:         until.UTC(),
		BodyBytes:     inlineBody + message.BodySize(),
		Bytes:         inlineBody + message.Size(),
		StoredBytes:   m.Bytes(),
		SentTimestamp: m.sentTimestamp().UTC(),
		Sent:          m.Sent.UTC(),
		Arrived:       m.Arrived.UTC(),
		Expires:       v.expires(m).UTC(),
		Source:        history.Source,
		LastError:     history.LastError,
		Receives:      int(history.Receives),
		ReceivesHere:  int(m.Receives),
		FirstReceived: history.FirstReceived.UTC(),
	}
	result.Body = prefix
	if err != nil {
		result.ReadError = engine.ErrMessageCorrupt
	}
	if m.Receives > 0 {
		result.LastReceived = m.LastReceived.UTC()
	}
	return result
}

// expires returns when a message's retention ends. No message expires before the oldest.
func (v View) expires(m *Message) Time {
	q := v.q
	return max(m.Sent.Add(q.RetentionWith(m.Sent.UTC())), q.State.Oldest.Add(q.period()))
}

// OldestQueries returns the queries that [State.Stats] needs to find the queue's oldest message.
func (s *State) OldestQueries() (qs []*Query) {
	for _, kind := range [...]QueryKind{AgedList, AllList} {
		if extent := s.Lists[kind]; extent.Size > 0 {
			qs = append(qs, &Query{Kind: kind, Epoch: s.Epoch, From: SortKey{Key: extent.Floor}, Limit: 1})
		}
	}
	return qs
}

// Stats returns the queue's statistics. oldest holds the queries from [State.OldestQueries], after they
// have run. agesFrom is the result of [AgesFrom].
func (s *State) Stats(oldest []*Query, agesFrom Time) engine.QueueStats {
	first := Time(Never)
	for _, q := range oldest {
		for _, m := range q.Messages {
			first = min(first, m.Sent)
		}
	}

	stats := engine.QueueStats{
		Counts:      s.Counts(),
		Bytes:       s.Bytes,
		PulledBytes: s.PulledBytes,
		Totals:      s.Ledger.Totals,
		Lifetime:    s.Lifetime,
		LastPurge:   s.Purged.UTC(),
		LastSend:    Time(s.Ledger.LastSendMS).UTC(),
		LastReceive: Time(s.Ledger.LastReceiveMS).UTC(),
	}
	stats.Counts.Oldest = max(first, agesFrom).UTC()
	for _, g := range s.gaps() {
		stats.Gaps = append(stats.Gaps, engine.Gap{Cause: g.cause, First: g.first.UTC(), Last: g.last.UTC(), Messages: g.messages})
	}
	return stats
}
