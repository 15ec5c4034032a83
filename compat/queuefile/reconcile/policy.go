package reconcile

import (
	"cmp"
	"context"
	"maps"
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
	for _, s := range p.steps {
		if !s.replacesPolicy() {
			continue
		}

		// The new policy confirms that a missing subscriber was removed on purpose.
		for _, ref := range p.references[s.resourceKey] {
			if d := p.postponed[ref.from]; d != nil && p.rules.LockOut(effects.Sender{Topic: topic.Name(ref.from.name)}, s.before, s.after) != nil {
				delete(p.postponed, ref.from)
				if err := p.planUnsubscribe(ctx, d); err != nil {
					return err
				}
			}
		}
	}

	isPruned := p.prunedKeys()
	for _, s := range p.steps {
		if s.replacesPolicy() {
			p.checkPolicy(ctx, s, isPruned)
		}
	}
	return nil
}

// checkPolicy is [planner.checkPolicies] for one queue. A topic whose subscriber this apply ends stays allowed until then,
// if the new policy can take a statement for it.
func (p *planner) checkPolicy(ctx context.Context, s *queueStep, isPruned map[resourceKey]bool) {
	interim := s.after
	var lockedOut []topic.Name
	for _, ref := range slices.Concat(p.references[s.resourceKey], s.formerUses) {
		from := topic.Name(ref.from.name)
		delivers := ref.from.subscriptionID != "" || ref.sendsDeadLetters
		if !delivers || slices.Contains(lockedOut, from) {
			continue
		}

		sender := effects.Sender{Topic: from, SendsDeadLetters: ref.sendsDeadLetters}
		isLeaving := isPruned[ref.from] || slices.Contains(s.formerUses, ref)
		if p.rules.LockOut(sender, s.before, s.after) == nil || (isLeaving && p.Topics.QueueAllows(ctx, from, interim)) {
			continue
		}
		if isLeaving {
			if extended, ok := topics.WithPermission(ctx, p.Topics, from, interim); ok {
				interim = extended
				continue
			}
		}

		p.stateLockOut(ctx, s, ref, sender)
		lockedOut = append(lockedOut, from)
	}

	p.holdBackLockOut(ctx, s, lockedOut, isPruned)
	if interim != s.after {
		p.writePolicyLast(s, compat.PolicyOf(interim))
	}
}

// noteFormerDeadLetterQueue tells the queue that a subscriber stops using that it gets dead letters until that change.
func (p *planner) noteFormerDeadLetterQueue(s *subscriberStep) {
	if s.existing == nil || slices.Contains(s.queuesAfter(), s.existing.DeadLetterQueue) {
		return
	}
	if former := p.named[s.existing.DeadLetterQueue]; former != nil {
		former.formerUses = append(former.formerUses, reference{from: s.resourceKey, to: former.resourceKey, sendsDeadLetters: true})
	}
}

func (p *planner) stateLockOut(ctx context.Context, s *queueStep, ref reference, sender effects.Sender) {
	sender.IsVisible = p.checkTopicAccess(ctx, p.accessTo(sender.Topic), engine.ActionInspect, engine.ActionListSubscriptions) == nil
	lockOut := p.rules.LockOut(sender, s.before, s.after)
	source := "that topic"
	if sender.IsVisible {
		lockOut[0].Code = "policy:" + p.rules.TopicLabel(sender.Topic)
		source = sender.Topic.ARN()
	}

	loss := effects.About(s.label(), lockOut...)[0]
	loss.Text += " To keep its messages, allow sqs:SendMessage to the service sns.amazonaws.com for " + source + "."
	if k, ok := p.lacksConsent(ref.from.subscriptionID); ok {
		loss.Text += " To end the removed subscriber instead, run " + revokeCommand(k.Unowned) + "."
	}
	p.list(loss)
	p.noteLoss(loss)
}

// writePolicyLast gives a queue the policy interim until the removed subscribers have ended, and then the file's policy.
func (p *planner) writePolicyLast(s *queueStep, interim string) {
	final := compat.Update{
		Attributes:   map[string]string{keyPolicy: s.update.Attributes[keyPolicy]},
		Precondition: func(stored *engine.Queue) error { return requirePolicy(compat.PolicyOf(stored), interim) },
	}
	s.update.Attributes[keyPolicy] = interim

	// If the apply stops in between, the interim policy must not pass for a manual change.
	finished := s.newRecord
	if finished != nil {
		s.newRecord = new(*finished)
		s.newRecord.Settings = maps.Collect(maps.All(finished.Settings))
		s.newRecord.Settings[keyPolicy] = ""
		s.newRecord.LastPolicy = lastPolicy{}
	}

	p.endings = append(p.endings, writeOf(s.resource, func(ctx context.Context) error {
		if err := p.updateQueue(ctx, s, final); err != nil {
			return err
		}

		s.newRecord = finished
		return p.saveClaim(ctx, s.resource)
	}))
}
