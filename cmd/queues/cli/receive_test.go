package cli_test

import (
	"io"
	"strings"
	"testing"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/server"
)

func TestReceiveKeepsTheMessage(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.run(typed(""), "receive jobs").wantExit(0, "jobs is empty.")
	w.run(piped(""), "send jobs hello -a app=shop").wantExit(0)
	w.run(typed(""), "receive jobs --visibility-timeout 5m").wantExit(0, "│ hello\n", "shop (String)", "visible again at", "03:05:00", "--delete")
	w.run(typed(""), "receive jobs").wantExit(0, "1 in flight", "after its visibility timeout")
	w.wantLeft("jobs", "hello:1")
}

func TestReceiveDeletesWhatItHasPrinted(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	waiting := w.run(piped(""), "receive jobs --delete --wait 1m --count 2")
	w.sendAll("jobs", "a", "b", "c")
	waiting.wantExit(0, `"body":"a"`, `"body":"b"`)

	run, err := cli.ParseClientCommand([]string{"receive", "jobs", "--delete", "--server", w.proxy.URL})
	w.must(err)
	reader, closed := io.Pipe()
	w.must(reader.Close())
	var said strings.Builder
	if code := run(t.Context(), cli.Env{Out: closed, Err: &said}); code != 1 || !strings.Contains(said.String(), "stays in the queue") {
		t.Errorf("queues receive into a closed pipe: exit %d and %q, want 1 and that the message stays in the queue", code, &said)
	}
	w.wantLeft("jobs", "c:1")
}

func TestReceiveDeletesABinaryBodyOnlyIfItIsPrinted(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.run(piped("\x00\xff"), "send jobs --binary").wantExit(0)
	w.run(typed(""), "receive jobs --delete --visibility-timeout 0").wantExit(1, "stays in the queue", "file or pipe")
	w.run(piped(""), "receive jobs --delete").wantExit(0, `"contentType":"bytes"`, `"body":"AP8="`)
	w.wantLeft("jobs", "")
}

func TestReceivePrintsEachMessageOnce(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.sqs("CreateQueue", `{"QueueName":"jobs","Attributes":{"VisibilityTimeout":"0"}}`)
	w.send("jobs", "hello")

	if _, err := cli.ParseClientCommand(strings.Fields("receive jobs --count 10 --visibility-timeout 0")); err == nil {
		t.Error("queues receive accepts --count 10 with --visibility-timeout 0, want an error")
	}

	p := w.run(piped(""), "receive jobs --count 10").wantExit(0, "Stopped after 1 message")
	if got := strings.Count(p.out.String(), "\n"); got != 1 {
		t.Errorf("queues receive printed %d messages, want 1", got)
	}
	w.run(piped(""), "show jobs 1 --json").wantExit(0, `"receiveCount":2`)
}

func TestReceiveRepeatsTheRegionInItsHint(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.run(piped(""), "pause jobs").wantExit(0)
	w.run(piped(""), "receive jobs --region us-east-1").wantExit(0, `"queues resume jobs --region us-east-1"`)
}
