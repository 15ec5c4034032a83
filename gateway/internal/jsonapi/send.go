package jsonapi

import (
	"net/http"
	"strconv"

	"queues/compat"
	"queues/engine"
)

// rangeSend is the allowed number of messages in a send request.
var rangeSend = compat.Range{Min: 1, Max: 100}

// SendRequest is a batch of 1 to 100 messages. Either all of them are stored, or none.
type SendRequest struct {
	Messages []NewMessage `json:"messages"`
}

// SendResponse has a result for each message of a [SendRequest], in the same order.
type SendResponse struct {
	Messages []SentMessage `json:"messages"`
}

// SentMessage is the result of sending one message.
type SentMessage struct {
	MessageID string `json:"messageId"`
	// Sequence is a decimal number. It is "0" if the message went to an upstream.
	Sequence string `json:"sequence"`
	// State is "visible" or "delayed".
	State string `json:"state"`
	// Deduplicated is true if a FIFO queue did not store the message. The IDs then belong to the earlier message.
	Deduplicated bool `json:"deduplicated"`
}

// Check validates all messages for q and converts them for the engine. The messages together may
// have maxBytes, or as many bytes as q allows for one message if that is more.
func (r SendRequest) Check(q *engine.Queue, sender string, maxBytes int64) (messages []engine.NewMessage, err error) {
	if err := CheckRange("The number of messages", new(len(r.Messages)), rangeSend); err != nil {
		return nil, err
	}

	messages = make([]engine.NewMessage, len(r.Messages))
	size := 0
	for i, m := range r.Messages {
		if messages[i], err = m.Check(q); err != nil {
			return nil, AtIndex(i, err)
		}
		messages[i].Sender = sender
		size += messages[i].Size()
	}

	if limit := max(maxBytes, q.MaxSize()); int64(size) > limit {
		return nil, Errorf(http.StatusRequestEntityTooLarge, "batch_too_large", "The messages have %d bytes in total, but the limit for one call is %d.", size, limit)
	}
	return messages, nil
}

// ResultOf returns the API response entry for a message sent to q: its ID, its sequence number, and
// whether it was delayed or deduplicated.
func ResultOf(q *engine.Queue, m *engine.NewMessage, sent engine.Sent) SentMessage {
	out := SentMessage{
		MessageID:    sent.ID.String(),
		Sequence:     strconv.FormatUint(sent.Sequence, 10),
		State:        "visible",
		Deduplicated: sent.Duplicate,
	}
	delay := q.Delay
	if m.Delay != nil {
		delay = *m.Delay
	}
	if delay > 0 {
		out.State = "delayed"
	}
	return out
}
