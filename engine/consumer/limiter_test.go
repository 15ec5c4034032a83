package consumer_test

import (
	"context"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

func TestConcurrencyGrowsAndShrinks(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchSize: 1, MaxConcurrency: 6, RetryDelay: time.Hour}, after(time.Second, accept))
		r.send(numbered(25, "")...)
		for _, want := range []int{1, 2, 4, 6, 6, 6, 0} {
			r.equal("batches out", r.status().Busy, want)
			pass(time.Second)
		}
		e.answer(byBody{"a": retry}.answer)
		r.send("a")
		r.equal("the window after a retry", r.status().Window, 6)
		e.answer(fail)
		r.send("b")
		r.equal("the window after a failure", r.status().Window, 3)
	})
}

func TestUnreachedCostsNoReceive(t *testing.T) {
	run(t, setup{maxReceives: 1}, func(r *rig) {
		e := r.consume(consumer.Settings{}, refuse)
		r.send("a", "b")
		pass(3 * time.Minute)
		e.got("0s a b", "50ms a b", "150ms a b", "350ms a b", "750ms a b",
			"1.75s a", "3.75s a", "7.75s a", "15.75s a", "31.75s a", "1m3.75s a", "2m3.75s a")
		r.is(consumer.Failing, consumer.ReasonEndpointFailing)
		e.answer(accept)
		pass(time.Minute)
		e.got("3m3.75s a", "3m3.75s b")
		r.is(consumer.Active, "")
		r.equal("writes", r.store.writes.Load(), int64(2))
	})
}

func TestBrokenEndpointDrainsNoBacklog(t *testing.T) {
	run(t, setup{maxReceives: 2, options: consumer.Options{AutoPause: 20 * time.Minute}}, func(r *rig) {
		r.consume(consumer.Settings{}, fail)
		r.send(numbered(100, "")...)
		pass(15 * time.Minute)
		r.restart()
		e := r.consume(consumer.Settings{}, fail)
		r.is(consumer.Failing, consumer.ReasonEndpointFailing)
		pass(7 * time.Minute)
		r.is(consumer.Paused, consumer.ReasonEndpointFailing)
		receives := map[int]int{}
		for _, m := range r.peek("q") {
			receives[m.Receives]++
		}
		r.equal("messages by receives", receives, map[int]int{0: 50, 1: 50})
		e.answer(accept)
		r.ok(r.Resume(r.t.Context(), "q"))
		r.equal("acknowledged", r.status().Totals.Acked, int64(100))
	})
}

func TestBadMessageGoesAloneAndOpensNoBreaker(t *testing.T) {
	run(t, setup{maxReceives: 10}, func(r *rig) {
		r.consume(consumer.Settings{}, poisoned(fail))
		r.send("a", "!", "b")
		pass(time.Hour)
		r.holds("q")
		r.holds("dead", "!#10")
		r.equal("changes of state", r.store.writes.Load(), int64(0))
	})
}

func TestProbesGetPastBadMessages(t *testing.T) {
	for _, kind := range []engine.Kind{engine.Standard, engine.FIFO} {
		run(t, setup{kind: kind}, func(r *rig) {
			r.consume(consumer.Settings{BatchSize: 1}, poisoned(fail))
			r.send(numbered(40, "!")...)
			pass(time.Minute)
			r.is(consumer.Failing, consumer.ReasonEndpointFailing)
			r.send("good")
			pass(3 * time.Minute)
			r.equal("acknowledged", r.status().Totals.Acked, int64(1))
		})
	}
}

func TestBadHeadAfterAnOutage(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 3}, func(r *rig) {
		e := r.consume(consumer.Settings{}, refuse)
		r.send("a!", "a2")
		pass(time.Minute)
		e.answer(poisoned(fail))
		pass(time.Hour)
		r.holds("q")
		r.holds("dead", "a!#3")
	})
}

