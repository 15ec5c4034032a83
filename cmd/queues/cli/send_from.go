package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"os"
	"slices"
	"strconv"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/gateway/admin/apitypes"
)

// notLoaded names what a send cannot restore.
const notLoaded = "They are new messages, with new IDs, timestamps and receive counts. They have no delay, and keep their source queue only in an archive."

// sendFile sends the saved messages in the file of --from. The server checks all of a regular file before it sends
// anything. A pipe can be read only once, so it is sent up to its first bad line.
func (c *sendCommand) sendFile(ctx context.Context, s *session) error {
	var pipe io.Reader = s.in
	file := s.inFile
	if *c.From != standardStream {
		opened, err := os.Open(*c.From)
		if err != nil {
			return err
		}
		defer func() { _ = opened.Close() }()
		pipe = interruptible{ctx: ctx, r: opened}
		file = unreadPart(opened)
	}

	// An empty part finds a missing queue or permission before any input is consumed.
	check := c.newPass(s, true)
	if err := check.post(ctx, []byte("\n")); err != nil {
		return err
	}

	if file != nil {
		check = c.newPass(s, true)
		if err := check.run(ctx, io.NewSectionReader(file, 0, file.Size()), file.Size()); err != nil {
			return check.stoppedBy(err)
		}
		pipe = file
	}

	load := c.newPass(s, false)
	if err := load.run(ctx, pipe, check.size); err != nil {
		return load.stoppedBy(err)
	}
	return load.finish()
}

// loadPass is one pass over a file, which either checks or sends its messages.
type loadPass struct {
	*session
	command *sendCommand
	dryRun  bool
	// size is the size of the file, or zero for a pipe.
	size int64

	// done counts the messages that were sent, skipped or unreadable, and lastLine is the line of the last of them.
	done     int
	lastLine int
	// firstLine is the first line of the current part, and doneBefore is done at its start.
	firstLine  int
	doneBefore int
	sent       int64
	unreadable int64
	queues     map[string]int64
}

func (c *sendCommand) newPass(s *session, dryRun bool) *loadPass {
	return &loadPass{session: s, command: c, dryRun: dryRun, firstLine: 1, queues: map[string]int64{}}
}

func (p *loadPass) run(ctx context.Context, input io.Reader, size int64) error {
	defer p.errOut.EndProgress()
	p.size = size
	counted := &countingReader{r: input}

	parts := &splitter{
		post: func(part []byte) error {
			p.showProgress(counted.count.Load())
			return p.post(ctx, part)
		},
		stream: func(part io.Reader) error {
			var loaded *apitypes.Loaded
			stop := showActivity(p.errOut, func() string { return "Uploading: " + megabytes(counted.count.Load()) })
			err := p.LoadStream(ctx, p.query(), part, func(result *apitypes.Loaded) { loaded = result })
			stop()
			if loaded != nil {
				p.add(loaded)
			}
			return err
		},
	}
	if err := parts.run(counted, size == 0); err != nil {
		return err
	}
	return require(p.done >= int(p.command.Skip), "--skip is %d, but the input has only %s", p.command.Skip, messages(int64(p.done)))
}

func (p *loadPass) post(ctx context.Context, part []byte) error {
	if err := p.Load(ctx, p.query, part, p.add); err != nil {
		return err
	}
	return p.out.Err()
}

// next returns the number of messages to skip in order to continue.
func (p *loadPass) next() int { return max(p.done, int(p.command.Skip)) }

// query returns the parameters for the current part. A retry skips the messages that are done.
func (p *loadPass) query() url.Values {
	query := url.Values{
		"queue":     {p.command.Name},
		"merge":     {strconv.FormatBool(p.command.Merge)},
		"groupId":   {p.command.Group},
		"skip":      {strconv.Itoa(p.next() - p.doneBefore)},
		"firstLine": {strconv.Itoa(p.firstLine)},
	}
	if p.command.Force {
		query.Set("force", "true")
	}
	if p.dryRun {
		query.Set("dryRun", "true")
	}
	return query
}

// add counts and prints what the server has done with the current part.
func (p *loadPass) add(loaded *apitypes.Loaded) {
	p.done = max(p.done, p.doneBefore+loaded.Done)
	p.lastLine = max(p.lastLine, loaded.LastLine)
	if loaded.NextLine != 0 {
		p.firstLine = loaded.NextLine
		p.doneBefore = p.done
	}
	if p.dryRun {
		return
	}

	for name, n := range loaded.Queues {
		p.queues[name] += int64(n)
		p.sent += int64(n)
	}
	for _, line := range loaded.Unreadable {
		p.unreadable++
		p.errOut.Say(terminal.Warn, "Line %d is left out, because its message could not be read when it was saved.", line)
	}
	if p.json {
		for _, sent := range loaded.Messages {
			p.out.JSON(sent)
		}
	}
}

func (p *loadPass) showProgress(bytes int64) {
	switch {
	case p.dryRun:
		p.errOut.Progress(bytes, p.size, "%s checked", number(p.done))
	case !p.json || p.out.Columns() == 0:
		p.errOut.Progress(bytes, p.size, "%s sent", number(p.sent))
	}
}

// finish prints the result of a pass that has reached the end of the input.
func (p *loadPass) finish() error {
	out := p.narration()
	for _, name := range slices.Sorted(maps.Keys(p.queues)) {
		out.Say(terminal.Plain, "Sent %s to %s.", messages(p.queues[name]), name)
	}
	if p.sent == 0 {
		out.Say(terminal.Plain, "Sent %s to %s.", messages(0), p.command.Name)
	} else {
		out.Say(terminal.Dim, notLoaded)
	}

	return require(p.unreadable == 0, "left out %s; all other messages were sent, so do not load the file again",
		count(p.unreadable, "unreadable message", "unreadable messages"))
}

// stoppedBy wraps err with what was sent, and says how to continue.
func (p *loadPass) stoppedBy(err error) error {
	if p.sent == 0 && !adminclient.IsOutcomeUnknown(err) {
		return fmt.Errorf("nothing was sent: %w", withFlagAdvice(err))
	}

	var advice []string
	if adminclient.IsOutcomeUnknown(err) {
		advice = append(advice, "some of the following messages may have been sent too, so check the queue, and add their number to --skip")
	}
	advice = append(advice, fmt.Sprintf("to continue, fix the cause, and then send the whole input again with --skip %d", p.next()))

	stopped := fmt.Errorf("stopped after line %d, with %s sent: %w", p.lastLine, messages(p.sent), withFlagAdvice(err))
	return errors.Join(stopped, errorOfLines(advice...))
}

// withFlagAdvice names the argument that fixes an error about a line.
func withFlagAdvice(err error) error {
	e, ok := errors.AsType[*adminclient.Error](err)
	switch {
	case ok && e.Code == "other_queue":
		return errorOfLines(e.Text, "pass '*' in place of the queue's name to return each message, or --merge to send them all to this queue")
	case ok && e.Code == "into_archive":
		return errorOfLines(e.Text, "to accept that, add --force")
	case ok && e.Code == "missing_group_id":
		return errorOfLines(e.Text, "pass --group to give such messages a group")
	}
	return err
}
