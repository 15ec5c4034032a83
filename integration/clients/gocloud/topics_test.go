package gocloud

import (
	"context"
	"fmt"
	"strconv"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"gocloud.dev/pubsub/awssnssqs"
	"gocloud.dev/pubsub/driver"
	"gocloud.dev/pubsub/drivertest"
)

const admitTopic = `{"Version": "2012-10-17", "Statement": [{
	"Effect": "Allow", "Principal": {"Service": "sns.amazonaws.com"}, "Action": "sqs:SendMessage", "Resource": "*",
	"Condition": {"ArnEquals": {"aws:SourceArn": %q}}}]}`

var snsClient = sns.New(sns.Options{
	BaseEndpoint: &endpoint,
	Region:       "us-east-1",
	Credentials:  credentials.NewStaticCredentialsProvider("test", "test", ""),
	HTTPClient:   plainBodies{},
})

// topicHarness makes topics for the suite, and a queue for each subscription.
type topicHarness struct {
	harness
	raw  bool
	arns map[driver.Topic]string
}

func (h *topicHarness) CreateTopic(ctx context.Context, _ string) (driver.Topic, func(), error) {
	out, err := snsClient.CreateTopic(ctx, &sns.CreateTopicInput{Name: aws.String(newName())})
	if err != nil {
		return nil, nil, err
	}
	t := inside[driver.Topic](awssnssqs.OpenSNSTopic(ctx, snsClient, *out.TopicArn, nil))
	h.arns[t] = *out.TopicArn
	return t, func() { _, _ = snsClient.DeleteTopic(ctx, &sns.DeleteTopicInput{TopicArn: out.TopicArn}) }, nil
}

func (*topicHarness) MakeNonexistentTopic(ctx context.Context) (driver.Topic, error) {
	return inside[driver.Topic](awssnssqs.OpenSNSTopic(ctx, snsClient, "arn:aws:sns:us-east-1:000000000000:nothing", nil)), nil
}

func (h *topicHarness) CreateSubscription(ctx context.Context, t driver.Topic, _ string) (driver.Subscription, func(), error) {
	name := newName()
	topic := h.arns[t]
	out, err := client.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: &name, Attributes: map[string]string{"Policy": fmt.Sprintf(admitTopic, topic)}})
	if err != nil {
		return nil, nil, err
	}

	_, err = snsClient.Subscribe(ctx, &sns.SubscribeInput{
		TopicArn:   &topic,
		Protocol:   aws.String("sqs"),
		Endpoint:   aws.String("arn:aws:sqs:us-east-1:000000000000:" + name),
		Attributes: map[string]string{"RawMessageDelivery": strconv.FormatBool(h.raw)},
	})
	if err != nil {
		return nil, nil, err
	}

	// The driver is not told which form it gets, so it must recognize the envelope.
	return inside[driver.Subscription](awssnssqs.OpenSubscription(ctx, client, *out.QueueUrl, nil)), func() {}, nil
}

func (*topicHarness) SupportsMultipleSubscriptions() bool { return true }

func TestTopicConformance(t *testing.T) {
	for name, raw := range map[string]bool{"Envelope": false, "Raw": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			drivertest.RunConformanceTests(t, func(context.Context, *testing.T) (drivertest.Harness, error) {
				return &topicHarness{raw: raw, arns: map[driver.Topic]string{}}, nil
			}, nil)
		})
	}
}
