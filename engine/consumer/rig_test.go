package consumer_test

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/enginetest"
	"queues/engine/store/sqlite"
	"queues/engine/store/sqlite/sqlitetest"
	"queues/engine/store/storetest"
)

var overSQLite = flag.Bool("sqlite", false, "run the tests of one node over SQLite and not over the model")

// setup describes a rig.
type setup struct {
	kind engine.Kind
	// maxReceives gives the queue "q" a redrive to "dead".
	maxReceives int
	shared      bool
	sqlite      bool
	// retention is 14 days if it is zero.
	retention time.Duration
	options   consumer.Options
}

// rig is one node under simulated time, with the queues "q" and "dead".
type rig struct {
	*consumer.Registry
	setup
	t      *testing.T
	engine *engine.Engine
	store  *faultyStore
	nodes  *sync.Map // of *engine.Wakeups
	start  time.Time
}

// faultyStore counts the calls of consumers, and fails them while it is down.
type faultyStore struct {
	engine.Store
	nodes    *sync.Map
	down     atomic.Bool
	noLeases atomic.Bool
	behind   atomic.Bool
	receives atomic.Int64
	acks     atomic.Int64
	counts   atomic.Int64
	leases   atomic.Int64
	writes   atomic.Int64
	noEdits  atomic.Bool
	edits    atomic.Int64
}

func failIfDown[T any](down bool, calls *atomic.Int64, call func() (T, error)) (none T, err error) {
	calls.Add(1)
	if down {
		return none, &engine.Error{Code: engine.Unavailable, Text: "down"}
	}
	return call()
}

// FindQueue returns an earlier queue of that name while the store lags.
func (s *faultyStore) FindQueue(ctx context.Context, name engine.QueueName) (*engine.Queue, error) {
	if s.behind.Load() {
		return &engine.Queue{Name: name}, nil
	}
	return s.Store.FindQueue(ctx, name)
}

func (s *faultyStore) Receive(ctx context.Context, p engine.ReceiveParams) (engine.ReceiveResult, error) {
	return failIfDown(s.down.Load(), &s.receives, func() (engine.ReceiveResult, error) { return s.Store.Receive(ctx, p) })
}

func (s *faultyStore) Acknowledge(ctx context.Context, p engine.AcknowledgeParams) ([]error, error) {
	return failIfDown(s.down.Load(), &s.acks, func() ([]error, error) { return s.Store.Acknowledge(ctx, p) })
}

func (s *faultyStore) Counts(ctx context.Context, q engine.QueueID) (engine.Counts, error) {
	return failIfDown(s.down.Load(), &s.counts, func() (engine.Counts, error) { return s.Store.Counts(ctx, q) })
}

func (s *faultyStore) Edit(ctx context.Context, p engine.EditParams) (engine.EditResult, error) {
	return failIfDown(s.noEdits.Load(), &s.edits, func() (engine.EditResult, error) { return s.Store.Edit(ctx, p) })
}

func (s *faultyStore) Lease(ctx context.Context, p engine.LeaseParams) (bool, error) {
	return failIfDown(s.noLeases.Load(), &s.leases, func() (bool, error) { return s.Store.Lease(ctx, p) })
}

func (s *faultyStore) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	defer s.nodes.Range(func(w, _ any) bool {
		w.(*engine.Wakeups).Notify(engine.RecordsOf(r.Kind))
		return true
	})
	return failIfDown(s.down.Load(), &s.writes, func() (engine.Record, error) { return s.Store.PutRecord(ctx, r) })
}

func (s *faultyStore) calls() int64 {
	return s.receives.Load() + s.acks.Load() + s.counts.Load() + s.leases.Load() + s.writes.Load()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func run(t *testing.T, s setup, test func(r *rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := (&rig{setup: s, t: t, nodes: &sync.Map{}, start: time.Now()}).node()
		r.create("dead")
		r.create("q")
		test(r)
	})
}

