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
	wanted, err := s.readNewTopic(ctx, c, in)
	if err != nil {
		return compat.Result{}, err
	}

	t, created, err := s.topics.Create(ctx, c.Who(), wanted.name, wanted.Definition)
	if err != nil {
		return compat.Result{}, err
	}

	for attribute := range givenAttributes(wanted.name, in) {
		if t.Attributes[attribute] != wanted.Attributes[attribute] {
			exists := sns.Invalid(attributesPrefix + "Topic already exists with different attributes")
			if attribute == topic.Policy {
				exists.Cause = compat.ErrPolicyDiffers
			}
			return compat.Result{}, exists
		}
	}
	for key, value := range wanted.Tags {
		if stored, has := t.Tags[key]; !has || stored != value {
			return compat.Result{}, sns.Invalid("Tags Reason: Topic already exists with different tags")
		}
	}

	return compat.Result{Output: &sns.CreateTopicOutput{TopicARN: &t.ARN}, Created: created, Warning: wanted.warning}, nil
}

// PreviewCreate returns the error of CreateTopic for a topic that does not exist yet, and stores nothing. The error
// is either an engine error or a wire error.
func (s *Service) PreviewCreate(ctx context.Context, c Caller, in *sns.CreateTopicInput) error {
	wanted, err := s.readNewTopic(ctx, c, in)
	if err != nil {
		return err
	}
	return s.topics.PreviewCreate(ctx, c.Who(), wanted.name, wanted.Definition)
}

// newTopic is a validated CreateTopic request.
type newTopic struct {
	topic.Definition
	name    topic.Name
	warning string
}

// readNewTopic authorizes and validates a CreateTopic request.
func (s *Service) readNewTopic(ctx context.Context, c Caller, in *sns.CreateTopicInput) (newTopic, error) {
	if in.Name == nil {
		return newTopic{}, sns.Missing("name")
	}
	name := topic.Name{Namespace: engine.Namespace{Account: c.Account, Region: c.Region}, Name: *in.Name}
	wantsFIFO := strings.EqualFold(in.Attributes[attrFIFOTopic], "true")
	if !ValidName(name.Name) || name.FIFO() != wantsFIFO {
		return newTopic{}, sns.Invalid("Topic Name")
	}

	tags, err := readTags(in.Tags)
	if err != nil {
		return newTopic{}, err
	}

	if err := s.topics.AuthorizeCreate(ctx, c.Who(), name, tags); err != nil {
		return newTopic{}, err
	}

	a := attributeChange{
		Options:     s.options,
		topic:       name,
		attributes:  map[string]string{},
		roleAccount: c.roleAccount(),
	}
	if err := setAll(givenAttributes(name, in), a.setTopicAttribute); err != nil {
		return newTopic{}, err
	}

	d := topic.Definition{Attributes: a.attributes, Tags: tags, TagOrder: c.tagOrder(in.Tags)}
	return newTopic{Definition: d, name: name, warning: a.warning}, nil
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
