package topics

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"queues/engine"
	"queues/engine/topic"
	"queues/protocol"
	"queues/protocol/sns"
)

// The limits of tags, in characters: https://docs.aws.amazon.com/sns/latest/api/API_Tag.html
const (
	maxTags     = 50
	maxTagKey   = 128
	maxTagValue = 256
)

// readTags validates the tags of a request and returns them as a map.
func readTags(given []sns.Tag) (map[string]string, error) {
	tags := make(map[string]string, len(given))
	for i, tag := range given {
		if err := checkTagLengths(i+1, tag); err != nil {
			return nil, err
		}
		if err := checkTag(i+1, tag); err != nil {
			return nil, err
		}
		if _, twice := tags[*tag.Key]; twice {
			return nil, sns.Invalid("Duplicated keys are not allowed.")
		}
		tags[strings.Clone(*tag.Key)] = strings.Clone(*tag.Value) // they outlive the request
	}
	return tags, checkTagCount(tags)
}

// tagOrder returns the keys of validated tags in request order, or nil unless c.Lenient is set. AWS
// promises no order, but tests that were written for LocalStack expect the order in which the tags were
// added.
func (c Caller) tagOrder(tags []sns.Tag) (keys []string) {
	if !c.Lenient {
		return nil
	}
	for _, tag := range tags {
		keys = append(keys, *tag.Key)
	}
	return keys
}

// checkTagLengths returns AWS's error for a key or value of the wrong length. The error names a position in
// an SNS request, so other APIs report the plainer error of checkTag instead.
func checkTagLengths(number int, tag sns.Tag) error {
	member := fmt.Sprintf("tags.%d.member.", number)
	if err := sns.CheckLength(member+"key", tag.Key, 1, maxTagKey); err != nil {
		return err
	}
	return sns.CheckLength(member+"value", tag.Value, 0, maxTagValue)
}

func checkTag(number int, tag sns.Tag) error {
	switch {
	case tag.Key == nil:
		return sns.Missing(fmt.Sprintf("tags.%d.member.key", number))
	case tag.Value == nil:
		return sns.Missing(fmt.Sprintf("tags.%d.member.value", number))
	case *tag.Key == "" || utf8.RuneCountInString(*tag.Key) > maxTagKey || !protocol.ValidText(*tag.Key):
		return sns.Invalid("Tags Reason: A key must have 1 to 128 characters")
	case utf8.RuneCountInString(*tag.Value) > maxTagValue || !protocol.ValidText(*tag.Value):
		return sns.Invalid("Tags Reason: A value must have 0 to 256 characters")
	case strings.HasPrefix(strings.ToLower(*tag.Key), "aws:"):
		return sns.Invalid("Tags Reason: Caller is an end user and not allowed to mutate system tags")
	}
	return nil
}

func checkTagCount(tags map[string]string) error {
	if len(tags) > maxTags {
		return sns.TagLimitExceeded.New("")
	}
	return nil
}

// openResource looks up the topic in the ResourceArn parameter and authorizes the access.
func (s *Service) openResource(ctx context.Context, c Caller, a engine.Access, given *string) (topic.Grant, error) {
	if given == nil {
		return topic.Grant{}, sns.Missing("resourceArn")
	}
	if _, _, isSubscription := splitSubscriptionARN(*given); isSubscription {
		return topic.Grant{}, sns.Invalid("The given ARN is not supported by tagging operations")
	}

	name, ok := ParseTopicARN(*given)
	if !ok || !c.isInRegion(name) {
		return topic.Grant{}, sns.ResourceNotFound.New("")
	}

	a.Who = c.Who()
	a.Name = engine.QueueName(name)
	t, err := s.topics.OpenWith(ctx, a)
	return t, asResourceError(err)
}

// asResourceError converts TopicNotFound to ResourceNotFound, which the tagging actions return for a missing
// topic. Other errors are returned unchanged.
func asResourceError(err error) error {
	if engine.HasCode(err, engine.TopicNotFound) {
		return &protocol.Error{Kind: sns.ResourceNotFound, Cause: err}
	}
	return err
}
