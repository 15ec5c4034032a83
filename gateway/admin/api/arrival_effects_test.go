package api_test

import (
	"strings"
	"testing"
	"time"

	"queues/engine"
)

// retention gives a new queue a retention period.
func retention(period time.Duration) func(*engine.Settings) {
	return func(s *engine.Settings) { s.Retention = period }
}

func TestDeadLetteringWarnsIfTheMessageExpiresSooner(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, suffix   string
		age, retention time.Duration
		want           string
		wantKept       int
	}{
		{name: "TooOld", age: time.Minute, retention: time.Minute, want: "expires:dead"},
		{name: "AlmostTooOld", age: 59 * time.Second, retention: time.Minute, want: "short_retention", wantKept: 1},
		{name: "EqualPeriods", age: 59 * time.Minute, retention: time.Hour, wantKept: 1},
		{name: "FIFO", suffix: ".fifo", age: 2 * time.Minute, retention: time.Minute, wantKept: 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t)
			source, dead := "q"+c.suffix, "dead"+c.suffix
			e.create(dead, retention(c.retention))
			e.create(source, retention(time.Hour), redrive(dead, 5))
			path := pathOf(source, e.send(source, "m")[0].Sequence) + "/dead-letter"
			e.advance(c.age)

			e.do("POST", path, `{"dryRun":true}`).wantWarnings(t, c.want)
			if c.want != "" {
				e.do("POST", path, nil).wantError(409, "not_accepted")
			}
			e.do("POST", path, map[string]any{"accept": strings.Fields(c.want)}).wantStatus(204)
			e.get("/api/queues/"+dead+"/messages").wantFields("messages.#", c.wantKept)
		})
	}
}

func TestRedriveWarnsIfMessagesExpireBeforeTheirDelayEnds(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, path, request, want string }{
		{name: "Bulk", path: "redrive", request: `"all":true,"destination":"late"`, want: "expires:late"},
		{name: "BulkWithoutDelay", path: "redrive", request: `"all":true,"destination":"minute"`},
		{name: "Edited", path: "messages/1/redrive", request: `"message":{"body":"m"},"destination":"late"`, want: "expires:late"},
		{name: "EditedWithShorterDelay", path: "messages/1/redrive", request: `"message":{"body":"m","delaySeconds":59},"destination":"late"`},
		{name: "EditedWithLongDelay", path: "messages/1/redrive", request: `"message":{"body":"m","delaySeconds":60},"destination":"minute"`, want: "expires:minute"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t)
			e.create("q")
			e.create("minute", retention(time.Minute))
			e.create("late", retention(time.Minute), func(s *engine.Settings) { s.Delay = time.Minute })
			e.send("q", "m")

			e.do("POST", "/api/queues/q/"+c.path, `{"dryRun":true,`+c.request+"}").wantWarnings(t, c.want)
		})
	}
}

func TestRedriveMentionsAPausedDestination(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.create("to")
	e.send("q", "m")
	e.do("PATCH", "/api/queues/to", `{"paused":true}`).wantStatus(200)

	preview := e.do("POST", "/api/queues/q/redrive", `{"dryRun":true,"all":true,"destination":"to"}`)
	preview.wantFields("effects.*.code", "[target:to paused:to]").wantWarnings(t, "")
}
