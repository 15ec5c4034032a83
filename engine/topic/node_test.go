package topic

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/consumer"
	"queues/engine/enginetest"
	"queues/engine/store/storetest"
	"queues/engine/topic/envelope"
)

const (
	account  = "111122223333"
	stranger = "444455556666"
	hookURL  = "https://ann:hush@hook.example/path?token=hush"
)

var (
	home   = engine.Namespace{Account: account, Region: "us-east-1"}
	orders = Name{Namespace: home, Name: "orders"}
	fifo   = Name{Namespace: home, Name: "orders.fifo"}
	// owner may do everything, also on a node with an authorizer.
	owner = engine.Principal{Account: account, Identity: auth.Server{}}
	// sharedKey spares each node the making of a key.
	sharedKey = sync.OnceValue(func() []byte { return must(envelope.GenerateKey(home.Region)) })
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantEqual[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		allFields := cmp.Exporter(func(reflect.Type) bool { return true })
		t.Fatalf("%s (-want +got):\n%.2000s", what, cmp.Diff(want, got, allFields))
	}
}

func wantContains(t *testing.T, what, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Fatalf("%s = %.1000q, want it to contain %q", what, got, want)
	}
}

func wantNotContains(t *testing.T, what, got, unwanted string) {
	t.Helper()
	if strings.Contains(got, unwanted) {
		t.Fatalf("%s = %.1000q, want it not to contain %q", what, got, unwanted)
	}
}

func wantCode(t *testing.T, err error, code engine.Code) {
	t.Helper()
	if !engine.HasCode(err, code) {
		t.Fatalf("the call's error = %v, want the code %v", err, code)
	}
}

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("the call's error = %v, want %v", got, want)
	}
}

// inFakeTime runs a test in fake time. It fails if a goroutine is left.
func inFakeTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, test)
}

// advance advances the fake time, and waits until all goroutines are blocked.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// setup describes a node.
type setup struct {
	engine engine.Options
	topics Options
	// model is nil for a store of its own.
	model *storetest.Model
	// idle is true for a node that runs no consumers.
	idle bool
}

// node is a service with an engine, consumers and one endpoint for all URLs.
type node struct {
	*Service
	t       *testing.T
	model   *storetest.Model
	store   *testStore
	wakeups *engine.Wakeups
	hook    *hook
	// function is the worker pool of all functions.
	function *consumer.Workers
	log      *logBuffer
	stop     func()
}

func start(t *testing.T, changes ...func(*setup)) *node {
	clock := engine.NewSystemClock()
	n := &node{t: t, hook: &hook{}, function: consumer.NewWorkers(clock), log: &logBuffer{}, wakeups: engine.NewWakeups(clock)}
	log := slog.New(slog.NewTextHandler(n.log, nil))
	s := setup{
		engine: engine.Options{Clock: clock, Log: log, Wakeups: n.wakeups},
		topics: Options{
			Pusher:     n.hook,
			Functions:  n,
			Log:        log,
			Region:     home.Region,
			BaseURL:    "http://server",
			KeepRecent: true,
			IsOperator: func(context.Context, engine.Principal) bool { return false },
		},
	}
	for _, change := range changes {
		change(&s)
	}

	if n.model = s.model; n.model == nil {
		n.model = storetest.NewModel(clock, nil)
	}
	wrap := func(store engine.Store) engine.Store {
		n.store = &testStore{Store: store, lags: s.engine.Nodes != nil}
		return n.store
	}
	e := enginetest.New(t, enginetest.Options{Engine: s.engine, Model: n.model, Wrap: wrap}).Engine

	s.topics.Consumers = consumer.New(e, consumer.Options{Log: log})
	n.Service = New(e, s.topics)
	n.signing.generatedKey = sharedKey()
	if !s.idle {
		check(t, n.options.Consumers.Start(t.Context()))
		n.Start()
	}

	n.stop = sync.OnceFunc(func() {
		n.options.Consumers.Stop(context.WithoutCancel(t.Context()))
		n.Close()
	})
	t.Cleanup(n.stop)
	return n
}

func (n *node) Workers(string) *consumer.Workers { return n.function }

func unsigned(s *setup) { s.topics.Unsigned = true }

func idle(s *setup) { s.idle = true }

// inCluster makes a node whose memory lags behind the changes of the others.
func inCluster(s *setup) { s.engine.Nodes = func() int { return 2 } }

func withAuthorizer(s *setup) {
	s.engine.Authorizer = auth.New(s.engine.Log)
}

// sameData makes a node use another node's store, to simulate a cluster or a restart.
func (n *node) sameData(s *setup) { s.model = n.model }

type logBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// testStore lets a test intercept store calls. It can also simulate a stale cache: lookups then return
// each queue as it was first seen, until this store lists or updates queues.
type testStore struct {
	engine.Store
	lags bool

	mu    sync.Mutex
	known map[engine.QueueID]*engine.Queue
	// before is asked before the calls that it names, and may fail them.
	before func(call string) error
	calls  int
}

func (s *testStore) intercept(before func(call string) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.before = before
}

