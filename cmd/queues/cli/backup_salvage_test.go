package cli

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"queues/cmd/queues/server"
)

// withChangedMessage returns the configuration of a stopped server whose queue jobs.fifo has three messages in one
// group. The first has changed on disk.
func withChangedMessage(t *testing.T) server.Config {
	t.Helper()
	c := onFreePorts(t)
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs.fifo","Attributes":{"FifoQueue":"true","ContentBasedDeduplication":"true"}}`, http.StatusOK, "")
	for _, body := range []string{"amount 100", "second", "third"} {
		r.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs.fifo","MessageGroupId":"g","MessageBody":"`+body+`"}`, http.StatusOK, "")
	}
	noErrors(t, r.End(t))

	path := filepath.Join(c.Data, "queues.db")
	data, err := os.ReadFile(path)
	noErrors(t, err)
	noErrors(t, os.WriteFile(path, bytes.ReplaceAll(data, []byte("amount 100"), []byte("amount 900")), 0o600))
	return c
}

func TestOperatorFindsAndDeletesAChangedMessage(t *testing.T) {
	t.Parallel()
	c := withChangedMessage(t)
	wantExit(t, 0, "queue jobs.fifo (account 000000000000, us-east-1): ID 1, MessageId ", "backup", "verify", c.Data)

	r := run(t, c)
	r.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs.fifo","MaxNumberOfMessages":10}`, http.StatusOK, "{}")
	r.AwaitOutput(t, "a stored message is corrupt")
	r.WantAdmin(t, "GET /metrics", "", http.StatusOK, "queues_corrupt_messages_total 1")
	r.WantAdmin(t, "GET /health/ready", "", http.StatusOK, "")

	wantExit(t, 0, "", "purge", "jobs.fifo", "--id", "1", "--yes", "--server", r.AdminAddr())
	r.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs.fifo"}`, http.StatusOK, `"Body":"second"`)
}

func TestSalvageSaysWhatWasLost(t *testing.T) {
	t.Parallel()
	c := withChangedMessage(t)
	salvaged := filepath.Join(t.TempDir(), "salvaged")
	wantExit(t, 0, "messages kept: 2, lost: 1\n  queue jobs.fifo (account 000000000000, us-east-1) lost 1 of 3 messages, which arrived between ",
		"backup", "restore", "--salvage", c.Data, "--data", salvaged)
	wantExit(t, 1, "here is data in", "backup", "restore", "--salvage", c.Data, "--data", salvaged, "--json")

	c.Data = salvaged
	run(t, c).WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs.fifo"}`, http.StatusOK, `"Body":"second"`)
}
