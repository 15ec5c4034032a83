package load

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

// abandon is a pseudo-action for an upload that the client aborts.
const abandon = "Abandon"

// performHuge makes a call. It streams most huge bodies, and fetches those that a
// receive only points to.
func (l *Load) performHuge(ctx context.Context, action string, in wire.Args) wire.Response {
	id := l.encrypted.ids[fmt.Sprint(in["QueueUrl"])]
	body, _ := in["MessageBody"].(string)
	if id != "" && body != "" && (action == abandon || strings.Contains(body, binary) || rand.IntN(4) == 0) {
		return l.stream(ctx, id, action == abandon, body, in)
	}

	a := l.Client.Call(ctx, action, in)
	if id == "" {
		return a
	}
	if body != "" && a.Outcome == history.Done {
		l.encrypted.overSQS.Add(1)
	}

	// The server reads chunks after it has committed the receive. If its store stops in between, it cannot undo the receive.
	// The status does not tell that case from a rejected receive, so every such receive may have counted.
	if action == "ReceiveMessage" && a.Status == http.StatusServiceUnavailable {
		a.Outcome = history.Unknown
	}

	for i, m := range a.Messages {
		if !strings.HasPrefix(m.Body, `{"queuesLargeBody":`) {
			l.encrypted.whole.Add(1)
			continue
		}

		var fetch wire.Response
		if a.Messages[i].Body, fetch = l.Client.Fetch(ctx, m.ReceiptHandle); fetch.Outcome != history.Done {
			// Only the body tells which message it was, so the receive is as good as lost.
			fetch.Outcome = history.Unknown
			return fetch
		}
		l.encrypted.fetched.Add(1)
	}
	return a
}

// stream sends a body as plain bytes, with a pause after its first chunk.
func (l *Load) stream(ctx context.Context, id string, hangUp bool, body string, in wire.Args) wire.Response {
	var begun atomic.Bool
	pause := readerFunc(func() error {
		begun.Store(true)
		if watch := l.watch.Load(); watch != nil {
			(*watch)(Uploading)
		}
		time.Sleep(rand.N(3 * l.Interval))
		if hangUp {
			return errors.New("the client hangs up")
		}
		return io.EOF
	})

	cut := max(len(body)-1-rand.IntN(largeSize/2), min(len(body)-1, largeSize+1))
	key, _, _ := strings.Cut(body, "|")
	s := wire.Stream{
		Body:       io.MultiReader(strings.NewReader(body[:cut]), pause, strings.NewReader(body[cut:])),
		Length:     []int64{-1, int64(len(body))}[rand.IntN(2)],
		Dedup:      key,
		Attributes: map[string]string{AttributeName: Attribute(key)},
	}
	s.Group, _ = in["MessageGroupId"].(string)

	a := l.Client.SendBytes(ctx, id, s)
	switch {
	case a.Outcome == history.Done:
		l.encrypted.streamed.Add(1)
	case begun.Load() && hangUp:
		l.encrypted.abandoned.Add(1)
	case begun.Load():
		l.encrypted.cutOff.Add(1)
	}
	return a
}

// readerFunc is an io.Reader that calls the function and returns its error without any data.
type readerFunc func() error

func (f readerFunc) Read([]byte) (int, error) { return 0, f() }

// HugeSummary returns statistics about the chunked bodies of a load created by [NewEncrypted].
func (l *Load) HugeSummary() string {
	s := l.encrypted
	return fmt.Sprintf("%d sent over SQS, %d streamed, %d streams failed and %d were abandoned halfway; %d received whole, %d fetched",
		s.overSQS.Load(), s.streamed.Load(), s.cutOff.Load(), s.abandoned.Load(), s.whole.Load(), s.fetched.Load())
}

// AwaitHuge resumes a load created by [NewEncrypted], and waits until every way of sending and receiving a
// chunked body has been used once more. A slow machine might otherwise never exercise them. For other
// loads it does nothing.
func (l *Load) AwaitHuge(ctx context.Context) error {
	s := l.encrypted
	if s == nil {
		return nil
	}

	l.Resume()
	ctx, cancel := context.WithTimeout(ctx, 2*wait)
	defer cancel()

	before := make(map[*atomic.Int64]int64)
	for _, count := range []*atomic.Int64{&s.overSQS, &s.streamed, &s.abandoned, &s.whole, &s.fetched} {
		before[count] = count.Load()
	}

	for count, was := range before {
		for count.Load() == was {
			select {
			case <-time.After(10 * time.Millisecond):
			case <-ctx.Done():
				return fmt.Errorf("large bodies make no progress: %s", l.HugeSummary())
			}
		}
	}
	return nil
}
