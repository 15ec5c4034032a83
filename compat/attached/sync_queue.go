package attached

import (
	"context"
	"errors"

	"queues/compat"
	"queues/engine"
	"queues/engine/upstream"
	"queues/protocol/sqs"
)

func (s resourceSync) syncQueue(ctx context.Context, name engine.QueueName) error {
	local, err := s.findQueue(ctx, name)
	if err != nil {
		return err
	}
	if local != nil {
		if err := s.attachment.Link(ctx, local); err != nil {
			return err
		}
	}

	remote, err := s.readQueue(ctx, name)
	if err != nil && !isNotFound(err) {
		return err
	}

	// The state is read after AWS, so that it shows the calls that were forwarded in the meantime.
	state, err := s.attachment.Resource(ctx, s.resource)
	if err != nil {
		return err
	}
	if s.changedRecently(&state) {
		return s.skipQueue(ctx, local, remote)
	}

	var missing []string
	if local != nil {
		isProxy, err := s.options.Upstreams.IsProxy(ctx, local)
		if err != nil {
			return err
		}
		// A queue that AWS reports again would be imported without what only this server knows about it.
		losesLocalState := remote == nil && (local.Paused || s.options.Upstreams.HasConsumer(name))
		if s.keepsRemoved(&state, !isProxy || losesLocalState) {
			missing = keepRemovedSettings(local, remote)
		}
	}

	switch {
	case remote != nil:
		err = s.importQueue(ctx, local, remote)
	case local != nil && missing == nil:
		missing, err = s.removeQueue(ctx, local)
	}
	if err != nil {
		return err
	}

	return s.finish(ctx, missing, nil)
}

// skipQueue records what AWS reports about a queue that has changed too recently to be imported.
func (s resourceSync) skipQueue(ctx context.Context, local, remote *engine.Queue) error {
	if local == nil || remote == nil {
		return nil
	}

	_, err := s.attachment.UpdateResource(ctx, s.resource, func(state *upstream.Resource) {
		state.Error = ""
		s.seen.addDeadLetterQueuesTo(state)
		s.notePolicy(state, s.seen.hasOtherPolicy(compat.PolicyOf(local), state))
	})
	return err
}

func (s resourceSync) readQueue(ctx context.Context, name engine.QueueName) (*engine.Queue, error) {
	if !compat.IsQueueName(name.Name) {
		return nil, errors.New("its name is invalid")
	}

	url := s.account.QueueAddress(name.Name).URL
	in := &sqs.GetQueueAttributesInput{QueueURL: &url, AttributeNames: []string{"All"}}
	shown, err := read[sqs.GetQueueAttributesOutput](ctx, s.connection, sqs.Service, sqs.GetQueueAttributes, in)
	if err != nil {
		return nil, err
	}

	*s.seen = observation{isKnown: true, policy: shown.Attributes["Policy"]}
	s.seen.noteDeadLetterQueue(name, shown.Attributes["RedrivePolicy"])

	tagged, err := read[sqs.ListQueueTagsOutput](ctx, s.connection, sqs.Service, sqs.ListQueueTags, &sqs.ListQueueTagsInput{QueueURL: &url})
	if err != nil {
		return nil, err
	}
	dropSystemTags(tagged.Tags)

	return compat.ImportedQueue(name, shown.Attributes, tagged.Tags, s.engine.HasAuthorizer())
}

// keepRemovedSettings copies the access policy and the redrive policy from local to remote if the queue on
// AWS no longer has them, so that importing remote preserves them. It returns descriptions of what AWS
// lacks, which is the whole queue if remote is nil.
func keepRemovedSettings(local, remote *engine.Queue) (missing []string) {
	if remote == nil {
		return []string{missingQueue}
	}

	if policy := compat.PolicyOf(local); policy != "" && compat.PolicyOf(remote) == "" {
		if remote.Extra == nil {
			remote.Extra = map[string]string{}
		}
		remote.Extra[engine.ExtraPolicy] = policy
		missing = append(missing, missingPolicy)
	}

	if local.Redrive != nil && remote.Redrive == nil {
		remote.Redrive = local.Redrive
		missing = append(missing, missingRedrive)
	}

	return missing
}

// importQueue gives the local queue the configuration of remote, the queue on AWS, and creates the queue
// if local is nil. It also imports a missing dead-letter queue, which is needed as soon as this server
// pulls messages from AWS.
func (c *connection) importQueue(ctx context.Context, local, remote *engine.Queue) error {
	var q *engine.Queue
	err := c.whileAttached(func() (err error) {
		q, err = c.engine.ImportQueue(ctx, local, remote)
		if err != nil {
			return err
		}
		if local != nil {
			return nil
		}
		return c.attachment.Link(ctx, q)
	})
	if err != nil {
		return err
	}
	if q.Redrive == nil {
		return nil
	}

	target, err := c.findQueue(ctx, q.Redrive.Target)
	if err != nil {
		return err
	}
	if target != nil || q.Redrive.Target.Namespace != q.Name.Namespace {
		return nil
	}
	return c.syncAndReport(ctx, queueResource(q.Redrive.Target.Name))
}

// removeQueue deletes a local queue that no longer exists on AWS. If the queue still holds messages, it
// keeps the queue and returns missingQueue in missing.
func (s *Service) removeQueue(ctx context.Context, q *engine.Queue) (missing []string, _ error) {
	err := s.whileAttached(func() error {
		g, err := s.engine.Reopen(ctx, engine.ActionDelete, q.Name, q.ID)
		if err != nil {
			return err
		}
		// Every message has a sequence number above zero, so the store checks atomically that the queue is empty.
		return g.DeleteExported(engine.Mirroring(ctx), 0)
	})

	switch {
	case errors.Is(err, engine.ErrNewMessages):
		return []string{missingQueue}, nil
	case engine.HasCode(err, engine.QueueNotFound):
		return nil, nil
	}
	return nil, err
}
