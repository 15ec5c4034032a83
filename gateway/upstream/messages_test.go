package upstream

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/store/storetest"
	"queues/engine/upstream"
)

const (
	messageID = "5fea7756-0ea4-451a-a703-a558b933e274"
	askForAll = `"AttributeNames":["All"],"MessageAttributeNames":["All"]`
)

// fullMessage returns a message with every field that a sender can set.
func fullMessage() engine.Message {
	m := storetest.FullMessage()
	m.Body, m.Group, m.Dedup = "m", "g", "d"
	return m
}

const fullAttributes = `"MessageAttributes":{"b":{"DataType":"Number","StringValue":"1"},"a":{"DataType":"Binary.gif","BinaryValue":"/w=="}}`

// Without a zero, the upstream would apply its own delay, wait or visibility timeout.
func TestZerosAreSent(t *testing.T) {
	r := newOrders(t)
	_, err := r.Receive(t.Context(), upstream.Poll{Max: 1})
	r.must(err)
	r.wantCall("ReceiveMessage", `"MaxNumberOfMessages":1,"WaitTimeSeconds":0,"VisibilityTimeout":0,`+askForAll)

	_, err = r.ChangeVisibility(t.Context(), []engine.HandleChange{{Handle: "h"}})
	r.must(err)
	r.wantCall("ChangeMessageVisibility", `"ReceiptHandle":"h","VisibilityTimeout":0`)

	r.respondWith(http.StatusOK, `{"Successful":[{"Id":"0"}]}`)
	_, err = r.Send(t.Context(), []engine.NewMessage{{Message: engine.Message{Body: "m"}, Delay: new(time.Duration(0))}})
	r.must(err)
	r.wantCall("SendMessageBatch", `"Entries":[{"Id":"0","MessageBody":"m","DelaySeconds":0}]`)
}

func TestSendPassesEachField(t *testing.T) {
	r := newOrders(t)
	r.respondWith(http.StatusOK, `{"Successful":[{"Id":"0","MessageId":"`+messageID+`","SequenceNumber":"18849496460467696128"}]}`)
	sent, err := r.Send(t.Context(), []engine.NewMessage{{Message: fullMessage()}})
	r.must(err)
	r.wantCall("SendMessageBatch", `"Entries":[{"Id":"0","MessageBody":"m","MessageGroupId":"g","MessageDeduplicationId":"d",
		"MessageSystemAttributes":{"AWSTraceHeader":{"DataType":"String","StringValue":"Root=1"}},`+fullAttributes+`}]`)
	wantEqual(t, "Send()", sent, []engine.Sent{{ID: engine.MessageID(uuid.MustParse(messageID)), UpstreamSequence: "18849496460467696128"}})
}

func TestSendOmitsPublishOptions(t *testing.T) {
	r := newOrders(t)
	r.respondWith(http.StatusOK, `{"Successful":[{"Id":"0"}]}`)
	attributes := []engine.Attribute{
		{Name: "AWS.SNS.SMS.SMSType", Type: "String", Value: []byte("Transactional")},
		{Name: "shop", Type: "String", Value: []byte("eu")},
	}

	_, err := r.Send(t.Context(), []engine.NewMessage{{Message: engine.Message{Body: "m", Attributes: attributes}}})
	r.must(err)

	r.wantCall("SendMessageBatch", `"Entries":[{"Id":"0","MessageBody":"m","MessageAttributes":{"shop":{"DataType":"String","StringValue":"eu"}}}]`)
}

func TestSendIsSplitAtTheLimitsOfABatch(t *testing.T) {
	r := newOrders(t)
	var batches []int
	taken := 0
	r.handler = func(w http.ResponseWriter, _ *http.Request) {
		var in struct{ Entries []struct{ ID string } }
		r.must(json.Unmarshal([]byte(r.last().body), &in))
		batches = append(batches, len(in.Entries))
		var results []string
		for _, entry := range in.Entries {
			results = append(results, fmt.Sprintf(`{"Id":%q,"SequenceNumber":"%d"}`, entry.ID, taken))
			taken++
		}
		slices.Reverse(results) // SQS promises no order
		fmt.Fprintf(w, `{"Successful":[%s]}`, strings.Join(results, ","))
	}
	messages := make([]engine.NewMessage, 13)
	messages[10].Body = strings.Repeat("x", maxBatchBytes-1)
	messages[11].Body = "x"
	messages[12].Body = "x"

	sent, err := r.Send(t.Context(), messages)
	r.must(err)
	wantEqual(t, "the batch sizes", batches, []int{10, 2, 1})
	wantEqual(t, "the number of results", len(sent), len(messages))
	for i, s := range sent {
		wantEqual(t, "UpstreamSequence", s.UpstreamSequence, strconv.Itoa(i))
	}
}

