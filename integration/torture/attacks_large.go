//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

// maxBackoff is a client's longest backoff between retries, with jitter as in
// SDKs.
const maxBackoff = 8 * time.Second

// sendLarge sends n messages of 1 MiB from several clients, retrying when asked to.
// It returns the numbers of sends and retries.
func (o *overload) sendLarge(ctx context.Context, queue string, clients, n int) (sent, again int, err error) {
	var group sync.WaitGroup
	var next, done, repeated atomic.Int64
	var failure atomic.Pointer[string]
	send := wire.Prepare("SendMessage", wire.Args{"QueueUrl": wire.QueueURL(queue), "MessageBody": load.Incompressible()})

	for range clients {
		group.Go(func() {
			for next.Add(1) <= int64(n) && failure.Load() == nil {
				for rest := initialBackoff; ; rest = min(2*rest, maxBackoff) {
					a := o.client.CallPrepared(ctx, send)
					if a.Outcome == history.Done {
						done.Add(1)
						break
					}

					if !retryable(&a) || pause(ctx, rand.N(rest)) != nil {
						text := fmt.Sprintf("status %d %s %s", a.Status, a.Code, a.Message)
						failure.Store(&text)
						return
					}
					repeated.Add(1)
				}
			}
		})
	}

	group.Wait()
	if text := failure.Load(); text != nil {
		err = errors.New(*text)
	}
	return int(done.Load()), int(repeated.Load()), err
}

// largestMessages sends 1 MiB messages from more clients than the memory budget admits at once, and checks that
// all can be received.
func largestMessages(ctx context.Context, o *overload) error {
	messages := 2000
	senders := 300
	if o.Short {
		messages = 300
		senders = 150
	}

	if err := o.create(ctx, "large"); err != nil {
		return err
	}

	begun := time.Now()
	sent, again, err := o.sendLarge(ctx, "large", senders, messages)
	if err != nil {
		o.violated("overload: a send of 1 MiB: %v", err)
		return nil
	}
	spent := time.Since(begun)
	o.reportf("overload: the largest messages: %d of 1 MiB sent by %d clients in %v (%.0f MB/s), with %d retries",
		sent, senders, spent.Round(100*time.Millisecond), float64(sent)*1.048576/spent.Seconds(), again)

	begun = time.Now()
	got, err := o.drainLarge(ctx, "large", messages) // the count is reported even after an error
	o.reportf("overload: the largest messages: %d received and deleted in %v", got, time.Since(begun).Round(100*time.Millisecond))
	o.expect(messages, got, "messages of 1 MiB came back")
	return err
}

// maxEmptyReceives is the number of consecutive empty receives after which a client fails. A few are normal,
// because other clients may hold the remaining messages.
const maxEmptyReceives = 10

// drainLarge receives and deletes until it has n messages or receives stay empty. It returns the number
// deleted.
func (o *overload) drainLarge(ctx context.Context, queue string, n int) (int, error) {
	var group sync.WaitGroup
	var got atomic.Int64
	var failure atomic.Pointer[string]
	url := wire.QueueURL(queue)

	for range 8 {
		group.Go(func() {
			empty := 0
			for got.Load() < int64(n) && failure.Load() == nil && ctx.Err() == nil {
				a := o.client.Call(ctx, "ReceiveMessage", wire.Args{"QueueUrl": url, "MaxNumberOfMessages": 10, "VisibilityTimeout": 600, "WaitTimeSeconds": 2})
				if retryable(&a) {
					_ = pause(ctx, initialBackoff)
					continue
				}

				empty++
				if len(a.Messages) > 0 {
					empty = 0
				}
				if a.Outcome != history.Done || empty == maxEmptyReceives && got.Load() < int64(n) {
					text := fmt.Sprintf("a receive of 1 MiB: status %d %s %s, %d messages", a.Status, a.Code, a.Message, len(a.Messages))
					failure.Store(&text)
					return
				}

				for _, m := range a.Messages {
					a := o.client.Call(ctx, "DeleteMessage", wire.Args{"QueueUrl": url, "ReceiptHandle": m.ReceiptHandle})
					if a.Outcome == history.Done && len(m.Body) == 1<<20 {
						got.Add(1)
					}
				}
			}
		})
	}

	group.Wait()
	if text := failure.Load(); text != nil {
		return int(got.Load()), errors.New(*text)
	}
	return int(got.Load()), ctx.Err()
}
