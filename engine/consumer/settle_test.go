package consumer_test

import (
	"context"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

func TestOutcomes(t *testing.T) {
	run(t, setup{maxReceives: 5}, func(r *rig) {
		e := r.consume(consumer.Settings{RetryDelay: new(7 * time.Second)}, byBody{
			"retry": retry,
			"soon":  {Action: consumer.Retry, Delay: new(time.Second)},
			"late":  {Action: consumer.Retry, Delay: new(24 * time.Hour)},
			"dead":  {Action: consumer.DeadLetter},
		}.answer)

		r.send("ack", "retry", "soon", "late", "dead")
		rec := r.status().Recent[0]
		r.wantEqual("the record's tally", rec.Tally, consumer.Tally{Acked: 1, Retried: 3, DeadLettered: 1})
		r.wantEqual("the record's RetryIn", rec.RetryIn, time.Second)

		e.answer(accept)
		advance(24 * time.Hour)
		e.wantBatches("0s ack retry soon late dead", "1s soon#2", "7s retry#2", "12h0m0s late#2")
		r.wantMessages("dead", "dead#1")
	})
}

func TestExhaustedRetries(t *testing.T) {
	for name, c := range map[string]struct {
		maxReceives int
		settings    consumer.Settings
		handler     handler
		want        []string
	}{
		"MaxRetries": {9, consumer.Settings{MaxRetries: new(2), RetryDelay: new(time.Duration(0))}, fail, []string{"0s a", "0s a#2", "0s a#3"}},
		"Redrive":    {3, consumer.Settings{RetryDelay: new(time.Second)}, fail, []string{"0s a", "1s a#2", "2s a#3"}},
		"ZeroOverrides": {
			3,
			consumer.Settings{RetryDelay: new(time.Minute)},
			byBody{"a": {Action: consumer.Retry, Delay: new(time.Duration(0))}}.answer,
			[]string{"0s a", "0s a#2", "0s a#3"},
		},
		"Visibility": {3, consumer.Settings{RetryAfterVisibility: true}, after(5*time.Second, fail), []string{"0s a", "20s a#2", "40s a#3"}},
		"NoAnswer":   {2, consumer.Settings{RequestTimeout: time.Second, RetryDelay: new(time.Second)}, after(time.Hour, accept), []string{"0s a", "14s a#2"}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{maxReceives: c.maxReceives}, func(r *rig) {
				e := r.consume(c.settings, c.handler)
				r.send("a")
				advance(time.Hour)
				e.wantBatches(c.want...)
				r.wantEqual("dead letters", len(r.peek("dead")), 1)
			})
		})
	}
}

func TestNothingIsDeletedWithoutADeadLetterQueue(t *testing.T) {
	run(t, setup{maxReceives: 2}, func(r *rig) {
		r.check(r.open("dead", engine.ActionDelete).Delete(r.t.Context()))
		r.consume(consumer.Settings{MaxRetries: new(0), RetryDelay: new(time.Second)}, byBody{"a": {Action: consumer.DeadLetter}}.answer)
		r.send("a")
		advance(3 * time.Second)
		r.wantMessages("q", "a#4")
	})
}

func TestHandlerChangesByReceiptHandleArePreserved(t *testing.T) {
	run(t, setup{maxReceives: 9}, func(r *rig) {
		hide := func(ctx context.Context, b consumer.Batch, d time.Duration) {
			changes := []engine.HandleChange{{Handle: b.Messages[0].Handle, Timeout: d}}
			must(r.open("q", engine.ActionChangeVisibility).ChangeVisibility(ctx, engine.ChangeHandlesParams{Changes: changes}))
		}

		// With a second slot, the consumer would compete with the test's own receive for the released message.
		e := r.consume(consumer.Settings{MaxConcurrency: 1}, func(ctx context.Context, b consumer.Batch) consumer.Result {
			hide(ctx, b, time.Hour)
			return fail(ctx, b)
		})
		r.send("a")

		e.answer(func(ctx context.Context, b consumer.Batch) consumer.Result {
			hide(ctx, b, 0)
			must(r.open("q", engine.ActionReceive).Receive(ctx, engine.ReceiveParams{Max: 1}))
			return byBody{"a": {Action: consumer.DeadLetter}}.answer(ctx, b)
		})
		advance(time.Hour)

		e.wantBatches("0s a", "1h0m0s a#2")
		r.wantMessages("q", "a#3") // it is the pull receive's now
	})
}

