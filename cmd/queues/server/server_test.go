package server

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mattn/go-sqlite3"

	"queues/cmd/queues/internal/servertest"
	"queues/engine"
)

// The server serves, stops when told to, and has its data when it starts again.
func TestServeAndRestart(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Sync = ""
	first := run(t, c)
	first.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "http://"+first.Addr()+"/000000000000/jobs")
	first.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"hello"}`, 200, "MD5OfMessageBody")

	resp, err := first.Client.Get("http://" + first.AdminAddr() + "/health/ready")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != 200 {
		t.Errorf("readiness: status %d, want 200", resp.StatusCode)
	}

	if err := first.End(t); err != nil {
		t.Errorf("Run() = %v, want nil", err)
	}
	if conn, err := net.DialTimeout("tcp", first.Addr(), time.Second); err == nil {
		conn.Close()
		t.Error("connecting after Run returned succeeded, want the port closed")
	}

	second := run(t, c)
	second.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, `"Body":"hello"`)
	if err := second.End(t); err != nil {
		t.Errorf("Run() = %v, want nil", err)
	}
}

// signalingClock closes asked when a wait of the given length is about to start.
type signalingClock struct {
	*engine.SystemClock
	after time.Duration
	asked chan struct{}
	once  sync.Once
}

func (c *signalingClock) NewTimer(at time.Time) engine.Timer {
	if d := at.Sub(c.Now()); d > c.after/2 && d <= c.after {
		c.once.Do(func() { close(c.asked) })
	}
	return c.SystemClock.NewTimer(at)
}

// Stopping answers the receives that wait.
func TestShutdownEndsLongPolls(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	clock := &signalingClock{SystemClock: engine.NewSystemClock(), after: 20 * time.Second, asked: make(chan struct{})}
	c.Clock = clock
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")

	conn, err := net.Dial("tcp", r.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	body := `{"QueueUrl":"jobs","WaitTimeSeconds":20}`
	io.WriteString(conn, "POST / HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.ReceiveMessage\r\nContent-Length: 40\r\n\r\n"+body)
	// A receive that comes when the stop has begun is rejected.
	select {
	case <-clock.asked:
	case <-time.After(servertest.Timeout):
		t.Fatal("timed out waiting for the long poll to start")
	}

	// A request that does not end in time is aborted without a response.
	if err := r.End(t); err != nil {
		t.Errorf("Run() = %v, want nil", err)
	}
	answer, err := io.ReadAll(conn)
	if !strings.HasPrefix(string(answer), "HTTP/1.1 200 OK\r\n") || !strings.HasSuffix(string(answer), "\r\n\r\n{}") {
		t.Errorf("the waiting receive got %q, %v, want an empty answer\n%s", answer, err, r.Output)
	}
}

// "dev" leaves nothing behind, and has neither of the 60-second rules; "serve"
// has both.
func TestDevHasTemporaryDataAndNoCooldowns(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Dev = true
	c.Data = ""
	c.Admin = "off"
	dev := run(t, c)
	folder := dev.dataLocation()
	if _, err := os.Stat(folder); err != nil {
		t.Errorf("Stat of the temporary data directory returned %v, want it to exist", err)
	}
	if dev.AdminAddr() != "" {
		t.Errorf("admin at %s, want none", dev.AdminAddr())
	}

	dev.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	dev.WantSQS(t, "PurgeQueue", `{"QueueUrl":"jobs"}`, 200, "")
	dev.WantSQS(t, "PurgeQueue", `{"QueueUrl":"jobs"}`, 200, "")
	dev.WantSQS(t, "DeleteQueue", `{"QueueUrl":"jobs"}`, 200, "")
	dev.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")

	if err := dev.End(t); err != nil {
		t.Errorf("Run() = %v, want nil", err)
	}
	if _, err := os.Stat(folder); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("after Run, Stat of the temporary data directory returned %v, want that it does not exist", err)
	}

	serve := run(t, onFreePorts(t))
	serve.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	serve.WantSQS(t, "PurgeQueue", `{"QueueUrl":"jobs"}`, 200, "")
	serve.WantSQS(t, "PurgeQueue", `{"QueueUrl":"jobs"}`, 403, "PurgeQueueInProgress")
	serve.WantSQS(t, "DeleteQueue", `{"QueueUrl":"jobs"}`, 200, "")
	serve.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 400, "QueueDeletedRecently")
}

// A directory given to "dev" stays.
func TestDevKeepsExplicitDataDirectory(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Dev = true
	if err := run(t, c).End(t); err != nil {
		t.Errorf("Run() = %v, want nil", err)
	}
	if entries, err := os.ReadDir(c.Data); err != nil || len(entries) == 0 {
		t.Errorf("after Run, ReadDir of the data directory returned %d entries, %v; want the data kept", len(entries), err)
	}
}

// Startup prints the server's address, as text or as one log line.
func TestStartupBanner(t *testing.T) {
	t.Parallel()
	t.Run("Text", func(t *testing.T) {
		t.Parallel()
		c := onFreePorts(t)
		r := run(t, c)
		for _, want := range []string{
			"SQS and SNS  http://" + r.Addr() + "   us-east-1, account 000000000000",
			"Queues API   http://" + r.Addr() + "/v1/projects/default/queues",
			c.Data + " (sync=off: ",
			"http://" + r.AdminAddr() + "/health/ready",
			"export QUEUES_SERVER=" + r.AdminAddr(),
		} {
			r.AwaitOutput(t, want)
		}
	})
	t.Run("JSON", func(t *testing.T) {
		t.Parallel()
		c := onFreePorts(t)
		c.LogFormat = "json"
		c.PublicURL = "https://sqs.example.com/"
		r := run(t, c)
		line := r.AwaitOutput(t, `"msg":"serving"`)
		var got map[string]any
		if err := json.Unmarshal([]byte(line), &got); err != nil {
			t.Fatalf("the log line %q is not JSON: %v", line, err)
		}
		if got["endpoint"] != "https://sqs.example.com" || got["listen"] != r.Addr() || got["data"] != c.Data {
			t.Errorf("the log line is %v, want endpoint=https://sqs.example.com listen=%s data=%s", got, r.Addr(), c.Data)
		}
	})
}

// "dev" falls back to a free admin port and prints it.
func TestBusyAdminPortFallsBackToAFreePort(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	c := onFreePorts(t)
	c.Admin = taken.Addr().String()
	c.AnyAdmin = true
	r := run(t, c)
	r.AwaitOutput(t, "http://"+r.AdminAddr()+"/   ("+c.Admin+" is already in use)")
}

func TestReachable(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		address string
		known   string
		want    string
	}{
		{"127.0.0.1:1", "queues:2", "127.0.0.1:1"},
		{"[::1]:1", "queues:2", "[::1]:1"},
		{"pipe", "queues:2", "pipe"},
		{"[::]:1", "localhost", "localhost:1"},
		{":1", "localhost", "localhost:1"},
		{"0.0.0.0:1", "queues:2", "queues:1"},
		{"0.0.0.0:1", "10.0.0.7:2", "10.0.0.7:1"},
		{"0.0.0.0:1", "[fd00::7]:2", "[fd00::7]:1"},
		{"0.0.0.0:1", "[fd00::7]", "[fd00::7]:1"},
		{"0.0.0.0:1", "<script>", "localhost:1"},
		{"0.0.0.0:1", "", "localhost:1"},
	} {
		if got := Reachable(test.address, test.known); got != test.want {
			t.Errorf("Reachable(%q, %q) = %s, want %s", test.address, test.known, got, test.want)
		}
	}
}

// A startup error explains the fix, and leaves nothing open or locked.
func TestCannotStart(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	owned := onFreePorts(t)
	run(t, owned)
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	foreign := t.TempDir()
	if err := os.WriteFile(filepath.Join(foreign, "queues.db"), bytes.Repeat([]byte("x"), 8192), 0o600); err != nil {
		t.Fatal(err)
	}

	for name, test := range map[string]struct {
		change func(*Config)
		want   string
		code   engine.Code
	}{
		"BusyPort":  {func(c *Config) { c.Listen = taken.Addr().String() }, "the address " + taken.Addr().String() + " is in use", engine.Internal},
		"BusyAdmin": {func(c *Config) { c.Admin = taken.Addr().String() }, "such as --admin 127.0.0.1:0", engine.Internal},
		"OtherMachine": {func(c *Config) {
			c.Listen = "192.0.2.1:1"
			c.Insecure = true
		}, "choose an address of this machine", engine.Internal},
		"LockedData":    {func(c *Config) { c.Data = owned.Data }, "in use by another process", engine.DataInUse},
		"FolderIsFile":  {func(c *Config) { c.Data = file }, file, engine.DataUnusable},
		"ForeignFile":   {func(c *Config) { c.Data = foreign }, foreign, engine.DataUnusable},
		"Configuration": {func(c *Config) { c.Region = "X" }, "--region", engine.Internal},
	} {
		t.Run(name, func(t *testing.T) {
			c := onFreePorts(t)
			test.change(&c)

			_, err := New(c)
			if err == nil {
				t.Fatalf("New succeeded, want an error with %q", test.want)
			}
			if !strings.Contains(err.Error(), test.want) || engine.ErrorCode(err) != test.code {
				t.Errorf("New returned %v, code %d; want %q in it and code %d", err, engine.ErrorCode(err), test.want, test.code)
			}

			if test.code == engine.Internal && name != "Configuration" {
				// An unavailable port leaves no directory behind.
				if _, err := os.Stat(c.Data); !errors.Is(err, fs.ErrNotExist) {
					t.Errorf("Stat of the data directory returned %v, want that it does not exist", err)
				}

				c.Listen = "127.0.0.1:0"
				c.Admin = "off"
				a, err := New(c)
				if err != nil {
					t.Fatalf("New with a free port returned %v, want no error", err)
				}
				if err := a.Close(); err != nil {
					t.Errorf("Close() = %v, want nil", err)
				}
			}
		})
	}
}

// errSync is a failed fsync, after which the disk's state is unknown.
var errSync = sqlite3.Error{Code: sqlite3.ErrIoErr, ExtendedCode: sqlite3.ErrIoErrFsync}

// A store that fails for good ends the server with advice.
func TestStoreFailureStopsTheServer(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	broken := make(chan struct{})
	c.Fault = func(point string) error {
		select {
		case <-broken:
			if point == "commit" {
				return errSync
			}
		default:
		}
		return nil
	}
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")

	close(broken)
	if status, body := r.Call(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"x"}`); status < 500 {
		t.Errorf("SendMessage returned %d %s, want a 5xx status", status, body)
	}
	err := r.AwaitExit(t)
	if err == nil || !regexp.MustCompile(`the store has failed .* start again`).MatchString(err.Error()) {
		t.Errorf("Run() = %v, want that the store has failed, and the advice to start again", err)
	}
}

// Close without Run releases everything, and is idempotent.
func TestCloseWithoutRun(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	for range 2 {
		a, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if err := a.Close(); err != nil {
				t.Errorf("Close() = %v, want nil", err)
			}
		}
	}
}

// Close while it runs ends Run.
func TestCloseEndsRun(t *testing.T) {
	t.Parallel()
	r := run(t, onFreePorts(t))
	r.WantSQS(t, "ListQueues", "{}", 200, "")
	if err := r.Close(); err != nil {
		t.Errorf("Close() = %v, want nil", err)
	}
	if err := r.AwaitExit(t); err != nil {
		t.Errorf("Run() = %v, want nil", err)
	}
}
