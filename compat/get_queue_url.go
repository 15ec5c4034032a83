package compat

import (
	"cmp"
	"context"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// getQueueURL looks up a queue by name. An invalid name is simply not found.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_GetQueueUrl.html
func (s *Service) getQueueURL(ctx context.Context, c Caller, in *sqs.GetQueueURLInput) (Result, *protocol.Error) {
	if deref(in.QueueName) == "" {
		return Result{}, protocol.InvalidParameterValue.New(textNoQueueName)
	}

	account := cmp.Or(deref(in.QueueOwnerAWSAccountID), c.Account)
	if c.OneAccount {
		account = c.Account
	}

	name := engine.QueueName{Namespace: engine.Namespace{Account: account, Region: c.Region}, Name: *in.QueueName}
	if !engine.IsAccount(account) {
		return Result{}, sqs.QueueDoesNotExist.New("")
	}

	q, err := s.openName(ctx, &c, engine.Access{Action: engine.ActionFind, Name: name})
	if err != nil {
		return Result{}, err
	}
	url := c.QueueURL(q.Name)
	return Result{Output: &sqs.GetQueueURLOutput{QueueURL: &url}}, nil
}
