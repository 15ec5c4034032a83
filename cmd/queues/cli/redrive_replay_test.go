package cli_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/server"
)

// firstMinute is the range of the first minute of a fixture's clock.
const firstMinute = " --after 2026-06-15T01:00:00Z --before 2026-06-15T01:01:00Z"

// consume receives and deletes the available messages of a queue.
func (f *fixture) consume(queue string) {
	f.t.Helper()
	for _, m := range f.receive(queue) {
		f.sqs("DeleteMessage", `{"QueueUrl":%q,"ReceiptHandle":%q}`, queue, m.ReceiptHandle)
	}
}

// withArchived returns a fixture in whose first minute consumers have deleted n messages of a size from jobs, whose archive is kept.
func withArchived(t *testing.T, c server.Config, n, size int) *fixture {
	t.Helper()
	w := newFixture(t, c)
	w.mustRun("create kept --tag queues:archive-size=1MiB", "create jobs --archive kept")
	w.run(piped(strings.Repeat(strings.Repeat("x", size)+"\n", n)), "send jobs --lines").wantExit(0)
	w.consume("jobs")
	w.clock.Advance(2 * time.Minute)
	return w
}

func TestReplayTakesOnlyFixedTimes(t *testing.T) {
	t.Parallel()
	w := withArchived(t, server.Config{}, 3, 1)

	const fixed = "redrive kept --after 2026-06-15T01:00:00Z --before 2026-06-15T01:02:00Z"
	for _, moving := range []string{"--after 2m --before now", "--after=2m --before=2026-06-15T01:02:00Z", "--after 2026-06-15T01:00:00Z --before 0s"} {
		w.run(piped(""), "redrive kept "+moving+" --find x --yes").wantExit(2, "queues "+fixed+" --find x --yes")
	}
	w.run(piped(""), "redrive kept --after 2m --before now --dry-run").wantExit(0, "3 of 3 messages", "queues "+fixed)
	w.wantVisible("jobs", 0)

	w.run(piped(""), fixed+" --yes").wantExit(0, `"moved":3`)
	w.consume("jobs")
	w.clock.Advance(time.Minute)
	w.run(piped(""), fixed+" --yes").wantExit(0, `"moved":0`, "an earlier replay")
}

func TestReplayWithAFilterThatMatchesNothingFails(t *testing.T) {
	t.Parallel()
	w := withArchived(t, server.Config{}, 3, 1)
	w.mustRun("redrive kept --id 1 --yes")

	for _, filter := range []string{" --find y", " --where kind=a"} {
		w.run(piped(""), "redrive kept --yes"+firstMinute+filter).wantExit(1, "matches the filter")
	}
	w.wantVisible("kept", 2)
}

func TestEachSourceOverItsLimitHasItsOwnParkingQueue(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{MaxQueueBytes: 1 << 20})
	long := strings.Repeat("n", 79)
	sources := []string{"jobs", long + "a", long + "b"}
	w.mustRun("create kept --tag queues:archive-size=1MiB")
	for _, source := range sources {
		w.mustRun("create " + source + " --archive kept")
		w.send(source, strings.Repeat("x", 200_000))
		w.consume(source)
		w.send(source, strings.Repeat("x", 900_000))
	}
	w.clock.Advance(2 * time.Minute)

	preview := w.run(piped(""), "redrive kept --dry-run"+firstMinute).wantExit(0).out.String()
	advice := regexp.MustCompile(`--to (\S+) and only --source ([\w-]+)`).FindAllStringSubmatch(preview, -1)
	if len(advice) != len(sources) {
		t.Fatalf("the preview is %s, want advice for each of %d sources", preview, len(sources))
	}
	for _, match := range advice {
		parking, source := match[1], match[2]
		w.mustRun("create "+parking, "redrive kept --yes --to "+parking+" --source "+source+firstMinute)
		w.wantVisible(parking, 1)
	}
}

func TestParkingQueueOfAFIFOQueueIsFIFO(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{MaxQueueBytes: 1 << 20})
	w.mustRun("create kept.fifo --tag queues:archive-size=1MiB", "create jobs.fifo --archive kept.fifo")
	const send = `{"QueueUrl":"jobs.fifo","MessageGroupId":"g","MessageDeduplicationId":%q,"MessageBody":%q}`
	w.sqs("SendMessage", send, "a", strings.Repeat("x", 600_000))
	w.consume("jobs.fifo")
	w.sqs("SendMessage", send, "b", strings.Repeat("x", 600_000))
	w.clock.Advance(2 * time.Minute)

	w.run(piped(""), "redrive kept.fifo --dry-run"+firstMinute).wantExit(0, "jobs-parking.fifo")
}

