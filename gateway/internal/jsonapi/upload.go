package jsonapi

import (
	"encoding/hex"
	"errors"
	"net/http"
	"strconv"

	"queues/engine"
	"queues/gateway"
)

// UploadedMessage reads the fields of an upload from its query and headers. The body is left empty.
func UploadedMessage(query Query, header http.Header) (NewMessage, error) {
	m := NewMessage{GroupID: query.Given("groupId"), DedupID: query.Given("dedupId"), TraceHeader: query.Get("traceHeader")}
	m.ContentType = engine.ContentType(query.Get("contentType"))
	if query.Has("contentType") && m.ContentType != engine.ContentBytes {
		return NewMessage{}, Invalid(`The contentType of a stream can only be "bytes". Without it, text arrives as text.`)
	}

	if text := query.Given("delaySeconds"); text != nil {
		n, err := strconv.Atoi(*text)
		if err != nil {
			return NewMessage{}, Invalid("delaySeconds must be a whole number.")
		}
		m.DelaySeconds = &n
	}

	values, types, err := uploadAttributes(header)
	if err != nil {
		return NewMessage{}, err
	}

	m.Attributes = values
	m.AttributeTypes = types
	return m, nil
}

// uploadAttributes returns the values and the types of an upload's attributes, by their names.
// They are in headers, because proxies log URLs.
func uploadAttributes(h http.Header) (values, types map[string]string, err error) {
	if h.Get("Content-Encoding") != "" {
		return nil, nil, Invalid("The body is stored as it is sent. Name its encoding in an attribute, not in Content-Encoding.")
	}

	values, err = objectHeader(h, "Queues-Attributes")
	if err != nil {
		return nil, nil, err
	}

	types, err = objectHeader(h, "Queues-Attribute-Types")
	if err != nil {
		return nil, nil, err
	}

	return values, types, nil
}

// objectHeader parses a header whose value is a JSON object of strings. It returns nil if the header is
// absent.
func objectHeader(h http.Header, name string) (object map[string]string, err error) {
	texts := h.Values(name)
	if len(texts) == 0 {
		return nil, nil
	}
	if len(texts) > 1 || Decode([]byte(texts[0]), &object) != nil {
		return nil, Invalid("The header %s must be one JSON object of strings, with valid Unicode and no duplicate keys.", name)
	}
	return object, nil
}

// Uploaded is the result of an upload.
type Uploaded struct {
	SentMessage
	// Size and SHA256, which is hexadecimal, describe the bytes that arrived.
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
	// ID is MessageID in binary form, for the audit log.
	ID engine.MessageID `json:"-"`
}

// Upload validates a message and sends it to g's queue, streaming the request body as the message body.
func Upload(x *gateway.Exchange, g engine.Grant, in NewMessage, sender string) (*Uploaded, error) {
	m, err := in.checkMetadata(g.Queue)
	if err != nil {
		return nil, err
	}
	m.Sender = sender

	length := x.Request.ContentLength
	if rejection := x.BeginTransfer(length); rejection != nil {
		return nil, FromRejection(rejection)
	}
	body, done := x.Upload()
	defer done()

	sent, err := g.SendStream(x.Request.Context(), m, engine.Stream{Reader: body, Length: length})
	switch {
	case errors.Is(err, gateway.ErrRejected):
		return nil, FromRejection(x.Rejection())
	case engine.HasCode(err, engine.MessageTooLong):
		return nil, tooLarge(g.Queue, "The message has too many bytes with its attributes.")
	case err != nil:
		return nil, err
	}
	return &Uploaded{
		SentMessage: ResultOf(g.Queue, &m, sent.Sent),
		Size:        sent.Bytes,
		SHA256:      hex.EncodeToString([]byte(sent.Digest)),
		ID:          sent.ID,
	}, nil
}
