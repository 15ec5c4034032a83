package cli

import (
	"context"
	"net/http"
	"slices"
	"time"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/compat/queuefile/reconcile"
	"queues/engine/base/realtime"
	"queues/gateway/admin/apitypes"
)

// An apply waits up to confirmationWait for new subscribers to confirm, so that one command can change a URL.
const (
	confirmationWait = 10 * time.Second
	confirmationPoll = 500 * time.Millisecond
)

func fileAction(file reconcile.Request, plan *apitypes.FilePlan) action {
	return action{method: http.MethodPost, path: "/file", body: &apitypes.FileRequest{Request: file}, preview: plan, long: true}
}

// previewFile returns the plan of a file with its effects, and changes nothing.
func (s *session) previewFile(ctx context.Context, file reconcile.Request) (*apitypes.FilePlan, error) {
	plan := &apitypes.FilePlan{}
	if _, err := s.dryRun(ctx, fileAction(file, plan)); err != nil {
		return nil, err
	}
	return plan, nil
}

// applyFile applies a file, and returns what it has changed. In a terminal, it first asks whether removed access ends.
func (s *session) applyFile(ctx context.Context, file reconcile.Request) (*apitypes.FilePlan, error) {
	plan, err := s.previewFile(ctx, file)
	if err != nil {
		return nil, err
	}

	if file.End, err = s.askToEnd(plan.Kept); err != nil {
		return nil, err
	}
	if len(file.End) > 0 {
		if plan, err = s.previewFile(ctx, file); err != nil {
			return nil, err
		}
	}

	if err := s.applyPlan(ctx, file, plan); err != nil {
		return nil, err
	}
	if countWaiting(plan) == 0 {
		return plan, nil
	}

	if err := s.applyOnceConfirmed(ctx, file, plan); err != nil {
		s.errOut.Say(terminal.Warn, "The removed subscribers may not have ended: %v", err)
	}
	return plan, nil
}

// applyPlan applies a previewed file, and replaces the planned changes by those that were made.
func (s *session) applyPlan(ctx context.Context, file reconcile.Request, plan *apitypes.FilePlan) error {
	plan.Plan = reconcile.Plan{}
	err := s.actOn(ctx, fileAction(file, plan), *plan.Previewed(), &plan.Plan)
	if adminclient.IsOutcomeUnknown(err) {
		s.errOut.Say(terminal.Warn, `The server stops when the connection ends, so the file may be partly applied. "queues config plan" shows what is left.`)
	}
	return err
}

// askToEnd returns the IDs of the kept access that the user agrees to end. Without a terminal it returns none.
func (s *session) askToEnd(kept []reconcile.Kept) (ids []string, _ error) {
	if !s.interactive {
		return nil, nil
	}

	for _, group := range []struct {
		unowned bool
		heading string
	}{
		{unowned: false, heading: "The file no longer declares:"},
		{unowned: true, heading: "A file without an owner, which may be somebody else's, has declared what this file lacks:"},
	} {
		asked := slices.DeleteFunc(slices.Clone(kept), func(k reconcile.Kept) bool { return k.ID == "" || k.Unowned != group.unowned })
		if len(asked) == 0 {
			continue
		}

		s.errOut.Say(terminal.Warn, "%s", group.heading)
		for _, k := range asked {
			s.errOut.Write(terminal.Escape("  "+k.Subject) + "\n")
		}
		answer, err := s.choose("End this access? (y/N)")
		if err != nil {
			return nil, err
		}
		if answer != 'y' {
			continue
		}

		for _, k := range asked {
			ids = append(ids, k.ID)
		}
	}
	return ids, nil
}

// countWaiting counts the removals that wait for a subscriber to confirm.
func countWaiting(plan *apitypes.FilePlan) (n int) {
	for _, k := range plan.Kept {
		if k.Waiting {
			n++
		}
	}
	return n
}

// applyOnceConfirmed waits for a file's new subscribers to confirm, and applies the file again, which ends the removed
// subscribers of their topics. It adds the result to done.
func (s *session) applyOnceConfirmed(ctx context.Context, file reconcile.Request, done *apitypes.FilePlan) error {
	s.errOut.Say(terminal.Plain, "Waiting up to %s for the new subscribers to confirm.", confirmationWait)
	deadline := time.Now().Add(confirmationWait)
	var rest *apitypes.FilePlan
	for rest == nil || (countWaiting(rest) > 0 && time.Now().Before(deadline)) {
		if !realtime.Sleep(ctx, confirmationPoll) {
			return ctx.Err()
		}

		var err error
		if rest, err = s.previewFile(ctx, file); err != nil {
			return err
		}
	}

	if countWaiting(rest) >= countWaiting(done) { // another apply would only ask the subscribers again
		return nil
	}
	if err := s.applyPlan(ctx, file, rest); err != nil {
		return err
	}

	for _, note := range rest.Notes {
		if !slices.Contains(done.Notes, note) {
			done.Notes = append(done.Notes, note)
		}
	}
	done.Changes = append(done.Changes, rest.Changes...)
	done.Effects = append(done.Effects, rest.Effects...)
	done.Kept = rest.Kept
	return nil
}
