package attached

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
)

// remoteSubscription is a subscription as AWS describes it.
type remoteSubscription struct {
	topics.Subscription
	// id is empty while the subscription is pending confirmation.
	id string
	// knownDeadLetterQueue is the result of an earlier sync. It is set only if the attributes could not be read.
	knownDeadLetterQueue string
}

// isImportable reports whether the subscriber is a confirmed queue of the attached account.
func (s remoteSubscription) isImportable() bool {
	queue, ok := compat.ParseQueueARN(s.Endpoint)
	return s.Protocol == topic.SQS && ok && queue.Namespace == s.Topic.Namespace && s.id != ""
}

// convert converts a subscription on AWS to a local subscription. If the subscription cannot be imported,
// it returns nil and the reason.
func (s remoteSubscription) convert() (*topic.Subscription, []upstream.AWSOnly) {
	endpoint := protocol.Clip(s.Endpoint, 200)
	if s.Protocol.IsHTTP() {
		endpoint = consumer.Origin(s.Endpoint)
	}
	if !s.isImportable() {
		return nil, s.awsOnly(fmt.Sprintf("Only AWS can deliver to the %.20s subscriber %s.", s.Protocol, endpoint))
	}

	attributes, err := s.NormalizedAttributes()
	if err != nil {
		return nil, s.awsOnly(fmt.Sprintf("The subscription of %s cannot be imported: %s.", endpoint, textOf(err)))
	}

	return &topic.Subscription{
		ID:            s.id,
		Protocol:      s.Protocol,
		Endpoint:      s.Endpoint,
		Owner:         s.Owner,
		State:         topic.Confirmed,
		Authenticated: true,
		Attributes:    attributes,
	}, nil
}

// awsOnly describes a subscription that cannot be imported.
func (s remoteSubscription) awsOnly(reason string) []upstream.AWSOnly {
	a := upstream.AWSOnly{SubscriptionID: s.id, Text: reason, DeadLetterQueue: s.knownDeadLetterQueue}
	if queue, ok := deadLetterQueueIn(s.Attributes[topic.RedrivePolicy], s.Topic.Namespace); ok {
		a.DeadLetterQueue = queue.Name
	}
	return []upstream.AWSOnly{a}
}

// maxAWSOnly bounds the size of a topic's record.
const maxAWSOnly = 100

func addAWSOnly(state *upstream.Resource, added []upstream.AWSOnly) {
	for _, a := range added {
		i := slices.IndexFunc(state.AWSOnly, func(old upstream.AWSOnly) bool {
			return old.SubscriptionID == a.SubscriptionID && old.Text == a.Text && old.IsTemporary == a.IsTemporary
		})
		if i >= 0 {
			state.AWSOnly[i] = a
		} else if len(state.AWSOnly) < maxAWSOnly && !slices.Contains(state.Unsubscribed, a.SubscriptionID) {
			state.AWSOnly = append(state.AWSOnly, a)
		}
	}
}

func hasID(all []*topic.Subscription, id string) bool {
	return slices.ContainsFunc(all, func(sub *topic.Subscription) bool { return sub.ID == id })
}

// putSubscription adds a subscription, or replaces the subscription of the same queue.
func putSubscription(d *topic.Definition, sub *topic.Subscription) {
	i := slices.IndexFunc(d.Subscriptions, func(old *topic.Subscription) bool { return old.Endpoint == sub.Endpoint })
	if i < 0 {
		d.Subscriptions = append(d.Subscriptions, sub)
	} else {
		d.Subscriptions[i] = sub
	}
}

// subscriptionID returns the ID of the subscription that the call names, or "".
func (r *topicRequest) subscriptionID() string {
	if _, isTopic := topics.ParseTopicARN(sns.Resource(r.call.Input)); isTopic {
		return ""
	}
	return topics.SubscriptionID(sns.Resource(r.call.Input))
}

func (r *topicRequest) subscribe(ctx context.Context) (compat.Result, error) {
	if result, err := r.tryLocally(ctx); !errors.Is(err, engine.ErrAttached) {
		return result, err
	}

	in := r.call.Input.(*sns.SubscribeInput)
	wanted := remoteSubscription{Subscription: topics.Subscription{
		Topic:      r.name,
		Protocol:   topic.Protocol(deref(in.Protocol)),
		Endpoint:   deref(in.Endpoint),
		Owner:      r.name.Account,
		Attributes: in.Attributes,
	}}
	if err := r.syncUnlessSubscribed(ctx, wanted); err != nil {
		return compat.Result{}, err
	}

	if policy := in.Attributes[topic.RedrivePolicy]; policy != "" {
		canonical, err := r.canonicalRedrivePolicy(policy)
		if err != nil {
			return compat.Result{}, err
		}
		in.Attributes[topic.RedrivePolicy] = canonical
	}

	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	result, err := r.forward(ctx)
	if err != nil {
		return result, err
	}

	wanted.id = topics.SubscriptionID(deref(result.Output.(*sns.SubscribeOutput).SubscriptionARN))
	err = r.mirrorSubscription(ctx, wanted)
	for errors.Is(err, topic.ErrImportOutdated) {
		err = r.mirrorSubscription(ctx, wanted)
	}
	return result, r.syncIfFailed(ctx, err)
}

