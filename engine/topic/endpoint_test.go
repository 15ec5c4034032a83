package topic

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

const plainText = "text/plain; charset=UTF-8"

func TestHTTPSubscriptionConfirmation(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		sub := n.subscribeHook(RawMessageDelivery, "true")
		first := n.posted()
		equal(t, first.headers, pairs(headerMessageType, "SubscriptionConfirmation", headerMessageID, field(first.body, "MessageId"),
			headerTopicARN, orders.ARN(), headerContentType, plainText))
		token := field(first.body, "Token")
		equal(t, len(token), 224)
		equal(t, field(first.body, "SubscribeURL"), "http://server/?Action=ConfirmSubscription&TopicArn="+orders.ARN()+"&Token="+token)
		n.publish("too early")
		wantError(t, n.UnsubscribeByLink(n.ctx(), orders, sub.ID, ""), ErrPending)

		equal(t, n.subscribeHook().ID, sub.ID)
		second := n.posted()
		equal(t, field(second.body, "Token") == token, false)
		equal(t, must(n.confirm(first)).State, Confirmed)
		equal(t, must(n.confirm(second)).ARN, sub.ARN)
		equal(t, n.subscribeHook().State, Confirmed)

		sent := n.publish("m")
		p := n.posted()
		equal(t, p.body, "m")
		equal(t, p.timeout, 15*time.Second)
		equal(t, p.headers, pairs(headerMessageType, "Notification", headerMessageID, sent.ID.String(), headerTopicARN, orders.ARN(),
			headerSubscriptionARN, sub.ARN, headerRawDelivery, "true", headerContentType, plainText))
		equal(t, n.status(sub).Counts, Counts{Delivered: 1})
		equal(t, n.log.String(), "")
	})
}

// The supervisor may start the consumer between the commits of the record and the backlog.
func TestConsumerCanStartBeforeItsBacklogExists(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders)
		n.store.once("CreateQueue", func() error {
			advanceTime(0)
			return nil
		})
		must(n.subscribeAs(owner, orders, HTTPS, hookURL))
		n.posted()
		equal(t, n.log.String(), "")
	})
}

func TestConfirmationTokenValidation(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		var posts []post
		for range maxTokens + 1 {
			n.subscribeHook()
			posts = append(posts, n.posted())
			advanceTime(time.Hour)
		}
		good := field(posts[maxTokens].body, "Token")
		forged := good[:32] + strings.Repeat("0", 192)
		for _, token := range []string{"", "ab", good + "ab", forged, strings.Repeat("0", 224), field(posts[0].body, "Token")} {
			_, err := n.Confirm(n.ctx(), token, home.Region, false)
			wantError(t, err, ErrUnknownToken)
		}
		_, err := n.Confirm(n.ctx(), good, "eu-west-1", false)
		wantError(t, err, ErrOtherRegion)
		equal(t, strings.Contains(n.open(engine.ActionInspect, orders).queue.Extra[extraSubscriptions], good[32:]), false)

		advanceTime(time.Until(posts[1].at.Add(48 * time.Hour)))
		_, err = n.confirm(posts[1])
		wantError(t, err, ErrUnknownToken)
		sub := must(n.Confirm(n.ctx(), good, home.Region, true))
		_, err = n.Confirm(n.ctx(), good, home.Region, true)
		wantError(t, err, ErrAuthenticated)
		wantError(t, n.UnsubscribeByLink(n.ctx(), orders, sub.ID, ""), ErrAuthenticated)
		advanceTime(72 * time.Hour)
		n.wantEndpoints(1)
	})
}

