package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
)

// purgeSelected previews and deletes the messages that the flags select.
func (c *purgeCommand) purgeSelected(ctx context.Context, s *session, q *apitypes.QueueDetail) error {
	request, err := c.resolve(ctx, s, c.Name)
	if err != nil {
		return err
	}
	var plan verbatim[apitypes.Plan]
	if err := s.preview(ctx, queuePath(c.Name)+"/delete", &request, &request, &plan); err != nil {
		return err
	}

	p := &plan.value
	s.narration().Say(terminal.Bold, "%s of %s in %s on the server at %s would be deleted permanently", number(p.Count), messages(p.Of), q.Name, s.Address())
	s.printLeftOut(p.LeftOut)
	s.warnOfSkipped(p.Skipped)
	s.explainNoMatch(c.Name, p)
	result := &deletionResult{Queue: q.Name, Messages: p.Count, Purged: new(false)}
	if s.json {
		defer s.out.JSON(result)
	}

	switch {
	case c.DryRun:
		return nil
	case p.Matched == 0:
		return errLeftUpstream(q.Name, q.Stage, countLeftUpstream(p))
	case p.Count == 0:
		return errors.New("no messages can be deleted, for the reasons above")
	}

	// The export follows the dry run, so it has every message up to request.Until.
	filter := c.query()
	filter["sequences"] = request.Sequences
	if err := c.prepare(ctx, s, q, verb{"delete these messages", "deleted"}, filter, result); err != nil {
		return err
	}

	var leftOut []apitypes.LeftOut
	if result.Messages, leftOut, err = c.deleteMessages(ctx, s, request); err != nil {
		return err
	}
	*result.Purged = true
	s.narration().Say(terminal.Plain, "Deleted %s from %s.", messages(result.Messages), q.Name)

	if kept := result.Saved - result.Messages; kept > 0 {
		s.narration().Say(terminal.Warn, "%s also contains %s that this command did not delete.", result.File, messages(kept))
	}
	if result.Messages < p.Count {
		s.printLeftOut(leftOut)
		return fmt.Errorf("%s not deleted, because they were received or left the queue after the preview", count(p.Count-result.Messages, "message was", "messages were"))
	}
	return errLeftUpstream(q.Name, q.Stage, countLeftUpstream(p))
}

// countLeftUpstream returns the number of messages that a plan cannot reach, because they are in the queue's upstream.
func countLeftUpstream(p *apitypes.Plan) int64 {
	for _, left := range p.LeftOut {
		if left.Reason == apitypes.LeftUpstream {
			return left.Count
		}
	}
	return 0
}

// errLeftUpstream returns the error of a command that has not reached n messages in a queue's upstream, or nil if n is zero.
func errLeftUpstream(queue string, stage upstream.Stage, n int64) error {
	if n == 0 {
		return nil
	}
	return fmt.Errorf("%s is in stage %s, and its upstream still has %s; repeat the command when they have been pulled", queue, stage, messages(n))
}

// deleteMessages confirms and sends a request, and waits for the deletion to finish.
// The counts are valid even after an error, because a failed task may have deleted some messages.
func (c *purgeCommand) deleteMessages(ctx context.Context, s *session, request apitypes.DeleteRequest) (deleted int64, leftOut []apitypes.LeftOut, err error) {
	request.Confirm = c.Name
	var done executedPlan
	if err := s.Post(ctx, queuePath(c.Name)+"/delete", request, &done); err != nil {
		return 0, nil, fmt.Errorf("cannot delete the messages from %s: %w", c.Name, err)
	}
	if done.Task == nil {
		return done.Count, done.LeftOut, nil
	}

	task := &done.Task.value
	err = s.followTask(ctx, done.Task, func() bool {
		s.errOut.Progress(task.Moved, task.ToMove, "%s of %s deleted.", number(task.Moved), number(task.ToMove))
		return task.Status == "running"
	})
	if err != nil {
		err = fmt.Errorf("task %s may still be deleting the messages, and the console can stop it: %w", task.ID, err)
	} else if task.Status != "completed" {
		err = fmt.Errorf("%s after deleting %s of %s. %s", task.Status, number(task.Moved), messages(task.ToMove), cmp.Or(task.Text, "The remaining messages were kept."))
	}
	return task.Moved, task.LeftOut, err
}
