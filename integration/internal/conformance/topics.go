package conformance

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
)

// Topic identifies a topic.
type Topic struct {
	Name string
	ARN  string
}

// CreateTopic creates a standard topic with a new name.
func (e *Env) CreateTopic(t *testing.T, attributes Attributes) Topic {
	t.Helper()
	return e.CreateNamedTopic(t, e.NewName(), attributes)
}

// CreateFIFOTopic creates a FIFO topic with a new name.
func (e *Env) CreateFIFOTopic(t *testing.T, attributes Attributes) Topic {
	t.Helper()
	all := Attributes{"FifoTopic": "true"}
	maps.Copy(all, attributes)
	return e.CreateNamedTopic(t, e.NewName()+".fifo", all)
}

// CreateNamedTopic creates a topic with exactly this name and these attributes.
func (e *Env) CreateNamedTopic(t *testing.T, name string, attributes Attributes) Topic {
	t.Helper()
	out, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: &name, Attributes: attributes})
	e.WantSuccess(t, err)
	return Topic{Name: name, ARN: aws.ToString(out.TopicArn)}
}

// TopicPolicy returns a queue policy that lets these topics send to the queue with that ARN.
func TopicPolicy(queueARN string, topics ...Topic) string {
	var statements []string
	for _, topic := range topics {
		statements = append(statements, fmt.Sprintf(`{"Effect":"Allow","Principal":{"Service":"sns.amazonaws.com"},"Action":"sqs:SendMessage",`+
			`"Resource":%q,"Condition":{"ArnEquals":{"aws:SourceArn":%q}}}`, queueARN, topic.ARN))
	}
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
}

// CreateQueueFor creates a queue whose policy admits the topic. The attribute FifoQueue selects a FIFO queue.
func (e *Env) CreateQueueFor(t *testing.T, topic Topic, attributes Attributes) Queue {
	t.Helper()
	name := e.NewName()
	if attributes["FifoQueue"] == "true" {
		name += ".fifo"
	}

	// On AWS, a policy that is set afterwards can take a minute to apply.
	all := Attributes{"Policy": TopicPolicy(e.ARN("sqs", name), topic)}
	maps.Copy(all, attributes)
	return e.CreateNamedQueue(t, name, all)
}

// Subscribe subscribes a queue to a topic, and returns the subscription's ARN.
func (e *Env) Subscribe(t *testing.T, topic Topic, queue Queue, attributes Attributes) string {
	t.Helper()
	out, err := e.SNS.Subscribe(t.Context(), &sns.SubscribeInput{TopicArn: &topic.ARN, Protocol: new("sqs"), Endpoint: &queue.ARN, Attributes: attributes})
	e.WantSuccess(t, err)
	return aws.ToString(out.SubscriptionArn)
}

// SubscribeNewQueue creates a queue of the topic's type, and subscribes it with these subscription attributes.
func (e *Env) SubscribeNewQueue(t *testing.T, topic Topic, attributes Attributes) (queue Queue, subscriptionARN string) {
	t.Helper()
	var queueAttributes Attributes
	if strings.HasSuffix(topic.Name, ".fifo") {
		queueAttributes = Attributes{"FifoQueue": "true"}
	}

	queue = e.CreateQueueFor(t, topic, queueAttributes)
	return queue, e.Subscribe(t, topic, queue, attributes)
}

// Publish publishes a message that has only a body.
func (e *Env) Publish(t *testing.T, topic Topic, message string) *sns.PublishOutput {
	t.Helper()
	return e.PublishWith(t, topic, sns.PublishInput{Message: &message})
}

// PublishWith calls Publish, which must succeed.
func (e *Env) PublishWith(t *testing.T, topic Topic, in sns.PublishInput) *sns.PublishOutput {
	t.Helper()
	in.TopicArn = &topic.ARN
	out, err := e.SNS.Publish(t.Context(), &in)
	e.WantSuccess(t, err)
	return out
}

// TopicAttributes returns all attributes of a topic.
func (e *Env) TopicAttributes(t *testing.T, topic Topic) Attributes {
	t.Helper()
	out, err := e.SNS.GetTopicAttributes(t.Context(), &sns.GetTopicAttributesInput{TopicArn: &topic.ARN})
	e.WantSuccess(t, err)
	return out.Attributes
}

// WantTopicAttributes checks the attributes that want names. A value may be [Absent].
func (e *Env) WantTopicAttributes(t *testing.T, topic Topic, want Attributes) {
	t.Helper()
	e.WantSettled(t, func() error { return DiffAttributes("the topic's attributes", e.TopicAttributes(t, topic), want) })
}

// SubscriptionAttributes returns all attributes of a subscription.
func (e *Env) SubscriptionAttributes(t *testing.T, subscriptionARN string) Attributes {
	t.Helper()
	out, err := e.SNS.GetSubscriptionAttributes(t.Context(), &sns.GetSubscriptionAttributesInput{SubscriptionArn: &subscriptionARN})
	e.WantSuccess(t, err)
	return out.Attributes
}

// WantSubscriptionAttributes checks the attributes that want names. A value may be [Absent].
func (e *Env) WantSubscriptionAttributes(t *testing.T, subscriptionARN string, want Attributes) {
	t.Helper()
	e.WantSettled(t, func() error {
		return DiffAttributes("the subscription's attributes", e.SubscriptionAttributes(t, subscriptionARN), want)
	})
}
