package consumer_test

import (
	"context"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

func TestConcurrencyGrowsAndShrinks(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchSize: 1, MaxConcurrency: 6, RetryDelay: new(time.Hour)}, after(time.Second, accept))
		r.send(numbered(25, "")...)
		for _, want := range []int{1, 2, 4, 6, 6, 6, 0} {
			r.equal("batches out", r.status().Busy, want)
			advance(time.Second)
		}
		e.answer(byBody{"a": retry}.answer)
		r.send("a")
		r.equal("the window after a failure", r.status().ConcurrencyLimit, 3)
	})
}

func TestUnreachedCostsNoReceive(t *testing.T) {
	run(t, setup{maxReceives: 1}, func(r *rig) {
		e := r.consume(consumer.Settings{}, refuse)
		r.send("a", "b")
		for want := 50 * time.Millisecond; want < 5*time.Minute; want *= 2 {
			wait := time.Until(r.status().NextAttempt)
			if wait < min(want, time.Minute)*79/100 || wait > min(want*121/100, time.Minute) {
				t.Fatalf("the next try comes after %v, want about %v and at most a minute", wait, want)
			}
			advance(wait + time.Millisecond)
		}
		r.wantState(consumer.Failing, consumer.ReasonEndpointFailing)
		r.wantMessages("q", "a#0", "b#0")
		e.answer(accept)
		advance(time.Minute)
		r.wantMessages("q")
		r.wantState(consumer.Active, "")
		r.equal("writes", r.store.writes.Load(), int64(2))
	})
}

func TestBrokenEndpointCostsOneMessageAMinuteUntilItPauses(t *testing.T) {
	run(t, setup{maxReceives: 2, options: consumer.Options{AutoPause: 20 * time.Minute}}, func(r *rig) {
		r.consume(consumer.Settings{}, fail)
		r.send(numbered(100, "")...)
		advance(15 * time.Minute)
		r.restart()
		e := r.consume(consumer.Settings{}, fail)
		r.wantState(consumer.Failing, consumer.ReasonEndpointFailing)
		advance(7 * time.Minute)
		r.wantState(consumer.Paused, consumer.ReasonEndpointFailing)
		// The first batch, then one a minute from each start.
		dead := len(r.peek("dead"))
		if dead > 10+16+6 {
			t.Errorf("%d messages are dead letters", dead)
		}
		e.answer(accept)
		r.ok(r.Resume(r.t.Context(), "q"))
		r.equal("acknowledged", r.status().Totals.Acked, int64(100-dead))
	})
}

func TestShortOutageReportedAsRetriesCostsNoMessage(t *testing.T) {
	run(t, setup{maxReceives: 5}, func(r *rig) {
		all := byBody{}
		for _, body := range numbered(500, "") {
			all[body] = retry
		}
		e := r.consume(consumer.Settings{}, all.answer)
		r.send(numbered(500, "")...)
		advance(10 * time.Second)
		r.wantState(consumer.Failing, consumer.ReasonEndpointFailing)
		r.equal("the error", r.status().LastError, "the response asked to retry every message")
		e.answer(accept)
		advance(time.Minute)
		r.equal("acknowledged", r.status().Totals.Acked, int64(500))
	})
}

func TestRandomFailuresDoNotSlowTheOthers(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		r.consume(consumer.Settings{}, func(ctx context.Context, b consumer.Batch) consumer.Result {
			if rand.IntN(2) == 0 {
				return fail(ctx, b)
			}
			return accept(ctx, b)
		})
		r.send(numbered(1000, "")...)
		advance(80 * time.Second)
		// Each message has had six tries, so about 16 are left.
		acked := r.status().Totals.Acked
		if acked < 900 {
			t.Errorf("%d of 1000 messages were delivered", acked)
		}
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
	for _, kind := range []engine.Kind{engine.Standard, engine.FIFO} {
		run(t, setup{kind: kind}, func(r *rig) {
			r.consume(consumer.Settings{BatchSize: 1}, poisoned(fail))
			r.send(numbered(40, "!")...)
			advance(time.Minute)
			r.wantState(consumer.Failing, consumer.ReasonEndpointFailing)
			r.send("good")
			advance(3 * time.Minute)
			r.equal("acknowledged", r.status().Totals.Acked, int64(1))
		})
	}
}

func TestUncountedRetriesDoNotStarveOtherMessages(t *testing.T) {
	for name, failure := range map[string]handler{"Throttled": throttleWith(429), "LastReceive": fail} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{maxReceives: 1, sqlite: true}, func(r *rig) {
				r.consume(consumer.Settings{}, poisoned(failure))
				r.send(numbered(200, "!")...)
				advance(10 * time.Minute)
				r.send("good")
				advance(5 * time.Second)
				r.equal("acknowledged", r.status().Totals.Acked, int64(1))
			})
		})
	}
}

func TestThrottledMessagesDoNotExpireBehindNewArrivals(t *testing.T) {
	run(t, setup{retention: 2 * time.Minute}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchSize: 1, MaxConcurrency: 1}, throttleWith(429))
		r.send("a", "b", "c")
		advance(20 * time.Second)
		e.answer(after(time.Second, accept))
		r.send(numbered(10, "x")...)
		r.sendEverySecond(120)
		advance(time.Minute)
		r.equal("acknowledged", r.status().Totals.Acked, int64(133))
	})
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

