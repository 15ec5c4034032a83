package cloudformation

import (
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/configfile"
	"queues/engine/topic"
)

var errUnsupported = errors.New("not supported by this server")

// subscription is an item of a topic's Subscription property, or an AWS::SNS::Subscription.
type subscription struct {
	topic      *draft.Topic
	protocol   string
	endpoint   string
	attributes map[string]string
}

// topic adds an AWS::SNS::Topic to the draft, without its subscriptions.
func (t *template) topic(id, properties *yaml.Node) {
	name, err := t.physicalName(id.Value)
	if err != nil {
		t.failName(id, err)
		return
	}
	if other := t.topicNamed(name); other != nil {
		t.failName(id, t.duplicate("topic", name, other.Place().File))
		return
	}

	t.checkProperties(id, properties, "TopicName", name)
	declared := t.DeclareTopic(t.at(id), t.home, name)
	for key, value := range configfile.Fields(properties) {
		switch key.Value {
		case "TopicName", "Subscription":
			continue
		case "ArchivePolicy", "DataProtectionPolicy", "DeliveryStatusLogging":
			t.skipOn(errUnsupported, key)
		case "Tags":
			t.skipOn(t.addTags(declared.Tags, value), key)
		default:
			t.skipOn(t.property(declared, key, value), key)
		}
	}
}

// subscriptions reads the subscriptions of an AWS::SNS::Topic or an AWS::SNS::Subscription.
func (t *template) subscriptions(id, resource *yaml.Node) error {
	if configfile.Text(resource, "Type") == subscriptionType {
		return t.subscriptionResource(id, propertyOf(resource))
	}
	t.inlineSubscriptions(id, propertyOf(resource, "Subscription"))
	return nil
}

// inlineSubscriptions reads a topic's Subscription property. It evaluates the items of a literal list
// separately, so that an invalid item is reported at its line and does not affect the others.
func (t *template) inlineSubscriptions(id, list *yaml.Node) {
	name, err := t.physicalName(id.Value)
	if err != nil {
		return // it has been reported with the topic
	}

	to := t.topicNamed(name)
	if list == nil || to == nil {
		return
	}

	parts := []*yaml.Node{list}
	if list.Kind == yaml.SequenceNode && !isIntrinsic(list) {
		parts = nil
		for _, item := range list.Content {
			parts = append(parts, &yaml.Node{Kind: yaml.SequenceNode, Line: item.Line, Content: []*yaml.Node{item}})
		}
	}

	for _, part := range parts {
		var all []struct {
			Protocol string
			Endpoint string
		}
		if err := t.decode(part, &all); err != nil {
			t.skipOn(err, build(part, "a subscription of "+name))
			continue
		}
		for _, s := range all {
			t.subscribe(part, subscription{
				topic:      to,
				protocol:   s.Protocol,
				endpoint:   s.Endpoint,
				attributes: map[string]string{},
			})
		}
	}
}

// topicNamed returns a declared topic in the stack's account and region, or nil.
func (t *template) topicNamed(name string) *draft.Topic {
	return t.FindTopic(t.localARN("sns", name).String())
}

// subscriptionResource evaluates an AWS::SNS::Subscription and adds the subscription to its topic. It also
// adds the topic if no stack declares it.
func (t *template) subscriptionResource(id, properties *yaml.Node) (err error) {
	if err := requireFields(properties, "TopicArn", "Protocol"); err != nil {
		return err
	}

	var s subscription
	if err := t.decode(configfile.Field(properties, "Protocol"), &s.protocol); err != nil {
		return err
	}
	if s.attributes, err = t.subscriptionAttributes(properties); err != nil {
		return err
	}
	if s.endpoint, err = t.endpoint(s.protocol, configfile.Field(properties, "Endpoint")); err != nil {
		return err
	}

	suffix := ""
	if strings.HasSuffix(s.endpoint, ".fifo") {
		suffix = ".fifo"
	}
	if s.topic, err = t.topicAt(configfile.Field(properties, "TopicArn"), suffix); err != nil {
		return err
	}

	t.subscribe(id, s)
	return nil
}

