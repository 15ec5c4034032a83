package reconcile

import (
	"context"
	"encoding/json"
	"slices"

	"queues/compat"
	"queues/compat/queuefile"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
)

// queuePolicyEnding removes the file's Allow statements from a queue's policy.
func (p *planner) queuePolicyEnding(ctx context.Context, s *queueStep, isPruned map[resourceKey]bool) grantEnd {
	have := settingsOf(s.after, nil)[keyPolicy]
	e := grantEnd{
		resource:  s.resource,
		pieces:    p.revoke(s.resource, keyPolicy, have),
		authorize: p.mayConfigureQueue(s.Name),
	}

	after, isComplete := p.narrowPolicy(ctx, s.after, statementsIn(s.Name, compat.PolicyOf(s.after), have, e.pieces), isPruned)
	e.isPartial = !isComplete
	if e.isPartial {
		e.obstacle = "The statements that topics need are kept, because the policy has no room for a statement per topic. Declare them in the file."
	}

	// A policy that cannot be changed must not keep the rest of the file from being applied.
	if after != s.after {
		if err := p.checkPolicyChange(ctx, s.after, after); err != nil {
			e.obstacle = "It is kept, because it cannot be changed: " + err.Error()
			e.isPartial = true
			after = s.after
		}
	}

	e.difference = Difference{Setting: keyPolicy, Server: have, File: settingsOf(after, nil)[keyPolicy]}
	e.run = func(ctx context.Context) error {
		return p.updateQueue(ctx, s, compat.Update{
			Attributes: map[string]string{keyPolicy: compat.PolicyOf(after)},
			Precondition: func(stored *engine.Queue) error {
				return requirePolicy(compat.PolicyOf(stored), compat.PolicyOf(s.after), compat.PolicyOf(after))
			},
		})
	}
	return e
}

// narrowPolicy returns a queue whose policy lacks the statements, but still allows the topics that deliver to the queue,
// and any further senders. It keeps a statement if the statements that would replace it do not fit.
func (p *planner) narrowPolicy(
	ctx context.Context, q *engine.Queue, statements []string, isPruned map[resourceKey]bool, senders ...topic.Name,
) (_ *engine.Queue, isComplete bool) {
	for _, ref := range p.references[queueKey(q.Name)] {
		from := topic.Name(ref.from.name)
		isSender := ref.from.kind == ofSubscriber && !isPruned[ref.from]
		if isSender && !slices.Contains(senders, from) && p.Topics.QueueAllowsWithKeys(ctx, from, q) {
			senders = append(senders, from)
		}
	}

	isComplete = true
	for _, statement := range statements {
		narrowed, ok := p.withoutStatement(ctx, q, statement, senders)
		if !ok {
			isComplete = false
			continue
		}
		q = narrowed
	}
	return q, isComplete
}

// withoutStatement returns a copy of a queue whose policy lacks a statement. Each sender that depended on the
// statement gets a statement that allows nothing else. It reports false if those do not fit.
func (p *planner) withoutStatement(ctx context.Context, q *engine.Queue, statement string, senders []topic.Name) (after *engine.Queue, ok bool) {
	after = new(*q)
	after.Settings = q.Clone()
	after.Extra[engine.ExtraPolicy] = withoutStatements(compat.PolicyOf(q), statement)
	if compat.PolicyOf(after) == "" {
		delete(after.Extra, engine.ExtraPolicy)
	}

	for _, from := range senders {
		if p.Topics.QueueAllowsWithKeys(ctx, from, after) {
			continue
		}
		if after, ok = topics.WithPermission(ctx, p.Topics, from, after); !ok {
			return nil, false
		}
	}

	if hasStatement(after, statement) { // a topic needs exactly this statement
		return q, true
	}
	return after, true
}

func hasStatement(q *engine.Queue, statement string) bool {
	return slices.ContainsFunc(statementsOf(compat.PolicyOf(q)), func(other string) bool { return compat.SameJSON(other, statement) })
}

func (p *planner) checkPolicyChange(ctx context.Context, before, after *engine.Queue) error {
	if p.Engine.IsAttached(before.Name.Namespace) {
		return engine.ErrAttached
	}
	if _, rejected := compat.WithAttributes(before, map[string]string{keyPolicy: compat.PolicyOf(after)}, p.Engine.HasAuthorizer()); rejected != nil {
		return rejected
	}
	if err := p.Engine.CheckSecurity(&before.Settings, after); err != nil {
		return err
	}
	return p.Engine.CheckUpdate(ctx, before, after)
}

// topicPolicyEnding removes the file's Allow statements from a topic's policy.
func (p *planner) topicPolicyEnding(t *topicStep) grantEnd {
	policy := t.after.Attributes[topic.Policy]
	e := grantEnd{
		resource:   t.resource,
		pieces:     p.revoke(t.resource, keyPolicy, queuefile.Canonical(policy)),
		difference: Difference{Setting: keyPolicy},
	}

	ended := func(policy string) string {
		return withoutStatements(policy, statementsIn(t.name, policy, queuefile.Canonical(policy), e.pieces)...)
	}
	if len(statementsOf(ended(policy))) < len(statementsOf(policy)) {
		e.difference.Server = queuefile.Canonical(policy)
		e.difference.File = queuefile.Canonical(ended(policy))
	}

	e.authorize = func(ctx context.Context) error {
		return p.checkTopicAccess(ctx, p.accessTo(t.Name), engine.ActionConfigure)
	}
	e.run = func(ctx context.Context) error {
		opened, err := p.Topics.Open(ctx, p.principalIn(t.Name.Account), engine.ActionConfigure, t.Name)
		if err != nil {
			return err
		}

		return opened.Update(ctx, func(d *topic.Definition) error {
			d.Attributes[topic.Policy] = ended(d.Attributes[topic.Policy])
			if d.Attributes[topic.Policy] == "" {
				delete(d.Attributes, topic.Policy)
			}
			return nil
		})
	}
	return e
}

// postponesPolicy reports whether a new policy must wait until the file has settled, because it may be half-written.
// The fix of a policy that --strict rejects cannot wait, because the server would not start.
func (p *planner) postponesPolicy(r *resource, d Difference) bool {
	if !p.request.postpones || !isPartOfJSON(d.File, d.Server) {
		return false
	}

	stored := &engine.Queue{Name: r.name, Settings: engine.Settings{Extra: map[string]string{engine.ExtraPolicy: d.Server}}}
	return p.Engine.CheckSecurity(&engine.Settings{}, stored) == nil
}

// isPartOfJSON reports whether a document has nothing that another document lacks, as if it had been cut short.
func isPartOfJSON(part, whole string) bool {
	var p, w any
	return json.Unmarshal([]byte(part), &p) == nil && json.Unmarshal([]byte(whole), &w) == nil && isPartOf(p, w)
}

func isPartOf(part, whole any) bool {
	switch part := part.(type) {
	case map[string]any:
		fields, _ := whole.(map[string]any)
		for key, value := range part {
			if !isPartOf(value, fields[key]) {
				return false
			}
		}
		return true
	case []any:
		items, _ := whole.([]any)
		for _, item := range part {
			if !slices.ContainsFunc(items, func(other any) bool { return isPartOf(item, other) }) {
				return false
			}
		}
		return true
	}
	return part == nil || part == whole
}
