package payload

import (
	"slices"
	"strings"
)

// snsEnvelope holds the members of an SNS envelope that a raw delivery turns into the message itself. Both are JSON
// as it was sent.
type snsEnvelope struct {
	message    string
	attributes string
}

// snsEnvelopeOf parses an SNS envelope, and is its only definition. It returns false for any other valid JSON document.
func snsEnvelopeOf(document string) (n snsEnvelope, ok bool) {
	if !strings.Contains(document, `"TopicArn"`) {
		return snsEnvelope{}, false
	}

	hasTopic := false
	for m := range members(document) {
		switch m.key {
		case "TopicArn":
			hasTopic = true
		case "Message":
			n.message = m.raw
		case "MessageAttributes":
			n.attributes = m.raw
		}
	}
	return n, hasTopic && n.message != ""
}

// snsEnvelopes describes the SNS envelopes around the payload of a decoded body. There are several if an envelope was
// published again.
type snsEnvelopes struct {
	// prefix begins the paths of the payload's fields. keys has the keys of all envelopes.
	prefix string
	keys   []string
}

func snsEnvelopesOf(document string) (all snsEnvelopes) {
	for range maxDepth {
		n, isEnvelope := snsEnvelopeOf(document)
		if !isEnvelope || !isContainer(n.message) {
			break
		}

		all.prefix += snsPayload
		for m := range members(document) {
			all.keys = append(all.keys, m.key)
		}
		document = n.message
	}
	return all
}

// shorten returns the path within the payload, unless the field is outside it, or that path would also lead into an
// envelope.
func (e snsEnvelopes) shorten(path string) string {
	short := strings.TrimPrefix(path, e.prefix)
	if key, _, _ := strings.Cut(short, "."); slices.Contains(e.keys, key) {
		return path
	}
	return short
}

// scope is a body or a payload, in which a condition's path can start.
type scope struct {
	document string
	// depth is the number of encodings around the document.
	depth int
	// isMalformed is true if document is not a JSON object or array, or is nested too deeply to be read.
	isMalformed bool
}

// payloadOf returns the payload of an SNS envelope. It returns false if s is no envelope.
func (d *decoder) payloadOf(s scope) (scope, bool) {
	n, isEnvelope := snsEnvelopeOf(s.document)
	if !isEnvelope {
		return scope{}, false
	}
	if n.message[0] != '"' {
		return scope{document: n.message, depth: s.depth + 1, isMalformed: !isContainer(n.message) || s.depth >= maxDepth}, true
	}

	const isPayload = true
	u := d.open(unquote(n.message), isPayload, s.depth)
	return scope{document: u.content, depth: s.depth + len(u.layers), isMalformed: len(u.layers) == 0 || !u.isDocument}, true
}

// IsEnvelope reports whether a body is an SNS envelope of a published message, and not of a confirmation.
func IsEnvelope(body string) bool {
	if !isDocument(body) {
		return false
	}
	_, isEnvelope := snsEnvelopeOf(body)
	return isEnvelope && memberNamed(body, "Type") == `"Notification"`
}

// HasEnvelopeAttribute reports whether a body is an SNS envelope that has a text attribute with one of the values.
// A raw delivery of the same event has that attribute as a message attribute. incomplete is true if the body is a
// damaged envelope that may have the attribute.
func HasEnvelopeAttribute(body, name string, values []string) (found, incomplete bool) {
	if !strings.Contains(body, `"MessageAttributes"`) {
		return false, false
	}
	if !isDocument(body) {
		return false, strings.Contains(body, name) && Mentions(body, values)
	}

	n, isEnvelope := snsEnvelopeOf(body)
	if !isEnvelope {
		return false, false
	}

	attribute := memberNamed(n.attributes, name)
	value := memberNamed(attribute, "Value")
	isBinary := strings.HasPrefix(memberNamed(attribute, "Type"), `"Binary`)
	return value != "" && !isBinary && slices.Contains(values, unquote(value)), false
}

// memberNamed returns a member of a valid JSON value as it was sent, or "" if there is no such member.
func memberNamed(raw, key string) string {
	if raw == "" || !isContainer(raw) {
		return ""
	}
	for m := range members(raw) {
		if m.key == key {
			return m.raw
		}
	}
	return ""
}
