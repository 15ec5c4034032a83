package cli_test

import (
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/server"
)

func TestShowRecent(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	m := w.send("jobs", `{"order":17}`, "-a", "shop=eu")
	w.clock.Advance(40 * time.Millisecond)
	w.run(piped(""), "receive jobs --delete").wantExit(0)
	w.run(typed(""), "show jobs").wantExit(0, "queues show jobs --recent")
	w.run(typed(""), "show jobs --recent").wantExit(0, "deleted after 40 ms", "order 17")
	w.run(typed(""), "show jobs --recent", m.MessageID).wantExit(0, `"order": 17`, "eu (String)")
	w.run(typed(""), "show jobs --recent --find 18").wantExit(0, "no matching recent")
}

func TestShowRecentAdvisesAHigherLimitOnlyIfItHelps(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "a", "b")
	for _, queue := range []string{"a", "b"} {
		w.run(piped(strings.Repeat(`{"body":"x"}`+"\n", 501)), "send "+queue+" --from -").wantExit(0)
	}
	w.run(typed(""), "show * --recent -n 5").wantExit(0, "raise --limit")
	w.run(typed(""), "show * --recent -n 5000").wantExit(0, "at most 1,000 messages")
}
