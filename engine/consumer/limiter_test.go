package consumer_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

func TestShortOutageReportedAsRetriesCostsNoMessage(t *testing.T) {
	run(t, setup{maxReceives: 5}, func(r *rig) {
		all := byBody{}
		for _, body := range numbered(500, "") {
			all[body] = retry
		}
		e := r.consume(consumer.Settings{}, all.answer)

		// The outage ends before the first retry, which the jitter puts between 10 and 12 seconds. A second failure
		// would delay its messages for another minute.
		r.send(numbered(500, "")...)
		advance(10*time.Second - time.Millisecond)
		r.wantState(consumer.Failing, consumer.ReasonEndpointFailing)
		r.wantEqual("the error", r.status().LastError, "the response asked to retry every message")

		e.answer(accept)
		advance(time.Minute)
		r.wantEqual("Status().Totals.Acked", r.status().Totals.Acked, int64(500))
	})
}

func TestFailingMessageIsIsolated(t *testing.T) {
	run(t, setup{maxReceives: 10}, func(r *rig) {
		r.consume(consumer.Settings{}, poisoned(fail))
		r.send("a", "!", "b")
		advance(time.Hour)
		r.wantMessages("q")
		r.wantMessages("dead", "!#10")
		r.wantState(consumer.Active, "")
	})
}

func TestProbesGetPastBadMessages(t *testing.T) {
	for name, kind := range map[string]engine.Kind{"Standard": engine.Standard, "FIFO": engine.FIFO} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{kind: kind}, func(r *rig) {
				r.consume(consumer.Settings{BatchSize: 1}, poisoned(fail))
				r.send(numbered(40, "!")...)
				advance(time.Minute)
				r.wantState(consumer.Failing, consumer.ReasonEndpointFailing)
				r.send("good")
				advance(3 * time.Minute)
				r.wantEqual("Status().Totals.Acked", r.status().Totals.Acked, int64(1))
			})
		})
	}
}

func TestUncountedRetriesDoNotStarveOtherMessages(t *testing.T) {
	for name, failure := range map[string]handler{"Throttled": throttle, "LastReceive": fail} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{maxReceives: 1, sqlite: true}, func(r *rig) {
				r.consume(consumer.Settings{}, poisoned(failure))
				r.send(numbered(200, "!")...)
				advance(10 * time.Minute)
				r.send("good")
				advance(30 * time.Second) // each throttled request pauses for 0.1 s
				r.wantEqual("Status().Totals.Acked", r.status().Totals.Acked, int64(1))
			})
		})
	}
}

func TestBadHeadAfterAnOutage(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 3}, func(r *rig) {
		e := r.consume(consumer.Settings{}, refuse)
		r.send("a!", "a2")
		advance(time.Minute)
		e.answer(poisoned(fail))
		advance(time.Hour)
		r.wantMessages("q")
		r.wantMessages("dead", "a!#3")
	})
}

func TestRunOfBadMessagesDoesNotStopItsGroupForGood(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 100}, func(r *rig) {
		r.consume(consumer.Settings{BatchSize: 1, MaxRetries: new(2)}, func(ctx context.Context, b consumer.Batch) consumer.Result {
			if b.Messages[0].Body == "a6" {
				return accept(ctx, b)
			}
			return fail(ctx, b)
		})
		r.send("a1", "a2", "a3", "a4", "a5", "a6")
		advance(10 * time.Minute)
		r.wantMessages("q")
		r.wantMessages("dead", "a1#3", "a2#3", "a3#3", "a4#3", "a5#3")
	})
}

func TestThrottlingHalvesTheConcurrencyAndSuccessRestoresIt(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		e := r.consume(consumer.Settings{MaxConcurrency: 8, RetryDelay: new(time.Hour)}, accept)
		var limits []int
		for _, h := range []handler{accept, fail, throttleForLong, throttleForLong, throttleForLong, throttleForLong, accept, accept} {
			e.answer(h)
			r.send("a")
			advance(time.Second)
			limits = append(limits, r.status().ConcurrencyLimit)
		}
		r.wantEqual("the limits", limits, []int{8, 8, 4, 2, 1, 1, 2, 3})

		r.consume(consumer.Settings{MaxConcurrency: 4}, accept)
		r.wantEqual("the limit after an update", r.status().ConcurrencyLimit, 4)
	})
}

func TestThrottlingPausesBriefly(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		e := r.consume(consumer.Settings{}, throttle)
		r.send("a")
		r.send("b")
		advance(time.Second / 2)
		e.wantBatches("0s a", "100ms b")
	})
}

func TestUnreachedCostsNoReceive(t *testing.T) {
	run(t, setup{maxReceives: 1}, func(r *rig) {
		e := r.consume(consumer.Settings{}, refuse)
		r.send("a", "b")
		advance(time.Hour)
		r.wantState(consumer.Failing, consumer.ReasonEndpointFailing)
		r.wantEqual("the pause", r.status().Recent[0].RetryIn, 3*time.Second)
		r.wantMessages("q", "a#0", "b#0")

		e.answer(accept)
		advance(3 * time.Second)
		r.wantEqual("Status().Totals.Acked", r.status().Totals.Acked, int64(2))
		r.wantState(consumer.Active, "")
		r.wantEqual("the writes to the store", r.store.writes.Load(), int64(2))
	})
}

func TestFailingConsumerPacesOnlyNewMessages(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		settings := consumer.Settings{RetryDelay: new(time.Hour)}
		e := r.consume(settings, fail)
		for range 10 {
			r.wantState(consumer.Active, "")
			r.send("a")
		}
		r.wantState(consumer.Failing, consumer.ReasonEndpointFailing)

		e.take()
		r.send("b", "c")
		advance(100 * time.Second)
		r.send("d", "e")
		advance(500 * time.Second)
		e.wantBatches("0s b", "100ms c", "1m40s d", "1m41s e")

		r.restart()
		e = r.consume(settings, fail)
		r.send("f", "g")
		advance(time.Minute)
		e.wantBatches("10m0s f", "10m3s g")

		advance(49 * time.Minute)
		retries, _ := e.take()
		r.wantEqual("retries at the hour", len(retries), 11)
	})
}

func TestAllowanceLimitsDeadLetters(t *testing.T) {
	for name, c := range map[string]struct {
		then func(*rig)
		want int
	}{
		"HoldsTen":         {func(r *rig) { r.send("!") }, 10},
		"RegainsWithTime":  {func(*rig) { advance(9 * time.Minute) }, 11},
		"OutcomeNeedsNone": {func(r *rig) { r.send("dead", "dead", "dead") }, 13},
		"RegainsBySuccess": {func(r *rig) {
			r.send("a", "b")
			r.send("!", "!")
		}, 11},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{maxReceives: 1}, func(r *rig) {
				r.consume(consumer.Settings{BatchSize: 20}, byBody{"!": retry, "dead": {Action: consumer.DeadLetter}}.answer)
				r.send("success with a full allowance")
				r.send(slices.Repeat([]string{"!"}, 15)...)
				r.wantEqual("the reason", r.status().Keeping.Reason, consumer.KeptByAllowance)
				c.then(r)
				r.wantEqual("dead letters", len(r.peek("dead")), c.want)
			})
		})
	}
}
