package protocol_test

import (
	"encoding/json"
	"encoding/xml"
	"strings"
	"testing"

	"queues/protocol"
	"queues/protocol/sqs"
)

// FuzzWriters checks that the standard library parses both writers' output, with
// nothing lost, for any text in any field.
func FuzzWriters(f *testing.F) {
	f.Add("id", "body", "name", "value", []byte("binary"), "message")
	f.Add("<&>", "]]></Body>", "a\"b", "\r\n", []byte{0, 0xff}, "</Message><Code>")
	f.Add("\xff", "\ufffe", "\x00", "\ud7ff", []byte(nil), "\u2028")

	f.Fuzz(func(t *testing.T, id, body, name, value string, binary []byte, message string) {
		received := &sqs.ReceiveMessageOutput{Messages: []sqs.Message{
			{
				MessageID:         &id,
				Body:              &body,
				ReceiptHandle:     &value,
				Attributes:        map[string]string{name: value},
				MessageAttributes: map[string]sqs.MessageAttributeValue{name: {DataType: &id, StringValue: &value}, name + "2": {BinaryValue: binary}},
			},
			{Body: &value},
		}}

		parse := func(r protocol.Response) (n int) {
			t.Helper()
			if strings.HasPrefix(r.ContentType, "text/xml") {
				var x struct {
					Messages []struct{ Body string } `xml:"ReceiveMessageResult>Message"`
				}
				if err := xml.Unmarshal(r.Body, &x); err != nil {
					t.Fatalf("xml.Unmarshal(%q) = %v, want no error", r.Body, err)
				}
				return len(x.Messages)
			}
			var j struct{ Messages []struct{ Body *string } }
			if err := json.Unmarshal(r.Body, &j); err != nil {
				t.Fatalf("json.Unmarshal(%q) = %v, want no error", r.Body, err)
			}
			return len(j.Messages)
		}

		for _, codec := range []protocol.Codec{jsonCodec, queryCodec} {
			if n := parse(codec.EncodeOutput(sqs.ReceiveMessage, received, id)); n != len(received.Messages) {
				t.Errorf("%s: EncodeOutput wrote %d messages, want %d", codec.Name(), n, len(received.Messages))
			}
			failure := codec.EncodeError(protocol.InvalidParameterValue.New(message), id)
			if parse(failure) != 0 || failure.Status != 400 {
				t.Errorf("%s: EncodeError() = %d %s, want 400 without messages", codec.Name(), failure.Status, failure.Body)
			}
			if strings.ContainsAny(failure.QueryError, "\r\n") || strings.ContainsAny(failure.ContentType, "\r\n") {
				t.Errorf("%s: EncodeError() = %+v, want no line breaks in its headers", codec.Name(), failure)
			}
		}
	})
}
