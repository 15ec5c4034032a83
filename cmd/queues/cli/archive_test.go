package cli_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/server"
)

func TestReplayOfFIFOQueueKeepsOrderOfDeletes(t *testing.T) {
	t.Parallel()
	const perMinute = 300 // more than one commit moves
	w := newFixture(t, server.Config{})
	w.run(piped(""), "create jobs --fifo --content-based-dedup --archive kept").wantExit(0, "The queue kept.fifo is created")
	process := func() (bodies []string) {
		for {
			got := w.sqs("ReceiveMessage", `{"QueueUrl":"jobs.fifo","MaxNumberOfMessages":10}`)
			if len(got) == 0 {
				return bodies
			}

			var entries []string
			for i, m := range got {
				bodies = append(bodies, m.Body)
				entries = append(entries, fmt.Sprintf(`{"Id":"%d","ReceiptHandle":%q}`, i, m.ReceiptHandle))
			}
			w.sqs("DeleteMessageBatch", `{"QueueUrl":"jobs.fifo","Entries":[%s]}`, strings.Join(entries, ","))
		}
	}

	var deleted [3][]string
	for minute := range deleted {
		var lines strings.Builder
		for i := range perMinute {
			fmt.Fprintf(&lines, "%d-%d\n", minute, i)
		}
		w.run(piped(lines.String()), "send jobs.fifo --group g --lines").wantExit(0)
		deleted[minute] = process()
		w.clock.Advance(time.Minute)
	}

	w.run(piped(""), "redrive kept.fifo --yes").wantExit(1, "--after and --before")
	w.run(piped(""), "redrive jobs.fifo --after 1h --before now").wantExit(0, `Run "queues redrive kept.fifo --after`)
	w.run(typed(""), "show kept.fifo --after 150s --before 90s").wantExit(0, "Archive of", "Deleted", "1-0")
	w.run(piped(""), "redrive kept.fifo --after 2026-06-15T01:00:30Z --before 2026-06-15T01:01:30Z --yes").wantExit(0, "new MessageId", `"moved":300`)

	if diff := cmp.Diff(deleted[1], process()); diff != "" {
		t.Errorf("the replayed messages differ (-want +got):\n%s", diff)
	}

	w.run(piped(""), "purge kept.fifo --before 150s --yes").wantExit(0, `"messages":300`)
	w.run(typed(""), "show kept.fifo --before 150s").wantExit(0, "No message matches.", "The archive kept.fifo lacks 300 messages")
	w.run(typed(""), "show * --find 0-1").wantExit(0, "The archive kept.fifo lacks 300 messages")
	w.run(typed(""), "show kept.fifo --save "+filepath.Join(t.TempDir(), "kept.jsonl")).wantExit(0, "The archive kept.fifo lacks 300 messages")
}

func TestUpdateSetsAndRemovesArchive(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")

	w.run(typed(""), "update jobs --archive kept").wantExit(0, "drops the oldest when it exceeds")
	if got := w.detail("jobs").Archive; got != "kept" {
		t.Errorf("the archive is %q, want kept", got)
	}

	w.run(typed(""), "update jobs --no-archive").wantExit(0, "no longer kept")
	if got := w.detail("jobs").Archive; got != "" {
		t.Errorf("the archive is %q after --no-archive, want none", got)
	}
}

func TestFileWithoutASizeKeepsTheArchivesSize(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	file := filepath.Join(t.TempDir(), "queues.yaml")
	if err := os.WriteFile(file, []byte("queues: {jobs: {archive: kept}}"), 0o600); err != nil {
		t.Fatal(err)
	}

	w.run(typed(""), "config apply "+file).wantExit(0)
	w.run(typed(""), "update kept --tag queues:archive-size=10GiB").wantExit(0)
	w.run(typed(""), "config apply "+file).wantExit(0)
	if got := w.detail("kept").ArchiveSize; got != 10<<30 {
		t.Errorf("the archive's size is %d, want 10 GiB", got)
	}
}

func TestErasureCoversAFormerArchive(t *testing.T) {
	t.Parallel()
	w := startFixture(t, server.Config{})
	w.run(piped(""), "create jobs --archive kept").wantExit(0)
	w.send("jobs", `{"customer":"c7"}`)
	w.sqs("DeleteMessage", `{"QueueUrl":"jobs","ReceiptHandle":%q}`, w.sqs("ReceiveMessage", `{"QueueUrl":"jobs"}`)[0].ReceiptHandle)
	w.run(piped(""), "update jobs --no-archive").wantExit(0)
	w.stop()
	w.start()
	w.wantVisible("kept", 1)

	w.run(piped(""), "purge job* --where customer=c7 --yes").wantExit(0)
	w.wantVisible("kept", 0)
}
