package server

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"queues/engine/base/system"
	"queues/engine/store/sqlite/sqlitetest"
	"queues/gateway/gatewaytest"
)

// waitTimeout is the timeout for expected events. It allows for a heavily loaded machine.
const waitTimeout = 2 * time.Minute

// output collects the server's output.
type output struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.buf.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.buf.String()
}

// running is a started server.
type running struct {
	*Server
	output *output
	stop   func()
	ended  chan error
	client *http.Client
}

// onFreePorts returns a configuration for tests.
func onFreePorts(t *testing.T) Config {
	t.Helper()
	return Config{
		Listen:   "127.0.0.1:0",
		Admin:    "127.0.0.1:0",
		Data:     filepath.Join(t.TempDir(), "data"),
		Sync:     "off",
		LogLevel: "debug",
	}
}

// run starts a server and stops it after the test.
func run(t *testing.T, c Config) *running {
	t.Helper()
	if c.Data != "" && !c.Dev { // copying an empty store is much quicker than migrating one
		noErrors(t, os.MkdirAll(c.Data, 0o700))
		sqlitetest.Prepare(t, c.Data)
	}

	out := &output{}
	c.Output = out
	if c.TestBench {
		var err error
		c, err = AddTestBench(c)
		noErrors(t, err)
	}
	a, err := New(c)
	if err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(context.Background())
	transport := &http.Transport{}
	r := &running{
		Server: a,
		output: out,
		stop:   stop,
		ended:  make(chan error, 1),
		client: &http.Client{Transport: transport, Timeout: waitTimeout},
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.ended <- a.Run(ctx)
	}()

	t.Cleanup(func() {
		stop()
		transport.CloseIdleConnections()
		if err := a.Close(); err != nil {
			t.Errorf("Close() = %v, want nil", err)
		}
		select {
		case <-done:
		case <-time.After(waitTimeout):
			t.Error("timed out waiting for Run to return")
		}
	})
	return r
}

// end stops the server and returns Run's error.
func (r *running) end(t *testing.T) error {
	t.Helper()
	r.stop()
	return r.awaitExit(t)
}

func (r *running) awaitExit(t *testing.T) error {
	t.Helper()
	select {
	case err := <-r.ended:
		return err
	case <-time.After(waitTimeout):
		t.Fatal("timed out waiting for Run to return")
		return nil
	}
}

// awaitOutput waits for an output line that contains text, and returns it.
func (r *running) awaitOutput(t *testing.T, text string) (line string) {
	t.Helper()
	look := time.NewTicker(time.Millisecond)
	defer look.Stop()
	for deadline := time.After(waitTimeout); ; {
		for line := range strings.Lines(r.output.String()) {
			if strings.Contains(line, text) && strings.HasSuffix(line, "\n") {
				return line
			}
		}
		select {
		case <-look.C:
		case <-deadline:
			t.Fatalf("timed out waiting for %q in the output:\n%s", text, r.output)
		}
	}
}

// send makes a request, and returns the response with its body. headers alternates names and
// values. The body is JSON unless they say otherwise.
func (r *running) send(t *testing.T, method, address, body string, headers ...string) (*http.Response, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(body))
	noErrors(t, err)
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}

	resp, err := r.client.Do(req)
	noErrors(t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	noErrors(t, err)
	return resp, string(text)
}

// wantAdmin calls a route of the admin port, such as "GET /metrics". The response must have the status and text.
func (r *running) wantAdmin(t *testing.T, route, body string, status int, text string) string {
	t.Helper()
	return r.wantAt(t, r.AdminAddr(), route, body, status, text)
}

func (r *running) wantAt(t *testing.T, address, route, body string, status int, text string) string {
	t.Helper()
	method, path, _ := strings.Cut(route, " ")
	resp, got := r.send(t, method, "http://"+address+path, body)
	if resp.StatusCode != status || !strings.Contains(got, text) {
		t.Fatalf("%s: got %d %.2000s, want %d and %q", route, resp.StatusCode, got, status, text)
	}
	return got
}

// call calls an action of SQS in JSON, and returns status and body.
func (r *running) call(t *testing.T, action, body string) (int, string) {
	t.Helper()
	resp, text := r.send(t, "POST", "http://"+r.Addr()+"/", body, "Content-Type", "application/x-amz-json-1.0", "X-Amz-Target", "AmazonSQS."+action)
	return resp.StatusCode, text
}

// wantSQS fails the test unless the call returns the status and text.
func (r *running) wantSQS(t *testing.T, action, body string, status int, text string) {
	t.Helper()
	if gotStatus, got := r.call(t, action, body); gotStatus != status || !strings.Contains(got, text) {
		t.Fatalf("%s %s: got %d %s, want %d and %q", action, body, gotStatus, got, status, text)
	}
}

// saveText replaces a file in one step, so that a server which watches it never finds it empty.
func saveText(path, text string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path+".new", []byte(text), 0o600), system.Rename(path+".new", path))
}

// Execute is cli.Execute, with which tests make keys and inspect a server. Package cli
// imports this one, so TestMain sets it from outside.
var Execute func(ctx context.Context, args []string, stdout, stderr io.Writer) int

// AddTestBench builds a configuration with package dev, which imports this one too.
var AddTestBench func(Config) (Config, error)

// The program's exit codes.
const (
	exitOK         = 0
	exitFailed     = 1
	exitNotChecked = 3
)

// execute runs the program as a command line would, and returns its exit code and what
// it wrote.
func execute(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	code = Execute(t.Context(), args, &out, &errs)
	return code, out.String(), errs.String()
}

// wantExit runs the program and checks its exit code and output.
func wantExit(t *testing.T, want int, text string, args ...string) {
	t.Helper()
	if code, stdout, stderr := execute(t, args...); code != want || !gatewaytest.Mentions(stdout+stderr, text) {
		t.Errorf("queues %v: exit %d, want %d and %q:\n%s%s", args, code, want, text, stdout, stderr)
	}
}
