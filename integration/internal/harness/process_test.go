package harness_test

import (
	"slices"
	"strings"
	"testing"

	"queues/integration/internal/harness"
)

const serving = `echo '{"msg":"serving","listen":"127.0.0.1:1"}'`

// shell starts a script that stands for a server.
func shell(t *testing.T, script string) *harness.Process {
	t.Helper()
	p := &harness.Process{Args: []string{"sh", "-c", script}, Group: true}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func TestFailedStartShowsTheLog(t *testing.T) {
	t.Parallel()
	wantError(t, shell(t, "printf 'last words' >&2; exit 1").Await(), "last words")
}

func TestStopReportsAnEarlierExit(t *testing.T) {
	t.Parallel()
	p := shell(t, "exit 0")
	<-p.Done()
	wantError(t, p.Stop(), "ended by itself")
}

func TestStopReportsABadExit(t *testing.T) {
	t.Parallel()
	p := shell(t, serving+"; exec sleep 600")
	if err := p.Await(); err != nil {
		t.Fatal(err)
	}
	wantError(t, p.Stop(), "did not end well")
}

func TestLoggedError(t *testing.T) {
	t.Parallel()
	p := shell(t, serving+`; echo '{"level":"ERROR","msg":"broken"}'`)
	<-p.Done()
	wantError(t, p.LoggedError(), "broken")
}

func TestSettingsOfTheEnvironmentAreLeftOut(t *testing.T) {
	t.Setenv("QUEUES_SYNC", "off")
	t.Setenv("OTHER", "kept")
	got := harness.Environ()
	if slices.Contains(got, "QUEUES_SYNC=off") || !slices.Contains(got, "OTHER=kept") {
		t.Error("want OTHER in the environment, and no QUEUES_SYNC")
	}
}
