package load

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

// The topics.
const (
	eventsTopic = "events"
	ledgerTopic = "ledger.fifo"
)

// subscriber says how a queue subscribes to its topic.
type subscriber struct {
	topic string
	// envelope is false for raw delivery.
	envelope bool
}

// subscribers are the queues that get copies.
var subscribers = map[string]subscriber{
	"events-a":              {topic: eventsTopic},
	"events-b":              {topic: eventsTopic},
	"events-c":              {topic: eventsTopic},
	"ledger-raw.fifo":       {topic: ledgerTopic},
	"ledger-envelopes.fifo": {topic: ledgerTopic, envelope: true},
	"ledger-unordered":      {topic: ledgerTopic, envelope: true},
}

// createTopics makes the topics and subscribes their queues.
func createTopics(ctx context.Context, c *wire.Client) error {
	for queue, s := range subscribers {
		attributes := []wire.Args{{"key": "MaximumMessageSize", "value": largeSize}}
		if s.topic == ledgerTopic {
			attributes = append(attributes, wire.Args{"key": "FifoTopic", "value": true})
		}

		for _, a := range []wire.Response{
			c.Call(ctx, "CreateTopic", wire.ForSNS(wire.Args{"Name": s.topic, "Attributes.entry": attributes})),
			c.Call(ctx, "Subscribe", wire.ForSNS(wire.Args{
				"TopicArn":         wire.TopicARN(s.topic),
				"Protocol":         "sqs",
				"Endpoint":         wire.QueueARN(queue),
				"Attributes.entry": []wire.Args{{"key": "RawMessageDelivery", "value": !s.envelope}},
			})),
		} {
			if a.Outcome != history.Done {
				return fmt.Errorf("cannot subscribe %s to %s: status %d %s %s", queue, s.topic, a.Status, a.Code, a.Message)
			}
		}
	}
	return nil
}

func topicClients() []func(*worker) {
	// They hide nothing for long, so that no kill blocks a group for good.
	brisk := consumerProfile{hidden: []time.Duration{2 * time.Second, 3 * time.Second}, release: 5}
	all := []func(*worker){publisher(eventsTopic), publisher(eventsTopic), publisher(ledgerTopic), publisher(ledgerTopic)}
	for _, queue := range subscribed() {
		all = append(all, consumer(queue, brisk))
	}
	return all
}

// subscribed returns the queues of all topics, in order.
func subscribed() []string { return slices.Sorted(maps.Keys(subscribers)) }

// maxSubscriberBacklog is how many messages a subscribed queue has before its publishers slow down.
const maxSubscriberBacklog = 500

// publisher returns a client that publishes to a topic. On the FIFO topic it retries failed publishes and
// repeats some successful publishes.
func publisher(topic string) func(*worker) {
	const groups = 4
	queues := slices.DeleteFunc(subscribed(), func(queue string) bool { return subscribers[queue].topic != topic })

	return func(w *worker) {
		isFull := func(queue string) bool { return w.live[queue].Load() > maxSubscriberBacklog }
		for w.sleep(3 * w.Interval) {
			if slices.ContainsFunc(queues, isFull) && !w.chance(50) {
				continue
			}

			messages := make([]outgoing, max(1, w.random.IntN(5)))
			for i := range messages {
				messages[i] = w.next(topic, "")
				if topic == ledgerTopic {
					messages[i].group = fmt.Sprintf("g%d-%d", w.name, w.random.IntN(groups))
				}
			}

			done := w.publish(topic, messages)
			for topic == ledgerTopic && (!done || w.chance(10)) && w.sleep(3*w.Interval) {
				done = w.publish(topic, messages)
			}

			if done {
				for _, queue := range queues {
					w.live[queue].Add(int64(len(messages)))
				}
			}
		}
	}
}

// publish publishes messages, one alone or several in a batch, and reports whether the call
// succeeded.
func (w *worker) publish(topic string, messages []outgoing) bool {
	entries := make([]wire.Args, len(messages))
	for i, m := range messages {
		entries[i] = wire.Args{"Id": i, "Message": Body(m.key)}
		if w.encrypted != nil {
			entries[i]["MessageAttributes.entry"] = map[string]wire.Args{AttributeName: {"DataType": "String", "StringValue": Attribute(m.key)}}
		}
		if m.group != "" {
			entries[i]["MessageGroupId"] = m.group
			entries[i]["MessageDeduplicationId"] = m.key
		}
	}

	action := "PublishBatch"
	in := wire.Args{"PublishBatchRequestEntries.member": entries}
	if len(messages) == 1 {
		action = "Publish"
		in = entries[0]
		delete(in, "Id")
	}
	in["TopicArn"] = wire.TopicARN(topic)

	a, start, end, ok := w.call(action, wire.ForSNS(in))
	if !ok {
		return false
	}

	// The checker accepts rejections, so a persistent client error would silently make its checks vacuous.
	ownMistake := a.Status >= http.StatusBadRequest && a.Status < http.StatusInternalServerError && !strings.HasPrefix(a.Code, "Throttl")
	if ownMistake || len(a.Failed) > 0 {
		w.fail(action, end, &a)
	}

	if len(messages) == 1 {
		a.Successful = []wire.Entry{{Id: "0", SequenceNumber: a.SequenceNumber}}
	}
	published := make([]history.Event, len(messages))
	for i, m := range messages {
		e := history.Event{Op: history.Publish, Queue: topic, Key: m.key, Group: m.group, Start: start, End: end}
		e.Outcome, e.Error = outcomeOf(&a, strconv.Itoa(i))
		if e.Outcome == history.Done {
			e.Sequence = find(a.Successful, strconv.Itoa(i)).SequenceNumber
		}
		published[i] = e
	}

	w.History.Add(published...)
	return a.Outcome == history.Done
}

// Identify parses a body from the given queue. It returns the message's key, whether the body is corrupt,
// and the sequence number of its SNS envelope.
func Identify(queue, body string) (m history.Stored) {
	s, isCopy := subscribers[queue]
	if s.envelope {
		var envelope struct {
			Message        string
			SequenceNumber string
		}
		if json.Unmarshal([]byte(body), &envelope) != nil || envelope.SequenceNumber == "" {
			return history.Stored{Key: strings.Clone(body[:min(len(body), 100)]), Altered: true}
		}
		body = envelope.Message
		m.Sequence = envelope.SequenceNumber
	}

	m.Key, m.Altered = Key(body)
	if isCopy {
		m.Key = history.CopyKey(m.Key, queue)
	}
	return m
}
