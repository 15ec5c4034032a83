package reconcile

import (
	"fmt"
	"testing"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
)

// onlySubscriber returns the only subscription of the topic u.
func (s server) onlySubscriber() *topic.Subscription {
	return s.open(engine.ActionInspect, "u").Subscriptions()[0]
}

// setByHand changes an attribute of [server.onlySubscriber].
func (s server) setByHand(attribute, value string) {
	s.t.Helper()
	sub := s.onlySubscriber()
	g, err := s.Topics.OpenSubscription(s.t.Context(), s.caller.Who, engine.ActionConfigureSubscription, sub.Topic, sub.ID)
	s.must(err)

	_, err = s.Topics.Commit(s.t.Context(), g.ConfigureEdit(s.t.Context(), func(sub *topic.Subscription) error {
		sub.Attributes[attribute] = value
		return nil
	}))
	s.must(err)
}

func (s server) addDeadLetterQueueByHand() {
	s.t.Helper()
	s.setByHand(topic.RedrivePolicy, fmt.Sprintf(`{"deadLetterTargetArn":%q}`, compat.QueueARN(queueA)))
}

func (s server) wantManualDeadLetterQueue() {
	s.t.Helper()
	if got := s.onlySubscriber().DeadLetterQueue; got != queueA {
		s.t.Errorf("the subscriber's dead-letter queue is %v, want %v", got, queueA)
	}
}

func TestHeldBackFilterOfAnAdoptedSubscriberDoesNotPassForAManualChange(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	s.apply(shopOwner + filtering("{queue: b, filter: {k: [z]}}"))
	s.must(s.write(t.Context(), s.onlySubscriber().ID, nil)) // as if an SDK had subscribed
	f := s.watch(shopOwner + filtering(""))
	f.text = shopOwner + filtering("{queue: b, filter: {k: [x, z]}}, {queue: c}")
	f.wantRefusal("its filter stays as it is")

	f.save(shopOwner + filtering("{queue: b}"))

	s.wantNoFilter("b")
}

func TestManualChangeOfASubscriberSurvivesAHeldBackEditThatIsUndone(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	original := shopOwner + filtering("{queue: b}")
	f := s.watch(original)
	s.addDeadLetterQueueByHand()
	f.text = shopOwner + filtering("{queue: b, deadLetterQueue: c}")
	f.wantRefusal("are held back")

	f.save(original)

	s.wantManualDeadLetterQueue()
}

func TestWatchedFileThatGainsAnOwnerKeepsAManualDeadLetterQueue(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	f := s.watch(filtering("{queue: b}"))
	s.addDeadLetterQueueByHand()

	f.text = shopOwner + filtering("{queue: b}")
	f.watcher.Reload()

	s.wantManualDeadLetterQueue()
}

func TestOnlyADeadLetterQueueThatAFileAppliedIsRemovedWithoutForce(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	without := file(shopOwner + filtering("{queue: b}"))
	s.apply(shopOwner + filtering("{queue: b, deadLetterQueue: a}"))
	s.wantKept(without, 0)

	s.addDeadLetterQueueByHand()
	s.must(s.write(t.Context(), s.onlySubscriber().ID, nil)) // as if an SDK had subscribed
	s.want(without, "refused", "was added by hand")

	s.wantManualDeadLetterQueue()
}

func TestManualFilterSurvivesWhenAnotherFileLeavesTheSubscriber(t *testing.T) {
	t.Parallel()
	s := newServerWithKeys(t)
	shared := filtering("{queue: b, filter: {k: [x]}}")
	f := s.watch(shopOwner + shared)
	s.apply(billingOwner + shared)
	s.wantKept(revoking(billingOwner+filtering("")), 0)
	s.setByHand(topic.FilterPolicy, `{"k":["x","z"]}`)

	f.save(shopOwner + shared)

	if got := s.acceptingZ(); len(got) != 1 {
		t.Errorf("%v accept z, want b, whose filter was widened by hand", got)
	}
}
