package sns_test

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"queues/cmd/queues/server"
	"queues/compat/eventsource"
	. "queues/integration/internal/conformance"
	"queues/integration/internal/testserver"
)

// lambdaFunction plays a function that is subscribed to a topic, through the Lambda Runtime API.
type lambdaFunction struct {
	topic        Topic
	subscription string

	env    *Env
	client *http.Client
}

// eventObject is a JSON object in an event. It is a map, because the spelling of its keys matters.
type eventObject = map[string]any

// startServerWithFunction subscribes a function in that region to a new topic.
func startServerWithFunction(t *testing.T, e *Env, region string) (*Env, *lambdaFunction) {
	t.Helper()
	port := testserver.NewPipeListener()
	e = e.StartServer(t, server.Config{
		Functions:       []eventsource.Function{{Name: "audit", Listen: "127.0.0.1:0"}},
		LambdaListeners: []net.Listener{LoopbackListener{Listener: port}},
	})

	f := &lambdaFunction{
		topic:  e.CreateTopic(t, nil),
		env:    e,
		client: &http.Client{Transport: &http.Transport{DialContext: port.Dial}},
	}
	t.Cleanup(f.client.CloseIdleConnections)

	f.subscription = subscribeEndpoint(t, e, f.topic, "lambda", "arn:aws:lambda:"+region+":"+e.Account+":function:audit")
	return e, f
}

// call waits for longer than any delay between retries.
func (f *lambdaFunction) call(t *testing.T, method, path, body string) (*Response, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, method, "http://127.0.0.1/2018-06-01/runtime/invocation/"+path, strings.NewReader(body))
	f.env.WantSuccess(t, err)
	res, err := f.client.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	return ReadResponse(t, res), nil
}

// handle takes the next event, ends its invocation with the outcome "response" or "error", and returns the Sns
// object of its only record.
func (f *lambdaFunction) handle(t *testing.T, outcome string) eventObject {
	t.Helper()
	next, err := f.call(t, http.MethodGet, "next", "")
	f.env.WantSuccess(t, err)
	_, err = f.call(t, http.MethodPost, next.Header.Get("Lambda-Runtime-Aws-Request-Id")+"/"+outcome, "{}")
	f.env.WantSuccess(t, err)

	var event map[string][]eventObject
	f.env.WantSuccess(t, json.Unmarshal([]byte(next.Body), &event))
	if len(event) != 1 || len(event["Records"]) != 1 {
		t.Fatalf("the event is %s; want only Records, with one record", next.Body)
	}

	record := event["Records"][0]
	wantMembers(t, record, eventObject{"EventSource": "aws:sns", "EventVersion": "1.0", "EventSubscriptionArn": f.subscription})
	notification, _ := record["Sns"].(eventObject)
	wantMembers(t, notification, eventObject{"Type": "Notification", "TopicArn": f.topic.ARN})
	return notification
}

func (f *lambdaFunction) wantNoEvent(t *testing.T) {
	t.Helper()
	if next, err := f.call(t, http.MethodGet, "next", ""); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("waiting for an event returned %+v, %v; want a timeout", next, err)
	}
}

// wantMembers checks the members that want names. A value may be [Absent].
func wantMembers(t *testing.T, got, want eventObject) {
	t.Helper()
	for name := range want {
		value, present := got[name]
		if !present {
			value = Absent
		}
		WantEqual(t, name, value, want[name])
	}
}

