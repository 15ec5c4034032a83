package testbench_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"testing"

	"queues/cmd/queues/dev"
	"queues/cmd/queues/server"
	"queues/engine/base/envtest"
	"queues/gateway/admin/testbench"
	"queues/gateway/gatewaytest/openapitest"
)

var contract = openapitest.MustLoad(testbench.OpenAPI)

func TestMain(m *testing.M) {
	envtest.Isolate()
	os.Exit(contract.Run(m))
}

// env is a whole "queues dev" on loopback.
type env struct {
	t   testing.TB
	app *server.Server
	// header goes with every request.
	header http.Header
}

func start(t testing.TB, changes ...func(*dev.Config)) *env {
	t.Helper()
	c := dev.Config{Config: server.Config{Dev: true, TestBench: true, Listen: "127.0.0.1:0", Admin: "127.0.0.1:0"}}
	for _, change := range changes {
		change(&c)
	}
	a, err := dev.New(c)
	if err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- a.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("Run() = %v, want a clean shutdown", err)
		}
	})
	return &env{t: t, app: a, header: http.Header{}}
}

// port returns a handler that forwards requests to an address.
func port(address string) http.Handler {
	return &httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: address}) },
		Transport: &http.Transport{DisableKeepAlives: true},
	}
}

func (e *env) request(method, path, contentType, body string) *http.Request {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Header = e.header.Clone()
	r.Header.Set("Content-Type", contentType)
	return r
}

// call makes a request such as "POST /test/reset" to the admin port. Test bench requests are validated
// against the OpenAPI document.
func (e *env) call(line, body string) response {
	e.t.Helper()
	method, path, _ := strings.Cut(line, " ")
	r := e.request(method, path, "application/json", body)
	w := httptest.NewRecorder()
	var err error
	if !testbench.Owns(path) {
		port(e.app.AdminAddr()).ServeHTTP(w, r)
	} else if w, err = contract.Serve(port(e.app.AdminAddr()), r); err != nil {
		e.t.Errorf("%s does not match the OpenAPI file: %v\n%.500s", line, err, w.Body)
	}
	return response{t: e.t, call: strings.TrimSpace(line + " " + body), status: w.Code, body: w.Body.String()}
}

// sqs calls an SQS action. A queue's name is accepted in place of its URL.
func (e *env) sqs(action, format string, args ...any) response {
	input := fmt.Sprintf(format, args...)
	r := e.request(http.MethodPost, "/", "application/x-amz-json-1.0", input)
	w := httptest.NewRecorder()
	r.Header.Set("X-Amz-Target", "AmazonSQS."+action)
	port(e.app.Addr()).ServeHTTP(w, r)
	return response{t: e.t, call: action + " " + input, status: w.Code, body: w.Body.String()}
}

type response struct {
	t      testing.TB
	call   string // describes the request in failure messages
	status int
	body   string
}

// want requires a status, and texts in the body.
func (r response) want(status int, texts ...string) response {
	r.t.Helper()
	for _, text := range append(texts, "") {
		if r.status != status || !strings.Contains(r.body, text) {
			r.t.Fatalf("%.300s = %d %.2000s\nwant %d with %#q", r.call, r.status, r.body, status, text)
		}
	}
	return r
}

// into decodes a successful response.
func (r response) into(v any) {
	r.t.Helper()
	if err := json.Unmarshal([]byte(r.want(http.StatusOK).body), v); err != nil {
		r.t.Fatalf("%.300s = %.2000s, want JSON: %v", r.call, r.body, err)
	}
}
