package cli_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/server"
)

func TestPurge(t *testing.T) {
	t.Chdir(t.TempDir())
	w := newFixture(t, server.Config{}, "jobs")
	w.send("jobs", "precious")
	w.run(piped("jobs\n"), "purge jobs").ends(2, "deletes 1 message for good", "--confirm jobs")
	w.run(typed(""), "purge jobs --confirm job").ends(2)
	w.run(typed("\nyes\n"), "purge jobs").ends(1, "nothing was purged")
	w.run(piped(""), "purge jobs --confirm jobs --dry-run").ends(0, `{"queue":"jobs","messages":1,"purged":false,"saved":0}`)
	w.modify.Store(new(func(r *http.Response) {
		if strings.HasSuffix(r.Request.URL.Path, ".jsonl") {
			r.Body.Close()
			r.Body = io.NopCloser(strings.NewReader(`{"cut`))
		}
	}))
	w.run(piped(""), "purge jobs --confirm jobs --save cut").ends(1, "not saved, so they stay")
	w.modify.Store(nil)
	w.wantVisible("jobs", 1)

	w.run(typed("\njobs\n"), "purge jobs").ends(0, "purged unsaved", "Saved 1 message to jobs-", "Purged jobs.")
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
	w.run(piped(""), "purge jobs --confirm jobs", "--save", files[0]).ends(1, "file exists")
	if got, err := os.ReadFile(files[0]); err != nil || !strings.Contains(string(got), `"body":"precious"`) {
		t.Errorf("saved %s, %v; want the first message", got, err)
	}
	w.run(piped(""), "purge jobs --confirm jobs").ends(0, `"messages":1,"purged":true`)
	w.wantVisible("jobs", 0)
}
