package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/system"
	"queues/gateway/admin/apitypes"
)

// purgeCommand is "queues purge".
type purgeCommand struct {
	Flags
	Name    string `arg:"" help:"The queue."`
	Confirm string `placeholder:"NAME" help:"The queue's name again, to confirm without a prompt."`
	Save    string `placeholder:"FILE" help:"Save the messages to this new file first, one a line. If one cannot be saved, nothing is purged. Messages sent meanwhile are purged unsaved."`
	DryRun  bool   `help:"Only show what would be deleted."`
}

// purged is the JSON output. Messages is counted before the purge.
type purged struct {
	Queue    string `json:"queue"`
	Messages int64  `json:"messages"`
	Purged   bool   `json:"purged"`
	Saved    int64  `json:"saved"`
	File     string `json:"file,omitempty"`
}

func (c *purgeCommand) Run(ctx context.Context, s *session) error {
	var q apitypes.QueueDetail
	if err := s.Get(ctx, queuePath(c.Name), nil, &q); err != nil {
		return err
	}
	s.narration().Say(terminal.Plain, "A purge of %s deletes %s for good: %s delayed, %s visible, %s in flight.",
		q.Name, messages(q.Messages()), number(q.Delayed), number(q.Visible), number(q.InFlight))
	result := &purged{Queue: q.Name, Messages: q.Messages()}
	if s.json {
		defer s.out.JSON(result)
	}
	if c.DryRun {
		return nil
	}
	if err := c.confirm(s, &q); err != nil {
		return err
	}
	if c.Save != "" {
		saved, err := s.save(ctx, &q, c.Save)
		if err != nil {
			return fmt.Errorf("the messages were not saved, so they stay: %w", err)
		}
		result.Saved = saved
		result.File = c.Save
		s.narration().Say(terminal.Plain, "Saved %s to %s.", messages(saved), c.Save)
	}
	if err := s.Post(ctx, queuePath(c.Name)+"/purge", map[string]string{"confirm": c.Confirm}, &q); err != nil {
		return err
	}
	result.Purged = true
	s.narration().Say(terminal.Plain, "Purged %s.", q.Name)
	return nil
}

// confirm asks for what the flags leave open, and returns nil if the purge is wanted.
func (c *purgeCommand) confirm(s *session, q *apitypes.QueueDetail) (err error) {
	switch {
	case !q.Can.Purge: // before anybody types a name or waits for a file
		return &adminclient.Error{Code: "access_denied", Text: "This needs a token that allows sqs:PurgeQueue on " + q.ARN + ".", Status: http.StatusForbidden}
	case c.Confirm == c.Name:
		return nil
	case c.Confirm != "" || !s.interactive:
		return usage("nothing was purged: to do it, give --confirm %s", quote(c.Name))
	}
	if c.Save == "" && q.Can.Bodies && q.Messages() > 0 {
		answer, err := s.choose("Save them to a file first (Y/n)?")
		if err != nil {
			return err
		}
		if answer != 'n' {
			c.Save = c.Name + s.now().UTC().Format("-20060102T150405Z.jsonl")
		}
	}
	if c.Save != "" {
		s.narration().Say(terminal.Warn, "Messages that arrive while the file is written are purged unsaved.")
	}
	if c.Confirm, err = s.ask("Type the queue's name to purge it, or Enter to keep them:"); c.Confirm != c.Name {
		return cmp.Or(err, errors.New("nothing was purged"))
	}
	return nil
}

// save exports a queue into a new file and syncs it. It leaves no part of a file behind.
func (s *session) save(ctx context.Context, q *apitypes.QueueDetail, path string) (saved int64, err error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return 0, err
	}
	defer func() {
		if err = cmp.Or(err, file.Close()); err != nil {
			err = errors.Join(err, os.Remove(path))
		}
	}()
	if err := system.Restrict(path); err != nil {
		return 0, err
	}
	if saved, err = s.export(ctx, q, file); err != nil {
		return 0, err
	}
	return saved, errors.Join(file.Sync(), system.SyncFolder(filepath.Dir(path)))
}

func (s *session) export(ctx context.Context, q *apitypes.QueueDetail, to io.Writer) (lines int64, err error) {
	defer s.errOut.EndProgress()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(adminclient.CallTimeout, func() { cancel(errors.New("the server has stopped sending")) })
	defer stall.Stop()
	body, err := s.Open(ctx, http.MethodGet, queuePath(q.Name)+"/messages.jsonl", url.Values{"complete": {"true"}}, nil)
	if err != nil {
		return 0, err
	}
	defer func() { _ = body.Close() }()
	whole := true
	_, err = io.Copy(writerFunc(func(part []byte) (int, error) {
		stall.Reset(adminclient.CallTimeout)
		lines += int64(bytes.Count(part, []byte("\n")))
		whole = bytes.HasSuffix(part, []byte("\n"))
		s.errOut.Progress(lines, q.Messages(), "%s of %s saved.", number(lines), number(q.Messages()))
		return to.Write(part)
	}), body)
	if err == nil && !whole { // a proxy can hide that the server cut the connection
		err = io.ErrUnexpectedEOF
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("the export was cut off, and the server's log says why")
	}
	return lines, err
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }
