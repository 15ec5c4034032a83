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
		wantEqual(t, "the request's headers", first.headers, pairs(headerMessageType, "SubscriptionConfirmation", headerMessageID, field(first.body, "MessageId"),
			headerTopicARN, orders.ARN(), headerContentType, plainText))
		token := field(first.body, "Token")
		wantEqual(t, "the token's length", len(token), 224)
		wantEqual(t, "the field SubscribeURL", field(first.body, "SubscribeURL"), "http://server/?Action=ConfirmSubscription&TopicArn="+orders.ARN()+"&Token="+token)
		n.publish("too early")
		wantError(t, n.UnsubscribeByLink(n.ctx(), orders, sub.ID, ""), ErrPending)

		wantEqual(t, "the subscription's ID", n.subscribeHook().ID, sub.ID)
		second := n.posted()
		if field(second.body, "Token") == token {
			t.Fatalf("the second confirmation repeats the token %s, want a new one", token)
		}
		wantEqual(t, "the subscription's state", must(n.confirm(first)).State, Confirmed)
		wantEqual(t, "the subscription's ARN", must(n.confirm(second)).ARN, sub.ARN)
		wantEqual(t, "the subscription's state", n.subscribeHook().State, Confirmed)

		sent := n.publish("m")
		p := n.posted()
		wantEqual(t, "the request's body", p.body, "m")
		wantEqual(t, "the request's timeout", p.timeout, 15*time.Second)
		wantEqual(t, "the request's headers", p.headers, pairs(headerMessageType, "Notification", headerMessageID, sent.ID.String(), headerTopicARN, orders.ARN(),
			headerSubscriptionARN, sub.ARN, headerRawDelivery, "true", headerContentType, plainText))
		wantEqual(t, "the subscription's counts", n.status(sub).Counts, Counts{Delivered: 1})
		wantEqual(t, "the log", n.log.String(), "")
	})
}

// The supervisor may start the consumer between the commits of the record and the backlog.
func TestConsumerCanStartBeforeItsBacklogExists(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders)
		n.store.once("CreateQueue", func() error {
			advance(0)
			return nil
		})
		must(n.subscribeAs(owner, orders, HTTPS, hookURL))
		n.posted()
		wantEqual(t, "the log", n.log.String(), "")
	})
}

func TestConfirmationTokenValidation(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		var posts []post
		for range maxTokens + 1 {
			n.subscribeHook()
			posts = append(posts, n.posted())
			advance(time.Hour)
		}

		good := field(posts[maxTokens].body, "Token")
		forged := good[:32] + strings.Repeat("0", 192)
		for _, token := range []string{"", "ab", good + "ab", forged, strings.Repeat("0", 224), field(posts[0].body, "Token")} {
			_, err := n.Confirm(n.ctx(), token, home.Region, false)
			wantError(t, err, ErrUnknownToken)
		}
		_, err := n.Confirm(n.ctx(), good, "eu-west-1", false)
		wantError(t, err, ErrOtherRegion)
		wantNotContains(t, "the stored topic", n.open(engine.ActionInspect, orders).queue.Extra[extraSubscriptions], good[32:])

		advance(time.Until(posts[1].at.Add(48 * time.Hour)))
		_, err = n.confirm(posts[1])
		wantError(t, err, ErrUnknownToken)

		sub := must(n.Confirm(n.ctx(), good, home.Region, true))
		_, err = n.Confirm(n.ctx(), good, home.Region, true)
		wantError(t, err, ErrAuthenticated)
		wantError(t, n.UnsubscribeByLink(n.ctx(), orders, sub.ID, ""), ErrAuthenticated)

		advance(72 * time.Hour)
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
		advance(time.Minute)
		p := n.posted()
		wantEqual(t, "the request's headers", p.headers, pairs(headerMessageType, "UnsubscribeConfirmation", headerMessageID, field(p.body, "MessageId"),
			headerTopicARN, orders.ARN(), headerSubscriptionARN, sub.ARN, headerContentType, plainText))
		wantEqual(t, "the subscription's state", n.status(sub).State, Deleted)
		wantEqual(t, "the notice", n.status(sub).Notice, "1 message was dropped, most recently because the endpoint has unsubscribed.")

		wantEqual(t, "the subscription's ARN", must(n.confirm(p)).ARN, sub.ARN)
		n.publish("again")
		wantEqual(t, "the request's body", n.posted().body, "again")

		check(t, n.unsubscribe(owner, sub))
		wantEqual(t, "requests to the endpoint", len(n.hook.take()), 0)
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
		advance(time.Hour)
		n.wantBodies("dead", "waits")
	})
}

