// Package envelope encodes the messages that subscribers receive, byte for byte as SNS does: the JSON
// envelope of a notification, the two confirmation messages, and the Lambda event.
//
// Signing costs about as much as ten sends, but the signature does not depend on the subscription.
// [Signer.Sign] therefore creates one [Envelope] per message, from which each subscription's body is built
// by concatenation.
//
// All texts must be valid UTF-8.
//
// https://docs.aws.amazon.com/sns/latest/dg/sns-message-and-json-formats.html
package envelope

import (
	"cmp"
	"time"

	"queues/engine"
)

// Notification is a published message.
type Notification struct {
	ID       engine.MessageID
	TopicARN string
	// Subject is empty for none.
	Subject string
	Message string
	// Time is when the message was published.
	Time       time.Time
	Attributes []engine.Attribute
}

// Subscription is the recipient of a body.
type Subscription struct {
	ARN string
	// BaseURL is the prefix of links to this server, without a trailing slash.
	BaseURL string
	// CertificateBaseURL replaces BaseURL in the link to the certificate, unless it is empty.
	CertificateBaseURL string
	// UnsubscribeToken is added to the unsubscribe link, unless it is empty.
	UnsubscribeToken string
}

func (s Subscription) unsubscribeURL() string {
	link := s.BaseURL + "/?Action=Unsubscribe&SubscriptionArn=" + s.ARN
	if s.UnsubscribeToken != "" {
		link += "&Token=" + s.UnsubscribeToken
	}
	return link
}

func (s Subscription) certificateURL(path string) string {
	return cmp.Or(s.CertificateBaseURL, s.BaseURL) + path
}

// Envelope is an encoded notification without the subscription-specific links. It is immutable.
type Envelope struct {
	// certificatePath is empty on a FIFO topic.
	certificatePath string
	// head and tail are the text before and after the links.
	head string
	tail string
}

// Sign makes the envelope of a standard topic's message. It fails only if the process forbids
// the version's hash, as FIPS 140-only mode does with version 1.
func (s *Signer) Sign(n Notification, version Version) (*Envelope, error) {
	const noSequenceNumber = ""
	fields := n.fields(noSequenceNumber)
	signature, err := s.sign(fields, version)
	if err != nil {
		return nil, err
	}
	return &Envelope{
		certificatePath: s.certificatePath,
		head:            openBody(append(fields, signatureFields(signature, version)...)),
		tail:            closeBody(n.Attributes),
	}, nil
}

// FIFO makes the envelope of a FIFO topic's message. It has a sequence number and no signature.
func FIFO(n Notification, sequenceNumber string) *Envelope {
	return &Envelope{head: openBody(n.fields(sequenceNumber)), tail: closeBody(n.Attributes)}
}

func (n Notification) fields(sequenceNumber string) []field {
	fields := []field{{"Type", "Notification"}, {"MessageId", n.ID.String()}}
	if sequenceNumber != "" {
		fields = append(fields, field{"SequenceNumber", sequenceNumber})
	}
	fields = append(fields, field{"TopicArn", n.TopicARN})
	if n.Subject != "" {
		fields = append(fields, field{"Subject", n.Subject})
	}
	return append(fields, field{"Message", n.Message}, field{"Timestamp", timestamp(n.Time)})
}

// Body returns the complete JSON envelope for one subscription. Escaping can make it six times as long as
// the message.
func (e *Envelope) Body(to Subscription) string {
	certificate := ""
	if e.certificatePath != "" {
		certificate = line("SigningCertURL", to.certificateURL(e.certificatePath)) + ",\n"
	}
	return e.head + certificate + line("UnsubscribeURL", to.unsubscribeURL()) + e.tail
}

// EstimateSize returns the approximate length of [Envelope.Body] in bytes, without building it.
func EstimateSize(message string, attributes []engine.Attribute) int {
	const fixedBytes = 1 << 10
	const bytesPerAttribute = 32
	size := fixedBytes + estimateEscaped(message)
	for _, a := range attributes {
		size += bytesPerAttribute + len(a.Name) + len(a.Type) + estimateEscaped(a.Value)
	}
	return size
}

func estimateEscaped[T string | []byte](text T) int {
	size := len(text)
	for i := range len(text) {
		if c := text[i]; c == '"' || c == '\\' || c == '\n' {
			size++
		} else if c < ' ' {
			size += len("u0000")
		}
	}
	return size
}
