package api

import (
	"maps"
	"net/http"
	"strconv"

	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
	"queues/protocol"
	"queues/protocol/sns"
)

func createTopic(r *request) (*action, error) {
	var in apitypes.NewTopic
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	if !topics.ValidName(in.Name) {
		return nil, jsonapi.Invalid("A topic's name has 1 to 256 letters, digits, hyphens and underscores, and may end in .fifo.")
	}

	r.vars["topic"] = in.Name
	r.exchange.Entry.Topic = in.Name
	err := r.authorizeSeeTopic()
	exists := err == nil
	if !exists && !engine.HasCode(err, engine.TopicNotFound) {
		return nil, err
	}

	input := &sns.CreateTopicInput{Name: &in.Name, Attributes: topicAttributes(r.topic(), in)}
	for key, value := range in.Tags {
		input.Tags = append(input.Tags, sns.Tag{Key: &key, Value: &value})
	}
	if err := r.api.options.SNS.PreviewCreate(r.ctx, r.topicCaller(), input); err != nil {
		return nil, err
	}

	errTaken := jsonapi.Errorf(http.StatusConflict, "topic_name_taken", "A topic named %s already exists.", in.Name)
	if exists {
		return nil, errTaken
	}

	apply := func() (any, error) {
		result, failure := r.api.options.SNS.Do(r.ctx, r.topicCaller(), protocol.Call{Operation: sns.CreateTopic, Input: input})
		if failure != nil {
			return nil, failure
		}
		if !result.Created {
			return nil, errTaken
		}

		r.status = http.StatusCreated
		return changedTopic(r)
	}

	effect := note("topic", "The topic %s is created. It discards its messages until it has a subscription.", in.Name)
	return &action{effects: []apitypes.Effect{effect}, apply: apply}, nil
}

func topicAttributes(name topic.Name, in apitypes.NewTopic) map[string]string {
	attributes := map[string]string{"FifoTopic": strconv.FormatBool(name.FIFO())}
	maps.Copy(attributes, in.Attributes)
	if in.ContentBasedDedup {
		attributes[topic.ContentBasedDeduplication] = "true"
	}
	return attributes
}
