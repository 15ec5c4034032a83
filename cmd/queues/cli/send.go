package cli

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/base/shell"
	"queues/engine/base/textfile"
	"queues/gateway/admin/apitypes"
)

// The limits of a batch. They are the limits of SendMessageBatch, which an upstream needs.
const (
	maxBatchMessages = 10
	maxBytes         = 1 << 20
)

// sendCommand is "queues send".
type sendCommand struct {
	Flags
	Name      string            `arg:"" queue:"" name:"queue" help:"Name, URL or ARN of the queue. With --from, '*' returns each message to the queue that the file names, or else to its source queue."`
	Body      *string           `arg:"" optional:"" help:"Message body (default: standard input)."`
	From      *string           `placeholder:"FILE" help:"Send the messages in a file written by --save, \"queues receive\", an export, \"aws sqs receive-message\" or Lambda. Use - for standard input."`
	Skip      uint              `placeholder:"N" help:"With --from, leave out the first N messages, to continue after a failure."`
	Merge     bool              `help:"With --from, send all messages to this queue, even if the file names other queues."`
	Force     bool              `help:"With --from, also load messages into an archive."`
	Lines     bool              `xor:"dedup,binary" help:"Send each non-empty line of standard input as a separate message."`
	Binary    bool              `xor:"binary" help:"Allow a body that is not UTF-8 text. Bodies over 1 MiB can always be binary."`
	Attribute map[string]string `short:"a" aliases:"attr" mapsep:"none" placeholder:"NAME=VALUE" help:"Message attribute of type String. Can be repeated."`
	Delay     *Seconds          `placeholder:"DURATION" help:"Delay before the message becomes visible, such as 30s (default: the queue's delay)."`
	Group     string            `placeholder:"ID" help:"Message group ID, required for FIFO queues. With --from, it applies to messages that have no group."`
	Dedup     string            `xor:"dedup" placeholder:"ID" help:"Deduplication ID, required for FIFO queues without content-based deduplication."`
}

type newMessage struct {
	apitypes.NewMessage
	// line is the message's line number in the input.
	line int
}

// sender gathers messages into batches.
type sender struct {
	*session
	*sendCommand
	batch []newMessage
	bytes int
	sent  int64
	// done is the last input line that the server has acknowledged.
	done int
}

func (*sendCommand) Help() string {
	return "With --from, messages keep their bodies, attributes, groups and order, but get new message IDs and deduplication IDs. " +
		"Sending a file twice therefore sends its messages twice." +
		examples(
			"queues send jobs hello",
			"queues send orders.fifo paid --group customer-7 --dedup order-42",
			"queues send jobs --lines < bodies.txt",
			"queues send jobs --from jobs.jsonl",
			"queues send '*' --from everything.jsonl",
		)
}

func (c *sendCommand) AfterApply() error {
	describesMessage := c.Body != nil || c.Lines || c.Binary || len(c.Attribute) > 0 || c.Delay != nil || c.Dedup != ""
	switch {
	case c.From != nil && describesMessage:
		return errors.New("--from reads complete messages, so it cannot be combined with a body, --lines, --binary, --attribute, --delay or --dedup")
	case c.From == nil && (c.Skip > 0 || c.Merge || c.Force || c.Name == apitypes.OwnQueues):
		return errors.New("--skip, --merge, --force and the queue '*' require --from")
	case c.Name != apitypes.OwnQueues && strings.Contains(c.Name, "*"):
		return errors.New("send accepts no pattern except '*', which returns each message of --from to the queue that the file names")
	}
	return require(!c.Merge || c.Name != apitypes.OwnQueues, "--merge needs the name of one queue")
}

