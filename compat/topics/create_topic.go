package topics

import (
	"context"
	"maps"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// createTopic creates a topic. If the topic already exists, it succeeds only if the given attributes and
// tags match.
//
// https://docs.aws.amazon.com/sns/latest/api/API_CreateTopic.html
func (s *Service) createTopic(ctx context.Context, c Caller, in *sns.CreateTopicInput) (compat.Result, error) {
	if in.Name == nil {
		return compat.Result{}, sns.Missing("name")
	}
	name := topic.Name{Namespace: engine.Namespace{Account: c.Account, Region: c.Region}, Name: *in.Name}
	wantsFIFO := strings.EqualFold(in.Attributes[attrFIFOTopic], "true")
	if !ValidName(name.Name) || name.FIFO() != wantsFIFO {
		return compat.Result{}, sns.Invalid("Topic Name")
	}

	tags, err := readTags(in.Tags)
	if err != nil {
		return compat.Result{}, err
	}

	if err := s.topics.AuthorizeCreate(ctx, c.Who(), name, tags); err != nil {
		return compat.Result{}, err
	}

	given := givenAttributes(name, in)
	a := attributeChange{
		Options:     s.options,
		topic:       name,
		attributes:  map[string]string{},
		roleAccount: c.roleAccount(),
	}
	if err := setAll(given, a.setTopicAttribute); err != nil {
		return compat.Result{}, err
	}

	t, created, err := s.topics.Create(ctx, c.Who(), name, topic.Definition{Attributes: a.attributes, Tags: tags, TagOrder: c.tagOrder(in.Tags)})
	if err != nil {
		return compat.Result{}, err
	}

	for attribute := range given {
		if t.Attributes[attribute] != a.attributes[attribute] {
			exists := sns.Invalid(attributesPrefix + "Topic already exists with different attributes")
			if attribute == topic.Policy {
				exists.Cause = compat.ErrPolicyDiffers
			}
			return compat.Result{}, exists
		}
	}
	for key, value := range tags {
		if stored, has := t.Tags[key]; !has || stored != value {
			return compat.Result{}, sns.Invalid("Tags Reason: Topic already exists with different tags")
		}
	}

	return compat.Result{Output: &sns.CreateTopicOutput{TopicARN: &t.ARN}, Created: created, Warning: a.warning}, nil
}

// givenAttributes returns the attributes of a CreateTopic request, including DataProtectionPolicy. For a
// standard topic it omits FIFO attributes that are set to false.
func givenAttributes(name topic.Name, in *sns.CreateTopicInput) map[string]string {
	given := map[string]string{}
	maps.Copy(given, in.Attributes)
	if in.DataProtectionPolicy != nil {
		given[attrDataProtection] = *in.DataProtectionPolicy
	}

	for _, flag := range []string{attrFIFOTopic, topic.ContentBasedDeduplication} {
		if !name.FIFO() && strings.EqualFold(given[flag], "false") {
			delete(given, flag)
		}
	}
	return given
}
