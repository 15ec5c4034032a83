package upstream_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/store/storetest"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

var (
	home    = engine.Namespace{Account: "000000000000", Region: "us-east-1"}
	anybody = engine.Principal{ID: "operator"}
	errDead = &engine.Error{Code: engine.Unavailable, Text: "the node is dead"}
)

func named(name string) engine.QueueName { return engine.QueueName{Namespace: home, Name: name} }

// world is a fake upstream and nodes that share one store. It runs in a synctest bubble.
type world struct {
	*testing.T
	aws   *upstreamtest.Server
	clock engine.Clock
	model *storetest.Model
	// options and limits are those of new nodes.
	options upstream.Options
	limits  engine.ByteLimits
	// isCluster makes nodes take leases, and hear of each other's records a little late.
	isCluster bool

	mu    sync.Mutex
	nodes []*node
}

func inWorld(t *testing.T, test func(*world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		clock := engine.NewSystemClock()
		w := &world{
			T:     t,
			clock: clock,
			aws:   upstreamtest.NewServer(t, clock),
			model: storetest.NewModel(clock, func([]engine.Report) {}),
		}
		w.aws.Start()
		defer func() {
			for _, n := range w.allNodes() {
				n.kill()
			}
			w.aws.SetHook(nil)
			w.aws.Drain()
			time.Sleep(time.Minute) // for calls that hooks delay
		}()

		test(w)
	})
}

func (w *world) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) allNodes() []*node {
	w.mu.Lock()
	defer w.mu.Unlock()
	return append([]*node{}, w.nodes...)
}

// node is one server. Once it is dead, nothing that it does reaches the store or the upstream.
type node struct {
	*upstream.Service
	w       *world
	engine  *engine.Engine
	wakeups *engine.Wakeups
	isDead  atomic.Bool
	// losesLeases makes the store say that another node has them.
	losesLeases atomic.Bool
	// atCommit, if set, runs before and after each commit of pulled messages.
	atCommit atomic.Pointer[func(isDone bool)]
	// failsSend, if set, selects the store's sends that fail.
	failsSend atomic.Pointer[func(engine.SendParams) bool]
}

func (w *world) start() *node {
	n := &node{w: w}
	o := enginetest.Options{Model: w.model, Engine: engine.Options{Clock: w.clock, MaxBytes: w.limits}}
	o.Wrap = func(s engine.Store) engine.Store { return &nodeStore{Store: s, n: n} }
	if w.isCluster {
		o.Engine.Nodes = func() int { return 2 }
	}
	parts := enginetest.New(w, o)
	n.engine = parts.Engine
	n.wakeups = parts.Wakeups

	options := w.options
	options.Log = slog.New(slog.DiscardHandler)
	options.IsOperator = func(_ context.Context, who engine.Principal) bool { return who.ID == anybody.ID }
	options.Connect = func(a upstream.Address) (upstream.Client, error) {
		return w.aws.ConnectThrough(a, func(upstream.Action, bool) error { return n.alive() })
	}
	n.Service = upstream.New(n.engine, options)

	w.mu.Lock()
	w.nodes = append(w.nodes, n)
	w.mu.Unlock()
	n.engine.Start()
	n.Service.Start()
	return n
}

func (n *node) alive() error {
	if n.isDead.Load() {
		return errDead
	}
	return nil
}

func (n *node) kill() {
	n.isDead.Store(true)
	n.engine.Close()
	n.Service.Close()
}

// nodeStore is the store as a node sees it.
type nodeStore struct {
	engine.Store
	n *node
}

func (s *nodeStore) announce(kind string) {
	for _, other := range s.n.w.allNodes() {
		if other != s.n && !other.isDead.Load() {
			time.AfterFunc(30*time.Millisecond, func() { other.wakeups.Notify(engine.RecordsOf(kind)) })
		}
	}
}

