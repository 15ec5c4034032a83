package reconcile

import (
	"context"

	"queues/compat"
	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

func (p *planner) apply(ctx context.Context) error {
	if err := p.authorize(ctx); err != nil {
		return err
	}
	if err := p.runPhases(ctx, p.steps, p.putQueue, p.putMessages, p.putRedrive); err != nil {
		return err
	}
	if err := p.runPhases(ctx, p.deadLetterQueuesFirst(), p.putUpstream); err != nil {
		return err
	}
	if err := p.runPhases(ctx, p.steps, p.putSubscription, p.putRecord); err != nil {
		return err
	}
	if err := p.topics.applyTopics(ctx); err != nil {
		return err
	}
	if err := p.alarming.applyAlarms(ctx); err != nil {
		return err
	}
	for _, q := range p.dropped {
		if err := p.drop(ctx, q); err != nil {
			return &PartlyAppliedError{Subject: p.displayName(q.Name), Err: err}
		}
	}
	for _, s := range p.shared {
		if err := p.release(ctx, s); err != nil {
			return &PartlyAppliedError{Subject: s.label, Err: err}
		}
	}
	for _, key := range p.orphans {
		if err := p.write(ctx, key, nil); err != nil {
			return err
		}
	}
	return nil
}

// runPhases takes all steps through one phase before it begins the next.
func (p *planner) runPhases(ctx context.Context, steps []*step, phases ...func(context.Context, *step) error) error {
	for _, phase := range phases {
		for _, s := range steps {
			if err := phase(ctx, s); err != nil {
				return &PartlyAppliedError{Subject: p.displayName(s.Name), Err: err}
			}
		}
	}
	return nil
}

// authorize checks every permission before the first write.
func (p *planner) authorize(ctx context.Context) error {
	for _, s := range p.steps {
		u := s.update
		subscribes := s.setsSubscription && s.Subscription != nil
		configures := s.setsRedrive || s.setsSubscription || s.setsUpstream || !s.creates && (len(u.Attributes) > 0 || s.record != nil)
		for _, need := range []struct {
			applies bool
			engine.Access
		}{
			{s.creates, engine.Access{Action: engine.ActionCreate, Tags: u.Tags}},
			{configures, engine.Access{Action: engine.ActionConfigure}},
			{!s.creates && len(u.Tags) > 0, engine.Access{Action: engine.ActionTag, Tags: u.Tags}},
			{len(u.Untag) > 0, engine.Access{Action: engine.ActionUntag, TagKeys: u.Untag}},
			{s.seeds, engine.Access{Action: engine.ActionSend}},
			{subscribes, engine.Access{Action: engine.ActionReceive}},
			{subscribes, engine.Access{Action: engine.ActionAcknowledge}},
		} {
			need.Who = p.caller.Who
			need.Name = s.Name
			if need.applies {
				if err := p.allowed(ctx, need.Access, need.Action); err != nil {
					return err
				}
			}
		}
		if err := compat.New(p.Engine).AuthorizeRedrive(ctx, p.callerOf(s), s.before.Redrive, s.after.Redrive); err != nil {
			return err
		}
	}
	if p.request.Prune {
		for _, q := range p.dropped {
			if err := p.allowed(ctx, engine.Access{Who: p.caller.Who, Name: q.Name}, engine.ActionDelete); err != nil {
				return err
			}
		}
	}
	if err := p.alarming.authorizeChannels(ctx); err != nil {
		return err
	}
	return p.topics.authorizeTopics(ctx)
}

func (p *planner) callerOf(s *step) compat.Caller {
	who := p.caller.Who
	return compat.Caller{Account: s.Name.Account, Region: s.Name.Region, Principal: who.ID, Identity: who.Identity, Request: who.Request}
}

func (p *planner) update(ctx context.Context, s *step, u compat.Update) (err error) {
	if len(u.Attributes)+len(u.Tags)+len(u.Untag) > 0 {
		_, _, err = compat.New(p.Engine).Update(ctx, p.callerOf(s), s.Name, u)
	}
	return err
}

func (p *planner) putQueue(ctx context.Context, s *step) error {
	if s.creates {
		if s.after.Kind == engine.FIFO {
			s.update.Attributes["FifoQueue"] = "true"
		}
		in := &sqs.CreateQueueInput{QueueName: &s.Name.Name, Attributes: s.update.Attributes, Tags: s.update.Tags}
		created, rejected := compat.New(p.Engine).Do(ctx, p.callerOf(s), protocol.Call{Operation: sqs.CreateQueue, Input: in})
		if rejected != nil && rejected.Kind != sqs.QueueNameExists {
			return rejected
		}
		q, err := p.Engine.LookupName(ctx, s.Name)
		if err != nil {
			return err
		}
		s.after.ID = q.ID
		if created.Created {
			return nil
		}
		// Another caller created it first, perhaps with other settings.
		s.seeds = false
	}
	return p.update(ctx, s, s.update)
}

func (p *planner) putMessages(ctx context.Context, s *step) error {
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

func (p *planner) putRedrive(ctx context.Context, s *step) error {
	if !s.setsRedrive {
		return nil
	}
	return p.update(ctx, s, compat.Update{Attributes: map[string]string{keyRedrive: compat.AttributesOf(s.after)[keyRedrive]}})
}

func (p *planner) putSubscription(ctx context.Context, s *step) (err error) {
	if s.setsSubscription && s.Subscription == nil {
		err = ignoreCode(p.Subscriptions.Delete(ctx, p.caller.Who, s.Name), engine.SubscriptionNotFound)
	} else if s.setsSubscription {
		_, err = p.Subscriptions.Declare(ctx, s.after, s.Subscription.AsChange())
	}
	return err
}

func (p *planner) putRecord(ctx context.Context, s *step) error {
	if s.record == nil {
		return nil
	}
	return p.write(ctx, s.after.ID.String(), s.record)
}
