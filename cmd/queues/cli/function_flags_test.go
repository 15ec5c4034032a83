package cli_test

import (
	"os"
	"strings"
	"testing"

	"queues/cmd/queues/server"
)

func TestFunctionRejectsWrongFlags(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{Declare: "queues: {jobs: {functions: {billing: {}}}}"})
	for line, want := range map[string]string{
		"jobs":                                "exactly one a handler",
		"jobs true --handler index.handler":   "exactly one a handler",
		"jobs true --runtime node":            "--runtime requires --handler",
		"jobs --handler index.handler":        "found no file",
		`jobs true --filter {"type":["a"]}`:   `fields of the body belong under "body"`,
		"jobs true --binding JOBS=jobs":       "require a Node module that exports queue",
		"jobs true --filtered keep":           "use one of delete, dead-letter, leave",
		"billing true --filtered dead-letter": "is a function of the server",
	} {
		w.run(typed(""), "run --table "+line).wantExit(2, strings.Fields(want)...)
	}
}

func TestFunctionFilters(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "deleting", "leaving")
	h := newHandler(t)
	for _, c := range []struct {
		queue string
		flag  string
		said  string
		left  string
	}{
		{"deleting", "", "match no filter are deleted", ""},
		{"leaving", "--filtered leave", "", "c:0"},
	} {
		w.sendAll(c.queue, "c", "a", "b")
		p := w.function(h, c.queue+` --filter {"body":["a"]} --filter {"body":["b"]} `+c.flag)
		h.next(`"body":"a"`, `"body":"b"`).answer(200, "null")
		p.awaitOutput("2 processed").stop(c.said)
		w.wantLeft(c.queue, c.left)
	}
}

func TestFunctionIgnoresItemFailuresIfTheyAreOff(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	h := newHandler(t)
	w.sendAll("jobs", "a")
	p := w.function(h, "jobs --item-failures off")
	h.next().answer(200, `{"batchItemFailures":[{"itemIdentifier":FIRST}]}`)
	p.awaitOutput("1 processed").stop("deleted because of item-failures=off")
	w.wantLeft("jobs", "")
}

func TestFunctionTakesFIFOSettings(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	h := newHandler(t)
	w.sqs("CreateQueue", `{"QueueName":"jobs.fifo","Attributes":{"FifoQueue":"true","ContentBasedDeduplication":"true"}}`)
	w.run(piped("a\nb"), "send --lines --group g jobs.fifo").wantExit(0)
	p := w.function(h, "jobs.fifo --no-keep-order")
	h.next().answer(200, `{"batchItemFailures":[{"itemIdentifier":FIRST}]}`)
	p.awaitOutput("1 processed, 1 retried").stop()
	w.wantLeft("jobs.fifo", "a:1")
}

func TestWatchLetsTheRunningBatchFinish(t *testing.T) {
	w := newFixture(t, server.Config{}, "jobs")
	h := newHandler(t)
	t.Chdir(t.TempDir())
	w.sendAll("jobs", "a")
	p := w.function(h, "jobs --watch")
	first := h.next()

	w.must(os.WriteFile("main.go", nil, 0o600))
	p.awaitOutput("Reloading, because main.go has changed.")
	first.answer(200, "null")
	p.awaitOutput("1 processed")

	p.err.Wait(t, "has changed.\na line of the function's log")
	wantDead(t, first)
	p.stop()
	w.wantLeft("jobs", "")
}
