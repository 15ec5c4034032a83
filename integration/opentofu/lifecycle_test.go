//go:build external

package opentofu

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/google/go-cmp/cmp"
)

const topicPrefix = "arn:aws:sns:us-east-1:000000000000:"

// The orders that the filters tell apart.
const (
	book = `{"order":{"kind":"book","price":5}}`
	toy  = `{"order":{"kind":"toy","price":20}}`
)

func TestLifecycle(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	a := newApplication(t, p.server.URL())

	p.apply("changed=false")
	a.publish("first")
	a.wantMessages(map[string][]string{
		"audit":       {enveloped(book)},
		"billing":     {book},
		"dead":        nil,
		"ledger.fifo": {"first"},
		"shipping":    {enveloped(toy)},
	})

	p.apply("changed=true")
	a.publish("second")
	a.wantMessages(map[string][]string{
		"audit":       nil,
		"billing":     {enveloped(toy)},
		"dead":        {enveloped(book), enveloped(toy)},
		"ledger.fifo": {"second"},
		"shipping":    {book},
	})

	p.tofu("destroy", "-auto-approve", "-var=changed=true")
	a.wantNothingLeft()
}

// application uses what OpenTofu has made.
type application struct {
	t        *testing.T
	endpoint string
	sns      *sns.Client
	sqs      *sqs.Client
}

func newApplication(t *testing.T, endpoint string) *application {
	config := aws.Config{
		BaseEndpoint: &endpoint,
		Region:       "us-east-1",
		Credentials:  credentials.NewStaticCredentialsProvider("test", "test", ""),
	}
	return &application{t: t, endpoint: endpoint, sns: sns.NewFromConfig(config), sqs: sqs.NewFromConfig(config)}
}

// publish publishes both orders, and the payment twice.
func (a *application) publish(payment string) {
	a.t.Helper()
	for kind, order := range map[string]string{"book": book, "toy": toy} {
		_, err := a.sns.Publish(a.t.Context(), &sns.PublishInput{
			TopicArn:          new(topicPrefix + "orders"),
			Message:           &order,
			MessageAttributes: map[string]types.MessageAttributeValue{"kind": {DataType: new("String"), StringValue: &kind}},
		})
		check(a.t, err)
	}

	for range 2 {
		_, err := a.sns.Publish(a.t.Context(), &sns.PublishInput{
			TopicArn:               new(topicPrefix + "payments.fifo"),
			Message:                &payment,
			MessageGroupId:         new("g"),
			MessageDeduplicationId: &payment,
		})
		check(a.t, err)
	}
}

// enveloped returns the text that represents an SNS envelope around the message in comparisons.
func enveloped(message string) string { return "envelope of " + message }

// wantMessages empties the queues, and compares the messages of each in sorted order.
func (a *application) wantMessages(want map[string][]string) {
	a.t.Helper()
	got := map[string][]string{}
	for queue := range want {
		got[queue] = a.drain(a.endpoint + "/000000000000/" + queue)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		a.t.Errorf("the messages in the queues (-want +got):\n%s", diff)
	}
}

func (a *application) drain(url string) (messages []string) {
	const waitSeconds = 2 // longer than any queue's delay
	for {
		out, err := a.sqs.ReceiveMessage(a.t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &url, WaitTimeSeconds: waitSeconds})
		check(a.t, err)
		if len(out.Messages) == 0 {
			slices.Sort(messages)
			return messages
		}

		m := out.Messages[0]
		messages = append(messages, describe(*m.Body))
		_, err = a.sqs.DeleteMessage(a.t.Context(), &sqs.DeleteMessageInput{QueueUrl: &url, ReceiptHandle: m.ReceiptHandle})
		check(a.t, err)
	}
}

// describe returns a raw body as it is, and an envelope as enveloped does.
func describe(body string) string {
	var envelope struct {
		Type    string
		Message string
	}
	err := json.Unmarshal([]byte(body), &envelope)
	if err == nil && envelope.Type == "Notification" {
		return enveloped(envelope.Message)
	}
	return body
}

func (a *application) wantNothingLeft() {
	a.t.Helper()
	queues, err := a.sqs.ListQueues(a.t.Context(), &sqs.ListQueuesInput{})
	check(a.t, err)
	topics, err := a.sns.ListTopics(a.t.Context(), &sns.ListTopicsInput{})
	check(a.t, err)
	subscriptions, err := a.sns.ListSubscriptions(a.t.Context(), &sns.ListSubscriptionsInput{})
	check(a.t, err)

	left := queues.QueueUrls
	for _, topic := range topics.Topics {
		left = append(left, *topic.TopicArn)
	}
	for _, subscription := range subscriptions.Subscriptions {
		left = append(left, *subscription.SubscriptionArn)
	}
	if len(left) > 0 {
		a.t.Errorf("got %q after the destroy, want nothing", left)
	}
}
