package sqs_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

// hideForAnHour keeps received messages in flight however long a case takes.
var hideForAnHour = Attributes{"VisibilityTimeout": "3600"}

// fullOrShortRun returns the size of a repeated test, which is smaller with -short.
func fullOrShortRun(full, short int) int {
	if testing.Short() {
		return short
	}
	return full
}

// series returns n bodies, from PREFIX-1 to PREFIX-n.
func series(prefix string, n int) []string {
	bodies := make([]string, n)
	for i := range bodies {
		bodies[i] = fmt.Sprintf("%s-%d", prefix, i+1)
	}
	return bodies
}

// groupOf returns the message group that a body names: "a-2" belongs to group "a".
func groupOf(body string) string {
	group, _, _ := strings.Cut(body, "-")
	return group
}

// byGroup splits bodies by [groupOf], and keeps their order.
func byGroup(bodies []string) map[string][]string {
	groups := map[string][]string{}
	for _, body := range bodies {
		groups[groupOf(body)] = append(groups[groupOf(body)], body)
	}
	return groups
}

// sendFIFO sends a message with an explicit deduplication ID.
func sendFIFO(t *testing.T, e *Env, queue Queue, body, group, deduplicationID string) *sqs.SendMessageOutput {
	t.Helper()
	return e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: &body, MessageGroupId: &group, MessageDeduplicationId: &deduplicationID})
}

// sendInGroups sends each body to the group that it names. The body is also the deduplication ID.
func sendInGroups(t *testing.T, e *Env, queue Queue, bodies ...string) {
	t.Helper()
	for _, body := range bodies {
		sendFIFO(t, e, queue, body, groupOf(body), body)
	}
}

// plainEntries returns batch entries whose IDs are their bodies.
func plainEntries(bodies ...string) []types.SendMessageBatchRequestEntry {
	entries := make([]types.SendMessageBatchRequestEntry, len(bodies))
	for i, body := range bodies {
		entries[i] = types.SendMessageBatchRequestEntry{Id: &body, MessageBody: &body}
	}
	return entries
}

// groupedEntries is like plainEntries, but sets the IDs that [sendInGroups] sets, as far as the queue accepts them.
func groupedEntries(queue Queue, bodies ...string) []types.SendMessageBatchRequestEntry {
	entries := plainEntries(bodies...)
	for i, body := range bodies {
		entries[i].MessageGroupId = new(groupOf(body))
		if queue.IsFIFO() {
			entries[i].MessageDeduplicationId = &body
		}
	}
	return entries
}

// sendEntries sends entries in batches of ten. Each must succeed.
func sendEntries(t *testing.T, e *Env, queue Queue, entries []types.SendMessageBatchRequestEntry) (results []types.SendMessageBatchResultEntry) {
	t.Helper()
	for batch := range slices.Chunk(entries, 10) {
		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: &queue.URL, Entries: batch})
		e.WantSuccess(t, err)
		if len(out.Successful) != len(batch) || len(out.Failed) > 0 {
			t.Fatalf("SendMessageBatch returned %s; want %d successful entries", e.LastResponse().Body, len(batch))
		}
		results = append(results, out.Successful...)
	}
	return results
}

// wantReceive receives messages with all their system attributes, and checks their bodies and their order.
func wantReceive(t *testing.T, e *Env, queue Queue, in sqs.ReceiveMessageInput, bodies ...string) []types.Message {
	t.Helper()
	in.MessageSystemAttributeNames = []types.MessageSystemAttributeName{"All"}
	messages := e.ReceiveWith(t, queue, len(bodies), in)

	if err := Diff("the received bodies", Bodies(messages), bodies); err != nil {
		t.Fatal(err)
	}
	return messages
}

// wantNext is wantReceive for a call that asks for just these messages, and leaves any others in the queue.
func wantNext(t *testing.T, e *Env, queue Queue, bodies ...string) []types.Message {
	t.Helper()
	return wantReceive(t, e, queue, sqs.ReceiveMessageInput{MaxNumberOfMessages: int32(len(bodies))}, bodies...)
}

