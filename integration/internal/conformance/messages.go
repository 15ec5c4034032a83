package conformance

import (
	"fmt"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

// Send sends a message that has only a body.
func (e *Env) Send(t *testing.T, queue Queue, body string) *sqs.SendMessageOutput {
	t.Helper()
	return e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: &body})
}

// SendToGroup sends messages to a message group, one by one. In a FIFO queue, each gets a new deduplication ID.
func (e *Env) SendToGroup(t *testing.T, queue Queue, group string, bodies ...string) {
	t.Helper()
	for _, body := range bodies {
		in := sqs.SendMessageInput{MessageBody: &body, MessageGroupId: &group}
		if queue.IsFIFO() {
			in.MessageDeduplicationId = new(e.NewName())
		}
		e.SendWith(t, queue, in)
	}
}

// SendWith calls SendMessage, which must succeed.
func (e *Env) SendWith(t *testing.T, queue Queue, in sqs.SendMessageInput) *sqs.SendMessageOutput {
	t.Helper()
	in.QueueUrl = &queue.URL
	out, err := e.SQS.SendMessage(t.Context(), &in)
	e.WantSuccess(t, err)
	return out
}

// Receive returns the available messages with all their attributes, and stops the case unless there are exactly n.
func (e *Env) Receive(t *testing.T, queue Queue, n int) []types.Message {
	t.Helper()
	return e.ReceiveWith(t, queue, n, sqs.ReceiveMessageInput{
		MaxNumberOfMessages:         10,
		MessageAttributeNames:       []string{"All"},
		MessageSystemAttributeNames: []types.MessageSystemAttributeName{"All"},
	})
}

// ReceiveOne is Receive for exactly one message.
func (e *Env) ReceiveOne(t *testing.T, queue Queue) types.Message {
	t.Helper()
	return e.Receive(t, queue, 1)[0]
}

// ReceiveWith calls ReceiveMessage, and stops the case unless it gets exactly n messages. A local run makes one
// call. A remote run repeats a long poll until it has n messages, because one call can miss messages on AWS.
func (e *Env) ReceiveWith(t *testing.T, queue Queue, n int, in sqs.ReceiveMessageInput) (messages []types.Message) {
	t.Helper()
	in.QueueUrl = &queue.URL
	if e.Remote() {
		in.WaitTimeSeconds = max(in.WaitTimeSeconds, 1)
	}

	e.WantSettled(t, func() error {
		t.Helper()
		out, err := e.SQS.ReceiveMessage(t.Context(), &in)
		e.WantSuccess(t, err)

		messages = append(messages, out.Messages...)
		if len(messages) < n {
			in.MaxNumberOfMessages = min(in.MaxNumberOfMessages, int32(n-len(messages)))
			return fmt.Errorf("ReceiveMessage returned %.200q; want %d messages", Bodies(messages), n)
		}
		return nil
	})

	if len(messages) > n {
		t.Fatalf("ReceiveMessage returned %.200q; want %d messages", Bodies(messages), n)
	}
	return messages
}

// WantMessages receives the available messages, checks their bodies, and returns them in the order of bodies. In a
// remote run they may arrive in any order, except within a group of a FIFO queue.
func (e *Env) WantMessages(t *testing.T, queue Queue, bodies ...string) []types.Message {
	t.Helper()
	messages := e.Receive(t, queue, len(bodies))
	if e.Remote() {
		messages = reorder(messages, bodies, queue.IsFIFO())
	}

	if err := Diff("the received bodies", Bodies(messages), bodies); err != nil {
		t.Fatal(err)
	}
	return messages
}

// reorder sorts messages like bodies, as far as SQS could have returned them in that order.
func reorder(messages []types.Message, bodies []string, fifo bool) (sorted []types.Message) {
	for _, body := range bodies {
		blocked := map[string]bool{}
		for i, message := range messages {
			group := message.Attributes["MessageGroupId"]
			if aws.ToString(message.Body) == body && !blocked[group] {
				sorted = append(sorted, message)
				messages = slices.Delete(messages, i, i+1)
				break
			}
			blocked[group] = fifo
		}
	}
	return append(sorted, messages...)
}

// WantNoMessage checks that no message is available. A remote run polls for one second.
func (e *Env) WantNoMessage(t *testing.T, queue Queue) {
	t.Helper()
	e.Receive(t, queue, 0)
}

// Delete deletes received messages, one by one.
func (e *Env) Delete(t *testing.T, queue Queue, messages ...types.Message) {
	t.Helper()
	for _, message := range messages {
		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
		e.WantSuccess(t, err)
	}
}

// ChangeVisibility sets a received message's visibility timeout.
func (e *Env) ChangeVisibility(t *testing.T, queue Queue, message types.Message, seconds int32) {
	t.Helper()
	_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
		QueueUrl:          &queue.URL,
		ReceiptHandle:     message.ReceiptHandle,
		VisibilityTimeout: seconds,
	})
	e.WantSuccess(t, err)
}

// Release makes received messages visible again, one by one.
func (e *Env) Release(t *testing.T, queue Queue, messages ...types.Message) {
	t.Helper()
	for _, message := range messages {
		e.ChangeVisibility(t, queue, message, 0)
	}
}

// Bodies returns the bodies of messages, in order.
func Bodies(messages []types.Message) []string {
	bodies := make([]string, len(messages))
	for i, message := range messages {
		bodies[i] = aws.ToString(message.Body)
	}
	return bodies
}
