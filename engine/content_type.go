package engine

// ContentTypeAttribute is the message attribute that holds a body's content type. Its type
// is String. Any sender can set it, so it is a claim: see [Message.ContentType].
const ContentTypeAttribute = "queues.contentType"

// ContentType says how a sender means a body.
type ContentType string

// The content types. Text is never stored: it is that of a message without the attribute.
const (
	ContentText  ContentType = "text"
	ContentJSON  ContentType = "json"
	ContentBytes ContentType = "bytes"
)

// MaxInlineBytes bounds the bodies of [ContentBytes] that go inline; see [Carrier].
const MaxInlineBytes = ChunkBytes

// ContentType returns the content type that the sender claims. It does not look at the body.
func (m *Message) ContentType() ContentType {
	for _, a := range m.Attributes {
		if a.Name != ContentTypeAttribute || a.Type != "String" {
			continue
		}
		if claimed := ContentType(a.Value); claimed == ContentJSON || claimed == ContentBytes {
			return claimed
		}
	}
	return ContentText
}
