package api

import (
	"math"
	"slices"
	"time"

	"queues/compat/effects"
	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
	"queues/engine/triage"
	"queues/gateway/admin/apitypes"
)

// The API's names for the kinds and states that tasks are stored with.
var (
	taskKinds    = map[triage.Kind]string{triage.Delete: "delete", triage.Redrive: "redrive", triage.Move: "redrive"}
	taskStatuses = map[triage.State]string{triage.Running: "running", triage.Done: "completed", triage.Cancelled: "cancelled", triage.Failed: "failed"}
)

func (a *API) taskOf(t *triage.Task) apitypes.Task {
	out := apitypes.Task{
		ID:                   t.ID,
		Kind:                 taskKinds[t.Kind],
		Source:               t.Queue.Name,
		Destination:          t.To.Name,
		Moved:                t.Moved,
		ToMove:               t.Expected,
		MaxMessagesPerSecond: t.Rate,
		Left:                 int64(math.Ceil(t.TimeLeft(a.engine.Clock().Now()).Seconds())),
		Status:               taskStatuses[t.State],
		StartedAt:            stamp(t.Started),
		Text:                 t.Failure,
		Outcome:              t.Outcome,
		LeftOut:              effects.LeftOutOf(t.LeftOut),
	}

	for _, target := range t.Targets {
		out.Targets = append(out.Targets, target.Name.Name)
	}
	slices.Sort(out.Targets)
	if len(out.Targets) == 1 {
		out.Destination = out.Targets[0]
	}

	// A limit is the count that the user has confirmed.
	if t.State == triage.Done && !t.TryFirst && t.Moved < t.Limit {
		out.Text = "The other messages of the preview were skipped, or left the queue before the task reached them."
	}
	if t.Stalled != nil {
		out.Text = "Its last step failed and will be tried again. " + translate(t.Stalled).Message
	}
	return out
}

func listTasks(r *request) (any, error) {
	v, err := r.scope().View(time.Second)
	if err != nil {
		return nil, err
	}

	name := r.named(r.query.Get("queue"))
	q := v.All.Find(name)
	if !v.Sees(q) {
		q = nil
	}

	if err := r.acquire(r.api.taskSlots); err != nil {
		return nil, err
	}

	tasks, err := r.api.options.Triage.Tasks(r.ctx, r.who, r.space, v.MoveSources(name))
	if err != nil {
		return nil, err
	}

	list := apitypes.TaskList{Tasks: []apitypes.Task{}}
	for i := range tasks {
		if name.Name == "" || effects.TaskUses(&tasks[i], name, q) {
			task := r.api.taskOf(&tasks[i])
			task.CanStop = r.mayStop(&tasks[i], v.All.Find(tasks[i].Queue))
			list.Tasks = append(list.Tasks, task)
		}
	}
	return list, nil
}

// mayStop reports whether a task is running and the caller may cancel it. The source is nil if it was deleted.
func (r *request) mayStop(t *triage.Task, source *monitor.Queue) bool {
	action := engine.ActionEdit
	if t.Kind == triage.Move {
		action = engine.ActionCancelMove
	}
	return t.State == triage.Running && source != nil && r.may(source.Queue, action)
}

func getTask(r *request) (any, error) {
	if err := r.acquire(r.api.taskSlots); err != nil {
		return nil, err
	}

	task, err := r.api.options.Triage.Task(r.ctx, r.who, r.space, r.vars["task"])
	if err != nil {
		return nil, err
	}

	return r.api.taskOf(&task), nil
}

func cancelTask(r *request) (*action, error) {
	if err := r.acquire(r.api.taskSlots); err != nil {
		return nil, err
	}

	running, err := r.api.options.Triage.CheckCancel(r.ctx, r.who, r.space, r.vars["task"])
	if err != nil {
		return nil, err
	}

	apply := func() (any, error) {
		task, err := r.api.options.Triage.Cancel(r.ctx, r.who, r.space, r.vars["task"])
		if err != nil {
			return nil, err
		}
		r.audit("task %s of %s after %s", task.ID, task.Queue.Name, exactMessages(task.Moved))
		return r.api.taskOf(&task), nil
	}

	effect := note("task", "The task stops after %s, which is not undone. The other messages stay in %s.", diagnose.Count(running.Moved, "message", "messages"), running.Queue.Name)
	return &action{effects: []apitypes.Effect{effect}, resourceID: running.ID, apply: apply}, nil
}