func (c *sendCommand) Run(ctx context.Context, s *session) error {
	if c.From != nil {
		return c.sendFile(ctx, s)
	}

	out := &sender{session: s, sendCommand: c}
	var in io.Reader = s.in
	switch {
	case c.Body != nil && c.Lines:
		return usage("--lines reads standard input, so it cannot be combined with a body argument")
	case c.Body != nil:
		if err := s.checkBodyArgument(*c.Body); err != nil {
			return err
		}
		in = strings.NewReader(*c.Body)
	case s.interactive:
		s.errOut.Say(terminal.Dim, "Type the message, then press Ctrl-D.")
	}

	if c.Lines {
		if err := out.sendLines(ctx); err != nil {
			return out.stoppedBy(err)
		}
		s.errOut.EndProgress()
		if !s.json {
			s.out.Say(terminal.Plain, "Sent %s to %s.", messages(out.sent), c.Name)
		}
		return nil
	}

	body, err := io.ReadAll(io.LimitReader(in, maxBytes+1))
	switch {
	case err != nil:
		return err
	case len(body) <= maxBytes && c.Binary:
		return out.stream(ctx, c.message(1), bytes.NewReader(body), int64(len(body)))
	case len(body) > maxBytes && c.Body != nil:
		return out.stream(ctx, c.message(1), strings.NewReader(*c.Body), int64(len(*c.Body)))
	case len(body) > maxBytes:
		return out.stream(ctx, c.message(1), io.MultiReader(bytes.NewReader(body), in), s.inBytes())
	}

	if err := out.add(ctx, body, 1); err != nil {
		return err
	}
	return out.flush(ctx)
}

// fileArgument matches the ways in which curl and the AWS CLI take a body from a file.
var fileArgument = regexp.MustCompile(`^(?:@|fileb?://)(.+)$`)

// checkBodyArgument returns an error if a body argument refers to an existing file, because the message would
// be the file's name. If the argument only resembles such a reference, it prints a warning.
func (s *session) checkBodyArgument(body string) error {
	match := fileArgument.FindStringSubmatch(body)
	if match == nil {
		return nil
	}

	if info, err := os.Stat(match[1]); err == nil && !info.IsDir() {
		return usage("the body argument is text, not a file; to send the file's content, replace the argument with \"< %s\"\n"+
			"to send the text itself, pass it on standard input", shell.Quote(match[1]))
	}
	if !strings.Contains(body, " ") {
		s.errOut.Say(terminal.Warn, `The body is the text %q. To send a file's content, replace the argument with "< FILE".`, body)
	}
	return nil
}

// stoppedBy wraps err with the last acknowledged line and the number of messages sent.
func (s *sender) stoppedBy(err error) error {
	return fmt.Errorf("stopped after line %d, with %s sent: %w", s.done, messages(s.sent), err)
}

func (s *sender) sendLines(ctx context.Context) error {
	in := bufio.NewReaderSize(textfile.NewReader(s.in), maxBytes+len("\r\n"))
	var read int64
	for n := 1; s.out.Err() == nil; n++ {
		// Lines of a slow writer do not wait for a batch to fill.
		if ahead, _ := in.Peek(in.Buffered()); bytes.IndexByte(ahead, '\n') < 0 {
			if err := s.flush(ctx); err != nil {
				return err
			}
		}

		line, readErr := in.ReadSlice('\n')
		// ErrBufferFull means that the line is too long, which add reports.
		if readErr != nil && !errors.Is(readErr, io.EOF) && !errors.Is(readErr, bufio.ErrBufferFull) {
			return readErr
		}

		body := bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r"))
		if isOnlyLine := n == 1 && readErr != nil; isOnlyLine && bytes.Contains(body, []byte("\r")) {
			return errors.New("the input has carriage returns but no line feeds; save it with Unix or Windows line endings")
		}
		if len(body) > 0 {
			if err := s.add(ctx, body, n); err != nil {
				return err
			}
		}

		if readErr != nil {
			return s.flush(ctx)
		}
		read += int64(len(line))
		printsJSONToTerminal := s.json && s.out.Columns() != 0
		if !s.interactive && !printsJSONToTerminal {
			s.errOut.Progress(read, s.inBytes(), "%s sent", number(s.sent))
		}
	}
	return s.out.Err()
}

// message returns a message without a body for the given input line, with the options from the flags.
func (c *sendCommand) message(line int) newMessage {
	m := newMessage{line: line}
	if c.Delay != nil {
		m.DelaySeconds = new(int(*c.Delay))
	}
	if c.Group != "" {
		m.GroupID = &c.Group
	}
	if c.Dedup != "" {
		m.DedupID = &c.Dedup
	}
	m.Attributes = c.Attribute
	return m
}

// size returns the bytes of the body and the attributes.
func (m *newMessage) size() int {
	size := len(m.Body)
	for name, value := range m.Attributes {
		size += len(name) + len(m.AttributeType(name)) + len(value)
	}
	return size
}

