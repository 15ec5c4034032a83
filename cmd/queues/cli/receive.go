package cli

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine"
	"queues/gateway/admin/apitypes"
)

// longestWait is how long one receive call waits at most.
const longestWait Seconds = 20

// receiveCommand is "queues receive".
type receiveCommand struct {
	Flags
	Name              string   `arg:"" queue:"" name:"queue" help:"Name, URL or ARN of the queue."`
	Delete            bool     `help:"Delete each message after printing it."`
	Count             uint     `short:"c" default:"1" placeholder:"N" help:"Maximum number of messages to receive (default: ${default})."`
	Wait              Seconds  `placeholder:"DURATION" help:"How long to wait for each message, such as 30s (default: 0s)."`
	VisibilityTimeout *Seconds `placeholder:"DURATION" help:"How long a received message is hidden from other consumers (default: the queue's visibility timeout)."`
}

func (*receiveCommand) Help() string {
	return "Receiving starts a message's visibility timeout and increases its receive count. " +
		"Unless you pass --delete, the message becomes visible again afterward. To look at messages without affecting them, use \"queues show\".\n\n" +
		`Output to a file or pipe includes binary and large bodies, and can be read by "queues send --from". ` +
		`With --delete, a message is lost if the program reading the pipe fails, so use "queues redrive --to" to move messages.` +
		examples("queues receive jobs --delete", "queues receive jobs --count 10 --wait 20s")
}

func (c *receiveCommand) AfterApply() error {
	staysVisible := c.VisibilityTimeout != nil && *c.VisibilityTimeout == 0 && !c.Delete
	return errors.Join(
		require(c.Count > 0, "--count must be at least 1"),
		require(c.Count <= 1 || !staysVisible, `with --visibility-timeout 0, --count would receive the same message repeatedly; use "queues show" to look at messages`))
}

func (c *receiveCommand) Run(ctx context.Context, s *session) error {
	// A pipe's buffer would accept a whole batch, although a reader such as "head -1" takes only one message.
	batchSize := uint(1)
	if c.Delete && s.json && s.out.Columns() == 0 && !s.outIsPipe {
		batchSize = apitypes.MaxReceived
	}

	seen := map[string]bool{}
	for printed := uint(0); printed < c.Count; {
		batch, err := c.next(ctx, s, min(batchSize, c.Count-printed))
		switch {
		case err != nil:
			return unlessStopped(ctx, err)
		case len(batch) == 0 && printed == 0:
			s.errOut.Say(terminal.Plain, "%s", c.whyNone(ctx, s))
			return nil
		case len(batch) == 0:
			return nil
		case seen[batch[0].MessageID]: // each further receive would bring the message closer to its dead-letter queue
			s.errOut.Say(terminal.Warn, "Stopped after %s, because a message became visible and was received again. "+
				"To receive more, pass a longer --visibility-timeout.", messages(int64(printed)))
			return nil
		}

		n := uint(1)
		if c.Delete {
			n, err = c.printAndDelete(ctx, s, batch)
		} else {
			seen[batch[0].MessageID] = true
			err = c.printAndKeep(ctx, s, &batch[0])
		}
		if err != nil {
			return err
		}
		printed += n
	}
	return nil
}

// next receives up to limit messages. It returns none if none comes in time.
func (c *receiveCommand) next(ctx context.Context, s *session, limit uint) ([]apitypes.ReceivedMessage, error) {
	query := url.Values{"maxMessages": {strconv.Itoa(int(limit))}}
	if c.VisibilityTimeout != nil {
		query.Set("visibilityTimeoutSeconds", strconv.Itoa(int(*c.VisibilityTimeout)))
	}

	// A full server ends a wait early, so the time that is left must be measured.
	end := time.Now().Add(time.Duration(c.Wait) * time.Second)
	for {
		left := max(0, math.Ceil(time.Until(end).Seconds()))
		query.Set("waitSeconds", strconv.Itoa(min(int(left), int(longestWait))))

		var out apitypes.ReceivedMessages
		err := s.Call(ctx, http.MethodPost, queuePath(c.Name)+"/receive", query, nil, &out)
		if err != nil {
			return nil, err
		}
		if len(out.Messages) > 0 || time.Until(end) < engine.BriefWait {
			return out.Messages, nil
		}
	}
}

