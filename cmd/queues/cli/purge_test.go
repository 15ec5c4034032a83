package cli_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"queues/cmd/queues/server"
	"queues/engine"
)

func TestPurge(t *testing.T) {
	t.Chdir(t.TempDir())
	w := newFixture(t, server.Config{}, "jobs")
	w.send("jobs", "precious")
	w.run(piped("jobs\n"), "purge jobs").wantExit(2, "deletes 1 message permanently", "--yes")
	w.run(typed("\nyes\n"), "purge jobs").wantExit(1, "nothing was purged")
	w.run(piped(""), "purge jobs --yes --dry-run").wantExit(0, `{"queue":"jobs","messages":1,"purged":false,"saved":0}`)

	w.modify.Store(new(func(r *http.Response) {
		if strings.HasSuffix(r.Request.URL.Path, ".jsonl") {
			r.Body.Close()
			r.Body = io.NopCloser(strings.NewReader(`{"cut`))
		}
	}))
	w.run(piped(""), "purge jobs --yes --save cut").wantExit(1, "could not be saved")
	w.modify.Store(nil)
	w.wantVisible("jobs", 1)

	w.run(typed("\njobs\n"), "purge jobs").wantExit(0, "Saved 1 message to jobs-", "Purged jobs.")
	w.wantVisible("jobs", 0)
	w.send("jobs", "other")

	files, _ := filepath.Glob("*")
	if len(files) != 1 {
		t.Fatalf("got the files %v, want one", files)
	}
	info, err := os.Stat(files[0])
	if err != nil {
		t.Fatal(err)
	}
	if got := info.Mode().Perm(); got != 0o600 {
		t.Errorf("the file has the mode %#o, want 0600", got)
	}

	w.run(piped(""), "purge jobs --yes", "--save", files[0]).wantExit(1, "file exists")
	if got, err := os.ReadFile(files[0]); err != nil || !strings.Contains(string(got), `"body":"precious"`) {
		t.Errorf("saved %s, %v; want the first message", got, err)
	}
	w.run(piped(""), "purge jobs --yes").wantExit(0, `"messages":1,"purged":true`)
	w.wantVisible("jobs", 0)
}

func TestSaveKeepsMessagesThatArriveMeanwhile(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		command string
		before  int
		status  int
		output  string
		left    int
	}{
		"purge":                    {"purge", 2, 0, `"purged":true,"saved":2`, 1},
		"purge of an empty queue":  {"purge", 0, 0, `"purged":true,"saved":0`, 1},
		"purge of several commits": {"purge", engine.MaxEdits + 1, 0, `"purged":true`, 1},
		"delete":                   {"delete", 2, 1, "new messages arrived", 3},
		"delete of an empty queue": {"delete", 0, 1, "new messages arrived", 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newFixture(t, server.Config{}, "jobs")
			if test.before > 0 {
				w.sendAll("jobs", slices.Repeat([]string{"saved"}, test.before)...)
			}
			w.modify.Store(new(func(r *http.Response) {
				if strings.HasSuffix(r.Request.URL.Path, ".jsonl") {
					w.sqs("SendMessage", `{"QueueUrl":"jobs","MessageBody":"late"}`)
				}
			}))

			file := filepath.Join(t.TempDir(), "saved.jsonl")
			w.run(piped(""), test.command+" jobs --yes", "--save", file).wantExit(test.status, test.output)
			w.wantVisible("jobs", test.left)
		})
	}
}

func TestPurgeSelectedMessages(t *testing.T) {
	t.Parallel()
	w := withDeadLetters(t, engine.MaxEdits+1)
	const all = engine.MaxEdits + 2
	w.run(piped(""), "purge dead --where provider=acme").wantExit(2, "101 of 102 messages", "--yes")
	w.run(piped(""), "purge dead --where provider=acme --yes --dry-run").wantExit(0, `"messages":101,"purged":false`)
	w.run(piped(""), "purge dead --where provider=none --yes").wantExit(0, `"messages":0,"purged":false`)
	w.run(piped(""), "purge dead --id 9999 --yes").wantExit(1, "has no message 9999")
	w.run(typed("n\n\n"), "purge dead --find acme").wantExit(1, "nothing was deleted")
	w.wantVisible("dead", all)

	file := filepath.Join(t.TempDir(), "saved.jsonl")
	w.modify.Store(new(func(r *http.Response) {
		if strings.HasSuffix(r.Request.URL.Path, ".jsonl") {
			w.sqs("SendMessage", `{"QueueUrl":"dead","MessageBody":"late acme"}`)
		}
	}))
	w.run(piped(""), "purge dead --find acme --yes", "--save", file).wantExit(0, `"messages":101,"purged":true,"saved":101`)
	w.wantVisible("dead", 2)
}

func TestMessageThatBlocksItsGroupIsRemovedByID(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"purge orders.fifo", "redrive orders.fifo --to parked.fifo"} {
		t.Run(command, func(t *testing.T) {
			w := newFixture(t, server.Config{})
			for _, name := range []string{"orders.fifo", "parked.fifo"} {
				w.sqs("CreateQueue", `{"QueueName":%q,"Attributes":{"FifoQueue":"true","ContentBasedDeduplication":"true"}}`, name)
			}
			w.run(piped("poison\nnext\n"), "send orders.fifo --lines --group g").wantExit(0)
			w.receive("orders.fifo")
			var view struct{ Messages []struct{ MessageID string } }
			w.run(piped(""), "show orders.fifo").wantExit(0).decode(&view)

			w.run(piped(""), command+" --yes --find poison").wantExit(1, "name it with --id")
			w.run(piped(""), command+" --yes --id "+view.Messages[0].MessageID).wantExit(0, "is in flight")
			if got := w.receive("orders.fifo"); len(got) != 1 || got[0].Body != "next" {
				t.Errorf("ReceiveMessage returned %v, want only the next message of the group", got)
			}
		})
	}
}