// add adds a message with the given body to the pending batch. If the message is too large or not valid
// UTF-8, it sends the earlier messages and returns an error. line is the input line number.
func (s *sender) add(ctx context.Context, body []byte, line int) error {
	m := s.message(line)
	m.Body = string(body)
	switch {
	case m.size() > maxBytes:
		return s.flushAndFail(ctx, errors.New("the message exceeds the limit of 1 MiB"))
	case !utf8.Valid(body): // JSON would replace such bytes silently
		return s.flushAndFail(ctx, errors.New("the message is not valid UTF-8; encode it as base64, or pass --binary"))
	}
	return s.enqueue(ctx, m)
}

// flushAndFail sends the messages that precede an invalid line. It returns invalid, unless sending fails.
func (s *sender) flushAndFail(ctx context.Context, invalid error) error {
	if err := s.flush(ctx); err != nil {
		return err
	}
	return invalid
}

// enqueue appends a message to the batch, flushing first if it does not fit.
func (s *sender) enqueue(ctx context.Context, m newMessage) error {
	if len(s.batch) == maxBatchMessages || s.bytes+m.size() > maxBytes {
		if err := s.flush(ctx); err != nil {
			return err
		}
	}
	s.batch = append(s.batch, m)
	s.bytes += m.size()
	return nil
}

// flush sends the batch. The server rejects a whole batch for one invalid message. In that case
// flush sends the messages before it, so that the user can continue from the rejected line.
func (s *sender) flush(ctx context.Context) error {
	batch := s.batch
	s.batch = nil
	s.bytes = 0

	err := s.sendBatch(ctx, batch)
	index, isRejected := adminclient.IndexOf(err)
	if !isRejected || index >= len(batch) {
		return err
	}

	if err := s.sendBatch(ctx, batch[:index]); err != nil {
		return err
	}
	s.errOut.Say(terminal.Alert, "%s was rejected.", s.nameOfLine(batch[index].line))
	return err
}

func (s *sender) sendBatch(ctx context.Context, batch []newMessage) error {
	if len(batch) == 0 {
		return nil
	}

	var response struct{ Messages []apitypes.SentMessage }
	if err := s.Post(ctx, queuePath(s.Name)+"/messages", map[string]any{"messages": batch}, &response); err != nil {
		return err
	}
	if len(response.Messages) != len(batch) {
		return fmt.Errorf("the server returned results for %d of %d messages", len(response.Messages), len(batch))
	}

	for i, sent := range response.Messages {
		s.done = batch[i].line
		s.report(sent)
	}
	return nil
}

// nameOfLine names the message on a line, for the start of a sentence.
func (s *sender) nameOfLine(line int) string {
	if s.Lines {
		return fmt.Sprint("Line ", line)
	}
	return "The message"
}

// report prints the result of sending one message, and counts the message unless it was a duplicate.
func (s *sender) report(r apitypes.SentMessage) {
	if s.json {
		s.out.JSON(r)
	}
	if r.Deduplicated {
		s.errOut.Say(terminal.Warn, "%s is a duplicate, and was not stored again.", s.nameOfLine(s.done))
		return
	}

	s.sent++
	if s.json || s.Lines {
		return
	}
	if r.Sequence == upstreamID {
		s.out.Say(terminal.Plain, "Sent to the upstream of %s: MessageId %s.", s.Name, r.MessageID)
	} else {
		s.out.Say(terminal.Plain, "Sent to %s: ID %s, MessageId %s.", s.Name, r.Sequence, r.MessageID)
	}
}

// stream sends one message with a body of any size. length is zero if it is unknown.
func (s *sender) stream(ctx context.Context, m newMessage, body io.Reader, length int64) error {
	query := url.Values{"groupId": {valueOf(m.GroupID)}, "dedupId": {valueOf(m.DedupID)}}
	if m.DelaySeconds != nil {
		query.Set("delaySeconds", strconv.Itoa(*m.DelaySeconds))
	}

	var result apitypes.SentMessage
	upload := &countingReader{r: body}
	stop := showActivity(s.errOut, func() string { return "Uploading: " + megabytes(upload.count.Load()) })
	err := s.Upload(ctx, queuePath(s.Name)+"/messages.bytes", query, upload, length, m.Content, &result)
	stop()
	if err != nil {
		return err
	}

	s.done = m.line
	s.report(result)
	return nil
}
