package topic

import (
	"testing"
	"time"

	"queues/engine"
)

// twoNodes returns two nodes that share a store. The second node has already cached the topic orders.
func twoNodes(t *testing.T, changes ...func(*setup)) (a, b *node) {
	a = start(t, append(changes, inCluster, idle)...)
	b = start(t, append(changes, inCluster, a.sameData)...)
	a.topic(orders)
	b.publish("nobody gets it")
	return a, b
}

func TestPublishSeesChangeFromAnotherNode(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		a, b := twoNodes(t)
		a.queue("q")
		sub := a.subscribeRaw(orders, "q")
		b.publish("first")
		check(t, a.unsubscribe(owner, sub))
		b.publish("second")
		a.wantBodies("q", "first")
	})
}

func TestOtherNodeSeesANewSubscriptionAtOnce(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		a, b := twoNodes(t)
		a.subscribe(orders, "first")
		wantEqual(t, "len(Subscriptions())", len(b.open(engine.ActionListSubscriptions, orders).Subscriptions()), 1)
		check(t, b.unsubscribe(owner, a.subscribe(orders, "second")))
	})
}

func TestConcurrentChangesOnTwoNodesAreBothApplied(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		a, b := twoNodes(t)
		b.store.once("UpdateQueue", func() error { return a.configure(orders, "DisplayName", "a") })
		b.subscribe(orders, "q")
		g := a.open(engine.ActionInspect, orders)
		wantEqual(t, "DisplayName", g.Attributes["DisplayName"], "a")
		wantEqual(t, "len(Subscriptions())", len(g.Subscriptions()), 1)
	})
}

func TestOtherNodeAcceptsANewToken(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		a, b := twoNodes(t)
		const theirs = "arn:aws:sqs:us-east-1:" + stranger + ":q"
		a.queue(theirs)
		a.subscribe(orders, theirs)
		_, err := b.confirm(post{body: a.received(theirs).Body})
		check(t, err)
	})
}

func TestOtherNodeDeliversRightAfterTheConfirmation(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		a, b := twoNodes(t)
		a.subscribeHook(RawMessageDelivery, "true")
		b.wakeups.Notify(Changes())
		advance(time.Second)
		must(a.confirm(b.posted()))
		a.publish("m")
		advance(time.Second)
		wantEqual(t, "the request's body", b.posted().body, "m")
	})
}

func TestOtherNodeHonorsANewPolicyOfAQueue(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		a, b := twoNodes(t, withAuthorizer)
		a.queue("q")
		a.subscribeRaw(orders, "q")
		b.publish("refused")

		q := must(a.store.FindQueue(a.ctx(), named("q")))
		must(a.store.UpdateQueue(a.ctx(), engine.UpdateQueueParams{
			Queue: q.ID,
			Change: func(q *engine.Queue) error {
				withPolicy(policyAllowingSend(`{"Service":"sns.amazonaws.com"}`, ""))(&q.Settings)
				return nil
			},
		}))

		b.publish("admitted")
		a.wantBodies("q", "admitted")
	})
}

func TestSubscribeThatRacesAnUnsubscribeLeavesNoBacklog(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		a, b := twoNodes(t)
		sub := a.subscribeHook()
		b.store.once("CreateQueue", func() error { return a.unsubscribe(owner, sub) })
		_, err := b.subscribeAs(owner, orders, HTTPS, hookURL)
		wantCode(t, err, engine.Unavailable)
		wantEqual(t, "backlog queues", len(a.backlogQueues()), 0)
	})
}
