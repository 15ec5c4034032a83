package compat

import (
	"context"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// setQueueAttributes changes the given attributes atomically.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SetQueueAttributes.html
func (s *Service) setQueueAttributes(ctx context.Context, c Caller, in *sqs.SetQueueAttributesInput) (Result, *protocol.Error) {
	q, err := s.open(ctx, &c, engine.ActionConfigure, in.QueueURL)
	if err != nil {
		return Result{}, err
	}
	if len(in.Attributes) == 0 {
		return Result{}, missing("Attribute.Name")
	}

	reader := &attributeReader{
		ctx:             ctx,
		service:         s,
		who:             new(c.Who()),
		queue:           q.Name,
		kind:            q.Kind,
		enforcePolicies: s.engine.HasAuthorizer(),
		extendsDelay:    extendsDelay(q.Tags),
	}
	if c.Lenient {
		in.Attributes = reader.repair(in.Attributes, q.Tags)
	}

	edit, err := reader.read(in.Attributes)
	if err != nil {
		return Result{}, err
	}
	if err := checkActionNames(c, in.Attributes[attrPolicy], q.Queue); err != nil {
		return Result{}, err
	}

	// Managed encryption is refused even if the queue has stored it, because the server reports it as off. Terraform
	// would wait for the value to change.
	if managed, _ := parseBool(in.Attributes[attrSqsManagedSseEnabled]); managed {
		if err := s.engine.CheckEncryption(q.Name.Namespace, nil, map[string]string{attrSqsManagedSseEnabled: "true"}); err != nil {
			return Result{}, translate(err, errorContext{Queue: q.Name.Name})
		}
	}

	failure := q.Update(ctx, engine.SetModified, func(q *engine.Queue) error {
		if err := edit.apply(&q.Settings); err != nil {
			return err
		}
		return nil
	})
	if failure != nil {
		return Result{}, translate(failure, errorContext{Queue: q.Name.Name, Redrive: in.Attributes[attrRedrivePolicy]})
	}
	return Result{Warning: reader.warning}, nil
}