func TestUnsubscribeByLinkAndRestore(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		sub := n.confirmedHook(RawMessageDelivery, "true")
		n.hook.respondWith(consumer.Failed)
		n.publish("waits")
		n.posted()
		n.hook.respondWith("")

		check(t, n.UnsubscribeByLink(n.ctx(), orders, sub.ID, ""))
		check(t, n.UnsubscribeByLink(n.ctx(), orders, sub.ID, ""))
		n.publish("missed")
		advanceTime(time.Minute)
		p := n.posted()
		equal(t, p.headers, pairs(headerMessageType, "UnsubscribeConfirmation", headerMessageID, field(p.body, "MessageId"),
			headerTopicARN, orders.ARN(), headerSubscriptionARN, sub.ARN, headerContentType, plainText))
		equal(t, n.status(sub).State, Deleted)
		equal(t, n.status(sub).Notice, "1 message was dropped, most recently because the endpoint has unsubscribed.")

		equal(t, must(n.confirm(p)).ARN, sub.ARN)
		n.publish("again")
		equal(t, n.posted().body, "again")

		check(t, n.unsubscribe(owner, sub))
		equal(t, len(n.hook.take()), 0)
		wantError(t, n.UnsubscribeByLink(n.ctx(), orders, n.subscribe(orders, "q").ID, ""), ErrAuthenticated)
	})
}

func TestSubscribingAfterTheLinkKeepsTheDeadLetters(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.queue("dead")
		sub := n.confirmedHook(RawMessageDelivery, "true", RedrivePolicy, redriveTo("dead"))
		n.hook.respondWith(consumer.Failed)
		n.publish("waits")
		n.posted()
		check(t, n.UnsubscribeByLink(n.ctx(), orders, sub.ID, ""))
		n.subscribeHook()
		advanceTime(time.Hour)
		n.wantBodies("dead", "waits")
	})
}

// secondsBetween returns the seconds between posts, which must all be the same request.
func secondsBetween(t *testing.T, posts []post) (seconds []int) {
	t.Helper()
	for i, p := range posts[1:] {
		equal(t, p.body, posts[0].body)
		equal(t, p.headers, posts[0].headers)
		seconds = append(seconds, int(p.at.Sub(posts[i].at).Round(time.Second).Seconds()))
	}
	return seconds
}

func TestRetriesEndInTheDeadLetterQueue(t *testing.T) {
	const phases = `{"healthyRetryPolicy":{"numRetries":6,"minDelayTarget":2,"maxDelayTarget":60,"numNoDelayRetries":1,"numMinDelayRetries":1,"numMaxDelayRetries":1}}`
	for name, test := range map[string]struct {
		result      consumer.ResultKind
		raw, policy string
		want        []int
	}{
		"Failed":    {consumer.Failed, "false", "", []int{20, 20, 20}},
		"Unreached": {consumer.Unreached, "true", "", []int{20, 20, 20}},
		"TimedOut":  {consumer.TimedOut, "true", phases, []int{0, 2, 2, 31, 60, 60}},
		"Crashed":   {consumer.Crashed, "true", `{"healthyRetryPolicy":{"numRetries":0,"minDelayTarget":1,"maxDelayTarget":1}}`, nil},
	} {
		t.Run(name, func(t *testing.T) {
			inFakeTime(t, func(t *testing.T) {
				n := start(t)
				n.queue("dead")
				sub := n.confirmedHook(RawMessageDelivery, test.raw, DeliveryPolicy, test.policy, RedrivePolicy, redriveTo("dead"))
				n.hook.respondWith(test.result)
				n.publish("m")
				advanceTime(time.Hour)
				posts := n.hook.take()
				equal(t, secondsBetween(t, posts), test.want)

				letter := n.received("dead")
				equal(t, letter.Message, engine.Message{ID: letter.ID, Body: posts[0].body, Sender: senderID})
				equal(t, letter.Source, engine.QueueName{})
				equal(t, letter.Receives, 1)
				dead := must(n.engine.Open(n.ctx(), owner, engine.ActionPeek, named("dead")))
				equal(t, must(dead.Peek(n.ctx(), engine.PeekParams{})).Messages[0].LastError, "it was down")
				s := n.status(sub)
				equal(t, []any{s.Counts, s.Waiting, s.Lost}, []any{Counts{DeadLettered: 1}, int64(0), false})
				contains(t, s.Notice, "1 message was moved to the dead-letter queue, most recently because the endpoint https://hook.example has failed")
				contains(t, n.log.String(), "topic=orders")
				equal(t, strings.Contains(n.log.String(), "queue="), false)
			})
		})
	}
}

