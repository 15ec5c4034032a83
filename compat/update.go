package compat

import (
	"context"
	"maps"

	"queues/engine"
)

// Update combines SetQueueAttributes, TagQueue, UntagQueue and a hold in one change. It
// lets other doors apply SQS's rules.
type Update struct {
	Attributes, Tags map[string]string
	Untag            []string
	OnHold           *bool
	// DryRun checks everything and stores nothing.
	DryRun bool
}

// Update changes a queue in one commit, if the caller may make each part of the change.
// It returns the queue before and after. Errors are the engine's or the protocol's.
func (s *Service) Update(ctx context.Context, c Caller, name engine.QueueName, u Update) (before, after *engine.Queue, err error) {
	g, err := s.openToUpdate(ctx, c, name, u)
	if err != nil {
		return nil, nil, err
	}
	reader := &attributeReader{ctx: ctx, service: s, queue: name, kind: g.Kind, existing: g.Queue, guarded: s.engine.Guarded()}
	reader.liftsDelay = liftsDelay(u.Tags) || liftsDelay(g.Tags)
	edit, wrong := reader.read(u.Attributes)
	if wrong == nil {
		wrong = checkTags(u.Tags)
	}
	if wrong != nil {
		return nil, nil, wrong
	}
	var was, is engine.Queue
	change := func(q *engine.Queue) error {
		was = *q
		q.Settings, q.Tags = q.Clone(), map[string]string{}
		if err := edit.apply(&q.Settings); err != nil {
			return err
		}
		if u.OnHold != nil {
			q.OnHold = *u.OnHold
		}
		maps.Copy(q.Tags, was.Tags)
		maps.Copy(q.Tags, u.Tags)
		for _, key := range u.Untag {
			delete(q.Tags, key)
		}
		if is = *q; len(q.Tags) > MaxTags {
			return tooManyTags(name.Name)
		}
		return q.CheckLimits(was.Tags) // the engine does not see a dry run
	}
	if u.DryRun {
		err = change(new(*g.Queue))
	} else {
		err = g.Update(ctx, len(u.Attributes) > 0, change)
	}
	if err != nil {
		return nil, nil, err
	}
	return &was, &is, nil
}

// openToUpdate opens the queue for each action that the update takes.
func (s *Service) openToUpdate(ctx context.Context, c Caller, name engine.QueueName, u Update) (g engine.Grant, err error) {
	var needs []engine.Access
	if len(u.Tags) > 0 {
		needs = append(needs, engine.Access{Action: engine.ActionTag, Tags: u.Tags})
	}
	if len(u.Untag) > 0 {
		needs = append(needs, engine.Access{Action: engine.ActionUntag, TagKeys: u.Untag})
	}
	if len(u.Attributes) > 0 || u.OnHold != nil || len(needs) == 0 {
		needs = append(needs, engine.Access{Action: engine.ActionConfigure})
	}
	for _, a := range needs {
		a.Who, a.Name = c.principal(), name
		next, err := s.engine.OpenWith(ctx, a)
		if err != nil {
			return engine.Grant{}, err
		}
		if g.Queue == nil { // the first grant fails if the queue is replaced meanwhile
			g = next
		}
	}
	return g, nil
}
