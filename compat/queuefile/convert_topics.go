package queuefile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine/topic"
	"queues/engine/topic/filterpolicy"
)

// readOnlyAttributes are the topic and subscription attributes that SNS computes.
var readOnlyAttributes = []string{
	"BeginningArchiveTime", "ConfirmationWasAuthenticated", "EffectiveDeliveryPolicy", "Endpoint", "FifoTopic", "Owner",
	"PendingConfirmation", "Protocol", "SubscriptionArn", "SubscriptionPrincipal", "SubscriptionsConfirmed", "SubscriptionsDeleted",
	"SubscriptionsPending", "TopicArn",
}

// isOmittable reports whether an SNS attribute can be omitted from a file, because it is empty, read-only
// or disabled.
func isOmittable(name, value string) bool {
	isDisabled := strings.HasSuffix(name, "SampleRate") && value == "0"
	return value == "" || slices.Contains(readOnlyAttributes, name) || isDisabled
}

// FromTopicAttributes converts SNS attributes and tags to a topic. It omits read-only attributes
// and default values. skipped names the attributes that a file cannot hold.
func FromTopicAttributes(name topic.Name, attributes, tags map[string]string) (t *Topic, skipped []string) {
	t = &Topic{Attributes: map[string]string{}, Tags: tags}
	supported := topicAttributesShape().fields
	for _, attribute := range slices.Sorted(maps.Keys(attributes)) {
		value := attributes[attribute]
		switch {
		case isOmittable(attribute, value),
			attribute == topic.ContentBasedDeduplication && strings.EqualFold(value, "false"),
			attribute == topic.Policy && topics.IsDefaultPolicy(name, value):
			continue
		case attribute == topic.Policy && json.Valid([]byte(value)):
			t.Policy = json.RawMessage(value)
		case supported[attribute] != nil:
			t.Attributes[attribute] = value
		default:
			skipped = append(skipped, attribute)
		}
	}
	return t, skipped
}

// FromTopicSubscription converts an SNS subscription to a subscriber. It refers to a queue by name if
// declared returns true, and otherwise by ARN. skipped names the unsupported attributes. It fails for an
// unsupported protocol or an invalid policy.
func FromTopicSubscription(s topics.Subscription, declared func(queue string) bool) (out *Subscriber, skipped []string, err error) {
	shortened := func(queue string) string {
		if name, ok := compat.ParseQueueARN(queue); ok && name.Namespace == s.Topic.Namespace && declared(name.Name) {
			return name.Name
		}
		return queue
	}

	out = &Subscriber{}
	switch {
	case s.Protocol == topic.SQS:
		out.Queue = shortened(s.Endpoint)
	case s.Protocol.IsHTTP():
		out.URL.Value = s.Endpoint
	case s.Protocol != topic.Lambda:
		return nil, nil, fmt.Errorf("this server does not support the protocol %q", s.Protocol)
	case s.Endpoint == functionARN(s.Topic, topic.FunctionOf(s.Endpoint)):
		out.Function = topic.FunctionOf(s.Endpoint)
	default:
		out.Function = s.Endpoint
	}

	for _, name := range slices.Sorted(maps.Keys(s.Attributes)) {
		value := s.Attributes[name]
		switch {
		case isOmittable(name, value):
			continue
		case subscriberKeys[name] == "":
			skipped = append(skipped, name)
		case strings.HasSuffix(name, "Policy") && !json.Valid([]byte(value)):
			return nil, nil, errors.New(name + " is not JSON")
		case name == topic.RawMessageDelivery:
			out.Raw = strings.EqualFold(value, "true")
		case name == topic.FilterPolicy:
			out.Filter = json.RawMessage(value)
		case name == topic.FilterPolicyScope && value != string(filterpolicy.MessageAttributes):
			out.FilterScope = value
		case name == topic.DeliveryPolicy:
			out.DeliveryPolicy = json.RawMessage(value)
		case name == topic.RedrivePolicy:
			var redrive struct{ DeadLetterTargetArn string }
			if json.Unmarshal([]byte(value), &redrive) != nil || !isARN(redrive.DeadLetterTargetArn) {
				return nil, nil, errors.New("RedrivePolicy needs a deadLetterTargetArn")
			}
			out.DeadLetterQueue = shortened(redrive.DeadLetterTargetArn)
		}
	}

	return out, skipped, nil
}

// CompareSubscribers orders subscribers for an export: queues, then functions, then URLs.
func CompareSubscribers(a, b *Subscriber) int {
	return cmp.Or(cmp.Compare(a.URL.Value, b.URL.Value), cmp.Compare(a.Function, b.Function), cmp.Compare(a.Queue, b.Queue))
}
