//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

const (
	// archiveClients is the number of senders of each queue, and of its consumers.
	archiveClients = 4
	// clientPause is how long a client waits after a send, and after a failed receive.
	clientPause = 40 * time.Millisecond
)

// archivedQueue is a queue that has an archive, with its clients and what they saw. A message's key begins with its
// group, and is sent only once.
type archivedQueue struct {
	client  *wire.Client
	name    string
	archive string
	isFIFO  bool
	// deletes counts the messages in the deletes that succeeded.
	deletes atomic.Int64
	// original is what the consumers saw before any replay, and archived is what the archive held then.
	original consumption
	archived []archivedMessage

	mu sync.Mutex
	// sent has the keys of the sends that succeeded.
	sent []string
	// consumed is what the consumers have seen since the last call of [archivedQueue.drain].
	consumed consumption
	// altered has the keys of the messages that arrived with another body.
	altered []string
}

// consumption is what consumers saw while they emptied a queue.
type consumption struct {
	// order has the keys in the order of their first delivery. A consumer deletes its whole batch in one call, so a FIFO
	// group is also deleted in this order.
	order []string
	byKey map[string]*consumedMessage
}

type consumedMessage struct {
	// ids has the distinct message IDs that the key came with.
	ids []string
	// The delete took effect between from and to, which span all attempts.
	from time.Time
	to   time.Time
}

func groupOfKey(key string) string {
	group, _, _ := strings.Cut(key, "-")
	return group
}

func createArchivedQueue(ctx context.Context, client *wire.Client, suffix string) (*archivedQueue, error) {
	q := &archivedQueue{
		client:   client,
		name:     "orders" + suffix,
		archive:  "orders-archive" + suffix,
		isFIFO:   suffix != "",
		consumed: consumption{byKey: map[string]*consumedMessage{}},
	}
	attributes := map[string]string{"VisibilityTimeout": "3"}
	if q.isFIFO {
		attributes["FifoQueue"] = "true"
	}

	for _, in := range []wire.Args{
		{"QueueName": q.archive, "Attributes": attributes, "tags": map[string]string{engine.TagArchiveSize: "128MiB"}},
		{"QueueName": q.name, "Attributes": attributes, "tags": map[string]string{engine.TagArchive: q.archive}},
	} {
		if res := client.Call(ctx, "CreateQueue", in); res.Outcome != history.Done {
			return nil, fmt.Errorf("CreateQueue %s: status %d %s", in["QueueName"], res.Status, res.Message)
		}
	}
	return q, nil
}

// send sends batches until stop is closed. It lets a call finish, so that no message arrives later.
func (q *archivedQueue) send(ctx context.Context, stop <-chan struct{}, sender int) {
	for n := 0; ; n++ {
		var entries []wire.Args
		var keys []string
		for i := range 1 + n%4 {
			key := fmt.Sprintf("g%d.%d-%d.%d", sender, n%3, n, i)
			entry := wire.Args{
				"Id":          strconv.Itoa(i),
				"MessageBody": load.Body(key),
				"MessageAttributes": map[string]wire.Args{
					load.AttributeName: {"DataType": "String", "StringValue": load.Attribute(key)},
				},
			}
			if q.isFIFO {
				entry["MessageGroupId"] = groupOfKey(key)
				entry["MessageDeduplicationId"] = key
			}
			entries = append(entries, entry)
			keys = append(keys, key)
		}

		res := q.client.Call(ctx, "SendMessageBatch", wire.Args{"QueueUrl": wire.QueueURL(q.name), "Entries": entries})
		if len(res.Successful) == len(keys) {
			q.mu.Lock()
			q.sent = append(q.sent, keys...)
			q.mu.Unlock()
		}

		select {
		case <-stop:
			return
		case <-time.After(clientPause):
		}
	}
}

// consume receives and deletes messages until ctx ends. Every second consumer uses no batches.
func (q *archivedQueue) consume(ctx context.Context, consumer int) {
	url := wire.QueueURL(q.name)
	for ctx.Err() == nil {
		got := q.client.Call(ctx, "ReceiveMessage", wire.Args{"QueueUrl": url, "MaxNumberOfMessages": 1 + 9*(consumer%2), "WaitTimeSeconds": 1})
		if len(got.Messages) == 0 {
			time.Sleep(clientPause)
			continue
		}

		messages := q.recordDeliveries(got.Messages)
		var entries []wire.Args
		for i, m := range got.Messages {
			entries = append(entries, wire.Args{"Id": strconv.Itoa(i), "ReceiptHandle": m.ReceiptHandle})
		}
		res := q.client.Call(ctx, "DeleteMessageBatch", wire.Args{"QueueUrl": url, "Entries": entries})
		q.deletes.Add(int64(len(res.Successful)))

		q.mu.Lock()
		for _, m := range messages {
			m.to = time.Now()
		}
		q.mu.Unlock()
	}
}

func (q *archivedQueue) recordDeliveries(delivered []wire.Message) (messages []*consumedMessage) {
	q.mu.Lock()
	defer q.mu.Unlock()

	for _, d := range delivered {
		key, isAltered := load.Key(d.Body)
		if isAltered {
			q.altered = append(q.altered, key)
		}

		m := q.consumed.byKey[key]
		if m == nil {
			m = &consumedMessage{from: time.Now()}
			q.consumed.byKey[key] = m
			q.consumed.order = append(q.consumed.order, key)
		}
		if !slices.Contains(m.ids, d.MessageId) {
			m.ids = append(m.ids, d.MessageId)
		}
		messages = append(messages, m)
	}
	return messages
}

// drain waits until the consumers have emptied the queue, and returns what they have seen since the last call.
func (q *archivedQueue) drain(ctx context.Context) (consumption, error) {
	counts := []string{"ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"}
	var res wire.Response
	if !eventually(ctx, func() bool {
		res = q.client.Call(ctx, "GetQueueAttributes", wire.Args{"QueueUrl": wire.QueueURL(q.name), "AttributeNames": counts})
		return res.Attributes[counts[0]] == "0" && res.Attributes[counts[1]] == "0"
	}) {
		return consumption{}, fmt.Errorf("the consumers did not empty the queue: %v %s", res.Attributes, res.Message)
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	consumed := q.consumed
	q.consumed = consumption{byKey: map[string]*consumedMessage{}}
	return consumed, nil
}
