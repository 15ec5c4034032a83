package api

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"queues/compat/topics"
	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
)

func updateTopic(r *request) (*action, error) {
	if err := r.authorizeSeeTopic(); err != nil {
		return nil, err
	}

	var in apitypes.TopicUpdate
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	g, err := r.openTopic(engine.ActionInspect)
	if err != nil {
		return nil, err
	}
	seesTags := r.api.options.Topics.May(r.ctx, r.who, engine.ActionListTags, g.Topic)

	u := topics.Update{Attributes: in.Attributes}
	u.Tags, u.Untag = splitTags(in.Tags)
	u.Precondition = func(stored *topic.Definition) error {
		current := map[string]any{"attributes": stored.Attributes}
		if seesTags {
			current["tags"] = stored.Tags
		}
		return r.requireUnchanged(in, current, "attributes", "tags")
	}

	plan, err := r.api.options.SNS.PlanUpdate(r.ctx, r.topicCaller(), r.topic(), u)
	if err != nil {
		return nil, err
	}

	apply := func() (any, error) {
		if err := plan.Apply(r.ctx); err != nil {
			return nil, err
		}

		r.audit("attributes %q, %d tags", slices.Sorted(maps.Keys(in.Attributes)), len(in.Tags))
		return changedTopic(r)
	}

	effects := append(topicEffects(plan.Before.Attributes, plan.After.Attributes), tagEffects(in.Tags)...)
	return &action{effects: effects, resourceID: plan.Before.ID.String(), apply: apply}, nil
}

// topicEffects describes how a topic's attributes differ after an update.
func topicEffects(before, after map[string]string) (effects []apitypes.Effect) {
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
func topicAttributeEffect(name string, before, after map[string]string) apitypes.Effect {
	code := "attribute:" + name
	value := after[name]

	var effect apitypes.Effect
	switch {
	case name == topic.MaximumMessageSize && maxTopicMessageBytes(after) < maxTopicMessageBytes(before):
		effect = warning(code, "A message of more than %s bytes is rejected.", diagnose.Number(maxTopicMessageBytes(after)))
	case name == topic.ContentBasedDeduplication && value == "":
		effect = warning(code, "A message without a deduplication ID is rejected.")
	case name == topic.KMSMasterKeyID && value == "":
		effect = warning(code, "New messages that wait for an endpoint or a function are no longer encrypted with the key %.200s.", before[name])
	case value == "":
		effect = note(code, "%s is removed.", name)
	case strings.HasSuffix(name, "Policy"):
		effect = note(code, "%s is replaced.", name)
	default:
		effect = note(code, "%s is %.200s.", name, value)
	}

	effect.Field = "attributes"
	return effect
}
