package sqs_test

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

// Sources that several files cite.
var (
	metadataGuide       = SQSGuide("sqs-message-metadata")
	visibilityGuide     = SQSGuide("sqs-visibility-timeout")
	attributesRecording = Observed("https://github.com/yavosh/pail/blob/dce699b0265e3d46ed0b1cf42fc8aebb5b4b744b/test/diff/testdata/golden/sqs-message-attributes.json")
)

// missingParameter returns the error for an absent parameter.
func missingParameter(name string) Error {
	return Error{Code: MissingParameter, Text: "The request must contain the parameter " + name + "."}
}

// invalidParameter returns the error that quotes a parameter's value and gives a reason.
func invalidParameter(name string, value any, reason string) Error {
	return Error{Code: InvalidParameterValue, Text: fmt.Sprintf("Value %v for parameter %s is invalid. Reason: %s", value, name, reason)}
}

// numberedBodies returns the bodies "0", "1" and so on.
func numberedBodies(n int) (bodies []string) {
	for i := range n {
		bodies = append(bodies, strconv.Itoa(i))
	}
	return bodies
}

// sendInBatches sends messages to a standard queue, ten at a time, and returns their message IDs.
func sendInBatches(t *testing.T, e *Env, queue Queue, bodies ...string) (messageIDs []string) {
	t.Helper()

	for batch := range slices.Chunk(bodies, 10) {
		input := sqs.SendMessageBatchInput{QueueUrl: &queue.URL}
		for i, body := range batch {
			input.Entries = append(input.Entries, types.SendMessageBatchRequestEntry{Id: new(strconv.Itoa(i)), MessageBody: &body})
		}

		out, err := e.SQS.SendMessageBatch(t.Context(), &input)
		e.WantSuccess(t, err)
		WantEqual(t, "the failed entries", out.Failed, nil)

		for _, entry := range out.Successful {
			messageIDs = append(messageIDs, aws.ToString(entry.MessageId))
		}
	}
	return messageIDs
}

// putInFlight sends the message "b" to a standard or FIFO queue, and receives it.
func putInFlight(t *testing.T, e *Env, queue Queue) types.Message {
	t.Helper()

	sendToAnyQueue(t, e, queue, "b")
	return e.WantMessages(t, queue, "b")[0]
}

// receiveWithTimeout receives one message with a positive visibility timeout.
func receiveWithTimeout(t *testing.T, e *Env, queue Queue, seconds int32) types.Message {
	t.Helper()
	return e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{VisibilityTimeout: seconds})[0]
}

// receiveWithZeroTimeout receives exactly n messages with their system attributes, and leaves them visible. It
// sends a raw request, because the SDK omits a visibility timeout of zero.
func receiveWithZeroTimeout(t *testing.T, e *Env, queue Queue, n int) (messages []types.Message) {
	t.Helper()
	args := request.Args{"QueueUrl": queue.URL, "VisibilityTimeout": 0, "MaxNumberOfMessages": 10, "AttributeNames": request.List{"All"}}
	if e.Remote() {
		args["MaxNumberOfMessages"] = n // or AWS may repeat a message in its response
	}

	e.WantSettled(t, func() (err error) {
		response := e.RawSQS(t, "ReceiveMessage", args)
		e.WantSuccess(t, response.Err())

		messages, err = decodeMessages(response)
		e.WantSuccess(t, err)
		return Diff("the number of received messages", len(messages), n)
	})
	return messages
}

// decodeMessages reads the messages and their system attributes from a response of ReceiveMessage.
func decodeMessages(response *Response) (messages []types.Message, err error) {
	if !response.IsXML() {
		var out struct{ Messages []types.Message }
		err = json.Unmarshal([]byte(response.Body), &out)
		return out.Messages, err
	}

	var out struct {
		Messages []struct {
			types.Message
			Attribute []struct {
				Name  string
				Value string
			}
		} `xml:"ReceiveMessageResult>Message"`
	}
	err = xml.Unmarshal([]byte(response.Body), &out)

	for _, element := range out.Messages {
		element.Attributes = Attributes{}
		for _, attribute := range element.Attribute {
			element.Attributes[attribute.Name] = attribute.Value
		}
		messages = append(messages, element.Message)
	}
	return messages, err
}

// wantLongPollToTake checks that a long poll gets one message after a time of at most 20 seconds, and returns it.
func wantLongPollToTake(t *testing.T, e *Env, queue Queue, want time.Duration) types.Message {
	t.Helper()

	start := time.Now()
	messages := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{
		WaitTimeSeconds:             20,
		MaxNumberOfMessages:         10,
		MessageSystemAttributeNames: systemAttributeNames{"All"},
	})
	e.WantElapsed(t, start, want)
	return messages[0]
}

// wantHiddenFor checks that one message becomes visible after a time, and receives it. In simulated time, the check
// is exact to the millisecond.
func wantHiddenFor(t *testing.T, e *Env, queue Queue, want time.Duration) types.Message {
	t.Helper()
	if !e.SimulatedTime() {
		return wantLongPollToTake(t, e, queue, want)
	}

	time.Sleep(want - time.Millisecond)
	e.WantNoMessage(t, queue)

	time.Sleep(time.Millisecond)
	return e.ReceiveOne(t, queue)
}

// wantRedelivery checks that again is the same message as first, with a new receipt handle and this receive count.
func wantRedelivery(t *testing.T, first, again types.Message, receiveCount int) {
	t.Helper()

	WantEqual(t, "MessageId", again.MessageId, first.MessageId)
	WantEqual(t, "Body", again.Body, first.Body)
	WantEqual(t, "ApproximateReceiveCount", again.Attributes["ApproximateReceiveCount"], strconv.Itoa(receiveCount))
	if handle := aws.ToString(again.ReceiptHandle); handle == aws.ToString(first.ReceiptHandle) {
		t.Errorf("two receives returned the receipt handle %q; want a new one", handle)
	}
}

