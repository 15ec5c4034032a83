package topics

import (
	"context"
	"errors"
	"maps"

	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// ErrAlreadySubscribed reports that the endpoint has a subscription with other attributes.
var ErrAlreadySubscribed = errors.New("the endpoint is already subscribed with other settings")

// SubscriptionUpdate is SetSubscriptionAttributes for several attributes in one commit.
type SubscriptionUpdate struct {
	// Attributes are the attributes to set. An empty value removes an attribute.
	Attributes map[string]string
	// Precondition sees the stored subscription, and refuses the update by returning an error. It runs when the
	// update is planned, and again as part of the commit.
	Precondition func(*topic.Subscription) error
}

// SubscribeRequest is SNS's Subscribe for other APIs. Unlike Subscribe, it never reports success for an existing
// subscription with attributes that the request does not have, unless UpdatesExisting is set.
type SubscribeRequest struct {
	Protocol topic.Protocol
	Endpoint string
	// UpdatesExisting applies the SubscriptionUpdate to the endpoint's subscription, if there is one. A new
	// subscription is an update of a subscription without attributes.
	UpdatesExisting bool
	SubscriptionUpdate
}

// SubscriptionPlan is a new or changed subscription that has been authorized and validated.
type SubscriptionPlan struct {
	Topic *topic.Topic
	// Before is nil for a new subscription.
	Before *topic.Subscription
	After  *topic.Subscription
	// Apply stores the subscription. It fails if the topic has been recreated.
	Apply func(context.Context) error
}

// PlanSubscribe authorizes and validates a request to subscribe, and changes nothing. An error is an engine
// error, a wire error or [ErrAlreadySubscribed].
func (s *Service) PlanSubscribe(ctx context.Context, c Caller, name topic.Name, in SubscribeRequest) (*SubscriptionPlan, error) {
	// Bound the endpoint before authorization matches policy conditions against it.
	if len(in.Endpoint) > maxReference {
		return nil, sns.Invalid("Endpoint")
	}

	t, err := s.topics.OpenToSubscribe(ctx, c.Who(), name, in.Protocol, in.Endpoint)
	if err != nil {
		return nil, err
	}
	if err := checkEndpoint(name, in.Protocol, in.Endpoint); err != nil {
		return nil, err
	}

	existing := t.SubscriptionOf(c.Account, in.Protocol, in.Endpoint)
	if existing != nil && existing.State == topic.Deleted {
		existing = nil
	}

	base := &topic.Subscription{Topic: name, Protocol: in.Protocol, Endpoint: in.Endpoint, Owner: c.Account}
	if existing != nil && in.UpdatesExisting {
		base = existing
	}
	wanted, err := s.attributesAfter(base, in.SubscriptionUpdate)
	if err != nil {
		return nil, err
	}

	switch {
	case base == existing && !maps.Equal(wanted, existing.Attributes):
		return s.PlanSubscriptionUpdate(ctx, c, name, existing.ID, in.SubscriptionUpdate)
	case base == existing && existing.Protocol == topic.SQS && existing.State == topic.Confirmed:
		// Subscribing again would neither ask for a confirmation nor repair a backlog.
		return &SubscriptionPlan{Topic: t.Topic, Before: existing, After: existing, Apply: func(context.Context) error { return nil }}, nil
	}

	params := topic.SubscribeParams{
		Attributes: wanted,
		Principal:  c.ARN,
		BaseURL:    c.BaseURL,
		CheckExisting: func(found *topic.Subscription) error {
			if !maps.Equal(found.Attributes, wanted) {
				return ErrAlreadySubscribed
			}
			return nil
		},
	}
	after, err := t.PreviewSubscribe(ctx, params)
	if err != nil {
		return nil, err
	}

	apply := func(ctx context.Context) error {
		_, err := t.Subscribe(ctx, params)
		return err
	}
	return &SubscriptionPlan{Topic: t.Topic, Before: existing, After: after, Apply: apply}, nil
}

// PlanSubscriptionUpdate authorizes and validates a change of a subscription, and changes nothing.
func (s *Service) PlanSubscriptionUpdate(ctx context.Context, c Caller, name topic.Name, id string, u SubscriptionUpdate) (*SubscriptionPlan, error) {
	t, err := s.topics.OpenSubscription(ctx, c.Who(), engine.ActionConfigureSubscription, name, id)
	if err != nil {
		return nil, err
	}

	change := func(sub *topic.Subscription) (err error) {
		sub.Attributes, err = s.attributesAfter(sub, u)
		return err
	}
	after, err := t.PreviewConfigure(ctx, change)
	if err != nil {
		return nil, err
	}

	apply := func(ctx context.Context) error { return t.Configure(ctx, change) }
	return &SubscriptionPlan{Topic: t.Topic, Before: t.Subscription, After: after, Apply: apply}, nil
}

// attributesAfter returns the normalized attributes that a subscription has after an update.
func (s *Service) attributesAfter(sub *topic.Subscription, u SubscriptionUpdate) (map[string]string, error) {
	if err := u.Precondition(sub); err != nil {
		return nil, err
	}

	// Set all attributes again, so that a new filter is validated against the new scope.
	wanted := map[string]string{}
	maps.Copy(wanted, sub.Attributes)
	maps.Copy(wanted, u.Attributes)
	maps.DeleteFunc(wanted, func(_, value string) bool { return value == "" })

	a := subscriptionChange{protocol: sub.Protocol, endpoint: sub.Endpoint, owner: sub.Owner}
	a.attributeChange = attributeChange{Options: s.options, topic: sub.Topic, attributes: map[string]string{}}
	if err := a.setAll(wanted); err != nil {
		return nil, err
	}
	return a.attributes, nil
}
