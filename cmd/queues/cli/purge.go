package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
)

// deletion has the flags and steps of the commands that delete the messages of a queue.
type deletion struct {
	Flags
	Name string `arg:"" queue:"" name:"queue" help:"Name, URL or ARN of the queue."`
	confirmation
	Save   string `placeholder:"FILE" help:"First save the messages to this new file, for \"queues send --from\". Nothing is deleted if saving fails, and messages that arrive in the meantime are kept."`
	DryRun bool   `help:"Show what would be deleted, without deleting it."`
}

// verb holds the words for a deletion in messages, such as "purge it" and "purged".
type verb struct {
	present string
	past    string
}

// deletionResult is the JSON output of "queues purge", which sets Purged, and of "queues delete", which sets
// Deleted. Messages is counted before the deletion.
type deletionResult struct {
	Queue    string `json:"queue"`
	Messages int64  `json:"messages"`
	Purged   *bool  `json:"purged,omitempty"`
	Deleted  *bool  `json:"deleted,omitempty"`
	Saved    int64  `json:"saved"`
	File     string `json:"file,omitempty"`
	// savedUntil is the last sequence number that File covers; empty if nothing was saved.
	savedUntil string
}

type (
	// purgeCommand is "queues purge".
	purgeCommand struct {
		deletion
		selection `embed:"" group:"Selection"`
	}
	// deleteCommand is "queues delete".
	deleteCommand struct{ deletion }
)

func (*deletion) Validate(line *kong.Context) error { return rejectEmptyFlags(line) }

func (*purgeCommand) Help() string {
	return "The command shows what would be deleted, offers to save the messages to a file, and asks for confirmation. " +
		"With --id or a filter, it deletes only the selected messages, and keeps messages that arrive later." +
		examples("queues purge jobs", "queues purge jobs --yes --save jobs.jsonl", "queues purge orders.fifo --id 17", "queues purge jobs-dlq --where provider=acme")
}

func (c *purgeCommand) Run(ctx context.Context, s *session) error {
	var q apitypes.QueueDetail
	if err := s.Get(ctx, queuePath(c.Name), nil, &q); err != nil {
		return err
	}
	if !c.isAll() {
		return c.purgeSelected(ctx, s, &q)
	}

	if err := s.rejectAttached(ctx, &q); err != nil {
		return err
	}
	if q.Stage == upstream.Proxy {
		return fmt.Errorf(`cannot purge %s in stage proxy, because its messages stay in its upstream; purge the upstream, or first run "queues migrate switch %[1]s --to pull"`, q.Name)
	}

	s.narration().Say(terminal.Plain, "A purge of %s on the server at %s deletes %s", q.Name, s.Address(), describeLosses(&q))
	var u apitypes.Upstream
	if q.Stage != "" {
		if err := s.Get(ctx, upstreamPath(c.Name), nil, &u); err != nil {
			return err
		}
	}
	upstreamMessages := valueOf(u.UpstreamMessages)
	if upstreamMessages > 0 {
		s.narration().Say(terminal.Warn, "It is in stage %s, and a purge does not reach its upstream, which has %s.", q.Stage, messages(upstreamMessages))
	}

	result := &deletionResult{Queue: q.Name, Messages: q.Messages(), Purged: new(false)}
	if s.json {
		defer s.out.JSON(result)
	}
	if c.DryRun {
		return nil
	}

	if !q.Can.Purge {
		return denied("sqs:PurgeQueue", &q)
	}
	if err := c.prepare(ctx, s, &q, verb{"purge it", "purged"}, url.Values{}, result); err != nil {
		return err
	}

	if c.Save != "" {
		if err := c.deleteSaved(ctx, s, result); err != nil {
			return err
		}
		return errLeftUpstream(q.Name, q.Stage, upstreamMessages)
	}

	if err := s.Post(ctx, queuePath(c.Name)+"/purge", map[string]string{"confirm": c.Name}, &q); err != nil {
		return err
	}
	*result.Purged = true
	s.narration().Say(terminal.Plain, "Purged %s.", q.Name)
	return nil
}

// deleteSaved deletes the messages that were just saved to a file, and marks result as purged. Unlike a purge,
// it keeps the messages that arrived while the file was written.
func (c *purgeCommand) deleteSaved(ctx context.Context, s *session, result *deletionResult) error {
	request := apitypes.DeleteRequest{
		All:      true,
		InFlight: true,
		Until:    &result.savedUntil,
		Expect:   result.Saved,
	}
	if _, _, err := c.deleteMessages(ctx, s, request); err != nil {
		return err
	}
	*result.Purged = true
	s.narration().Say(terminal.Plain, "Purged %s. Any messages that arrived after saving began were kept.", result.Queue)
	return nil
}

