package demo

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"
)

// flow simulates one queue's producer and consumer. The minute argument of its functions is the result of
// [Shop.minute].
type flow struct {
	queue       string
	sender      string
	receiver    string
	deadLetters string
	// rate is in messages per minute, and delay is the queue's DelaySeconds.
	rate  float64
	delay int
	body  func(i int, minute float64) string
	// group returns the group ID of message i. If it is nil, each FIFO message gets its own group.
	group func(i int, minute float64) string
	// capacity returns how many messages the consumer processes per minute. Nil means that it keeps up.
	capacity func(minute float64) float64
	// fails reports whether the consumer fails to process a message, and the visibility timeout in seconds
	// that it then sets, if any. Nil means that it never fails.
	fails func(Message) (failed bool, backoff int)

	sent int
	// remainder is the fraction of a message that the last step did not send.
	remainder float64
	// inFlight are the messages that stay in flight until the next step.
	inFlight []Message
}

func isFIFO(queue string) bool { return strings.HasSuffix(queue, ".fifo") }

// timeout returns the simulated consumer's visibility timeout in seconds. It is longer for consumers that
// never fail, because they hold messages for a whole simulation step.
func (f *flow) timeout() int {
	if f.fails != nil {
		return 60
	}
	return 120
}

// step sends and consumes the messages for a span of time. It sends a few after consuming, so that a busy
// queue never looks empty.
func (f *flow) step(ctx context.Context, s *Shop, minute float64, span time.Duration) error {
	f.remainder += f.rate * span.Minutes() * (1 + 0.1*math.Sin(minute*1.7+f.rate))
	n := int(f.remainder)
	f.remainder -= float64(n)
	late := min(n, int(f.rate/25))
	if err := f.send(ctx, s, minute, n-late); err != nil {
		return err
	}

	limit := 1000
	if f.capacity != nil && !s.fixed.Load() {
		limit = int(math.Ceil(f.capacity(minute) * span.Minutes()))
	}
	if err := f.consume(ctx, s, limit); err != nil {
		return err
	}

	return f.send(ctx, s, minute, late)
}

func (f *flow) send(ctx context.Context, s *Shop, minute float64, n int) error {
	var entries []Args
	for range n {
		f.sent++
		e := Args{"MessageBody": f.body(f.sent, minute)}
		switch {
		case f.group != nil:
			e["MessageGroupId"] = f.group(f.sent, minute)
		case isFIFO(f.queue):
			e["MessageGroupId"] = fmt.Sprint("sku-", f.sent)
		case f.fails != nil:
			e["MessageAttributes"] = Args{"request": Args{"DataType": "String", "StringValue": fmt.Sprintf("req_%06x", f.sent*7919)}}
		}
		entries = append(entries, e)
	}

	return s.As(f.sender).Batch(ctx, "SendMessageBatch", f.queue, entries)
}

// consume receives up to limit messages and deletes the messages that are processed successfully.
func (f *flow) consume(ctx context.Context, s *Shop, limit int) error {
	receiver := s.As(f.receiver)
	done := f.inFlight
	batch := 10
	f.inFlight = nil
	if f.group != nil {
		batch = 1 // otherwise the messages behind a failing message would fail with it
	}

	for {
		if err := receiver.Delete(ctx, f.queue, done); err != nil {
			return err
		}
		if limit == 0 || f.receiver == "" {
			return nil
		}

		got, err := receiver.Receive(ctx, f.queue, min(batch, limit), f.timeout())
		if err != nil {
			return err
		}

		limit -= len(got)
		if len(got) < batch {
			limit = 0
		}

		if done, err = f.handle(ctx, s, got); err != nil {
			return err
		}
	}
}

// handle simulates processing received messages, and returns the messages to delete now.
func (f *flow) handle(ctx context.Context, s *Shop, got []Message) (done []Message, err error) {
	for _, m := range got {
		failed := false
		backoff := 0
		if f.fails != nil && !s.fixed.Load() {
			failed, backoff = f.fails(m)
		}
		if failed && backoff <= 0 {
			continue // the message reappears after its visibility timeout
		}

		switch {
		case failed:
			in := Args{"ReceiptHandle": m.ReceiptHandle, "VisibilityTimeout": backoff}
			if _, err := s.As(f.receiver).Call(ctx, "ChangeMessageVisibility", f.queue, in); err != nil {
				return nil, err
			}
		case f.fails == nil && len(f.inFlight) < int(f.rate/12):
			f.inFlight = append(f.inFlight, m)
		default:
			done = append(done, m)
		}
	}
	return done, nil
}
