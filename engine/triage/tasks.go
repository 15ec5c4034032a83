package triage

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

// State is the status of a task.
type State string

// The states.
const (
	Running   State = "running"
	Done      State = "done"
	Cancelled State = "cancelled"
	Failed    State = "failed"
)

// Task is a request that runs in the background. Its Filter and Set are cleared before it is returned to a
// caller, because they contain message content.
type Task struct {
	ID string `json:"id"`
	Request
	Progress
	State State `json:"state"`
	// Failure is a sentence that says why the task failed.
	Failure string `json:"failure,omitempty"`
	// Moved counts the messages redriven or deleted. It may end below Expected, because messages can leave
	// the queue before the task reaches them.
	Moved    int64     `json:"moved"`
	Expected int64     `json:"expected"`
	Started  time.Time `json:"started"`
	// Targets are the only queues that the task may send to.
	Targets []PinnedQueue `json:"targets,omitempty"`
	// Outcome is empty unless a message was tried first.
	Outcome Outcome `json:"outcome,omitempty"`
	// Limit is [Approval.Count].
	Limit int64 `json:"limit,omitempty"`
	// Stalled is the error of the last step on this node, which will be tried again.
	Stalled error `json:"-"`
}

// PinnedQueue identifies one queue, excluding later queues of the same name.
type PinnedQueue struct {
	Name engine.QueueName `json:"name"`
	ID   uuid.UUID        `json:"id"`
}

// TimeLeft estimates how long the task will still run; zero if that is not known.
func (t *Task) TimeLeft(now time.Time) time.Duration {
	rate := float64(t.Rate)
	if rate == 0 && now.After(t.Started) {
		rate = float64(t.Moved) / now.Sub(t.Started).Seconds()
	}
	if t.State != Running || t.Stalled != nil || rate == 0 {
		return 0
	}
	return time.Duration(min(float64(max(0, t.Expected-t.Moved))/rate, 1e9) * float64(time.Second))
}

// Tasks returns the tasks of a namespace on whose queue the principal has ActionInspect,
// and the newest move task of each of moveSources on which it has ActionListMoves. The
// newest comes first.
func (s *Service) Tasks(ctx context.Context, who engine.Principal, space engine.Namespace, moveSources []string) ([]Task, error) {
	all, err := s.load(ctx)
	if err != nil {
		return nil, err
	}

	tasks, err := s.newestMoves(ctx, who, space, moveSources)
	if err != nil {
		return nil, err
	}
	for _, r := range slices.Backward(all) {
		task, err := s.statusFor(ctx, who, space, r)
		switch {
		case err == nil:
			tasks = append(tasks, task)
		case !engine.HasCode(err, engine.MoveNotFound):
			return nil, err
		}
	}

	slices.SortStableFunc(tasks, func(a, b Task) int { return b.Started.Compare(a.Started) })
	return tasks, nil
}

// Task returns the task with the given ID. It returns MoveNotFound if the task does not exist or the
// principal may not see it.
func (s *Service) Task(ctx context.Context, who engine.Principal, space engine.Namespace, id string) (Task, error) {
	if source, move, ok := parseMoveID(space, id); ok {
		return s.findMove(ctx, who, source, move)
	}
	r, err := s.find(ctx, id)
	if err != nil {
		return Task{}, err
	}
	return s.statusFor(ctx, who, space, r)
}

// Cancel stops a task: no message moves after it returns. It requires
// ActionEdit, or ActionCancelMove for a move task, and returns MoveNotFound or
// MoveEnded.
func (s *Service) Cancel(ctx context.Context, who engine.Principal, space engine.Namespace, id string) (Task, error) {
	if source, move, ok := parseMoveID(space, id); ok {
		return s.cancelMove(ctx, who, source, move)
	}

	defer s.wake()
	for {
		r, err := s.findToCancel(ctx, who, space, id)
		if err != nil {
			return Task{}, err
		}

		r.State = Cancelled
		err = s.put(ctx, &r)
		if engine.HasCode(err, engine.RecordChanged) { // a step came in between
			continue
		}
		if err != nil {
			return Task{}, err
		}
		return s.status(ctx, r)
	}
}

// CheckCancel returns the task that [Service.Cancel] would stop, or the error that it would return.
func (s *Service) CheckCancel(ctx context.Context, who engine.Principal, space engine.Namespace, id string) (Task, error) {
	if source, move, ok := parseMoveID(space, id); ok {
		return s.checkCancelMove(ctx, who, source, move)
	}

	r, err := s.findToCancel(ctx, who, space, id)
	if err != nil {
		return Task{}, err
	}
	return r.redacted(), nil
}

func (s *Service) findToCancel(ctx context.Context, who engine.Principal, space engine.Namespace, id string) (record, error) {
	r, err := s.find(ctx, id)
	if err != nil {
		return record{}, err
	}
	if err := s.authorize(ctx, who, engine.ActionEdit, space, &r); err != nil {
		return record{}, err
	}
	if r.State != Running {
		return record{}, errEnded
	}
	return r, nil
}

// authorize checks that the principal may perform the action on a task's queue, even if the queue was
// deleted.
func (s *Service) authorize(ctx context.Context, who engine.Principal, action engine.Action, space engine.Namespace, r *record) error {
	if r.Queue.Namespace != space {
		return errNoTask
	}
	if _, err := s.engine.Open(ctx, who, action, r.Queue); !engine.HasCode(err, engine.QueueNotFound) {
		return err
	}
	return nil
}

// statusFor returns the task's current status, or MoveNotFound if the principal may not inspect its queue.
func (s *Service) statusFor(ctx context.Context, who engine.Principal, space engine.Namespace, r record) (Task, error) {
	err := s.authorize(ctx, who, engine.ActionInspect, space, &r)
	switch {
	case engine.HasCode(err, engine.AccessDenied):
		return Task{}, errNoTask
	case err != nil:
		return Task{}, err
	}
	return s.status(ctx, r)
}

// status returns a task's status without message content. For a running task, it adds the last error, or
// wakes the runner if the task is overdue. For a trial redrive of one message, it adds what happened to
// that message, and stores the outcome once it is final.
func (s *Service) status(ctx context.Context, r record) (Task, error) {
	if r.State == Running {
		if stalled, ok := s.stalled.Load(r.ID); ok {
			r.Stalled = stalled.(stall).err
		} else if s.clock.Now().Sub(r.Due) > retryDelay {
			s.wake() // the node that ran it may be gone
		}
	} else if r.TryFirst && r.Moved > 0 && r.Outcome == "" {
		var err error
		if r.Outcome, err = s.outcome(ctx, r.Trial); err != nil && !engine.HasCode(err, engine.QueueNotFound) {
			return Task{}, err
		}

		// The evidence for an outcome does not last, so store a final outcome.
		if slices.Contains([]Outcome{Deleted, DeadLetteredAgain, Unknown}, r.Outcome) {
			if err := s.put(ctx, &r); err != nil {
				s.log.Debug("the outcome of a trial was not stored", slog.String("task", r.ID), slog.Any("error", err))
			}
		}
	}
	return r.redacted(), nil
}

// redacted returns the task without the request fields that can contain message content.
func (r record) redacted() Task {
	r.Request = Request{Kind: r.Kind, Queue: r.Queue, To: r.To, Rate: r.Rate, TryFirst: r.TryFirst}
	return r.Task
}
