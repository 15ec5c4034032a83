package triage

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/store/storetest"
)

var (
	space = engine.Namespace{Account: "000000000000", Region: "us-east-1"}
	// root builds the world; only operator is ever denied something.
	root     = engine.Principal{ID: "root"}
	operator = engine.Principal{ID: "operator"}
)

func named(name string) engine.QueueName { return engine.QueueName{Namespace: space, Name: name} }

// fixture is a node on the in-memory store, in a synctest bubble. Its queue "work" moves messages to the
// dead-letter queue "dead" after one receive.
type fixture struct {
	*Service
	t      *testing.T
	model  *storetest.Model
	store  *spyStore
	denied sync.Map
}

// corruptBody is the body of a message that a peek cannot decode.
const corruptBody = "{corrupt"

// spyStore counts a store's calls and injects failures.
type spyStore struct {
	engine.Store
	wakeups *engine.Wakeups
	reads   atomic.Int64
	edits   atomic.Int64
	// slow makes every peek take a second, and full rejects records as a full disk does.
	slow   atomic.Bool
	full   atomic.Bool
	onEdit atomic.Pointer[func(commit func() error) error]
}

func (s *spyStore) Records(ctx context.Context, r engine.ListRecordsParams) ([]engine.Record, error) {
	s.reads.Add(1)
	return s.Store.Records(ctx, r)
}

func (s *spyStore) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	if s.full.Load() {
		return engine.Record{}, &engine.Error{Code: engine.Unavailable}
	}
	return s.Store.PutRecord(ctx, r)
}

func (s *spyStore) Peek(ctx context.Context, r engine.PeekParams) (engine.PeekResult, error) {
	s.reads.Add(1)
	if s.slow.Load() {
		time.Sleep(time.Second)
	}

	res, err := s.Store.Peek(ctx, r)
	for i, m := range res.Messages {
		if m.Body == corruptBody {
			res.Messages[i].Message = engine.Message{ID: m.ID}
			res.Messages[i].ReadError = engine.ErrMessageCorrupt
		}
	}
	return res, err
}

func (s *spyStore) Edit(ctx context.Context, e engine.EditParams) (res engine.EditResult, err error) {
	s.edits.Add(1)
	f := s.onEdit.Load()
	if f == nil {
		return s.Store.Edit(ctx, e)
	}
	if err := (*f)(func() error {
		res, err = s.Store.Edit(ctx, e)
		return err
	}); err != nil {
		return engine.EditResult{}, err
	}
	return res, nil
}

func (f *fixture) aroundEdits(hook func(commit func() error) error) { f.store.onEdit.Store(&hook) }

func withFixture(t *testing.T, test func(f *fixture)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, model: storetest.NewModel(engine.NewSystemClock(), nil)}
		f.Service, f.store = f.node()
		f.create("dead", "")
		f.create("work", "dead")
		test(f)
	})
}

// node starts another node over the same data.
func (f *fixture) node() (*Service, *spyStore) {
	store := &spyStore{}
	node := enginetest.New(f.t, enginetest.Options{
		Engine: engine.Options{Clock: engine.NewSystemClock(), Authorizer: f},
		Model:  f.model,
		Wrap: func(model engine.Store) engine.Store {
			store.Store = model
			return store
		},
	})
	store.wakeups = node.Wakeups

	s := New(node.Engine, node.Log)
	s.Start()
	f.t.Cleanup(s.Close)
	synctest.Wait()
	return s, store
}

func (f *fixture) deny(action engine.Action, queue string) {
	f.denied.Store(string(action)+queue, true)
}

func (f *fixture) Authorize(_ context.Context, a engine.Access) error {
	if _, denied := f.denied.Load(string(a.Action) + a.Name.Name); denied && a.Who.ID == operator.ID {
		return &engine.Error{Code: engine.AccessDenied, Text: "denied"}
	}
	return nil
}

func (f *fixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) wantEqual(what string, got, want any) {
	f.t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.EquateErrors(), cmpopts.IgnoreFields(Target{}, "Bytes")); diff != "" {
		f.t.Fatalf("%s (-want +got):\n%s", what, diff)
	}
}

