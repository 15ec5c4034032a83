package cli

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

	"queues/cmd/queues/dev"
	"queues/cmd/queues/server"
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
	*server.Server
	output *output
	stop   func()
	ended  chan error
	client *http.Client
}

// onFreePorts returns a configuration for tests.
func onFreePorts(t *testing.T) server.Config {
	t.Helper()
	return server.Config{
		Listen:   "127.0.0.1:0",
		Admin:    "127.0.0.1:0",
		Data:     filepath.Join(t.TempDir(), "data"),
		Sync:     "off",
		LogLevel: "debug",
	}
}

// run starts a server and stops it after the test.
func run(t *testing.T, c server.Config) *running {
	t.Helper()
	if c.Data != "" && !c.Dev { // copying an empty store is much quicker than migrating one
		noErrors(t, os.MkdirAll(c.Data, 0o700))
		sqlitetest.Prepare(t, c.Data)
	}

	out := &output{}
	c.Output = out
	a, err := newServer(c)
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

// call sends a JSON request and returns status and body.
func (r *running) call(t *testing.T, action, body string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+r.Addr()+"/", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-amz-json-1.0")
	req.Header.Set("X-Amz-Target", "AmazonSQS."+action)

	resp, err := r.client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// wantSQS fails the test unless the call returns the status and text.
func (r *running) wantSQS(t *testing.T, action, body string, status int, text string) {
	t.Helper()
	if gotStatus, got := r.call(t, action, body); gotStatus != status || !strings.Contains(got, text) {
		t.Fatalf("%s %s: got %d %s, want %d and %q", action, body, gotStatus, got, status, text)
	}
}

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

func noErrors(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func saveText(path, text string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600))
}

func withConfigFile(t *testing.T, text string) server.Config {
	c := onFreePorts(t)
	c.ConfigFile = filepath.Join(t.TempDir(), "queues.yaml")
	noErrors(t, saveText(c.ConfigFile, text))
	return c
}

// keysFor creates a keys file with a root key, an operator's token and a non-operator's
// token.
func keysFor(t *testing.T) (file, operator, other string) {
	t.Helper()
	dir := t.TempDir()
	file = filepath.Join(dir, "keys.yaml")
	issue := func(name, statement string) string {
		args := []string{"key", "create", name, "--keys", file}
		if statement != "" {
			policy := filepath.Join(dir, name+".json")
			if err := os.WriteFile(policy, []byte(`{"Version":"2012-10-17","Statement":{"Effect":"Allow",`+statement+`,"Resource":"*"}}`), 0o600); err != nil {
				t.Fatal(err)
			}
			args = append(args, "--token", "--policy", policy)
		}
		code, stdout, stderr := execute(t, args...)
		if code != exitOK {
			t.Fatalf("queues key create %s: exit %d, want 0:\n%s", name, code, stderr)
		}
		return strings.TrimSpace(stdout)
	}
	issue("root", "")
	return file, issue("operator", `"Action":"queue:Operate"`), issue("other", `"Action":"*"`)
}

// newServer opens a server, through package dev if it has the test bench.
func newServer(c server.Config) (*server.Server, error) {
	if c.TestBench {
		return dev.New(dev.Config{Config: c})
	}
	return server.New(c)
}
