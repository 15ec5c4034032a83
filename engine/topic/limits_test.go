package topic

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/topic/filterpolicy"
)

func withMaxRequestMemory(bytes int64) func(*setup) {
	return func(s *setup) { s.topics.MaxRequestMemory = bytes }
}

func ordersOf(account string) Name {
	return Name{Namespace: engine.Namespace{Account: account, Region: home.Region}, Name: "orders"}
}

func TestAccountsTakeTurns(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		limited := newTurns(1, "operations")
		served := make(chan string, 4)
		for _, account := range []string{"a", "a", "a", "b"} {
			go func() {
				defer must(limited.acquire(t.Context(), account))()
				served <- account
				time.Sleep(time.Second)
			}()
			advance(0)
		}

		ctx, disconnect := context.WithCancel(t.Context())
		disconnect()
		_, err := limited.acquire(ctx, "c")
		wantError(t, err, context.Canceled)

		advance(maxTurnWait)
		wantEqual(t, "the order of the accounts' turns", <-served+<-served+<-served+<-served, "abaa")
		wantEqual(t, "accounts that still wait", len(limited.accounts), 0)
	})
}

func TestExpensiveFilteringWaitsForItsAccountsTurn(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t, unsigned)
		n.queue("q")
		prefixes := `{"k":[1` + strings.Repeat(`,{"prefix":"x"}`, 149) + `]}`
		for _, name := range []Name{orders, ordersOf(stranger)} {
			n.topic(name)
			n.subscribeRaw(name, "q", FilterPolicy, prefixes, FilterPolicyScope, "MessageBody")
		}
		n.subscribe(orders, "other", FilterPolicy, `{"k":[2]}`)

		padding := strings.Repeat(" ", 20<<10)
		large := Message{Body: `{"k":1}` + padding}
		n.publish(large.Body)
		n.received("q")

		defer must(n.expensiveFiltering.acquire(n.ctx(), account))()
		manySteps := Message{Body: large.Body[:15<<10]}
		largeAttribute := Message{Body: `{"k":1}`, Attributes: []engine.Attribute{{Name: "k", Type: "String.Array", Value: []byte("[]" + padding)}}}
		for _, m := range []Message{large, manySteps, largeAttribute} {
			_, err := n.tryPublish(orders, m)
			wantCode(t, err, engine.Overloaded)
		}
		_, err := n.open(engine.ActionInspect, orders).Explain(n.ctx(), large)
		wantCode(t, err, engine.Overloaded)
		_, err = n.open(engine.ActionPeek, orders).Recent(n.ctx())
		wantCode(t, err, engine.Overloaded)
		n.wantBodies("q", "")

		n.publish(`{"k":1}`)
		must(n.tryPublish(ordersOf(stranger), large))
		wantEqual(t, "messages in the queue q", len(n.receive("q")), 2)
	})
}

func TestFilteringStopsWhenTheCallerDisconnects(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders)
		n.subscribe(orders, "a")
		n.subscribe(orders, "b")

		ctx, disconnect := context.WithCancel(n.ctx())
		defer disconnect()
		evaluated := 0
		err := n.forEachConfirmed(ctx, n.open(engine.ActionSend, orders).Topic, &Message{}, func(*Subscription, *filterpolicy.Message) {
			evaluated++
			disconnect()
		})

		wantError(t, err, context.Canceled)
		wantEqual(t, "evaluated filters", evaluated, 1)
	})
}

func TestPublishOneSucceedsEvenIfItsExplanationIsThrottled(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders)
		n.subscribe(orders, "q", FilterPolicy, `{"k":[1]}`, FilterPolicyScope, "MessageBody")
		n.store.once("Publish", func() error {
			_, err := n.expensiveFiltering.acquire(n.ctx(), account)
			return err
		})
		published := must(n.open(engine.ActionSend, orders).PublishOne(n.ctx(), Message{Body: strings.Repeat("x", 20<<10)}, nil))
		wantEqual(t, "the outcome's Reason", published.Outcomes[0].Reason, "the filter policy does not match")
	})
}