func TestMaxReceivesPerSecondSpacesRequests(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.confirmedHook(RawMessageDelivery, "true")
		check(t, n.configure(orders, DeliveryPolicy, `{"http":{"defaultThrottlePolicy":{"maxReceivesPerSecond":4}}}`))
		advanceTime(time.Minute)
		for range 20 {
			n.publish("m")
		}
		advanceTime(1900 * time.Millisecond)
		equal(t, len(n.hook.take()), 8)

		check(t, n.configure(orders, DeliveryPolicy, ""))
		advanceTime(200 * time.Millisecond)
		equal(t, len(n.hook.take()), 12)
	})
}

func TestDeadLetterOfMoreThanOneMiB(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.queue("dead")
		n.confirmedHook(RedrivePolicy, redriveTo("dead"))
		n.hook.respondWith(consumer.Failed)
		n.publish(strings.Repeat("\x01", DefaultMessageBytes))
		advanceTime(time.Hour)
		letter := n.received("dead")
		equal(t, letter.Body, n.hook.take()[0].body)
		equal(t, []any{len(letter.Body) > engine.ChunkBytes, len(letter.Attributes), letter.Source}, []any{true, 0, engine.QueueName{}})
	})
}

func TestRawDeadLetterMayHaveControlCharacters(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.queue("dead")
		n.confirmedHook(RawMessageDelivery, "true", RedrivePolicy, redriveTo("dead"))
		n.hook.respondWith(consumer.Failed)
		n.publish("a\x01")
		advanceTime(time.Hour)
		n.wantBodies("dead", "a\x01")
	})
}

func TestCopyStaysUntilItsDeadLetterIsStored(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.queue("dead")
		n.confirmedHook(RawMessageDelivery, "true", RedrivePolicy, redriveTo("dead"))
		n.hook.respondWith(consumer.Failed)
		n.publish("m")
		advanceTime(50 * time.Second) // until before the last attempt
		n.store.once("Edit", func() error { return errStore })
		advanceTime(time.Hour)
		equal(t, secondsBetween(t, n.hook.take()), []int{20, 20, 20, 60})
		n.wantBodies("dead", "m")
	})
}

func TestLastFailureWithoutADeadLetterQueueIsADrop(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		sub := n.confirmedHook(RawMessageDelivery, "true")
		n.hook.respondWith(consumer.Failed)
		n.publish("private")
		advanceTime(time.Second)
		equal(t, n.status(sub).Notice, "Deliveries to the endpoint https://hook.example are failing and will be retried.")
		advanceTime(time.Hour)
		contains(t, n.status(sub).Notice, "1 message was dropped, most recently because the endpoint https://hook.example has failed 4 times")
		contains(t, n.log.String(), "a topic has dropped a copy")
		for _, secret := range []string{"private", "hush"} {
			equal(t, strings.Contains(n.log.String(), secret), false)
		}
	})
}

func TestConfirmationIsRetriedAndNeverADeadLetter(t *testing.T) {
	for _, confirms := range []bool{false, true} {
		t.Run(fmt.Sprint(confirms), func(t *testing.T) {
			inFakeTime(t, func(t *testing.T) {
				n := start(t)
				n.queue("dead")
				n.hook.respondWith(consumer.Failed)
				sub := n.subscribeHook(RedrivePolicy, redriveTo("dead"))
				first := n.posted()
				if confirms {
					must(n.confirm(first))
				}
				advanceTime(time.Hour)
				equal(t, secondsBetween(t, append([]post{first}, n.hook.take()...)), []int{20, 20, 20})
				n.wantBodies("dead", "")
				equal(t, strings.Contains(n.status(sub).Notice, "the confirmation did not arrive"), !confirms)
			})
		})
	}
}

func TestConfirmationKeepsTheContentTypeOfItsSubscribe(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders, DeliveryPolicy, `{"http":{"defaultRequestPolicy":{"headerContentType":"application/json"}}}`)
		n.hook.respondWith(consumer.Failed)
		n.subscribeHook()
		first := n.posted()
		check(t, n.configure(orders, DeliveryPolicy, ""))
		n.hook.respondWith("")
		advanceTime(time.Minute)
		equal(t, n.posted().headers[headerContentType], "application/json")
		must(n.confirm(first))
		n.publish("m")
		equal(t, n.posted().headers[headerContentType], plainText)
	})
}

