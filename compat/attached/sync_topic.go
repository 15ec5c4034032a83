package attached

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
)

// remoteTopic is a topic as AWS describes it. The definition has only the importable subscriptions.
type remoteTopic struct {
	topic.Definition
	awsOnly []upstream.AWSOnly
	// protectionError is why it is unknown whether the topic has a data protection policy, or empty.
	protectionError string
}

// attributesError reports that this server rejects the attributes that a topic has on AWS.
type attributesError struct {
	error
	// awsOnly has the topic's subscriptions that only AWS can serve.
	awsOnly []upstream.AWSOnly
}

func (e attributesError) Unwrap() error { return e.error }

func (s resourceSync) syncTopic(ctx context.Context, name topic.Name) error {
	before, err := s.findTopic(ctx, name)
	if err != nil {
		return err
	}

	remote, err := s.readTopic(ctx, name)
	if rejected, ok := errors.AsType[attributesError](err); ok {
		// Until that is corrected, no sync imports new subscribers, so the local copy must not get publishes.
		reason := upstream.AWSOnly{Text: "Its configuration cannot be imported: " + textOf(err) + ".", IsTemporary: true}
		_, updateErr := s.attachment.UpdateResource(ctx, s.resource, func(state *upstream.Resource) {
			addAWSOnly(state, append([]upstream.AWSOnly{reason}, rejected.awsOnly...))
		})
		revertErr := s.revertIfBlocked(ctx, name) // even if the update has failed
		return cmp.Or(updateErr, revertErr, err)
	}
	if err != nil && !isNotFound(err) {
		return err
	}

	// A forwarded call marks the state before it changes the topic. So the state shows every change
	// that local has, and the import fails if the topic has a later change.
	for {
		local, err := s.findTopic(ctx, name)
		if err != nil {
			return err
		}

		state, err := s.attachment.Resource(ctx, s.resource)
		if err != nil {
			return err
		}

		s.isOvertaken = !topic.SameVersion(before.Topic, local.Topic)
		existsOnBothSides := local.Topic != nil && remote != nil
		if s.changedRecently(&state) && !existsOnBothSides {
			return nil
		}

		if remote == nil {
			return s.removeTopic(ctx, local.Topic, &state)
		}
		if err := s.applyTopic(ctx, name, local.Topic, remote, &state); !errors.Is(err, topic.ErrImportOutdated) {
			return err
		}
	}
}

func (s resourceSync) applyTopic(ctx context.Context, name topic.Name, local *topic.Topic, remote *remoteTopic, state *upstream.Resource) error {
	var missing []string
	importErr := s.importTopic(ctx, name, local, func(d *topic.Definition) {
		if s.changedRecently(state) {
			remote.addNewSubscriptions(d, state.Unsubscribed)
		} else {
			missing = remote.overwrite(d, s.keepsRemoved(state, isSwitched(state)))
		}
	})

	isApplied := importErr == nil && !s.changedRecently(state)
	s.keepsPolicy = !isApplied && local != nil && s.seen.hasOtherPolicy(local.Attributes[topic.Policy], state)
	s.hasFailed = importErr != nil

	awsOnly := remote.awsOnly
	if importErr != nil {
		if !slices.Contains(unsupportedTopicCodes, engine.ErrorCode(importErr)) {
			return importErr
		}
		// The local copy may lack a subscription, so it must not get publishes.
		awsOnly = append(awsOnly, upstream.AWSOnly{Text: "Its configuration cannot be imported: " + textOf(importErr) + "."})
	}

	if remote.protectionError != state.ProtectionError {
		_, err := s.attachment.UpdateResource(ctx, s.resource, func(state *upstream.Resource) { state.ProtectionError = remote.protectionError })
		if err != nil {
			return err
		}
	}

	if err := s.finish(ctx, missing, awsOnly); err != nil {
		return err
	}

	revertErr := s.revertIfBlocked(ctx, name)
	return errors.Join(importErr, revertErr)
}

// isSwitched reports whether the operator has switched a topic to Local, even if the server has reverted it
// since. A removal is then kept, whether the sync sees it before or after the change that reverts the topic.
func isSwitched(state *upstream.Resource) bool { return state.IsLocal || state.Reverted != "" }

// unsupportedTopicCodes are the errors for a configuration that AWS accepts and this server does not.
var unsupportedTopicCodes = []engine.Code{engine.InvalidTopic, engine.StrictViolation, engine.TooManyFilters, engine.TooManySubscriptions}

// addNewSubscriptions adds to d the subscriptions that only AWS has, except the unsubscribed IDs. It runs
// even for a recently changed topic, because a missing subscriber would miss local publishes.
func (t *remoteTopic) addNewSubscriptions(d *topic.Definition, unsubscribed []string) {
	for _, sub := range t.Subscriptions {
		if !hasID(d.Subscriptions, sub.ID) && !slices.Contains(unsubscribed, sub.ID) {
			putSubscription(d, sub)
		}
	}
}

