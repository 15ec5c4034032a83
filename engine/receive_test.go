package engine_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

// wantPoll checks a poll's result and duration.
func wantPoll(t *testing.T, who string, got pollResult, took time.Duration, bodies ...string) {
	t.Helper()
	if got.err != nil {
		t.Errorf("%s failed with %v, want no error", who, got.err)
	}
	if diff := cmp.Diff(bodies, got.bodies); diff != "" {
		t.Errorf("%s received other messages (-want +got):\n%s", who, diff)
	}
	if got.took != took {
		t.Errorf("%s took %v, want %v", who, got.took, took)
	}
}

// TestPollIsWoken has one row for each way in which a message becomes
// receivable while a poll waits.
func TestPollIsWoken(t *testing.T) {
	tests := map[string]struct {
		// before puts the queue into its state; then happens three seconds into
		// the poll. Both may be nil.
		before func(b *bubble)
		then   func(b *bubble)
		took   time.Duration
		bodies []string
	}{
		"Send":         {then: func(b *bubble) { b.send(0, "m") }, took: 3 * time.Second, bodies: []string{"m"}},
		"AlreadyThere": {before: func(b *bubble) { b.send(0, "m") }, took: 0, bodies: []string{"m"}},
		"DelayEnds":    {before: func(b *bubble) { b.send(7*time.Second, "m") }, took: 7 * time.Second, bodies: []string{"m"}},
		"DelaySetWhileWaitingEnds": {
			then:   func(b *bubble) { b.send(7*time.Second, "m") },
			took:   10 * time.Second,
			bodies: []string{"m"},
		},
		"EarlierDelayOvertakes": {
			before: func(b *bubble) { b.send(15*time.Second, "late") },
			then:   func(b *bubble) { b.send(2*time.Second, "soon") },
			took:   5 * time.Second,
			bodies: []string{"soon"},
		},
		"DelayEndsWithTheWait": {before: func(b *bubble) { b.send(20*time.Second, "m") }, took: 20 * time.Second, bodies: []string{"m"}},
		"TimeoutEnds": {
			before: func(b *bubble) {
				b.send(0, "m")
				b.receiveOne()
				time.Sleep(18 * time.Second)
			},
			took:   12 * time.Second,
			bodies: []string{"m"},
		},
		"NothingHappens": {took: 20 * time.Second},
	}

	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
				if tt.before != nil {
					tt.before(b)
				}
				p := b.poll(t.Context(), 10, 20*time.Second)
				if tt.then != nil {
					time.Sleep(3 * time.Second)
					tt.then(b)
				}
				wantPoll(t, "the poll", <-p, tt.took, tt.bodies...)
			})
		})
	}
}

func TestPollIsWokenWhenAnInFlightMessageReturns(t *testing.T) {
	settle := map[string]func(b *bubble, d engine.Delivery) ([]error, error){
		"VisibilityZero": func(b *bubble, d engine.Delivery) ([]error, error) {
			return b.openFor(engine.ActionChangeVisibility).ChangeVisibility(b.t.Context(), engine.ChangeHandlesParams{Changes: []engine.HandleChange{{Handle: d.Handle}}})
		},
		"VisibilityShortened": func(b *bubble, d engine.Delivery) ([]error, error) {
			return b.openFor(engine.ActionChangeVisibility).ChangeVisibility(b.t.Context(), engine.ChangeHandlesParams{Changes: []engine.HandleChange{{Handle: d.Handle, Timeout: 4 * time.Second}}})
		},
		"Release": func(b *bubble, d engine.Delivery) ([]error, error) {
			return nil, b.openFor(engine.ActionReceive).Release(b.t.Context(), []engine.Delivery{d})
		},
	}
	took := map[string]time.Duration{"VisibilityShortened": 4 * time.Second}
	for name, f := range settle {
		t.Run(name, func(t *testing.T) {
			inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
				b.send(0, "m")
				d := b.receiveOne()
				p := b.poll(t.Context(), 1, 20*time.Second)

				if errs, err := f(b, d); err != nil || errors.Join(errs...) != nil {
					t.Fatalf("returning the message = %v, %v; want no errors", errs, err)
				}
				wantPoll(t, "the poll", <-p, took[name], "m")
			})
		})
	}
}

