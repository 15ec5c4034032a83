package cli

import (
	"context"
	"net/http"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/gateway/admin/apitypes"
)

// updateCommand is "queues update".
type updateCommand struct {
	Name   string `arg:"" queue:"" name:"queue" help:"Name, URL or ARN of the queue."`
	DryRun bool   `help:"Show what would change, without changing it."`
	Force  bool   `help:"Shorten the retention period even if that deletes existing messages."`
	settingFlags
	Untag             []string `group:"Settings" sep:"none" placeholder:"KEY" help:"Tag to remove. Can be repeated."`
	NoDeadLetterQueue bool     `group:"Dead letters" xor:"target,count" help:"Remove the redrive policy. The dead-letter queue itself is kept."`
	Flags
}

func (*updateCommand) Help() string {
	return "Omitted settings keep their values. Durations are written as 30s, 10m or 3d." +
		examples("queues update orders --visibility-timeout 2m --max-receive-count 3")
}

func (c *updateCommand) Run(ctx context.Context, s *session) error {
	var q apitypes.QueueDetail
	if err := s.Get(ctx, queuePath(c.Name), nil, &q); err != nil {
		return err
	}

	update, err := c.update(&q)
	if err != nil {
		return err
	}

	// The retention is tried alone, because the dead-letter queue may not exist yet.
	if retention := update.Settings.RetentionSeconds; retention != nil && !c.Force && !c.DryRun {
		if err := s.checkRetention(ctx, c.Name, retention); err != nil {
			return err
		}
	}

	change := func() error { return s.updateQueue(ctx, c.Name, update) }
	if !c.DryRun {
		return s.withDeadLetterQueue(ctx, c.Name, update.Settings, change)
	}

	err = change()
	if adminclient.CodeOf(err) == "invalid_redrive" {
		s.errOut.Say(terminal.Plain, "A dry run does not create a missing dead-letter queue.")
	}
	return err
}

// update converts the flags to a request that updates the settings and tags of q. It returns a usage error
// if the flags specify no change.
func (c *updateCommand) update(q *apitypes.QueueDetail) (update apitypes.QueueUpdate, err error) {
	update = apitypes.QueueUpdate{Tags: tagChanges(c.Tag, c.Untag), DryRun: c.DryRun}
	if update.Settings, err = c.settings(q.Name, q.Settings.Redrive.Value); err != nil {
		return update, err
	}
	if c.NoDeadLetterQueue {
		update.Settings.Redrive.Given = true
	}

	if update.Settings == (apitypes.Settings{}) && len(update.Tags) == 0 {
		return update, usage(`no settings to change; run "queues help update" to list them`)
	}
	return update, nil
}

// tagChanges returns the values of --tag and --untag in the form of the admin API, where nil removes a tag.
func tagChanges(set map[string]string, remove []string) map[string]*string {
	changes := map[string]*string{}
	for _, key := range remove {
		changes[key] = nil
	}
	for key, value := range set {
		changes[key] = &value
	}
	return changes
}

// checkRetention asks the server whether a new retention period, in seconds, would expire messages in the
// queue, and returns a usage error if so. It does not change the queue.
func (s *session) checkRetention(ctx context.Context, queue string, retention *int) error {
	trial := apitypes.QueueUpdate{DryRun: true}
	trial.Settings.RetentionSeconds = retention
	var preview apitypes.QueueUpdated
	if err := s.Send(ctx, http.MethodPatch, queuePath(queue), trial, &preview); err != nil {
		return err
	}

	for _, effect := range preview.Effects {
		if effect.Warning {
			return usage("%s\nnothing was changed; pass --force to accept that these messages can be lost", terminal.Escape(effect.Text))
		}
	}
	return nil
}

// updateQueue changes a queue, and prints the effects.
func (s *session) updateQueue(ctx context.Context, queue string, update apitypes.QueueUpdate) error {
	var got verbatim[apitypes.QueueUpdated]
	if err := s.Send(ctx, http.MethodPatch, queuePath(queue), update, &got); err != nil {
		return err
	}

	switch {
	case len(got.value.Effects) == 0:
		s.done(got, "Nothing to change in %s.", queue)
	case update.DryRun:
		s.done(got, "This would change in %s:", queue)
	default:
		s.done(got, "Changed %s:", queue)
	}
	if !s.json {
		for _, effect := range got.value.Effects {
			s.out.Say(terminal.Plain, "  %s", effect.Text)
		}
	}
	return nil
}
