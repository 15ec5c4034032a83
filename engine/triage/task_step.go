package triage

import (
	"context"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

// stepsPerSecond spreads the messages of a task with a rate over each second.
const stepsPerSecond = 10

// step processes a task's next batch, commits it together with the task's progress, and returns the
// updated record.
func (s *Service) step(ctx context.Context, r record) (record, error) {
	selector, err := s.resume(ctx, &r)
	if engine.HasCode(err, engine.QueueNotFound) {
		return s.fail(ctx, r, r.Queue)
	}
	if err != nil {
		return r, err
	}

	if r.To.Name != "" {
		_, why, err := selector.target(r.To)
		if err != nil {
			return r, err
		}
		if why != "" {
			return s.fail(ctx, r, r.To)
		}
	}

	if err := selector.prepareOrder(ctx); err != nil {
		return r, err
	}

	var b batch
	limit := r.stepSize()
	r.Progress = r.Progress.clone()
	_, err = selector.step(ctx, &r.Progress, limit, func(it item) bool {
		if r.Limit > 0 && r.Moved+int64(len(b.items)) >= r.Limit {
			r.State = Failed
			r.Failure = "More messages are selected now than in the preview. The remaining messages were kept."
			return false
		}
		b.add(it)
		return len(b.items) < limit && !b.full()
	})
	if err != nil {
		return r, err
	}

	if r.TryFirst && len(b.items) > 0 {
		r.Trial, err = s.newTrial(ctx, selector.edit.ID, b.items[0].target)
		if err != nil {
			return r, err
		}
	}

	r.scheduleNext(s.clock.Now(), len(b.items))
	res, err := selector.commit(ctx, b, engine.EditParams{
		Record:      &engine.Record{Kind: recordKind, Key: r.key, Version: r.version},
		RecordValue: func(edits []engine.Edited) []byte { return r.withResults(b, edits).value() },
	})
	if err != nil {
		return r, err
	}

	next := r.withResults(b, res.Edits)
	next.version = res.Record.Version
	return next, nil
}

// resume returns a selector with the permissions that the task began with.
func (s *Service) resume(ctx context.Context, r *record) (st *selector, err error) {
	st = &selector{
		Request: r.Request,
		search:  s.search,
		sender:  r.Starter,
		targets: map[engine.QueueName]engine.Grant{},
	}
	st.open = func(name engine.QueueName) (engine.Grant, error) {
		for _, t := range r.Targets {
			if t.Name == name {
				return s.engine.Reopen(ctx, engine.ActionSend, name, engine.QueueID(t.ID))
			}
		}
		return engine.Grant{}, errNotPinned
	}

	readAction := engine.ActionInspect
	if r.CanReadContent {
		readAction = engine.ActionPeek
	}
	if st.read, err = s.engine.Reopen(ctx, readAction, r.Queue, engine.QueueID(r.QueueID)); err != nil {
		return nil, err
	}
	st.edit, err = s.engine.Reopen(ctx, engine.ActionEdit, r.Queue, engine.QueueID(r.QueueID))
	return st, err
}

// fail marks a task as failed because the queue named gone was deleted.
func (s *Service) fail(ctx context.Context, r record, gone engine.QueueName) (record, error) {
	r.State = Failed
	r.Failure = queueDeletedText(gone)
	err := s.put(ctx, &r)
	return r, err
}

func queueDeletedText(q engine.QueueName) string { return "The queue " + q.Name + " was deleted." }

func (r *record) stepSize() int {
	switch {
	case r.TryFirst:
		return 1
	case r.Rate > 0:
		return min(max(r.Rate/stepsPerSecond, 1), engine.MaxEdits)
	}
	return engine.MaxEdits
}

// scheduleNext schedules the next step after n messages were processed, according to the task's rate limit. A task
// that has fallen behind does not speed up.
func (r *record) scheduleNext(now time.Time, n int) {
	if r.Rate == 0 || now.Sub(r.Due) > time.Second/stepsPerSecond {
		r.Due = now
	}
	if r.Rate > 0 {
		r.Due = r.Due.Add(time.Duration(n) * time.Second / time.Duration(r.Rate))
	}
}

// withResults returns a copy of the task with its counters and state updated from the results of a batch.
func (r record) withResults(b batch, edits []engine.Edited) record {
	r.Progress = r.Progress.clone()
	for i, edit := range edits {
		if edit.Err == nil {
			r.Moved++
		} else {
			r.leaveOut(b.items[i], rejectionReason(edit.Err))
		}
	}
	r.Expected = max(r.Expected, r.Moved)

	switch {
	case r.TryFirst && r.Moved > 0:
		r.State = Done
		r.Trial.Sequence = edits[0].Sequence
		r.Trial.Message = uuid.UUID(edits[0].ID)
	case r.To.Name != "" && r.LeftOut[SourceGone] > 0:
		r.State = Failed
		r.Failure = queueDeletedText(r.To)
	case r.Complete() && r.State == Running && r.Moved < r.Required:
		r.State = Failed
		r.Failure = "The replay is incomplete, because the other messages were skipped or left the archive first. A full archive drops its oldest messages."
	case r.Complete() && r.State == Running:
		r.State = Done
	}
	return r
}
