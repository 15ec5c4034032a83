package requestlog_test

import (
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/gateway/requestlog"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

func TestEveryErrorHasAdvice(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	for _, kind := range append(sqs.Service.Kinds(), protocol.MissingAction) {
		e.trace("a", engine.ActionFind, idOf(0)).End("", kind.Status, 0, &requestlog.Failure{Code: kind.Shape})
		if got := e.advice(); !strings.HasSuffix(got, ".") {
			t.Errorf("%s: want a sentence, got %q", kind.Shape, got)
		}
	}
}

func TestAdviceFitsTheCall(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{Limits: gateway.Limits{MaxBody: 4096}})
	e.serve(request("a@eu-west-1", "CreateQueue", `"QueueName":"order-events"`))
	e.serve(request("111111111111", "CreateQueue", `"QueueName":"theirs"`))
	e.create("q", `"MaximumMessageSize":"1024"`)
	e.create("orders.fifo", `"FifoQueue":"true","VisibilityTimeout":"139"`)
	e.do("a", "SendMessage", "orders.fifo", body, `"MessageGroupId":"g","MessageDeduplicationId":"1"`)
	wantEqual(t, "advice for a success", e.advice(), "")
	_, handle := e.receive("a", "orders.fifo")
	e.clock.Advance(3 * time.Minute)

	for _, c := range []struct {
		action  string
		queue   string
		members string
		want    string
	}{
		{"SendMessage", "order-events", body, "The queue order-events exists in eu-west-1. This call was signed for us-east-1, so correct the client's region."},
		{"SendMessage", "theirs", body, "The queue theirs exists in us-east-1 of account 111111111111. This call asked for account 000000000000,"},
		{"SendMessage", "no name", body, "The queue URL is missing or malformed."},
		{"SendMessage", "orders.fifo", body, "Every message sent to a FIFO queue needs a message group ID."},
		{"SendMessage", "orders.fifo", body + `,"MessageGroupId":"g"`, "Give each message a deduplication ID"},
		{"SendMessage", "q", body + `,"MessageDeduplicationId":"d"`, "Only FIFO queues accept"},
		{"SendMessage", "q", `"MessageBody":"` + strings.Repeat("x", 2000) + `"`, "The size limit includes the body and the attributes."},
		{"SendMessage", "q", `"MessageBody":"` + strings.Repeat("x", 5000) + `"`, "The request exceeds --max-request-bytes."},
		{"DeleteMessage", "q", handle, "The receipt handle belongs to another queue."},
		{"DeleteMessage", "orders.fifo", handle, "The message was in flight for 3 min and the delete arrived 41 s late. Raise the visibility timeout of orders.fifo, or"},
		{"ChangeMessageVisibility", "orders.fifo", handle + `,"VisibilityTimeout":5`, "The message was in flight for 3 min and the change arrived"},
		{"SendMessage", "orders.fifo", body + `,"MessageGroupId":"g","MessageDeduplicationId":"2","DelaySeconds":1`, "Only FIFO queues accept"},
		{"SendMessageBatch", "orders.fifo", `"Entries":[{"Id":"a",` + body + `}]`, "Every message sent to a FIFO queue needs a message group ID."},
		{"SendMessageBatch", "q", `"Entries":[{"Id":"a",` + body + `},{"Id":"b",` + body + `,"MessageDeduplicationId":"d"}]`, "Only FIFO queues accept"},
		{"DeleteMessageBatch", "orders.fifo", `"Entries":[{"Id":"a",` + handle + `}]`, "The message was in flight for 3 min and the delete arrived"},
		{"SendMessage", "later", body, "The queue later does not exist in us-east-1 of account 000000000000."},
	} {
		answer := e.do("a", c.action, c.queue, c.members)
		if got := e.advice(); !strings.HasPrefix(got, c.want) {
			t.Errorf("Advice() for %s on %s = %q, want the prefix %q; the response was %s", c.action, c.queue, got, c.want, answer)
		}
	}

	if _, err := e.engine.CreateQueue(t.Context(), engine.Principal{}, engine.CreateQueueParams{Name: engine.QueueName{Namespace: home, Name: "later"}}); err != nil {
		t.Fatal(err)
	}
	wantEqual(t, "advice that is read later", e.advice(), "later exists now. It was created after this call, or the caller has no permission to see it.")
}

func TestAdviceForSNSIsNotAboutQueues(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	advice := func(f requestlog.Failure) string {
		trace := e.Begin(requestlog.Who{Name: "a"})
		trace.SetSNS("orders", 0)
		trace.End("Publish", 400, 0, &f)
		return e.advice()
	}

	for _, kind := range sns.Service.Kinds() {
		got := advice(requestlog.Failure{Code: kind.Shape})
		if !strings.HasSuffix(got, ".") || strings.Contains(got, "queue URL") || strings.Contains(got, "STS") || strings.Contains(got, "task") {
			t.Errorf("%s: want a sentence that fits SNS, got %q", kind.Shape, got)
		}
	}

	if got := advice(requestlog.Failure{Code: "ServiceUnavailable", Limit: engine.LimitStoredBytes}); !strings.Contains(got, "a subscribed queue is full") {
		t.Errorf("Advice() for LimitStoredBytes = %q, want it to say that a subscribed queue is full", got)
	}

	for cause, want := range map[engine.Code]string{
		engine.TopicNotFound:  "The topic orders does not exist",
		engine.KeyDisabled:    "Publishing fails because the encryption key of a subscribed queue is unavailable.",
		engine.MessageTooLong: "The size limit includes the body and attributes of all copies",
	} {
		if got := advice(requestlog.Failure{Code: "ServiceUnavailable", Cause: cause}); !strings.HasPrefix(got, want) {
			t.Errorf("%v: got %q, want %q", cause, got, want)
		}
	}
}
