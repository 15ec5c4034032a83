package cli

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/gateway/admin"
)

// Not parallel: it replaces standard input.
func TestBackupThroughAPipe(t *testing.T) {
	c := onFreePorts(t)
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"kept"}`, 200, "")

	code, stream, said := execute(t, "backup", "create", "--server", r.AdminAddr(), "-")
	if code != 0 || !strings.Contains(said, fmt.Sprintf("%x", sha256.Sum256([]byte(stream)))) {
		t.Fatalf("queues backup create -: exit %d and %q, want 0 and the stream's SHA-256", code, said)
	}

	defer func(stdin *os.File) { os.Stdin = stdin }(os.Stdin)
	c.Data = filepath.Join(t.TempDir(), "restored")
	restore := func(input string, code int, text string) {
		t.Helper()
		in, out, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer in.Close()
		go func() {
			out.WriteString(input)
			out.Close()
		}()
		os.Stdin = in
		wantExit(t, code, text, "backup", "restore", "-", "--data", c.Data)
	}

	for _, n := range []int{0, 1, 99, 4096, len(stream) - 4096, len(stream) - 1} {
		restore(stream[:n], 1, "")
		if _, err := os.Stat(c.Data); !os.IsNotExist(err) {
			t.Fatalf("after restoring only %d bytes, Stat of the data directory returned %v, want that it does not exist", n, err)
		}
	}

	restore(stream, 0, "start the server")
	run(t, c).WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, `"Body":"kept"`)
}

func TestBackupNeverCompletesAnAlteredStream(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(admin.BackupSize, "100")
		w.Header().Set("Trailer", admin.BackupSHA256)
		w.Write(make([]byte, 100))
		w.Header().Set(admin.BackupSHA256, strings.Repeat("0", 64))
	}))
	defer s.Close()
	if code, stream, said := execute(t, "backup", "create", "--server", s.Listener.Addr().String(), "-"); code != 1 || len(stream) >= 100 {
		t.Errorf("queues backup create -: exit %d after %d bytes, want 1 after fewer than 100:\n%s", code, len(stream), said)
	}
}

func TestBackupStopsWhileItsReaderIsStuck(t *testing.T) {
	t.Parallel()
	r := run(t, onFreePorts(t))
	ctx, cancel := context.WithCancel(t.Context())
	in, out := io.Pipe()
	defer in.Close()
	go func() {
		in.Read(make([]byte, 1))
		cancel()
	}()
	if code := Execute(ctx, []string{"backup", "create", "--server", r.AdminAddr(), "-"}, out, io.Discard); code != 1 {
		t.Errorf("interrupted queues backup create -: exit %d, want 1", code)
	}
}

func TestRemovedBackupFormsSayWhatToDo(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, args := range [][]string{{dir}, {dir + "/new/"}, {}} {
		wantExit(t, exitUsage, "--backups DIR", append([]string{"backup", "create"}, args...)...)
	}
}
