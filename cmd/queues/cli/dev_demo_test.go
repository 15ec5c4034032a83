package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/engine/base/polltest"
	"queues/engine/base/shell"
	"queues/gateway/gatewaytest"
)

func TestDemoRejectsPersistentData(t *testing.T) {
	t.Parallel()
	data := filepath.Join(t.TempDir(), "data")
	for flag, want := range map[string]string{
		"--data=" + data:     "real data",
		"--store=" + nowhere: "real data",
		"--keys=keys.yaml":   "no credentials",
		"--admin=off":        "require the console",
		"--bad-day":          "its own faults",
	} {
		wantExit(t, exitUsage, want, "dev", "--demo", flag)
	}
	wantExit(t, exitUsage, "unknown flag --demo", "serve", "--demo")
	if _, err := os.Stat(data); err == nil {
		t.Error("the rejected command created the data directory, want no change")
	}
}

func TestOpenStartsTheBrowserAtTheConsole(t *testing.T) {
	opened := filepath.Join(t.TempDir(), "opened")
	browser := filepath.Join(t.TempDir(), "browser")
	noErrors(t, os.WriteFile(browser, []byte("#!/bin/sh\necho \"$1\" >"+shell.Quote(opened)+"\n"), 0o700))
	t.Setenv("BROWSER", browser)

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	out := &gatewaytest.Log{}
	code := make(chan int, 1)
	go func() {
		code <- Execute(ctx, []string{"dev", "--open", "--port=0", "--admin=127.0.0.1:0"}, out, out)
	}()

	want := strings.TrimPrefix(servertest.AwaitLine(t, out, "  Console      "), "  Console      ")
	polltest.Until(t, "a browser at "+want, func() bool {
		got, _ := os.ReadFile(opened)
		return string(got) == want
	})

	stop()
	if got := <-code; got != exitOK {
		t.Errorf("queues dev --open: exit %d, want 0:\n%s", got, out)
	}
}
