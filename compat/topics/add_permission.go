package topics

import (
	"context"
	"slices"

	"queues/compat"
	"queues/engine"
	"queues/protocol/sns"
)

// grantable lists the actions that AddPermission accepts. Granting Receive has no effect.
var grantable = []string{
	"AddPermission", "DeleteTopic", "GetDataProtectionPolicy", "GetTopicAttributes", "ListSubscriptionsByTopic", "Publish",
	"PutDataProtectionPolicy", "Receive", "RemovePermission", "SetTopicAttributes", "Subscribe",
}

// addPermission adds a statement to the topic's policy. As on AWS, repeating an identical call succeeds.
//
// https://docs.aws.amazon.com/sns/latest/api/API_AddPermission.html
func (s *Service) addPermission(ctx context.Context, c Caller, in *sns.AddPermissionInput) (compat.Result, error) {
	t, err := s.open(ctx, c, engine.ActionAllow, in.TopicARN)
	if err != nil {
		return compat.Result{}, err
	}
	if err := checkPermission(in); err != nil {
		return compat.Result{}, err
	}

	granted := compat.Permission{
		Label:    *in.Label,
		Accounts: in.AWSAccountIDs,
		Service:  "SNS",
		Actions:  in.ActionNames,
		Resource: t.ARN,
	}
	return compat.Result{}, changePolicy(ctx, t, func(p *compat.PolicyDocument) error {
		if p.HasExactly(granted) {
			return nil
		}
		if p.Has(granted.Label) {
			return rejection("Statement already exists")
		}
		p.Add(granted)
		return nil
	})
}

func checkPermission(in *sns.AddPermissionInput) error {
	switch {
	case in.Label == nil:
		return sns.Missing("label")
	case len(in.AWSAccountIDs) == 0:
		return sns.Missing("aWSAccountId")
	case len(in.ActionNames) == 0:
		return sns.Missing("actionName")
	case !compat.IsIdentifier(*in.Label) || len(*in.Label) > 100:
		return sns.Invalid("Label")
	case slices.ContainsFunc(in.ActionNames, func(name string) bool { return !slices.Contains(grantable, name) }):
		return sns.Invalid("Policy statement action out of service scope!")
	case slices.ContainsFunc(in.AWSAccountIDs, func(id string) bool { return !engine.IsAccount(id) }):
		return sns.Invalid("A provided account ID is not valid")
	}
	return nil
}
