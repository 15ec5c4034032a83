package topics

import (
	"context"
	"fmt"
	"strings"

	"github.com/google/uuid"

	"queues/compat"
	"queues/engine"
	"queues/engine/base/arn"
	"queues/engine/topic"
	"queues/protocol/sns"
)

const maxTopicName = 256

// ValidName reports whether some topic could have the name.
func ValidName(name string) bool {
	return len(name) <= maxTopicName && compat.IsPlain(strings.TrimSuffix(name, ".fifo"))
}

// TopicNamed returns the topic in an ARN, or false if it is no valid ARN of a topic.
func TopicNamed(text string) (topic.Name, bool) {
	a, ok := arn.ParseSimple(text)
	name := topic.Name{Namespace: engine.Namespace{Account: a.Account, Region: a.Region}, Name: a.Resource}
	ofSNS := a.Service == sns.Service.Name && a.Partition == arn.Partition(a.Region)
	return name, ok && ofSNS && compat.IsPlain(a.Region) && engine.IsAccount(a.Account) && ValidName(a.Resource)
}

// checkParts returns AWS's error for an ARN with too few colons.
func checkParts(member, text string) error {
	if parts := strings.Count(text, ":") + 1; parts < 6 {
		return sns.Invalid(fmt.Sprintf("%s Reason: An ARN must have at least 6 elements, not %d", member, parts))
	}
	return nil
}

// topicIn returns the topic that a member names, which must be in the caller's region.
func (c Caller) topicIn(member, text string) (topic.Name, error) {
	if err := checkParts(member, text); err != nil {
		return topic.Name{}, err
	}
	name, ok := TopicNamed(text)
	if ok && c.reaches(name) {
		return name, nil
	}
	err := sns.Invalid(member)
	if ok {
		err.Cause = fmt.Errorf("the ARN names the region %.32s, but the client is set to %s", name.Region, c.Region)
	}
	return topic.Name{}, err
}

func (c Caller) reaches(name topic.Name) bool { return c.Unsigned || name.Region == c.Region }

// requiredTopic returns the topic that the member TopicArn names.
func (c Caller) requiredTopic(given *string) (topic.Name, error) {
	if given == nil {
		return topic.Name{}, sns.Missing("topicArn")
	}
	return c.topicIn("TopicArn", *given)
}

// open opens the topic that the member TopicArn names, for one action.
func (s *Service) open(ctx context.Context, c Caller, action engine.Action, given *string) (topic.Grant, error) {
	name, err := c.requiredTopic(given)
	if err != nil {
		return topic.Grant{}, err
	}
	return s.topics.Open(ctx, c.Who(), action, name)
}

// subscriptionIn returns the topic and the id in the member SubscriptionArn. An ARN that names no
// topic of the caller's region has no subscription.
func (c Caller) subscriptionIn(given *string) (name topic.Name, id string, err error) {
	if given == nil {
		return name, "", sns.Invalid("SubscriptionArn Reason: no value for required parameter")
	}
	if err := checkParts("SubscriptionArn", *given); err != nil {
		return name, "", err
	}
	name, id, ok := splitSubscriptionARN(*given)
	switch {
	case id == "":
		return name, "", sns.Invalid("SubscriptionId")
	case !ok || !c.reaches(name):
		return name, "", &engine.Error{Code: engine.TopicSubscriptionNotFound, Text: "the ARN names no topic of this region"}
	}
	return name, id, nil
}

// splitSubscriptionARN returns an empty id unless the text ends in a colon and a UUID.
func splitSubscriptionARN(text string) (name topic.Name, id string, ok bool) {
	const canonical = 36
	last := strings.LastIndexByte(text, ':')
	id = text[last+1:]
	if last < 0 || len(id) != canonical || uuid.Validate(id) != nil {
		return name, "", false
	}
	name, ok = TopicNamed(text[:last])
	return name, id, ok
}

// openSubscription opens the subscription that the member SubscriptionArn names, for one action.
func (s *Service) openSubscription(ctx context.Context, c Caller, action engine.Action, given *string) (topic.Grant, error) {
	name, id, err := c.subscriptionIn(given)
	if err != nil {
		return topic.Grant{}, err
	}
	return s.topics.OpenSubscription(ctx, c.Who(), action, name, id)
}
