package protocol_test

import (
	"strings"
	"testing"

	"queues/protocol"
	"queues/protocol/sqs"
)

// The buffer for a response has its length or a little more, whatever is escaped.
func TestBufferSize(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"Plain":       "m",
		"Quotes":      `"`,
		"Backslashes": `\`,
		"Ampersands":  "&",
		"Tags":        "<a>",
		"Lines":       "a\r\n\t",
		"Unicode":     "日本",
	} {
		text := strings.Repeat(text, 200<<10/len(text))
		output := &sqs.ReceiveMessageOutput{Messages: []sqs.Message{
			{Body: &text},
			{
				Body: &text,
				MessageAttributes: map[string]sqs.MessageAttributeValue{
					"text":   {StringValue: &text},
					"binary": {BinaryValue: []byte(text)},
				},
			},
		}}

		for form, codec := range map[string]protocol.Codec{"JSON": jsonCodec, "Query": queryCodec, "QueryJSON": queryJSONCodec} {
			length := len(codec.EncodeOutput(sqs.ReceiveMessage, output, "id").Body)
			room := codec.BufferSize(output)
			if room < length || room > length+200<<10 {
				t.Errorf("%s in %s: BufferSize() = %d, want %d or a little more", name, form, room, length)
			}
		}
	}

	small := "m"
	for name, output := range map[string]any{
		"Small":   &sqs.ReceiveMessageOutput{Messages: []sqs.Message{{Body: &small}}},
		"None":    (*sqs.ReceiveMessageOutput)(nil),
		"Nothing": nil,
		"Other":   &sqs.ListQueuesOutput{},
	} {
		if got := jsonCodec.BufferSize(output); got != 0 {
			t.Errorf("%s: BufferSize() = %d, want 0", name, got)
		}
	}
}
