package handler

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestWatchReportsOnlyChangedSources(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	const ignored = "node_modules/a/index.js .git/hook.sh __pycache__/app.py env/lib/site.py queues-runtime-1/main.mjs out.json run.log data/orders.db"
	write(t, folder, "env/pyvenv.cfg", "")
	for name := range strings.FieldsSeq(ignored + " src/app.ts bin/bootstrap") {
		write(t, folder, name, "old")
	}
	w, err := Program{Command: []string{"bin/bootstrap"}, Dir: folder}.Watch()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	// Next names the first change, so the files before the last must not count.
	for _, step := range []struct {
		before string
		last   string
		text   string
	}{
		{ignored, "src/app.ts", "new"},
		{"src/app.ts", "bin/bootstrap", "new"}, // a build writes the same again
		{"", "new/deep/lib.py", "new"},
		{"", "new/deep/lib.py", "newer"},
	} {
		for name := range strings.FieldsSeq(step.before + " " + step.last) {
			write(t, folder, name, step.text)
		}
		if got, err := w.Next(ctx); filepath.ToSlash(got) != step.last {
			t.Fatalf("Next() = %q, %v; want %s", got, err, step.last)
		}
	}
}