// node starts another node that shares r's data.
func (r *rig) node() *rig {
	n := *r
	n.Registry = nil
	n.store = &faultyStore{nodes: r.nodes}
	o := enginetest.Options{
		// The rate limits are very low, to show that consumers bypass them.
		Engine: engine.Options{Clock: engine.NewSystemClock(), QueueRates: engine.QueueRates{Standard: 20}},
		Wrap: func(store engine.Store) engine.Store {
			n.store.Store = store
			return n.store
		},
	}

	switch {
	case r.store != nil:
		o.Model = r.store.Store.(*storetest.Model)
	case r.sqlite || *overSQLite && !r.shared:
		o.Open = func(clock engine.Clock, wakeups *engine.Wakeups) engine.Store {
			return must(sqlite.Open(r.t.Context(), sqlite.Options{Dir: sqlitetest.Dir(r.t), Clock: clock, Report: wakeups.Report, Sync: sqlite.Off}))
		}
	}
	if r.shared {
		o.Engine.Nodes = func() int { return 2 }
	}

	// The sweeper does not run, so it hides no wake-up that the consumer misses.
	node := enginetest.New(r.t, o)
	r.nodes.Store(node.Wakeups, nil)
	n.engine = node.Engine
	n.options.Log = node.Log

	n.restart()
	r.t.Cleanup(func() {
		n.Stop(r.t.Context())
		n.store.Close()
	})
	return &n
}

func (r *rig) restart() {
	if r.Registry != nil {
		r.Stop(r.t.Context())
	}
	r.Registry = consumer.New(r.engine, r.options)
	r.check(r.Start(r.t.Context()))
}

func named(name string) engine.QueueName {
	return engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Name: name}
}

func (r *rig) create(name string) {
	s := engine.Settings{Retention: 14 * 24 * time.Hour, VisibilityTimeout: 20 * time.Second}
	if r.retention > 0 {
		s.Retention = r.retention
	}
	if name == "q" && r.maxReceives > 0 {
		s.Redrive = &engine.Redrive{Target: named("dead"), MaxReceives: r.maxReceives}
	}
	must(r.engine.CreateQueue(r.t.Context(), engine.Principal{}, engine.CreateQueueParams{Name: named(name), Kind: r.kind, Settings: s}))
}

func (r *rig) open(name string, action engine.Action) engine.Grant {
	return must(r.engine.Reopen(r.t.Context(), action, named(name), engine.QueueID{}))
}

// send sends to "q". On a FIFO queue the group is the body without its last character.
func (r *rig) send(bodies ...string) { r.sendTo("q", 0, bodies...) }

func (r *rig) sendTo(name string, delay time.Duration, bodies ...string) {
	messages := make([]engine.NewMessage, len(bodies))
	for i, body := range bodies {
		messages[i].Body = body
		if r.kind == engine.FIFO {
			messages[i].Group = body[:len(body)-1]
			messages[i].Dedup = body
		} else {
			messages[i].Delay = &delay
		}
	}
	must(r.open(name, engine.ActionSend).Send(r.t.Context(), messages))
	synctest.Wait()
}

func numbered(n int, suffix string) (bodies []string) {
	for i := range n {
		bodies = append(bodies, strconv.Itoa(i)+suffix)
	}
	return bodies
}

