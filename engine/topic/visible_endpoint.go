package topic

import (
	"context"

	"queues/engine"
	"queues/engine/consumer"
)

// VisibleEndpoint returns a subscription's endpoint as a principal may see it. A principal who
// manages the subscription sees a URL as on AWS, with "****" for its password. Anyone else gets
// the result of [consumer.RedactURL]. Other kinds of endpoints are returned unchanged.
func (s *Service) VisibleEndpoint(ctx context.Context, who engine.Principal, sub *Subscription) (string, error) {
	endpoint, err := s.EndpointOf(ctx, sub)
	if err != nil {
		return endpoint, err
	}
	return s.RedactEndpoint(ctx, who, sub, endpoint), nil
}

// RedactEndpoint hides the secret parts of an HTTP subscription's URL unless the principal manages the
// subscription. Other endpoints are returned unchanged. Unlike [Service.VisibleEndpoint], it does not load
// the endpoint, and uses only the subscription's topic, protocol and owner.
func (s *Service) RedactEndpoint(ctx context.Context, who engine.Principal, sub *Subscription, endpoint string) string {
	if sub.Protocol.IsHTTP() && !s.manages(ctx, who, sub, endpoint) {
		return consumer.RedactURL(endpoint)
	}
	return endpoint
}

// manages reports whether a principal may change a subscription, or may create it and belongs to
// the account of the subscription or the topic. Such clients compare the listed URL with their
// own to decide whether to subscribe.
func (s *Service) manages(ctx context.Context, who engine.Principal, sub *Subscription, endpoint string) bool {
	t, err := s.find(ctx, sub.Topic)
	if err != nil {
		// Permissions cannot be checked without the topic, so deny access.
		return false
	}

	isOwner := who.Account == sub.Owner || who.Account == sub.Topic.Account
	if isOwner && s.May(ctx, withEndpoint(who, sub.Protocol, endpoint), engine.ActionSubscribe, t) {
		return true
	}
	return s.MayConfigure(ctx, who, t, sub)
}

// MayConfigure reports whether a principal may change a subscription of the topic.
func (s *Service) MayConfigure(ctx context.Context, who engine.Principal, t *Topic, sub *Subscription) bool {
	return s.engine.Authorize(ctx, engine.Access{
		Who:    who,
		Action: engine.ActionConfigureSubscription,
		Name:   engine.QueueName(t.Name),
		Topic:  true,
		Queue:  t.queue,
		Owner:  sub.Owner,
		Quiet:  true,
	}) == nil
}
