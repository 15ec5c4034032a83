package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/bench"
	"queues/cmd/queues/internal/servertest"
)

func TestBench(t *testing.T) {
	t.Parallel()
	r := run(t, onFreePorts(t))
	for batch, want := range map[int][]string{
		1:  {"DeleteMessage", "ReceiveMessage", "SendMessage"},
		10: {"DeleteMessageBatch", "ReceiveMessage", "SendMessageBatch"},
	} {
		for _, fifo := range []string{"--fifo=false", "--fifo"} {
			args := []string{
				"admin", "bench", "--endpoint=http://" + r.Addr(), "--json", "--batch=" + strconv.Itoa(batch), fifo,
				"--connections=4", "--duration=30ms", "--body=100",
			}
			code, stdout, stderr := execute(t, args...)
			var got bench.Result
			if err := json.Unmarshal([]byte(stdout), &got); err != nil || code != exitOK {
				t.Fatalf("queues %v: exit %d and decoding error %v, want exit 0 and JSON:\n%s%s", args, code, err, stdout, stderr)
			}

			var measured []string
			for _, l := range got.Latencies {
				measured = append(measured, l.Action)
				if l.P50 <= 0 || l.P99 < l.P50 || l.Max < l.P99 {
					t.Errorf("queues %v reported the latencies %+v, want 0 < P50 <= P99 <= Max", args, l)
				}
			}
			if !slices.Equal(measured, want) || got.Messages != int64(got.Latencies[2].Requests)*int64(batch) || got.MessageRate <= 0 {
				t.Errorf("%v: want the actions %v, and every sent message counted: %s", args, want, stdout)
			}
		}
	}

	// A failed request ends the run.
	wantExit(t, exitFailed, "SendMessageBatch", "admin", "bench", "--endpoint=http://"+r.Addr(), "--batch=10", "--body=200KiB", "--connections=1", "--duration=1h")
	wantNoQueue(t, r)
}

func wantNoQueue(t *testing.T, r *running) {
	t.Helper()
	if status, body := r.Call(t, "ListQueues", `{}`); status != 200 || strings.Contains(body, "queues-bench") {
		t.Errorf("ListQueues returned %d %s, want 200 without the benchmark's queue", status, body)
	}
}

// The text report has the same figures.
func TestBenchPrintsTextReport(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "123456789012")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	r := run(t, onFreePorts(t))
	code, stdout, stderr := execute(t, "admin", "bench", "--endpoint=http://"+r.Addr(), "--duration=50ms", "--connections=2", "--sign", "--region=eu-west-1")
	if code != exitOK {
		t.Fatalf("queues admin bench: exit %d, want 0:\n%s", code, stderr)
	}
	for _, want := range []string{" messages/s\n", "P99", "\nSendMessage  "} {
		if !strings.Contains(stdout, want) {
			t.Errorf("queues admin bench printed\n%s\nwant %q in it", stdout, want)
		}
	}
}

// A canceled run deletes its queue.
func TestBenchIsStopped(t *testing.T) {
	t.Parallel()
	r := run(t, onFreePorts(t))
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan int, 1)
	var stdout, stderr bytes.Buffer
	go func() {
		ended <- Execute(ctx, []string{"admin", "bench", "--endpoint=http://" + r.Addr(), "--duration=1h"}, &stdout, &stderr)
	}()

	look := time.NewTicker(time.Millisecond)
	defer look.Stop()
	for deadline := time.After(servertest.Timeout); ; {
		if _, body := r.Call(t, "ListQueues", `{"QueueNamePrefix":"queues-bench-"}`); strings.Contains(body, "/queues-bench-") {
			break
		}
		select {
		case <-look.C:
		case <-deadline:
			t.Fatal("timed out waiting for queues admin bench to create its queue")
		}
	}

	stop()
	if code := <-ended; code != exitFailed || !strings.Contains(stderr.String(), "The benchmark was interrupted") {
		t.Errorf("queues admin bench: exit %d and %q, want 1 and that it was interrupted", code, &stderr)
	}
	wantNoQueue(t, r)
}

func TestBenchRejectsInvalidInput(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
	for arg, want := range map[string]string{
		"--endpoint=localhost:9324": "--endpoint",
		"--batch=11":                "--batch",
		"--batch=0":                 "--batch",
		"--body=0":                  "--body",
		"--body=17MiB":              "--body",
		"--connections=0":           "--connections",
		"--duration=0s":             "--duration",
		"--sign":                    "--sign",
	} {
		wantExit(t, exitUsage, want, "admin", "bench", arg)
	}
	// Nobody listens at port 1.
	wantExit(t, exitFailed, "refused", "admin", "bench", "--endpoint=http://127.0.0.1:1", "--duration=1ms")
}