// secondsBetween returns the seconds between posts, which must all be the same request.
func secondsBetween(t *testing.T, posts []post) (seconds []int) {
	t.Helper()
	for i, p := range posts[1:] {
		wantEqual(t, "the request's body", p.body, posts[0].body)
		wantEqual(t, "the request's headers", p.headers, posts[0].headers)
		seconds = append(seconds, int(p.at.Sub(posts[i].at).Round(time.Second).Seconds()))
	}
	return seconds
}

func TestRetriesEndInTheDeadLetterQueue(t *testing.T) {
	const phases = `{"healthyRetryPolicy":{"numRetries":6,"minDelayTarget":2,"maxDelayTarget":60,"numNoDelayRetries":1,"numMinDelayRetries":1,"numMaxDelayRetries":1}}`
	for name, test := range map[string]struct {
		result consumer.ResultKind
		raw    string
		policy string
		want   []int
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
				advance(time.Hour)
				posts := n.hook.take()
				wantEqual(t, "the seconds between attempts", secondsBetween(t, posts), test.want)

				letter := n.received("dead")
				wantEqual(t, "the dead letter's Message", letter.Message, engine.Message{ID: letter.ID, Body: posts[0].body, Sender: senderID})
				wantEqual(t, "the dead letter's Source", letter.Source, engine.QueueName{})
				wantEqual(t, "the dead letter's Receives", letter.Receives, 1)
				dead := must(n.engine.Open(n.ctx(), owner, engine.ActionPeek, named("dead")))
				wantEqual(t, "the dead letter's LastError", must(dead.Peek(n.ctx(), engine.PeekParams{})).Messages[0].LastError, "it was down")

				s := n.status(sub)
				wantEqual(t, "the subscription's counts", s.Counts, Counts{DeadLettered: 1})
				wantEqual(t, "waiting copies", s.Waiting, 0)
				wantEqual(t, "whether the status reports a loss", s.Lost, false)
				wantContains(t, "the notice", s.Notice, "1 message was moved to the dead-letter queue, most recently because the endpoint https://hook.example has failed")
				wantContains(t, "the log", n.log.String(), "topic=orders")
				wantNotContains(t, "the log", n.log.String(), "queue=")
			})
		})
	}
}

func TestMaxReceivesPerSecondSpacesRequests(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.confirmedHook(RawMessageDelivery, "true")
		check(t, n.configure(orders, DeliveryPolicy, `{"http":{"defaultThrottlePolicy":{"maxReceivesPerSecond":4}}}`))
		advance(time.Minute)
		for range 20 {
			n.publish("m")
		}
		advance(1900 * time.Millisecond)
		wantEqual(t, "requests to the endpoint", len(n.hook.take()), 8)

		check(t, n.configure(orders, DeliveryPolicy, ""))
		advance(200 * time.Millisecond)
		wantEqual(t, "requests to the endpoint", len(n.hook.take()), 12)
	})
}

func TestDeadLetterOfMoreThanOneMiB(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.queue("dead")
		n.confirmedHook(RedrivePolicy, redriveTo("dead"))

		n.hook.respondWith(consumer.Failed)
		n.publish(strings.Repeat("\x01", DefaultMessageBytes))
		advance(time.Hour)

		letter := n.received("dead")
		wantEqual(t, "the dead letter's Body", letter.Body, n.hook.take()[0].body)
		if got := len(letter.Body); got <= engine.ChunkBytes {
			t.Fatalf("the dead letter has %d bytes, want more than %d", got, engine.ChunkBytes)
		}
		wantEqual(t, "len(Attributes)", len(letter.Attributes), 0)
		wantEqual(t, "the dead letter's Source", letter.Source, engine.QueueName{})
	})
}

func TestRawDeadLetterMayHaveControlCharacters(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.queue("dead")
		n.confirmedHook(RawMessageDelivery, "true", RedrivePolicy, redriveTo("dead"))
		n.hook.respondWith(consumer.Failed)
		n.publish("a\x01")
		advance(time.Hour)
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
		advance(50 * time.Second) // until before the last attempt
		n.store.once("Edit", func() error { return errStore })
		advance(time.Hour)

		wantEqual(t, "the seconds between attempts", secondsBetween(t, n.hook.take()), []int{20, 20, 20, 60})
		n.wantBodies("dead", "m")
	})
}

