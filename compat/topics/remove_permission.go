package topics

import (
	"context"

	"queues/compat"
	"queues/engine"
	"queues/protocol/sns"
)

// removePermission removes the policy statement with the label, if there is one.
//
// https://docs.aws.amazon.com/sns/latest/api/API_RemovePermission.html
func (s *Service) removePermission(ctx context.Context, c Caller, in *sns.RemovePermissionInput) (compat.Result, error) {
	t, err := s.open(ctx, c, engine.ActionDisallow, in.TopicARN)
	if err != nil {
		return compat.Result{}, err
	}

	switch {
	case in.Label == nil:
		return compat.Result{}, sns.Missing("label")
	case *in.Label == "": // an empty label would match every statement without a Sid
		return compat.Result{}, sns.Invalid("Label")
	}

	return compat.Result{}, changePolicy(ctx, t, func(p *compat.PolicyDocument) error {
		p.Remove(*in.Label)
		return nil
	})
}