func (*deleteCommand) Help() string {
	return "The command shows what would be deleted, offers to save the messages to a file, and asks for confirmation." +
		examples("queues delete jobs", "queues delete jobs --yes --save jobs.jsonl")
}

func (c *deleteCommand) Run(ctx context.Context, s *session) error {
	var q apitypes.QueueDetail
	if err := s.Get(ctx, queuePath(c.Name), nil, &q); err != nil {
		return err
	}
	if err := s.rejectAttached(ctx, &q); err != nil {
		return err
	}

	s.narration().Say(terminal.Plain, "This deletes the queue %s on the server at %s with its settings, and %s", q.Name, s.Address(), describeLosses(&q))
	if len(q.Sources) > 0 {
		s.narration().Say(terminal.Warn, "It is the dead-letter queue of %s.", strings.Join(q.Sources, ", "))
	}
	if q.Stage != "" {
		s.narration().Say(terminal.Warn, "It has an upstream, in stage %s. Messages in the upstream queue are kept, but this server will no longer receive them.", q.Stage)
	}
	for _, consumer := range q.Consumers {
		s.narration().Say(terminal.Warn, "Its messages go to %s.", titleOf(&consumer.Consumer))
	}

	result := &deletionResult{Queue: q.Name, Messages: q.Messages(), Deleted: new(false)}
	if s.json {
		defer s.out.JSON(result)
	}
	if c.DryRun {
		return nil
	}

	if !q.Can.Delete {
		return denied("sqs:DeleteQueue", &q)
	}
	if err := c.prepare(ctx, s, &q, verb{"delete it", "deleted"}, url.Values{}, result); err != nil {
		return err
	}

	query := url.Values{"confirm": {c.Name}, "until": {result.savedUntil}}
	if err := s.Call(ctx, http.MethodDelete, queuePath(c.Name), query, nil, &struct{}{}); err != nil {
		return err
	}
	*result.Deleted = true
	s.narration().Say(terminal.Plain, "Deleted %s.", q.Name)
	return nil
}

// describeLosses returns the end of the warning before a deletion, as in "3 messages permanently: 0 delayed, ...".
func describeLosses(q *apitypes.QueueDetail) string {
	return fmt.Sprintf("%s permanently: %s delayed, %s available, %s in flight.", messages(q.Messages()), number(q.Delayed), number(q.Visible), number(q.InFlight))
}

// denied returns the server's error for a missing permission, so that the command can fail before it
// prompts the user or saves messages.
func denied(permission string, q *apitypes.QueueDetail) error {
	return &adminclient.Error{
		Code:   "access_denied",
		Text:   "This command requires a token that allows " + permission + " on " + q.ARN + ".",
		Status: http.StatusForbidden,
	}
}

// prepare asks the user to confirm purging or deleting q. If requested, it then saves the messages that match
// filter to a file and records that in result. It returns nil if the deletion may proceed.
func (d *deletion) prepare(ctx context.Context, s *session, q *apitypes.QueueDetail, v verb, filter url.Values, result *deletionResult) error {
	if err := d.confirmByName(s, q, v); err != nil {
		return err
	}
	if d.Save == "" {
		return nil
	}

	saved, err := s.save(ctx, q, filter, d.Save)
	if err != nil {
		return fmt.Errorf("nothing was deleted, because the messages could not be saved: %w", err)
	}

	result.Saved = saved.lines
	result.savedUntil = saved.until
	result.File = d.Save
	s.narration().Say(terminal.Plain, `Saved %s to %s. Use "queues send --from" to send them again.`, messages(saved.lines), d.Save)
	return nil
}

// confirmByName offers to save the messages and makes the user type the queue's name, unless --yes is set.
// It returns nil if the deletion is confirmed.
func (d *deletion) confirmByName(s *session, q *apitypes.QueueDetail, v verb) error {
	switch {
	case d.Yes:
		return nil
	case !s.interactive:
		return usage("nothing was %s, because there is no terminal to ask for confirmation; pass --yes to confirm", v.past)
	}

	if d.Save == "" && q.Can.Bodies && q.Messages() > 0 {
		answer, err := s.choose("Save them to a file first (Y/n)?")
		if err != nil {
			return err
		}
		if answer != 'n' {
			d.Save = d.Name + s.now().UTC().Format("-20060102T150405Z.jsonl")
		}
	}

	name, err := s.ask("Type the queue's name to %s, or press Enter to cancel:", v.present)
	if err != nil {
		return err
	}
	if name != d.Name {
		return errors.New("nothing was " + v.past)
	}
	return nil
}