// endpoint evaluates the Endpoint of a subscription. A queue whose ARN has no value gets the same
// placeholder as in an event source mapping.
func (t *template) endpoint(protocol string, n *yaml.Node) (string, error) {
	var text string
	if err := t.decode(n, &text); err == nil || topic.Protocol(protocol) != topic.SQS {
		return text, err
	}
	q, err := t.queueAt(n)
	if err != nil {
		return "", err
	}
	return q.ARN, nil
}

func (t *template) subscriptionAttributes(properties *yaml.Node) (attributes map[string]string, err error) {
	attributes = map[string]string{}
	for key, n := range configfile.Fields(properties) {
		switch key.Value {
		case "TopicArn", "Protocol", "Endpoint", "Region": // the topic's ARN has the region
			continue
		case topic.FilterPolicy, topic.FilterPolicyScope, topic.RawMessageDelivery:
			// Skip the whole subscription on an error, because it would deliver different messages than on
			// AWS.
			if attributes[key.Value], err = t.typedText(n); err != nil {
				return nil, fmt.Errorf("%s: %w", key.Value, err)
			}
		case topic.RedrivePolicy, topic.DeliveryPolicy:
			attributes[key.Value], err = t.typedText(n)
			t.skipOn(err, key)
		default:
			t.skipOn(errUnsupported, key)
		}
	}

	switch raw := attributes[topic.RawMessageDelivery]; {
	case isTrue(raw):
		attributes[topic.RawMessageDelivery] = "true"
	case raw != "" && !isFalse(raw):
		return nil, invalid("RawMessageDelivery must be true or false, but got %q", raw)
	}
	return attributes, nil
}

func (t *template) subscribe(at *yaml.Node, s subscription) {
	protocol := topic.Protocol(strings.ToLower(s.protocol))
	switch {
	case protocol == topic.Lambda && topic.FunctionOf(s.endpoint) != "":
		t.subscribeFunction(at, &s)
	case protocol == topic.SQS && t.queues[s.endpoint] != nil:
		if strings.HasPrefix(s.endpoint, "arn:") { // a URL is an error, which the draft reports
			s.endpoint = t.queues[s.endpoint].ARN
		}
		t.subscribedQueues[t.queues[s.endpoint]] = t.at(at)
	case protocol == topic.SQS:
		t.Note(t.at(at), "the subscribed queue %q is not declared, so it receives messages only if it exists on the server", s.endpoint)
	case protocol.IsHTTP():
		t.Note(t.at(at), "the server will ask this URL to confirm its subscription of %s, and send it messages", s.topic.Name.Name)
	}

	t.Subscribe(t.at(at), s.topic, string(protocol), s.endpoint, s.attributes)
}

// topicPolicy applies an AWS::SNS::TopicPolicy or TopicInlinePolicy to the topics that it names. It skips
// undeclared topics with a warning.
func (t *template) topicPolicy(id, properties *yaml.Node) error {
	var p struct {
		TopicArn       string
		Topics         []string
		PolicyDocument any
	}
	if err := t.decode(properties, &p); err != nil {
		return err
	}

	if p.TopicArn != "" {
		p.Topics = append(p.Topics, p.TopicArn)
	}
	if p.PolicyDocument == nil || len(p.Topics) == 0 {
		return invalid("it needs a topic and a PolicyDocument")
	}

	for _, arn := range p.Topics {
		declared := t.FindTopic(arn)
		if declared == nil {
			t.Note(t.at(id), "skipped the policy of %q: it is not a topic of this template", arn)
			continue
		}
		if err := t.setPolicy(declared, id, "topic", declared.Name.Name, p.PolicyDocument); err != nil {
			return err
		}
	}
	return nil
}
