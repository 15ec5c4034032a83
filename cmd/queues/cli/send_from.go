package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"queues/cmd/queues/cli/internal/saved"
	"queues/cmd/queues/cli/internal/terminal"
)

// notLoaded names what a send cannot restore.
const notLoaded = "They are new messages, with new IDs, timestamps and receive counts. Their delays and dead-letter sources were not restored."

// sendFile sends the saved messages in the file of --from.
func (c *sendCommand) sendFile(ctx context.Context, s *session) error {
	signal.Ignore(syscall.SIGPIPE) // report the last sent line even if standard output is closed

	var in io.Reader = s.in
	size := s.inBytes
	if *c.From != standardStream {
		file, err := os.Open(*c.From)
		if err != nil {
			return err
		}
		defer func() { _ = file.Close() }()
		in = file
		size = sizeOf(file)
	}

	out := &sender{session: s, sendCommand: &sendCommand{Name: c.Name, Lines: true}}
	err := c.sendAllSaved(ctx, out, &countingReader{r: in}, size)
	s.errOut.EndProgress()
	if err != nil {
		return out.stoppedBy(err)
	}

	s.narration().Say(terminal.Plain, "Sent %s to %s.", messages(out.sent), c.Name)
	if out.sent > 0 {
		s.narration().Say(terminal.Dim, notLoaded)
	}
	return nil
}

func (c *sendCommand) sendAllSaved(ctx context.Context, out *sender, file *countingReader, size int64) error {
	in := saved.NewReader(file)
	for out.out.Err() == nil {
		if !in.HasLine() { // lines of a slow writer do not wait for a batch to fill
			if err := out.flush(ctx); err != nil {
				return err
			}
		}

		m, err := in.Next()
		if errors.Is(err, io.EOF) {
			return out.flush(ctx)
		}
		if err != nil {
			return out.flushAndFail(ctx, fmt.Errorf("line %d: %w", in.Line, err))
		}

		if err := c.sendSaved(ctx, out, &m, in.Line); err != nil {
			return err
		}
		if !out.json || out.out.Columns() == 0 {
			out.errOut.Progress(file.count.Load(), size, "%s sent", number(out.sent))
		}
	}
	return out.out.Err()
}

func (c *sendCommand) sendSaved(ctx context.Context, out *sender, m *saved.Message, line int) error {
	next := newMessage{NewMessage: m.NewMessage, line: line}
	if group := cmp.Or(valueOf(m.GroupID), c.Group); group != "" {
		next.GroupID = &group
	}

	next.DedupID = nil
	if strings.HasSuffix(c.Name, fifoSuffix) {
		// The old ID may still be in the deduplication window, so the queue would drop the message.
		next.DedupID = new(rand.Text())
	}

	if m.Stream == nil {
		return out.enqueue(ctx, next)
	}

	if err := out.flush(ctx); err != nil {
		return err
	}
	// Without a length, the server stores nothing before the line is read to its end.
	return out.stream(ctx, next, m.Stream, 0)
}
