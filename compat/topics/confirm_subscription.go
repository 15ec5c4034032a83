package topics

import (
	"context"
	"errors"
	"strings"

	"queues/compat"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// confirmSubscription confirms the subscription that a token was issued for. The request does not have to
// be signed, because the token both authorizes the call and identifies the topic.
//
// https://docs.aws.amazon.com/sns/latest/api/API_ConfirmSubscription.html
func (s *Service) confirmSubscription(ctx context.Context, c Caller, in *sns.ConfirmSubscriptionInput) (compat.Result, error) {
	switch {
	case in.TopicARN == nil:
		return compat.Result{}, sns.Missing("topicArn")
	case in.Token == nil:
		return compat.Result{}, sns.Missing("token")
	case *in.Token == "" || strings.Trim(*in.Token, "0123456789abcdefABCDEF") != "":
		return compat.Result{}, sns.InvalidParameter.New("Invalid token")
	}
	name, ok := ParseTopicARN(*in.TopicARN)
	if !ok {
		return compat.Result{}, sns.Invalid("Topic")
	}

	authenticate := !c.Unsigned && strings.EqualFold(deref(in.AuthenticateOnUnsubscribe), "true")
	sub, err := s.topics.Confirm(ctx, *in.Token, name.Region, authenticate)
	if errors.Is(err, topic.ErrAuthenticated) {
		return compat.Result{}, sns.AuthorizationError.New("Subscription already confirmed")
	}
	if err != nil {
		return compat.Result{}, err
	}

	return compat.Result{Output: &sns.ConfirmSubscriptionOutput{SubscriptionARN: &sub.ARN}}, nil
}
