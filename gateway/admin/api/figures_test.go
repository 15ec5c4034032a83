package api_test

import (
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/base/polltest"
)

func (e *env) sendDelayed(name string, n int, delay time.Duration) {
	e.t.Helper()
	batch := slices.Repeat([]engine.NewMessage{{Message: engine.Message{Body: "m"}, Delay: &delay}}, min(n, 10))
	for sent := 0; sent < n; sent += len(batch) {
		_, err := e.open(name, engine.ActionSend).Send(e.t.Context(), batch)
		e.must(err)
	}
}

func TestOldestSkipsMessagesThatAreStillDelayed(t *testing.T) {
	t.Parallel()
	for name, delayed := range map[string]int{"One": 1, "MoreThanAPeekScans": 2500} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t)
			e.create("q")
			e.send("q", "m")
			e.consume("q", 1)
			e.sendDelayed("q", delayed, 15*time.Minute)

			e.advance(10 * time.Minute)
			e.send("q", "first")
			e.get("/api/queues/q").wantFields("oldest", "2026-03-04T03:10:00.000Z", "notice", nil)

			e.advance(time.Minute)
			e.send("q", "second")
			e.receive("q", 1)
			e.get("/api/queues/q").wantFields("inFlight", 1, "oldest", "2026-03-04T03:10:00.000Z")

			e.advance(4 * time.Minute)
			polltest.Until(t, "the store has ended all delays, which takes it several steps", func() bool {
				e.advance(0)
				stats, err := e.open("q", engine.ActionInspect).Stats(t.Context())
				e.must(err)
				return stats.Counts.Delayed == 0
			})
			e.get("/api/queues/q").wantFields("delayed", 0, "oldest", "2026-03-04T03:00:00.000Z")
		})
	}
}

func TestTrendGivesTheCountedGrowthAndItsPeriod(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.advance(50 * time.Second)
	e.sendMany("q", 120)

	e.advance(30 * time.Second)
	e.get("/api/queues/q").wantFields("trend.text", "+120 in 1 min 20 s", "trend.growth", 90)
}

func TestFailingNoticeCountsEveryReceiveOfABurst(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.sendMany("q", 40)
	e.receive("q", 40)
	e.advance(30 * time.Second)

	e.advance(time.Minute)
	e.get("/api/queues/q").wantFields("notice.text", "Messages are failing: 40 of the last 40 receives timed out or were released.")
}

func TestTrendIsNoOlderThanItsQueue(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.sendMany("q", 200)

	e.clock.Advance(22 * time.Second)
	e.get("/api/queues/q").wantFields("trend.text", "+200 in 22 s")
}
