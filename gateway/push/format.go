package push

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"queues/compat/eventsource"
	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/gateway/internal/wire"
	"queues/protocol"
)

// encode returns the request body for a batch in the subscription's format, and adds that format's headers
// to h.
func (d *queueDialect) encode(h http.Header, b *consumer.Batch) ([]byte, error) {
	switch {
	case d.sub.Format == subscription.FormatLambda:
		return eventsource.Append(bufferFor(b), b.Queue, b.Messages), nil
	case d.sub.Format == subscription.FormatSQSD:
		if len(b.Messages) != 1 { // the response would acknowledge messages that were not sent
			return nil, errors.New("the format sqsd needs a batch size of 1")
		}
		setDaemonHeaders(h, b.Queue, &b.Messages[0])
		return []byte(b.Messages[0].Body), nil
	case b.Test:
		// A ping has no messages, so a handler that does not recognize pings runs no job.
		h.Set("Queues-Message-Count", "0")
		return d.encodeBatch("queues.ping", b, nil), nil
	}
	return d.encodeBatch("queues.batch", b, b.Messages), nil
}

// bufferFor returns a buffer that is usually large enough for the batch.
func bufferFor(b *consumer.Batch) []byte {
	const envelope = 512
	n := envelope
	for i := range b.Messages {
		n += envelope + b.Messages[i].Size()*9/8
	}
	return make([]byte, 0, n)
}

func (d *queueDialect) encodeBatch(kind string, b *consumer.Batch, messages []engine.Delivery) []byte {
	out := bufferFor(b)
	member := func(before, value string) { out = protocol.AppendJSONString(append(out, before...), value) }

	member(`{"type":`, kind)
	member(`,"batchId":`, b.ID)
	member(`,"queue":{"id":`, b.Queue.ID.String())
	member(`,"slug":`, b.Queue.Slug)
	member(`,"name":`, wire.Name(b.Queue))
	member(`,"type":`, wire.Type(b.Queue))
	member(`},"subscription":`, d.sub.Slug)
	member(`,"sentAt":`, wire.Time(b.Skew.Wall(b.Sent)))

	var age time.Duration
	if !b.Backlog.Oldest.IsZero() {
		age = max(0, b.Sent.Sub(b.Backlog.Oldest))
	}
	out = strconv.AppendInt(append(out, `,"metrics":{"backlogCount":`...), b.Backlog.Visible, 10)
	out = strconv.AppendInt(append(out, `,"oldestMessageAgeSeconds":`...), int64(age/time.Second), 10)

	out = append(out, `},"messages":[`...)
	for i := range messages {
		if i > 0 {
			out = append(out, ',')
		}
		out = wire.AppendMessage(out, &messages[i], b.Sources[messages[i].Source])
	}
	return append(out, "]}"...)
}

// setDaemonHeaders sets the headers of Elastic Beanstalk's worker daemon. The daemon would
// also post to a path named by the message. We only forward that path in a header, because
// senders must not choose the URL that the server calls.
func setDaemonHeaders(h http.Header, q *engine.Queue, d *engine.Delivery) {
	set := func(name, value string) {
		if !strings.ContainsFunc(name, invalidInHeaderName) && !strings.ContainsFunc(value, invalidInHeaderValue) {
			h["X-Aws-Sqsd-"+name] = []string{value}
		}
	}

	h.Set("Content-Type", "application/json")
	h.Set("User-Agent", "aws-sqsd/3.0 Queues-Push/1") // libraries know the daemon by this prefix
	h.Set("Queues-Receipt-Handle", d.Handle)
	set("Msgid", d.ID.String())
	set("Queue", q.Name.Name)
	set("Receive-Count", strconv.Itoa(d.Receives))
	set("Sender-Id", d.Sender)
	set("First-Received-At", d.FirstReceived.UTC().Format(time.RFC3339))
	set("Sent-At", d.Sent.UTC().Format(time.RFC3339))

	for _, a := range d.Attributes {
		if wire.IsBinary(a.Type) {
			continue
		}
		switch {
		case a.Name == "beanstalk.sqsd.path":
			set("Path", string(a.Value))
		case !strings.HasPrefix(a.Name, "beanstalk.sqsd."):
			set("Attr-"+a.Name, string(a.Value))
		}
	}
}

// invalidInHeaderName reports whether r is invalid in an HTTP header name. Invalid headers are omitted, because they
// would make every delivery of the message fail.
func invalidInHeaderName(r rune) bool {
	return r <= ' ' || r > '~' || strings.ContainsRune(`"(),/:;<=>?@[\]{}`, r)
}
func invalidInHeaderValue(r rune) bool { return (r < ' ' && r != '\t') || r == 0x7f }
