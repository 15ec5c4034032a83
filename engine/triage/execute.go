package triage

import (
	"cmp"
	"context"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

// Do redrives or deletes the selected messages. If they fit in one commit, it returns the result and a nil
// task. Otherwise it starts a background task, and the plan has the counts from before the start.
//
// It requires ActionEdit on the queue and ActionSend on each target. Filtering by content, editing bodies
// and naming a target also require ActionPeek. No policy may deny the action of SQS that has the same effect.
//
// It returns ErrNotConfirmed, ErrOpenRange, ErrTooLong, ErrTooManyTasks, ErrRecreated, ErrNoTrial,
// ErrStalePreview, MoveInProgress if the queue already has a running task, and NoTarget or TargetKindMismatch
// if req.To is unusable. It returns NotLocal if the stage of a migrating queue forbids the request.
func (s *Service) Do(ctx context.Context, who engine.Principal, req Request, approval Approval) (Plan, *Task, error) {
	selector, err := s.approvedSelector(ctx, who, req, approval)
	if err != nil {
		return Plan{}, nil, err
	}

	if err := s.planning.Acquire(ctx); err != nil {
		return Plan{}, nil, err
	}
	defer s.planning.Release()

	plan, first, err := s.planRun(ctx, selector, approval)
	if err != nil {
		return Plan{}, nil, err
	}

	n := len(first.items)
	fitsOneCommit := plan.Complete() && plan.Count <= int64(n)
	overRate := req.Rate > 0 && n > req.Rate
	switch {
	case plan.Complete() && plan.Count == 0:
		return plan, nil, nil
	case approval.Count > 0 && plan.Count > approval.Count:
		return Plan{}, nil, ErrStalePreview
	case !fitsOneCommit || overRate || req.TryFirst:
		task, err := s.startTask(ctx, who, selector, &plan, approval.Count)
		if err != nil {
			return Plan{}, nil, err
		}
		return plan, task, nil
	}

	res, err := selector.commit(ctx, first, engine.EditParams{})
	if err != nil {
		return Plan{}, nil, err
	}

	for i, edit := range res.Edits {
		if edit.Err != nil {
			plan.add(first.items[i], -1)
			plan.leaveOut(first.items[i], rejectionReason(edit.Err))
		}
	}
	return plan, nil, nil
}

// planRun returns the plan of a real run and its first batch, and opens its targets. The batch is empty if the
// approval's plan already shows that the run needs a task, because a task reads its own batches.
func (s *Service) planRun(ctx context.Context, selector *selector, approval Approval) (Plan, batch, error) {
	if approval.Plan != nil && approval.Plan.Count > engine.MaxEdits {
		if err := selector.openTargets(approval.Plan); err != nil {
			return Plan{}, batch{}, err
		}

		// Only a dry run reports these fields.
		plan := *approval.Plan
		plan.DeletedLate = 0
		plan.UnusedTargets = nil
		return plan, batch{}, nil
	}

	plan, err := newPlan(ctx, selector.read, approval.Until)
	if err != nil {
		return Plan{}, batch{}, err
	}

	var first batch
	err = s.scan(ctx, selector, &plan, func(it item) {
		if !first.full() {
			first.add(it)
		}
		selector.onlyCounts = first.full()
	})
	if err != nil {
		return Plan{}, batch{}, err
	}
	return plan, first, nil
}

// approvedSelector is [Service.selectorFor] for a real run.
func (s *Service) approvedSelector(ctx context.Context, who engine.Principal, req Request, approval Approval) (*selector, error) {
	selector, err := s.selectorFor(ctx, who, req)
	switch {
	case err != nil:
		return nil, err
	case approval.Queue != (engine.QueueID{}) && approval.Queue != selector.edit.ID:
		return nil, ErrRecreated
	case !approval.Confirms(req):
		return nil, ErrNotConfirmed
	case selector.replaysAfter(s.clock.Now()):
		return nil, ErrOpenRange
	}
	return selector, nil
}

// selectorFor authorizes and validates a request, and returns a selector that acts with the principal's
// permissions.
func (s *Service) selectorFor(ctx context.Context, who engine.Principal, req Request) (*selector, error) {
	if len(encode(req)) > maxRequestBytes {
		return nil, ErrTooLong
	}

	st := &selector{
		Request: req,
		search:  s.search,
		sender:  who.ID,
		targets: map[engine.QueueName]engine.Grant{},
	}
	st.open = func(name engine.QueueName) (engine.Grant, error) {
		return s.engine.Open(ctx, who, engine.ActionSend, name)
	}

	var err error
	if st.edit, err = s.engine.Open(ctx, who, engine.ActionEdit, req.Queue); err != nil {
		return nil, err
	}
	if err := st.edit.RejectIfDenied(ctx, who, req.counterpart()); err != nil {
		return nil, err
	}
	if req.Kind != Delete {
		if err := AuthorizeMoveOut(ctx, s.engine, who, st.edit.Queue); err != nil {
			return nil, err
		}
	}

	// A caller who chooses the target could pick their own queue and read the
	// bodies there.
	if len(req.Set) > 0 || req.To.Name != "" {
		st.read, err = s.engine.Open(ctx, who, engine.ActionPeek, req.Queue)
	} else {
		st.read, err = s.engine.OpenToPeek(ctx, who, req.Queue)
	}
	if err != nil {
		return nil, err
	}

	if err := req.Filter.Check(st.read); err != nil {
		return nil, err
	}
	if st.replaysAfter(s.clock.Now().Add(previewSkew)) {
		return nil, ErrOpenRange
	}
	if err := s.checkStage(ctx, req, st.read); err != nil {
		return nil, err
	}
	if req.To.Name == "" {
		return st, nil
	}

	to, err := st.open(req.To)
	if engine.HasCode(err, engine.QueueNotFound) {
		return nil, &engine.Error{Code: engine.NoTarget, Text: "there is no queue " + req.To.Name + " to redrive to"}
	}
	if err != nil {
		return nil, err
	}
	if to.Kind != st.read.Kind {
		return nil, &engine.Error{Code: engine.TargetKindMismatch, Text: "messages cannot move between a standard queue and a FIFO queue"}
	}

	st.targets[req.To] = to
	return st, nil
}

// AuthorizeMoveOut returns AccessDenied if q is an archive that the principal is explicitly denied reading, by its own
// policy or because of a source. The principal could read a moved message in its new queue. It needs no Allow.
func AuthorizeMoveOut(ctx context.Context, e *engine.Engine, who engine.Principal, q *engine.Queue) error {
	if !q.IsArchive() {
		return nil
	}

	_, err := e.OpenWith(ctx, engine.Access{Who: who, Action: engine.ActionPeek, Name: q.Name, UnlessDenied: true})
	return err
}

// previewSkew lets a dry run end at the current time of another node.
const previewSkew = time.Second

// replaysAfter reports whether the request is a replay that lacks a range, or whose range ends after a time. Running a
// replay again repeats no message only if no later arrival can match it.
func (s *selector) replaysAfter(now time.Time) bool {
	f := &s.Filter
	isPast := !f.ArrivedFrom.IsZero() && !f.ArrivedBefore.IsZero() && !f.ArrivedBefore.After(now)
	return s.Kind == Redrive && s.read.IsArchive() && !isPast && len(f.Sequences) == 0
}

// checkStage returns NotLocal if a request would report success although the queue's messages are in its upstream. A
// sequence number always names a local message.
func (s *Service) checkStage(ctx context.Context, req Request, g engine.Grant) error {
	switch {
	case len(req.Filter.Sequences) > 0:
		return nil
	case req.Kind == Delete:
		return s.engine.RejectInProxy(ctx, g.Queue, "a deletion")
	}
	return g.RejectEmptyInProxy(ctx, "a redrive")
}

// counterpart returns the action of SQS that has the effect of the request.
func (r Request) counterpart() engine.Action {
	switch {
	case r.Kind != Delete:
		return engine.ActionStartMove
	case len(r.Filter.Sequences) == 0:
		return engine.ActionPurge
	}
	return engine.ActionAcknowledge
}

// startTask stores a background task for the plan and wakes the runner. expected is the message count from
// a dry run, or zero if unknown.
func (s *Service) startTask(ctx context.Context, who engine.Principal, selector *selector, plan *Plan, expected int64) (*Task, error) {
	r := record{
		Task: Task{
			ID:       uuid.NewString(),
			Request:  selector.Request,
			Progress: newProgress(plan.Until),
			State:    Running,
			Expected: cmp.Or(expected, plan.Count),
			Started:  s.clock.Now(),
			Limit:    expected,
		},
		QueueID:        uuid.UUID(selector.edit.ID),
		Starter:        who.ID,
		CanReadContent: selector.read.CanReadContent(),
		Due:            s.clock.Now(),
	}

	if r.Kind == Redrive && selector.read.IsArchive() && !r.TryFirst {
		r.Required = r.Expected // before it becomes an estimate
	}

	if !plan.Complete() {
		stats, err := s.stats(ctx, selector.edit.ID)
		if err != nil {
			return nil, err
		}

		if expected == 0 {
			r.Expected = plan.Count + max(0, stats.Messages()-plan.Scanned)
		}
		if err := s.openSources(ctx, selector); err != nil {
			return nil, err
		}
	}
	if r.TryFirst {
		r.Expected = 1
	}

	for name, g := range selector.targets {
		r.Targets = append(r.Targets, PinnedQueue{Name: name, ID: uuid.UUID(g.ID)})
	}

	defer s.wake() // also after an error: the outcome may be unknown
	if err := s.insert(ctx, &r); err != nil {
		return nil, err
	}

	// A trial takes its step here, so that the response includes it. The runner may be faster.
	if r.TryFirst && !s.tryStep(ctx, &r) {
		if latest, err := s.find(ctx, r.ID); err == nil {
			r = latest
		}
	}

	// The task exists, so nothing may fail the call any more.
	task := r.redacted()
	if r.TryFirst && r.Moved > 0 {
		// The message was visible when its move committed, although it may have been received since.
		task.Outcome = Visible
	}
	return &task, nil
}

// openSources adds the source queues of a dead-letter queue or an archive to the selector's targets. Messages that were not
// scanned yet may need them, and the caller's permissions cannot be checked after the task has started.
func (s *Service) openSources(ctx context.Context, selector *selector) error {
	if selector.Kind != Redrive || selector.To.Name != "" {
		return nil
	}

	g, err := s.engine.Reopen(ctx, engine.ActionListSources, selector.Queue, selector.edit.ID)
	if err != nil {
		return err
	}

	sources, err := g.Sources(ctx, "", maxTargets)
	if err != nil {
		return err
	}

	if g.IsArchive() {
		if sources.Queues, err = g.ArchivedQueues(ctx); err != nil {
			return err
		}
	}

	for _, q := range sources.Queues {
		if _, _, err := selector.target(q.Name); err != nil {
			return err
		}
	}
	return nil
}
