package consumer_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

func TestBatchTimeout(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchSize: 3, BatchTimeout: 5 * time.Second}, accept)
		advance(time.Second)
		r.send("a")
		advance(4 * time.Second)
		r.send("b")
		r.wantMessages("q", "a#0", "b#0")
		advance(5 * time.Second)
		e.wantBatches("6s a b")

		r.send("c")
		advance(time.Second)
		r.send("d")
		r.send("e", "f")
		advance(42 * time.Second)
		e.wantBatches("11s c d e", "16s f")

		r.send("g") // the first claim would have ended at 51s, which opens no window
		r.sendTo("q", 17*time.Second, "h")
		r.sendTo("q", 37*time.Second, "i")
		advance(time.Hour)
		e.wantBatches("58s g", "1m15s h", "1m35s i")
	})
}

// The comments name tests in https://github.com/aws/aws-emulator-evaluation-suite.
func TestBacklogIsSplitIntoBatches(t *testing.T) {
	for _, tt := range []struct {
		name   string
		kind   engine.Kind
		window time.Duration
		want   []string
	}{
		// lambda__sns__sqs/sqs_lambda_esm_batch_size_respected
		{name: "Standard", kind: engine.Standard, want: []string{"0s a1 a2", "0s a3 a4", "0s a5"}},
		// lambda__sqs/sqs_esm_fifo_batches_deliver_every_message_in_group_order_within_batch_size
		{name: "OneFIFOGroup", kind: engine.FIFO, want: []string{"0s a1 a2", "0s a3 a4", "0s a5"}},
		// lambda__sns__sqs/sqs_lambda_esm_batch_window_respected
		{name: "WithWindow", kind: engine.Standard, window: 20 * time.Second, want: []string{"0s a1 a2", "0s a3 a4", "20s a5"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			run(t, setup{kind: tt.kind}, func(r *rig) {
				r.send("a1", "a2", "a3", "a4", "a5")

				e := r.consume(consumer.Settings{BatchSize: 2, BatchTimeout: tt.window, MaxConcurrency: 1}, accept)
				advance(time.Minute)

				e.wantBatches(tt.want...)
				r.wantMessages("q")
			})
		})
	}
}

// The store does not report what is sent to a group that is ready.
func TestFullFIFOBatchIsSentBeforeTimeout(t *testing.T) {
	run(t, setup{kind: engine.FIFO, sqlite: true}, func(r *rig) {
		r.consume(consumer.Settings{BatchSize: 2, BatchTimeout: time.Minute}, accept)
		r.send("a1")
		r.send("a2")
		advance(time.Second)
		r.wantMessages("q")
	})
}

func TestEveryDelayWakesTheConsumer(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		r.sendTo("q", 3*time.Second, "c")
		r.send("a")
		e := r.consume(consumer.Settings{BatchSize: 1}, accept)
		r.sendTo("q", time.Second, "b")
		r.sendTo("q", 5*time.Second, "d")
		advance(time.Minute)
		e.wantBatches("0s a", "1s b", "3s c", "5s d")
	})
}

func TestNumberOfStoreCalls(t *testing.T) {
	for _, window := range []time.Duration{0, time.Second} {
		t.Run(window.String(), func(t *testing.T) {
			run(t, setup{}, func(r *rig) {
				r.send(numbered(500, "")...)
				r.consume(consumer.Settings{BatchTimeout: window, MaxConcurrency: 4}, accept)
				r.wantMessages("q")
				advance(time.Minute)
				calls := r.store.calls()
				if calls > 2*50+10 {
					t.Errorf("50 batches took %d store calls, want at most 110", calls)
				}

				advance(24 * time.Hour)
				r.wantEqual("calls while idle", r.store.calls(), calls)
			})
		})
	}
}

func TestWaitingTakesNothingFromPullReceives(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchTimeout: time.Minute}, accept)
		go r.open("q", engine.ActionReceive).Receive(r.t.Context(), engine.ReceiveParams{Max: 1, Wait: time.Minute})
		advance(time.Second)
		r.send("a")
		r.wantMessages("q", "a#1")
		e.wantBatches()
	})
}

func TestLargestBatch(t *testing.T) {
	run(t, setup{sqlite: true}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchSize: consumer.MaxBatchSize, BatchBytes: 6 << 20, BatchTimeout: time.Minute}, accept)
		r.send(numbered(consumer.MaxBatchSize+1, "")...)
		_, sizes := e.take()
		r.wantEqual("the batch sizes", sizes, []int{consumer.MaxBatchSize})
		r.wantMessages("q", "10000#0")
	})
}

func TestByteLimitCompletesBatch(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		e := r.consume(consumer.Settings{BatchSize: 100, BatchBytes: 250_000, BatchTimeout: time.Minute, MaxConcurrency: 1}, accept)
		r.send(append(numbered(20, strings.Repeat(".", 100_000)), strings.Repeat("x", 300_000))...)
		batches, sizes := e.take()
		r.wantEqual("the batch sizes", sizes, append(slices.Repeat([]int{2}, 10), 1))
		if strings.Contains(strings.Join(batches, ""), "#") {
			r.t.Errorf("the batches = %.200q, want no message with a second receive (#)", batches)
		}
	})
}

func TestSlowTargetsLeaveMemoryForOthers(t *testing.T) {
	run(t, setup{options: consumer.Options{Memory: 100_000}}, func(r *rig) {
		big := strings.Repeat(".", 5000)
		for _, name := range numbered(3, "") {
			r.create(name)
			r.sendTo(name, 0, numbered(30, big)...)
			r.put(consumer.Spec{ID: name, Queue: named(name), Settings: consumer.Settings{BatchSize: 1}}, after(20*time.Second, accept))
		}

		busy := 0
		for _, s := range r.List() {
			busy += s.Busy
		}
		if busy < 6 || busy > 16 {
			t.Errorf("%d messages of 5 KB are being delivered, want 6 to 16", busy)
		}

		r.consume(consumer.Settings{}, accept)
		r.send(numbered(10, big)...)
		r.wantMessages("q")

		r.send(strings.Repeat("x", 200_000)) // more than all the memory
		advance(time.Hour)
		for _, name := range append(numbered(3, ""), "q") {
			r.wantMessages(name)
		}
	})
}

