package integration

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/smithy-go/middleware"
)

var upgradeFrom = flag.String("upgrade-from", "", "an older program for TestRestartsUnnoticed to begin with")

// installed is the path of a program that gets replaced.
type installed string

// install returns the path of the built program, and another one that leads to first,
// or to the same if that is empty.
func install(t *testing.T, first string) (built string, program installed) {
	t.Helper()
	built = binaryPath(t)
	program = installed(filepath.Join(t.TempDir(), "queues"))
	program.replace(t, cmp.Or(first, built))
	return built, program
}

func (p installed) replace(t *testing.T, with string) {
	t.Helper()
	if err := errors.Join(os.Symlink(with, string(p)+".new"), os.Rename(string(p)+".new", string(p))); err != nil {
		t.Fatal(err)
	}
}

// start starts a server with ports that the test has opened, if any.
func (p installed) start(t *testing.T, args []string, ports ...*os.File) *process {
	t.Helper()
	setUp := ""
	if len(ports) > 0 {
		setUp = fmt.Sprintf("export LISTEN_PID=$$ LISTEN_FDS=%d LISTEN_FDNAMES=queues.socket:admin", len(ports))
	}
	r := newProcess(string(p), setUp, args...)
	r.Files = ports
	return r.serve(t)
}

// awaitRestart waits until the server serves again.
func (p *process) awaitRestart(t *testing.T) {
	t.Helper()
	if err := p.Await(); err != nil {
		t.Fatal(err)
	}
}

// tally is what clients did and saw.
type tally struct{ calls, retried, sent, deleted atomic.Int64 }

// count counts a call that succeeded, and whether that took more than one try.
func (c *tally) count(m middleware.Metadata) {
	c.calls.Add(1)
	if tries, ok := retry.GetAttemptResults(m); ok && len(tries.Results) > 1 {
		c.retried.Add(1)
	}
}

// work sends, receives and deletes until ctx ends, and returns the first failure.
func (c *tally) work(ctx context.Context, client *sqs.Client, queue *string) error {
	for ctx.Err() == nil {
		sent, err := client.SendMessage(context.Background(), &sqs.SendMessageInput{QueueUrl: queue, MessageBody: aws.String("x")})
		if err != nil {
			return err
		}
		c.sent.Add(1)
		c.count(sent.ResultMetadata)
		received, err := client.ReceiveMessage(context.Background(), &sqs.ReceiveMessageInput{QueueUrl: queue, WaitTimeSeconds: 1})
		if err != nil {
			return err
		}
		c.count(received.ResultMetadata)
		for _, m := range received.Messages {
			deleted, err := client.DeleteMessage(context.Background(), &sqs.DeleteMessageInput{QueueUrl: queue, ReceiptHandle: m.ReceiptHandle})
			if err != nil {
				return err
			}
			c.count(deleted.ResultMetadata)
			c.deleted.Add(1)
		}
	}
	return nil
}

// 50 clients of the SDK, with its own three tries, notice nothing of ten restarts and
// an upgrade.
func TestRestartsUnnoticed(t *testing.T) {
	t.Parallel()
	clients := 50
	restarts := 10
	if testing.Short() {
		clients = 20
		restarts = 1
	}
	for name, restart := range map[string]func(t *testing.T, program installed) (url string, again func()){
		"Replaced": func(t *testing.T, program installed) (string, func()) {
			r := program.start(t, serveArgs(t.TempDir()))
			return r.URL(), func() {
				if err := r.Signal(syscall.SIGUSR2); err != nil {
					t.Fatal(err)
				}
				r.awaitRestart(t)
			}
		},
		"SocketActivated": func(t *testing.T, program installed) (string, func()) {
			data := t.TempDir()
			var ports []*os.File
			for range 2 {
				l, err := net.Listen("tcp", "127.0.0.1:0")
				if err != nil {
					t.Fatal(err)
				}
				port, err := l.(*net.TCPListener).File()
				l.Close()
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { port.Close() })
				ports = append(ports, port)
			}
			r := program.start(t, serveArgs(data), ports...)
			return r.URL(), func() {
				if err := r.Stop(); err != nil {
					t.Error(err)
				}
				r = program.start(t, serveArgs(data), ports...)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			built, program := install(t, *upgradeFrom)
			// Not copied here: a file that this process has open for writing while it
			// starts other programs cannot be run.
			next := filepath.Join(t.TempDir(), "next")
			if out, err := exec.Command("cp", built, next).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			url, again := restart(t, program)
			newClient := func() *sqs.Client {
				return sqs.New(sqs.Options{BaseEndpoint: &url, Region: "us-east-1", Credentials: credentials.NewStaticCredentialsProvider("test", "test", "")})
			}
			queue, err := newClient().CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("jobs")})
			if err != nil {
				t.Fatal(err)
			}
			var seen tally
			ctx, stop := context.WithCancel(t.Context())
			var all sync.WaitGroup
			for range clients {
				all.Go(func() {
					if err := seen.work(ctx, newClient(), queue.QueueUrl); err != nil {
						t.Error(err)
					}
				})
			}
			var longest time.Duration
			letWork := func() {
				before := seen.calls.Load()
				waitUntil(t, "the clients to work", func() bool { return seen.calls.Load() >= before+int64(10*clients) || t.Failed() })
			}
			for i := range restarts + 1 {
				letWork()
				if i == restarts {
					program.replace(t, next)
				}
				begun := time.Now()
				again()
				longest = max(longest, time.Since(begun))
			}
			letWork()
			stop()
			all.Wait()
			t.Logf("%d calls, %d of them tried again; the longest restart took %v", seen.calls.Load(), seen.retried.Load(), longest)
		})
	}
}

// waitUntil polls until a condition is true.
func waitUntil(t *testing.T, what string, done func() bool) {
	t.Helper()
	look := time.NewTicker(time.Millisecond)
	defer look.Stop()
	for deadline := time.After(patience); !done(); {
		select {
		case <-look.C:
		case <-deadline:
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}

// A new program that would not start does not end the old one.
func TestBrokenUpgrade(t *testing.T) {
	t.Parallel()
	built, program := install(t, "")
	keys := filepath.Join(t.TempDir(), "keys.yaml")
	writeKeys := func(text string) {
		t.Helper()
		if err := os.WriteFile(keys, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	writeKeys(keysFile(everybody))
	r := program.start(t, append(serveArgs(t.TempDir()), "--keys", keys))
	g := &guarded{testServer: &testServer{url: r.URL()}}
	restart := func() {
		t.Helper()
		if err := r.Signal(syscall.SIGUSR2); err != nil {
			t.Fatal(err)
		}
	}
	for i, fault := range []func(){
		func() { program.replace(t, "/bin/false") },
		func() {
			program.replace(t, built)
			writeKeys("principles:")
		},
	} {
		fault()
		restart()
		waitUntil(t, "the refusal", func() bool { return strings.Count(r.Log(), "keeps running unchanged") > i })
		g.do(t, g.sign(t, wireJSON, root, time.Now(), "CreateQueue", args{"QueueName": "jobs"})).wantOK(t)
	}
	writeKeys(keysFile(everybody))
	restart()
	r.awaitRestart(t)
	g.do(t, g.sign(t, wireJSON, root, time.Now(), "GetQueueUrl", args{"QueueName": "jobs"})).wantOK(t)
}
