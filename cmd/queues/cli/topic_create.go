package cli

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
)

// topicSettingFlags are the flags that "topic create" and "topic update" share.
type topicSettingFlags struct {
	ContentBasedDedup *bool             `negatable:"" help:"Treat messages with the same body as duplicates. Only for FIFO topics."`
	TopicAttribute    map[string]string `mapsep:"none" placeholder:"NAME=VALUE" help:"SNS topic attribute to set, such as DisplayName, Policy or KmsMasterKeyId. Can be repeated."`
	Tag               map[string]string `mapsep:"none" placeholder:"KEY=VALUE" help:"Tag to set. Can be repeated."`
}

// attributes returns the SNS attributes that the flags set.
func (f *topicSettingFlags) attributes() map[string]string {
	attributes := map[string]string{}
	maps.Copy(attributes, f.TopicAttribute)
	if f.ContentBasedDedup != nil {
		attributes[topic.ContentBasedDeduplication] = strconv.FormatBool(*f.ContentBasedDedup)
	}
	return attributes
}

// topicCreateCommand is "queues topic create".
type topicCreateCommand struct {
	Topic string `arg:"" topic:"" help:"Name of the topic. A name that ends in .fifo creates a FIFO topic."`
	FIFO  bool   `name:"fifo" help:"Create a FIFO topic, and add .fifo to its name."`
	topicSettingFlags
	Flags
}

func (*topicCreateCommand) Help() string {
	return `A topic discards its messages until you add a subscriber with "queues topic subscribe".` +
		examples("queues topic create orders", "queues topic create payments --fifo --content-based-dedup")
}

func (c *topicCreateCommand) Run(ctx context.Context, s *session) error {
	if c.FIFO {
		c.Topic = asFIFO(c.Topic)
	}

	var created verbatim[apitypes.TopicDetail]
	if err := s.Post(ctx, "/topics", apitypes.NewTopic{Name: c.Topic, Attributes: c.attributes(), Tags: c.Tag}, &created); err != nil {
		return err
	}

	s.done(created, "Created topic %s: %s", c.Topic, created.value.ARN)
	if !s.json {
		s.out.Say(terminal.Dim, `Add a subscriber with "queues topic subscribe %s QUEUE".`, c.Topic)
	}
	return nil
}

// topicUpdateCommand is "queues topic update".
type topicUpdateCommand struct {
	Topic string `arg:"" topic:"" help:"Name or ARN of the topic."`
	topicSettingFlags
	Untag   []string `sep:"none" placeholder:"KEY" help:"Tag to remove. Can be repeated."`
	Dismiss bool     `help:"Dismiss the topic's notices about lost copies."`
	Flags
}

func (*topicUpdateCommand) Help() string {
	return `Omitted settings are not changed. To change a subscription or its filter, use "queues topic subscribe".` +
		examples("queues topic update orders --tag team=shop --topic-attribute DisplayName=Orders")
}

func (c *topicUpdateCommand) AfterApply() error {
	hasSettings := len(c.attributes())+len(c.Tag)+len(c.Untag) > 0
	if c.Dismiss {
		return require(!hasSettings, "--dismiss cannot be combined with settings")
	}
	return require(hasSettings, "no settings to change")
}

func (c *topicUpdateCommand) Run(ctx context.Context, s *session) error {
	if c.Dismiss {
		return s.dismissLostDeliveries(ctx, c.Topic)
	}
	update := apitypes.TopicUpdate{Attributes: c.attributes(), Tags: tagChanges(c.Tag, c.Untag)}
	var updated verbatim[apitypes.TopicDetail]
	if err := s.Send(ctx, http.MethodPatch, topicPath(c.Topic), update, &updated); err != nil {
		return err
	}
	s.done(updated, "Updated topic %s.", c.Topic)
	return nil
}

func (s *session) dismissLostDeliveries(ctx context.Context, name string) error {
	var t verbatim[apitypes.TopicDetail]
	if err := s.Post(ctx, topicPath(name)+"/dismiss", struct{}{}, &t); err != nil {
		return err
	}
	s.done(t, "Dismissed the notices of %s about undelivered messages.", name)
	s.errOut.Say(terminal.Warn, "%s", s.notice(t.value.Notice))
	return nil
}

// topicDeleteCommand is "queues topic delete".
type topicDeleteCommand struct {
	Topic string `arg:"" topic:"" help:"Name or ARN of the topic."`
	confirmation
	Flags
}

func (*topicDeleteCommand) Help() string {
	return "Subscribed queues keep their messages. Messages that are still waiting for an HTTP endpoint or a function are delivered or dead-lettered as usual." +
		examples("queues topic delete orders")
}

func (c *topicDeleteCommand) Run(ctx context.Context, s *session) error {
	var t apitypes.TopicDetail
	if err := s.Get(ctx, topicPath(c.Topic), nil, &t); err != nil {
		return err
	}

	s.warnOfBacklogs(t.Subscriptions...)
	question := fmt.Sprintf("Delete topic %s and its %s on the server at %s?", t.Name, count(t.SubscriptionCount, "subscription", "subscriptions"), s.Address())
	if err := c.confirm(s.streams, question); err != nil {
		return err
	}

	if err := s.Call(ctx, http.MethodDelete, topicPath(t.Name), url.Values{"confirm": {t.Name}}, nil, nil); err != nil {
		return err
	}
	s.done(map[string]any{"topic": t.Name, "deleted": true}, "Deleted topic %s.", t.Name)
	return nil
}

// warnOfBacklogs reports the undelivered messages that remain after the subscriptions are removed.
func (s *session) warnOfBacklogs(subscriptions ...apitypes.TopicSubscription) {
	for _, sub := range subscriptions {
		if sub.Waiting > 0 {
			s.errOut.Say(terminal.Warn, "The server will keep trying to deliver %s that %s has not received yet.", messages(sub.Waiting), subscriptionTitle(&sub))
		}
	}
}
