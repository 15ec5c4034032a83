package rest

import (
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/policy"
	"queues/engine/base/jsontest"
	"queues/engine/enginetest"
	"queues/engine/store/storetest"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/gateway/gatewaytest/openapitest"
	"queues/gateway/requestlog"
	"queues/gateway/sigv4"
)

const (
	account = "000000000000"
	project = "/v1/projects/default/queues"
)

var contract = openapitest.MustLoad(OpenAPI)

func TestMain(m *testing.M) { os.Exit(contract.Run(m)) }

// env is a test server with the Queues API and an in-memory store.
type env struct {
	t      testing.TB
	clock  *storetest.ManualClock
	engine *engine.Engine
	api    *API
	front  *gateway.Server
	calls  *requestlog.Log
	log    *gatewaytest.Log
	token  string
}

type setup struct {
	engine engine.Options
	limits Limits
	// keys makes the server check tokens. A token lists the actions that it allows.
	keys bool
	// store wraps the store; nil for not.
	store func(engine.Store) engine.Store
}

func newEnv(t testing.TB) *env { return setup{}.start(t) }

func (s setup) start(t testing.TB) *env {
	e := &env{
		t:     t,
		clock: storetest.NewManualClock(time.Date(2026, 3, 4, 3, 0, 0, 0, time.UTC)),
		log:   &gatewaytest.Log{},
		token: "*",
	}
	log := slog.New(slog.NewTextHandler(e.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	e.calls = requestlog.New(e.clock)
	front := gateway.Options{Log: log, Account: account, Region: "us-east-1", Calls: e.calls}
	if s.keys {
		s.engine.Authorizer = auth.New(log)
		front.Tokens = ownerOf
		front.Signatures = &sigv4.Verifier{}
	}

	s.engine.Clock = e.clock
	s.engine.Log = log
	s.engine.ChangeLog = log
	e.engine = enginetest.New(t, enginetest.Options{Engine: s.engine, Wrap: s.store}).Engine
	e.api = New(Options{Engine: e.engine, Subscriptions: e.subscriptions(log), Limits: s.limits})
	front.API = e.api
	e.front = gateway.New(front)
	t.Cleanup(func() {
		e.engine.Drain()
		e.front.Close()
	})
	return e
}

func ownerOf(token string) (*gateway.Identity, error) {
	if token == "revoked" {
		return nil, errors.New("it is disabled")
	}
	actions, _ := json.Marshal(strings.Fields(token))
	p, err := policy.CompileIdentity(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Resource":"*","Action":` + string(actions) + `}}`)
	who := policy.Principal{Kind: policy.User, Account: account, ID: "AIDAUSER", ARN: "arn:aws:iam::" + account + ":user/ada"}
	return &gateway.Identity{
		Account:   account,
		ID:        who.ID,
		ARN:       who.ARN,
		Principal: &auth.Identity{Who: who, Policies: []*policy.Policy{p}},
	}, err
}

// as returns a copy of e that authenticates with token, or not at all if token is empty.
func (e *env) as(token string) *env {
	other := *e
	other.token = token
	return &other
}

func (e *env) request(method, path, body string) *http.Request {
	r := httptest.NewRequestWithContext(e.t.Context(), method, "http://localhost:9324"+path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	if e.token != "" {
		r.Header.Set("Authorization", "Bearer "+e.token)
	}
	return r
}

// call sends a request and validates it and its response against openapi.yaml.
func (e *env) call(method, path, body string) response {
	e.t.Helper()
	w, err := contract.Serve(e.front, e.request(method, path, body))
	if err != nil {
		e.t.Errorf("%s %s does not match the OpenAPI file: %v\n%s", method, path, err, w.Body)
	}
	return response{t: e.t, ResponseRecorder: w, call: strings.TrimSpace(method + " " + path + " " + body)}
}

// raw sends a request without validating it against openapi.yaml.
func (e *env) raw(r *http.Request) response {
	w := httptest.NewRecorder()
	e.front.ServeHTTP(w, r)
	return response{t: e.t, ResponseRecorder: w, call: r.Method + " " + r.URL.RequestURI()}
}

// create creates a queue and returns its URL path.
func (e *env) create(body string) string {
	e.t.Helper()
	return e.call("POST", project, body).want(201).Header().Get("Location")
}

func (e *env) send(q string, messages ...string) response {
	e.t.Helper()
	return e.call("POST", q+"/messages", `{"messages":[`+strings.Join(messages, ",")+`]}`)
}

func (e *env) receive(q, body string) response {
	e.t.Helper()
	return e.call("POST", q+"/messages/receive", body)
}

// inFlightHandle sends a message, receives it, and returns its handle in quotes.
func (e *env) inFlightHandle(q string) string {
	e.t.Helper()
	e.send(q, `{"body":"secret body"}`).want(200)
	return strconv.Quote(e.receive(q, "").want(200).get("messages.0.receiptHandle"))
}

type response struct {
	t testing.TB
	*httptest.ResponseRecorder
	// call describes the request in failure messages.
	call string
}

// get prints the value at a path such as "queues.0.name".
func (r response) get(path string) string {
	r.t.Helper()
	return jsontest.Text(r.t, r.Body.Bytes(), path)
}

// want checks the response's status and fields. pairs alternates JSON paths and expected values.
func (r response) want(status int, pairs ...any) response {
	r.t.Helper()
	if r.Code != status {
		r.t.Errorf("%.500s = %d %.500s, want %d", r.call, r.Code, r.Body, status)
	}
	if len(pairs) == 0 {
		return r // the response may have no body
	}

	if err := jsontest.Check(r.Body.Bytes(), pairs...); err != nil {
		r.t.Errorf("%.500s: %v in %.500s", r.call, err, r.Body)
	}
	return r
}

// wantError checks that the response is a well-formed error with the given status, code and fields.
func (r response) wantError(status int, code string, pairs ...any) response {
	r.t.Helper()
	if (status == 429 || status == 503) && r.Header().Get("Retry-After") == "" {
		r.t.Errorf("%.500s has no Retry-After header, want one for %s", r.call, code)
	}
	return r.want(status, append(pairs, "error.code", code, "error.requestId", r.Header().Get("Queues-Request-Id"))...)
}

func (r response) wantHeader(name, want string) {
	r.t.Helper()
	if got := r.Header().Get(name); got != want {
		r.t.Errorf("%.500s: the header %s = %q, want %q", r.call, name, got, want)
	}
}
