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

func TestQueueAllowsItsTopicAtEveryStepUntilItIsUnsubscribed(t *testing.T) {
	t.Parallel()
	const deniesTopics = `{Effect: Deny, Principal: {Service: sns.amazonaws.com}, Action: "sqs:SendMessage", Resource: "*"}`
	for name, moved := range map[string]Request{
		"OtherStatement": revoking(subscribing("old", partnerMayReceive)),
		"Deny":           revoking(subscribing("old", deniesTopics)),
		"PrunedPolicy":   pruning(shopOwner + "queues: {old: , a: }\ntopics: {u: {subscriptions: [{queue: old}]}}"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithKeys(t)
			s.apply(subscribing("a", topicsMaySend))

			prepared, err := s.Prepare(t.Context(), s.caller, moved)
			s.must(err)
			prepared.planner.addDeletions()
			for _, stage := range prepared.planner.stages {
				s.must(stage.run(t.Context()))
				if slices.ContainsFunc(s.open(engine.ActionInspect, "u").Subscriptions(), func(sub *topic.Subscription) bool { return sub.Queue == queueA }) {
					s.wantAllowed("u", true)
				}
			}

			s.wantSubscribedToU("old")
			s.wantAllowed("u", false)
			s.want(moved, "none")
		})
	}
}

func TestWatcherFinishesThePolicyOfAnInterruptedMove(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	f := s.watch(subscribing("a", topicsMaySend+", "+nobodyMayPurge))
	f.text = subscribing("old", nobodyMayPurge)

	// The apply stops before its deletions.
	prepared, err := s.Prepare(t.Context(), s.caller, revoking(f.text))
	s.must(err)
	for _, stage := range prepared.planner.stages {
		s.must(stage.run(t.Context()))
	}
	s.wantAllowed("u", true)

	f.save(f.text)
	f.advance(settleTime)
	s.wantSubscribedToU("old")
	s.wantAllowed("u", false)
}
