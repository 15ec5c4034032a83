package sqlite

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

// copyData copies the files of a store as a crash would leave them.
func copyData(t *testing.T, from string) (to string) {
	t.Helper()
	to = t.TempDir()
	for _, suffix := range []string{"", "-wal"} {
		data, err := os.ReadFile(filepath.Join(from, DataName+suffix))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(to, DataName+suffix), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return to
}

// TestOpenAfterCrash opens the files of a store that was never closed.
func TestOpenAfterCrash(t *testing.T) {
	t.Parallel()
	s := newPopulatedStore(t)
	after := s.clone(t, &faults{})
	if d := cmp.Diff(s.visible(), after.visible()); d != "" {
		t.Errorf("the crash changed (-before +after):\n%s", d)
	}
	if after.Secret() != s.Secret() {
		t.Error("the crash changed the secret")
	}
	for _, q := range s.mixed {
		after.ack(q.Queue, q.held...)
	}
}

// startChild runs the calling test once more, in a process of its own that has
// env in its environment and ends with the test.
func startChild(t *testing.T, env string, stdin io.Reader) (*exec.Cmd, io.ReadCloser) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), env)
	cmd.Stdin = stdin
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return cmd, out
}

// crashDir passes the data directory to the child process.
const crashDir = "QUEUES_CRASH_DIR"

// TestAcknowledgedWritesSurviveKill kills a process with SIGKILL while it sends and acknowledges, again
// and again: every write that it reported must survive.
func TestAcknowledgedWritesSurviveKill(t *testing.T) {
	t.Parallel()
	if dir := os.Getenv(crashDir); dir != "" {
		crashChild(dir)
		return
	}

	dir := t.TempDir()
	stored := make(map[string]bool)
	gone := make(map[string]bool)
	for round := range 3 {
		cmd, out := startChild(t, crashDir+"="+dir, nil)
		lines := bufio.NewScanner(out)
		for n := 0; n < 200 && lines.Scan(); n++ {
			applyChildLine(lines.Text(), stored, gone)
		}

		if err := cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		// Read its remaining output.
		for lines.Scan() {
			applyChildLine(lines.Text(), stored, gone)
		}
		_, _ = io.Copy(io.Discard, out)
		_ = cmd.Wait()

		f := open(t, func(o *Options) { o.Dir = dir })
		// In-flight messages become visible; the child continues from the stored time.
		f.clock.set(time.Now().Add(time.Duration(round+1) * time.Hour))
		q, err := f.FindQueue(t.Context(), name("q"))
		if err != nil {
			t.Fatal(err)
		}
		f.wantConsistent()

		visibility := time.Duration(0)
		found := make(map[string]bool)
		r, err := f.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 100_000, Visibility: &visibility})
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range r.Messages {
			found[childLabel(d)] = true
		}

		for body := range stored {
			if !found[body] && !gone[body] {
				t.Errorf("round %d: %s was sent and is lost", round, body)
			}
		}
		for body := range gone {
			if found[body] {
				t.Errorf("round %d: %s was acknowledged and is back", round, body)
			}
		}
		f.finish()
	}

	if len(stored) < 200 || len(gone) < 20 {
		t.Errorf("too little happened: %d sent, %d acknowledged; want at least 200 and 20", len(stored), len(gone))
	}
}

// applyChildLine reads one line of the child: "+body" was sent, "?body" may be gone,
// "-body" was acknowledged.
func applyChildLine(line string, stored, gone map[string]bool) {
	body := strings.TrimLeft(line, "+-?")
	switch line[:min(1, len(line))] {
	case "+":
		stored[body] = true
	case "?":
		delete(stored, body)
	case "-":
		gone[body] = true
	}
}

// childLabel returns the body by which the child reports a message. Every second message is padded, so that
// it is compressed.
func childLabel(d engine.Delivery) string { return strings.TrimSuffix(d.Body, compressibleBody) }

// crashChild sends and deletes messages until it is killed, and prints each operation.
func crashChild(dir string) {
	ctx := context.Background()
	s, err := Open(ctx, Options{Dir: dir, Clock: engine.NewSystemClock()})
	if err != nil {
		fmt.Println(err)
		return
	}

	r, err := s.CreateQueue(ctx, engine.CreateQueueParams{
		Name:     name("q"),
		Settings: engine.Settings{Retention: 1000 * time.Hour, VisibilityTimeout: time.Minute},
	})
	for i := 0; err == nil; i++ {
		body := fmt.Sprintf("%d.%d", os.Getpid(), i)
		p := engine.SendParams{Queue: r.Queue.ID, Messages: messages(1, body+[]string{"", compressibleBody}[i%2])}
		if _, err = s.Send(ctx, p); err != nil {
			break
		}
		fmt.Println("+" + body)

		if i%3 > 0 {
			continue
		}
		got, err := s.Receive(ctx, engine.ReceiveParams{Queue: r.Queue.ID, Max: 1})
		if err != nil || len(got.Messages) == 0 {
			continue
		}
		fmt.Println("?" + childLabel(got.Messages[0]))
		_, err = s.Acknowledge(ctx, engine.AcknowledgeParams{Queue: r.Queue.ID, Refs: refs(got.Messages)})
		if err == nil {
			fmt.Println("-" + childLabel(got.Messages[0]))
		}
	}
	fmt.Println(err)
}