func TestOnlyTheFailingGroupWaits(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 2}, func(r *rig) {
		e := r.consume(consumer.Settings{RetryDelay: new(time.Second)}, byBody{"a2": retry, "a4": {Action: consumer.Ack}}.answer)
		r.send("a1", "a2", "a3", "a4", "b1")
		r.send("a5", "b2")
		advance(time.Minute)
		e.wantBatches("0s a1 a2 a3 a4 b1", "0s b2", "1s a2#2", "1s a3 a5")
		r.wantMessages("dead", "a2#2")
	})
}

func TestSkippedRestOfAGroupIsRedelivered(t *testing.T) {
	for name, action := range map[string]consumer.Action{"DeadLetter": consumer.DeadLetter, "Retry": consumer.Retry} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{kind: engine.FIFO, maxReceives: 1}, func(r *rig) {
				e := r.consume(consumer.Settings{}, byBody{"a2": {Action: action}}.answer)
				r.send("a1", "a2", "a3", "b1")
				advance(time.Minute)
				e.wantBatches("0s a1 a2 a3 b1", "0s a3")
			})
		})
	}
}

func TestDeadLettersOfAGroupKeepTheirOrder(t *testing.T) {
	for name, outcomes := range map[string]byBody{
		"RetryFirst":      {"a1": retry, "a2": {Action: consumer.DeadLetter}},
		"DeadLetterFirst": {"a1": {Action: consumer.DeadLetter}, "a2": retry},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{kind: engine.FIFO, maxReceives: 1}, func(r *rig) {
				r.consume(consumer.Settings{}, outcomes.answer)
				r.send("a1", "a2")
				advance(time.Hour)
				r.wantMessages("dead", "a1#1", "a2#1")
			})
		})
	}
}

func TestMessagesRetriedBehindABadMessageAreIsolated(t *testing.T) {
	for name, kind := range map[string]engine.Kind{"Standard": engine.Standard, "FIFO": engine.FIFO} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{kind: kind, maxReceives: 3}, func(r *rig) {
				r.consume(consumer.Settings{}, func(ctx context.Context, b consumer.Batch) consumer.Result {
					untried := byBody{}
					for _, m := range b.Messages {
						if m.Body == "a2" || len(untried) > 0 {
							untried[m.Body] = retry
						}
					}
					return untried.answer(ctx, b)
				})

				r.send("a1", "a2", "a3", "b1")
				advance(time.Hour)
				r.wantMessages("q")
				r.wantMessages("dead", "a2#3")
			})
		})
	}
}

func TestRetryWithZeroDelayDoesNotSpin(t *testing.T) {
	run(t, setup{maxReceives: 200}, func(r *rig) {
		r.consume(consumer.Settings{}, byBody{"a": {Action: consumer.Retry, Delay: new(time.Duration(0))}}.answer)
		r.send("a")
		advance(3 * time.Second)
		r.wantMessages("q", "a#104")
	})
}

func TestMessagesThatAFailingHandlerDeletedCountAsAcknowledged(t *testing.T) {
	for name, test := range map[string]struct {
		kind    engine.Kind
		respond handler
	}{
		"the whole batch fails":           {kind: engine.Standard, respond: fail},
		"behind a failure of their group": {kind: engine.FIFO, respond: byBody{"a1": retry}.answer},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{kind: test.kind, maxReceives: 9}, func(r *rig) {
				r.consume(consumer.Settings{}, func(ctx context.Context, b consumer.Batch) consumer.Result {
					p := engine.AcknowledgeHandlesParams{Handles: []string{b.Messages[1].Handle}}
					must(r.open("q", engine.ActionAcknowledge).Acknowledge(ctx, p))
					return test.respond(ctx, b)
				})
				r.send("a1", "a2", "a3")
				advance(time.Second)
				r.wantEqual("the tally", r.status().Totals.Tally, consumer.Tally{Acked: 1, Retried: 2})
			})
		})
	}
}
