// Package bench implements "queues admin bench", which load-tests any SQS endpoint. It makes its calls with
// the AWS SDK for Go, so that it measures what an application would get.
package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"queues/gateway/latency"
)

const (
	// setupTimeout bounds the creation and the deletion of the queue.
	setupTimeout = 10 * time.Second
	// cycleTimeout ends the run if the server stops responding or loses a message.
	cycleTimeout = time.Minute
)

var errInterrupted = errors.New("the benchmark was interrupted")

// Options configure a run. All numbers must be positive.
type Options struct {
	// Endpoint is a URL with the scheme http or https.
	Endpoint string
	// Region, KeyID, Secret and the optional Token sign the requests.
	Region string
	KeyID  string
	Secret string
	Token  string
	FIFO   bool
	// Batch is the number of messages per request, up to 10. A batch of 1 uses the non-batch actions.
	Batch int
	// Body is the size of a message, in bytes.
	Body        int
	Connections int
	// Duration is how long connections start new cycles. Each connection completes at least one.
	Duration time.Duration
}

// run holds the state of one call to [Run].
type run struct {
	Options
	client   *sqs.Client
	queueURL *string
	body     string
	recorder recorder
}

// Run creates a queue, sends, receives and deletes messages, and deletes the queue however the run ends.
// The first failed request ends the run with an error, because a rate that includes failures would mislead.
func Run(ctx context.Context, o Options) (result Result, err error) {
	r := &run{
		Options: o,
		body:    randomText(o.Body),
		client: sqs.New(sqs.Options{
			BaseEndpoint: &o.Endpoint,
			Region:       o.Region,
			Retryer:      aws.NopRetryer{},
			Credentials:  credentials.NewStaticCredentialsProvider(o.KeyID, o.Secret, o.Token),
			HTTPClient: awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
				t.MaxConnsPerHost, t.MaxIdleConnsPerHost, t.MaxIdleConns = o.Connections, o.Connections, o.Connections
			}),
		}),
	}
	r.recorder.latencies = map[string]*latency.Histogram{}

	// An interrupt cancels neither of these calls, because that would leave the queue behind.
	if err := r.createQueue(context.WithoutCancel(ctx)); err != nil {
		return Result{}, err
	}
	defer func() { err = errors.Join(err, r.deleteQueue(context.WithoutCancel(ctx))) }()

	result, err = r.measure(ctx)
	if ctx.Err() != nil {
		return Result{}, errInterrupted
	}
	return result, err
}

// randomText returns a body that a server cannot store more cheaply than a real message.
func randomText(size int) string {
	var text strings.Builder
	for text.Len() < size {
		text.WriteString(rand.Text())
	}
	return text.String()[:size]
}

func (r *run) createQueue(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()

	name := "queues-bench-" + strings.ToLower(randomText(12))
	var attributes map[string]string
	if r.FIFO {
		name += ".fifo"
		attributes = map[string]string{"FifoQueue": "true"}
	}

	created, err := r.client.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: &name, Attributes: attributes})
	if err != nil {
		return fmt.Errorf("cannot create the queue %s at %s: %w", name, r.Endpoint, err)
	}
	r.queueURL = created.QueueUrl
	return nil
}

func (r *run) deleteQueue(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	if _, err := r.client.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: r.queueURL}); err != nil {
		return fmt.Errorf("cannot delete the queue %s, so delete it yourself: %w", aws.ToString(r.queueURL), err)
	}
	return nil
}

func (r *run) measure(ctx context.Context) (Result, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	start := time.Now()
	var connections sync.WaitGroup
	for range r.Connections {
		connections.Go(func() {
			for more := true; more; more = ctx.Err() == nil && time.Since(start) < r.Duration {
				if err := r.cycle(ctx); err != nil {
					fail(err)
				}
			}
		})
	}
	connections.Wait()

	if ctx.Err() != nil {
		return Result{}, context.Cause(ctx)
	}
	return r.recorder.result(r.Options, time.Since(start)), nil
}

// cycle sends a batch, and then receives and deletes as many messages, which may be other connections' messages.
func (r *run) cycle(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, cycleTimeout)
	defer cancel()

	if err := r.send(ctx); err != nil {
		return err
	}

	for missing := r.Batch; missing > 0; {
		start := time.Now()
		received, err := r.client.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{
			QueueUrl:            r.queueURL,
			MaxNumberOfMessages: int32(missing),
			WaitTimeSeconds:     1,
		})
		if err != nil {
			return fmt.Errorf("%d sent messages were not received: %w", missing, err)
		}
		r.recorder.addRequest("ReceiveMessage", start)

		if len(received.Messages) == 0 {
			continue
		}
		if err := r.delete(ctx, received.Messages); err != nil {
			return err
		}
		r.recorder.messages.Add(int64(len(received.Messages)))
		missing -= len(received.Messages)
	}
	return nil
}

func (r *run) send(ctx context.Context) error {
	entries := make([]types.SendMessageBatchRequestEntry, r.Batch)
	for i := range entries {
		entries[i].Id, entries[i].MessageBody = new(strconv.Itoa(i)), &r.body
		if r.FIFO {
			id := rand.Text()
			entries[i].MessageDeduplicationId = &id
			entries[i].MessageGroupId = new(id[:2]) // two base32 digits make 1,024 groups
		}
	}

	if r.Batch == 1 {
		defer r.recorder.addRequest("SendMessage", time.Now())
		_, err := r.client.SendMessage(ctx, &sqs.SendMessageInput{
			QueueUrl:               r.queueURL,
			MessageBody:            &r.body,
			MessageGroupId:         entries[0].MessageGroupId,
			MessageDeduplicationId: entries[0].MessageDeduplicationId,
		})
		return err
	}

	defer r.recorder.addRequest("SendMessageBatch", time.Now())
	sent, err := r.client.SendMessageBatch(ctx, &sqs.SendMessageBatchInput{QueueUrl: r.queueURL, Entries: entries})
	if err != nil {
		return err
	}
	return batchError("SendMessageBatch", sent.Failed)
}

func (r *run) delete(ctx context.Context, messages []types.Message) error {
	if r.Batch == 1 {
		defer r.recorder.addRequest("DeleteMessage", time.Now())
		_, err := r.client.DeleteMessage(ctx, &sqs.DeleteMessageInput{QueueUrl: r.queueURL, ReceiptHandle: messages[0].ReceiptHandle})
		return err
	}

	entries := make([]types.DeleteMessageBatchRequestEntry, len(messages))
	for i, m := range messages {
		entries[i].Id, entries[i].ReceiptHandle = new(strconv.Itoa(i)), m.ReceiptHandle
	}

	defer r.recorder.addRequest("DeleteMessageBatch", time.Now())
	deleted, err := r.client.DeleteMessageBatch(ctx, &sqs.DeleteMessageBatchInput{QueueUrl: r.queueURL, Entries: entries})
	if err != nil {
		return err
	}
	return batchError("DeleteMessageBatch", deleted.Failed)
}

func batchError(action string, failed []types.BatchResultErrorEntry) error {
	if len(failed) == 0 {
		return nil
	}
	return fmt.Errorf("%d entries of a %s failed, the first with %s: %s",
		len(failed), action, aws.ToString(failed[0].Code), aws.ToString(failed[0].Message))
}
