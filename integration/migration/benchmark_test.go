//go:build external

package migration

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"queues/engine/base/polltest"
	"queues/engine/upstream"
	"queues/integration/internal/fakeaws"
)

// Each benchmark runs the same load through the server and directly against the fake.

// BenchmarkSend measures what proxying adds to a send.
func BenchmarkSend(b *testing.B) {
	c := newCluster(b, startFake(b, fakeaws.Behavior{MinLatency: 20 * time.Millisecond, MaxLatency: 20 * time.Millisecond}), false)
	name, url := c.declare(false)
	c.start()
	for unit, sender := range map[string]sdkClient{"direct-ms": {c.origin.distant, url}, "proxy-ms": c.sdkClient(name)} {
		times := make([]time.Duration, 200*b.N)
		for i := range times {
			began := time.Now()
			_, err := sender.send(b.Context(), "a", nil, nil)
			check(b, err)
			times[i] = time.Since(began)
		}
		slices.Sort(times)
		b.ReportMetric(1000*times[len(times)/2].Seconds(), unit)
	}
}

// BenchmarkPullLatency measures the time from a send to its receive, at 200 messages per second in partial batches.
func BenchmarkPullLatency(b *testing.B) {
	for name, isFIFO := range queueTypes {
		b.Run(name, func(b *testing.B) {
			s := newScenario(b, isFIFO, 3)
			s.switchTo(upstream.Pull)
			o := s.cluster.origin
			_, directURL := o.create(b, isFIFO, nil)
			for path, l := range map[string]*load{"pull": s.load, "direct": o.newLoad(b, sdkClient{o.distant, directURL})} {
				l.consume(32)
				stop := l.produce(200, 40)
				time.Sleep(time.Duration(b.N) * 15 * time.Second)
				stop()
				l.verify()
				b.ReportMetric(float64(l.latency(50).Milliseconds()), path+"-p50-ms")
				b.ReportMetric(float64(l.latency(99).Milliseconds()), path+"-p99-ms")
			}
			s.cluster.wantNoDeadLetters()
		})
	}
}

// fill sends messages of 1 KB. A standard queue has no groups.
func fill(t testing.TB, sdk *sqs.Client, url string, messages, groups int) {
	body := strings.Repeat("x", 1000)
	for first := 0; first < messages; first += 10 {
		in := &sqs.SendMessageBatchInput{QueueUrl: &url}
		for n := first; n < first+10; n++ {
			entry := types.SendMessageBatchRequestEntry{Id: new(strconv.Itoa(n)), MessageBody: &body}
			if groups > 0 {
				entry.MessageGroupId = new(strconv.Itoa(n % groups))
				entry.MessageDeduplicationId = entry.Id
			}
			in.Entries = append(in.Entries, entry)
		}
		_, err := sdk.SendMessageBatch(t.Context(), in)
		check(t, err)
	}
}

// drain receives and deletes as the pull does, with 32 polls, and stores nothing.
func drain(t testing.TB, sdk *sqs.Client, url string) {
	var polls sync.WaitGroup
	for range 32 {
		polls.Go(func() {
			for {
				got, err := sdk.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &url, MaxNumberOfMessages: 10})
				if err != nil || len(got.Messages) == 0 {
					return
				}
				if _, err := deleteBatch(t.Context(), sdkClient{sdk, url}, got.Messages); err != nil {
					t.Error(err)
				}
			}
		})
	}
	polls.Wait()
}

// BenchmarkBacklog measures how fast a backlog leaves an upstream that is 50 ms away and returns batches of five.
func BenchmarkBacklog(b *testing.B) {
	behavior := fakeaws.Behavior{MinLatency: 50 * time.Millisecond, MaxLatency: 50 * time.Millisecond, MinBatch: 5, MaxBatch: 5}
	for _, backlog := range []struct {
		messages int
		groups   int
	}{{900, 0}, {900, 100}, {9000, 0}, {200, 1}} {
		b.Run(fmt.Sprintf("messages=%d,groups=%d", backlog.messages, backlog.groups), func(b *testing.B) {
			c := newCluster(b, startFake(b, behavior), false)
			c.useRealWaits()
			name, url := c.declare(backlog.groups > 0)
			c.start()
			_, directURL := c.origin.create(b, backlog.groups > 0, nil)
			messages := b.N * backlog.messages
			measure := func(unit, url string, move func()) {
				fill(b, c.origin.sdk, url, messages, backlog.groups)
				began := time.Now()
				move()
				b.ReportMetric(float64(messages)/time.Since(began).Seconds(), unit)
			}
			measure("direct-msgs/s", directURL, func() { drain(b, c.origin.distant, directURL) })
			measure("pull-msgs/s", url, func() {
				check(b, c.requestStage(name, upstream.Pull))
				isPulled := polltest.Poll(5*time.Minute, func() bool {
					got, err := c.status(name)
					return err == nil && got.LocalMessages == int64(messages)
				})
				wantEqual(b, "the whole backlog has arrived", isPulled, true)
			})
		})
	}
}
