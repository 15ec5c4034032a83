package triage

import (
	"context"

	"github.com/google/uuid"

	"queues/engine"
)

// Do carries out a request. If that fits in one commit, the plan is what was done and
// the task is nil. Otherwise the plan is what was counted before the task began.
//
// It requires ActionEdit on the queue and ActionSend on each target. Choosing
// by values, changing them and naming the target require ActionPeek too. It
// returns ErrNotConfirmed, ErrTooLong, ErrTooManyTasks, MoveInProgress while
// the queue has a task, and NoTarget or TargetOfOtherKind for a target that was
// named.
func (s *Service) Do(ctx context.Context, who engine.Principal, o Request, ok Approval) (Plan, *Task, error) {
	selector, err := s.selectorFor(ctx, who, o)
	if err != nil {
		return Plan{}, nil, err
	}
	if o.Kind == Delete && len(o.Filter.Sequences) != 1 && ok.Name != o.Queue.Name {
		return Plan{}, nil, ErrNotConfirmed
	}
	plan, err := newPlan(ctx, selector.look, ok.Until)
	if err != nil {
		return Plan{}, nil, err
	}
	select {
	case s.planning <- struct{}{}:
		defer func() { <-s.planning }()
	case <-ctx.Done():
		return Plan{}, nil, ctx.Err()
	}
	var first batch
	err = s.count(ctx, selector, &plan, func(it item) {
		if !first.full() {
			first.add(it)
		}
	})
	switch n := len(first.items); {
	case err != nil, plan.Complete() && n == 0:
		return plan, nil, err
	case !plan.Complete(), plan.Count > int64(n), o.Rate > 0 && n > o.Rate, o.First:
		task, err := s.startTask(ctx, who, selector, &plan, ok.Count)
		return plan, task, err
	}
	res, err := selector.commit(ctx, first, engine.EditParams{})
	for i, edit := range res.Edits {
		if edit.Err != nil {
			plan.add(first.items[i], -1)
			plan.leave(first.items[i], refusal(edit.Err))
		}
	}
	return plan, nil, err
}

// selectorFor checks that a principal may make a request.
func (s *Service) selectorFor(ctx context.Context, who engine.Principal, o Request) (*selector, error) {
	if len(encode(o)) > maxRequestBytes {
		return nil, ErrTooLong
	}
	st := &selector{Request: o, search: s.search, sender: who.ID, targets: map[engine.QueueName]engine.Grant{}}
	st.open = func(name engine.QueueName) (engine.Grant, error) {
		return s.engine.Open(ctx, who, engine.ActionSend, name)
	}
	var err error
	if st.edit, err = s.engine.Open(ctx, who, engine.ActionEdit, o.Queue); err != nil {
		return nil, err
	}
	// A caller who chooses the target could pick their own queue and read the
	// bodies there.
	if o.Set != nil || o.To.Name != "" {
		st.look, err = s.engine.Open(ctx, who, engine.ActionPeek, o.Queue)
	} else {
		st.look, err = s.engine.OpenToPeek(ctx, who, o.Queue)
	}
	if err == nil {
		err = o.Filter.Check(st.look)
	}
	if err != nil || o.To.Name == "" {
		return st, err
	}
	to, err := st.open(o.To)
	switch {
	case engine.HasCode(err, engine.QueueNotFound):
		return nil, &engine.Error{Code: engine.NoTarget, Text: "there is no queue " + o.To.Name + " to resend to"}
	case err != nil:
		return nil, err
	case to.Kind != st.look.Kind:
		return nil, &engine.Error{Code: engine.TargetOfOtherKind, Text: "messages cannot move between a standard queue and a FIFO queue"}
	}
	st.targets[o.To] = to
	return st, nil
}

// startTask stores a new task.
func (s *Service) startTask(ctx context.Context, who engine.Principal, selector *selector, plan *Plan, expected int64) (*Task, error) {
	r := record{
		Task: Task{
			ID: uuid.NewString(), Request: selector.Request, Progress: newProgress(plan.Until),
			State: Running, Of: plan.Count, Started: s.clock.Now(),
		},
		QueueID: uuid.UUID(selector.edit.ID), Starter: who.ID, SeesValues: selector.look.SeesValues(), Due: s.clock.Now(),
	}
	if !plan.Complete() {
		stats, err := s.stats(ctx, selector.edit.ID)
		if err != nil {
			return nil, err
		}
		if r.Of = expected; expected == 0 {
			r.Of = plan.Count + max(0, stats.Messages()-plan.Scanned)
		}
		if err := s.openSources(ctx, selector); err != nil {
			return nil, err
		}
	}
	if r.First {
		r.Of = 1
	}
	for name, g := range selector.targets {
		r.Targets = append(r.Targets, Pinned{Name: name, ID: uuid.UUID(g.ID)})
	}
	defer s.kick() // also after an error: the outcome may be unknown
	if err := s.insert(ctx, &r); err != nil {
		return nil, err
	}
	// A trial takes its step here, so that the answer has it. The runner may be faster.
	if r.First && !s.try(ctx, &r) {
		if now, err := s.find(ctx, r.ID); err == nil {
			r = now
		}
	}
	// The task exists, so nothing may fail the call any more.
	task := r.shown()
	if r.First && r.Moved > 0 {
		task.Outcome = Waiting // as of its commit
	}
	return &task, nil
}

// openSources opens the queues whose dead letters may be among the messages that were
// not counted. The starter's permissions cannot be asked for later.
func (s *Service) openSources(ctx context.Context, selector *selector) error {
	if selector.Kind != Resend || selector.To.Name != "" {
		return nil
	}
	g, err := s.engine.Reopen(ctx, engine.ActionListSources, selector.Queue, selector.edit.ID)
	if err != nil {
		return err
	}
	sources, err := g.Sources(ctx, "", maxTargets)
	for _, q := range sources.Queues {
		if _, _, err := selector.target(q.Name); err != nil {
			return err
		}
	}
	return err
}