func TestStoredMessageCannotAddHeaders(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.confirmedHook()
		m := engine.NewMessage{Message: engine.Message{Body: "m", Attributes: asAttributes(pairs("Cookie", "theirs"))}}
		must(n.store.Send(n.ctx(), engine.SendParams{Queue: n.backlogQueues()[0].ID, Messages: []engine.NewMessage{m}}))
		equal(t, n.posted().headers["Cookie"], "")
	})
}

func TestQueueOfAnotherAccountConfirms(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(fifo)
		const theirs = "arn:aws:sqs:us-east-1:" + stranger + ":"
		n.queue(theirs + "q.fifo")
		n.subscribe(fifo, theirs+"q.fifo")
		m := n.received(theirs + "q.fifo")
		equal(t, m.Group, "Subscription")
		equal(t, must(n.confirm(post{body: m.Body})).State, Confirmed)

		n.queue(theirs+"small", func(s *engine.Settings) { s.MaxMessageBytes = 1024 })
		n.subscribe(fifo, theirs+"small")
		equal(t, len(n.received(theirs+"small").Body) > 1024, true)
	})
}

func TestBacklogSurvivesARestart(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.confirmedHook()
		n.hook.respondWith(consumer.Failed)
		n.publish("m")
		first := n.posted()
		n.stop()
		restarted := start(t, n.sameData)
		advanceTime(time.Hour)
		equal(t, secondsBetween(t, []post{first, restarted.posted()}), []int{20})
	})
}

func TestURLIsOnlyInItsRecord(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		sub := n.confirmedHook()
		stored := fmt.Sprint(n.open(engine.ActionInspect, orders).queue, n.backlogQueues()[0], n.o.Consumers.List()[0].Address)
		equal(t, strings.Contains(stored, "hush"), false)
		equal(t, must(n.EndpointOf(n.ctx(), sub)), "https://ann:****@hook.example/path?token=hush")
		equal(t, must(n.subscribeAs(owner, orders, HTTPS, hookURL+"2")).ID == sub.ID, false)
	})
}

func TestBacklogsUseTheTopicEncryptionKey(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders, KMSMasterKeyID, "first")
		n.store.once("CreateQueue", func() error { return n.configure(orders, KMSMasterKeyID, "second") })
		must(n.subscribeAs(owner, orders, HTTPS, hookURL))
		equal(t, n.backlogQueues()[0].EncryptionKey(), "second")
		check(t, n.configure(orders, KMSMasterKeyID, "alias/aws/sns"))
		equal(t, n.backlogQueues()[0].EncryptionKey(), engine.ServerKey)
	})
}

func TestFailedSubscribeLeavesNothing(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t, func(s *setup) { s.engine.MaxQueues = 2 })
		n.topic(orders)
		n.store.once("UpdateQueue", func() error { return errStore })
		_, err := n.subscribeAs(owner, orders, HTTPS, hookURL)
		wantError(t, err, errStore)
		n.wantEndpoints(0)

		n.queue("last")
		_, err = n.subscribeAs(owner, orders, HTTPS, hookURL)
		wantCode(t, err, engine.TooManyQueues)
		n.wantEndpoints(0)
	})
}

func TestCanceledSubscribeKeepsItsBacklog(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders)
		ctx, leave := context.WithCancel(n.ctx())
		defer leave()
		n.store.once("after UpdateQueue", func() error {
			leave()
			return ctx.Err()
		})
		_, err := must(n.OpenToSubscribe(ctx, owner, orders, HTTPS, hookURL)).Subscribe(ctx, SubscribeParams{})
		wantError(t, err, context.Canceled)
		n.wantEndpoints(1)
	})
}

func TestConcurrentSubscribesMakeOneSubscription(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders)
		var winner *Subscription
		n.store.once("CreateQueue", func() (err error) {
			winner, err = n.subscribeAs(owner, orders, HTTPS, hookURL)
			return err
		})
		loser := must(n.subscribeAs(owner, orders, HTTPS, hookURL))
		equal(t, loser.ID, winner.ID)
		n.wantEndpoints(1)
	})
}
