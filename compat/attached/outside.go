package attached

import (
	"context"
	"fmt"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// serveOutside runs a call that names no resource of the attached account, with run. For a list, name
// has only a namespace.
//
// The server may have its own resources in other accounts and regions. If it lacks the resource, a caller from
// the attached account probably meant a resource on AWS, and gets an error that explains the limit.
func (s *Service) serveOutside(
	ctx context.Context, c compat.Caller, op protocol.Operation, name engine.QueueName, run func() (compat.Result, *protocol.Error),
) (compat.Result, *protocol.Error) {
	attached := s.attachment.Cached().Namespace()
	isAnonymous := s.engine.HasAuthorizer() && c.Identity == nil
	if isAnonymous || c.Account != attached.Account || name.Namespace == attached {
		return run()
	}

	const format = "This server forwards only the calls for account %s in %s to AWS. Use a client that calls AWS directly for other accounts and regions."
	limit := fmt.Sprintf(format, attached.Account, attached.Region)
	if wrongRegion := s.engine.CheckRegion(c.Region); wrongRegion != nil {
		limit = wrongRegion.Error()
	}

	isVacuous, lookupErr := s.succeedsWithoutResource(ctx, op, name)
	if lookupErr != nil {
		return compat.Result{}, compat.WireError(lookupErr)
	}

	result, err := run()
	switch {
	case err == nil && isVacuous && op == sqs.ListQueues:
		return compat.Result{}, sqs.UnsupportedOperation.New(limit)
	case err == nil && isVacuous:
		return compat.Result{}, sns.Invalid(limit)
	case err != nil && (isNotFound(err) || err.Kind.Status == protocol.AccessDenied.Status):
		explained := *err
		explained.Message = textOf(err) + ". " + limit
		return result, &explained
	}
	return result, err
}

// succeedsWithoutResource reports whether a call would succeed although this server has nothing to delete or list.
func (s *Service) succeedsWithoutResource(ctx context.Context, op protocol.Operation, name engine.QueueName) (bool, error) {
	switch op {
	case sns.DeleteTopic, sns.Unsubscribe:
		t, err := s.findTopic(ctx, topic.Name(name))
		if err != nil {
			return false, err
		}
		return t.Topic == nil, nil
	case sqs.ListQueues, sns.ListTopics, sns.ListSubscriptions:
		queues, topics, err := s.localResources(ctx, name.Namespace)
		if err != nil {
			return false, err
		}
		return len(queues)+len(topics) == 0, nil
	}
	return false, nil
}
