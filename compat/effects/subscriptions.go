package effects

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"queues/compat/topics"
	"queues/engine"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor/diagnose"
	"queues/engine/topic"
	"queues/engine/upstream"
)

// TopicUpdate describes how a topic's attributes differ after an update.
func TopicUpdate(before, after map[string]string) (effects []Effect) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if before[name] != after[name] {
			effects = append(effects, topicAttributeEffect(name, before, after))
		}
	}
	return effects
}

// maxTopicMessageBytes returns the size limit of a topic that has the attributes, which must be valid.
func maxTopicMessageBytes(attributes map[string]string) int64 {
	n, err := strconv.ParseInt(attributes[topic.MaximumMessageSize], 10, 64)
	if err != nil { // the attribute is not set
		return topic.DefaultMessageBytes
	}
	return n
}

// topicAttributeEffect describes the change of one attribute of a topic.
func topicAttributeEffect(name string, before, after map[string]string) Effect {
	code := "attribute:" + name
	value := after[name]

	var effect Effect
	switch {
	case name == topic.MaximumMessageSize && maxTopicMessageBytes(after) < maxTopicMessageBytes(before):
		effect = Warning(code, "A message of more than %s bytes is rejected.", diagnose.Number(maxTopicMessageBytes(after)))
	case name == topic.ContentBasedDeduplication && value == "":
		effect = Warning(code, "A message without a deduplication ID is rejected.")
	case name == topic.KMSMasterKeyID && value == "":
		effect = Warning(code, "New messages that wait for an endpoint or a function are no longer encrypted with the key %.200s.", before[name])
	case value == "":
		effect = Note(code, "%s is removed.", name)
	case strings.HasSuffix(name, "Policy"):
		effect = Note(code, "%s is replaced.", name)
	default:
		effect = Note(code, "%s is %.200s.", name, value)
	}
	return effect.of("attributes")
}

// Subscription describes a new or changed subscription. Before is nil for a new subscription.
func Subscription(before, after *topic.Subscription) (effects []Effect) {
	add := func(applies bool, effect Effect) {
		if applies {
			effects = append(effects, effect)
		}
	}

	isNew := before == nil
	if isNew {
		before = &topic.Subscription{}
	}
	changes := func(attribute string) bool { return before.Attributes[attribute] != after.Attributes[attribute] }
	changesFilter := changes(topic.FilterPolicy) || changes(topic.FilterPolicyScope)

	add(isNew, Note("subscription", "The topic sends new messages to %s.", after.Subscriber()))
	add(!isNew, Note("subscription", "The existing subscription of %s is kept.", after.Subscriber()))
	add(after.State == topic.Pending, Note("pending", "The subscriber gets no messages until it visits the SubscribeURL in its confirmation message."))
	add(changesFilter && after.HasFilter(), Note("filter", "Messages that do not match the filter are not delivered."))
	add(before.HasFilter() && !after.HasFilter(), Note("filter", "The filter is removed, so all messages are delivered."))
	add(!before.Raw && after.Raw, Note("raw", "Messages are delivered without the SNS envelope."))
	add(before.Raw && !after.Raw, Note("raw", "Messages are delivered in the SNS envelope."))
	add(changes(topic.DeliveryPolicy), Note("deliveryPolicy", "The rules for retries change."))

	if queue := after.DeadLetterQueue.Name; queue != "" {
		add(changes(topic.RedrivePolicy), Note("deadLetterQueue", "Messages that cannot be delivered go to %s.", queue))
	}
	return append(effects, SubscriptionAttributes(before, after.Attributes)...)
}

// SubscriptionAttributes returns the warnings for giving a subscription other attributes, by an edit or by a file.
func SubscriptionAttributes(before *topic.Subscription, attributes map[string]string) []Effect {
	if before.Attributes[topic.RedrivePolicy] == "" || attributes[topic.RedrivePolicy] != "" {
		return nil
	}
	return []Effect{Warning("deadLetterQueue", "Messages that cannot be delivered are dropped instead of going to %s.", before.DeadLetterQueue.Name)}
}

// CodeMissingQueue starts the code of [MissingQueue].
const CodeMissingQueue = "missing-queue"

