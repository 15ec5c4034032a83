package queuefile

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/base/arn"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/engine/topic"
)

// Topic is the declaration of one topic.
type Topic struct {
	// Attributes have the names and values of SNS, without Policy.
	Attributes    map[string]string `json:"attributes,omitempty"`
	Tags          map[string]string `json:"tags,omitempty"`
	Policy        json.RawMessage   `json:"policy,omitempty"`
	Subscriptions []*Subscriber     `json:"subscriptions,omitempty"`
}

// Subscriber is the declaration of one topic subscription. It has one of Queue, URL and Function.
// A queue or a function is an ARN, or a name in the topic's account and region.
type Subscriber struct {
	Queue    string `json:"queue,omitempty"`
	URL      Secret `json:"url,omitzero"`
	Function string `json:"function,omitempty"`

	Raw             bool            `json:"raw,omitempty"`
	Filter          json.RawMessage `json:"filter,omitempty"`
	FilterScope     string          `json:"filterScope,omitempty"`
	DeadLetterQueue string          `json:"deadLetterQueue,omitempty"`
	DeliveryPolicy  json.RawMessage `json:"deliveryPolicy,omitempty"`
}

// subscriberKeys has the file's key for each attribute of a subscription that a file owns.
var subscriberKeys = map[string]string{
	topic.RawMessageDelivery: "raw",
	topic.FilterPolicy:       "filter",
	topic.FilterPolicyScope:  "filterScope",
	topic.RedrivePolicy:      "deadLetterQueue",
	topic.DeliveryPolicy:     "deliveryPolicy",
}

// SubscriberAttributes returns the sorted names of the SNS subscription attributes that a configuration
// file can set.
func SubscriberAttributes() []string { return slices.Sorted(maps.Keys(subscriberKeys)) }

// AllAttributes returns a copy of the topic's attributes, including its policy.
func (t *Topic) AllAttributes() map[string]string {
	all := maps.Collect(maps.All(t.Attributes))
	if t.Policy != nil {
		all[topic.Policy] = string(t.Policy)
	}
	return all
}

func isARN(text string) bool { return strings.HasPrefix(text, "arn:") }

// queueARN returns the ARN of the named queue in the topic's account and region. If queue is already an
// ARN, it is returned unchanged.
func queueARN(of topic.Name, queue string) string {
	if isARN(queue) {
		return queue
	}
	return compat.QueueARN(engine.QueueName{Namespace: of.Namespace, Name: queue})
}

func functionARN(of topic.Name, function string) string {
	if isARN(function) {
		return function
	}
	return arn.New("lambda", of.Region, of.Account, "function:"+function).String()
}

// Subscription converts the subscriber to an SNS subscription. Call [File.Resolve] first to fill in its
// URL.
//
// The owner is the dead-letter queue's account, because SNS requires that. Without a dead-letter queue,
// the owner is the subscribed queue's account, which avoids a confirmation, or else the topic's account.
func (s *Subscriber) Subscription(to topic.Name) topics.Subscription {
	out := topics.Subscription{
		Topic: to,
		Owner: to.Account,
		Attributes: map[string]string{
			topic.FilterPolicy:      string(s.Filter),
			topic.FilterPolicyScope: s.FilterScope,
			topic.DeliveryPolicy:    string(s.DeliveryPolicy),
		},
	}
	maps.DeleteFunc(out.Attributes, func(_, value string) bool { return value == "" })
	if s.Raw {
		out.Attributes[topic.RawMessageDelivery] = "true"
	}
	if s.DeadLetterQueue != "" {
		out.Attributes[topic.RedrivePolicy] = string(encode(map[string]string{"deadLetterTargetArn": queueARN(to, s.DeadLetterQueue)}))
	}

	if queues := s.Queues(to); len(queues) > 0 {
		out.Owner = queues[len(queues)-1].Account
	}

	switch {
	case s.Queue != "":
		out.Protocol = topic.SQS
		out.Endpoint = queueARN(to, s.Queue)
	case s.Function != "":
		out.Protocol = topic.Lambda
		out.Endpoint = functionARN(to, s.Function)
	case strings.HasPrefix(s.URL.Value, "http://"):
		out.Protocol = topic.HTTP
		out.Endpoint = s.URL.Value
	default:
		out.Protocol = topic.HTTPS
		out.Endpoint = s.URL.Value
	}
	return out
}

// Queues returns the subscribed queue followed by the dead-letter queue, omitting either if it is not set.
func (s *Subscriber) Queues(of topic.Name) (all []engine.QueueName) {
	for _, queue := range []string{s.Queue, s.DeadLetterQueue} {
		if name, ok := compat.ParseQueueARN(queueARN(of, queue)); ok {
			all = append(all, name)
		}
	}
	return all
}

// HideSecrets replaces the user, the password and the query of a URL by [subscription.Hidden].
func HideSecrets(url string) string {
	scheme, rest, _ := strings.Cut(url, "://")
	rest, _, hasQuery := strings.Cut(rest, "?")
	authority, _, _ := strings.Cut(rest, "/")
	if at := strings.LastIndex(authority, "@"); at >= 0 {
		rest = subscription.Hidden + rest[at:]
	}
	if hasQuery {
		rest += "?" + subscription.Hidden
	}
	return scheme + "://" + rest
}

// HasHiddenParts reports whether the subscriber's URL was redacted by [HideSecrets] or
// [consumer.RedactURL].
func (s *Subscriber) HasHiddenParts() bool {
	if consumer.IsRedactedURL(s.URL.Value) {
		return true
	}
	return strings.Contains(s.URL.Value, "://"+subscription.Hidden+"@") || strings.HasSuffix(s.URL.Value, "?"+subscription.Hidden)
}

// ImpliedGrants returns, for each queue, the topics that the queue's policy must be extended to allow. As with
// the CDK, a subscription implies that permission if the file declares the topic and the queue in one
// account. A queue is left alone if the file gives it a policy or an upstream, or is imported.
func (f *File) ImpliedGrants(home engine.Namespace) map[engine.QueueName][]topic.Name {
	if f.Imported {
		return nil
	}

	eligible := map[engine.QueueName]bool{}
	for _, e := range f.Entries(home) {
		eligible[e.Name] = e.Policy == nil && e.Upstream == nil
	}

	grants := map[engine.QueueName][]topic.Name{}
	for _, t := range f.TopicEntries(home) {
		for _, s := range t.Subscriptions {
			for _, queue := range s.Queues(t.Name) {
				if eligible[queue] && queue.Account == t.Name.Account && !slices.Contains(grants[queue], t.Name) {
					grants[queue] = append(grants[queue], t.Name)
				}
			}
		}
	}
	return grants
}