// through runs a store call with a millisecond of latency in each direction.
func through[T any](s *nodeStore, call func() (T, error)) (none T, _ error) {
	time.Sleep(time.Millisecond)
	if s.n.isDead.Load() {
		return none, errDead
	}
	result, err := call()
	time.Sleep(time.Millisecond)
	if s.n.isDead.Load() {
		return none, errDead
	}
	return result, err
}

func (s *nodeStore) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	hook := func(isDone bool) {
		if at := s.n.atCommit.Load(); at != nil && p.Record != nil {
			(*at)(isDone)
		}
	}

	if fails := s.n.failsSend.Load(); fails != nil && (*fails)(p) {
		return nil, &engine.Error{Code: engine.Unavailable, Text: "the store has failed"}
	}

	hook(false)
	return through(s, func() ([]engine.Sent, error) {
		sent, err := s.Store.Send(ctx, p)
		if err == nil && p.Record != nil {
			s.announce(p.Record.Kind)
			hook(true)
		}
		return sent, err
	})
}

func (s *nodeStore) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	return through(s, func() (engine.Record, error) {
		defer s.announce(r.Kind)
		return s.Store.PutRecord(ctx, r)
	})
}

func (s *nodeStore) Record(ctx context.Context, kind, key string) (engine.Record, error) {
	return through(s, func() (engine.Record, error) { return s.Store.Record(ctx, kind, key) })
}

func (s *nodeStore) Counts(ctx context.Context, queue engine.QueueID) (engine.Counts, error) {
	return through(s, func() (engine.Counts, error) { return s.Store.Counts(ctx, queue) })
}

func (s *nodeStore) Lease(ctx context.Context, p engine.LeaseParams) (bool, error) {
	if s.n.losesLeases.Load() {
		return false, nil
	}
	return through(s, func() (bool, error) { return s.Store.Lease(ctx, p) })
}

// queue is a test client for a local or an upstream queue.
type queue struct {
	w      *world
	engine *engine.Engine
	name   engine.QueueName
}

// pair creates a local queue and its upstream in Proxy. change edits the settings of both, and may be nil.
func (n *node) pair(name string, change func(*engine.Settings)) (local, remote queue) {
	n.w.Helper()
	address := n.w.aws.Create(name, change)
	upstreamtest.Create(n.w, n.engine, named(name), change)
	_, err := n.Add(n.w.Context(), anybody, named(name), address, upstream.Proxy)
	n.w.check(err)
	return n.queue(name), queue{w: n.w, engine: n.w.aws.Engine, name: engine.QueueName{Namespace: upstreamtest.Home, Name: name}}
}

func (n *node) queue(name string) queue { return queue{w: n.w, engine: n.engine, name: named(name)} }

func (n *node) trySwitch(name string, p upstream.SwitchParams) error {
	_, err := n.Switch(n.w.Context(), anybody, named(name), p)
	return err
}

func (n *node) startSwitch(name string, to upstream.Stage) {
	n.w.Helper()
	n.w.check(n.trySwitch(name, upstream.SwitchParams{To: to}))
}

// completeSwitch switches a queue and waits until the switch has completed.
func (n *node) completeSwitch(name string, to upstream.Stage) {
	n.w.Helper()
	n.startSwitch(name, to)
	for range 3600 {
		if n.status(name).Stage == to {
			return
		}
		time.Sleep(time.Second)
	}
	n.w.Fatalf("the status after an hour is %+v, want the stage %s", n.status(name), to)
}

func (n *node) status(name string) upstream.Status {
	n.w.Helper()
	s, err := n.StatusOf(n.w.Context(), n.queue(name).open(engine.ActionInspect).Queue)
	n.w.check(err)
	return s
}

func (q queue) open(action engine.Action) engine.Grant {
	g, err := q.engine.Open(context.Background(), anybody, action, q.name)
	if err != nil {
		q.w.Error(err)
	}
	return g
}