func TestSubscribeCompilesOnlyItsOwnFilter(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders)
		first := n.subscribe(orders, "a", FilterPolicy, `{"k":[1]}`)
		n.subscribe(orders, "b", FilterPolicy, `{"k":[2]}`)
		if n.open(engine.ActionSend, orders).subscriptions[0].filter != first.filter {
			t.Error("the first subscription's filter was compiled again")
		}
	})
}

func TestFiltersHaveAMemoryBudget(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		// Each filter takes about 30 KB, so an account can have three and the server four.
		n := start(t, idle, withMaxRequestMemory(400_000))
		subscribe := func(name Name, queue string) (*Subscription, error) {
			n.topic(name)
			return n.subscribeAs(owner, name, SQS, arnOf(queue), FilterPolicy, `{"k":["`+strings.Repeat("x", 10_000)+`"]}`)
		}

		first := must(subscribe(orders, "a"))
		second := must(subscribe(orders, "b"))
		must(subscribe(fifo, "a"))
		_, err := subscribe(fifo, "b")
		wantCode(t, err, engine.TooManyFilters)
		wantEqual(t, "len(Subscriptions())", len(n.open(engine.ActionInspect, fifo).Subscriptions()), 1)

		must(subscribe(ordersOf(stranger), "a"))
		_, err = subscribe(ordersOf(stranger), "b")
		wantCode(t, err, engine.TooManyFilters)

		check(t, n.unsubscribe(owner, first))
		must(subscribe(fifo, "b"))

		// After a restart with less memory, stored filters still work and can be removed.
		n = start(t, idle, n.sameData, withMaxRequestMemory(40_000))
		n.publish("m")
		n.subscribe(orders, "unfiltered")
		check(t, n.unsubscribe(owner, second))
	})
}

func TestChangeToALargeTopicWaitsForItsAccountsTurn(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders)
		release := must(n.largeChanges.acquire(n.ctx(), account))
		sub := n.subscribe(orders, "q", FilterPolicy, `{"k":["`+strings.Repeat("x", largeTopicBytes)+`"]}`)
		wantCode(t, n.unsubscribe(owner, sub), engine.Overloaded)
		release()
		check(t, n.unsubscribe(owner, sub))
	})
}

// fanOut creates the topic orders with a number of subscribed queues.
func (n *node) fanOut(queues int, attributes ...string) {
	n.topic(orders)
	for i := range queues {
		n.queue(fmt.Sprint("q", i))
		n.subscribe(orders, fmt.Sprint("q", i), attributes...)
	}
}

func TestLargeFanOutsLeaveHalfOfTheStoresTime(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		const commit = 100 * time.Millisecond
		n := start(t, unsigned)
		n.fanOut(5)

		began := time.Now()
		starts := make(chan time.Duration, 4)
		n.store.intercept(func(call string) error {
			if call == "Publish" {
				starts <- time.Since(began)
				time.Sleep(commit)
			}
			return nil
		})

		large := strings.Repeat("\x01", 150<<10) // six times as long in an envelope
		for _, body := range []string{large, large, large, "small"} {
			go func() { must(n.tryPublish(orders, Message{Body: body})) }()
			advance(0)
		}
		advance(time.Second)
		wantEqual(t, "the start times of the commits", []time.Duration{<-starts, <-starts, <-starts, <-starts}, []time.Duration{0, 0, 2 * commit, 4 * commit})
	})
}

func TestLimitOfCopiesFollowsTheMemoryBudget(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		small := start(t, idle, withMaxRequestMemory(128<<20))
		small.fanOut(33, RawMessageDelivery, "true")
		check(t, small.configure(orders, MaximumMessageSize, "1048576"))

		m := Message{Body: strings.Repeat("x", 1<<20)}
		_, err := small.tryPublish(orders, m)
		wantCode(t, err, engine.MessageTooLong)
		wantContains(t, "the error", err.Error(), "--max-request-memory")

		_, err = start(t, idle, small.sameData, inCluster).tryPublish(orders, m)
		wantCode(t, err, engine.MessageTooLong)
		small.wantBodies("q0", "")

		n := start(t, idle, small.sameData)
		adminPort := &memory{left: 10 << 20}
		must(n.open(engine.ActionSend, orders).PublishOne(n.ctx(), m, adminPort))
		n.received("q32")
	})
}
