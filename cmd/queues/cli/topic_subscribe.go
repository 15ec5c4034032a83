package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/compat"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
)

func topicSubscriptionPath(topicName, id string) string {
	return topicPath(topicName) + "/subscriptions/" + url.PathEscape(id)
}

// topicSubscribeCommand is "queues topic subscribe".
type topicSubscribeCommand struct {
	subscriberFlags
	Raw               *bool   `group:"Settings" negatable:"" help:"Deliver the message as it was published, without the JSON envelope of SNS."`
	Filter            *string `group:"Settings" placeholder:"JSON" help:"Deliver only messages that match this SNS filter policy. NAME=VALUE matches one string. Use {} to remove the filter."`
	FilterScope       *string `group:"Settings" enum:"MessageAttributes,MessageBody" placeholder:"SCOPE" help:"What the filter matches: MessageAttributes or MessageBody (default: MessageAttributes)."`
	DeliveryPolicy    *string `group:"Settings" placeholder:"JSON" help:"SNS delivery policy, which sets the retries of an HTTP endpoint."`
	DeadLetterQueue   string  `group:"Settings" aliases:"dlq" xor:"dead" placeholder:"QUEUE" help:"Queue for messages that cannot be delivered to the subscriber."`
	NoDeadLetterQueue bool    `group:"Settings" xor:"dead" help:"Remove the dead-letter queue from an existing subscription."`
	Force             bool    `help:"Subscribe even if a queue does not exist yet. Messages for a missing queue are dropped."`
	Flags
}

func (*topicSubscribeCommand) Help() string {
	return "If the queue or function is already subscribed, this changes the settings that you specify and keeps the others. " +
		"To change the subscription of an HTTP endpoint, select it with --id. " +
		"On a server with access keys, the command first adds a statement to the policy of each queue that does not allow the topic yet. " +
		"As in SNS, an HTTP endpoint must confirm its subscription before it receives messages." +
		examples(
			"queues topic subscribe orders billing --raw",
			`queues topic subscribe orders europe --filter '{"shop":["eu"]}'`,
			`queues topic subscribe orders refunds --filter '{"type":["refund"]}' --filter-scope MessageBody`,
			"queues topic subscribe orders --url http://localhost:3000/events")
}

// simpleFilter matches NAME=VALUE. It excludes characters that suggest a list or an operator, or that JSON escapes.
var simpleFilter = regexp.MustCompile(`^([\w-]+)=([\w.:/@-]+)$`)

func (c *topicSubscribeCommand) AfterApply() error {
	if c.Filter != nil {
		*c.Filter = simpleFilter.ReplaceAllString(*c.Filter, `{"$1":["$2"]}`)
	}
	// A script with an unset variable must not remove a filter.
	hasValidFilter := c.Filter == nil || json.Valid([]byte(*c.Filter))
	return cmp.Or(c.check(), require(hasValidFilter, `--filter must be NAME=VALUE or an SNS filter policy in JSON, such as '{"shop":["eu"]}'`))
}

func (c *topicSubscribeCommand) Run(ctx context.Context, s *session) error {
	if err := c.checkServer(ctx, s, c.DeadLetterQueue); err != nil {
		return err
	}

	var t apitypes.TopicDetail
	if err := s.Get(ctx, topicPath(c.Topic), nil, &t); err != nil {
		return err
	}

	request, err := c.request(ctx, s, &t)
	if err != nil {
		return err
	}

	// This comes first, because messages are dropped until the policy allows them.
	if err := s.allowTopic(ctx, &t, request.Queue, valueOf(request.DeadLetterQueue)); err != nil {
		return err
	}

	existing, err := c.find(&t)
	if err != nil {
		return err
	}

	// An endpoint that looks the same may have another query, so only the server can compare URLs.
	isSubscribed := len(existing) > 0 && c.URL == ""
	if isSubscribed || c.ID != "" {
		return c.update(ctx, s, &t, request.TopicSubscriptionSettings)
	}

	if c.NoDeadLetterQueue {
		return usage("--no-dead-letter-queue applies only to an existing subscription; select it with --id")
	}

	var after verbatim[apitypes.TopicDetail]
	if err := s.Post(ctx, topicPath(c.Topic)+"/subscriptions", request, &after); err != nil {
		if len(existing) > 0 && adminclient.CodeOf(err) == "invalid_request" {
			return usage("%s\nto change existing settings, %s", terminal.Escape(err.Error()), offerIDs(existing))
		}
		return err
	}

	s.reportNewSubscription(&t, after)
	return nil
}

