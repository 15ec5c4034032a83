package dev

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"queues/cmd/queues/server"
	"queues/engine/base/system"
	"queues/gateway/awsapi"
	"queues/gateway/gatewaytest"
)

// waitTimeout is the timeout for expected events. It allows for a heavily loaded machine.
const waitTimeout = 2 * time.Minute

const (
	exitOK     = 0
	exitFailed = 1

	listJobs = "GET /_aws/sqs/messages?QueueUrl=jobs"
	askARN   = "?Action=GetQueueAttributes&AttributeName.1=QueueArn"
)

// Execute is cli.Execute. Package cli imports this one, so TestMain sets it from outside.
var Execute func(ctx context.Context, args []string, stdout, stderr io.Writer) int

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

// saveText replaces a file in one step, so that a server which watches it never finds it empty.
func saveText(path, text string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path+".new", []byte(text), 0o600), system.Rename(path+".new", path))
}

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

func noErrors(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// devLike returns the configuration of a development server on free ports.
func devLike(t *testing.T, like awsapi.Like) Config {
	c := Config{Config: server.Config{
		Dev:      true,
		Like:     like,
		Listen:   "127.0.0.1:0",
		Admin:    "127.0.0.1:0",
		Data:     filepath.Join(t.TempDir(), "data"),
		LogLevel: "debug",
	}}
	if like == awsapi.LocalStack {
		c.Region = "us-east-1" // whatever AWS_DEFAULT_REGION says
	}
	return c
}

// running is a started server.
type running struct {
	*server.Server
	output *output
	stdout *output
	client *http.Client
	// end stops the server and returns the error of Run.
	end func() error
}

// run starts a server and stops it after the test.
func run(t *testing.T, c Config) *running {
	t.Helper()
	r := &running{
		output: &output{},
		stdout: &output{},
		client: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: waitTimeout},
	}
	c.Output = r.output
	c.Stdout = r.stdout
	var err error
	r.Server, err = New(c)
	noErrors(t, err)

	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- r.Run(ctx) }()
	r.end = sync.OnceValue(func() error {
		stop()
		return <-ended
	})
	t.Cleanup(func() { noErrors(t, r.end()) })
	return r
}

// startupOutput returns what a server prints if it loads the given path.
func startupOutput(t *testing.T, path string) string {
	t.Helper()
	c := devLike(t, "")
	c.LogLevel = "info"
	c.ConfigFile = path
	r := run(t, c)
	noErrors(t, r.end())
	return r.output.String()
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

// transcript sends raw requests to a server.
type transcript struct {
	*running
	t *testing.T
}

func transcribe(t *testing.T, c Config) *transcript { return &transcript{running: run(t, c), t: t} }

// send sends "METHOD TARGET BODY".
func (tr *transcript) send(line string, headers ...string) *http.Response {
	tr.t.Helper()
	words := append(strings.SplitN(line, " ", 3), "")
	req, err := http.NewRequest(words[0], "http://"+tr.Addr()+words[1], strings.NewReader(words[2]))
	if err != nil {
		tr.t.Fatal(err)
	}
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ": ")
		req.Header.Set(name, value)
	}
	req.Host = req.Header.Get("Host")

	resp, err := tr.client.Do(req)
	if err != nil {
		tr.t.Fatal(err)
	}
	return resp
}

// ask sends "METHOD TARGET BODY" and returns "STATUS TYPE BODY".
func (tr *transcript) ask(line string, headers ...string) string {
	tr.t.Helper()
	resp := tr.send(line, headers...)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		tr.t.Fatal(err)
	}
	return strings.TrimSpace(fmt.Sprintf("%d %s %s", resp.StatusCode, resp.Header.Get("Content-Type"), body))
}

func (tr *transcript) wantResponse(want, line string, headers ...string) {
	tr.t.Helper()
	if got := tr.ask(line, headers...); !strings.Contains(got, want) {
		tr.t.Errorf("%s %q: got %.600s, want %q", line, headers, got, want)
	}
}

func signedAs(key, region string) string {
	return "Authorization: AWS4-HMAC-SHA256 Credential=" + key + "/20270101/" + region + "/sqs/aws4_request"
}

func signedFor(service string) string {
	return strings.Replace(signedAs("test", "us-east-1"), "/sqs/", "/"+service+"/", 1)
}