func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (r *rig) check(err error) {
	r.t.Helper()
	synctest.Wait()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) wantEqual(what string, got, want any) {
	r.t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		r.t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func (r *rig) peek(name string) (all []engine.Peeked) {
	p := engine.PeekParams{Limit: engine.MaxPeek, BodyBytes: 8}
	for {
		page := must(r.open(name, engine.ActionPeek).Peek(r.t.Context(), p))
		all = append(all, page.Messages...)
		if page.Next == 0 {
			return all
		}
		p.After = page.Next
	}
}

// wantMessages checks the messages of a queue, each as body#receives.
func (r *rig) wantMessages(name string, want ...string) {
	r.t.Helper()
	var got []string
	for _, m := range r.peek(name) {
		got = append(got, fmt.Sprintf("%s#%d", m.Body, m.Receives))
	}
	r.wantEqual("the messages of "+name, got, want)
}

func (r *rig) status() consumer.Status {
	s, _ := r.Status("q")
	return s
}

func (r *rig) wantState(state consumer.State, reason string) {
	r.t.Helper()
	if s := r.status(); s.State != state || s.Reason != reason {
		r.t.Errorf("the state is %s %q, want %s %q", s.State, s.Reason, state, reason)
	}
}

type handler func(context.Context, consumer.Batch) consumer.Result

// endpoint is a target that records its batches.
type endpoint struct {
	rig     *rig
	handler atomic.Pointer[handler]
	slots   atomic.Int64
	mu      sync.Mutex
	batches []string
	sizes   []int
}

func (r *rig) consume(s consumer.Settings, h handler) *endpoint {
	return r.put(consumer.Spec{ID: "q", Queue: named("q"), Settings: s}, h)
}

func (r *rig) put(spec consumer.Spec, h handler) *endpoint {
	e := &endpoint{rig: r}
	e.answer(h)
	spec.Target = e
	r.Put(spec)
	r.t.Cleanup(func() {
		r.Stop(r.t.Context())
		r.wantEqual("slots not given back", e.slots.Load(), int64(0))
	})
	synctest.Wait()
	return e
}

func (e *endpoint) answer(h handler) { e.handler.Store(&h) }
func (e *endpoint) Cancel()          { e.slots.Add(-1) }

func (e *endpoint) Reserve(context.Context) (consumer.Slot, error) {
	e.slots.Add(1)
	return e, nil
}

func (e *endpoint) Deliver(ctx context.Context, b consumer.Batch) consumer.Result {
	defer e.Cancel()
	words := []string{b.Sent.Sub(e.rig.start).String()}
	for _, m := range b.Messages {
		words = append(words, strings.TrimSuffix(fmt.Sprintf("%.8s#%d", m.Body, m.Receives), "#1"))
	}
	e.mu.Lock()
	e.batches = append(e.batches, strings.Join(words, " "))
	e.sizes = append(e.sizes, len(b.Messages))
	e.mu.Unlock()
	return (*e.handler.Load())(ctx, b)
}

// take returns the batches since the last call, and their sizes.
func (e *endpoint) take() (batches []string, sizes []int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	batches = e.batches
	sizes = e.sizes
	e.batches = nil
	e.sizes = nil
	return batches, sizes
}

// wantBatches checks the new batches, each as its time and bodies, with #receives after the first.
func (e *endpoint) wantBatches(want ...string) {
	e.rig.t.Helper()
	batches, _ := e.take()
	e.rig.wantEqual("the batches", batches, want)
}

// wantBatchesBySecond is like wantBatches, but truncates the times to seconds, which hides the jitter of repeats.
func (e *endpoint) wantBatchesBySecond(want ...string) {
	e.rig.t.Helper()
	batches, _ := e.take()
	for i, batch := range batches {
		at, bodies, _ := strings.Cut(batch, " ")
		batches[i] = must(time.ParseDuration(at)).Truncate(time.Second).String() + " " + bodies
	}
	e.rig.wantEqual("the batches", batches, want)
}

// crash restarts the registry without letting it store the results of its batches.
func (r *rig) crash() {
	now, kill := context.WithCancel(r.t.Context())
	kill()
	r.store.down.Store(true)
	r.Stop(now)
	r.store.down.Store(false)
	r.restart()
}

func always(res consumer.Result) handler {
	return func(context.Context, consumer.Batch) consumer.Result { return res }
}

var (
	accept   = always(consumer.Result{Kind: consumer.Answered})
	fail     = always(consumer.Result{Kind: consumer.Failed, Status: 500, Text: "it broke"})
	refuse   = always(consumer.Result{Kind: consumer.Unreached, Text: "refused"})
	throttle = always(consumer.Result{Kind: consumer.Throttled, Status: 429, Text: "busy"})
	// badGateway is a proxy's response while its handler is down, or when the handler crashes.
	badGateway = always(consumer.Result{Kind: consumer.Throttled, Status: 502, Text: "bad gateway"})
	// throttleForLong asks for a wait that is too long for a repeat, so the attempt fails at once.
	throttleForLong = withRetryAfter(2*time.Minute, throttle)
	retry           = consumer.Outcome{Action: consumer.Retry}
)

func after(d time.Duration, h handler) handler {
	return func(ctx context.Context, b consumer.Batch) consumer.Result {
		select {
		case <-time.After(d):
			return h(ctx, b)
		case <-ctx.Done():
			return consumer.Result{Kind: consumer.TimedOut}
		}
	}
}

// byBody is a handler that chooses the outcome of each message by its body.
type byBody map[string]consumer.Outcome

func (bb byBody) answer(_ context.Context, b consumer.Batch) consumer.Result {
	res := consumer.Result{Kind: consumer.Answered, Outcomes: map[engine.MessageID]consumer.Outcome{}}
	for _, m := range b.Messages {
		if o, ok := bb[m.Body]; ok {
			res.Outcomes[m.ID] = o
		}
	}
	return res
}

// poisoned passes batches with "!" in a body to h, and accepts the others.
func poisoned(h handler) handler {
	return func(ctx context.Context, b consumer.Batch) consumer.Result {
		if slices.ContainsFunc(b.Messages, func(d engine.Delivery) bool { return strings.Contains(d.Body, "!") }) {
			return h(ctx, b)
		}
		return accept(ctx, b)
	}
}