func TestBadMessageBehindAProxy(t *testing.T) {
	run(t, setup{maxReceives: 4}, func(r *rig) {
		r.consume(consumer.Settings{MaxConcurrency: 1}, poisoned(always(consumer.Result{Kind: consumer.Throttled, Status: 502})))
		r.send(append([]string{"!"}, numbered(100, "")...)...)
		pass(time.Minute)
		r.holds("q")
		r.holds("dead", "!#4")
	})
}

func TestRetryAfterAndGone(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		e := r.consume(consumer.Settings{}, always(consumer.Result{Kind: consumer.Throttled, RetryAfter: 9 * time.Second}))
		r.send("a")
		r.send("b")
		e.answer(always(consumer.Result{Kind: consumer.Gone}))
		pass(time.Hour)
		e.got("0s a", "9s a b")
		r.restart()
		r.consume(consumer.Settings{}, accept)
		r.is(consumer.Paused, consumer.ReasonEndpointGone)
		r.holds("q", "a#0", "b#0")
	})
}

func TestBlamedMessagesOpenNoBreaker(t *testing.T) {
	run(t, setup{maxReceives: 2}, func(r *rig) {
		r.consume(consumer.Settings{BatchSize: 1, BlameMessages: true, RetryAfterVisibility: true}, fail)
		r.send(numbered(20, "")...)
		pass(40 * time.Second)
		r.equal("dead letters", len(r.peek("dead")), 20)
		r.is(consumer.Active, "")
	})
}

func TestMessagesThatGoAloneWaitForNoWindow(t *testing.T) {
	run(t, setup{kind: engine.FIFO}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchSize: 3, Window: time.Minute, FixedConcurrency: true}, fail)
		r.send("a1", "a2", "a3")
		pass(time.Second)
		e.answer(after(time.Second, accept))
		pass(9 * time.Second)
		r.send("a4")
		pass(time.Hour)
		e.got("0s a1 a2 a3", "1s a1#2 a2#2 a3#2", "3s a1#3", "4s a2#3", "5s a3#3", "1m10s a4")
	})
}

func TestResumesDuringAnOutageBlameNoMessage(t *testing.T) {
	run(t, setup{maxReceives: 2}, func(r *rig) {
		r.consume(consumer.Settings{}, always(consumer.Result{Kind: consumer.Throttled, Status: 503}))
		r.send("a", "b")
		for range 4 {
			pass(time.Minute)
			r.ok(r.Resume(r.t.Context(), "q"))
		}
		r.holds("q", "a#0", "b#0")
	})
}

func TestOneFailureAfterADayWithoutProbesDoesNotPause(t *testing.T) {
	for name, rest := range map[string]func(*rig){
		"ServerOff": func(r *rig) {
			r.Stop(r.t.Context())
			pass(25 * time.Hour)
			r.restart()
			r.consume(consumer.Settings{}, refuse)
		},
		"NothingToSend": func(r *rig) {
			must(r.open("q", engine.ActionReceive).Receive(r.t.Context(), engine.ReceiveParams{Max: 1, Visibility: new(25 * time.Hour)}))
			pass(25 * time.Hour)
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{options: consumer.Options{AutoPause: 24 * time.Hour}}, func(r *rig) {
				r.consume(consumer.Settings{}, refuse)
				r.send("a")
				pass(time.Minute)
				rest(r)
				r.is(consumer.Failing, consumer.ReasonEndpointFailing)
				pass(time.Hour)
				r.is(consumer.Paused, consumer.ReasonEndpointFailing)
			})
		})
	}
}

func TestResumeGetsPastBadMessagesThatLookLikeAnOutage(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 2}, func(r *rig) {
		r.consume(consumer.Settings{BatchSize: 1}, func(ctx context.Context, b consumer.Batch) consumer.Result {
			if b.Messages[0].Body == "a7" {
				return accept(ctx, b)
			}
			return fail(ctx, b)
		})
		r.send("a1", "a2", "a3", "a4", "a5", "a6", "a7")
		pass(time.Hour)
		r.holds("q", "a5#1", "a6#0", "a7#0")
		r.ok(r.Resume(r.t.Context(), "q"))
		pass(time.Minute)
		r.equal("acknowledged", r.status().Totals.Acked, int64(1))
	})
}
