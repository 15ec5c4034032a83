package engine_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/enginetest"
)

// bubble is a test fixture: an engine with an in-memory store and one queue, inside a synctest bubble.
type bubble struct {
	*engine.Engine
	t     *testing.T
	store *hookedStore
	queue engine.QueueName
}

// hookedStore wraps a store so that a test can observe and replace its Sweep and Receive calls.
type hookedStore struct {
	engine.Store
	sweeps  atomic.Int64
	sweep   atomic.Pointer[func() (engine.SweepResult, error)]
	receive atomic.Pointer[func(context.Context, engine.ReceiveParams) (engine.ReceiveResult, error)]
}

func (s *hookedStore) Sweep(ctx context.Context) (engine.SweepResult, error) {
	s.sweeps.Add(1)
	if f := s.sweep.Load(); f != nil {
		return (*f)()
	}
	return s.Store.Sweep(ctx)
}

func (s *hookedStore) Receive(ctx context.Context, r engine.ReceiveParams) (engine.ReceiveResult, error) {
	if f := s.receive.Load(); f != nil {
		return (*f)(ctx, r)
	}
	return s.Store.Receive(ctx, r)
}

// onSweep and onReceive replace all later calls of Sweep and Receive with f.
func (s *hookedStore) onSweep(f func() (engine.SweepResult, error)) { s.sweep.Store(&f) }

func (s *hookedStore) onReceive(f func(context.Context, engine.ReceiveParams) (engine.ReceiveResult, error)) {
	s.receive.Store(&f)
}

// inBubble runs f in a synctest bubble with a started engine.
func inBubble(t *testing.T, o engine.Options, f func(t *testing.T, b *bubble)) {
	t.Helper()
	inWrappedBubble(t, o, func(s engine.Store) engine.Store { return s }, f)
}

// inWrappedBubble is like inBubble, but wraps the in-memory store with wrap.
func inWrappedBubble(t *testing.T, o engine.Options, wrap func(engine.Store) engine.Store, f func(t *testing.T, b *bubble)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		o.Clock = engine.NewSystemClock()
		b := &bubble{t: t}
		b.Engine = enginetest.New(t, enginetest.Options{
			Engine: o,
			Wrap: func(model engine.Store) engine.Store {
				b.store = &hookedStore{Store: wrap(model)}
				return b.store
			},
		}).Engine
		b.Start()
		b.queue = b.create("q")
		f(t, b)
	})
}

// who is the principal of all these tests.
var who = engine.Principal{Account: "000000000000", ID: "AIDATESTUSER"}

// openFor opens the queue for an action.
func (b *bubble) openFor(action engine.Action) engine.Grant {
	b.t.Helper()
	q, err := b.Open(b.t.Context(), who, action, b.queue)
	if err != nil {
		b.t.Fatal(err)
	}
	return q
}

func (b *bubble) create(name string) engine.QueueName {
	b.t.Helper()
	return b.createAs(name, engine.Standard, engine.Settings{})
}

// createAs makes a queue with the given settings and default durations.
func (b *bubble) createAs(name string, kind engine.Kind, s engine.Settings) engine.QueueName {
	b.t.Helper()
	s.Retention = 4 * 24 * time.Hour
	s.VisibilityTimeout = 30 * time.Second
	res, err := b.CreateQueue(b.t.Context(), who, engine.CreateQueueParams{
		Name:     engine.QueueName{Namespace: engine.Namespace{Account: who.Account, Region: "us-east-1"}, Name: name},
		Kind:     kind,
		Settings: s,
	})
	if err != nil {
		b.t.Fatal(err)
	}
	return res.Queue.Name
}

func (b *bubble) send(delay time.Duration, bodies ...string) {
	b.t.Helper()
	var messages []engine.NewMessage
	for _, body := range bodies {
		messages = append(messages, engine.NewMessage{Message: engine.Message{Body: body}, Delay: &delay})
	}
	if _, err := b.openFor(engine.ActionSend).Send(b.t.Context(), messages); err != nil {
		b.t.Fatal(err)
	}
}

// pollResult is the result of a background receive.
type pollResult struct {
	bodies []string
	res    engine.ReceiveResult
	err    error
	took   time.Duration
}

// poll starts a long poll for up to n messages, and returns once the poll is waiting or done.
func (b *bubble) poll(ctx context.Context, n int, wait time.Duration) <-chan pollResult {
	b.t.Helper()
	c := make(chan pollResult, 1)
	q := b.openFor(engine.ActionReceive)
	go func() {
		start := time.Now()
		var a pollResult
		a.res, a.err = q.Receive(ctx, engine.ReceiveParams{Max: n, Wait: wait})
		a.took = time.Since(start)
		for _, d := range a.res.Messages {
			a.bodies = append(a.bodies, d.Body)
		}
		c <- a
	}()
	synctest.Wait()
	return c
}

// receiveOne receives one message without waiting.
func (b *bubble) receiveOne() engine.Delivery {
	b.t.Helper()
	res, err := b.openFor(engine.ActionReceive).Receive(b.t.Context(), engine.ReceiveParams{Max: 1})
	if err != nil || len(res.Messages) != 1 {
		b.t.Fatalf("Receive = %d messages, %v; want 1", len(res.Messages), err)
	}
	return res.Messages[0]
}
