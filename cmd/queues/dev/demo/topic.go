package demo

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"queues/engine/topic"
)

const (
	// eventTopic delivers order events to three of the shop's queues.
	eventTopic    = "order-events"
	eventInterval = 15 * time.Second
)

func (s *Shop) createTopic(ctx context.Context) error {
	subscribe := func(queue, scope, filter string) error {
		body := fmt.Sprintf(`{"queue":%q,"raw":true,"filterScope":%q,"filter":%q}`, queue, scope, filter)
		return Admin(ctx, http.MethodPost, s.Console+"/api/topics/"+eventTopic+"/subscriptions", body, nil)
	}
	return errors.Join(
		s.As("terraform").CallSNS(ctx, "CreateTopic", url.Values{"Name": {eventTopic}}),
		subscribe("audit-log", "", ""),
		subscribe("emails", "MessageAttributes", `{"event":["paid","shipped"]}`),
		subscribe("fraud-check", "MessageBody", `{"amount":[{"numeric":[">=",10000]}]}`),
	)
}

// publish publishes the events of a span of time.
func (s *Shop) publish(ctx context.Context, span time.Duration) error {
	for s.sinceEvent += span; s.sinceEvent >= eventInterval; s.sinceEvent -= eventInterval {
		s.events++
		order := s.events / 3
		event := []string{"placed", "paid", "shipped"}[s.events%3]
		err := s.As("shop-web").CallSNS(ctx, "Publish", url.Values{
			"TopicArn": {topic.Name{Namespace: s.home, Name: eventTopic}.ARN()},
			"Message":  {fmt.Sprintf(`{"order":"A-%d","status":%q,"amount":%d}`, 70000+order, event, 900+order*7919%15000)},

			"MessageAttributes.entry.1.Name":              {"event"},
			"MessageAttributes.entry.1.Value.DataType":    {"String"},
			"MessageAttributes.entry.1.Value.StringValue": {event},
		})
		if err != nil {
			return err
		}
	}
	return nil
}
