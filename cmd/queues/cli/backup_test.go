package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/gateway/admin"
)

// A copy of a running server is complete, and can be restored and served. Nothing is
// ever overwritten.
func TestBackupCheckRestore(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"kept"}`, 200, "")

	dir := t.TempDir()
	file := filepath.Join(dir, "copy.db")
	wantExit(t, 0, "copy.db: ", "backup", "create", "--server", r.AdminAddr(), file)
	wantExit(t, 1, "not overwritten", "backup", "create", "--server", r.AdminAddr(), file)
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"too late"}`, 200, "")
	info, err := os.Stat(file)
	noErrors(t, err)
	if info.Mode().Perm() != 0o600 {
		t.Errorf("the backup has the mode %#o, want 0600", info.Mode().Perm())
	}

	wantExit(t, 0, "no problems", "backup", "verify", file)
	wantExit(t, 3, "in use", "backup", "verify", c.Data)
	wantExit(t, 3, "in use", "backup", "verify", filepath.Join(c.Data, "queues.db"))
	wantExit(t, 1, "in use", "backup", "restore", file, "--data", c.Data)
	if err := r.End(t); err != nil {
		t.Fatalf("Run() = %v, want nil", err)
	}
	wantExit(t, 0, "no problems", "backup", "verify", c.Data)
	wantExit(t, 1, "not overwritten", "backup", "restore", file, "--data", c.Data)

	c.Data = filepath.Join(t.TempDir(), "restored")
	wantExit(t, 0, "start the server", "backup", "restore", file, "--data", c.Data)
	wantExit(t, 0, "no problems", "backup", "verify", c.Data)
	second := run(t, c)
	second.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs","MaxNumberOfMessages":10}`, 200, `"Body":"kept"`)
	second.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, `{}`)
}

func TestBackupThroughAProxyThatDropsTrailers(t *testing.T) {
	t.Parallel()
	r := run(t, onFreePorts(t))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, in *http.Request) {
		out, _ := http.NewRequest(in.Method, "http://"+r.AdminAddr()+in.URL.RequestURI(), nil)
		out.Header = in.Header
		resp, err := r.Client.Do(out)
		if err != nil {
			t.Error(err)
			return
		}
		defer resp.Body.Close()
		maps.Copy(w.Header(), resp.Header)
		io.Copy(w, resp.Body)
	}))
	defer proxy.Close()

	wantExit(t, 0, "verified", "backup", "create", "--server", proxy.URL, filepath.Join(t.TempDir(), "copy.db"))
	wantExit(t, 0, "with SHA-256", "backup", "create", "--server", proxy.URL, "-")
}

// A backup that fails says why, and leaves nothing.
func TestTruncatedBackupFails(t *testing.T) {
	t.Parallel()
	const nobody = "127.0.0.1:1" // a port that is given away again could be anybody's
	for name, test := range map[string]struct {
		serve http.HandlerFunc
		want  string
	}{
		"NotOurs":      {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(404) }, "not an admin port of this version"},
		"BadGateway":   {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(502) }, "got no response from the server"},
		"ProxyRefuses": {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(403) }, "refused the request"},
		"AlteredWithoutTrailer": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(admin.BackupSize, "100")
			w.Write(append(make([]byte, 100), strings.Repeat("0", 64)...))
		}, "size or checksum check"},
		"WithoutAnyHash": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(admin.BackupSize, "100")
			w.Write(make([]byte, 100))
		}, "size or checksum check"},
		"OtherVersion": {func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(404)
			w.Write([]byte(`{"error":{"code":"not_found","message":"There is no such path. /api/openapi.yaml lists them all."}}`))
		}, "binary of the server's version"},
		"NoCopy": {func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(503)
			w.Write([]byte(`{"status":"unavailable","reason":"the disk has no room"}`))
		}, "the disk has no room"},
		"CutOff": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(admin.BackupSize, "1000")
			w.Write(make([]byte, 100))
			w.(http.Flusher).Flush()
			panic(http.ErrAbortHandler)
		}, "interrupted after"},
		"TooShort": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(admin.BackupSize, "1000")
			w.Write(make([]byte, 100))
		}, "size or checksum check"},
		"Altered": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(admin.BackupSize, strconv.Itoa(100))
			w.Header().Set("Trailer", admin.BackupSHA256)
			w.Write(make([]byte, 100))
			w.Header().Set(admin.BackupSHA256, strings.Repeat("0", 64))
		}, "size or checksum check"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			s := &http.Server{Handler: test.serve}
			done := make(chan error, 1)
			go func() { done <- s.Serve(l) }()

			dir := t.TempDir()
			wantExit(t, 1, test.want, "backup", "create", "--server", l.Addr().String(), filepath.Join(dir, "copy.db"))
			if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
				t.Errorf("after a failed backup, ReadDir() = %v, %v; want no files", entries, err)
			}

			s.Close()
			if err := <-done; !errors.Is(err, http.ErrServerClosed) {
				t.Errorf("Serve() = %v, want %v", err, http.ErrServerClosed)
			}
		})
	}

	file := filepath.Join(t.TempDir(), "copy.db")
	wantExit(t, 1, "cannot reach the server", "backup", "create", "--server", nobody, file)
	wantExit(t, 2, "invalid address", "backup", "create", "--server", "nowhere", file)
	wantExit(t, 1, "cannot create", "backup", "create", "--server", nobody, filepath.Join(t.TempDir(), "none", "copy.db"))
}

// An interrupted backup leaves no files on the client or the server.
func TestBackupInterrupted(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	r := run(t, c)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	dir := t.TempDir()
	var out bytes.Buffer

	if code := Execute(ctx, []string{"backup", "create", "--server", r.AdminAddr(), filepath.Join(dir, "copy.db")}, &out, &out); code != 1 {
		t.Errorf("interrupted queues backup create: exit %d, want 1:\n%s", code, &out)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("after an interrupted backup, ReadDir() = %v, %v; want no files", entries, err)
	}

	wantExit(t, 0, "", "backup", "create", "--server", r.AdminAddr(), filepath.Join(dir, "copy.db"))
	if left, err := filepath.Glob(filepath.Join(c.Data, "*.tmp*")); err != nil || len(left) > 0 {
		t.Errorf("Glob(*.tmp*) in the data directory = %v, %v; want no files", left, err)
	}
}

// fromElsewhere is a listener whose callers seem to be on another machine.
type fromElsewhere struct{ net.Listener }

func (e fromElsewhere) Accept() (net.Conn, error) {
	c, err := e.Listener.Accept()
	return remoteConn{c}, err
}

type remoteConn struct{ net.Conn }

func (remoteConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(10, 1, 2, 3), Port: 1} }

// A remote caller is told where to run the backup.
func TestRemoteBackupWithoutKeysIsRejected(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := onFreePorts(t)
	c.AdminListener = fromElsewhere{l}
	r := run(t, c)

	dir := t.TempDir()
	wantExit(t, 1, `Run the command on the machine of the server`, "backup", "create", "--server", r.AdminAddr(), filepath.Join(dir, "copy.db"))
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("after a rejected backup, ReadDir() = %v, %v; want no files", left, err)
	}
}

func TestTransferProgress(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		progress := newByteProgress(&out, 4e6)
		progress.Write(make([]byte, 1e6))
		time.Sleep(time.Second)
		progress.Write(make([]byte, 1e6))
		progress.end()
		if want := " 50 %, 2.0 MB of 4.0 MB, 2.0 MB/s\n"; out.String() != want {
			t.Errorf("byteProgress printed %q, want %q", &out, want)
		}
	})
}
