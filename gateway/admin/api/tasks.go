package api

import (
	"cmp"
	"math"
	"slices"
	"time"

	"queues/engine/monitor"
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
		LeftOut:              leftOutOf(t.LeftOut),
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
	queue := r.query.Get("queue")
	sources, deadLetterQueue, err := moveSources(r, queue)
	if err != nil {
		return nil, err
	}

	if err := r.acquire(r.api.taskSlots); err != nil {
		return nil, err
	}

	tasks, err := r.api.options.Triage.Tasks(r.ctx, r.who, r.space, sources)
	if err != nil {
		return nil, err
	}

	list := apitypes.TaskList{Tasks: []apitypes.Task{}, Can: r.permissions()}
	for i := range tasks {
		t := r.api.taskOf(&tasks[i])
		movesBack := tasks[i].Kind == triage.Move && t.Destination == "" && t.Source == deadLetterQueue
		if queue == "" || t.Source == queue || t.Destination == queue || slices.Contains(t.Targets, queue) || movesBack {
			list.Tasks = append(list.Tasks, t)
		}
	}
	return list, nil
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
		r.audit("task %s of %s after %d messages", task.ID, task.Queue.Name, task.Moved)
		return r.api.taskOf(&task), nil
	}

	effect := note("task", "The task stops after %s, which is not undone. The other messages stay in %s.", messagesText(running.Moved), running.Queue.Name)
	return &action{effects: []apitypes.Effect{effect}, resourceID: running.ID, apply: apply}, nil
}

// maxMoveSources bounds the queues whose SQS move tasks a list reads, one read each.
const maxMoveSources = 100

// moveSources returns the queues whose SQS move tasks should be listed: the largest dead-letter queues,
// the given queue, and that queue's dead-letter queue, whose name is also returned as deadLetterQueue.
func moveSources(r *request, queue string) (names []string, deadLetterQueue string, err error) {
	s, err := viewFor(r, time.Second)
	if err != nil {
		return nil, "", err
	}

	if q := s.view.Find(r.named(queue)); s.sees(q) {
		names = append(names, queue)
		if q.Queue.Redrive != nil {
			deadLetterQueue = q.Queue.Redrive.Target.Name
			names = append(names, deadLetterQueue)
		}
	}

	var dead []*monitor.Queue
	for _, q := range s.view.In(r.space) {
		if len(q.Sources) > 0 && q.Totals.Sent+q.Totals.DeadArrived+q.Messages() > 0 {
			dead = append(dead, q)
		}
	}
	slices.SortStableFunc(dead, func(a, b *monitor.Queue) int { return cmp.Compare(b.Messages(), a.Messages()) })
	for _, q := range dead[:min(len(dead), maxMoveSources)] {
		names = append(names, q.Queue.Name.Name)
	}

	slices.Sort(names)
	return slices.Compact(names), deadLetterQueue, nil
}
