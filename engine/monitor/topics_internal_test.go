package monitor

import (
	"testing"

	"queues/engine/topic"
)

func TestFailingEndpointsOnOneHostHaveSeparateNotices(t *testing.T) {
	failing := func(id string) topic.SubscriptionStatus {
		return topic.SubscriptionStatus{
			Subscription: &topic.Subscription{ID: id, Protocol: topic.HTTPS, Endpoint: "https://example.com"},
			Health:       topic.Health{Failing: true, Notice: "It fails."},
		}
	}
	news := Topic{SubscriptionsWithNotices: 2}
	news.Subscriptions = []topic.SubscriptionStatus{failing("first"), failing("second")}

	if got := news.notices(); len(got) != 2 {
		t.Errorf("notices() = %+v, want one for each subscription", got)
	}
}
