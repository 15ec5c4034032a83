package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/server"
)

func TestErrorsArePrintedAsSentences(t *testing.T) {
	t.Parallel()
	full := &adminclient.Error{Text: "The queue is full.", Code: "storage_limit"}
	missing := &fs.PathError{Op: "open", Path: "a.jsonl", Err: fs.ErrNotExist}
	for want, err := range map[string]error{
		"The queue is full. (storage_limit)":                                              full,
		"Stopped after line 2.|Line 3: The queue is full. (storage_limit)":                fmt.Errorf("stopped after line 2: %w", fmt.Errorf("line 3: %w", full)),
		"Nothing was deleted.|Cannot open a.jsonl: file does not exist.":                  fmt.Errorf("nothing was deleted: %w", missing),
		"jobs and others.|dead is paused.|It is full.|--url: bad.|keys.yaml has no keys.": errors.Join(errors.New("jobs and others\ndead is paused\nit is full"), errors.New("--url: bad"), errors.New("keys.yaml has no keys")),
	} {
		var out strings.Builder
		printError(&out, err, []string{"send", "arn:aws:sqs:us-east-1:000000000000:jobs"})
		if want = "queues: " + strings.ReplaceAll(want, "|", "\nqueues: ") + "\n"; out.String() != want {
			t.Errorf("printError printed:\n%swant:\n%s", &out, want)
		}
	}
	if text := server.ErrNoBackups.Error(); strings.Contains(text, ": ") {
		t.Errorf("the admin API would send a chain of errors: %s", text)
	}
}

func TestTextToCopyIsPrintedUnchanged(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"run this:\n  alter role a set jit = 'off';\nthen restart": "queues: Run this:\n  alter role a set jit = 'off';\nqueues: Then restart.\n",
		"no file: pass --config dir/queues.yaml":                   "queues: No file: pass --config dir/queues.yaml\n",
		"no file: pass --config 'my dir'":                          "queues: No file: pass --config 'my dir'\n",
		"pass --like localstack:3 or set QUEUES_LIKE=localstack:3": "queues: Pass --like localstack:3 or set QUEUES_LIKE=localstack:3\n",
		"pass --force instead":                                     "queues: Pass --force instead.\n",
		`use "queues dev --port 0"`:                                `queues: Use "queues dev --port 0".` + "\n",
	} {
		var out strings.Builder
		printError(&out, errors.New(text), nil)
		if out.String() != want {
			t.Errorf("printError(%q) printed %q, want %q", text, &out, want)
		}
	}
}
