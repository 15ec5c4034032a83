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