// syncUnlessSubscribed syncs the topic before a new queue is subscribed, because AWS may already
// have that subscription, with more attributes than the call names.
func (r *topicRequest) syncUnlessSubscribed(ctx context.Context, wanted remoteSubscription) error {
	if queue, _ := compat.ParseQueueARN(wanted.Endpoint); queue.Namespace != r.name.Namespace {
		return nil
	}

	t, err := r.options.Topics.Open(ctx, server, engine.ActionInspect, r.name)
	if err != nil {
		return err
	}
	if t.SubscriptionOf(wanted.Owner, wanted.Protocol, wanted.Endpoint) != nil {
		return nil
	}
	return r.syncNow(ctx, r.resource, ordinary)
}

// mirrorSubscription records a subscription that AWS has made. It does not repeat the call, because
// applications store the ARN that AWS has chosen.
func (r *topicRequest) mirrorSubscription(ctx context.Context, made remoteSubscription) error {
	t, err := r.options.Topics.Open(ctx, server, engine.ActionInspect, r.name)
	if err != nil {
		return err
	}

	state, err := r.attachment.Resource(ctx, r.resource)
	if err != nil {
		return err
	}

	sub, awsOnly := made.convert()
	isKnownAWSOnly := sub == nil && slices.ContainsFunc(state.AWSOnly, func(a upstream.AWSOnly) bool { return a.Text == awsOnly[0].Text })
	if isKnownAWSOnly || hasID(t.Subscriptions(), made.id) {
		return r.revertIfBlocked(ctx, r.name)
	}

	err = r.markChanged(ctx, func(state *upstream.Resource) {
		state.Unsubscribed = slices.DeleteFunc(state.Unsubscribed, func(id string) bool { return id == made.id })
		addAWSOnly(state, awsOnly)
		if queue, _ := compat.ParseQueueARN(made.Endpoint); sub != nil { // AWS delivers to the queue again
			state.Missing = slices.DeleteFunc(state.Missing, func(m string) bool { return m == missingSubscription(queue) })
		}
	})
	if err != nil {
		return err
	}

	if sub != nil {
		if err := r.importTopic(ctx, r.name, t.Topic, func(d *topic.Definition) { putSubscription(d, sub) }); err != nil {
			return err
		}
	}

	return r.revertIfBlocked(ctx, r.name)
}

// maxUnsubscribed bounds the size of a topic's record.
const maxUnsubscribed = 1000

func (r *topicRequest) unsubscribe(ctx context.Context) (compat.Result, error) {
	_, err := r.authorize(ctx, engine.ActionUnsubscribe)
	if engine.HasCode(err, engine.TopicNotFound) {
		return compat.Result{}, nil
	}
	if err != nil {
		return compat.Result{}, err
	}

	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	id := r.subscriptionID()
	return compat.Result{}, r.deleteOnBothSides(ctx, func(state *upstream.Resource) {
		state.AWSOnly = slices.DeleteFunc(state.AWSOnly, func(a upstream.AWSOnly) bool { return a.SubscriptionID == id })
		state.Unsubscribed = append(state.Unsubscribed[max(0, len(state.Unsubscribed)-maxUnsubscribed):], id)
	})
}

func (r *topicRequest) configureSubscription(ctx context.Context) (compat.Result, error) {
	t, err := r.authorize(ctx, engine.ActionConfigureSubscription)
	if err != nil {
		return compat.Result{}, err
	}

	in := r.call.Input.(*sns.SetSubscriptionAttributesInput)
	changed := &topic.Subscription{Topic: r.name, Attributes: map[string]string{}}
	if strings.EqualFold(deref(in.AttributeName), topic.RedrivePolicy) && deref(in.AttributeValue) != "" {
		canonical, err := r.canonicalRedrivePolicy(*in.AttributeValue)
		if err != nil {
			return compat.Result{}, err
		}
		in.AttributeValue = &canonical
		changed.Attributes[topic.RedrivePolicy] = canonical
	}

	if hasID(t.Subscriptions(), r.subscriptionID()) {
		return r.configure(ctx)
	}

	if err := r.options.Topics.AuthorizeTargets(ctx, r.caller.Who(), nil, changed); err != nil {
		return compat.Result{}, err
	}
	return r.forward(ctx)
}

// canonicalRedrivePolicy rewrites a subscription's policy so that AWS cannot find a different
// dead-letter queue in it than this server authorizes.
func (r *topicRequest) canonicalRedrivePolicy(policy string) (string, error) {
	queue, ok := deadLetterQueueIn(policy, r.name.Namespace)
	if !ok {
		return "", sns.Invalid("RedrivePolicy: deadLetterTargetArn must be a SQS queue in the account and region of the subscription")
	}
	return `{"deadLetterTargetArn":"` + compat.QueueARN(queue) + `"}`, nil
}

// deadLetterQueueIn returns the target of a queue's or a subscription's redrive policy, or false unless the policy names a
// queue in the namespace.
func deadLetterQueueIn(policy string, space engine.Namespace) (engine.QueueName, bool) {
	const maxBytes = 16 << 10
	var members map[string]any
	if len(policy) > maxBytes || json.Unmarshal([]byte(policy), &members) != nil {
		return engine.QueueName{}, false
	}

	arn, _ := members["deadLetterTargetArn"].(string)
	queue, ok := compat.ParseQueueARN(arn)
	if !ok || queue.Namespace != space {
		return engine.QueueName{}, false
	}
	return queue, true
}
