package subscription

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/enginetest"
	"queues/engine/store/storetest"
)

var (
	operator = engine.Principal{ID: "operator"}
	user     = engine.Principal{ID: "user"}
	jobs     = named("jobs")
)

const public = `{"endpoint":"https://a.example/x","batchTimeoutSeconds":0}`

func named(name string) engine.QueueName {
	return engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Name: name}
}

// node is a server with an in-memory store, simulated time and a queue "jobs". It also implements the
// store, authorizer and pusher interfaces.
type node struct {
	maxConsumers int
	engine.Store
	t         *testing.T
	ctx       context.Context
	model     *storetest.Model
	engine    *engine.Engine
	consumers *consumer.Registry
	service   *Service

	away     atomic.Bool
	refusing atomic.Bool
	slow     atomic.Bool
	reads    atomic.Int64
	// beforePut runs once, before the next change of a subscription.
	beforePut atomic.Pointer[func()]
	// pushed gets the subscription of each delivery.
	pushed chan Subscription
}

func onNode(t *testing.T, f func(n *node)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := &node{
			t:      t,
			ctx:    t.Context(),
			model:  storetest.NewModel(engine.NewSystemClock(), nil),
			pushed: make(chan Subscription, 1000),
		}
		n.start()
		defer n.stop()
		n.createQueue("jobs")
		f(n)
	})
}

func (n *node) start() {
	log := slog.New(slog.DiscardHandler)
	n.engine = enginetest.New(n.t, enginetest.Options{
		Engine: engine.Options{Clock: engine.NewSystemClock(), Authorizer: n},
		Model:  n.model,
		Wrap: func(model engine.Store) engine.Store {
			n.Store = model
			return n
		},
	}).Engine

	n.consumers = consumer.New(n.engine, consumer.Options{Log: log, MaxConsumers: n.maxConsumers})
	n.service = New(n.engine, Options{
		Consumers:  n.consumers,
		Pusher:     n,
		Log:        log,
		IsOperator: func(_ context.Context, who engine.Principal) bool { return who == operator },
	})

	n.check(n.consumers.Start(n.ctx))
	n.service.Start()
}

func (n *node) stop() {
	n.service.Close()
	n.consumers.Stop(n.ctx)
	n.engine.Close()
	synctest.Wait()
}

// read counts a read of records, and fails it while the store is away.
func (n *node) read(kind string) error {
	n.reads.Add(1)
	if n.away.Load() && kind == recordKind {
		return &engine.Error{Code: engine.Unavailable}
	}
	return nil
}

func (n *node) Record(ctx context.Context, kind, key string) (engine.Record, error) {
	if err := n.read(kind); err != nil {
		return engine.Record{}, err
	}
	return n.Store.Record(ctx, kind, key)
}

func (n *node) Records(ctx context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	if err := n.read(p.Kind); err != nil {
		return nil, err
	}
	return n.Store.Records(ctx, p)
}

func (n *node) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	if r.Kind == recordKind {
		if f := n.beforePut.Swap(nil); f != nil {
			(*f)()
		}
	}

	if n.slow.Load() {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			time.AfterFunc(time.Second, func() { _, _ = n.Store.PutRecord(n.ctx, r) })
			return engine.Record{}, &engine.Error{Code: engine.OutcomeUnknown}
		}
	}
	return n.Store.PutRecord(ctx, r)
}

// Authorize denies a principal the action that it is named after.
func (n *node) Authorize(_ context.Context, a engine.Access) error {
	if a.Who.ID == string(a.Action) {
		return &engine.Error{Code: engine.AccessDenied}
	}
	return nil
}

func without(a engine.Action) engine.Principal { return engine.Principal{ID: string(a)} }

func (n *node) CheckEndpoint(endpoint string, trusted bool) error {
	if !trusted && strings.Contains(endpoint, "private") {
		return errors.New("a private address")
	}
	return nil
}

func (n *node) Target(s Subscription) consumer.Target { return &target{n, s} }

type target struct {
	n *node
	s Subscription
}

func (t *target) Reserve(context.Context) (consumer.Slot, error) { return t, nil }
func (t *target) Cancel()                                        {}

func (t *target) Deliver(_ context.Context, b consumer.Batch) consumer.Result {
	t.n.pushed <- t.s
	r := consumer.Result{Kind: consumer.Answered}
	if t.n.refusing.Load() {
		r.Outcomes = map[engine.MessageID]consumer.Outcome{b.Messages[0].ID: {Action: consumer.Retry}}
	}
	return r
}

func (n *node) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) must(v View, err error) View {
	n.t.Helper()
	n.check(err)
	return v
}

func errOf[T any](_ T, err error) error { return err }

func (n *node) wantError(err error, code engine.Code, text string) {
	n.t.Helper()
	if !engine.HasCode(err, code) || !strings.Contains(err.Error(), text) {
		n.t.Errorf("the call returned %v, want an error with code %d and %q", err, code, text)
	}
}

func (n *node) wantEqual(what string, got, want any) {
	n.t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		n.t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func (n *node) change(text string) (c Change) {
	n.check(json.Unmarshal([]byte(text), &c))
	return c
}

func (n *node) create(who engine.Principal, text string) (View, error) {
	return n.service.Create(n.ctx, who, jobs, n.change(text))
}

func (n *node) update(who engine.Principal, text string) (View, error) {
	return n.service.Update(n.ctx, who, jobs, n.change(text))
}

func (n *node) get() (View, error) { return n.service.Get(n.ctx, user, jobs) }

func (n *node) createQueue(name string) {
	settings := engine.Settings{Retention: 96 * time.Hour, VisibilityTimeout: time.Minute}
	n.check(errOf(n.engine.CreateQueue(n.ctx, operator, engine.CreateQueueParams{Name: named(name), Settings: settings})))
}

func (n *node) open(action engine.Action, name string) engine.Grant {
	g, err := n.engine.Open(n.ctx, operator, action, named(name))
	n.check(err)
	return g
}

func (n *node) send() {
	n.check(errOf(n.Send(n.ctx, engine.SendParams{
		Queue:    n.open(engine.ActionSend, "jobs").ID,
		Messages: []engine.NewMessage{{Message: engine.Message{Body: "hello"}}},
	})))
}

// next returns the subscription of the next delivery, or nothing after a minute.
func (n *node) next() (s Subscription) {
	defer synctest.Wait()
	select {
	case s = <-n.pushed:
	case <-time.After(time.Minute):
	}
	return s
}

func (n *node) push() Subscription {
	synctest.Wait()
	n.send()
	return n.next()
}

func (n *node) records(kind string) []engine.Record {
	synctest.Wait()
	all, err := engine.AllRecords(n.ctx, n.engine, kind)
	n.check(err)
	return all
}
