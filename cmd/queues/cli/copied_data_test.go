package cli_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"queues/cmd/queues/server"
	"queues/engine/base/polltest"
	"queues/engine/base/system"
)

// restartIn restarts the server on a new directory, which transfer fills from the current directory.
func (f *fixture) restartIn(transfer func(from, to string) error) {
	f.t.Helper()
	f.stop()
	to := filepath.Join(f.t.TempDir(), "data")
	f.must(transfer(f.config.Data, to))
	f.config.Data = to
	f.start()
}

func TestCopyOfTheDataIsPausedUntilResumed(t *testing.T) {
	t.Parallel()
	var posts atomic.Int64
	webhook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { posts.Add(1) }))
	t.Cleanup(webhook.Close)

	w := startFixture(t, server.Config{}, "jobs")
	w.run(piped(""), "consumer create jobs --batch-timeout 0 --url "+webhook.URL).wantExit(0)
	w.restartIn(func(from, to string) error { return os.CopyFS(to, os.DirFS(from)) })
	if system.FileIdentity(w.config.Data) == "" { // this file system cannot tell a copy from its original
		w.run(piped(""), "status --check").wantExit(0)
		return
	}

	w.sendAll("jobs", "staging")
	w.stop()
	w.start()
	w.run(piped(""), "status --check").wantExit(1, `"code":"restored"`, "queues admin resume")
	w.wantVisible("jobs", 1)
	if got := posts.Load(); got != 0 {
		t.Errorf("the copy posted %d times, want 0", got)
	}

	w.run(piped(""), "admin resume").wantExit(0)
	polltest.Until(t, "the message is posted", func() bool { return posts.Load() == 1 })
	w.stop()
	w.start()
	w.run(piped(""), "status --check").wantExit(0)
}

func TestMovedDataIsNotPaused(t *testing.T) {
	t.Parallel()
	w := startFixture(t, server.Config{}, "jobs")
	w.run(piped(""), "consumer create jobs --url http://127.0.0.1:1/").wantExit(0)
	w.restartIn(os.Rename)
	w.run(piped(""), "status --check").wantExit(0)
}

func TestCopyWithNothingToPauseIsNotPaused(t *testing.T) {
	t.Parallel()
	w := startFixture(t, server.Config{}, "jobs")
	w.restartIn(func(from, to string) error { return os.CopyFS(to, os.DirFS(from)) })
	w.run(piped(""), "status --check").wantExit(0)
}

// The pause silences alarms, so nothing else would show it on a server without subscriptions.
func TestStatusCheckFailsDuringThePauseAfterARestore(t *testing.T) {
	t.Parallel()
	w := startFixture(t, server.Config{}, "jobs")
	w.restore()
	w.run(piped(""), "status --check").wantExit(1, `"code":"restored"`)

	w.run(piped(""), "admin resume").wantExit(0)
	w.run(piped(""), "status --check").wantExit(0)
}