func (c *receiveCommand) printAndKeep(ctx context.Context, s *session, m *apitypes.ReceivedMessage) error {
	if err := c.print(ctx, s, &m.ExportedMessage); err != nil {
		return errNotPrinted(m, err)
	}

	s.errOut.Say(terminal.Dim, "Message %s is in flight, and becomes visible again at %s. Use --delete to delete messages as you receive them.",
		receivedName(m), s.clock(m.VisibleAt.Time))
	return nil
}

// printAndDelete prints the messages of one receive, deletes those that it has printed, and returns their number. If
// printing fails or is slow, or ctx ends, it gives the other messages back.
func (c *receiveCommand) printAndDelete(ctx context.Context, s *session, received []apitypes.ReceivedMessage) (printed uint, _ error) {
	batch := &heldBatch{session: s, queue: c.Name, waiting: received}
	m := batch.take()

	held, cancel := context.WithTimeout(ctx, longestHold)
	defer cancel()
	stop := context.AfterFunc(held, func() { _ = batch.settle(ctx) }) // the next call returns its error
	defer stop()

	for ; m != nil; m = batch.take() {
		if err := c.print(ctx, s, &m.ExportedMessage); err != nil {
			return printed, errors.Join(errNotPrinted(m, err), batch.settle(ctx))
		}
		batch.markPrinted(m)
		printed++
	}

	if err := batch.settle(ctx); err != nil {
		return printed, err
	}
	if !s.json {
		s.errOut.Say(terminal.Dim, "Deleted message %s.", receivedName(&received[0]))
	}
	return printed, nil
}

func errNotPrinted(m *apitypes.ReceivedMessage, cause error) error {
	return fmt.Errorf("cannot print message %s, so it stays in the queue: %w", receivedName(m), cause)
}

func (c *receiveCommand) print(ctx context.Context, s *session, m *apitypes.ExportedMessage) error {
	switch {
	case m.LargeBody != nil && s.json && s.out.Columns() == 0:
		return c.printLarge(ctx, s, m.Sequence)
	case m.LargeBody != nil:
		return errors.New("its body is binary or large; redirect the output to a file or pipe")
	case s.json:
		s.out.JSON(m)
	default:
		s.printBody(m.Body)
		facts := []terminal.Row{terminal.Cells("MessageId", m.MessageID), terminal.Cells("Receives", number(m.ReceiveCount)), terminal.Cells("Group", m.GroupID)}
		s.out.Fields(append(facts, attributeRows(&m.Content)...)...)
	}
	return s.out.Err()
}

// printLarge streams a message with a binary or large body to standard output, in the export format.
func (c *receiveCommand) printLarge(ctx context.Context, s *session, id string) error {
	out := writerFunc(func(part []byte) (int, error) {
		s.out.Write(string(part))
		return len(part), s.out.Err()
	})
	written, err := s.export(ctx, saveRequest{queues: c.Name, filter: url.Values{"sequences": {id}}}, out, func(int64) {})
	if err != nil {
		return err
	}
	if written.lines == 0 {
		return errors.New("its body could not be fetched")
	}
	return nil
}

// whyNone returns the reason why no message was received, or a generic text if the queue cannot be
// inspected.
func (c *receiveCommand) whyNone(ctx context.Context, s *session) string {
	var q apitypes.QueueDetail
	switch {
	case s.Get(ctx, queuePath(c.Name), nil, &q) != nil:
		return "No message was received."
	case q.Paused:
		return fmt.Sprintf(`%s is paused. Run "queues resume %[1]s%s" to resume it.`, c.Name, c.namespaceFlags())
	case q.Stage == "proxy" || q.UpstreamMessages > 0 || q.UpstreamUncounted:
		return "No message was received from the upstream of " + c.Name + "."
	case q.Messages() == 0:
		return c.Name + " is empty."
	}

	counts := fmt.Sprintf("No message can be received now: %s in flight, %s delayed, %s available. ", number(q.InFlight), number(q.Delayed), number(q.Visible))
	return strings.TrimSpace(counts + explainInFlight(&q))
}

// explainInFlight returns a hint that explains in-flight messages, or "" if the queue has none.
func explainInFlight(q *apitypes.QueueDetail) string {
	if q.InFlight == 0 {
		return ""
	}
	text := "An in-flight message becomes visible again after its visibility timeout, unless it is deleted."
	if strings.HasSuffix(q.Name, fifoSuffix) {
		text += " It blocks the rest of its message group."
	}
	return text
}