func TestFunctionDelivery(t *testing.T) {
	s := SNS(t, "Publish").SimulatedTime()
	recordsEnvelope := AWSTest("sns/lambda_subscription_invocation_carries_the_sns_records_envelope")
	ofKind := func(kind string) sns.PublishInput {
		return sns.PublishInput{Message: &kind, MessageAttributes: messageAttributes{"kind": stringValue(kind)}}
	}

	s.Local("EventHasSignedNotification", recordsEnvelope, func(t *testing.T, e *Env) {
		e, function := startServerWithFunction(t, e, e.Region)

		out := e.PublishWith(t, function.topic, sns.PublishInput{
			Message:           new("m"),
			Subject:           new("a subject"),
			MessageAttributes: messageAttributes{"text": stringValue("v"), "number": numberValue("7"), "bytes": binaryValue("\x00\xff")},
		})

		got := function.handle(t, "response")
		wantMembers(t, got, eventObject{
			"MessageId":        aws.ToString(out.MessageId),
			"Message":          "m",
			"Subject":          "a subject",
			"SignatureVersion": "1",
			"SigningCertURL":   Absent,
			"UnsubscribeURL":   Absent,
			"MessageAttributes": eventObject{
				"text":   eventObject{"Type": "String", "Value": "v"},
				"number": eventObject{"Type": "String", "Value": "7"},
				"bytes":  eventObject{"Type": "Binary", "Value": "AP8="},
			},
		})
		for name, pattern := range map[string]string{
			"Timestamp":      `\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z`,
			"Signature":      ".+",
			"SigningCertUrl": "http.+",
			"UnsubscribeUrl": "http.+",
		} {
			text, _ := got[name].(string)
			WantMatch(t, name, text, pattern)
		}
	})

	s.Local("PlainMessageHasNullSubjectAndEmptyAttributes", recordsEnvelope, func(t *testing.T, e *Env) {
		e, function := startServerWithFunction(t, e, e.Region)

		e.Publish(t, function.topic, "m")

		wantMembers(t, function.handle(t, "response"), eventObject{"Message": "m", "Subject": nil, "MessageAttributes": eventObject{}})
	})

	s.Local("FiltersForFunctionInOtherRegion", AWSTest("sns/cross_region_lambda_subscription_invokes_the_function_in_its_own_region"), func(t *testing.T, e *Env) {
		e, function := startServerWithFunction(t, e, "us-west-2")
		WantMatch(t, "SubscriptionArn", function.subscription, function.topic.ARN+":"+UUIDPattern)
		setSubscriptionAttribute(t, e, function.subscription, "FilterPolicy", `{"kind":["paid"]}`)

		e.PublishWith(t, function.topic, ofKind("viewed"))
		out := e.PublishWith(t, function.topic, ofKind("paid"))

		wantMembers(t, function.handle(t, "response"), eventObject{"Message": "paid", "MessageId": aws.ToString(out.MessageId)})
		function.wantNoEvent(t)
	})

	oncePerEntry := Observed("https://github.com/aws/aws-emulator-evaluation-suite/blob/4df2823bafface2ada35f482c07ff6668cc078e1/behavioral/" +
		"lambda__sns__sqs/check_snstrig_publish_batch_invokes_the_function_once_per_matching_entry.py")
	s.Action("PublishBatch").Local("EachMatchingEntryIsOneEvent", oncePerEntry, func(t *testing.T, e *Env) {
		e, function := startServerWithFunction(t, e, e.Region)
		setSubscriptionAttribute(t, e, function.subscription, "FilterPolicy", `{"kind":["paid","shipped"]}`)

		results := publishEntries(t, e, function.topic, batchEntry("a", ofKind("paid")), batchEntry("b", ofKind("shipped")), batchEntry("c", ofKind("viewed")))

		for i, kind := range []string{"paid", "shipped"} {
			wantMembers(t, function.handle(t, "response"), eventObject{
				"Message":           kind,
				"MessageId":         aws.ToString(results[i].MessageId),
				"MessageAttributes": eventObject{"kind": eventObject{"Type": "String", "Value": kind}},
			})
		}
		function.wantNoEvent(t)
	})

	s.Local("RetriesSameNotificationAfterError", AWSTest("sns/lambda_function_error_is_retried_by_lambda_and_never_dead_lettered_by_sns"), func(t *testing.T, e *Env) {
		e, function := startServerWithFunction(t, e, e.Region)
		deadLetters := e.CreateQueueFor(t, function.topic, nil)
		setSubscriptionAttribute(t, e, function.subscription, "RedrivePolicy", redriveTo(deadLetters.ARN))

		out := e.Publish(t, function.topic, "fails")
		for range 2 {
			wantMembers(t, function.handle(t, "error"), eventObject{"Message": "fails", "MessageId": aws.ToString(out.MessageId)})
		}

		e.Publish(t, function.topic, "succeeds")
		wantMembers(t, function.handle(t, "response"), eventObject{"Message": "succeeds"})
		e.WantNoMessage(t, deadLetters)
	})
}

func TestDifferenceFunctionErrorsAreDeadLettered(t *testing.T) {
	SNS(t, "Publish").SimulatedTime().Run("AfterThreeAttempts", func(t *testing.T, e *Env) {
		e, function := startServerWithFunction(t, e, e.Region)
		deadLetters := e.CreateQueueFor(t, function.topic, nil)
		setSubscriptionAttribute(t, e, function.subscription, "RedrivePolicy", redriveTo(deadLetters.ARN))

		e.Publish(t, function.topic, "m")
		for range 3 {
			function.handle(t, "error")
		}

		function.wantNoEvent(t)
		WantEqual(t, "Message", receiveEnvelope(t, e, deadLetters).Message, "m")
	})
}
