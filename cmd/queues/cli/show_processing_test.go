package cli_test

import (
	"testing"
	"time"

	"queues/cmd/queues/server"
)

func TestShowReportsSlowerConsumer(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	process := func(took time.Duration) {
		w.send("jobs", "job")
		job := w.receive("jobs")[0]
		w.clock.Advance(took)
		w.sqs("DeleteMessage", `{"QueueUrl":"jobs","ReceiptHandle":%q}`, job.ReceiptHandle)
	}

	process(150 * time.Millisecond)
	w.clock.Advance(5 * time.Minute)
	w.run(typed(""), "show jobs").wantExit(0).wantOccurrences("Processing time", 0)

	process(time.Second)
	process(2 * time.Second)
	w.send("jobs", "deleted by an operator")
	w.run(piped(""), "receive jobs --delete").wantExit(0)

	w.run(typed(""), "show jobs").wantExit(0, "Processing time: 1.5 s on average")
	w.run(typed(""), "show jobs --since 30m").wantExit(0, "Processing time", "lowest 150 ms, highest 1.5 s")
}
