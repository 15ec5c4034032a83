package reconcile

import (
	"slices"
	"testing"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
)

const topicsMaySend = `{Effect: Allow, Principal: {Service: sns.amazonaws.com}, Action: "sqs:SendMessage", Resource: "*"}`

// subscribing returns a file that subscribes a queue to the topic u, and gives the queue a one statement.
func subscribing(queue, statement string) string {
	return shopOwner + "queues: {old: , a: {policy: {Statement: [" + statement + "]}}}\ntopics: {u: {subscriptions: [{queue: " + queue + "}]}}"
}

func (s server) wantSubscribedToU(want ...string) {
	s.t.Helper()
	var got []string
	for _, sub := range s.open(engine.ActionInspect, "u").Subscriptions() {
		got = append(got, sub.Queue.Name)
	}

	if slices.Sort(got); !slices.Equal(got, want) {
		s.t.Errorf("the subscribed queues are %v, want %v", got, want)
	}
}

func TestRemovedSubscriberStaysWhileThePolicyOfItsReplacementIsContested(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	s.apply(billingOwner + onlyGuards)
	f := s.watch(shopOwner + "queues: {old: }\ntopics: {u: {subscriptions: [{queue: old}]}}")

	f.text = subscribing("a", topicsMaySend)
	f.wantRefusal("their queues accept its messages")
	s.wantSubscribedToU("a", "old")

	s.wantKept(revoking(billingOwner+withoutPolicies), 0)
	f.advance(settleTime)
	s.wantAllowed("u", true)
	s.wantSubscribedToU("a")
}

func TestRemovedSubscriberStaysWhileAManualPolicyRejectsItsReplacement(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	f := s.watch(subscribing("old", topicsMaySend))
	s.setPolicy(func(string) string { return "" })

	f.text = subscribing("a", topicsMaySend)
	f.wantRefusal("their queues accept its messages")

	s.wantSubscribedToU("a", "old")
}

func TestRemovedSubscriberEndsOnceAManualPolicyAllowsItsReplacement(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	f := s.watch(subscribing("old", nobodyMayPurge))
	f.text = subscribing("a", nobodyMayPurge)
	f.wantRefusal("their queues accept its messages")

	_, _, err := compat.New(s.Engine).UpdateOpened(t.Context(), s.queue(engine.ActionConfigure), compat.Update{AllowTopic: topic.Name{Namespace: home, Name: "u"}.ARN()})
	s.must(err)
	f.advance(settleTime)

	s.wantSubscribedToU("a")
}