func TestFilter(t *testing.T) {
	for name, c := range map[string]struct {
		rule  consumer.Filtered
		batch string
		q     string
		dead  string
	}{
		"Delete":     {consumer.FilteredDelete, "0s a1 a3", "", ""},
		"DeadLetter": {consumer.FilteredDeadLetter, "0s a1 a3", "", "a2#1"},
		"Leave":      {consumer.FilteredLeave, "0s a1", "a2#0 a3#0", ""},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{kind: engine.FIFO, maxReceives: 5}, func(r *rig) {
				e := r.consume(consumer.Settings{Filter: func(_ context.Context, d *engine.Delivery) (bool, error) { return d.Body != "a2", nil }, Filtered: c.rule}, accept)
				r.send("a1", "a2", "a3")
				e.wantBatches(c.batch)
				r.wantMessages("q", strings.Fields(c.q)...)
				r.wantMessages("dead", strings.Fields(c.dead)...)
				r.wantEqual("the number of filtered messages", r.status().Totals.Filtered, int64(1))
			})
		})
	}
}

func TestMessagesThatAListenerFiltersAreCountedAfterItEnds(t *testing.T) {
	run(t, setup{kind: engine.FIFO}, func(r *rig) {
		settings := consumer.Settings{Filter: func(_ context.Context, d *engine.Delivery) (bool, error) { return d.Body != "a2", nil }}
		e := r.put(consumer.Spec{ID: "q", Kind: consumer.KindListener, Queue: named("q"), Settings: settings}, accept)
		r.send("a1", "a2", "a3")
		e.wantBatches("0s a1 a3")
		r.Remove("q")
		r.wantEqual("the number of filtered messages", r.FilteredByListeners(), int64(1))
	})
}

func TestFilteredMessageThatIsLeftNeverBecomesADeadLetter(t *testing.T) {
	run(t, setup{maxReceives: 3}, func(r *rig) {
		r.consume(consumer.Settings{Filter: func(context.Context, *engine.Delivery) (bool, error) { return false, nil }, Filtered: consumer.FilteredLeave}, accept)
		r.send("a")
		advance(time.Hour + time.Second)
		r.wantMessages("dead")
		r.wantMessages("q", "a#0")
	})
}

func TestMessageIsDeliveredIfTheFilterFails(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		fails := func(context.Context, *engine.Delivery) (bool, error) { return false, errors.New("too expensive") }
		e := r.consume(consumer.Settings{Filter: fails}, accept)
		r.send("a")
		e.wantBatches("0s a")
	})
}

// Filtering the whole claim would take longer than a claim may, so the batch would never be delivered.
func TestSlowFilterShortensTheBatch(t *testing.T) {
	run(t, setup{kind: engine.FIFO}, func(r *rig) {
		slow := func(context.Context, *engine.Delivery) (bool, error) {
			time.Sleep(5 * time.Second)
			return true, nil
		}
		e := r.consume(consumer.Settings{Filter: slow}, accept)
		r.send("a1", "a2", "a3")
		advance(time.Minute)
		e.wantBatches("5s a1", "10s a2", "15s a3")
	})
}

func TestQueuePauseAndPurge(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		hold := func(on bool) {
			r.check(r.open("q", engine.ActionConfigure).Update(r.t.Context(), true, func(q *engine.Queue) error {
				q.Paused = on
				return nil
			}))
		}
		e := r.consume(consumer.Settings{BatchSize: 1, BatchTimeout: time.Second}, after(time.Second, fail))

		hold(true)
		r.send("a")
		advance(time.Minute)
		hold(false)
		r.check(r.open("q", engine.ActionPurge).Purge(r.t.Context()))
		advance(time.Hour)

		e.wantBatches("1m0s a")
	})
}

func TestRecordsAndTestDelivery(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		var backlog int64
		var settled int
		spec := consumer.Spec{ID: "q", Queue: named("q")}
		spec.Settings = consumer.Settings{BatchSize: 1, MaxConcurrency: 1, Backlog: true}
		e := r.put(spec, after(time.Second, func(_ context.Context, b consumer.Batch) consumer.Result {
			backlog = max(backlog, b.Backlog.Visible)
			return consumer.Result{Kind: consumer.Answered, Settled: func(consumer.Record) { settled++ }}
		}))

		r.send(numbered(25, "")...)
		advance(time.Minute)
		e.answer(always(consumer.Result{Kind: consumer.Failed, Status: 410}))
		rec := must(r.Test(r.t.Context(), "q"))

		s := r.status()
		r.wantEqual("the largest backlog", backlog, int64(25))
		r.wantEqual("calls of Settled", settled, 25)
		r.wantEqual("recent records", len(s.Recent), 20)
		r.wantEqual("the newest record", s.Recent[0], rec)
		r.wantEqual("the status that Test returned", rec.Status, 410)
		r.wantEqual("whether the record is marked as a test", rec.Test, true)
		r.wantEqual("Status().Totals", s.Totals, consumer.Totals{
			Batches:    map[consumer.ResultKind]int64{consumer.Answered: 25},
			Tally:      consumer.Tally{Acked: 25},
			Duration:   25 * time.Second,
			LagSeconds: 325,
		})
		r.wantState(consumer.Active, "")
	})
}
