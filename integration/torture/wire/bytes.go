package wire

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"

	"queues/integration/torture/history"
)

// Stream is a message whose body is sent as plain bytes.
type Stream struct {
	Body io.Reader
	// Length is negative for a body that is sent in chunks.
	Length     int64
	Group      string
	Dedup      string
	Attributes map[string]string
}

// SendBytes sends a stream to the queue with this ID. It returns the response in the form of SQS.
func (c *Client) SendBytes(ctx context.Context, id string, s Stream) Response {
	query := url.Values{}
	if s.Group != "" {
		query = url.Values{"groupId": {s.Group}, "dedupId": {s.Dedup}}
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.base()+Queues+"/"+id+"/messages/bytes?"+query.Encode(), s.Body)
	if err != nil {
		return Response{Outcome: history.Refused, Message: err.Error()}
	}

	attributes, err := json.Marshal(s.Attributes)
	if err != nil {
		panic(err) // the arguments are ours
	}
	req.ContentLength = s.Length
	req.Header = http.Header{"Queues-Attributes": {string(attributes)}}

	var sent struct {
		MessageID string
		Sequence  string
	}
	a := c.native(req, func(text []byte) error { return json.Unmarshal(text, &sent) })
	a.MessageId = sent.MessageID
	a.SequenceNumber = sent.Sequence
	return a
}

// Fetch returns the body of a delivery.
func (c *Client) Fetch(ctx context.Context, handle string) (body string, a Response) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.base()+"/live/v1/body", http.NoBody)
	if err != nil {
		return "", Response{Outcome: history.Refused, Message: err.Error()}
	}
	req.Header.Set("Queues-Receipt-Handle", handle)
	a = c.native(req, func(text []byte) error {
		body = string(text)
		return nil
	})
	return body, a
}
