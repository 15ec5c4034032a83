package cli

import (
	"io"
	"os"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/gateway/gatewaytest"
)

func TestStopWithStdin(t *testing.T) {
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	line, err := parse([]string{"dev", "--listen=127.0.0.1:0", "--admin=off", "--stop-with-stdin"}, io.Discard, io.Discard)
	noErrors(t, err)
	input, parent := io.Pipe()
	out := &gatewaytest.Log{}
	exit := make(chan int)
	go func() { exit <- runSelected(t.Context(), line, Env{In: input, Out: io.Discard, Err: out}) }()

	io.WriteString(parent, "text does not stop it\n")
	servertest.AwaitLine(t, out, "SQS and SNS")
	parent.Close()

	if code := <-exit; code != exitOK {
		t.Errorf("queues dev --stop-with-stdin: exit %d, want 0:\n%s", code, out)
	}
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
		t.Errorf("after the exit, ReadDir(TMPDIR) = %v, %v; want no files", left, err)
	}
}
