package sns_test

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

// defaultMessageSize is a topic's default MaximumMessageSize, in bytes.
const defaultMessageSize = 262144

func letters(n int) string { return strings.Repeat("x", n) }

// withInferredText marks the text of an error as a guess.
func withInferredText(err Error) Error {
	err.Text, err.InferredText = "", err.Text
	return err
}

type messageAttributes = map[string]types.MessageAttributeValue

// typedValue puts the value into the field that belongs to the data type.
func typedValue(dataType, value string) types.MessageAttributeValue {
	if strings.HasPrefix(dataType, "Binary") {
		return types.MessageAttributeValue{DataType: &dataType, BinaryValue: []byte(value)}
	}
	return types.MessageAttributeValue{DataType: &dataType, StringValue: &value}
}

func stringValue(value string) types.MessageAttributeValue { return typedValue("String", value) }
func numberValue(value string) types.MessageAttributeValue { return typedValue("Number", value) }
func binaryValue(value string) types.MessageAttributeValue { return typedValue("Binary", value) }
func arrayValue(value string) types.MessageAttributeValue  { return typedValue("String.Array", value) }

// manyAttributes returns n String attributes with the same value.
func manyAttributes(n int, value string) messageAttributes {
	attributes := messageAttributes{}
	for _, name := range numberedNames("a", n) {
		attributes[name] = stringValue(value)
	}
	return attributes
}

// asTexts returns the attributes that an envelope must show.
func asTexts(attributes messageAttributes) attributeTexts {
	texts := attributeTexts{}
	for name, value := range attributes {
		texts[name] = attributeText{Type: *value.DataType, Value: aws.ToString(value.StringValue) + base64.StdEncoding.EncodeToString(value.BinaryValue)}
	}
	return texts
}

// wantQueueMessageAttributes checks all message attributes of an SQS message.
func wantQueueMessageAttributes(t *testing.T, message sqstypes.Message, want messageAttributes) {
	t.Helper()
	got := messageAttributes{}
	for name, value := range message.MessageAttributes {
		got[name] = types.MessageAttributeValue{DataType: value.DataType, StringValue: value.StringValue, BinaryValue: value.BinaryValue}
	}
	WantEqual(t, "the SQS message's attributes", got, want)
}

// fifoMessage returns a message with both IDs.
func fifoMessage(message, group, deduplicationID string) sns.PublishInput {
	return sns.PublishInput{Message: &message, MessageGroupId: &group, MessageDeduplicationId: &deduplicationID}
}

// batchEntry converts the input of Publish to an entry of PublishBatch.
func batchEntry(id string, in sns.PublishInput) types.PublishBatchRequestEntry {
	return types.PublishBatchRequestEntry{
		Id:                     &id,
		Message:                in.Message,
		Subject:                in.Subject,
		MessageStructure:       in.MessageStructure,
		MessageAttributes:      in.MessageAttributes,
		MessageGroupId:         in.MessageGroupId,
		MessageDeduplicationId: in.MessageDeduplicationId,
	}
}

// batchOf returns an entry for each message, with the IDs e1, e2 and so on.
func batchOf(messages ...string) (entries []types.PublishBatchRequestEntry) {
	for i, id := range numberedNames("e", len(messages)) {
		entries = append(entries, types.PublishBatchRequestEntry{Id: &id, Message: &messages[i]})
	}
	return entries
}

// publishEntries calls PublishBatch, and returns the result of each entry. Every entry must succeed.
func publishEntries(t *testing.T, e *Env, topic Topic, entries ...types.PublishBatchRequestEntry) []types.PublishBatchResultEntry {
	t.Helper()
	out, err := e.SNS.PublishBatch(t.Context(), &sns.PublishBatchInput{TopicArn: &topic.ARN, PublishBatchRequestEntries: entries})
	e.WantSuccess(t, err)

	return wantAllSuccessful(t, e, out, entries)
}

// wantAllSuccessful returns the result of each entry. Only a remote endpoint may list them in another order.
func wantAllSuccessful(t *testing.T, e *Env, out *sns.PublishBatchOutput, entries []types.PublishBatchRequestEntry) []types.PublishBatchResultEntry {
	t.Helper()
	WantEqual(t, "Failed", out.Failed, nil)

	var got, want []string
	for _, entry := range entries {
		want = append(want, *entry.Id)
	}
	if e.Remote() {
		slices.SortFunc(out.Successful, func(a, b types.PublishBatchResultEntry) int {
			return slices.Index(want, aws.ToString(a.Id)) - slices.Index(want, aws.ToString(b.Id))
		})
	}
	for _, result := range out.Successful {
		got = append(got, aws.ToString(result.Id))
	}

	if err := Diff("the IDs in Successful", got, want); err != nil {
		t.Fatal(err)
	}
	return out.Successful
}