// once runs f before the next call of the named store method.
func (s *testStore) once(name string, f func() error) {
	s.intercept(func(call string) error {
		if call != name {
			return nil
		}
		s.intercept(nil)
		return f()
	})
}

func (s *testStore) begin(call string) error {
	s.mu.Lock()
	s.calls++
	before := s.before
	if call == "ListQueues" || call == "UpdateQueue" {
		s.known = nil
	}
	s.mu.Unlock()
	if before == nil {
		return nil
	}
	return before(call)
}

func (s *testStore) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls
}

func (s *testStore) remembered(q *engine.Queue, err error) (*engine.Queue, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || !s.lags {
		return q, err
	}
	if s.known == nil {
		s.known = map[engine.QueueID]*engine.Queue{}
	}
	if s.known[q.ID] == nil {
		s.known[q.ID] = q
	}
	return s.known[q.ID], nil
}

func (s *testStore) FindQueue(ctx context.Context, name engine.QueueName) (*engine.Queue, error) {
	return s.remembered(s.Store.FindQueue(ctx, name))
}

func (s *testStore) LookupQueue(ctx context.Context, key engine.QueueKey) (*engine.Queue, error) {
	return s.remembered(s.Store.LookupQueue(ctx, key))
}

func intercepted[P, R any](ctx context.Context, s *testStore, name string, call func(context.Context, P) (R, error), p P) (none R, _ error) {
	if err := s.begin(name); err != nil {
		return none, err
	}
	return call(ctx, p)
}

func (s *testStore) CreateQueue(ctx context.Context, p engine.CreateQueueParams) (engine.CreateQueueResult, error) {
	return intercepted(ctx, s, "CreateQueue", s.Store.CreateQueue, p)
}

func (s *testStore) ListQueues(ctx context.Context, p engine.ListQueuesParams) (engine.ListQueuesResult, error) {
	return intercepted(ctx, s, "ListQueues", s.Store.ListQueues, p)
}

func (s *testStore) UpdateQueue(ctx context.Context, p engine.UpdateQueueParams) (*engine.Queue, error) {
	if err := s.begin("UpdateQueue"); err != nil {
		return nil, err
	}
	q, err := s.Store.UpdateQueue(ctx, p)
	if err != nil {
		return nil, err
	}
	return q, s.begin("after UpdateQueue")
}

func (s *testStore) Publish(ctx context.Context, p engine.PublishParams) ([]engine.Published, error) {
	return intercepted(ctx, s, "Publish", s.Store.Publish, p)
}

func (s *testStore) Edit(ctx context.Context, p engine.EditParams) (engine.EditResult, error) {
	return intercepted(ctx, s, "Edit", s.Store.Edit, p)
}

func (s *testStore) Records(ctx context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	return intercepted(ctx, s, "Records", s.Store.Records, p)
}

func (s *testStore) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	return intercepted(ctx, s, "PutRecord "+r.Kind, s.Store.PutRecord, r)
}

var errStore = &engine.Error{Code: engine.Unavailable, Text: "the store fails"}

// hook is a fake [Pusher] and HTTP endpoint that records the requests it receives.
type hook struct {
	mu    sync.Mutex
	posts []post
	// result is how a post ends; empty for Answered.
	result consumer.ResultKind
	// status is the HTTP status of an answer.
	status int
	// hangs makes a post last until it is interrupted.
	hangs bool
}

type post struct {
	headers map[string]string
	body    string
	at      time.Time
	timeout time.Duration
}

func (h *hook) CheckSubscriber(string, bool) error { return nil }

func (h *hook) Subscriber(string, string, string, bool) consumer.Target { return h }

func (h *hook) Reserve(context.Context) (consumer.Slot, error) { return h, nil }

func (h *hook) Cancel() {}

func (h *hook) Deliver(ctx context.Context, b consumer.Batch) consumer.Result {
	p := post{headers: map[string]string{}, body: b.Messages[0].Body, at: time.Now(), timeout: b.Deadline.Sub(b.Sent)}
	for _, a := range b.Messages[0].Attributes {
		p.headers[a.Name] = string(a.Value)
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	h.posts = append(h.posts, p)
	if h.hangs {
		<-ctx.Done()
		return consumer.Result{Kind: consumer.Crashed}
	}
	if h.result == "" {
		return consumer.Result{Kind: consumer.Answered, Status: h.status}
	}
	return consumer.Result{Kind: h.result, Text: "it was down"}
}

func (h *hook) respondWith(kind consumer.ResultKind) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.result = kind
}

// take returns the posts since the last call.
func (h *hook) take() []post {
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	posts := h.posts
	h.posts = nil
	return posts
}

// posted returns the one post since the last call.
func (n *node) posted() post {
	n.t.Helper()
	posts := n.hook.take()
	if len(posts) != 1 {
		n.t.Fatalf("got %d posts, want one: %.2000v\n%s", len(posts), posts, n.log)
	}
	return posts[0]
}

// field returns a string member of a JSON envelope.
func field(body, name string) string {
	var fields map[string]any
	_ = json.Unmarshal([]byte(body), &fields) // the caller sees an empty text
	text, _ := fields[name].(string)
	return text
}
