package consumer_test

import (
	"context"
	"math"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

func TestOutcomes(t *testing.T) {
	run(t, setup{maxReceives: 5}, func(r *rig) {
		e := r.consume(consumer.Settings{RetryDelay: new(7 * time.Second)}, byBody{
			"retry": retry, "soon": {Action: consumer.Retry, Delay: new(time.Second)}, "late": {Action: consumer.Retry, Delay: new(24 * time.Hour)},
			"dead": {Action: consumer.DeadLetter}, "defer": {Action: consumer.Defer},
		}.answer)
		r.send("ack", "retry", "soon", "late", "dead", "defer")
		rec := r.status().Recent[0]
		r.equal("the record", []any{rec.Tally, rec.RetryIn}, []any{consumer.Tally{Acked: 1, Retried: 3, DeadLettered: 1, Deferred: 1}, time.Second})
		e.answer(accept)
		advance(24 * time.Hour)
		e.wantBatches("0s ack retry soon late dead defer", "1s soon#2", "7s retry#2", "20s defer#2", "12h0m0s late#2")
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
		"NeverSettled": {9, consumer.Settings{MaxRetries: new(2)}, byBody{"a": {Action: consumer.Defer}}.answer, []string{"0s a", "20s a#2", "40s a#3"}},
		"Visibility":   {3, consumer.Settings{RetryAfterVisibility: true}, after(5*time.Second, fail), []string{"0s a", "20s a#2", "40s a#3"}},
		"NoAnswer":     {2, consumer.Settings{RequestTimeout: time.Second, RetryDelay: new(time.Second)}, after(time.Hour, accept), []string{"0s a", "14s a#2"}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{maxReceives: c.maxReceives}, func(r *rig) {
				e := r.consume(c.settings, c.handler)
				r.send("a")
				advance(time.Hour)
				e.wantBatches(c.want...)
				r.equal("dead letters", len(r.peek("dead")), 1)
			})
		})
	}
}

func TestNothingIsDeletedWithoutADeadLetterQueue(t *testing.T) {
	run(t, setup{maxReceives: 2}, func(r *rig) {
		r.ok(r.open("dead", engine.ActionDelete).Delete(r.t.Context()))
		r.consume(consumer.Settings{MaxRetries: new(0), RetryDelay: new(time.Second)}, byBody{"a": {Action: consumer.DeadLetter}}.answer)
		r.send("a")
		advance(3 * time.Second)
		r.wantMessages("q", "a#4")
	})
}

func TestBackoff(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		r.consume(consumer.Settings{RetryDelay: new(10 * time.Second), Backoff: true, MaxRetryDelay: time.Minute}, byBody{"a": retry}.answer)
		r.send("a")
		jittered := false
		for _, want := range []float64{10, 20, 40, 60, 60} {
			wait := time.Until(r.peek("q")[0].Until)
			if got := wait.Seconds(); got < 0.79*want || got > min(1.21*want, 60) {
				t.Errorf("the retry comes after %v, want about %v s", wait, want)
			}
			// By chance the first three waits are all this close once in eight billion runs.
			jittered = jittered || math.Abs(wait.Seconds()-want) > 0.002
			advance(wait + time.Millisecond)
		}
		if !jittered {
			t.Error("the waits have no jitter")
		}
	})
}

func TestHandlerChangesByReceiptHandleArePreserved(t *testing.T) {
	run(t, setup{maxReceives: 9}, func(r *rig) {
		hide := func(ctx context.Context, b consumer.Batch, d time.Duration) {
			changes := []engine.HandleChange{{Handle: b.Messages[0].Handle, Timeout: d}}
			must(r.open("q", engine.ActionChangeVisibility).ChangeVisibility(ctx, engine.ChangeHandlesParams{Changes: changes}))
		}
		e := r.consume(consumer.Settings{}, func(ctx context.Context, b consumer.Batch) consumer.Result {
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
		e.wantBatches("0s a1 a2 a3 a4 b1", "0s b2", "1s a2#2 a3 a5", "1s a3 a5")
		r.wantMessages("dead", "a2#2")
	})
}

func TestSkippedRestOfAGroupIsRedelivered(t *testing.T) {
	for action, want := range map[consumer.Action]string{consumer.DeadLetter: "0s a3", consumer.Defer: "20s a3"} {
		run(t, setup{kind: engine.FIFO, maxReceives: 1}, func(r *rig) {
			e := r.consume(consumer.Settings{}, byBody{"a2": {Action: action}}.answer)
			r.send("a1", "a2", "a3", "b1")
			advance(time.Minute)
			e.wantBatches("0s a1 a2 a3 b1", want)
		})
	}
}

func TestDeadLettersOfAGroupKeepTheirOrder(t *testing.T) {
	for _, outcomes := range []byBody{
		{"a1": retry, "a2": {Action: consumer.DeadLetter}},
		{"a1": {Action: consumer.Defer}, "a2": retry},
	} {
		run(t, setup{kind: engine.FIFO, maxReceives: 1}, func(r *rig) {
			r.consume(consumer.Settings{}, outcomes.answer)
			r.send("a1", "a2")
			advance(time.Hour)
			r.wantMessages("dead", "a1#1", "a2#1")
		})
	}
}

func TestMessagesRetriedBehindABadMessageAreIsolated(t *testing.T) {
	for _, kind := range []engine.Kind{engine.Standard, engine.FIFO} {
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
	}
}

func TestStoppedGroupEndsWithItsTemporaryConsumer(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 1}, func(r *rig) {
		spec := consumer.Spec{ID: "q", Queue: named("q"), Temporary: true, Settings: consumer.Settings{Exhausted: consumer.ExhaustedStopGroup}}
		e := r.put(spec, fail)
		r.send("a1", "a2")
		advance(10 * time.Minute)
		r.equal("stopped groups", len(r.status().StoppedGroups), 1)
		r.ok(r.Resume(r.t.Context(), "q"))
		e.wantBatches("0s a1 a2", "10m0s a1 a2")
		r.restart()
		r.put(spec, accept)
		advance(2 * time.Minute)
		r.equal("acknowledged", r.status().Totals.Acked, int64(2))
	})
}

