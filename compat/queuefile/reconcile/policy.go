package reconcile

import (
	"cmp"
	"context"
	"slices"

	"queues/compat"
	"queues/compat/effects"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
)

// allowTopics adds a statement to the policy of s.after for each topic of s.grants that the policy does not
// allow yet. The file does not own the policy, so other statements stay.
// It leaves alone a queue that mirrors a queue on AWS, and a policy that another file declares. If the
// server applies its own file, it also does not restore access that was revoked by hand.
func (p *planner) allowTopics(ctx context.Context, s *queueStep) {
	record := p.records[s.id]
	_, isDeclared := record.Settings[keyPolicy]
	belongsToOther := isDeclared && record.Owner != p.owner && !record.Dropped
	if len(s.grants) == 0 || !p.Topics.NeedsPermissions() || belongsToOther || s.before.HasUpstream || p.Engine.IsAttached(s.Name.Namespace) {
		return
	}

	for _, from := range s.grants {
		if p.Topics.QueueAllowsWithKeys(ctx, from, s.after) {
			s.granted = append(s.granted, from.ARN())
			continue
		}
		if p.request.manualChanges == keepManual && !record.Dropped && slices.Contains(record.Granted, from.ARN()) {
			s.granted = append(s.granted, from.ARN())
			p.noteManualChange(s.resource, "the policy for the topic "+from.Name)
			continue
		}

		// If the policy is full or denies the topic explicitly, checkQueues reports the drop.
		if extended, ok := topics.WithPermission(ctx, p.Topics, from, s.after); ok {
			s.after = extended
			s.newGrants = append(s.newGrants, from)
			s.granted = append(s.granted, from.ARN())
		}
	}
}

// recordGrants plans to store s.granted if the server applies its own file, even if another file owns the queue.
func (p *planner) recordGrants(s *queueStep) {
	old := p.records[s.id]
	if p.isWatcher() && !slices.Equal(old.Granted, s.granted) {
		s.newRecord = cmp.Or(s.newRecord, &old)
		s.newRecord.Granted = s.granted
	}
}

// putGrants adds the planned statements to the stored policy, so that statements that others have added since the
// plan stay.
func (p *planner) putGrants(ctx context.Context, s *queueStep) error {
	for _, from := range s.newGrants {
		if _, _, err := compat.New(p.Engine).Update(ctx, p.callerOf(s), s.Name, compat.Update{AllowTopic: from.ARN()}); err != nil {
			return err
		}
	}
	return nil
}

// leavesPolicy reports whether the file has another policy that is not among the differences to write. The rest of the plan
// must then judge the stored policy.
func leavesPolicy(diffs []Difference, have, want settings) bool {
	return have[keyPolicy] != want[keyPolicy] && !slices.ContainsFunc(diffs, func(d Difference) bool { return d.Setting == keyPolicy })
}

// replacesPolicy reports whether the step overwrites the whole policy of an existing queue.
func (s *queueStep) replacesPolicy() bool {
	_, writesPolicy := s.update.Attributes[keyPolicy]
	return s.exists && writesPolicy
}

// requirePlannedPolicy refuses to overwrite a policy that has changed since the plan, because the change may be
// the statement of a new subscription. Another node may have applied the same file, which is no conflict.
func (s *queueStep) requirePlannedPolicy(stored *engine.Queue) error {
	if !s.replacesPolicy() {
		return nil
	}
	return requirePolicy(compat.PolicyOf(stored), compat.PolicyOf(s.before), compat.PolicyOf(s.after))
}

func requirePolicy(stored string, planned ...string) error {
	if slices.Contains(planned, stored) {
		return nil
	}
	return invalid("Its policy has changed since the plan, so the queue was not updated.")
}

// checkPolicies states a loss if a new policy shuts out a topic that delivers to the queue. It needs the references of
// all subscriptions.
func (p *planner) checkPolicies(ctx context.Context) error {
	isPruned := p.prunedKeys()
	for _, s := range p.steps {
		if !s.replacesPolicy() {
			continue
		}

		var lockedOut []topic.Name
		checked := map[topic.Name]bool{}
		for _, ref := range p.references[s.resourceKey] {
			from := topic.Name(ref.from.name)
			if ref.from.subscriptionID == "" || isPruned[ref.from] || checked[from] {
				continue
			}

			sender := effects.Sender{Topic: from, SendsDeadLetters: ref.sendsDeadLetters}
			sender.IsVisible = p.checkTopicAccess(ctx, p.accessTo(from), engine.ActionInspect, engine.ActionListSubscriptions) == nil
			lockOut := p.rules.LockOut(sender, s.before, s.after)
			if lockOut == nil {
				checked[from] = true
				continue
			}

			// The new policy confirms that a missing subscriber was removed on purpose.
			if d := p.postponed[ref.from]; d != nil {
				delete(p.postponed, ref.from)
				isPruned[ref.from] = true
				if err := p.planUnsubscribe(ctx, d); err != nil {
					return err
				}
				continue
			}

			checked[from] = true
			source := "that topic"
			if sender.IsVisible {
				lockOut[0].Code = "policy:" + p.rules.TopicLabel(from)
				source = from.ARN()
			}
			loss := effects.About(s.label(), lockOut...)[0]
			loss.Text += " To keep its messages, allow sqs:SendMessage to the service sns.amazonaws.com for " + source + "."
			if k, ok := p.lacksConsent(ref.from.subscriptionID); ok {
				loss.Text += " To end the removed subscriber instead, run " + revokeCommand(k.Unowned) + "."
			}
			p.list(loss)
			p.noteLoss(loss)
			lockedOut = append(lockedOut, from)
		}
		p.holdBackLockOut(ctx, s, lockedOut, isPruned)
		p.allowUntilUnsubscribed(ctx, s, isPruned)
	}
	return nil
}

// allowUntilUnsubscribed writes a new policy in two steps if it shuts out a topic whose subscriber this apply ends. Until
// then the policy also allows that topic, or stays as it is if it cannot. Otherwise the topic would drop messages.
func (p *planner) allowUntilUnsubscribed(ctx context.Context, s *queueStep, isPruned map[resourceKey]bool) {
	interim := s.after
	for _, ref := range p.references[s.resourceKey] {
		from := topic.Name(ref.from.name)
		isLeaving := ref.from.subscriptionID != "" && isPruned[ref.from]
		if !isLeaving || !p.Topics.QueueAllows(ctx, from, s.before) || p.Topics.QueueAllows(ctx, from, interim) {
			continue
		}

		extended, ok := topics.WithPermission(ctx, p.Topics, from, interim)
		if !ok {
			interim = s.before
			break
		}
		interim = extended
	}
	if interim == s.after {
		return
	}

	final := compat.Update{
		Attributes: map[string]string{keyPolicy: s.update.Attributes[keyPolicy]},
		Precondition: func(stored *engine.Queue) error {
			return requirePolicy(compat.PolicyOf(stored), compat.PolicyOf(interim))
		},
	}
	s.update.Attributes[keyPolicy] = compat.PolicyOf(interim)
	s.endsLast = true
	p.endings = append(p.endings, writeOf(s.resource, func(ctx context.Context) error {
		if err := p.updateQueue(ctx, s, final); err != nil {
			return err
		}
		return p.saveClaim(ctx, s.resource)
	}))
}