// request converts the flags, and checks that the queues exist.
func (c *topicSubscribeCommand) request(ctx context.Context, s *session, t *apitypes.TopicDetail) (*apitypes.NewTopicSubscription, error) {
	queue, err := c.queueARN(t)
	if err != nil {
		return nil, err
	}

	deadLetterQueue, err := queueARNNear(t, c.DeadLetterQueue)
	if err != nil {
		return nil, err
	}

	for _, arn := range []string{queue, deadLetterQueue} {
		if arn == "" || c.Force {
			continue
		}
		if err := s.checkSubscribedQueue(ctx, arn); err != nil {
			return nil, err
		}
	}

	settings := apitypes.TopicSubscriptionSettings{
		Raw:            c.Raw,
		Filter:         c.Filter,
		FilterScope:    c.FilterScope,
		DeliveryPolicy: c.DeliveryPolicy,
	}
	if deadLetterQueue != "" || c.NoDeadLetterQueue {
		settings.DeadLetterQueue = &deadLetterQueue
	}
	return &apitypes.NewTopicSubscription{
		Queue:                     queue,
		URL:                       c.URL,
		Function:                  c.Function,
		TopicSubscriptionSettings: settings,
	}, nil
}

// checkSubscribedQueue rejects a queue that does not exist, because SNS would accept a misspelled
// name and then drop every message. Subscribing needs no permission to inspect the queue.
func (s *session) checkSubscribedQueue(ctx context.Context, arn string) error {
	name, ok := compat.ParseQueueARN(arn)
	if !ok {
		return usage("%q is not the ARN of a queue", arn)
	}

	err := s.Get(ctx, queuePath(name.Name), inNamespaceOf(name), &apitypes.QueueDetail{})
	switch adminclient.CodeOf(err) {
	case "queue_not_found":
		return fmt.Errorf(`queue %s does not exist in %s; create it with "queues create %[1]s", `+
			"pass --force to subscribe anyway, or use --url for an HTTP endpoint", name.Name, name.Region)
	case "access_denied":
		return nil
	}
	return err
}

func (c *topicSubscribeCommand) update(ctx context.Context, s *session, t *apitypes.TopicDetail, settings apitypes.TopicSubscriptionSettings) error {
	sub, err := c.findOne(t)
	if err != nil {
		return err
	}
	if settings == (apitypes.TopicSubscriptionSettings{}) {
		s.done(t, "The subscription is unchanged, because %s is already subscribed to topic %s.", subscriptionTitle(sub), t.Name)
		return nil
	}

	var after verbatim[apitypes.TopicDetail]
	if err := s.Send(ctx, http.MethodPatch, topicSubscriptionPath(t.Name, sub.ID), settings, &after); err != nil {
		return err
	}
	s.done(after, "Updated the subscription of %s to topic %s.", subscriptionTitle(sub), t.Name)
	return nil
}