func TestThrottledMessageBlocksNoOtherAndCostsNoReceive(t *testing.T) {
	for _, throttle := range []consumer.Result{
		{Kind: consumer.Throttled, Status: 503},
		{Kind: consumer.Throttled, Status: 429, RetryAfter: 2 * time.Second},
	} {
		run(t, setup{maxReceives: 2, options: consumer.Options{AutoPause: 10 * time.Minute}}, func(r *rig) {
			r.consume(consumer.Settings{BatchTimeout: 5 * time.Second}, poisoned(always(throttle)))
			r.send(append([]string{"!"}, numbered(300, "")...)...)
			advance(20 * time.Second)
			r.equal("acknowledged", r.status().Totals.Acked, int64(300))
			advance(20 * time.Minute)
			r.send("late")
			advance(7 * time.Second)
			r.equal("acknowledged after a quiet time", r.status().Totals.Acked, int64(301))
			r.Stop(r.t.Context())
			r.wantMessages("q", "!#0")
		})
	}
}

func TestRetryAfterHoldsBackAllOnceFiveMessagesGotIt(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchSize: 1}, always(consumer.Result{Kind: consumer.Throttled, RetryAfter: 9 * time.Second}))
		r.send("a", "b", "c", "d", "e", "f")
		e.answer(always(consumer.Result{Kind: consumer.Gone}))
		advance(time.Hour)
		batches, _ := e.take()
		r.equal("the first batches", batches[:5], []string{"0s a", "0s b", "0s c", "0s d", "0s e"})
		if len(batches) != 6 || !strings.HasPrefix(batches[5], "9s ") {
			t.Errorf("the batches are %q, want one more after 9s", batches)
		}
		r.restart()
		r.consume(consumer.Settings{}, accept)
		r.wantState(consumer.Paused, consumer.ReasonEndpointGone)
		r.wantMessages("q", "a#0", "b#0", "c#0", "d#0", "e#0", "f#0")
	})
}

func TestBlamedMessagesDoNotSlowTheConsumer(t *testing.T) {
	run(t, setup{maxReceives: 2}, func(r *rig) {
		r.consume(consumer.Settings{BatchSize: 1, BlameMessages: true, RetryAfterVisibility: true}, fail)
		r.send(numbered(20, "")...)
		advance(40 * time.Second)
		r.equal("dead letters", len(r.peek("dead")), 20)
		r.wantState(consumer.Active, "")
	})
}

func TestIsolatedMessagesSkipBatchTimeout(t *testing.T) {
	run(t, setup{kind: engine.FIFO}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchSize: 3, BatchTimeout: time.Minute, FixedConcurrency: true, RetryDelay: new(time.Second)}, fail)
		r.send("a1", "a2", "a3")
		advance(1900 * time.Millisecond)
		e.take()
		e.answer(after(time.Second, accept))
		advance(8100 * time.Millisecond)
		r.send("a4")
		advance(time.Hour)
		e.wantBatches("2.638s a1#3", "3.638s a2", "4.638s a3", "1m10s a4")
	})
}

func TestResumesDuringAnOutageBlameNoMessage(t *testing.T) {
	run(t, setup{maxReceives: 2}, func(r *rig) {
		r.consume(consumer.Settings{}, always(consumer.Result{Kind: consumer.Throttled, Status: 503}))
		r.send("a", "b")
		for range 4 {
			advance(time.Minute)
			r.ok(r.Resume(r.t.Context(), "q"))
		}
		r.Stop(r.t.Context())
		r.wantMessages("q", "a#0", "b#0")
	})
}

func TestOneFailureAfterADayWithoutProbesDoesNotPause(t *testing.T) {
	for name, rest := range map[string]func(*rig){
		"ServerOff": func(r *rig) {
			r.Stop(r.t.Context())
			advance(25 * time.Hour)
			r.restart()
			r.consume(consumer.Settings{}, refuse)
		},
		"NothingToSend": func(r *rig) {
			must(r.open("q", engine.ActionReceive).Receive(r.t.Context(), engine.ReceiveParams{Max: 1, Visibility: new(25 * time.Hour)}))
			advance(25 * time.Hour)
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{options: consumer.Options{AutoPause: 24 * time.Hour}}, func(r *rig) {
				r.consume(consumer.Settings{}, refuse)
				r.send("a")
				advance(time.Minute)
				rest(r)
				r.wantState(consumer.Failing, consumer.ReasonEndpointFailing)
				advance(time.Hour)
				r.wantState(consumer.Paused, consumer.ReasonEndpointFailing)
			})
		})
	}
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

func TestBadMessagesInABacklogDoNotMarkTheEndpointAsFailing(t *testing.T) {
	for name, batchSize := range map[string]int{"Single": 1, "Batches": 10} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{}, func(r *rig) {
				serverError := always(consumer.Result{Kind: consumer.Failed, Status: 500})
				backlog := numbered(500, "x")
				for i := 49; i < len(backlog); i += 50 {
					backlog[i] += "!"
				}
				r.send(backlog...)
				e := r.consume(consumer.Settings{BatchSize: batchSize}, poisoned(serverError))
				advance(10 * time.Minute)
				r.equal("remaining messages", len(r.peek("q")), 10)
				r.wantState(consumer.Active, "")

				e.answer(serverError)
				r.sendEverySecond(10)
				advance(time.Minute)
				r.wantState(consumer.Failing, consumer.ReasonEndpointFailing)
			})
		})
	}
}