// MissingQueue returns the loss of a subscription whose queue or dead-letter queue does not exist.
func MissingQueue(name engine.QueueName) Effect {
	return Loss(CodeMissingQueue+":"+name.Name,
		"The queue %s does not exist in %s, so the topic cannot send messages to it. Check the name, or create the queue first.", name.Name, name.Region)
}

// RejectingQueue returns the loss of a subscription whose queue or dead-letter queue rejects the topic. Reason is a clause.
func RejectingQueue(name engine.QueueName, reason string) Effect {
	return Loss("rejected:"+name.Name, "The topic cannot send messages to %s, because %s.", name.Name, reason)
}

// Backlogs describes the messages that still wait for a subscription after its removal. An empty ID stands
// for all subscriptions of the topic.
func (s Scope) Backlogs(t *topic.Topic, id string) ([]Effect, error) {
	if !s.SeesTopic(t) {
		return nil, nil
	}

	statuses, err := s.Topics.Statuses(s.ctx, t)
	if err != nil {
		return nil, err
	}

	var effects []Effect
	for _, status := range statuses {
		for _, sub := range status.Subscriptions {
			// The backlog of a pending subscription holds only its confirmation request.
			if (id == "" || id == sub.ID) && sub.State == topic.Confirmed && sub.Waiting > 0 {
				effects = append(effects, Warning("backlog:"+sub.ID, "The server keeps trying to deliver the messages that wait for %s (now %s).",
					sub.Subscriber(), diagnose.Number(sub.Waiting)))
			}
		}
	}
	return condense(effects), nil
}

// PushUpdate describes what an endpoint may rely on, and no longer gets after an edit or a file changes its subscription.
func PushUpdate(before, after *subscription.Subscription) (effects []Effect) {
	if strings.Contains(before.Endpoint, "?") && !strings.Contains(after.Endpoint, "?") {
		effects = append(effects, Warning("query", "The old URL has a query string, which is hidden, and the new URL has none. If the endpoint needs it, enter it again."))
	}
	if before.Format != after.Format {
		effects = append(effects, Warning("format",
			"Requests have the format %s instead of %s. If the endpoint ignores them and returns a 2xx status, their messages are deleted.", after.Format, before.Format))
	}
	for _, name := range slices.Sorted(maps.Keys(before.Headers)) {
		if _, isKept := after.Headers[name]; !isKept {
			effects = append(effects, Warning("header:"+name, "Requests no longer have the header %s.", name))
		}
	}
	return effects
}

// NewConsumer warns if a push subscription or a function that starts on the queue would get no messages.
func (v *View) NewConsumer(queue *engine.Queue) []Effect {
	name := queue.Name
	if queue.IsArchive() {
		return []Effect{Warning("archive", "The queue %s is an archive. The consumer deletes its messages, so they cannot be replayed.", v.QueueLabel(name))}
	}
	if q := v.All.Find(name); q != nil && q.IsProxy() {
		return []Effect{Warning("upstream", "The queue %s is in stage proxy. %s", v.QueueLabel(name), upstream.ProxyConsumerWarning)}
	}
	return nil
}

// CodeAllowTopic starts the code of the effect that a queue's policy gets a statement that allows a topic.
const CodeAllowTopic = "allow-topic"

// Admission describes how a new queue treats the subscriptions that use its name already.
func (s Scope) Admission(a topics.Admission) (effects []Effect) {
	queue := s.QueueLabel(a.Queue.Name)
	for _, from := range a.Allowed {
		effects = append(effects, Note(CodeAllowTopic+":"+s.TopicLabel(from)+":"+queue,
			"The topic %s already has a subscription that uses %s, so the queue's policy gets a statement that allows the topic.", s.TopicLabel(from), queue))
	}

	const rejection = "%s already has a subscription that uses %s, but the queue will reject its messages until its policy allows the topic."
	for _, from := range a.Rejected {
		effects = append(effects, Warning("policy:"+s.TopicLabel(from)+":"+queue, rejection, "The topic "+s.TopicLabel(from), queue))
	}
	if a.RejectsHidden {
		effects = append(effects, Warning("policy:"+queue, rejection, "A topic", queue))
	}
	return effects
}
