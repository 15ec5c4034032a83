package testbench

import (
	"encoding/hex"
	"slices"

	"queues/engine"
	"queues/engine/monitor/recent"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/internal/wire"
)

// maxResponse bounds the bytes of the messages in one response.
const maxResponse = 8 << 20

type message struct {
	MessageID string `json:"messageId"`
	wire.Content
	// Body hides the field of Content so that it is never omitted. It is empty for a large body.
	Body      string     `json:"body"`
	LargeBody *largeBody `json:"largeBody,omitempty"`
	GroupID   string     `json:"groupId,omitempty"`
}

// largeBody stands for a body that is kept in chunks. The history keeps no copy of it.
type largeBody struct {
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

func messageOf(m engine.Message) *message {
	isLarge := m.Large != nil
	content := wire.ContentOf(&m, wire.BodyState{Binary: isLarge && !m.Large.Text, Partial: isLarge})
	out := &message{MessageID: m.ID.String(), Content: content, Body: content.Body, GroupID: m.Group}
	if l := m.Large; l != nil {
		out.LargeBody = &largeBody{l.Bytes, hex.EncodeToString([]byte(l.Digest))}
	}
	return out
}

type historyEvent struct {
	Event recent.Kind `json:"event"`
	At    string      `json:"at"`
	*message
	ReceiveCount int `json:"receiveCount,omitempty"`
}

type historyResponse struct {
	Sent     int64          `json:"sent"`
	Received int64          `json:"received"`
	Deleted  int64          `json:"deleted"`
	Complete bool           `json:"complete"`
	Events   []historyEvent `json:"events"`
}

func (b *Bench) history(r *request) (any, error) {
	limit, err := r.query.Number("limit", 1000, 0, 50_000)
	if err != nil {
		return nil, err
	}
	kind := recent.Kind(r.query.Get("event"))
	kinds := []recent.Kind{recent.Sent, recent.Deduplicated, recent.Received, recent.Released, recent.Deleted}
	if r.query.Has("event") && !slices.Contains(kinds, kind) {
		return nil, jsonapi.Invalid("The parameter event must be one of %v.", kinds)
	}

	q, err := r.findQueue()
	if err != nil {
		return nil, err
	}

	past := b.options.Recent.Read(q.ID, recent.Cursor{})
	bytes := 0
	out := historyResponse{
		Sent:     past.Sent,
		Received: past.Received,
		Deleted:  past.Deleted,
		Complete: past.Dropped == 0,
		Events:   []historyEvent{},
	}
	for _, e := range slices.Backward(past.InOrder()) {
		if kind != "" && e.Kind != kind {
			continue
		}

		shown := historyEvent{Event: e.Kind, At: wire.Time(e.At), ReceiveCount: e.Receives}
		if m, known := e.Message(); known {
			shown.message = messageOf(m)
			bytes += m.MemorySize()
		}
		if len(out.Events) == limit || bytes > maxResponse {
			out.Complete = false
			break
		}
		out.Events = append(out.Events, shown)
	}

	slices.Reverse(out.Events)
	return out, nil
}
