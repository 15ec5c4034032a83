package cli_test

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/cmd/queues/server"
)

// restore replaces the server's data with a backup of that data, and returns the output of the restore.
func (f *fixture) restore() string {
	f.t.Helper()
	file := filepath.Join(f.t.TempDir(), "today.db")
	servertest.WantExit(f.t, 0, "today.db", "backup", "create", file, "--server", f.app.Load().AdminAddr())
	f.stop()

	f.config.Data = filepath.Join(f.t.TempDir(), "restored")
	code, stdout, stderr := servertest.Execute(f.t, "backup", "restore", file, "--data", f.config.Data)
	if code != 0 {
		f.t.Fatalf("queues backup restore: exit %d, want 0:\n%s", code, stderr)
	}

	f.start()
	return stdout
}

func TestCommandsSayWhatARestoreHasPaused(t *testing.T) {
	t.Parallel()
	const advice = `If this server replaces the original, run "queues admin resume"`
	webhook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(webhook.Close)

	w := newFixture(t, server.Config{}, "jobs")
	if got := w.restore(); !strings.Contains(got, advice) {
		t.Errorf("queues backup restore printed %q, want %q in it", got, advice)
	}

	w.run(piped(""), "consumer create jobs --url "+webhook.URL).wantExit(0, "is paused", advice)
	w.run(piped(""), "consumer test jobs").wantExit(0, "is paused", advice)
	w.run(piped(""), "alarm channel create team --url "+webhook.URL).wantExit(0, "is paused", advice)
	w.run(piped(""), "alarm create problems --notices --notify team").wantExit(0, "is paused", advice)
	w.run(piped(""), "alarm channel test team").wantExit(1, "is paused", advice)

	w.run(typed(""), "admin resume").wantExit(0)
	w.run(typed(""), "alarm channel test team").wantExit(0, "The test reached the channel team.")
}
