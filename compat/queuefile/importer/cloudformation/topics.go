package cloudformation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v4"

	"queues/compat/queuefile/importer/draft"
	"queues/compat/topics"
	"queues/engine/base/configfile"
	"queues/engine/topic"
)

const topicType = "AWS::SNS::Topic"

var errNoFeature = errors.New("this server has no such feature")

// subscription is what a topic's own list, a Subscription and a SAM event have in common.
type subscription struct {
	topic              *draft.Topic
	protocol, endpoint string
	attributes         map[string]string
}

func (t *template) topic(id, properties *yaml.Node) {
	name, err := t.physicalName(id.Value)
	if err == nil && t.FindTopic(t.ARN("sns", name)) != nil {
		err = fmt.Errorf("another topic is named %q", name)
	}
	if err != nil {
		t.failName(id, err)
		return
	}
	t.checkProperties(id, properties, "TopicName", name)
	declared := t.DeclareTopic(t.at(id), name)
	for key, value := range configfile.Fields(properties) {
		switch key.Value {
		case "TopicName":
		case "Subscription":
			t.inlineSubscriptions(declared, value)
		case "ArchivePolicy", "DataProtectionPolicy", "DeliveryStatusLogging":
			t.skipOn(errNoFeature, key)
		case "Tags":
			t.skipOn(t.addTags(declared.Tags, value), key)
		default:
			t.skipOn(t.property(declared, key, value), key)
		}
	}
}

// inlineSubscriptions reads the items of a list one by one, so that each has its own line and
// is skipped alone. A function that yields the list is read as a whole.
func (t *template) inlineSubscriptions(to *draft.Topic, list *yaml.Node) {
	parts := []*yaml.Node{list}
	if list.Kind == yaml.SequenceNode && !isIntrinsic(list) {
		parts = nil
		for _, item := range list.Content {
			parts = append(parts, &yaml.Node{Kind: yaml.SequenceNode, Line: item.Line, Content: []*yaml.Node{item}})
		}
	}
	for _, part := range parts {
		var all []struct{ Protocol, Endpoint string }
		if err := t.decode(part, &all); err != nil {
			t.Note(t.at(part), "skipped a subscription of %s: %v", to.Name.Name, err)
			continue
		}
		for _, s := range all {
			t.subscribe(part, subscription{topic: to, protocol: s.Protocol, endpoint: s.Endpoint})
		}
	}
}

// topicAt returns the topic whose ARN a property has. One that the template only names is added.
func (t *template) topicAt(n *yaml.Node) (*draft.Topic, error) {
	var arn string
	if err := t.decode(n, &arn); err != nil {
		return nil, err
	}
	if declared := t.FindTopic(arn); declared != nil {
		return declared, nil
	}
	name, ok := topics.TopicNamed(arn)
	switch {
	case !ok:
		return nil, errors.New("it needs the ARN of a topic")
	case arn != t.ARN("sns", name.Name):
		return nil, fmt.Errorf("its topic is in the account %s and the region %s: --account and --region must name these", name.Account, name.Region)
	}
	t.Note(t.at(n), "the topic %q is not declared here: it is added without settings", name.Name)
	return t.DeclareTopic(t.at(n), name.Name), nil
}

// subscriptionResource reads an AWS::SNS::Subscription.
func (t *template) subscriptionResource(id, properties *yaml.Node) error {
	var s subscription
	err := cmp.Or(t.decode(configfile.Field(properties, "Protocol"), &s.protocol), t.decode(configfile.Field(properties, "Endpoint"), &s.endpoint))
	if err == nil {
		err = t.readSubscription(&s, properties, "TopicArn", "Protocol", "Endpoint")
	}
	if err == nil {
		t.subscribe(id, s)
	}
	return err
}

// readSubscription reads the attributes, and the topic from its property. The caller reads the
// other properties that it names.
func (t *template) readSubscription(s *subscription, properties *yaml.Node, topicProperty string, others ...string) (err error) {
	s.attributes = map[string]string{}
	for key, n := range configfile.Fields(properties) {
		switch key.Value {
		case topicProperty, "Region": // the topic's ARN has the region
		case topic.FilterPolicy, topic.FilterPolicyScope, topic.RawMessageDelivery:
			// Without one of these the subscriber would get other messages than on AWS.
			if s.attributes[key.Value], err = t.typedText(n); err != nil {
				return fmt.Errorf("%s: %w", key.Value, err)
			}
		case topic.RedrivePolicy, topic.DeliveryPolicy:
			s.attributes[key.Value], err = t.typedText(n)
			t.skipOn(err, key)
		default:
			if !slices.Contains(others, key.Value) {
				t.skipOn(errNoFeature, key)
			}
		}
	}
	s.topic, err = t.topicAt(configfile.Field(properties, topicProperty))
	return err
}

func (t *template) subscribe(at *yaml.Node, s subscription) {
	t.Subscribe(t.at(at), s.topic, s.protocol, s.endpoint, s.attributes)
	protocol := topic.Protocol(s.protocol)
	switch {
	case protocol == topic.Lambda:
		t.subscribed = append(t.subscribed, subscribedFunction{name: topic.FunctionOf(s.endpoint), at: at})
	case protocol == topic.SQS && t.queues[s.endpoint] != nil:
		t.subscribedQueues[t.queues[s.endpoint]] = at
	case protocol.IsHTTP():
		t.Note(t.at(at), "the server will ask this URL to confirm its subscription of %s, and send it messages", s.topic.Name.Name)
	}
}

// topicPolicy reads an AWS::SNS::TopicPolicy or TopicInlinePolicy.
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
		return errors.New("it needs a topic and a PolicyDocument")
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
