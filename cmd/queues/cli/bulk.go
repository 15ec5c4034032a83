package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/compat/effects"
	"queues/engine/triage"
	"queues/gateway/admin/apitypes"
)

const (
	// pollInterval is the interval for polling a task.
	pollInterval = 200 * time.Millisecond
	// stopTimeout is how long an interrupted command waits to learn about its task, and then to stop it.
	stopTimeout = 5 * time.Second
)

// bulk is a redrive or a deletion of selected messages.
type bulk struct {
	*session
	action action
	// limits is the part of the action's body that limits it to the messages of the preview.
	limits *apitypes.DeleteRequest
	// outcomeUnknown is true if messages may have been moved or deleted that the command has not counted.
	outcomeUnknown bool

	Plan apitypes.Plan `json:"plan"`
}

// newBulk returns the action that posts body to path. Body must be limits or embed it. The command asks the first
// question itself, so the action asks only about warnings that appear later.
func (s *session) newBulk(path string, body interface{ Consented() *apitypes.Consent }, limits *apitypes.DeleteRequest) *bulk {
	b := &bulk{session: s, limits: limits}
	b.action = action{
		method:   http.MethodPost,
		path:     path,
		body:     body,
		preview:  &b.Plan,
		agreed:   true,
		grace:    stopTimeout,
		question: "Continue?",
	}
	return b
}

// preview makes the dry run, which takes several requests for a long queue. It then limits the action to the
// messages that the dry run has counted.
func (b *bulk) preview(ctx context.Context) (*apitypes.Plan, error) {
	defer b.errOut.EndProgress()
	for p := &b.Plan; ; {
		*p = apitypes.Plan{} // a response omits its empty fields
		if _, err := b.dryRun(ctx, b.action); err != nil {
			return nil, err
		}

		b.limits.After = p.Next
		if p.Next == "" {
			b.limits.Until = new(p.Until)
			b.limits.Expect = p.Count
			return p, nil
		}
		b.showSearchProgress(p.Scanned, p.Of, p.Matched)
	}
}

// printEffects prints the effects of the dry run, and the flags that change them.
func (b *bulk) printEffects(queue string, f *Flags) {
	p := &b.Plan
	out := b.narration()
	for _, effect := range p.Effects {
		effect.Text = b.local(effect.Text)
		printEffect(out, effect)
	}

	if hasLeftOut(p.LeftOut, func(r triage.Reason) bool { return r == triage.InFlight || r == triage.Delayed }) {
		out.Say(terminal.Dim, "To include a message that is in flight or delayed, name it with --id.")
	}
	if hasLeftOut(p.LeftOut, triage.Reason.KeepsOrder) {
		out.Say(terminal.Dim, "To keep the order, also select the earlier messages of their groups. To give it up, pass --reorder.")
	}

	// The path of a filter is often wrong, because an envelope adds to the path.
	if p.Of > 0 && p.Matched == 0 {
		out.Say(terminal.Warn, `No message matches. Run "queues show %s%s" to see the paths and values of their fields.`, queue, f.namespaceFlags())
	}
}

func hasLeftOut(all []apitypes.LeftOut, is func(triage.Reason) bool) bool {
	return slices.ContainsFunc(all, func(l apitypes.LeftOut) bool { return is(l.Reason) })
}

// start sends the action.
func (b *bulk) start(ctx context.Context) (apitypes.Plan, error) {
	// The dry run has covered the whole queue, even if the real request cannot.
	preview := b.Plan.Preview
	preview.Effects = append(slices.Clip(preview.Effects), effects.Warning(effects.CodeIncomplete, ""))

	var done apitypes.Plan
	err := b.actOn(ctx, b.action, preview, &done)
	b.outcomeUnknown = adminclient.IsOutcomeUnknown(err)
	return done, err
}

// finish waits for the task of a started action, and stops the task if ctx is canceled. It returns the number of
// messages that were moved or deleted, which is valid even with an error. It fails if they are fewer than expected.
func (b *bulk) finish(ctx context.Context, done apitypes.Plan, verb string) (int64, error) {
	t := &apitypes.Task{Status: "completed", Moved: done.Count, LeftOut: done.LeftOut}
	if done.Task != nil {
		t = done.Task
		err := b.followTask(ctx, done.Task, func() bool {
			b.errOut.Progress(t.Moved, t.ToMove, "%s", progressOf(t, verb))
			return t.Status == "running"
		})
		if err != nil && ctx.Err() != nil {
			err = b.stopTask(ctx, done.Task)
		}
		if err != nil {
			b.outcomeUnknown = true
			return t.Moved, fmt.Errorf("task %s may still be running; you can stop it in the console: %w", t.ID, err)
		}
	}
	if t.Status == "completed" && t.Moved >= b.limits.Expect {
		return t.Moved, nil
	}

	for _, l := range t.LeftOut {
		b.narration().Say(terminal.Warn, "%s skipped: %s.", messages(l.Count), l.Text)
	}
	progress := number(t.Moved) + " of " + messages(b.limits.Expect)
	switch {
	case t.Status == "completed":
		return t.Moved, fmt.Errorf("%s only %s, because the others were skipped or left the queue after the preview", verb, progress)
	case t.Text != "":
		return t.Moved, fmt.Errorf("%s after %s. %s", t.Status, progress, t.Text)
	}
	return t.Moved, fmt.Errorf("%s after %s. The remaining messages were not %s", t.Status, progress, verb)
}

// followTask polls a task while running returns true.
func (s *session) followTask(ctx context.Context, t *apitypes.Task, running func() bool) error {
	defer s.errOut.EndProgress()
	for running() {
		if !sleep(ctx, pollInterval) {
			return context.Cause(ctx)
		}
		var next apitypes.Task
		if err := s.getWithRetry(ctx, taskPath(t.ID), nil, &next); err != nil {
			return err
		}
		*t = next
	}
	return nil
}

// stopTask cancels a task, even if ctx is done, and updates t with its status. It is not an error if the task has
// already ended.
func (s *session) stopTask(ctx context.Context, t *apitypes.Task) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()

	// The task goes on during a dry run, so there is none.
	path := taskPath(t.ID)
	var stopped apitypes.Task
	err := s.actOn(ctx, action{method: http.MethodPost, path: path + "/cancel"}, apitypes.Preview{}, &stopped)
	if adminclient.StatusOf(err) == http.StatusConflict {
		err = s.Get(ctx, path, nil, &stopped)
	}
	if err == nil {
		*t = stopped
	}
	return err
}

func taskPath(id string) string { return "/tasks/" + url.PathEscape(id) }

func progressOf(t *apitypes.Task, verb string) string {
	text := number(t.Moved) + " of " + number(t.ToMove) + " " + verb
	if t.Text != "" {
		return text + ". " + t.Text
	}

	if t.MaxMessagesPerSecond > 0 {
		text += ", " + number(t.MaxMessagesPerSecond) + " per second"
	}
	if t.Left > 0 {
		text += ", " + seconds(t.Left) + " left"
	}
	return text + "."
}