func (f *fixture) wantCode(err error, code engine.Code) {
	f.t.Helper()
	if !engine.HasCode(err, code) {
		f.t.Fatalf("the call returned %v, want an error with code %d", err, code)
	}
}

func (f *fixture) create(name, dead string) {
	p := engine.CreateQueueParams{Name: named(name), Settings: engine.Settings{Retention: 24 * time.Hour, VisibilityTimeout: time.Hour, MaxMessageBytes: 100}}
	if strings.HasSuffix(name, ".fifo") {
		p.Kind = engine.FIFO
		p.Settings.ContentDedup = true
	}
	if dead != "" {
		p.Settings.Redrive = &engine.Redrive{Target: named(dead), MaxReceives: 1}
	}
	_, err := f.engine.CreateQueue(f.t.Context(), root, p)
	f.check(err)
}

func (f *fixture) open(action engine.Action, queue string) engine.Grant {
	g, err := f.engine.Open(f.t.Context(), root, action, named(queue))
	f.check(err)
	return g
}

func (f *fixture) drop(queue string) {
	f.check(f.open(engine.ActionDelete, queue).Delete(f.t.Context()))
}

// send sends messages. In a FIFO queue, the first letter of the body is the group ID.
func (f *fixture) send(queue string, bodies ...string) {
	g := f.open(engine.ActionSend, queue)
	messages := make([]engine.NewMessage, len(bodies))
	for i, body := range bodies {
		messages[i].Body = body
		if g.Kind == engine.FIFO {
			messages[i].Group = body[:1]
		}
	}
	_, err := g.Send(f.t.Context(), messages)
	f.check(err)
}

func (f *fixture) receive(queue string, n int, hide time.Duration) []engine.Delivery {
	res, err := f.open(engine.ActionReceive, queue).Receive(f.t.Context(), engine.ReceiveParams{Max: n, Visibility: &hide})
	f.check(err)
	return res.Messages
}

// consume receives and deletes one message.
func (f *fixture) consume(queue string) {
	p := engine.AcknowledgeParams{Queue: f.open(engine.ActionFind, queue).ID, Refs: []engine.Ref{f.receive(queue, 1, time.Hour)[0].Ref}}
	_, err := f.store.Acknowledge(f.t.Context(), p)
	f.check(err)
}

// sendDeadLetters sends messages, and then moves all of the queue's visible messages to its dead-letter queue.
func (f *fixture) sendDeadLetters(queue string, bodies ...string) {
	if len(bodies) > 0 {
		f.send(queue, bodies...)
	}
	for len(f.bodies(queue)) > 0 {
		f.receive(queue, 1000, 0)
	}
}

func (f *fixture) peek(queue string) []engine.Peeked {
	res, err := f.open(engine.ActionPeek, queue).Peek(f.t.Context(), engine.PeekParams{Limit: engine.MaxPeek, BodyBytes: engine.WholeBody})
	f.check(err)
	return res.Messages
}

func (f *fixture) bodies(queue string) (bodies []string) {
	for _, m := range f.peek(queue) {
		bodies = append(bodies, m.Body)
	}
	return bodies
}

func numbered(format string, n int) (bodies []string) {
	for i := range n {
		bodies = append(bodies, fmt.Sprintf(format, i))
	}
	return bodies
}

// redrive returns a request to redrive all of "dead" at the given rate.
func redrive(rate int) Request { return Request{Kind: Redrive, Queue: named("dead"), Rate: rate} }

func (f *fixture) do(o Request) (Plan, *Task, error) {
	return f.Do(f.t.Context(), operator, o, Approval{Name: o.Queue.Name})
}

func (f *fixture) start(o Request) string {
	f.t.Helper()
	_, task, err := f.do(o)
	if task == nil || err != nil {
		f.t.Fatalf("Do = %v, %v; want a task", task, err)
	}
	return task.ID
}

// taskAfter advances time by d and returns the task's status.
func (f *fixture) taskAfter(d time.Duration, id string) Task {
	f.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	task, err := f.Task(f.t.Context(), operator, space, id)
	f.check(err)
	return task
}

func (f *fixture) wantTask(got Task, want string) {
	f.t.Helper()
	f.wantEqual("the task's state and progress", fmt.Sprintf("%s, %d of %d", got.State, got.Moved, got.Expected), want)
}