// reportNewSubscription prints the subscription that a topic has gained, and why it may not get messages yet.
func (s *session) reportNewSubscription(before *apitypes.TopicDetail, after verbatim[apitypes.TopicDetail]) {
	existingIDs := map[string]bool{}
	for _, sub := range before.Subscriptions {
		existingIDs[sub.ID] = true
	}
	i := slices.IndexFunc(after.value.Subscriptions, func(sub apitypes.TopicSubscription) bool { return !existingIDs[sub.ID] })
	if i < 0 {
		s.done(after, "Topic %s already has this subscription.", before.Name)
		return
	}

	sub := &after.value.Subscriptions[i]
	s.done(after, "Subscribed %s to topic %s.", subscriptionTitle(sub), before.Name)
	if sub.State != topic.Confirmed {
		s.errOut.Say(terminal.Warn, "The subscription is pending until the subscriber visits the SubscribeURL in its confirmation message.")
	}
	s.errOut.Say(terminal.Warn, "%s", s.notice(sub.Notice))
}

// topicUnsubscribeCommand is "queues topic unsubscribe".
type topicUnsubscribeCommand struct {
	subscriberFlags
	confirmation
	Flags
}

func (*topicUnsubscribeCommand) Help() string {
	return "A queue keeps its messages. Messages that are still waiting for an HTTP endpoint or a function are delivered or dead-lettered as usual. " +
		"To stop that, run the command again with the --id of the removed subscription, even if the topic is deleted. " +
		"The waiting messages then go to the subscription's dead-letter queue, or are dropped if there is none. " +
		`Write a URL as "queues topic show" prints it, without credentials or a query.` +
		examples("queues topic unsubscribe orders billing", "queues topic unsubscribe orders --function resize --yes")
}

func (c *topicUnsubscribeCommand) AfterApply() error { return c.check() }

func (c *topicUnsubscribeCommand) Run(ctx context.Context, s *session) error {
	if err := c.checkServer(ctx, s); err != nil {
		return err
	}

	var t apitypes.TopicDetail
	err := s.Get(ctx, topicPath(c.Topic), nil, &t)
	if c.ID != "" && adminclient.CodeOf(err) == "topic_not_found" {
		return c.stopDeliveries(ctx, s, err)
	}
	if err != nil {
		return err
	}

	sub, err := c.findOne(&t)
	if err != nil && c.ID != "" { // the subscription may have been removed already
		return c.stopDeliveries(ctx, s, err)
	}
	if err != nil {
		return err
	}

	s.warnOfBacklogs(*sub)
	if err := c.confirm(s.streams, fmt.Sprintf("Unsubscribe %s from topic %s?", subscriptionTitle(sub), t.Name)); err != nil {
		return err
	}

	if err := s.Call(ctx, http.MethodDelete, topicSubscriptionPath(t.Name, sub.ID), nil, nil, nil); err != nil {
		return err
	}

	s.done(map[string]any{"topic": t.Name, "subscription": sub.ID, "deleted": true}, "Unsubscribed %s from topic %s.", subscriptionTitle(sub), t.Name)
	if sub.Waiting > 0 {
		s.errOut.Say(terminal.Warn, `To dead-letter or drop its waiting messages, run "queues topic unsubscribe %s --id %s".`, t.ARN, sub.ID)
	}
	return nil
}

// stopDeliveries ends the backlog of the removed subscription c.ID. It returns notFound if there is none.
func (c *topicUnsubscribeCommand) stopDeliveries(ctx context.Context, s *session, notFound error) error {
	id := c.ID[strings.LastIndexByte(c.ID, ':')+1:] // it may be an ARN
	question := fmt.Sprintf("Topic %s no longer has this subscription. Dead-letter or drop the messages that still wait for it?", c.Topic)
	if err := c.confirm(s.streams, question); err != nil {
		return err
	}

	err := s.Call(ctx, http.MethodDelete, topicSubscriptionPath(c.Topic, id), url.Values{"confirm": {c.Topic}}, nil, nil)
	if adminclient.CodeOf(err) == "topic_subscription_not_found" {
		return notFound
	}
	if err != nil {
		return err
	}

	s.done(map[string]any{"topic": c.Topic, "subscription": id, "deleted": true},
		"Stopped the deliveries. The waiting messages were moved to the subscription's dead-letter queue, or dropped if it has none.")
	return nil
}