// receiveUpTo makes one call, and returns however many messages it gets.
func receiveUpTo(t *testing.T, e *Env, queue Queue, limit, waitSeconds int32) []types.Message {
	t.Helper()
	out, err := e.SQS.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{
		QueueUrl:                    &queue.URL,
		MaxNumberOfMessages:         limit,
		WaitTimeSeconds:             waitSeconds,
		MessageSystemAttributeNames: []types.MessageSystemAttributeName{"All"},
	})
	e.WantSuccess(t, err)
	return out.Messages
}

// receiveRaw makes one raw call, because the SDK omits a timeout or wait time of zero.
func receiveRaw(t *testing.T, e *Env, args request.Args) []types.Message {
	t.Helper()
	response := e.RawSQS(t, "ReceiveMessage", args)
	e.WantSuccess(t, response.Err())

	messages, err := decodeMessages(response)
	e.WantSuccess(t, err)
	return messages
}

// peekBodies receives up to limit messages with a visibility timeout of zero, and returns their bodies.
func peekBodies(t *testing.T, e *Env, queue Queue, limit int) []string {
	t.Helper()
	return Bodies(receiveRaw(t, e, request.Args{"QueueUrl": queue.URL, "MaxNumberOfMessages": limit, "VisibilityTimeout": 0}))
}

// wantSystemAttributes checks the system attributes that want names. A value may be [Absent].
func wantSystemAttributes(t *testing.T, message types.Message, want Attributes) {
	t.Helper()
	if err := DiffAttributes("the system attributes of "+aws.ToString(message.Body), message.Attributes, want); err != nil {
		t.Error(err)
	}
}

// wantOneOfOrders checks bodies that may arrive in several orders. Each order is a list separated by spaces.
func wantOneOfOrders(t *testing.T, messages []types.Message, orders ...string) {
	t.Helper()
	if got := strings.Join(Bodies(messages), " "); !slices.Contains(orders, got) {
		t.Errorf("received %q; want one of %q", got, orders)
	}
}

// deleteInBatch deletes up to ten messages with one call.
func deleteInBatch(t *testing.T, e *Env, queue Queue, messages ...types.Message) {
	t.Helper()
	out, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{QueueUrl: &queue.URL, Entries: deleteEntries(messages)})
	e.WantSuccess(t, err)
	WantEqual(t, "the failed entries of DeleteMessageBatch", out.Failed, nil)
	WantEqual(t, "the number of successful entries", len(out.Successful), len(messages))
}

// releaseInBatch makes up to ten messages visible with one call.
func releaseInBatch(t *testing.T, e *Env, queue Queue, messages ...types.Message) {
	t.Helper()
	var entries request.List
	for i, message := range messages {
		entries = append(entries, request.Args{"Id": strconv.Itoa(i), "ReceiptHandle": *message.ReceiptHandle, "VisibilityTimeout": 0})
	}

	// The SDK would omit a timeout of zero.
	response := e.RawSQS(t, "ChangeMessageVisibilityBatch", request.Args{"QueueUrl": queue.URL, "Entries": entries})
	e.WantSuccess(t, response.Err())
	if strings.Contains(response.Body, "SenderFault") {
		t.Fatalf("ChangeMessageVisibilityBatch returned %s; want no failed entry", response.Body)
	}
}

func purgeQueue(t *testing.T, e *Env, queue Queue) {
	t.Helper()
	_, err := e.SQS.PurgeQueue(t.Context(), &sqs.PurgeQueueInput{QueueUrl: &queue.URL})
	e.WantSuccess(t, err)
}

// runWorkers calls work n times at once. It waits for all calls, and then stops the case if one has failed.
func runWorkers(t *testing.T, n int, work func(worker int)) {
	var workers sync.WaitGroup
	for i := range n {
		workers.Go(func() { work(i) })
	}
	workers.Wait()

	if t.Failed() {
		t.FailNow()
	}
}
