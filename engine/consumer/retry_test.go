package consumer_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

func withRetryAfter(d time.Duration, h handler) handler {
	return func(ctx context.Context, b consumer.Batch) consumer.Result {
		res := h(ctx, b)
		res.RetryAfter = d
		return res
	}
}

func TestRetryDelays(t *testing.T) {
	const s, m, h = time.Second, time.Minute, time.Hour
	type delays = []time.Duration
	requested := byBody{"a": {Action: consumer.Retry, Delay: new(3 * s)}}.answer
	for name, c := range map[string]struct {
		setup      setup
		age        time.Duration
		retryDelay *time.Duration
		handler    handler
		want       delays
		hasJitter  bool
	}{
		"Schedule":                  {handler: fail, want: delays{10 * s, m, 5 * m, 5 * m}, hasJitter: true},
		"ScheduleWithinRetention":   {setup: setup{retention: m}, handler: fail, want: delays{6 * s, 6 * s}},
		"Setting":                   {retryDelay: new(s), handler: fail, want: delays{s, s}},
		"RetryAfterBeforeSetting":   {retryDelay: new(s), handler: withRetryAfter(2*s, fail), want: delays{2 * s}},
		"OutcomeBeforeRetryAfter":   {handler: withRetryAfter(m, requested), want: delays{3 * s}},
		"RetryAfterWithinRetention": {setup: setup{retention: h}, handler: withRetryAfter(h, fail), want: delays{6 * m}},
		"Kept": {
			setup:      setup{maxReceives: 1},
			retryDelay: new(s),
			handler:    throttleForLong,
			want:       delays{5 * m, 5 * m, 5 * m},
			hasJitter:  true,
		},
		"KeptByAge":           {setup: setup{maxReceives: 1}, age: 100 * m, handler: throttle, want: delays{10 * m, 11 * m}},
		"KeptByRetryAfter":    {setup: setup{maxReceives: 1}, handler: withRetryAfter(h, throttle), want: delays{h}},
		"KeptWithinRetention": {setup: setup{maxReceives: 1, retention: 10 * m}, handler: withRetryAfter(h, throttle), want: delays{m}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, c.setup, func(r *rig) {
				r.send("a")
				advance(c.age)
				r.consume(consumer.Settings{RetryDelay: c.retryDelay}, c.handler)

				hasJitter := false
				for _, want := range c.want {
					wait := time.Until(r.peek("q")[0].Until)
					if wait < want-time.Millisecond || wait > want*12/10 {
						r.t.Errorf("the retry comes after %v, want %v", wait, want)
					}
					hasJitter = hasJitter || wait > want
					advance(wait)
				}
				r.wantEqual("whether the delay has jitter", hasJitter, c.hasJitter)
			})
		})
	}
}

func TestRetriesGoAloneAndSkipTheBatchTimeout(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		e := r.consume(consumer.Settings{MaxConcurrency: 1, BatchTimeout: time.Minute, RetryDelay: new(time.Second)}, fail)
		r.send("a", "b")
		advance(time.Minute)
		e.answer(accept)
		advance(time.Minute)
		r.send("c", "d")
		advance(time.Hour)
		e.wantBatches("1m0s a b", "1m1s a#2", "1m1s b#2", "3m0s c d")
	})
}

func TestDeadLettersAreNewToTheirOwnConsumer(t *testing.T) {
	run(t, setup{maxReceives: 1}, func(r *rig) {
		r.consume(consumer.Settings{}, fail)
		r.send("a", "b")
		r.put(consumer.Spec{ID: "dead", Queue: named("dead")}, accept).wantBatches("0s a#2 b#2")
	})
}

func TestOldMessagesAreNotKept(t *testing.T) {
	for name, c := range map[string]struct {
		retention time.Duration
		age       time.Duration
		want      int
	}{
		"YoungerThanSixHours":   {96 * time.Hour, 6*time.Hour - time.Second, 0},
		"SixHours":              {96 * time.Hour, 6 * time.Hour, 10},
		"BelowHalfTheRetention": {2 * time.Hour, time.Hour - time.Second, 0},
		"HalfTheRetention":      {2 * time.Hour, time.Hour, 15},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{maxReceives: 1, retention: c.retention}, func(r *rig) {
				r.send(numbered(15, "")...)
				advance(c.age)
				r.consume(consumer.Settings{BatchSize: 15}, throttle)
				r.wantEqual("dead letters", len(r.peek("dead")), c.want)
			})
		})
	}
}

func TestKeptMessageSurvivesACrash(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 1, sqlite: true}, func(r *rig) {
		r.consume(consumer.Settings{}, withRetryAfter(time.Hour, throttle))
		r.send("a1", "a2")
		r.crash()
		e := r.consume(consumer.Settings{}, accept)
		r.wantEqual("the reason", r.status().Keeping.Reason, consumer.KeptWhileThrottled)
		advance(time.Hour)
		e.wantBatches("1h0m0s a1 a2")
	})
}

func TestStatusReportsKeptMessagesUntilTheyAreDelivered(t *testing.T) {
	run(t, setup{maxReceives: 1}, func(r *rig) {
		e := r.consume(consumer.Settings{}, throttleForLong)
		r.send("a")
		for range 20 {
			advance(time.Minute)
			r.wantEqual("the reason", r.status().Keeping.Reason, consumer.KeptWhileThrottled)
		}
		e.answer(accept)
		advance(8 * time.Minute)
		r.wantEqual("the reason", r.status().Keeping.Reason, consumer.KeepReason(""))
	})
}

func TestMessageReceivedElsewhereGetsOneAttempt(t *testing.T) {
	run(t, setup{maxReceives: 5}, func(r *rig) {
		r.send("a")
		must(r.open("q", engine.ActionReceive).Receive(r.t.Context(), engine.ReceiveParams{Max: 1}))
		e := r.consume(consumer.Settings{MaxRetries: new(0)}, fail)
		advance(time.Hour)
		e.wantBatches("20s a#2")
		r.wantMessages("dead", "a#2")
	})
}

func TestFunctionsRetryWholeBatchesWithoutAnAllowance(t *testing.T) {
	for name, kind := range map[string]engine.Kind{"Standard": engine.Standard, "FIFO": engine.FIFO} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{kind: kind, maxReceives: 12}, func(r *rig) {
				e := r.consume(consumer.Settings{BatchSize: 15, PlainRetries: true, RetryAfterVisibility: true}, fail)
				r.send(numbered(15, "x")...)
				advance(12 * 20 * time.Second)
				_, sizes := e.take()
				r.wantEqual("the batches", sizes, slices.Repeat([]int{15}, 12))
				r.wantEqual("dead letters", len(r.peek("dead")), 15)
				r.wantState(consumer.Active, "")
			})
		})
	}
}