func TestReplayOfAGapFails(t *testing.T) {
	t.Parallel()
	for name, cause := range map[string]func(*fixture){
		"Purged":  func(w *fixture) { w.mustRun("purge kept --yes") },
		"Deleted": func(w *fixture) { w.mustRun("purge kept --find x --yes") },
		"Expired": func(w *fixture) { w.clock.Advance(5 * 24 * time.Hour) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := withArchived(t, server.Config{}, 3, 1)
			cause(w)

			w.run(piped(""), "redrive kept --yes"+firstMinute).wantExit(1, "lacks", "has a gap in that range")
		})
	}
}

func TestReplayToManySourcesFailsUntilItIsWhole(t *testing.T) {
	t.Parallel()
	w := withArchived(t, server.Config{}, 1, 1)
	for i := range 200 {
		name := fmt.Sprint("jobs-", i)
		w.sqs("CreateQueue", `{"QueueName":%q,"tags":{"queues:archive":"kept"}}`, name)
		w.send(name, "x")
		w.consume(name)
	}
	w.clock.Advance(time.Minute)

	const replay = "redrive kept --yes --after 2026-06-15T01:00:00Z --before 2026-06-15T01:03:00Z"
	w.run(piped(""), replay).wantExit(1, "replayed only 200 of 201 messages")
	w.run(piped(""), replay).wantExit(0, `"moved":1`)
	w.wantVisible("kept", 0)
}

func TestReplayOverAQueuesLimitNeedsForce(t *testing.T) {
	t.Parallel()
	w := withArchived(t, server.Config{MaxQueueBytes: 1 << 20}, 8, 100_000)
	w.send("jobs", strings.Repeat("x", 200_000))
	if got := w.run(piped(""), "redrive kept --dry-run"+firstMinute).wantExit(0).out.String(); strings.Contains(got, "limit:jobs") {
		t.Errorf("the preview of a replay that fits is %s, want no effect limit:jobs", got)
	}

	w.send("jobs", strings.Repeat("x", 100_000))
	for _, flags := range []string{"", " --to jobs", " --rate 1"} {
		w.run(piped(""), "redrive kept --yes"+firstMinute+flags).wantExit(2, "over its limit", "--to jobs-parking", "can do harm", "add --force")
	}
	w.wantVisible("jobs", 2)

	// The advice needs no --force, because other redrives only warn.
	w.mustRun("create parked", "redrive kept --yes --source jobs --to parked"+firstMinute)
	w.run(piped(""), "redrive parked --to jobs --rate 100 --yes").wantExit(0, "over its limit", `"moved":8`)
}

func TestReplayOverTheAccountsLimitNeedsForce(t *testing.T) {
	t.Parallel()
	w := withArchived(t, server.Config{MaxAccountBytes: 1 << 20}, 8, 100_000)
	w.mustRun("create other", "create parked")
	w.send("other", strings.Repeat("x", 300_000))

	for _, flags := range []string{"", " --to parked"} {
		w.run(piped(""), "redrive kept --yes"+firstMinute+flags).wantExit(2, "the account over its limit", "add --force")
	}
	w.run(piped(""), "redrive kept --yes --force"+firstMinute).wantExit(0, `"moved":8`)

	// A move within the account adds nothing to it.
	if got := w.run(piped(""), "redrive jobs --to parked --yes").wantExit(0).out.String(); strings.Contains(got, "account-limit") {
		t.Errorf("the redrive printed %s, want no effect account-limit", got)
	}
}

func TestFileSavedFromAnArchiveLoadsIntoItsSources(t *testing.T) {
	t.Parallel()
	w := withArchived(t, server.Config{}, 2, 1)
	w.mustRun("create other --archive kept", "send other y")
	w.consume("other")

	file := filepath.Join(t.TempDir(), "kept.jsonl")
	w.run(piped(""), "show kept --save "+file).wantExit(0, "queues send '*' --from")
	w.run(piped(""), "send * --from "+file).wantExit(0)

	w.wantVisible("jobs", 2)
	w.wantVisible("other", 1)
	w.wantVisible("kept", 3)
}

func TestArchiveIsNoDeadLetterQueueOfASubscription(t *testing.T) {
	t.Parallel()
	w := withArchived(t, server.Config{}, 1, 1)
	w.mustRun("topic create events", "create dead")

	const refusal = "cannot be both an archive and a dead-letter queue"
	w.run(piped(""), "topic subscribe events jobs --dead-letter-queue kept").wantExit(1, refusal)
	w.mustRun("topic subscribe events jobs --dead-letter-queue dead")
	w.run(piped(""), "update dead --tag queues:archive-size=1MiB").wantExit(1, refusal)
}