func TestDeletePassesItsHandles(t *testing.T) {
	r := newOrders(t)
	outcomes, err := r.Delete(t.Context(), []string{"a", "b"})
	r.must(err)
	r.wantCall("DeleteMessageBatch", `"Entries":[{"Id":"0","ReceiptHandle":"a"},{"Id":"1","ReceiptHandle":"b"}]`)
	wantEqual(t, "Delete()", outcomes, []error{nil, nil})
}

// upstreamTime is far from this machine's.
var upstreamTime = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)

func (r *remote) respondWithMessage(message string) {
	r.respondWith(http.StatusOK, `{"Messages":[{`+message+`}]}`, "Date", upstreamTime.Format(http.TimeFormat))
}

func TestReceivedMessageHasEachField(t *testing.T) {
	r := newOrders(t)
	sent := upstreamTime.Add(-time.Minute)
	first := upstreamTime.Add(-time.Second)
	r.respondWithMessage(fmt.Sprintf(`"MessageId":%q,"ReceiptHandle":"h","Body":"m",%s,"Attributes":{
		"SenderId":"AIDA","AWSTraceHeader":"Root=1","MessageGroupId":"g","MessageDeduplicationId":"d","SequenceNumber":"7",
		"ApproximateReceiveCount":"3","SentTimestamp":"%d","ApproximateFirstReceiveTimestamp":"%d",
		"DeadLetterQueueSourceArn":"arn:aws:sqs:eu-west-1:123456789012:source"}`, messageID, fullAttributes, sent.UnixMilli(), first.UnixMilli()))

	got, err := r.Receive(t.Context(), upstream.Poll{Max: 10, Wait: 20 * time.Second, Visibility: 30 * time.Second, AttemptID: "a"})
	r.must(err)
	r.wantCall("ReceiveMessage", `"MaxNumberOfMessages":10,"WaitTimeSeconds":20,"VisibilityTimeout":30,"ReceiveRequestAttemptId":"a",`+askForAll)
	want := engine.Delivery{
		Message:          fullMessage(),
		Handle:           "h",
		UpstreamSequence: "7",
		Receives:         3,
		Sent:             sent,
		FirstReceived:    first,
		Source:           engine.QueueName{Namespace: engine.Namespace{Account: "123456789012", Region: "eu-west-1"}, Name: "source"},
	}
	want.ID = engine.MessageID(uuid.MustParse(messageID))
	want.Sender = "AIDA"
	wantEqual(t, "Receive()", got, []upstream.Received{{Delivery: want, Age: time.Minute}})
}

func TestReceivedMessageWithMissingFields(t *testing.T) {
	r := newOrders(t)
	receive := func(message string) upstream.Received {
		r.respondWithMessage(message)
		got, err := r.Receive(t.Context(), upstream.Poll{Max: 1})
		r.must(err)
		return got[0]
	}

	got := receive(`"MessageId":"one","ReceiptHandle":"h"`)
	wantEqual(t, "Receives, Sent, FirstReceived and Age", []any{got.Receives, got.Sent, got.FirstReceived, got.Age}, []any{1, upstreamTime, upstreamTime, time.Duration(0)})
	wantEqual(t, "the ID of a repeated message", receive(`"MessageId":"one","ReceiptHandle":"again"`).ID, got.ID)
	if receive(`"MessageId":"two","ReceiptHandle":"h"`).ID == got.ID {
		t.Errorf("Receive() gave the messages one and two the same ID %s, want different IDs", got.ID)
	}

	for _, unusable := range []string{`"MessageId":"one"`, `"ReceiptHandle":"h"`} {
		r.respondWithMessage(unusable)
		_, err := r.Receive(t.Context(), upstream.Poll{Max: 1})
		wantError(t, err, engine.UpstreamFailed, "without an id or a receipt handle")
	}
}

// AWS has no pointers, so no sender can stop a pull from there with a body that looks like one.
func TestPointerOfAnotherServerIsRecognized(t *testing.T) {
	body := engine.PointerTo(&engine.LargeBody{}, "https://example.com").Body()
	for url, want := range map[string]bool{"https://example.com/123456789012/orders": true, ordersURL: false} {
		r := newRemote(t, upstream.Address{URL: url, Region: "eu-west-1"})
		r.respondWithMessage(fmt.Sprintf(`"MessageId":"1","ReceiptHandle":"h","Body":%q`, body))
		got, err := r.Receive(t.Context(), upstream.Poll{Max: 1})
		r.must(err)
		wantEqual(t, "IsPointer from "+url, got[0].IsPointer, want)
	}
}
