package api

import (
	"maps"
	"slices"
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

	var effects []apitypes.Effect
	for _, name := range slices.Sorted(maps.Keys(in.Attributes)) {
		if plan.Before.Attributes[name] != plan.After.Attributes[name] {
			effects = append(effects, topicAttributeEffect(name, plan.Before, plan.After))
		}
	}
	effects = append(effects, tagEffects(in.Tags)...)
	return &action{effects: effects, resourceID: plan.Before.ID.String(), apply: apply}, nil
}

// topicAttributeEffect describes the change of one attribute of a topic.
func topicAttributeEffect(name string, before, after *topic.Topic) apitypes.Effect {
	code := "attribute:" + name
	value := after.Attributes[name]

	var effect apitypes.Effect
	switch {
	case name == topic.MaximumMessageSize && after.MaxMessageBytes < before.MaxMessageBytes:
		effect = warning(code, "A message of more than %s bytes is rejected.", diagnose.Number(int64(after.MaxMessageBytes)))
	case name == topic.ContentBasedDeduplication && value == "":
		effect = warning(code, "A message without a deduplication ID is rejected.")
	case name == topic.KMSMasterKeyID && value == "":
		effect = warning(code, "New messages that wait for an endpoint or a function are no longer encrypted with the key %.200s.", before.Attributes[name])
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
