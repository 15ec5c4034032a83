//go:build external

package migration

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"queues/engine/base/polltest"
	"queues/engine/upstream/upstreamtest"
)

// load is the traffic of an application with long-polling consumers on one queue.
type load struct {
	t      testing.TB
	queue  sdkClient
	ledger upstreamtest.Checker
	// callsMayFail is set while the fake injects faults.
	callsMayFail bool
	// idsChange is set if messages may be returned to the upstream, which gives them new IDs.
	idsChange bool
	// ignoresViolations limits the checks to lost messages.
	ignoresViolations bool
	// waitSeconds and timeoutSeconds are the wait time and the visibility timeout of each receive.
	waitSeconds    int32
	timeoutSeconds int32
	// hasGivenUp is set once a producer's call has failed for too long.
	hasGivenUp atomic.Bool

	mu sync.Mutex
	// pending has the time of each send whose message has not been received, by body.
	pending   map[string]time.Time
	latencies []time.Duration
	failures  []error
}

func (o *origin) newLoad(t testing.TB, queue sdkClient) *load {
	return &load{
		t:              t,
		queue:          queue,
		pending:        map[string]time.Time{},
		waitSeconds:    20,
		timeoutSeconds: 30,
		ledger:         upstreamtest.Checker{Ordered: strings.HasSuffix(queue.url, ".fifo"), MayRepeat: o.mayRepeat},
	}
}

func (l *load) fail(err error) {
	l.mu.Lock()
	l.failures = append(l.failures, err)
	l.mu.Unlock()
	jitter(100 * time.Millisecond)
}

// runWorkers runs work on count goroutines, until stop is called or the test ends.
func (l *load) runWorkers(count int, work func(ctx context.Context, worker int)) (stop func()) {
	ctx, cancel := context.WithCancel(l.t.Context())
	var workers sync.WaitGroup
	for i := range count {
		workers.Go(func() { work(ctx, i) })
	}
	l.t.Cleanup(workers.Wait)
	return func() {
		cancel()
		workers.Wait()
	}
}

// fifoIDs returns the group and deduplication IDs of a message, which are nil for a standard queue.
func (l *load) fifoIDs(m upstreamtest.Message) (group, dedup *string) {
	if !l.ledger.Ordered {
		return nil, nil
	}
	return &m.Group, new(fmt.Sprint(m.Group, "-", m.N))
}

// send repeats a send until it is acknowledged.
func (l *load) send(m upstreamtest.Message) {
	group, dedup := l.fifoIDs(m)
	l.mu.Lock()
	l.pending[m.Body()] = time.Now()
	l.mu.Unlock()
	l.repeat(func() error {
		id, err := l.queue.send(l.t.Context(), m.Body(), group, dedup)
		if err != nil {
			return err
		}
		if l.idsChange {
			id = upstreamtest.AnyID
		}
		l.ledger.Sent(m, id)
		return nil
	})
}

// repeat makes a producer's call until it succeeds. If the call keeps failing, repeat fails the test and repeats no
// later call. Otherwise the producer could not stop, and the test would time out without showing the server's log.
func (l *load) repeat(call func() error) {
	for began := time.Now(); l.t.Context().Err() == nil; {
		err := call()
		if err == nil {
			return
		}
		l.fail(err)

		if l.hasGivenUp.Load() {
			return
		}
		if time.Since(began) > waitTimeout {
			l.hasGivenUp.Store(true)
			l.t.Errorf("a producer has given up after %v, so its unsent messages may be reported as overtaken: %v", waitTimeout, err)
			return
		}
	}
}

// produce sends about perSecond messages per second, from one producer for each group.
func (l *load) produce(perSecond, groups int) (stop func()) {
	interval := time.Duration(groups) * time.Second / time.Duration(perSecond)
	return l.runWorkers(groups, func(ctx context.Context, group int) {
		jitter(interval)
		ticks := time.Tick(interval)
		for n := 1; ctx.Err() == nil; n++ {
			l.send(upstreamtest.Message{Group: fmt.Sprint("g", group), N: n})
			<-ticks
		}
	})
}

// consume starts consumers. Stopping them disconnects their long polls.
func (l *load) consume(consumers int) (stop func()) {
	return l.runWorkers(consumers, func(ctx context.Context, _ int) {
		for ctx.Err() == nil {
			if err := l.processBatch(ctx); err != nil && ctx.Err() == nil {
				l.fail(err)
			}
		}
	})
}

