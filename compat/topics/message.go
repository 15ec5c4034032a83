package topics

import (
	"encoding/json"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// maxSubject is the maximum length of a subject, in UTF-16 code units.
const maxSubject = 100

// newMessage validates a message, except for its size, and converts it for the engine. attributes and
// attributesErr are the results of readAttributes. The error is passed in so that errors are reported in
// the same order as on AWS.
func newMessage(c Caller, t *topic.Topic, in *sns.PublishBatchRequestEntry, attributes []engine.Attribute, attributesErr error) (topic.Message, error) {
	m := topic.Message{
		Body:       deref(in.Message),
		Subject:    deref(in.Subject),
		Attributes: attributes,
		Group:      deref(in.MessageGroupID),
		Dedup:      deref(in.MessageDeduplicationID),
		Trace:      c.Trace(),
	}

	switch {
	case m.Body == "":
		return topic.Message{}, sns.Invalid("Empty message")
	case !utf8.ValidString(m.Body):
		return topic.Message{}, sns.Invalid("Message Reason: it is not valid UTF-8")
	case in.Subject != nil && !isSubject(m.Subject):
		return topic.Message{}, sns.Invalid("Subject")
	case attributesErr != nil:
		return topic.Message{}, attributesErr
	}

	// AWS treats a message with any other structure as plain text.
	if deref(in.MessageStructure) == "json" {
		structure, err := readStructure(m.Body)
		if err != nil {
			return topic.Message{}, err
		}
		m.Structure = structure
	}

	if err := checkIDs(t, in); err != nil {
		return topic.Message{}, err
	}
	return m, nil
}

func isSubject(text string) bool {
	if len(text) > utf8.UTFMax*maxSubject || !utf8.ValidString(text) {
		return false
	}

	isForbidden := func(r rune) bool { return unicode.IsControl(r) && r != '\t' }
	return strings.TrimSpace(text) != "" && !strings.ContainsFunc(text, isForbidden) && len(utf16.Encode([]rune(text))) <= maxSubject
}

// structureKey is the name of a member of a message structure.
type structureKey string

// structureKeys are the members that have an effect.
var structureKeys = []structureKey{"default", "sqs", "http", "https", "lambda"}

// UnmarshalText decodes a key of a message with MessageStructure=json. Any key that is not in
// structureKeys becomes "", so that a message with thousands of keys still decodes to a small map.
func (k *structureKey) UnmarshalText(name []byte) error {
	*k = structureKey(name)
	if !slices.Contains(structureKeys, *k) {
		*k = ""
	}
	return nil
}

// readStructure parses the body of a message with MessageStructure=json, and returns the text for each
// protocol. A number or Boolean is delivered as it is written. Objects, arrays and nulls are ignored, except that
// the required "default" member may be null.
func readStructure(body string) (map[string]string, error) {
	var members map[structureKey]json.RawMessage
	if json.Unmarshal([]byte(body), &members) != nil {
		return nil, sns.Invalid("Message Structure - JSON message body failed to parse")
	}

	const fallback = "default"
	texts := map[string]string{}
	for _, key := range structureKeys {
		if key != fallback && string(members[key]) == "null" {
			continue
		}
		if text, ok := scalarText(members[key]); ok {
			texts[string(key)] = text
		}
	}

	if _, ok := texts[fallback]; !ok {
		return nil, sns.Invalid("Message Structure - No default entry in JSON message body")
	}
	return texts, nil
}

// scalarText returns the contents of a JSON string, or the literal of another scalar. It returns false for an
// object, an array or a missing value.
func scalarText(value json.RawMessage) (text string, ok bool) {
	switch {
	case len(value) == 0, value[0] == '{', value[0] == '[':
		return "", false
	case value[0] == '"':
		err := json.Unmarshal(value, &text)
		return text, err == nil
	}
	return string(value), true
}

// idErrors are the texts for the codes of [topic.Topic.CheckIDs].
var idErrors = map[engine.Code]string{
	engine.NoGroup:         "The MessageGroupId parameter is required for FIFO topics",
	engine.InvalidGroup:    "The MessageGroupId parameter can only include alphanumeric and punctuation characters. 1 to 128 in length",
	engine.NoDedup:         "The topic should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided explicitly",
	engine.InvalidDedup:    "The MessageDeduplicationId parameter can only include alphanumeric and punctuation characters. 1 to 128 in length",
	engine.DedupNotAllowed: "MessageDeduplicationId Reason: The request includes MessageDeduplicationId parameter that is not valid for this topic type",
}

// checkIDs rejects a group or deduplication ID that is invalid, missing or not allowed on this kind of
// topic. An empty ID counts as present.
func checkIDs(t *topic.Topic, in *sns.PublishBatchRequestEntry) error {
	if err := t.CheckIDs(in.MessageGroupID, in.MessageDeduplicationID); err != nil {
		return sns.Invalid(idErrors[engine.ErrorCode(err)])
	}
	return nil
}

// sequenceNumber returns the SequenceNumber of a published message, or nil for a standard topic.
func sequenceNumber(t *topic.Topic, sent engine.Sent) *string {
	if !t.Name.FIFO() {
		return nil
	}
	return new(topic.SequenceNumber(sent.Sequence))
}
