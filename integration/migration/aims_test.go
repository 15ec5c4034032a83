//go:build migration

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

	"queues/engine/upstream"
)

// These tests measure, and fail for no figure. They are not parallel, so each has the machine.

func TestMeasurePassedCall(t *testing.T) {
	c := newCluster(t, startOurs(t, faults{}), false)
	standard, standardURL := c.declare(false)
	fifo, fifoURL := c.declare(true)
	c.start()
	clients := []client{
		sdkClient{c.origin.distant, standardURL},
		c.client(0, standard),
		sdkClient{c.origin.distant, fifoURL},
		c.client(0, fifo),
	}
	const rounds = 201
	times := make([][]time.Duration, len(clients))
	for round := range rounds {
		for i, sender := range clients {
			id := new(fmt.Sprint(i, "-", round))
			if i < 2 {
				id = nil
			}
			began := time.Now()
			_, err := sender.send(t.Context(), "a", id, id)
			check(t, err)
			times[i] = append(times[i], time.Since(began))
		}
	}
	median := func(i int) time.Duration {
		return slices.Sorted(slices.Values(times[i]))[rounds/2].Round(10 * time.Microsecond)
	}
	t.Logf("the median send to a standard queue: %v directly, %v in proxy. FIFO: %v, %v", median(0), median(1), median(2), median(3))
}

func TestMeasurePauses(t *testing.T) {
	c := newCluster(t, startOurs(t, faults{}), false)
	tours := []*tour{c.newTour(true), c.newTour(false)}
	for _, tour := range tours {
		tour.pace = 20 * time.Millisecond
	}
	c.travel(tours, everyChange, 3*time.Minute)
}

// fill sends messages of 1 KB. A standard queue has no groups.
func fill(t *testing.T, sdk *sqs.Client, url string, messages, groups int) {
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
func drain(t *testing.T, sdk *sqs.Client, url string) {
	var polls sync.WaitGroup
	for range 32 {
		polls.Go(func() {
			for {
				got, err := sdk.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &url, MaxNumberOfMessages: 10})
				if err != nil || len(got.Messages) == 0 {
					return
				}
				in := &sqs.DeleteMessageBatchInput{QueueUrl: &url}
				for _, m := range got.Messages {
					in.Entries = append(in.Entries, types.DeleteMessageBatchRequestEntry{Id: m.MessageId, ReceiptHandle: m.ReceiptHandle})
				}
				if _, err := sdk.DeleteMessageBatch(t.Context(), in); err != nil {
					t.Error(err)
				}
			}
		})
	}
	polls.Wait()
}

func TestMeasureBacklog(t *testing.T) {
	for _, backlog := range []struct{ messages, groups int }{{30_000, 0}, {30_000, 100}, {1000, 1}} {
		c := newCluster(t, startOurs(t, faults{}), false)
		name, url := c.declare(backlog.groups > 0)
		_, twin := c.origin.create(t, backlog.groups > 0)
		c.start()
		rate := func(url string, move func()) float64 {
			fill(t, c.origin.sdk, url, backlog.messages, backlog.groups)
			began := time.Now()
			move()
			return float64(backlog.messages) / time.Since(began).Seconds()
		}
		direct := rate(twin, func() { drain(t, c.origin.distant, twin) })
		pulled := rate(url, func() {
			check(t, c.aim(name, upstream.Pull))
			isPulled := await(time.Minute, func() bool {
				got, err := c.status(name)
				return err == nil && got.Here == int64(backlog.messages)
			})
			if !isPulled {
				t.Fatal("the backlog does not arrive")
			}
		})
		t.Logf("%d groups: %.0f messages a second are pulled, and direct consumers take %.0f", backlog.groups, pulled, direct)
	}
}
