//go:build linux

package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

const (
	// probeAttempts is the probe client's maximum number of attempts, like a
	// generous SDK setting. initialBackoff is the first backoff, which doubles up to
	// a second.
	probeAttempts  = 12
	initialBackoff = 50 * time.Millisecond
	// probeInterval is its rest between rounds.
	probeInterval = 20 * time.Millisecond
)

// probeClient is a well-behaved client that repeatedly sends, receives and deletes a message during an attack.
type probeClient struct {
	client *wire.Client
	queue  string
	stop   context.CancelFunc
	group  sync.WaitGroup

	calls int
	again int
	took  latencies
	err   error
}

// newProbeClient creates the client's queue and runs one round, so that the client is connected before the
// attack.
func newProbeClient(ctx context.Context, url string) (*probeClient, error) {
	h := &probeClient{client: wire.New(), queue: "honest"}
	h.client.Use(url)
	if _, err := h.call(ctx, "CreateQueue", wire.Args{"QueueName": h.queue}); err != nil {
		return nil, err
	}
	return h, h.round(ctx, 0)
}

// work starts running rounds in the background until end is called.
func (c *probeClient) work(ctx context.Context) {
	ctx, c.stop = context.WithCancel(ctx)
	c.calls = 0
	c.again = 0
	c.took = nil
	c.group.Go(func() {
		for i := 1; c.err == nil && pause(ctx, probeInterval) == nil; i++ {
			c.err = c.round(context.WithoutCancel(ctx), i)
		}
	})
}

// end stops the client and returns its first error.
func (c *probeClient) end() error {
	c.stop()
	c.group.Wait()
	c.client.Use("")
	return c.err
}

// round sends, receives and deletes one message.
func (c *probeClient) round(ctx context.Context, i int) error {
	url := wire.QueueURL(c.queue)
	body := fmt.Sprintf("message %d", i)
	if _, err := c.call(ctx, "SendMessage", wire.Args{"QueueUrl": url, "MessageBody": body}); err != nil {
		return err
	}

	a, err := c.call(ctx, "ReceiveMessage", wire.Args{"QueueUrl": url, "WaitTimeSeconds": 5})
	if err != nil {
		return err
	}
	if len(a.Messages) != 1 || a.Messages[0].Body != body {
		return fmt.Errorf("it received %+v, not its message %d", a.Messages, i)
	}

	_, err = c.call(ctx, "DeleteMessage", wire.Args{"QueueUrl": url, "ReceiptHandle": a.Messages[0].ReceiptHandle})
	return err
}

// call makes a call and retries it when asked to. A closed connection is a failure.
func (c *probeClient) call(ctx context.Context, action string, in wire.Args) (wire.Response, error) {
	begun := time.Now()
	rest := initialBackoff
	for try := 1; ; try++ {
		a := c.client.Call(ctx, action, in)
		if a.Outcome == history.Done {
			c.calls++
			c.took = append(c.took, time.Since(begun))
			return a, nil
		}
		if !retryable(&a) || try == probeAttempts {
			return a, fmt.Errorf("its %s failed after %d tries: status %d %s %s", action, try, a.Status, a.Code, a.Message)
		}

		c.again++
		if err := pause(ctx, rest); err != nil {
			return a, err
		}
		rest = min(2*rest, time.Second)
	}
}

// retryable reports whether a response says that nothing happened and that the
// call may be retried, with a code that every SDK knows.
func retryable(a *wire.Response) bool {
	return a.Outcome == history.Refused &&
		(a.Status == 503 || throttled(a))
}

// throttled reports whether the server rejected the call as overloaded.
func throttled(a *wire.Response) bool { return a.Status == 403 && a.Code == "RequestThrottled" }

// String summarizes the client's results.
func (c *probeClient) String() string {
	return fmt.Sprintf("a well-behaved client made %d calls meanwhile (%d retried), %v", c.calls, c.again, c.took)
}
