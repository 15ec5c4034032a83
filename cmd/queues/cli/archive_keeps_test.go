package cli_test

import (
	"testing"

	"queues/cmd/queues/server"
)

func TestReceiveWithDeleteArchives(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.run(piped(""), "create jobs --archive kept").wantExit(0)
	w.run(piped(""), "send jobs hello").wantExit(0)
	w.run(piped(""), "receive jobs --delete").wantExit(0, "hello")

	if got := w.sqs("ReceiveMessage", `{"QueueUrl":"kept"}`); len(got) != 1 || got[0].Body != "hello" {
		t.Errorf("the archive has %+v, want the message hello", got)
	}
}

func TestLoadIntoAnArchiveSendsNothingWithoutForce(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.run(piped(""), "create jobs --archive kept").wantExit(0)
	const line = `{"queue":"kept","deadLetterSourceName":"jobs","body":"hello"}` + "\n"

	w.run(piped(line), "send * --from -").wantExit(1, "nothing was sent", "push its oldest messages out", "add --force")
	w.run(piped(line), "send * --from - --force").wantExit(0)

	if got := w.sqs("ReceiveMessage", `{"QueueUrl":"kept","MaxNumberOfMessages":10}`); len(got) != 1 {
		t.Errorf("the archive has %+v, want one message", got)
	}
}
