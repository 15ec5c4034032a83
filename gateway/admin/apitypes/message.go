package apitypes

import (
	"time"

	"queues/engine/monitor/diagnose"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/internal/wire"
)

// These types are shared with the Queues API.
type (
	// Content is the body and the attributes of a message.
	Content = wire.Content
	// NewMessage is a message to send.
	NewMessage = jsonapi.NewMessage
	// SendRequest is a batch of messages to send.
	SendRequest = jsonapi.SendRequest
	// SentMessage is the result of sending one message.
	SentMessage = jsonapi.SentMessage
)

// Message is a row in a list of messages.
type Message struct {
	Sequence             string   `json:"sequence"`
	MessageID            string   `json:"messageId"`
	State                string   `json:"state"`
	SentAt               Time     `json:"sentAt"`
	ArrivedAt            Time     `json:"arrivedAt,omitzero"`
	VisibleAt            Time     `json:"visibleAt,omitzero"`
	ReceiveCount         int      `json:"receiveCount"`
	Size                 int      `json:"size"`
	GroupID              string   `json:"groupId,omitempty"`
	DeadLetterSourceName string   `json:"deadLetterSourceName,omitempty"`
	Start                string   `json:"start,omitempty"`
	Fields               []string `json:"fields,omitempty"`
	Decoding
	// Content is empty in lists, which have only Start and Summary.
	Content
	LargeBody *LargeBody `json:"largeBody,omitempty"`
	// LastError says why its last delivery by push or to a function has failed.
	LastError string `json:"lastError,omitempty"`
	// Unreadable says why the message cannot be read.
	Unreadable string `json:"unreadable,omitempty"`
}

// Decoding is what a body contains inside its encodings and envelopes. It is zero for a body that has neither.
type Decoding struct {
	// Summary has up to 1 KB of the payload. For JSON it is a flat object that maps paths to values.
	Summary string `json:"summary,omitempty"`
	// Decoded is set only together with the whole body.
	Decoded *DecodedBody `json:"decoded,omitempty"`
}

// DecodedBody is a body with each encoded part replaced by its content.
type DecodedBody struct {
	Text      string   `json:"text"`
	Encodings []string `json:"encodings,omitempty"`
	// Incomplete is true if a part was left encoded because it is too large or nested too deeply.
	Incomplete bool `json:"incomplete,omitempty"`
}

// LargeBody describes a body that is stored in chunks. Its content is available only by download or
// export.
type LargeBody struct {
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256,omitempty"`
	Text   bool   `json:"text"`
	// Untyped is true for a binary body that was uploaded without the content type "bytes".
	Untyped bool `json:"untyped,omitempty"`
}

// MessageDetail is a message with its content, delivery status and timeline.
type MessageDetail struct {
	Message
	// Payload is the part of the body that an edit can replace, if it is inside an encoding or an envelope.
	Payload         string         `json:"payload,omitempty"`
	FirstBytes      []byte         `json:"firstBytes,omitempty"`
	MaxReceiveCount int            `json:"maxReceiveCount,omitempty"`
	Sender          string         `json:"sender,omitempty"`
	DedupID         string         `json:"dedupId,omitempty"`
	TraceHeader     string         `json:"traceHeader,omitempty"`
	MD5             string         `json:"md5,omitempty"`
	FirstReceivedAt Time           `json:"firstReceivedAt,omitzero"`
	LastReceivedAt  Time           `json:"lastReceivedAt,omitzero"`
	ExpiresAt       Time           `json:"expiresAt"`
	Why             DeliveryStatus `json:"why"`
	Events          []Event        `json:"events"`
	Can             Permissions    `json:"can"`
}

// DeliveryStatus says why a message is not delivered now.
type DeliveryStatus struct {
	Code    diagnose.Reason `json:"code"`
	Text    string          `json:"text"`
	Until   Time            `json:"until,omitzero"`
	Message string          `json:"message,omitempty"`
}

// Event is a point on a message's time line.
type Event struct {
	At    Time    `json:"at,omitzero"`
	What  string  `json:"what"`
	Who   string  `json:"who,omitempty"`
	Held  float64 `json:"held,omitempty"`
	Count int     `json:"count,omitempty"`
	Ended string  `json:"ended,omitempty"`
}

// MessageList is one step of a search.
type MessageList struct {
	Messages []Message   `json:"messages"`
	Scanned  int         `json:"scanned"`
	Skipped  int         `json:"skipped,omitempty"`
	Of       int64       `json:"of"`
	Next     string      `json:"next,omitempty"`
	Gaps     []Gap       `json:"gaps,omitempty"`
	Can      Permissions `json:"can"`
}

// Gap is a period for which an archive lacks deleted messages. Queue is the archive, or the queue that deleted them.
type Gap struct {
	Cause    string `json:"cause"`
	Queue    string `json:"queue"`
	First    Time   `json:"first"`
	Last     Time   `json:"last"`
	Messages int64  `json:"messages,omitempty"`
	Text     string `json:"text"`
}

// TailPage lists the messages sent since a cursor.
type TailPage struct {
	// QueueID changes if the queue is deleted and created again.
	QueueID    string        `json:"queueId"`
	Messages   []TailMessage `json:"messages"`
	Missed     uint64        `json:"missed"`
	Gap        bool          `json:"gap,omitempty"`
	OtherNodes int           `json:"otherNodes,omitempty"`
	Next       string        `json:"next"`
	Can        Permissions   `json:"can"`
}

// TailMessage is a message that was just sent. Cut is true if Body is truncated.
type TailMessage struct {
	Message
	Cut bool `json:"cut,omitempty"`
}

// ExportedMessage is a line of an export.
type ExportedMessage struct {
	// Queue is the name of the message's queue. It is set only in the export of a pattern, where an archived message may omit it.
	Queue string `json:"queue,omitempty"`
	Message
	DedupID     string `json:"dedupId,omitempty"`
	Sender      string `json:"sender,omitempty"`
	TraceHeader string `json:"traceHeader,omitempty"`
}

// ReceivedMessage is a message that is now in flight. A large body is left out.
type ReceivedMessage struct {
	ExportedMessage
	ReceiptHandle string `json:"receiptHandle"`
}

// MaxReceived is the most messages that one call receives or acknowledges.
const MaxReceived = 10

// MinBatchVisibility is the shortest visibility timeout at which a call receives more than one message. It leaves
// the caller time to release the messages that it does not use.
const MinBatchVisibility = 5 * time.Second

// ReceivedMessages is the result of a receive.
type ReceivedMessages struct {
	Messages []ReceivedMessage `json:"messages"`
}

// Acknowledgement asks to delete received messages, and to undo the receive of others.
type Acknowledgement struct {
	ReceiptHandles []string `json:"receiptHandles,omitempty"`
	// Release has the handles of the messages that become visible again, with their previous receive count.
	Release []string `json:"release,omitempty"`
}
