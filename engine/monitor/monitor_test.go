package monitor_test

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/enginetest"
	"queues/engine/monitor"
	"queues/engine/store/storetest"
	"queues/gateway/requestlog"
)

// describe formats a view for comparison.
func describe(v *monitor.View) string {
	var b strings.Builder
	for space := range v.Namespaces() {
		for _, q := range v.In(space) {
			var visible, sent [60]int64
			q.Series(monitor.Visible, v.Now, visible[:])
			q.Series(monitor.Sent, v.Now, sent[:])
			fmt.Fprintln(&b, q.Queue.Name, q.Counts, q.Minute, q.DeadLetteredLastHour, q.ArrivedLastHour, q.Worst().Rank(), q.Trend, q.Sources, v.Misconfiguration(q), visible, sent)
		}
	}
	return b.String()
}

// An incrementally updated monitor matches a fresh one, and never changes a view
// that it has returned.
func TestUpdatedViewEqualsAFreshOne(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	random := rand.New(rand.NewPCG(1, 2))
	log := slog.New(slog.DiscardHandler)
	clock := storetest.NewManualClock(time.Date(2026, 3, 4, 3, 0, 0, 0, time.UTC))
	node := enginetest.New(t, enginetest.Options{Engine: engine.Options{Clock: clock, MaxBytes: engine.ByteLimits{Account: 1000}}})
	e := node.Engine
	store := node.Store
	look := func(s *monitor.Monitor) *monitor.View {
		v, err := s.Read(ctx)
		if err != nil {
			t.Fatal(err)
		}
		return v
	}

	followed := monitor.New(e, requestlog.New(clock), noConsumers, log)
	last := look(followed)
	said := ""
	ranks := map[int]bool{}
	for step := range 1500 {
		space := engine.Namespace{Account: "1", Region: fmt.Sprint(random.IntN(2))}
		name := func() engine.QueueName { return engine.QueueName{Namespace: space, Name: fmt.Sprint(random.IntN(3))} }
		made, err := store.CreateQueue(ctx, engine.CreateQueueParams{Name: name(), Settings: engine.Settings{Retention: 3 * time.Hour, VisibilityTimeout: time.Second}})
		n := random.IntN(20)
		switch {
		case err != nil:
		case n < 1:
			err = store.DeleteQueue(ctx, engine.DeleteQueueParams{Queue: made.Queue.ID})
		case n < 3:
			_, err = store.UpdateQueue(ctx, engine.UpdateQueueParams{
				Queue: made.Queue.ID,
				Change: func(q *engine.Queue) error {
					q.Redrive = &engine.Redrive{Target: name(), MaxReceives: 2}
					return nil
				},
			})
		case n < 8:
			_, err = store.Send(ctx, engine.SendParams{Queue: made.Queue.ID, Messages: make([]engine.NewMessage, 5)})
		case n < 14:
			_, err = store.Receive(ctx, engine.ReceiveParams{Queue: made.Queue.ID, Max: 10, InFlightLimit: 1000})
		default:
			clock.Advance(monitor.Step << random.IntN(10))
		}
		if err != nil {
			t.Fatal(err)
		}
		if random.IntN(4) > 0 {
			continue
		}

		// Leave time for every probe, and let no probe find messages that fell due unnoticed.
		clock.Advance(monitor.Step)
		all, err := store.Stats(ctx, engine.StatsParams{})
		if err != nil {
			t.Fatal(err)
		}
		for _, q := range all.Queues {
			if _, err := store.Counts(ctx, q.Queue.ID); err != nil {
				t.Fatal(err)
			}
		}

		v := look(followed)
		if describe(last) != said {
			t.Fatalf("step %d changed an earlier view (-want +got):\n%s", step, cmp.Diff(said, describe(last)))
		}
		last = v
		said = describe(v)
		if want := describe(look(monitor.New(e, (*requestlog.Log)(nil), noConsumers, log))); said != want {
			t.Fatalf("step %d (-want +got):\n%s", step, cmp.Diff(want, said))
		}
		for _, q := range v.Queues {
			ranks[q.Worst().Rank()] = true
		}
	}

	if len(ranks) < 4 {
		t.Errorf("the random steps reached the notice ranks %v, want at least 4 different ranks", ranks)
	}
}

func noConsumers() []consumer.Status { return nil }
