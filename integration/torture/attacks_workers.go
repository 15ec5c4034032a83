//go:build linux

package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

// The chart's memory limit in bytes, and the settings that the server derives from it.
const (
	chartMemory      = 512 << 20
	chartConnections = 3925
)

// workersAttack returns an attack by correct workers on a server with the chart's memory.
func workersAttack(workers, connections int) attack {
	return attack{
		name:   fmt.Sprintf("%d workers, limit %d", workers, connections),
		args:   []string{"--max-request-memory=220MiB", fmt.Sprint("--max-connections=", connections)},
		env:    []string{"GOMEMLIMIT=368MiB"},
		memory: chartMemory,
		log:    walBound,
		run:    func(ctx context.Context, o *overload) error { return manyWorkers(ctx, o, workers) },
	}
}

// workerQueues is the number of queues that each pod polls.
const workerQueues = 20

// fleet counts what the workers of manyWorkers have done.
type fleet struct {
	failedSends   atomic.Int64
	polls         atomic.Int64
	failedPolls   atomic.Int64
	runs          atomic.Int64
	deleted       atomic.Int64
	failedDeletes atomic.Int64

	mu          sync.Mutex
	deletesTook latencies
}

// manyWorkers runs pods that each poll all queues with one client of the AWS SDK, and sends them jobs
// for the length of one long poll. Every job must run once.
func manyWorkers(ctx context.Context, o *overload, workers int) error {
	const (
		jobs     = 400
		duration = 20 * time.Second
		// With 1,000 workers beyond the limit, a send and a delete can each wait five seconds for a connection.
		visibility = 20 * time.Second
	)
	newClient := func() *sqs.Client {
		return sqs.New(sqs.Options{
			Region:       "us-east-1",
			BaseEndpoint: new(o.server.URL()),
			Credentials:  credentials.NewStaticCredentialsProvider("key", "secret", ""),
		})
	}

	producer := newClient()
	var queues [workerQueues]*string
	for i := range queues {
		out, err := producer.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: new(fmt.Sprint("jobs-", i)), Attributes: map[string]string{"VisibilityTimeout": fmt.Sprint(visibility.Seconds())}})
		if err != nil {
			return err
		}
		queues[i] = out.QueueUrl
	}

	var f fleet
	var group sync.WaitGroup
	defer group.Wait()
	working, stop := context.WithCancel(ctx)
	defer stop()
	for range workers / workerQueues {
		pod := newClient()
		for _, queue := range queues {
			group.Go(func() { f.work(working, pod, queue) })
		}
	}
	if err := pause(ctx, 5*time.Second); err != nil {
		return err
	}

	begun, pollsBefore := time.Now(), f.polls.Load()
	for i := range jobs {
		// Sends overlap, because beyond the limit each new connection waits several seconds for its turn.
		group.Go(func() {
			if _, err := producer.SendMessage(ctx, &sqs.SendMessageInput{QueueUrl: queues[i%workerQueues], MessageBody: new("job")}); err != nil {
				f.failedSends.Add(1)
			}
		})
		if err := pause(ctx, time.Until(begun.Add(duration*time.Duration(i+1)/jobs))); err != nil {
			return err
		}
	}
	pollRate := float64(f.polls.Load()-pollsBefore) / time.Since(begun).Seconds()

	for end := time.Now().Add(visibility); f.deleted.Load() < jobs && time.Now().Before(end); {
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	summary := fmt.Sprintf("overload: %d workers: %d jobs ran %d times, %d sends and %d deletes failed (%v); %.0f polls a second, %d failed",
		workers, jobs, f.runs.Load(), f.failedSends.Load(), f.failedDeletes.Load(), f.deletesTook, pollRate, f.failedPolls.Load())
	o.reportf("%s", summary)
	isBusyLoop := pollRate > float64(workers)
	if f.runs.Load() != jobs || f.deleted.Load() != jobs || f.failedSends.Load() > 0 || isBusyLoop {
		o.violated("%s", summary)
	}
	return nil
}

// work polls a queue until ctx ends. Its connection is idle during a job.
func (f *fleet) work(ctx context.Context, client *sqs.Client, queue *string) {
	for ctx.Err() == nil {
		out, err := client.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: queue, WaitTimeSeconds: 20})
		f.polls.Add(1)
		if err != nil {
			f.failedPolls.Add(1)
			continue
		}

		for _, m := range out.Messages {
			f.runs.Add(1)
			if pause(ctx, 2*time.Second) != nil {
				return
			}

			begun := time.Now()
			_, err := client.DeleteMessage(ctx, &sqs.DeleteMessageInput{QueueUrl: queue, ReceiptHandle: m.ReceiptHandle})
			f.mu.Lock()
			f.deletesTook = append(f.deletesTook, time.Since(begun))
			f.mu.Unlock()
			if err != nil {
				f.failedDeletes.Add(1)
			} else {
				f.deleted.Add(1)
			}
		}
	}
}
