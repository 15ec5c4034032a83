package reconcile

import (
	"context"
	"maps"
	"slices"
	"strings"

	"queues/compat"
	"queues/compat/queuefile"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/topic"
)

// topicStep holds the planned changes for one topic in the file.
type topicStep struct {
	queuefile.TopicEntry
	*resource
	// before is the current topic. Its Topic is nil if the topic does not exist yet.
	before topic.Grant
	after  topic.Definition
	// update holds the changes to attributes and tags. An empty attribute is reset to its default.
	update      compat.Update
	subscribers []*subscriberStep
}

// lookupTopic opens a topic without checking permissions. The grant's Topic is nil if the topic does not
// exist.
func (s *Service) lookupTopic(ctx context.Context, name topic.Name) (topic.Grant, error) {
	t, err := s.Topics.Open(ctx, engine.Principal{Identity: auth.Server{}}, engine.ActionInspect, name)
	return t, ignoreCode(err, engine.TopicNotFound)
}

// checkTopicAccess returns an error unless all the actions are allowed on the topic, which need not exist.
func (s *Service) checkTopicAccess(ctx context.Context, a engine.Access, actions ...engine.Action) error {
	for _, a.Action = range actions {
		if _, err := s.Topics.OpenWith(ctx, a); ignoreCode(err, engine.TopicNotFound) != nil {
			return err
		}
	}
	return nil
}

// principalIn returns the caller's principal with a different account and the same permissions.
func (p *planner) principalIn(account string) engine.Principal {
	who := p.caller.Who
	who.Account = account
	return who
}

func (p *planner) accessTo(name topic.Name) engine.Access {
	return engine.Access{Who: p.principalIn(name.Account), Name: engine.QueueName(name)}
}

// topicResource returns the identity, display name and permission check with which the planner tracks a
// topic. t is nil if the topic does not exist yet.
func (p *planner) topicResource(ctx context.Context, name topic.Name, t *topic.Topic) *resource {
	r := &resource{resourceKey: topicKey(name), subject: Change{Topic: p.rules.TopicLabel(name)}, exists: t != nil}
	if r.exists {
		r.id = t.ID.String()
		r.mayConfigure = func() bool { return p.Topics.May(ctx, p.caller.Who, engine.ActionConfigure, t) }
	}
	return r
}

// topicSettings converts the attributes and tags of a topic or subscription to comparable settings.
func topicSettings(attributes, tags map[string]string) settings {
	all := settings{}
	for name, value := range attributes {
		if strings.HasSuffix(name, "Policy") {
			value = queuefile.Canonical(value)
		}
		all[name] = value
	}
	all.addTags(tags)
	return all
}

func (p *planner) planTopic(ctx context.Context, e queuefile.TopicEntry) (err error) {
	if !p.mayAccess(engine.QueueName(e.Name)) {
		return &engine.Error{Code: engine.AccessDenied, Text: "a file with topics of another account needs queue:Operate"}
	}
	if err := p.checkTopicAccess(ctx, p.accessTo(e.Name), engine.ActionInspect, engine.ActionListTags, engine.ActionListSubscriptions); err != nil {
		return err
	}

	s := &topicStep{TopicEntry: e}
	if s.before, err = p.lookupTopic(ctx, e.Name); err != nil {
		return err
	}
	s.resource = p.topicResource(ctx, e.Name, s.before.Topic)
	p.declare(s.resource)
	if s.exists && s.before.Corrupt() {
		report := p.reject
		if p.request.manualChanges == keepManual { // one topic must not keep the server from starting with its own file
			report = p.note
		}
		report(s.resource, "the topic is corrupt or from a newer version: upgrade the server, or delete the topic")
		return nil
	}

	p.compareTopic(s)
	p.topicSteps = append(p.topicSteps, s)
	p.addPermissionCheck(func(ctx context.Context) error { return p.authorizeTopic(ctx, s) })
	p.addWrite(s.resource, func(ctx context.Context) error { return p.putTopic(ctx, s) })
	return p.planSubscribers(ctx, s)
}

func (p *planner) compareTopic(s *topicStep) {
	s.after = topic.Definition{Attributes: map[string]string{}, Tags: map[string]string{}}
	if s.exists {
		maps.Copy(s.after.Attributes, s.before.Attributes)
		maps.Copy(s.after.Tags, s.before.Tags)
	}

	have := topicSettings(s.after.Attributes, s.after.Tags)
	keys := settingKeys(s.AllAttributes(), s.Tags)
	pruned, left := p.droppedSettings(s.resource, keys, have, nil)
	p.projectTopic(s, pruned)

	want := topicSettings(s.after.Attributes, s.after.Tags)
	owned := want.only(keys)
	diffs := p.guardTakeovers(s.resource, differences(slices.Concat(keys, pruned), have, want), have, owned)
	diffs = p.withoutManualChanges(s.resource, diffs, want)
	if s.exists && leavesPolicy(diffs, have, want) {
		keepEntry(s.after.Attributes, s.before.Attributes, topic.Policy)
	}
	s.update = updateFor(diffs, s.after.Attributes, s.after.Tags)

	p.addChange(s.resource, diffs)
	p.claim(s.resource, owned, left)
}

// projectTopic updates s.after with the declared attributes and tags, removes the pruned settings, and
// validates the result.
func (p *planner) projectTopic(s *topicStep, pruned []string) {
	for _, key := range pruned {
		if tag, isTag := strings.CutPrefix(key, tagPrefix); isTag {
			delete(s.after.Tags, tag)
		} else {
			delete(s.after.Attributes, key)
		}
	}

	rules := topics.Options{HasAuthorizer: p.Engine.HasAuthorizer()}
	before := engine.Settings{Extra: maps.Clone(s.after.Attributes)}
	given := s.AllAttributes()
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if err := rules.SetAttribute(s.Name, s.after.Attributes, name, given[name]); err != nil {
			p.reject(s.resource, "%v", err)
		}
	}
	after := engine.Queue{Name: engine.QueueName(s.Name), Settings: engine.Settings{Extra: s.after.Attributes}}
	if err := p.Engine.CheckSecurity(&before, &after); err != nil {
		p.reject(s.resource, "%v", err)
	}

	maps.Copy(s.after.Tags, s.Tags)
	if err := topics.CheckTags(s.after.Tags); err != nil {
		p.reject(s.resource, "%v", err)
	}
}