func TestStoppedGroup(t *testing.T) {
	for name, c := range map[string]struct {
		free func(*rig) error
		want []string
	}{
		"Resume": {func(r *rig) error { return r.Resume(r.t.Context(), "q") }, []string{"2m0s a1#2 a2"}},
		"RemoveHead": {func(r *rig) error {
			edits := []engine.Edit{{Sequence: r.status().StoppedGroups[0].Sequence, Op: engine.EditRemove}}
			_, err := r.open("q", engine.ActionEdit).Edit(r.t.Context(), engine.EditParams{Edits: edits, InFlight: true})
			return err
		}, []string{"2m0s a2"}},
		"Delete": {func(r *rig) error {
			r.ok(r.Delete(r.t.Context(), "q"))
			r.consume(consumer.Settings{}, accept).wantBatches("2m0s a1#2 a2")
			return nil
		}, nil},
		"Abandon": {func(r *rig) error {
			r.ok(r.RestartAbandonedGroups(r.t.Context(), "q"))
			r.equal("stopped groups of a running consumer", len(r.status().StoppedGroups), 1)
			r.Remove("q")
			r.ok(r.RestartAbandonedGroups(r.t.Context(), "q"))
			r.consume(consumer.Settings{}, accept).wantBatches("2m0s a1#2 a2")
			return nil
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{kind: engine.FIFO, maxReceives: 2, sqlite: name == "Resume"}, func(r *rig) {
				settings := consumer.Settings{Exhausted: consumer.ExhaustedStopGroup, RetryDelay: new(time.Second)}
				e := r.consume(settings, fail)
				r.send("a1", "a2")
				advance(time.Minute)
				e.wantBatches("0s a1 a2", "1s a1#2 a2")
				r.restart()
				e = r.consume(settings, accept)
				r.send("b1")
				advance(time.Minute)
				e.wantBatches("1m0s b1")
				r.equal("the stopped group", r.status().StoppedGroups[0].Group, "a")
				r.ok(c.free(r))
				advance(time.Minute)
				e.wantBatches(c.want...)
				r.equal("stopped groups", len(r.status().StoppedGroups), 0)
				r.wantMessages("dead")
			})
		})
	}
}

func TestTooManyStoppedGroupsPause(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 1}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchSize: 300, Exhausted: consumer.ExhaustedStopGroup}, fail)
		r.send(numbered(201, "x")...)
		r.wantState(consumer.Paused, consumer.ReasonStoppedGroups)
		e.answer(accept)
		r.ok(r.Resume(r.t.Context(), "q"))
		r.equal("acknowledged", r.status().Totals.Acked, int64(201))
	})
}

func TestDeferWithZeroDelayDoesNotSpin(t *testing.T) {
	run(t, setup{maxReceives: 200}, func(r *rig) {
		r.consume(consumer.Settings{}, byBody{"a": {Action: consumer.Defer, Delay: new(time.Duration(0))}}.answer)
		r.send("a")
		advance(3 * time.Second)
		r.wantMessages("q", "a#104")
	})
}

func TestDeferringTheLastReceiveStopsTheGroup(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 2}, func(r *rig) {
		handles := make(chan string, 3)
		e := r.consume(consumer.Settings{BatchSize: 1, Exhausted: consumer.ExhaustedStopGroup}, func(ctx context.Context, b consumer.Batch) consumer.Result {
			handles <- b.Messages[0].Handle
			return byBody{"a1": {Action: consumer.Defer}}.answer(ctx, b)
		})
		r.send("a1", "a2")
		advance(time.Minute)
		e.wantBatches("0s a1", "20s a1#2")
		r.equal("stopped groups", len(r.status().StoppedGroups), 1)
		must(r.open("q", engine.ActionAcknowledge).Acknowledge(r.t.Context(), engine.AcknowledgeHandlesParams{Handles: []string{<-handles, <-handles}}))
		advance(time.Minute)
		e.wantBatches("1m0s a2")
		r.equal("stopped groups", len(r.status().StoppedGroups), 0)
	})
}

func TestAKillDuringTheLastReceiveLetsNoMessageOvertake(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 1, sqlite: true}, func(r *rig) {
		r.send("a1", "a2")
		must(r.open("q", engine.ActionReceive).Receive(r.t.Context(), engine.ReceiveParams{Max: 1})) // never settled
		r.consume(consumer.Settings{Exhausted: consumer.ExhaustedStopGroup}, fail)
		advance(time.Minute)
		r.wantMessages("q", "a1#2", "a2#0")
		r.equal("stopped groups", len(r.status().StoppedGroups), 1)
	})
}

func TestStoppedGroupsOfAnEarlierQueueAreNotForgotten(t *testing.T) {
	run(t, setup{kind: engine.FIFO}, func(r *rig) {
		settings := consumer.Settings{MaxRetries: new(0), Exhausted: consumer.ExhaustedStopGroup}
		r.consume(settings, fail)
		r.send("a1")
		r.create("other")
		r.put(consumer.Spec{ID: "q", Queue: named("other"), Settings: settings}, fail)
		r.sendTo("other", 0, "b1")
		advance(time.Minute)
		r.ok(r.Delete(r.t.Context(), "q"))
		r.wantMessages("q", "a1#0")
		r.wantMessages("other", "b1#0")
	})
}