func (q queue) configure(change func(*engine.Queue)) {
	q.w.Helper()
	q.w.check(q.open(engine.ActionConfigure).Update(q.w.Context(), false, func(q *engine.Queue) error {
		change(q)
		return nil
	}))
}

// trySend sends a message. On a FIFO queue its group is the first letter of its body.
func (q queue) trySend(body string) (engine.Sent, error) {
	g := q.open(engine.ActionSend)
	m := engine.NewMessage{Message: engine.Message{Body: body, Sender: "AIDAAPPLICATION"}}
	if g.Kind == engine.FIFO {
		m.Group = body[:1]
	}
	sent, err := g.Send(q.w.Context(), []engine.NewMessage{m})
	if err != nil {
		return engine.Sent{}, err
	}
	return sent[0], nil
}

// send sends a message for each word, and returns the last result.
func (q queue) send(bodies string) (sent engine.Sent) {
	q.w.Helper()
	for body := range strings.FieldsSeq(bodies) {
		var err error
		sent, err = q.trySend(body)
		q.w.check(err)
	}
	return sent
}

func (q queue) receive(wait time.Duration) []engine.Delivery {
	q.w.Helper()
	res, err := q.open(engine.ActionReceive).Receive(q.w.Context(), engine.ReceiveParams{Max: 10, Wait: wait})
	q.w.check(err)
	return res.Messages
}

func bodiesOf(all []engine.Delivery) string {
	var bodies []string
	for _, d := range all {
		bodies = append(bodies, d.Body)
	}
	return strings.Join(bodies, " ")
}

// wantReceive receives once and checks the space-separated bodies.
func (q queue) wantReceive(bodies string) []engine.Delivery {
	q.w.Helper()
	got := q.receive(time.Second)
	if bodiesOf(got) != bodies {
		q.w.Fatalf("Receive from %s in %s = %q, want %q", q.name.Name, q.name.Region, bodiesOf(got), bodies)
	}
	return got
}

func (q queue) delete(all []engine.Delivery) {
	q.w.Helper()
	for _, d := range all {
		outcomes, err := q.open(engine.ActionAcknowledge).Acknowledge(q.w.Context(), engine.AcknowledgeHandlesParams{Handles: []string{d.Handle}})
		q.w.check(err)
		q.w.check(outcomes[0])
	}
}

// wantDrain receives and deletes until no message arrives for two minutes, and checks the space-separated
// bodies.
func (q queue) wantDrain(bodies string) {
	q.w.Helper()
	var all []engine.Delivery
	for empty := 0; empty < 6; empty++ {
		if got := q.receive(20 * time.Second); len(got) > 0 {
			q.delete(got)
			all = append(all, got...)
			empty = 0
		}
	}
	if bodiesOf(all) != bodies {
		q.w.Fatalf("draining %s in %s returned %q, want %q", q.name.Name, q.name.Region, bodiesOf(all), bodies)
	}
}

// wantCount checks the number of messages that the queue itself stores.
func (q queue) wantCount(want int64) {
	q.w.Helper()
	n, err := q.open(engine.ActionInspect).Counts(q.w.Context())
	if got := n.Visible + n.InFlight + n.Delayed; got != want || err != nil {
		q.w.Fatalf("%s in %s holds %d messages, %v; want %d", q.name.Name, q.name.Region, got, err, want)
	}
}

// wantError checks that err has the code and contains the text.
func (w *world) wantError(err error, code engine.Code, text string) {
	w.Helper()
	if !engine.HasCode(err, code) || !strings.Contains(fmt.Sprint(err), text) {
		w.Fatalf("the call's error = %v, want the code %d and %q", err, code, text)
	}
}

// breakCalls makes the calls of an action fail before they arrive.
func (w *world) breakCalls(broken upstream.Action, err error) {
	w.aws.SetHook(func(action upstream.Action, isResponse bool) error {
		if action == broken && !isResponse {
			return err
		}
		return nil
	})
}
