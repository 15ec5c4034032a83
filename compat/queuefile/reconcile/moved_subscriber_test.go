package reconcile

import (
	"fmt"
	"slices"
	"strings"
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
	for name, moved := range map[string]Request{
		"OtherStatement": {Text: subscribing("old", partnerMayReceive), Revoke: true},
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

func TestMoveThatDeniesTheTopicOnTheOldQueueNeedsForce(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	s.apply(subscribing("a", topicsMaySend))
	deniesTopics := strings.Replace(topicsMaySend, "Allow", "Deny", 1)

	s.want(Request{Text: subscribing("old", deniesTopics), Revoke: true}, "refused", "would reject every message")
}

func TestWatcherFinishesOrUndoesAnInterruptedMove(t *testing.T) {
	t.Parallel()
	before := subscribing("a", topicsMaySend+", "+nobodyMayPurge)
	moved := subscribing("old", strings.Replace(nobodyMayPurge, "guard", "other", 1))
	for name, text := range map[string]string{"Finish": moved, "Undo": before} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithKeys(t)
			f := s.watch(before)

			// The apply stops before its deletions.
			prepared, err := s.Prepare(t.Context(), s.caller, revoking(moved))
			s.must(err)
			for _, stage := range prepared.planner.stages {
				s.must(stage.run(t.Context()))
			}
			s.wantAllowed("u", true)

			f.save(text)
			f.advance(settleTime)
			s.previewing().want(file(text), "none")
		})
	}
}

func TestPolicyThatRejectsTheDeadLettersOfARemovedSubscriberNeedsForce(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	declaring := func(statement, subscriber string) string {
		return shopOwner + "queues: {a: {policy: {Statement: [" + statement + "]}}}\ntopics: {t: {subscriptions: [" + subscriber + "]}}"
	}
	s.apply(declaring(topicsMaySend, "{function: f, deadLetterQueue: a}"))
	_, err := s.open(engine.ActionSend, "t").Publish(t.Context(), []topic.Message{{Body: "m"}}, nil)
	s.must(err)
	tidied := Request{Text: declaring(nobodyMayPurge, ""), Revoke: true}

	s.want(tidied, "refused", "dead letters of its subscription will be dropped")

	s.wantKept(Request{Text: declaring(topicsMaySend, ""), Revoke: true}, 0)
	s.want(tidied, "refused", "dead letters of its subscription will be dropped")
}

func TestFormerDeadLetterQueueAllowsItsTopicUntilItIsReplaced(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	declaring := func(deadLetterQueue, statement string) string {
		return strings.Replace(subscribing("old, deadLetterQueue: "+deadLetterQueue, statement), "old: ,", "old: , b: ,", 1)
	}
	s.apply(declaring("a", topicsMaySend))

	prepared := s.prepare(declaring("b", nobodyMayPurge))
	prepared.planner.addDeletions()
	for _, stage := range prepared.planner.stages {
		s.must(stage.run(t.Context()))
		if s.open(engine.ActionInspect, "u").Subscriptions()[0].DeadLetterQueue == queueA {
			s.wantAllowed("u", true)
		}
	}

	s.wantAllowed("u", false)
}

func TestSharedDeadLetterQueueKeepsAllowingEachTopicWithARemovedSubscriber(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	declaring := func(subscriber string, allowed ...string) Request {
		var statements []string
		for _, name := range allowed {
			statements = append(statements, onlyFrom(name, "Allow", "ArnEquals"))
		}
		const text = "queues: {a: {policy: {Statement: [%s]}}}\ntopics: {t: {subscriptions: [%s]}, u: {subscriptions: [%[2]s]}}"
		return Request{Text: shopOwner + fmt.Sprintf(text, strings.Join(statements, ", "), subscriber), Revoke: true}
	}
	s.wantKept(declaring("{function: f, deadLetterQueue: a}", "t", "u"), 0)
	for _, name := range []string{"t", "u"} {
		_, err := s.open(engine.ActionSend, name).Publish(t.Context(), []topic.Message{{Body: "m"}}, nil)
		s.must(err)
	}
	s.wantKept(declaring("", "t", "u"), 0)

	s.want(declaring("", "t"), "refused", "no longer allows the topic u")
	s.want(declaring("", "u"), "refused", "no longer allows the topic t")
}

// onlyFrom returns a statement about the sends of topics whose ARN compares in some way with the named topic's.
func onlyFrom(name, effect, comparison string) string {
	const text = `{Effect: %s, Principal: {Service: sns.amazonaws.com}, Action: "sqs:SendMessage", Resource: "*", Condition: {%s: {"aws:SourceArn": %q}}}`
	return fmt.Sprintf(text, effect, comparison, topic.Name{Namespace: home, Name: name}.ARN())
}

func TestHeldBackSwapOfTopicsDoesNotKeepUnrelatedAccess(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	declaring := func(ofA, ofB, grant string) string {
		const text = "queues: {a: {policy: {Statement: [%s]}}, b: {policy: {Statement: [%s]}}, c: {%s}}\n" +
			"topics: {%s: {subscriptions: [{queue: a}]}, %s: {subscriptions: [{queue: b}]}}"
		return shopOwner + fmt.Sprintf(text, exclusiveTo(ofA), exclusiveTo(ofB), grant, ofA, ofB)
	}
	f := s.watch(declaring("u", "t", "policy: {Statement: ["+partnerMayReceive+"]}"))

	f.text = declaring("t", "u", "")
	f.wantRefusal("are held back")

	s.wantAllowed("u", true)
	s.wantSubscribedToU("a", "b")
	c, err := s.Engine.LookupName(t.Context(), engine.QueueName{Namespace: home, Name: "c"})
	s.must(err)
	if got := compat.PolicyOf(c); got != "" {
		t.Errorf("the policy of c is %s, want none", got)
	}
}

func TestWatcherKeepsAContestedDeadLetterQueueOpen(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	f := s.watch(subscribing("old", topicsMaySend))
	s.wantKept(forcing(billingOwner+"topics: {u: {subscriptions: [{queue: old, deadLetterQueue: a}]}}\nqueues: {old: , a: }"), 0)

	f.text = subscribing("old", nobodyMayPurge)
	f.wantRefusal("dead letters of its subscription will be dropped")

	s.wantAllowed("u", true)
}

func TestHeldBackSwapOfDeadLetterQueuesKeepsBothOpen(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	declaring := func(ofA, ofB string) string {
		const text = "queues: {a: {policy: {Statement: [%s]}}, b: {policy: {Statement: [%s]}}, old: }\n" +
			"topics: {%s: {subscriptions: [{queue: old, deadLetterQueue: a}]}, %s: {subscriptions: [{queue: old, deadLetterQueue: b}]}}"
		return shopOwner + fmt.Sprintf(text, exclusiveTo(ofA), exclusiveTo(ofB), ofA, ofB)
	}
	f := s.watch(declaring("u", "t"))

	f.text = declaring("t", "u")
	f.wantRefusal("are held back")

	s.wantAllowed("u", true)
	if got := s.open(engine.ActionInspect, "u").Subscriptions()[0].DeadLetterQueue; got != queueA {
		t.Errorf("the dead-letter queue of u is %v, want it unchanged", got)
	}
}

// exclusiveTo returns statements that allow one topic, and deny all others.
func exclusiveTo(name string) string {
	return onlyFrom(name, "Allow", "ArnEquals") + ", " + onlyFrom(name, "Deny", "ArnNotEquals")
}
