package rest

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"path"
	"strconv"

	"queues/engine"
	"queues/gateway"
	"queues/gateway/internal/jsonapi"
	"queues/protocol"
)

const bytesPath = queuePath + "/messages/bytes"

// Streams reports whether a request is a send of plain bytes. Nothing may read its body
// to find an API for it.
func Streams(r *http.Request) bool {
	matches, _ := path.Match(projectPrefix+"*/queues/*/messages/bytes", r.URL.Path) // the pattern is valid
	return matches
}

// sendBytes stores the request's body, whatever it is, as one message.
func (api *API) sendBytes(r *request) (any, error) {
	g, err := r.open(engine.ActionSend)
	if err != nil {
		return nil, err
	}
	in, err := r.streamedMessage()
	if err != nil {
		return nil, err
	}
	m, err := in.checkHead(g.Queue)
	if err != nil {
		return nil, err
	}
	m.Sender = r.who.ID
	length := r.x.Request.ContentLength
	if refusal := r.x.BeginTransfer(length); refusal != nil {
		return nil, jsonapi.Rejected(refusal)
	}
	body, done := r.x.Upload()
	defer done()
	sent, err := api.o.Limits.on(g).SendStream(r.ctx, m, engine.Stream{Reader: body, Length: length})
	switch {
	case errors.Is(err, gateway.ErrRejected):
		return nil, jsonapi.Rejected(r.x.Rejection())
	case engine.HasCode(err, engine.MessageTooLong):
		return nil, tooLarge(g.Queue, "The message has too many bytes with its attributes.")
	case err == nil:
		r.auditMessage(sent.ID)
	}
	return struct {
		sentMessage
		Size   int64  `json:"size"`
		SHA256 string `json:"sha256"`
	}{sentMessage: sentAs(sent.Sent, or(m.Delay, g.Delay)), Size: sent.Bytes, SHA256: hex.EncodeToString([]byte(sent.Digest))}, err
}

// streamedMessage reads all of a message but its body. Attributes are in headers, because
// proxies log URLs.
func (r *request) streamedMessage() (m newMessage, err error) {
	given := func(name string) *string {
		if !r.query.Has(name) {
			return nil
		}
		return new(r.query.Get(name))
	}
	m = newMessage{Group: given("groupId"), Dedup: given("dedupId"), Trace: r.query.Get("traceHeader")}
	m.ContentType = engine.ContentType(r.query.Get("contentType"))
	if r.query.Has("contentType") && m.ContentType != engine.ContentBytes {
		return m, jsonapi.Invalid(`The contentType of a stream can only be "bytes". Without it, text arrives as text.`)
	}
	if text := given("delaySeconds"); text != nil {
		n, err := strconv.Atoi(*text)
		m.Delay = &n
		if err != nil {
			return m, jsonapi.Invalid("delaySeconds must be a whole number.")
		}
	}
	if r.x.Request.Header.Get("Content-Encoding") != "" {
		return m, jsonapi.Invalid("The body is stored as it is sent. Name its encoding in an attribute, not in Content-Encoding.")
	}
	return m, cmp.Or(r.decodeHeader("Queues-Attributes", &m.Attributes), r.decodeHeader("Queues-Attribute-Types", &m.AttributeTypes))
}

func (r *request) decodeHeader(name string, into *map[string]string) error {
	values := r.x.Request.Header.Values(name)
	if len(values) > 1 || len(values) == 1 && (!protocol.ValidText(values[0]) || json.Unmarshal([]byte(values[0]), into) != nil) {
		return jsonapi.Invalid("The header %s must be one JSON object of strings.", name)
	}
	return nil
}
