//go:build unix

package cli_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"queues/cmd/queues/server"
	"queues/engine/base/envtest"
)

// runIntoClosedPipe runs a command in its own process, whose reader has exited. The exit code is -1 after a signal.
func (f *fixture) runIntoClosedPipe(input, line string) (code int, stderr string) {
	f.t.Helper()
	reader, writer, err := os.Pipe()
	f.must(err)
	f.must(reader.Close())
	defer writer.Close()

	var said strings.Builder
	cmd := exec.Command(os.Args[0], strings.Fields("be-queues "+line+" --server "+f.proxy.URL)...)
	cmd.Env = envtest.Environ()
	cmd.Stdin = strings.NewReader(input)
	cmd.Stdout = writer
	cmd.Stderr = &said
	f.must(cmd.Start())
	_ = cmd.Wait() // the caller checks the exit code
	return cmd.ProcessState.ExitCode(), said.String()
}

func TestSendIntoAClosedPipeSaysWhereItStopped(t *testing.T) {
	t.Parallel()
	w := startFixture(t, server.Config{}, "jobs")

	code, said := w.runIntoClosedPipe(strings.Repeat("a\n", 5000), "send jobs --lines")

	if want := fmt.Sprintf("Stopped after line %d,", w.visible("jobs")); code != 1 || !strings.Contains(said, want) {
		t.Errorf("queues send --lines: exit %d and %q, want 1 and %q", code, said, want)
	}
}

func TestClosedPipeKillsOnlyCommandsThatChangeNothing(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]struct {
		code int
		text string
	}{
		"receive jobs --delete":       {code: 1, text: "it stays in the queue"},
		"redrive jobs --to new --yes": {code: 1, text: "The command has finished"},
		"purge jobs --yes":            {code: 1, text: "The command has finished"},
		"list":                        {code: -1},
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			w := startFixture(t, server.Config{}, "jobs", "new")
			w.sendAll("jobs", "a")

			code, said := w.runIntoClosedPipe("", line)

			if code != want.code || !strings.Contains(said, want.text) {
				t.Errorf("queues %s: exit %d and %q, want %d and %q", line, code, said, want.code, want.text)
			}
		})
	}
}