func TestLongestWaitingIsServedFirst(t *testing.T) {
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		first := b.poll(t.Context(), 10, 20*time.Second)
		time.Sleep(time.Second)
		second := b.poll(t.Context(), 10, 20*time.Second)

		time.Sleep(time.Second)
		b.send(0, "a")
		wantPoll(t, "the first", <-first, 2*time.Second, "a")

		time.Sleep(time.Second)
		b.send(0, "b")
		wantPoll(t, "the second", <-second, 2*time.Second, "b")
	})
}

func TestPollThatFindsNothingKeepsWaiting(t *testing.T) {
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		polls := []<-chan pollResult{
			b.poll(t.Context(), 1, 10*time.Second), b.poll(t.Context(), 1, 10*time.Second), b.poll(t.Context(), 1, 10*time.Second),
		}
		b.send(0, "only")
		wantPoll(t, "the first", <-polls[0], 0, "only")
		for _, p := range polls[1:] {
			wantPoll(t, "another", <-p, 10*time.Second)
		}
	})
}

func TestEnoughPollsAreWokenForTheReadyMessages(t *testing.T) {
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		var polls []<-chan pollResult
		for range 5 {
			polls = append(polls, b.poll(t.Context(), 2, 20*time.Second))
		}

		b.send(0, "1", "2", "3", "4", "5", "6", "7")
		// The four receive concurrently, so their order is unspecified.
		var got []string
		for i, p := range polls[:4] {
			a := <-p
			if a.err != nil || a.took != 0 || len(a.bodies) == 0 {
				t.Errorf("poll %d = %v after %v, %v; want messages at once", i, a.bodies, a.took, a.err)
			}
			got = append(got, a.bodies...)
		}

		slices.Sort(got)
		if diff := cmp.Diff([]string{"1", "2", "3", "4", "5", "6", "7"}, got); diff != "" {
			t.Errorf("four polls received (-want +got):\n%s", diff)
		}
		wantPoll(t, "poll 4", <-polls[4], 20*time.Second)
	})
}

func TestPollsOfOtherQueuesAreNotWoken(t *testing.T) {
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		p := b.poll(t.Context(), 1, 20*time.Second)
		mine := b.queue
		b.queue = b.create("other")
		b.send(0, "elsewhere")
		b.queue = mine
		wantPoll(t, "the poll", <-p, 20*time.Second)
	})
}

func TestPollEndsWithItsContext(t *testing.T) {
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		ctx, cancel := context.WithCancel(t.Context())
		gone := b.poll(ctx, 1, 20*time.Second)
		stays := b.poll(t.Context(), 1, 20*time.Second)

		cancel()
		if a := <-gone; !errors.Is(a.err, context.Canceled) {
			t.Errorf("Receive = %v, want context.Canceled", a.err)
		}

		b.send(0, "m")
		wantPoll(t, "the one that stayed", <-stays, 0, "m")
	})
}

// The caller disconnects during the claim, a hundred times. That must neither increase the receive count
// nor hide the message from the next caller.
func TestReceiveIsUndoneIfTheCallerDisconnects(t *testing.T) {
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		b.send(0, "m")
		for range 100 {
			ctx, cancel := context.WithCancel(t.Context())
			b.store.onReceive(func(_ context.Context, p engine.ReceiveParams) (engine.ReceiveResult, error) {
				res, err := b.store.Store.Receive(t.Context(), p)
				cancel()
				return res, err
			})
			if a := <-b.poll(ctx, 1, 20*time.Second); !errors.Is(a.err, context.Canceled) {
				t.Fatalf("Receive = %v, %v; want context.Canceled", a.bodies, a.err)
			}
		}

		b.store.receive.Store(nil)
		if d := b.receiveOne(); d.Receives != 1 {
			t.Errorf("receive count %d, want 1", d.Receives)
		}
	})
}

// If the longest waiter is woken but fails, the next waiter must get the message without another commit.
func TestFailedPollWakesTheNextWaiter(t *testing.T) {
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		first := b.poll(t.Context(), 1, 20*time.Second)
		second := b.poll(t.Context(), 1, 20*time.Second)
		failed := &engine.Error{Code: engine.Unavailable, Text: "for the test"}
		b.store.onReceive(func(context.Context, engine.ReceiveParams) (engine.ReceiveResult, error) {
			b.store.receive.Store(nil)
			return engine.ReceiveResult{}, failed
		})

		b.send(0, "m")
		if a := <-first; !errors.Is(a.err, failed) {
			t.Errorf("the first Receive = %v, want the store's error", a.err)
		}
		wantPoll(t, "the second", <-second, 0, "m")
	})
}

