package relay

import (
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/consumer"
)

// Batch is the JSON form of a [consumer.Batch]. The deadline is sent as a duration, because the clocks of
// the server and the worker may differ.
type Batch struct {
	ID              string    `json:"id"`
	Queue           name      `json:"queue"`
	QueueID         uuid.UUID `json:"queueId"`
	QueueSlug       string    `json:"queueSlug"`
	FIFO            bool      `json:"fifo"`
	MaxReceiveCount int       `json:"maxReceiveCount,omitempty"`
	TimeoutMS       int64     `json:"timeoutMs"`
	Visible         int64     `json:"visible"`
	OldestMS        int64     `json:"oldestMs,omitempty"`
	Test            bool      `json:"test,omitempty"`
	// Verbatim marks the event of a topic. Queue is then the topic's name.
	Verbatim bool      `json:"verbatim,omitempty"`
	Messages []message `json:"messages"`
	// Receipt is [consumer.Batch.Receipt].
	Receipt string `json:"receipt,omitempty"`
}

type name struct {
	Account string `json:"account"`
	Region  string `json:"region"`
	Name    string `json:"name"`
}

func nameOf(n engine.QueueName) name { return name{Account: n.Account, Region: n.Region, Name: n.Name} }

func (n name) full() engine.QueueName {
	return engine.QueueName{Namespace: engine.Namespace{Account: n.Account, Region: n.Region}, Name: n.Name}
}

type message struct {
	Sequence      uint64    `json:"sequence,string"`
	MessageID     uuid.UUID `json:"messageId"`
	ReceiptHandle string    `json:"receiptHandle"`
	// Body is base64, which grows by a third. Escaped text can grow sixfold.
	Body      []byte          `json:"body,omitempty"`
	LargeBody *engine.Pointer `json:"largeBody,omitempty"`
	Binary    bool            `json:"binary,omitempty"`
	// Attributes has all values in base64, like Body.
	Attributes      map[string][]byte `json:"attributes,omitempty"`
	AttributeTypes  map[string]string `json:"attributeTypes,omitempty"`
	Sender          string            `json:"sender,omitempty"`
	TraceHeader     string            `json:"traceHeader,omitempty"`
	GroupID         string            `json:"groupId,omitempty"`
	DedupID         string            `json:"dedupId,omitempty"`
	Source          name              `json:"source,omitzero"`
	SourceID        uuid.UUID         `json:"sourceId,omitzero"`
	SentAt          time.Time         `json:"sentAt"`
	FirstReceivedAt time.Time         `json:"firstReceivedAt"`
	VisibleAt       time.Time         `json:"visibleAt"`
	ReceiveCount    int               `json:"receiveCount"`
}

// Pack converts a batch of messages to the form that the server sends to a remote worker.
func Pack(b consumer.Batch) Batch {
	q := b.Queue
	out := Batch{
		ID:        b.ID,
		Queue:     nameOf(q.Name),
		QueueID:   uuid.UUID(q.ID),
		QueueSlug: q.Slug,
		FIFO:      q.Kind == engine.FIFO,
		TimeoutMS: b.Deadline.Sub(b.Sent).Milliseconds(),
		Visible:   b.Backlog.Visible,
		Test:      b.Test,
		Verbatim:  b.Verbatim,
	}
	if q.Redrive != nil {
		out.MaxReceiveCount = q.Redrive.MaxReceives
	}
	if !b.Backlog.Oldest.IsZero() {
		out.OldestMS = b.Sent.Sub(b.Backlog.Oldest).Milliseconds()
	}

	for _, d := range b.Messages {
		m := message{
			Sequence:        d.Sequence,
			MessageID:       uuid.UUID(d.ID),
			ReceiptHandle:   d.Handle,
			Body:            []byte(d.Body),
			LargeBody:       d.Pointer,
			Binary:          d.Binary,
			Sender:          d.Sender,
			TraceHeader:     d.Trace,
			GroupID:         d.Group,
			DedupID:         d.Dedup,
			Source:          nameOf(d.Source),
			SentAt:          d.Sent.UTC(),
			FirstReceivedAt: d.FirstReceived.UTC(),
			VisibleAt:       d.VisibleAt().UTC(),
			ReceiveCount:    d.Receives,
			Attributes:      map[string][]byte{},
			AttributeTypes:  map[string]string{},
		}
		if source := b.Sources[d.Source]; source != nil {
			m.SourceID = uuid.UUID(source.ID)
		}
		if b.Verbatim {
			m.ReceiptHandle = "" // no API takes the handle of a hidden queue
		}
		for _, a := range d.Attributes {
			m.Attributes[a.Name] = a.Value
			m.AttributeTypes[a.Name] = a.Type
		}
		out.Messages = append(out.Messages, m)
	}
	return out
}

// WithEndpoint rewrites the URLs of the batch's large bodies to use endpoint, the worker's address for the
// API port. It modifies b.Messages in place.
func (b Batch) WithEndpoint(endpoint string) Batch {
	for i := range b.Messages {
		if m := &b.Messages[i]; m.LargeBody != nil {
			m.LargeBody = &engine.Pointer{Size: m.LargeBody.Size, SHA256: m.LargeBody.SHA256, URL: endpoint + engine.BodyPath}
			m.Body = []byte(m.LargeBody.Body())
		}
	}
	return b
}

// Unpack converts the batch from its wire form, with times relative to now. The result's queue has no
// settings.
func (b Batch) Unpack(now time.Time) consumer.Batch {
	out := consumer.Batch{
		ID: b.ID,
		Queue: &engine.Queue{
			ID:   engine.QueueID(b.QueueID),
			Slug: b.QueueSlug,
			Name: b.Queue.full(),
			Kind: engine.Standard,
		},
		Sent:     now,
		Deadline: now.Add(time.Duration(b.TimeoutMS) * time.Millisecond),
		Backlog:  engine.Counts{Visible: b.Visible},
		Test:     b.Test,
		Verbatim: b.Verbatim,
	}
	if b.FIFO {
		out.Queue.Kind = engine.FIFO
	}
	if b.OldestMS > 0 {
		out.Backlog.Oldest = now.Add(-time.Duration(b.OldestMS) * time.Millisecond)
	}

	for _, m := range b.Messages {
		if m.SourceID != uuid.Nil {
			if out.Sources == nil {
				out.Sources = map[engine.QueueName]*engine.Queue{}
			}
			out.Sources[m.Source.full()] = &engine.Queue{ID: engine.QueueID(m.SourceID), Name: m.Source.full()}
		}

		d := engine.Delivery{
			Message: engine.Message{
				ID:     engine.MessageID(m.MessageID),
				Body:   string(m.Body),
				Sender: m.Sender,
				Trace:  m.TraceHeader,
				Group:  m.GroupID,
				Dedup:  m.DedupID,
			},
			Handle:        m.ReceiptHandle,
			Pointer:       m.LargeBody,
			Binary:        m.Binary,
			Sequence:      m.Sequence,
			Source:        m.Source.full(),
			Sent:          m.SentAt,
			FirstReceived: m.FirstReceivedAt,
			Deadline:      m.VisibleAt,
			Receives:      m.ReceiveCount,
		}
		for _, name := range slices.Sorted(maps.Keys(m.Attributes)) {
			d.Attributes = append(d.Attributes, engine.Attribute{Name: name, Type: m.AttributeTypes[name], Value: m.Attributes[name]})
		}
		out.Messages = append(out.Messages, d)
	}
	return out
}
