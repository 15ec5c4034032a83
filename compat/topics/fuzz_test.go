package topics

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"queues/compat"
	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/enginetest"
	"queues/engine/topic"
	"queues/protocol"
	"queues/protocol/sns"
)

// The tests of each action are in integration/sns.

// noEndpoints rejects every URL, so that no fuzz input causes an HTTP request.
type noEndpoints struct{ topic.Pusher }

func (noEndpoints) CheckSubscriber(string, bool) error {
	return &engine.Error{Code: engine.InvalidEndpoint}
}

const (
	fuzzAccount = "000000000000"
	fuzzTopic   = "arn:aws:sns:us-east-1:" + fuzzAccount + ":t"
	fuzzQueue   = "arn:aws:sqs:us-east-1:" + fuzzAccount + ":q"
)

var fuzzCaller = Caller{Caller: compat.Caller{Account: fuzzAccount, Region: "us-east-1"}}

// newService returns a service whose engine has fuzzQueue.
func newService(t *testing.T, o Options) *Service {
	t.Helper()
	node := enginetest.New(t, enginetest.Options{})
	queue, _ := compat.ParseQueueARN(fuzzQueue)
	if _, err := node.Store.CreateQueue(t.Context(), engine.CreateQueueParams{Name: queue, Settings: compat.DefaultSettings()}); err != nil {
		t.Fatal(err)
	}
	return New(topic.New(node.Engine, topic.Options{
		Consumers:  consumer.New(node.Engine, consumer.Options{Log: node.Log}),
		Pusher:     noEndpoints{},
		Log:        node.Log,
		Unsigned:   true,
		IsOperator: func(context.Context, engine.Principal) bool { return true },
	}), o)
}

// No request fails with a 500 or gets an answer that is not XML, and neither does reading back
// what it has stored.
func FuzzDo(f *testing.F) {
	const attribute = "&MessageAttributes.entry.1.Name=k&MessageAttributes.entry.1.Value.DataType=String.Array&MessageAttributes.entry.1.Value.StringValue=[1]"
	for _, form := range []string{
		"AddPermission&TopicArn=$T&Label=l&AWSAccountId.member.1=111111111111&ActionName.member.1=Publish",
		"ConfirmSubscription&TopicArn=$T&Token=00&AuthenticateOnUnsubscribe=true",
		"CreateTopic&Name=n.fifo&Attributes.entry.1.key=FifoTopic&Attributes.entry.1.value=true&Tags.member.1.Key=k&Tags.member.1.Value=%01",
		"DeleteTopic&TopicArn=$T",
		"ListSubscriptions&NextToken=AAAA",
		"ListTopics&NextToken=",
		"Publish&TargetArn=$T&Message=%00&Subject=s&MessageGroupId=g" + attribute,
		`Publish&TopicArn=$T.fifo&MessageStructure=json&Message={"default":""}&MessageGroupId=g&MessageDeduplicationId=d`,
		"PublishBatch&TopicArn=$T" + strings.ReplaceAll("&Id=a&Message=%FF"+attribute, "&", "&PublishBatchRequestEntries.member.1."),
		"RemovePermission&TopicArn=$T&Label=__default_statement_ID",
		`SetSubscriptionAttributes&SubscriptionArn=$S&AttributeName=FilterPolicy&AttributeValue={"k":[{"numeric":[">",0]}]}`,
		`SetSubscriptionAttributes&SubscriptionArn=$S&AttributeName=RedrivePolicy&AttributeValue={"deadLetterTargetArn":"$Q"}`,
		`SetTopicAttributes&TopicArn=$T&AttributeName=DeliveryPolicy&AttributeValue={"http":{"defaultThrottlePolicy":{"maxReceivesPerSecond":1}}}`,
		`SetTopicAttributes&TopicArn=$T&AttributeName=Policy&AttributeValue={"Statement":{"Effect":"Allow","Principal":"*","Action":"sns:*"}}`,
		"Subscribe&TopicArn=$T&Protocol=lambda&Endpoint=arn:aws:lambda:us-east-1:000000000000:function:f&ReturnSubscriptionArn=true",
		"Subscribe&TopicArn=$T&Protocol=sms&Endpoint=1&Attributes.entry.1.key=FilterPolicyScope&Attributes.entry.1.value=MessageBody",
		"TagResource&ResourceArn=$T&Tags.member.1.Key=<&Tags.member.1.Value=",
		"Unsubscribe&SubscriptionArn=$S",
		"UntagResource&ResourceArn=$T&TagKeys.member.1=k",
	} {
		f.Add(form, true)
		f.Add(form, false)
	}

	f.Fuzz(func(t *testing.T, form string, guarded bool) {
		s := newService(t, Options{HasAuthorizer: guarded, Lenient: !guarded})
		do := func(form string) any {
			return checkedCall(t, s, strings.NewReplacer("$T", fuzzTopic, "$Q", fuzzQueue).Replace(form))
		}
		do("CreateTopic&Name=t")
		do("CreateTopic&Name=t.fifo&Attributes.entry.1.key=FifoTopic&Attributes.entry.1.value=true")
		do("Subscribe&TopicArn=$T.fifo&Protocol=sqs&Endpoint=$Q")
		sub := *do("Subscribe&TopicArn=$T&Protocol=sqs&Endpoint=$Q").(*sns.SubscribeOutput).SubscriptionARN

		do(strings.ReplaceAll(form, "$S", sub))

		do("Publish&TopicArn=$T&Message={}" + attribute)
		do("GetSubscriptionAttributes&SubscriptionArn=" + sub)
		do("ListSubscriptions")
		for _, made := range do("ListTopics").(*sns.ListTopicsOutput).Topics {
			do("GetTopicAttributes&TopicArn=" + *made.TopicARN)
			do("ListTagsForResource&ResourceArn=" + *made.TopicARN)
		}
	})
}

// checkedCall takes a form that starts with the name of its action, and returns its output.
func checkedCall(t *testing.T, s *Service, form string) any {
	t.Helper()
	codec := protocol.Codec{Service: sns.Service, Format: protocol.Query}
	var result compat.Result
	call, failure := codec.Decode(&protocol.Request{Method: http.MethodGet, RawQuery: "Action=" + form})
	if failure == nil {
		result, failure = s.Do(t.Context(), fuzzCaller, call)
	}

	var response protocol.Response
	if failure == nil {
		response = codec.EncodeOutput(call.Operation, result.Output, "id")
	} else {
		response = codec.EncodeError(failure, "id")
	}

	var err error
	for d := xml.NewDecoder(bytes.NewReader(response.Body)); err == nil; {
		_, err = d.Token()
	}
	if response.Status >= http.StatusInternalServerError || !errors.Is(err, io.EOF) {
		t.Fatalf("%q: got %d %s (%v, %v), want XML and no fault of the server", form, response.Status, response.Body, failure, err)
	}
	return result.Output
}
