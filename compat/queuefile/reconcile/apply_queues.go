package reconcile

import (
	"context"

	"queues/compat"
	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// queueWrites returns a write of one phase for each queue.
func queueWrites(steps []*queueStep, phase func(context.Context, *queueStep) error) (writes []write) {
	for _, s := range steps {
		writes = append(writes, writeOf(s.resource, func(ctx context.Context) error { return phase(ctx, s) }))
	}
	return writes
}

// addQueueWrites schedules the writes of the file's queues. All queues complete a phase before the next phase begins.
func (p *planner) addQueueWrites() {
	p.addConcurrent(queueWrites(p.steps, p.putAccess))
	archives, others := p.archivesFirst()
	p.addConcurrent(queueWrites(archives, p.putQueue))
	p.addConcurrent(queueWrites(others, p.putQueue))
	p.addConcurrent(queueWrites(p.steps, p.putGrants))
	p.addInOrder(queueWrites(p.steps, p.putMessages)...)
	p.addConcurrent(queueWrites(p.steps, p.putRedrive))
	p.addInOrder(queueWrites(p.deadLetterQueuesFirst(), p.putUpstream)...)
	p.addInOrder(queueWrites(p.steps, p.putSubscription)...)
	p.addConcurrent(queueWrites(p.steps, p.putRecord))
}

func (p *planner) authorizeQueue(ctx context.Context, s *queueStep) error {
	for _, a := range s.requiredAccess(p.caller.Who, s.update) {
		if err := p.checkQueueAccess(ctx, a, a.Action); err != nil {
			return err
		}
	}

	var actions []engine.Action
	if s.setsRedrive || s.setsSubscription || s.setsUpstream || len(s.newGrants) > 0 || s.changesArchive() {
		actions = append(actions, engine.ActionConfigure)
	}
	if s.seeds {
		actions = append(actions, engine.ActionSend)
	}
	if s.setsSubscription && s.Subscription != nil {
		actions = append(actions, engine.ActionReceive, engine.ActionAcknowledge)
	}
	if err := p.checkQueueAccess(ctx, engine.Access{Who: p.caller.Who, Name: s.Name}, actions...); err != nil {
		return err
	}

	if s.after.HasArchive() && s.changesArchive() {
		if err := p.Engine.AuthorizeDeadLetterQueue(ctx, p.caller.Who, s.Name, s.after.ArchiveName()); err != nil {
			return err
		}
	}
	return compat.New(p.Engine).AuthorizeRedrive(ctx, p.callerOf(s), s.Name, s.before.Redrive, s.after.Redrive)
}

func (p *planner) callerOf(s *queueStep) compat.Caller {
	who := p.caller.Who
	return compat.Caller{
		Account:         s.Name.Account,
		Region:          s.Name.Region,
		Principal:       who.ID,
		Identity:        who.Identity,
		Request:         who.Request,
		AnyPolicyAction: true,
		IsFile:          true,
	}
}

func (p *planner) updateQueue(ctx context.Context, s *queueStep, u compat.Update) error {
	if len(u.Attributes)+len(u.Tags)+len(u.Untag) == 0 {
		return nil
	}

	_, _, err := compat.New(p.Engine).Update(ctx, p.callerOf(s), s.Name, u)
	return err
}

// putAccess records the access that the apply is about to give.
func (p *planner) putAccess(ctx context.Context, s *queueStep) error {
	if s.exists && !s.replacesPolicy() && !s.setsSubscription {
		return nil
	}
	return p.recordAccess(ctx, s.resource)
}

func (p *planner) createQueue(ctx context.Context, s *queueStep) (isNew bool, _ error) {
	if s.after.Kind == engine.FIFO {
		s.update.Attributes["FifoQueue"] = "true"
	}
	in := &sqs.CreateQueueInput{QueueName: &s.Name.Name, Attributes: s.update.Attributes, Tags: s.update.Tags}
	created, rejected := compat.New(p.Engine).Do(ctx, p.callerOf(s), protocol.Call{Operation: sqs.CreateQueue, Input: in})
	if rejected != nil && rejected.Kind != sqs.QueueNameExists {
		return false, rejected
	}

	q, err := p.Engine.LookupName(ctx, s.Name)
	if err != nil {
		return false, err
	}
	s.after.ID = q.ID
	s.id = q.ID.String()
	return created.Created, nil
}

// putQueue creates a queue, or updates its attributes and tags.
func (p *planner) putQueue(ctx context.Context, s *queueStep) error {
	if !s.exists {
		isNew, err := p.createQueue(ctx, s)
		if err != nil {
			return err
		}
		if isNew {
			return nil
		}

		// Another caller created it first, perhaps with other settings.
		s.seeds = false
	}

	s.update.Precondition = s.requirePlannedPolicy
	return p.updateQueue(ctx, s, s.update)
}

func (p *planner) putMessages(ctx context.Context, s *queueStep) error {
	if !s.seeds {
		return nil
	}
	for i := range s.Messages {
		if _, rejected := compat.New(p.Engine).Do(ctx, p.callerOf(s), protocol.Call{Operation: sqs.SendMessage, Input: s.Send(i)}); rejected != nil {
			return rejected
		}
	}
	return nil
}

func (p *planner) putRedrive(ctx context.Context, s *queueStep) error {
	if !s.setsRedrive {
		return nil
	}
	return p.updateQueue(ctx, s, compat.Update{Attributes: map[string]string{keyRedrive: compat.AttributesOf(s.after)[keyRedrive]}})
}

func (p *planner) putSubscription(ctx context.Context, s *queueStep) error {
	if !s.setsSubscription {
		return nil
	}
	if s.Subscription == nil {
		return ignoreCode(p.Subscriptions.Delete(ctx, p.caller.Who, s.Name), engine.SubscriptionNotFound)
	}

	_, err := p.Subscriptions.Declare(ctx, s.after, s.Subscription.AsChange())
	return err
}

func (p *planner) putRecord(ctx context.Context, s *queueStep) error {
	return p.saveClaim(ctx, s.resource)
}