// topicWithQueue creates a standard topic, and subscribes a new queue with these subscription attributes.
func topicWithQueue(t *testing.T, e *Env, attributes Attributes) (Topic, Queue) {
	t.Helper()
	topic := e.CreateTopic(t, nil)
	queue, _ := e.SubscribeNewQueue(t, topic, attributes)
	return topic, queue
}

// fifoTopicWithQueue is like topicWithQueue for a FIFO topic and a FIFO queue.
func fifoTopicWithQueue(t *testing.T, e *Env, attributes Attributes) (Topic, Queue) {
	t.Helper()
	topic := e.CreateFIFOTopic(t, nil)
	queue, _ := e.SubscribeNewQueue(t, topic, attributes)
	return topic, queue
}

// subscribeStandardQueue subscribes a new standard queue for raw delivery. A standard queue does not deduplicate,
// so it shows exactly what a FIFO topic delivers.
func subscribeStandardQueue(t *testing.T, e *Env, topic Topic) Queue {
	t.Helper()
	queue := e.CreateQueueFor(t, topic, nil)
	e.Subscribe(t, topic, queue, rawDelivery)
	return queue
}

// consumeAvailable receives and deletes messages until a receive is empty.
func consumeAvailable(t *testing.T, e *Env, queue Queue) (messages []sqstypes.Message) {
	t.Helper()
	in := &sqs.ReceiveMessageInput{
		QueueUrl:                    &queue.URL,
		MaxNumberOfMessages:         10,
		MessageAttributeNames:       []string{"All"},
		MessageSystemAttributeNames: []sqstypes.MessageSystemAttributeName{"All"},
	}
	if e.Remote() {
		in.WaitTimeSeconds = 1
	}

	for {
		out, err := e.SQS.ReceiveMessage(t.Context(), in)
		e.WantSuccess(t, err)
		if len(out.Messages) == 0 {
			return messages
		}

		e.Delete(t, queue, out.Messages...)
		messages = append(messages, out.Messages...)
	}
}

// consume is like [Env.Receive], but deletes the messages. AWS delivers copies one by one, so a copy in flight
// would block the later copies of its FIFO group.
func consume(t *testing.T, e *Env, queue Queue, n int) (messages []sqstypes.Message) {
	t.Helper()
	e.WantSettled(t, func() error {
		messages = append(messages, consumeAvailable(t, e, queue)...)
		if len(messages) < n {
			return fmt.Errorf("the queue received %.200q; want %d messages", Bodies(messages), n)
		}
		return nil
	})

	if len(messages) > n {
		t.Fatalf("the queue received %.200q; want %d messages", Bodies(messages), n)
	}
	return messages
}

// wantDelivered consumes a queue's messages and checks their bodies. Only a remote standard queue may return them
// in another order.
func wantDelivered(t *testing.T, e *Env, queue Queue, want ...string) []sqstypes.Message {
	t.Helper()
	messages := consume(t, e, queue, len(want))
	if e.Remote() && !queue.IsFIFO() {
		slices.SortFunc(messages, func(a, b sqstypes.Message) int {
			return slices.Index(want, aws.ToString(a.Body)) - slices.Index(want, aws.ToString(b.Body))
		})
	}

	WantEqual(t, "the delivered bodies", Bodies(messages), want)
	return messages
}

// consumeEnvelopes consumes and decodes exactly n messages.
func consumeEnvelopes(t *testing.T, e *Env, queue Queue, n int) (envelopes []envelope) {
	t.Helper()
	for _, body := range Bodies(consume(t, e, queue, n)) {
		envelopes = append(envelopes, decodeEnvelope(t, body))
	}
	return envelopes
}

// wantDeliveredAfterChange publishes a message, and checks that a raw subscription's queue gets nothing else. A
// remote run repeats the publish, because a subscription's new attributes apply with a delay on AWS.
func wantDeliveredAfterChange(t *testing.T, e *Env, topic Topic, queue Queue, in sns.PublishInput) {
	t.Helper()
	var got []string
	e.WantSettled(t, func() error {
		e.PublishWith(t, topic, in)
		got = append(got, Bodies(consumeAvailable(t, e, queue))...)
		return Diff("the delivered bodies", slices.Compact(slices.Clone(got)), []string{*in.Message})
	})
}

// wantMessageIDs checks an SQS message's group and deduplication ID, each of which may be [Absent].
func wantMessageIDs(t *testing.T, message sqstypes.Message, group, deduplicationID string) {
	t.Helper()
	want := Attributes{"MessageGroupId": group, "MessageDeduplicationId": deduplicationID}
	if err := DiffAttributes("the system attributes", message.Attributes, want); err != nil {
		t.Error(err)
	}
}