// overwrite replaces the attributes, tags and subscriptions in d with the values read from AWS. If
// keepsRemoved is true, it preserves a policy and subscriptions that AWS no longer has, and describes them
// in missing.
func (t *remoteTopic) overwrite(d *topic.Definition, keepsRemoved bool) (missing []string) {
	policy := d.Attributes[topic.Policy]
	d.Attributes = maps.Clone(t.Attributes)
	d.Tags = maps.Clone(t.Tags)
	if keepsRemoved && policy != "" && t.Attributes[topic.Policy] == "" {
		d.Attributes[topic.Policy] = policy
		missing = append(missing, missingPolicy)
	}

	for _, sub := range t.Subscriptions {
		putSubscription(d, sub)
	}

	var kept []*topic.Subscription
	for _, sub := range d.Subscriptions {
		becameAWSOnly := slices.ContainsFunc(t.awsOnly, func(a upstream.AWSOnly) bool { return a.SubscriptionID == sub.ID })
		switch {
		case hasID(t.Subscriptions, sub.ID), becameAWSOnly:
			kept = append(kept, sub)
		case keepsRemoved:
			kept = append(kept, sub)
			missing = append(missing, missingSubscription(sub.Queue))
		}
	}
	d.Subscriptions = kept
	return missing
}

// importTopic creates or updates a local topic by applying change to its definition with
// [topic.Service.Import]. It fails if the AWS account is unusable, for example while it is being detached.
func (s *Service) importTopic(ctx context.Context, name topic.Name, before *topic.Topic, change func(*topic.Definition)) error {
	return s.whileAttached(func() error { return s.options.Topics.Import(ctx, name, before, change) })
}

// removeTopic deletes a local topic that does not exist on AWS, and clears its sync state. If the operator
// must accept the deletion first, it only records the topic as missing. local is nil if this server lacks
// the topic too.
func (s resourceSync) removeTopic(ctx context.Context, local *topic.Topic, state *upstream.Resource) error {
	if local != nil && s.keepsRemoved(state, isSwitched(state)) {
		return s.finish(ctx, []string{missingTopic}, nil)
	}

	_, err := s.attachment.UpdateResource(ctx, s.resource, func(state *upstream.Resource) {
		if !s.changedRecently(state) {
			forget(state)
		}
	})
	if err != nil {
		return err
	}
	if local == nil {
		return nil
	}

	return s.whileAttached(func() error { return s.deleteLocalTopic(ctx, local.Name) })
}

func (s *Service) deleteLocalTopic(ctx context.Context, name topic.Name) error {
	g, err := s.options.Topics.Open(ctx, server, engine.ActionDelete, name)
	if engine.HasCode(err, engine.TopicNotFound) {
		return nil
	}
	if err != nil {
		return err
	}

	err = g.Delete(engine.Mirroring(ctx))
	if engine.HasCode(err, engine.TopicNotFound) {
		return nil
	}
	return err
}

func (s resourceSync) readTopic(ctx context.Context, name topic.Name) (*remoteTopic, error) {
	arn := name.ARN()
	shown, err := read[sns.GetTopicAttributesOutput](ctx, s.connection, sns.Service, sns.GetTopicAttributes, &sns.GetTopicAttributesInput{TopicARN: &arn})
	if err != nil {
		return nil, err
	}

	onAWS := attributeMap(shown.Attributes)
	attributes, unsupported, err := s.options.SNS.ImportedAttributes(name, onAWS)
	if err != nil {
		*s.seen = observation{isKnown: true, policy: onAWS[topic.Policy]}

		// The subscriptions' dead-letter queues must stay on AWS. If they cannot be read now, the next sync tries again.
		var rejected remoteTopic
		_ = s.readSubscriptions(ctx, name, &rejected)
		return nil, attributesError{error: err, awsOnly: rejected.awsOnly}
	}
	*s.seen = observation{isKnown: true, policy: attributes[topic.Policy]} // without AWS's default policy

	t := &remoteTopic{Definition: topic.Definition{Attributes: attributes, Tags: map[string]string{}}}
	if isProtected, err := s.hasDataProtection(ctx, name); err != nil {
		t.protectionError = textOf(err)
	} else if isProtected {
		unsupported = append(unsupported, "DataProtectionPolicy")
	}
	for _, attribute := range unsupported {
		t.awsOnly = append(t.awsOnly, upstream.AWSOnly{Text: "This server does not support its " + attribute + "."})
	}

	tagged, err := read[sns.ListTagsForResourceOutput](ctx, s.connection, sns.Service, sns.ListTagsForResource, &sns.ListTagsForResourceInput{ResourceARN: &arn})
	if err != nil {
		return nil, err
	}
	for _, tag := range tagged.Tags {
		t.Tags[deref(tag.Key)] = deref(tag.Value)
	}
	dropSystemTags(t.Tags)

	if err := s.readSubscriptions(ctx, name, t); err != nil {
		return nil, err
	}
	return t, nil
}