func TestLastFailureWithoutADeadLetterQueueIsADrop(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		sub := n.confirmedHook(RawMessageDelivery, "true")
		n.hook.respondWith(consumer.Failed)

		n.publish("private")
		advance(time.Second)
		wantEqual(t, "the notice", n.status(sub).Notice, "Deliveries to the endpoint https://hook.example are failing and will be retried.")

		advance(time.Hour)
		wantContains(t, "the notice", n.status(sub).Notice, "1 message was dropped, most recently because the endpoint https://hook.example has failed 4 times")
		wantContains(t, "the log", n.log.String(), "a topic has dropped a copy")
		for _, secret := range []string{"private", "hush"} {
			wantNotContains(t, "the log", n.log.String(), secret)
		}
	})
}

func TestConfirmationIsRetriedAndNeverADeadLetter(t *testing.T) {
	for _, confirms := range []bool{false, true} {
		t.Run(fmt.Sprint("Confirms=", confirms), func(t *testing.T) {
			inFakeTime(t, func(t *testing.T) {
				n := start(t)
				n.queue("dead")
				n.hook.respondWith(consumer.Failed)
				sub := n.subscribeHook(RedrivePolicy, redriveTo("dead"))
				first := n.posted()
				if confirms {
					must(n.confirm(first))
				}

				advance(time.Hour)
				wantEqual(t, "the seconds between attempts", secondsBetween(t, append([]post{first}, n.hook.take()...)), []int{20, 20, 20})
				n.wantBodies("dead", "")
				wantEqual(t, "whether the notice reports a lost confirmation", strings.Contains(n.status(sub).Notice, "the confirmation did not arrive"), !confirms)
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
		advance(time.Minute)
		wantEqual(t, "the content type", n.posted().headers[headerContentType], "application/json")

		must(n.confirm(first))
		n.publish("m")
		wantEqual(t, "the content type", n.posted().headers[headerContentType], plainText)
	})
}

func TestStoredMessageCannotAddHeaders(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.confirmedHook()
		m := engine.NewMessage{Message: engine.Message{Body: "m", Attributes: asAttributes(pairs("Cookie", "theirs"))}}
		must(n.store.Send(n.ctx(), engine.SendParams{Queue: n.backlogQueues()[0].ID, Messages: []engine.NewMessage{m}}))
		wantEqual(t, "Cookie", n.posted().headers["Cookie"], "")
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
		wantEqual(t, "the confirmation's group", m.Group, "Subscription")
		wantEqual(t, "the subscription's state", must(n.confirm(post{body: m.Body})).State, Confirmed)

		n.queue(theirs+"small", func(s *engine.Settings) { s.MaxMessageBytes = 1024 })
		n.subscribe(fifo, theirs+"small")
		if got := len(n.received(theirs + "small").Body); got <= 1024 {
			t.Fatalf("the confirmation has %d bytes, want more than the queue's limit of 1024", got)
		}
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
		advance(time.Hour)
		wantEqual(t, "the seconds between attempts", secondsBetween(t, []post{first, restarted.posted()}), []int{20})
	})
}

func TestURLIsOnlyInItsRecord(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		sub := n.confirmedHook()
		stored := fmt.Sprint(n.open(engine.ActionInspect, orders).queue, n.backlogQueues()[0], n.options.Consumers.List()[0].Address)
		wantNotContains(t, "the stored topic", stored, "hush")
		wantEqual(t, "EndpointOf", must(n.EndpointOf(n.ctx(), sub)), "https://ann:****@hook.example/path?token=hush")
		if must(n.subscribeAs(owner, orders, HTTPS, hookURL+"2")).ID == sub.ID {
			t.Fatalf("Subscribe with another URL returned the existing subscription %s, want a new one", sub.ID)
		}
	})
}

func TestBacklogsUseTheTopicEncryptionKey(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders, KMSMasterKeyID, "first")
		n.store.once("CreateQueue", func() error { return n.configure(orders, KMSMasterKeyID, "second") })
		must(n.subscribeAs(owner, orders, HTTPS, hookURL))
		wantEqual(t, "EncryptionKey", n.backlogQueues()[0].EncryptionKey(), "second")
		check(t, n.configure(orders, KMSMasterKeyID, "alias/aws/sns"))
		wantEqual(t, "EncryptionKey", n.backlogQueues()[0].EncryptionKey(), engine.ServerKey)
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
		wantEqual(t, "the subscription's ID", loser.ID, winner.ID)
		n.wantEndpoints(1)
	})
}
