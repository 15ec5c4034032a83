package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
)

// subscriberFlags name a topic and one subscriber, for "topic subscribe" and "topic unsubscribe".
// The queue has no "queue" tag, because it may be in another region or account than the topic.
type subscriberFlags struct {
	Topic     string `arg:"" topic:"" help:"Name or ARN of the topic."`
	Queue     string `arg:"" optional:"" help:"Name, URL or ARN of the subscribing queue."`
	QueueFlag string `name:"queue" placeholder:"QUEUE" help:"Subscribing queue, as an alternative to the argument."`
	URL       string `placeholder:"URL" help:"Subscribing HTTP endpoint."`
	Function  string `placeholder:"NAME" help:"Subscribing Lambda function."`
	ID        string `name:"id" placeholder:"ID" help:"ID or ARN of an existing subscription."`
}

func (f *subscriberFlags) check() error {
	given := slices.DeleteFunc([]string{f.Queue, f.QueueFlag, f.URL, f.Function, f.ID}, func(value string) bool { return value == "" })
	return require(len(given) == 1, "specify exactly one of a queue, --url, --function and --id")
}

// checkServer returns an error if the subscribing queue, or a queue in others, is given as a URL that may
// belong to a different server.
func (f *subscriberFlags) checkServer(ctx context.Context, s *session, others ...string) error {
	var urls []queueURL
	for _, text := range append([]string{f.Queue, f.QueueFlag}, others...) {
		if queue, ok := compat.ParseQueue(text, engine.Namespace{}); ok && hasHost(text) {
			urls = append(urls, queueURL{text: text, name: queue.Name})
		}
	}
	return s.checkQueueURLs(ctx, urls)
}

// queueARN returns the ARN of the subscribing queue, or "" if the subscriber is not a queue.
func (f *subscriberFlags) queueARN(t *apitypes.TopicDetail) (string, error) {
	return queueARNNear(t, cmp.Or(f.Queue, f.QueueFlag))
}

// queueARNNear converts a queue's name, URL or ARN to an ARN. The region and account default to
// the topic's. It returns "" for an empty string.
func queueARNNear(t *apitypes.TopicDetail, queue string) (string, error) {
	if queue == "" {
		return "", nil
	}
	topicName, _ := topics.ParseTopicARN(t.ARN) // the server returns a valid ARN
	name, ok := compat.ParseQueue(queue, engine.QueueName(topicName).Namespace)
	if !ok {
		return "", usage("%q is not the name, URL or ARN of a queue; use --url for an HTTP endpoint", queue)
	}
	return compat.QueueARN(name), nil
}

// find returns the subscriptions that match the flags. Several can match a URL, because the server
// does not reveal the credentials and query of an endpoint.
func (f *subscriberFlags) find(t *apitypes.TopicDetail) ([]apitypes.TopicSubscription, error) {
	queue, err := f.queueARN(t)
	if err != nil {
		return nil, err
	}

	var found []apitypes.TopicSubscription
	for _, sub := range t.Subscriptions {
		var matches bool
		switch {
		case f.ID != "":
			matches = sub.ID == f.ID || sub.ARN == f.ID
		case f.Function != "":
			matches = sub.Protocol == topic.Lambda && sub.Name == f.Function
		default:
			matches = sub.Endpoint == cmp.Or(queue, f.URL)
		}

		if matches {
			found = append(found, sub)
		}
	}
	return found, nil
}

// findOne returns the only subscription that matches the flags.
func (f *subscriberFlags) findOne(t *apitypes.TopicDetail) (*apitypes.TopicSubscription, error) {
	found, err := f.find(t)
	switch {
	case err != nil:
		return nil, err
	case len(found) == 1:
		return &found[0], nil
	case len(found) > 1:
		return nil, usage("several subscriptions of topic %s match; %s", f.Topic, offerIDs(found))
	case len(t.Subscriptions) == 0:
		return nil, fmt.Errorf("topic %s has no subscriptions", f.Topic)
	}
	return nil, usage("no subscription of topic %s matches; %s", f.Topic, offerIDs(t.Subscriptions))
}

// offerIDs lists subscriptions for the end of an error message.
func offerIDs(subscriptions []apitypes.TopicSubscription) string {
	const maxListed = 20
	lines := []string{"select a subscription by its ID:"}
	for _, sub := range subscriptions[:min(len(subscriptions), maxListed)] {
		lines = append(lines, terminal.Escape("  --id "+sub.ID+"  "+subscriptionTitle(&sub)))
	}
	if len(subscriptions) > maxListed {
		lines = append(lines, `"queues topic show TOPIC --json" lists the others`)
	}
	return strings.Join(lines, "\n")
}
