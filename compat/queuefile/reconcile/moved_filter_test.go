package reconcile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"queues/engine"
	"queues/engine/topic"
)

// acceptingZ returns the subscribed queues of the topic u whose filters have the value z.
func (s server) acceptingZ() (queues []string) {
	for _, sub := range s.open(engine.ActionInspect, "u").Subscriptions() {
		if strings.Contains(sub.Attributes[topic.FilterPolicy], `"z"`) {
			queues = append(queues, sub.Queue.Name)
		}
	}
	slices.Sort(queues)
	return queues
}

// filtering returns a file in which the topic u has the given subscribers, and the queue c rejects every topic.
func filtering(subscribers string) string {
	return "queues: {a: , b: , c: {policy: {Statement: [" + nobodyMayPurge + "]}}}\ntopics: {u: {subscriptions: [" + subscribers + "]}}"
}

func TestRemovedSubscriberStaysWhileTheFilterThatReplacesItIsContested(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	f := s.watch(shopOwner + filtering("{queue: a, filter: {k: [x]}}, {queue: b, filter: {k: [z]}}"))
	s.apply(billingOwner + filtering("{queue: a, filter: {k: [x]}}"))

	f.text = shopOwner + filtering("{queue: a, filter: {k: [x, z]}}")
	f.wantRefusal("have their settings")

	s.wantSubscribedToU("a", "b")
}

func TestFiltersOfATopicChangeTogetherOnceNoneIsContested(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	f := s.watch(shopOwner + filtering("{queue: a, filter: {k: [x]}}, {queue: b, filter: {k: [y1, z]}}"))
	s.apply(billingOwner + filtering("{queue: a, filter: {k: [x]}}"))

	f.text = shopOwner + filtering("{queue: a, filter: {k: [x, z]}}, {queue: b, filter: {k: [y1]}}")
	f.wantRefusal("its filter stays as it is")
	if got := s.acceptingZ(); !slices.Equal(got, []string{"b"}) {
		t.Errorf("while the filter of a is contested, %v accept z, want only b", got)
	}

	s.wantKept(revoking(billingOwner+filtering("")), 0)
	f.advance(settleTime)
	if got := s.acceptingZ(); !slices.Equal(got, []string{"a"}) {
		t.Errorf("after the other file has let go, %v accept z, want only a", got)
	}
}

func TestSubscribersKeepTheirMessagesWhileAnotherIsHeldBack(t *testing.T) {
	t.Parallel()
	for name, edited := range map[string]string{
		"Removed":  "{queue: a, filter: {k: [x, z]}, deadLetterQueue: c}",
		"Narrowed": "{queue: a, deadLetterQueue: c}, {queue: b, filter: {k: [w]}}",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithKeys(t)
			f := s.watch(shopOwner + filtering("{queue: a, filter: {k: [x]}}, {queue: b, filter: {k: [w, z]}}"))

			f.text = shopOwner + filtering(edited)
			f.wantRefusal("waiting for queue a")

			if got := s.acceptingZ(); !slices.Equal(got, []string{"b"}) {
				t.Errorf("%v accept z, want only b", got)
			}
		})
	}
}

func TestFilterIsNarrowedOnlyAfterANewSubscriberExists(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	const queues = shopOwner + "queues: {a: , b: }\n"
	s.apply(queues + "topics: {u: {subscriptions: [{queue: a, filter: {k: [x, z]}}]}}")
	prepared := s.prepare(queues + "topics: {u: {subscriptions: [{queue: a, filter: {k: [x]}}, {queue: b, filter: {k: [z]}}]}}")

	// The new subscriber cannot be created, because the caller loses the permission after the plan.
	prepared.planner.permissionChecks = nil
	prepared.planner.caller = s.as("sqs:*", "sns:Get*", "sns:List*", "sns:SetSubscriptionAttributes").caller
	if err := prepared.Apply(t.Context()); !strings.Contains(fmt.Sprint(err), "subscriber queue b") {
		t.Fatalf("Apply() = %v, want an error about the new subscriber", err)
	}

	if got := s.open(engine.ActionInspect, "u").Subscriptions()[0].Attributes[topic.FilterPolicy]; !strings.Contains(got, `"z"`) {
		t.Errorf("the filter of a is %s, want it to accept z until b does", got)
	}
}

func TestFilterStaysWhileTheQueueThatTakesOverRejectsTheTopic(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	f := s.watch(shopOwner + filtering("{queue: b, filter: {k: [x, z]}}"))

	f.text = shopOwner + filtering("{queue: b, filter: {k: [x]}}, {queue: c, filter: {k: [z]}}")
	f.wantRefusal("its filter stays as it is")
	f.wantRefusal("waiting for queue c") // the retry finds c subscribed
	if got := s.acceptingZ(); !slices.Equal(got, []string{"b", "c"}) {
		t.Errorf("while c rejects the topic, %v accept z, want b and c", got)
	}

	f.text = strings.Replace(f.text, nobodyMayPurge, topicsMaySend, 1)
	f.advance(settleTime)
	if got := s.acceptingZ(); !slices.Equal(got, []string{"c"}) {
		t.Errorf("once c allows the topic, %v accept z, want only c", got)
	}
}

func TestFiltersOfDistantSubscribersChangeInOneStep(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	declaring := func(first, last string) string {
		queues, subscribers := "a: , b: ", "{queue: a, filter: {k: ["+first+"]}}"
		for i := range subscribersPerCommit {
			queues += fmt.Sprintf(", q%d: ", i)
			subscribers += fmt.Sprintf(", {queue: q%d, filter: {k: [other]}}", i)
		}
		return shopOwner + "queues: {" + queues + "}\ntopics: {u: {subscriptions: [" + subscribers + ", {queue: b, filter: {k: [" + last + "]}}]}}"
	}
	s.apply(declaring("x, z", "w"))

	for _, stage := range s.prepare(declaring("x", "w, z")).planner.stages {
		s.must(stage.run(t.Context()))
		if got := s.acceptingZ(); len(got) != 1 {
			t.Fatalf("during the apply, %v accept z, want exactly one queue", got)
		}
	}

	if got := s.acceptingZ(); !slices.Equal(got, []string{"b"}) {
		t.Errorf("after the apply, %v accept z, want only b", got)
	}
}

func (s server) wantNoFilter(queue string) {
	s.t.Helper()
	for _, sub := range s.open(engine.ActionInspect, "u").Subscriptions() {
		if got := sub.Attributes[topic.FilterPolicy]; sub.Queue.Name == queue && got != "" {
			s.t.Errorf("the filter of %s is %s, want none", queue, got)
		}
	}
}

func TestRemovalOfAFilterIsNotHeldBack(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	f := s.watch(shopOwner + filtering("{queue: a, filter: {k: [x, z]}}, {queue: b, filter: {k: [w]}}"))

	f.text = shopOwner + filtering("{queue: a, filter: {k: [x]}}, {queue: b}, {queue: c}")
	f.wantRefusal("its filter stays as it is")

	s.wantNoFilter("b")
}

func TestWatcherRemovesTheFilterOfASubscriberThatAnotherFileHasLeft(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	f := s.watch(shopOwner + filtering("{queue: b, filter: {k: [z]}}"))
	s.apply(billingOwner + filtering("{queue: b, filter: {k: [z]}}"))
	s.wantKept(revoking(billingOwner+filtering("")), 0)

	f.save(shopOwner + filtering("{queue: b}"))

	s.wantNoFilter("b")
}
