package topics

import (
	"cmp"
	"errors"
	"strings"

	"queues/compat"
	"queues/engine/topic"
	"queues/protocol"
	"queues/protocol/sns"
)

// This file lends the rules of the actions to the queues file. Its errors are texts for a person.

// SetAttribute checks an attribute of a topic, and stores its normal form in attributes. The
// normal form of a default is absent.
func (o Options) SetAttribute(name topic.Name, attributes map[string]string, attribute, value string) error {
	a := attributeChange{Options: o, topic: name, attributes: attributes}
	err := a.setOfTopic(attribute, value)
	if errors.Is(err, errUnknownAttribute) {
		return errors.New(attribute + " does not fit the name: that of a FIFO topic ends in .fifo, and no other does")
	}
	return withoutCode(err)
}

// CheckTags returns an error unless a topic may have the tags.
func CheckTags(tags map[string]string) error {
	for key, value := range tags {
		if err := checkTag(1, sns.Tag{Key: &key, Value: &value}); err != nil {
			return withoutCode(err)
		}
	}
	return withoutCode(checkTagCount(tags))
}

// IsDefaultPolicy reports whether a policy is the one that a new topic shows, here or on AWS.
func IsDefaultPolicy(name topic.Name, policy string) bool {
	usual := defaultPolicy(name)
	older := strings.Replace(usual, `"SNS:Publish"`, `"SNS:Publish","SNS:Receive"`, 1)
	return compat.SameJSON(policy, usual) || compat.SameJSON(policy, older)
}

// Subscription is what a Subscribe asks for.
type Subscription struct {
	Topic    topic.Name
	Protocol topic.Protocol
	Endpoint string
	// Owner is the account that subscribes.
	Owner      string
	Attributes map[string]string
}

// CheckEndpoint returns an error unless the endpoint fits its protocol and the topic. Whether the
// server may call a URL is for [topic.Service.CheckURL] to say.
func (s Subscription) CheckEndpoint() error {
	return withoutCode(checkEndpoint(s.Topic, s.Protocol, s.Endpoint))
}

// NormalAttributes checks the attributes, and returns them as they would be stored.
func (s Subscription) NormalAttributes() (map[string]string, error) {
	a := subscriptionChange{protocol: s.Protocol, endpoint: s.Endpoint, owner: s.Owner}
	a.attributeChange = attributeChange{topic: s.Topic, attributes: map[string]string{}}
	err := a.setAll(s.Attributes)
	return a.attributes, withoutCode(err)
}

// withoutCode returns the reason of a wire error, without the words that all of them begin with.
// It omits a second line, which has a column in JSON that the file did not write.
func withoutCode(err error) error {
	if err == nil {
		return nil
	}
	text := err.Error()
	if e, ok := errors.AsType[*protocol.Error](err); ok {
		text = cmp.Or(e.Message, e.Kind.Message)
	}
	text, _, _ = strings.Cut(text, "\n")
	return errors.New(strings.NewReplacer("Invalid parameter: ", "", inAttributes, "").Replace(text))
}