// readSubscriptions adds the topic's subscriptions on AWS to t.
func (s resourceSync) readSubscriptions(ctx context.Context, name topic.Name, t *remoteTopic) error {
	return eachPage(func(token *string) (*string, error) {
		in := &sns.ListSubscriptionsByTopicInput{TopicARN: new(name.ARN()), NextToken: token}
		page, err := read[sns.ListSubscriptionsByTopicOutput](ctx, s.connection, sns.Service, sns.ListSubscriptionsByTopic, in)
		if err != nil {
			return nil, err
		}
		for _, listed := range page.Subscriptions {
			if err := s.readSubscription(ctx, name, listed, t); err != nil && !isNotFound(err) {
				return nil, err
			}
		}
		return page.NextToken, nil
	})
}

// hasDataProtection reports whether a topic has a data protection policy, which GetTopicAttributes omits.
func (c *connection) hasDataProtection(ctx context.Context, name topic.Name) (bool, error) {
	if name.FIFO() { // only standard topics can have one
		return false, nil
	}

	in := &sns.GetDataProtectionPolicyInput{ResourceARN: new(name.ARN())}
	out, err := read[sns.GetDataProtectionPolicyOutput](ctx, c, sns.Service, sns.GetDataProtectionPolicy, in)
	if err == nil {
		return deref(out.DataProtectionPolicy) != "", nil
	}

	// A region or a server without the feature rejects the action.
	if _, isResponse := errors.AsType[*protocol.Error](err); isResponse && c.isRefused(err) {
		return false, nil
	}
	return false, err
}

// deliveryAttributes are the attributes of a queue subscription that affect its messages.
var deliveryAttributes = []string{topic.RawMessageDelivery, topic.FilterPolicy, topic.FilterPolicyScope, topic.RedrivePolicy}

// readSubscription fetches the attributes of a listed subscription from AWS and adds the subscription to
// t. If the subscription cannot be imported, it adds the reason to t.awsOnly instead. It skips deleted
// subscriptions.
func (s resourceSync) readSubscription(ctx context.Context, name topic.Name, listed sns.Subscription, t *remoteTopic) error {
	if deref(listed.SubscriptionARN) == "Deleted" {
		return nil
	}

	remote := remoteSubscription{
		id: topics.SubscriptionID(deref(listed.SubscriptionARN)),
		Subscription: topics.Subscription{
			Topic:    name,
			Protocol: topic.Protocol(deref(listed.Protocol)),
			Endpoint: deref(listed.Endpoint),
			Owner:    name.Account,
		},
	}

	// The dead-letter queue of any other subscription must stay on AWS. Only the subscription's owner may read it.
	isOwn := cmp.Or(deref(listed.Owner), name.Account) == name.Account
	mayNameDeadLetterQueue := isOwn && remote.id != "" && len(t.awsOnly) < maxAWSOnly
	if remote.isImportable() || mayNameDeadLetterQueue {
		in := &sns.GetSubscriptionAttributesInput{SubscriptionARN: listed.SubscriptionARN}
		shown, err := read[sns.GetSubscriptionAttributesOutput](ctx, s.connection, sns.Service, sns.GetSubscriptionAttributes, in)
		switch {
		case err == nil:
			remote.Attributes = attributeMap(shown.Attributes)
			maps.DeleteFunc(remote.Attributes, func(key, value string) bool { return value == "" || !slices.Contains(deliveryAttributes, key) })
		case remote.isImportable():
			return err
		default: // any other subscriber must still be recorded, or it would miss local publishes
			if remote.knownDeadLetterQueue, err = s.recordedDeadLetterQueue(ctx, remote.id); err != nil {
				return err
			}
		}
	}

	if queue, _ := compat.ParseQueueARN(remote.Endpoint); remote.isImportable() {
		s.seen.noteDeadLetterQueue(queue, remote.Attributes[topic.RedrivePolicy])
	}

	sub, awsOnly := remote.convert()
	if sub != nil {
		t.Subscriptions = append(t.Subscriptions, sub)
	}
	t.awsOnly = append(t.awsOnly, awsOnly...)
	return nil
}

// recordedDeadLetterQueue returns the dead-letter queue that an earlier sync has found for a subscription that only AWS
// can serve, or "".
func (s resourceSync) recordedDeadLetterQueue(ctx context.Context, subscriptionID string) (string, error) {
	state, err := s.attachment.Resource(ctx, s.resource)
	if err != nil {
		return "", err
	}

	for _, a := range state.AWSOnly {
		if a.SubscriptionID == subscriptionID {
			return a.DeadLetterQueue, nil
		}
	}
	return "", nil
}

func attributeMap(list []sns.Attribute) map[string]string {
	all := map[string]string{}
	for _, a := range list {
		all[deref(a.Key)] = deref(a.Value)
	}
	return all
}