func (l *load) processBatch(ctx context.Context) error {
	until := time.Now().Add(time.Duration(l.timeoutSeconds) * time.Second)
	in := &sqs.ReceiveMessageInput{
		QueueUrl:            &l.queue.url,
		MaxNumberOfMessages: 10,
		WaitTimeSeconds:     l.waitSeconds,
		VisibilityTimeout:   l.timeoutSeconds,
	}
	out, err := l.queue.sdk.ReceiveMessage(ctx, in)
	if err == nil {
		err = l.rejectPoison(out)
	}
	if err != nil || len(out.Messages) == 0 {
		return err
	}

	var batch []upstreamtest.Delivery
	for _, m := range out.Messages {
		batch = append(batch, upstreamtest.Delivery{Body: *m.Body, ID: *m.MessageId})
		l.recordLatency(*m.Body)
	}
	l.ledger.Received(batch, until)

	l.ledger.Deleting(batch)
	deleted, err := deleteBatch(l.t.Context(), l.queue, out.Messages)
	for err != nil && ctx.Err() == nil && time.Now().Before(until) { // giving up would use up a receive
		l.fail(err)
		deleted, err = deleteBatch(l.t.Context(), l.queue, out.Messages)
	}
	if err != nil {
		return err
	}
	if len(deleted.Failed) > 0 {
		return fmt.Errorf("a delete failed with %s", *deleted.Failed[0].Code)
	}

	for _, d := range batch {
		l.ledger.Deleted(d, until)
	}
	return nil
}

func (l *load) recordLatency(body string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if sent, isFirst := l.pending[body]; isFirst {
		l.latencies = append(l.latencies, time.Since(sent))
		delete(l.pending, body)
	}
}

// latency returns a percentile of the time from the start of a send to the first receive of its message.
func (l *load) latency(percentile int) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.latencies) == 0 {
		return 0
	}
	slices.Sort(l.latencies)
	return l.latencies[(len(l.latencies)-1)*percentile/100].Round(time.Millisecond)
}

// verify waits for the remaining messages. It fails the test for any loss, repeat, reordering or failed call.
func (l *load) verify() {
	l.t.Helper()
	polltest.Poll(time.Minute, func() bool { return l.ledger.Summary().Missing == 0 })
	got := l.ledger.Summary()
	l.t.Logf("%s: %d messages; latency: median %v, p99 %v, maximum %v", path.Base(l.queue.url), got.Sent, l.latency(50), l.latency(99), l.latency(100))
	if got.Sent == 0 || got.Missing > 0 || len(got.Violations) > 0 && !l.ignoresViolations {
		l.t.Errorf("%d of %d messages are missing, with violations %q; want some sent, none missing and no violations", got.Missing, got.Sent, got.Violations)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.failures) > 0 && !l.callsMayFail {
		l.t.Errorf("%d calls failed, the first with: %v", len(l.failures), l.failures[0])
	}
}

func deleteBatch(ctx context.Context, queue sdkClient, messages []types.Message) (*sqs.DeleteMessageBatchOutput, error) {
	in := &sqs.DeleteMessageBatchInput{QueueUrl: &queue.url}
	for i, m := range messages {
		in.Entries = append(in.Entries, types.DeleteMessageBatchRequestEntry{Id: new(strconv.Itoa(i)), ReceiptHandle: m.ReceiptHandle})
	}
	return queue.sdk.DeleteMessageBatch(ctx, in)
}

func attributesOf(t testing.TB, sdk *sqs.Client, url string) map[string]string {
	t.Helper()
	out, err := sdk.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{QueueUrl: &url, AttributeNames: []types.QueueAttributeName{"All"}})
	check(t, err)
	return out.Attributes
}

// countMessages adds up the visible, in-flight and delayed messages of a queue.
func countMessages(t testing.TB, sdk *sqs.Client, url string) (total int) {
	t.Helper()
	for name, value := range attributesOf(t, sdk, url) {
		if strings.HasPrefix(name, "ApproximateNumberOfMessages") {
			count, err := strconv.Atoi(value)
			check(t, err)
			total += count
		}
	}
	return total
}
