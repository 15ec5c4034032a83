package cli_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/internal/servertest"
	"queues/engine/base/envtest"
	"queues/engine/base/polltest"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "be-a-function" {
		beAFunction(os.Args[2])
	}
	if len(os.Args) > 2 && os.Args[1] == "be-queues" {
		os.Exit(cli.Execute(context.Background(), os.Args[2:], os.Stdout, os.Stderr))
	}
	envtest.Isolate()
	servertest.Main = cli.Execute

	// net/http waits half a second when it closes a connection, to deliver the last response.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("net/http.(*conn).closeWriteAndWait"))
}

// beAFunction is a Lambda runtime that asks a handler in the test what to answer. Like
// AWS's it exits at the first error.
func beAFunction(handler string) {
	must := func(r *http.Response, err error) (*http.Response, io.Reader) {
		if err != nil || r.StatusCode == http.StatusTeapot {
			os.Exit(3)
		}
		body, _ := io.ReadAll(r.Body)
		return r, bytes.NewReader(body)
	}

	about := url.Values{"pid": {strconv.Itoa(os.Getpid())}}
	const reported = `AWS_LAMBDA_FUNCTION_NAME AWS_LAMBDA_FUNCTION_VERSION AWS_LAMBDA_FUNCTION_MEMORY_SIZE
		AWS_LAMBDA_INITIALIZATION_TYPE AWS_LAMBDA_LOG_GROUP_NAME AWS_LAMBDA_LOG_STREAM_NAME AWS_XRAY_CONTEXT_MISSING
		TZ LAMBDA_TASK_ROOT AWS_REGION AWS_DEFAULT_REGION AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN
		AWS_PROFILE AWS_SHARED_CREDENTIALS_FILE AWS_CONTAINER_CREDENTIALS_FULL_URI
		AWS_ENDPOINT_URL AWS_ENDPOINT_URL_SQS AWS_ENDPOINT_URL_SNS
		AWS_ENDPOINT_URL_S3 AWS_IGNORE_CONFIGURED_ENDPOINT_URLS QUEUES_TOKEN MINE THEIRS`
	for name := range strings.FieldsSeq(reported) {
		about.Set(name, os.Getenv(name))
	}

	fmt.Println("a line of the function's log")
	for api := "http://" + os.Getenv("AWS_LAMBDA_RUNTIME_API") + "/2018-06-01/runtime/invocation/"; ; {
		next, event := must(http.Get(api + "next"))
		answer, result := must(http.Post(handler+"?"+about.Encode(), "", event))
		verb := map[int]string{200: "/response", 500: "/error"}[answer.StatusCode]
		must(http.Post(api+next.Header.Get("Lambda-Runtime-Aws-Request-Id")+verb, "application/json", result))
	}
}

// handler is an endpoint whose requests the test answers one by one.
type handler struct {
	*httptest.Server
	t     *testing.T
	calls chan *call
}

type call struct {
	*http.Request
	body    string
	answers chan func(http.ResponseWriter)
}

func newHandler(t *testing.T) *handler {
	h := &handler{t: t, calls: make(chan *call, 16)}
	h.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		c := &call{Request: r.Clone(r.Context()), body: string(body), answers: make(chan func(http.ResponseWriter), 1)}
		c.Body = io.NopCloser(bytes.NewReader(body))
		h.calls <- c
		select {
		case answer := <-c.answers:
			answer(w)
		case <-t.Context().Done():
		}
	}))
	t.Cleanup(h.Close)
	return h
}

// next waits for a request, which must have the texts in its body.
func (h *handler) next(texts ...string) *call {
	h.t.Helper()
	select {
	case c := <-h.calls:
		for _, text := range texts {
			if !strings.Contains(c.body, text) {
				h.t.Errorf("the handler received %s, want %s in it", c.body, text)
			}
		}
		return c
	case <-time.After(commandTimeout):
		h.t.Fatal("timed out waiting for a request to the handler")
		return nil
	}
}

var messageID = regexp.MustCompile(`"messageId":("[^"]+")`)

// answer sends the response, replacing FIRST in body with the ID of the first message.
func (c *call) answer(status int, body string) {
	if id := messageID.FindStringSubmatch(c.body); id != nil {
		body = strings.ReplaceAll(body, "FIRST", id[1])
	}
	c.answers <- func(w http.ResponseWriter) {
		w.WriteHeader(status)
		io.WriteString(w, body)
	}
}

// awaitOutput waits until the running command has printed text.
func (p *process) awaitOutput(text string) *process {
	p.w.t.Helper()
	polltest.Until(p.w.t, text, func() bool { return strings.Contains(p.out.String()+p.err.String(), text) })
	return p
}

// stop interrupts the command like Ctrl-C, and checks that its output contains the texts.
func (p *process) stop(texts ...string) *process {
	p.w.t.Helper()
	p.interrupt()
	return p.wantExit(0, texts...)
}

func (f *fixture) sendAll(queue string, bodies ...string) {
	f.t.Helper()
	f.run(piped(strings.Join(bodies, "\n")), "send --lines "+queue).wantExit(0)
}

// wantLeft checks what a queue has once all claims have ended, as BODY:RECEIVES.
func (f *fixture) wantLeft(queue, want string) {
	f.t.Helper()
	f.clock.Advance(time.Hour)
	var got []string
	for _, m := range f.receive(queue) {
		n, _ := strconv.Atoi(m.Attributes["ApproximateReceiveCount"])
		got = append(got, fmt.Sprintf("%s:%d", m.Body, n-1))
	}
	slices.Sort(got)
	if strings.Join(got, " ") != want {
		f.t.Errorf("the queue %s has the messages (body:receives) %q, want %q", queue, got, want)
	}
}