// wantDistinct checks that there are n values, and that none is repeated.
func wantDistinct(t *testing.T, what string, values []string, n int) {
	t.Helper()
	if distinct := len(slices.Compact(slices.Sorted(slices.Values(values)))); len(values) != n || distinct != n {
		t.Errorf("got %d %s, of which %d are distinct; want %d distinct ones", len(values), what, distinct, n)
	}
}

// entryFailure is an expected failure of one entry in a batch.
type entryFailure struct {
	id  string
	err Error
}

// wantBatchResult checks the entries in the output of any batch action. Their order matters only in a local run,
// because AWS promises none.
func wantBatchResult(t *testing.T, e *Env, output any, successfulIDs []string, failures ...entryFailure) {
	t.Helper()

	gotIDs, failed := batchResult(output)
	if e.Remote() {
		slices.Sort(gotIDs)
		successfulIDs = slices.Sorted(slices.Values(successfulIDs))
		slices.SortFunc(failed, func(a, b types.BatchResultErrorEntry) int {
			return strings.Compare(aws.ToString(a.Id), aws.ToString(b.Id))
		})
		slices.SortFunc(failures, func(a, b entryFailure) int { return strings.Compare(a.id, b.id) })
	}
	WantEqual(t, "the successful entries", gotIDs, successfulIDs)

	var got, want []string
	for _, entry := range failed {
		got = append(got, fmt.Sprintf("%s: %s, SenderFault=%t", aws.ToString(entry.Id), aws.ToString(entry.Code), entry.SenderFault))
	}
	for _, failure := range failures {
		want = append(want, fmt.Sprintf("%s: %s, SenderFault=true", failure.id, failure.err.Code))
	}
	if err := Diff("the failed entries", got, want); err != nil {
		t.Fatal(err)
	}

	for i, failure := range failures {
		e.WantErrorText(t, aws.ToString(failed[i].Message), failure.err)
	}
}

func batchResult(output any) (successfulIDs []string, failed []types.BatchResultErrorEntry) {
	switch out := output.(type) {
	case *sqs.SendMessageBatchOutput:
		for _, entry := range out.Successful {
			successfulIDs = append(successfulIDs, aws.ToString(entry.Id))
		}
		return successfulIDs, out.Failed

	case *sqs.DeleteMessageBatchOutput:
		for _, entry := range out.Successful {
			successfulIDs = append(successfulIDs, aws.ToString(entry.Id))
		}
		return successfulIDs, out.Failed

	case *sqs.ChangeMessageVisibilityBatchOutput:
		for _, entry := range out.Successful {
			successfulIDs = append(successfulIDs, aws.ToString(entry.Id))
		}
		return successfulIDs, out.Failed
	}
	panic(fmt.Sprintf("%T is not the output of a batch action", output))
}

// wantExactResponse checks the headers and bytes of the last response: jsonBody with its keys in any order, or
// xmlResult in the action's envelope.
func wantExactResponse(t *testing.T, e *Env, action, jsonBody, xmlResult string) {
	t.Helper()
	response := e.LastResponse()

	requestID := response.Header.Get("X-Amzn-Requestid")
	WantMatch(t, "the request ID", requestID, UUIDPattern)
	WantMatch(t, "Date", response.Header.Get("Date"), ".+")
	WantEqual(t, "Content-Length", response.Header.Get("Content-Length"), strconv.Itoa(len(response.Body)))
	WantEqual(t, "X-Amzn-Query-Error", response.Header.Get("X-Amzn-Query-Error"), "")

	if e.Protocol == Query {
		want := `<?xml version="1.0"?><` + action + `Response xmlns="http://queue.amazonaws.com/doc/2012-11-05/">` + xmlResult +
			`<ResponseMetadata><RequestId>` + requestID + `</RequestId></ResponseMetadata></` + action + `Response>`
		WantEqual(t, "Content-Type", response.Header.Get("Content-Type"), "text/xml")
		WantEqual(t, "the response", response.Body, want)
		return
	}

	// The length reveals extra white space.
	WantEqual(t, "Content-Type", response.Header.Get("Content-Type"), "application/x-amz-json-1.0")
	WantEqual(t, "the length of "+response.Body, len(response.Body), len(jsonBody))
	if jsonBody != "" {
		var got, want any
		e.WantSuccess(t, json.Unmarshal([]byte(response.Body), &got))
		e.WantSuccess(t, json.Unmarshal([]byte(jsonBody), &want))
		WantEqual(t, "the response", got, want)
	}
}

// wantResponseWithout checks that the last response does not mention any of the names, not even as an empty member.
func wantResponseWithout(t *testing.T, e *Env, names ...string) {
	t.Helper()
	for _, name := range names {
		if body := e.LastResponse().Body; strings.Contains(body, name) {
			t.Errorf("the response is %.1000s; want no %s in it", body, name)
		}
	}
}

// createStandardOrFIFO is for tables that cover both types of queue.
func createStandardOrFIFO(t *testing.T, e *Env, fifo bool, attributes Attributes) Queue {
	t.Helper()
	if fifo {
		return e.CreateFIFOQueue(t, attributes)
	}
	return e.CreateQueue(t, attributes)
}

// sendToAnyQueue sends a message, with a group and a deduplication ID if the queue needs them.
func sendToAnyQueue(t *testing.T, e *Env, queue Queue, body string) {
	t.Helper()
	if queue.IsFIFO() {
		e.SendToGroup(t, queue, "g", body)
	} else {
		e.Send(t, queue, body)
	}
}