func TestPollEndsWithItsQueue(t *testing.T) {
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		p := b.poll(t.Context(), 1, 20*time.Second)
		time.Sleep(time.Second)

		old := b.openFor(engine.ActionDelete)
		if err := old.Delete(t.Context()); err != nil {
			t.Fatal(err)
		}
		// A queue of the same name is another queue.
		b.queue = b.create("q")
		b.send(0, "for the new queue")

		a := <-p
		if a.err == nil || engine.ErrorCode(a.err) != engine.QueueNotFound || a.took != time.Second {
			t.Errorf("Receive = %v, %v after %v; want QueueNotFound after 1s", a.bodies, a.err, a.took)
		}

		if b.openFor(engine.ActionFind).ID == old.ID {
			t.Errorf("the new queue has the deleted queue's ID %v, want a new ID", old.ID)
		}
		if d := b.receiveOne(); d.Body != "for the new queue" {
			t.Errorf("Receive = %q, want \"for the new queue\"", d.Body)
		}
	})
}

func TestDrainEndsPolls(t *testing.T) {
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		p := b.poll(t.Context(), 1, 20*time.Second)
		time.Sleep(time.Second)

		b.Drain()
		wantPoll(t, "the parked poll", <-p, time.Second)
		wantPoll(t, "a later poll", <-b.poll(t.Context(), 1, 20*time.Second), 0)
		b.send(0, "m")
		wantPoll(t, "a receive with something there", <-b.poll(t.Context(), 1, 20*time.Second), 0, "m")
	})
}

func TestInFlightLimit(t *testing.T) {
	inBubble(t, engine.Options{InFlightLimit: 2}, func(t *testing.T, b *bubble) {
		b.send(0, "1", "2", "3")
		short := engine.ReceiveParams{Max: 10}
		res, err := b.openFor(engine.ActionReceive).Receive(t.Context(), short)
		if err != nil || len(res.Messages) != 2 {
			t.Fatalf("Receive = %d messages, %v; want 2", len(res.Messages), err)
		}
		if _, err := b.openFor(engine.ActionReceive).Receive(t.Context(), short); err == nil || engine.ErrorCode(err) != engine.InFlightLimit {
			t.Errorf("a short receive at the limit gave %v, want InFlightLimit", err)
		}

		long := short
		long.Wait = 20 * time.Second
		done := make(chan pollResult, 1)
		go func() {
			start := time.Now()
			r, err := b.openFor(engine.ActionReceive).Receive(t.Context(), long)
			a := pollResult{err: err, took: time.Since(start)}
			for _, d := range r.Messages {
				a.bodies = append(a.bodies, d.Body)
			}
			done <- a
		}()

		time.Sleep(3 * time.Second)
		if _, err := b.openFor(engine.ActionAcknowledge).Acknowledge(t.Context(), engine.AcknowledgeHandlesParams{Handles: []string{res.Messages[0].Handle}}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		wantPoll(t, "the long receive", <-done, 3*time.Second, "3")
	})
}

// listener is a receiver with unlimited memory, which is told when a receive
// waits.
type listener func(waits bool)

func (l listener) Waiting(waits bool) { l(waits) }

func (listener) Take(int64) bool { return true }

// A receive says when it waits, so that nobody takes that for work.
func TestReceiveSaysWhenItWaits(t *testing.T) {
	for name, tt := range map[string]struct {
		delay time.Duration
		wait  time.Duration
		want  []time.Duration // to its first wait, to the end of that, and so on
	}{
		"AlreadyVisible": {0, 20 * time.Second, nil},
		"NoWait":         {time.Second, 0, nil},
		"Woken":          {3 * time.Second, 20 * time.Second, []time.Duration{0, 3 * time.Second}},
		"TimesOut":       {time.Minute, 20 * time.Second, []time.Duration{0, 20 * time.Second}},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
				b.send(tt.delay, "m")
				begun := time.Now()
				var got []time.Duration
				_, err := b.openFor(engine.ActionReceive).Receive(t.Context(), engine.ReceiveParams{
					Max:  1,
					Wait: tt.wait,
					Receiver: listener(func(waits bool) {
						if waits != (len(got)%2 == 0) {
							t.Errorf("Waiting(%t) after the calls at %v, want true and false in turn", waits, got)
						}
						got = append(got, time.Since(begun))
					}),
				})
				if err != nil {
					t.Errorf("Receive = %v, want no error", err)
				}
				if diff := cmp.Diff(tt.want, got); diff != "" {
					t.Errorf("the times of the calls of Waiting (-want +got):\n%s", diff)
				}
			})
		})
	}
}
