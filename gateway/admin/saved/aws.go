package saved

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"queues/gateway/internal/wire"
)

// awsFormat is one of the two ways in which AWS writes an SQS message as JSON.
type awsFormat struct {
	name string
	// list is the field that holds several messages.
	list string
	// spell converts the name of a field in the SQS API to this format.
	spell func(string) string
	// marks are fields that our own format lacks.
	marks []string
	// ignored are the fields that a send cannot set.
	ignored []string
}

var (
	receiveFormat = &awsFormat{
		name:    `the output of "aws sqs receive-message"`,
		list:    "Messages",
		spell:   func(name string) string { return name },
		marks:   []string{"Body"},
		ignored: []string{"MessageId", "ReceiptHandle", "MD5OfBody", "MD5OfMessageAttributes"},
	}
	lambdaFormat = &awsFormat{
		name:    "Lambda's SQS event",
		list:    "Records",
		spell:   func(name string) string { return strings.ToLower(name[:1]) + name[1:] },
		marks:   []string{"messageAttributes", "md5OfBody", "eventSource", "eventSourceARN", "awsRegion"},
		ignored: []string{"messageId", "receiptHandle", "md5OfBody", "md5OfMessageAttributes", "eventSource", "eventSourceARN", "awsRegion"},
	}

	// assignedAttributes are the system attributes whose values a load does not keep.
	assignedAttributes = []string{
		"ApproximateFirstReceiveTimestamp", "ApproximateReceiveCount", "DeadLetterQueueSourceArn",
		"MessageDeduplicationId", "SenderId", "SentTimestamp", "SequenceNumber",
	}
)

// awsFormatOf returns the format of a single message, or nil for our own format.
func awsFormatOf(f *fields) *awsFormat {
	for _, format := range []*awsFormat{receiveFormat, lambdaFormat} {
		if f.has(format.marks...) {
			return format
		}
	}
	if isTrimmedRecord(f) {
		return lambdaFormat
	}
	return nil
}

// isTrimmedRecord reports whether an object is a record of Lambda that has only the fields that our own format has
// too. Its system attributes show that. A user can give a message attribute such a name, so one name is not enough.
func isTrimmedRecord(f *fields) bool {
	for name := range f.values {
		if !slices.Contains([]string{"messageId", "receiptHandle", "body", "attributes"}, name) {
			return false
		}
	}
	if !f.has("attributes") {
		return false
	}

	attributes := newFields(f.values["attributes"])
	if f.has("receiptHandle") {
		return attributes.has(assignedAttributes...) || attributes.has("MessageGroupId", "AWSTraceHeader")
	}
	return attributes.has("ApproximateReceiveCount") && attributes.has("SentTimestamp")
}

func (format *awsFormat) decode(f *fields) (*Message, error) {
	m := &Message{}
	m.Body = f.text(format.spell("Body"))

	system := f.object(format.spell("Attributes"))
	m.setGroup(system.text("MessageGroupId"))
	m.TraceHeader = system.text("AWSTraceHeader")

	attributes := f.object(format.spell("MessageAttributes"))
	for _, name := range attributes.names() {
		if err := format.decodeAttribute(m, name, attributes.object(name)); err != nil {
			return nil, err
		}
	}

	if err := f.finish(format.name, format.ignored...); err != nil {
		return nil, err
	}
	if err := system.finish(format.name, assignedAttributes...); err != nil {
		return nil, err
	}
	if m.Body == "" {
		return nil, malformed("The field %q is missing or empty.", format.spell("Body"))
	}
	return m, nil
}

func (format *awsFormat) decodeAttribute(m *Message, name string, f *fields) error {
	dataType := f.text(format.spell("DataType"))
	value := f.text(format.spell("StringValue"))
	if binary := f.text(format.spell("BinaryValue")); wire.IsBinary(dataType) {
		value = binary
	}
	if dataType == "" {
		f.fail("The field %.80q is missing or empty.", f.path+format.spell("DataType"))
	}

	m.SetAttribute(name, dataType, value)
	// SQS reserves the lists, and leaves them empty.
	return f.finish(format.name, format.spell("StringListValues"), format.spell("BinaryListValues"))
}

// awsList is the list of messages in a whole response or event.
type awsList struct {
	format *awsFormat
	items  *json.Decoder
}

// newAWSList returns the list in an object, or nil if a response has no messages.
func newAWSList(f *fields) (*awsList, error) {
	format := receiveFormat
	if f.has(lambdaFormat.list) {
		format = lambdaFormat
	}

	array := f.take(format.list)
	if err := f.finish(format.name, "ResponseMetadata"); err != nil || array == nil { // boto3 adds that field
		return nil, err
	}

	items := json.NewDecoder(bytes.NewReader(array))
	if start, _ := items.Token(); start != json.Delim('[') { // the text is valid JSON
		return nil, malformed("The field %q must be an array.", format.list)
	}
	return &awsList{format: format, items: items}, nil
}

func (l *awsList) next() (*Message, error) {
	var item json.RawMessage
	if err := l.items.Decode(&item); err != nil {
		return nil, err
	}
	return l.format.decode(newFields(item))
}
