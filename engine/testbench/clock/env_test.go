package clock_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/enginetest"
	"queues/engine/store/sqlite"
	"queues/engine/store/sqlite/sqlitetest"
	"queues/engine/testbench/clock"
)

const (
	ms  = time.Millisecond
	sec = time.Second
	day = 24 * time.Hour
)

// env is an engine over SQLite in a bubble, where wall time is exact and free. Its
// goroutines still race: no test calls synctest.Wait between an advance and its checks.
type env struct {
	*testing.T
	dir    string
	log    *slog.Logger
	clock  *clock.Clock
	store  *sqlite.Store
	engine *engine.Engine
}

func run(t *testing.T, name string, test func(*env)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			e := &env{T: t, dir: sqlitetest.Dir(t), log: slog.New(slog.DiscardHandler)}
			e.start()
			t.Cleanup(e.stop)
			test(e)
		})
	})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func wantEqual[T comparable](e *env, what string, got, want T) {
	e.Helper()
	if got != want {
		e.Fatalf("%s = %+v, want %+v", what, got, want)
	}
}

func (e *env) start() {
	e.clock = clock.New()
	e.engine = enginetest.New(e.T, enginetest.Options{
		Engine: engine.Options{Clock: e.clock, NameCooldown: time.Minute, PurgeCooldown: time.Minute},
		Open: func(clock engine.Clock, wakeups *engine.Wakeups) engine.Store {
			e.store = must(sqlite.Open(e.Context(), sqlite.Options{Dir: e.dir, Clock: clock, Report: wakeups.Report, Wakeups: wakeups, Sync: sqlite.Off}))
			return e.store
		},
	}).Engine
	e.engine.Start()
}

func (e *env) stop() {
	e.engine.Close()
	wantEqual(e, "the error of Close", e.store.Close(), nil)
}

func (e *env) advance(d time.Duration) {
	e.Helper()
	wantEqual(e, "whether Advance settled", must(e.clock.Advance(e.Context(), d)), true)
}

func (e *env) freeze(frozen bool) {
	wantEqual(e, "the error of Freeze", e.clock.Freeze(e.Context(), frozen), nil)
}

func (e *env) ahead() time.Duration { return e.clock.State().Ahead }

func named(name string) engine.QueueName {
	return engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Name: name}
}

func (e *env) create(name string) error {
	p := engine.CreateQueueParams{Name: named(name), Kind: engine.Standard}
	p.Settings = engine.Settings{MaxMessageBytes: 1024, Retention: 14 * day, VisibilityTimeout: 30 * sec}
	if strings.HasSuffix(name, ".fifo") {
		p.Kind = engine.FIFO
	}
	_, err := e.engine.CreateQueue(e.Context(), engine.Principal{}, p)
	return err
}

// open creates the queue if need be.
func (e *env) open(name string, action engine.Action) engine.Grant {
	if _, err := e.store.FindQueue(e.Context(), named(name)); err != nil {
		wantEqual(e, "the error of CreateQueue", e.create(name), nil)
	}
	return must(e.engine.Open(e.Context(), engine.Principal{}, action, named(name)))
}

func (e *env) set(name string, change func(*engine.Queue)) {
	must(e.store.UpdateQueue(e.Context(), engine.UpdateQueueParams{
		Queue: e.open(name, engine.ActionInspect).ID,
		Change: func(q *engine.Queue) error {
			change(q)
			return nil
		},
	}))
}

// send sends a message whose body is its delay.
func (e *env) send(name string, delay time.Duration) engine.Sent {
	q := e.open(name, engine.ActionSend)
	m := engine.NewMessage{Message: engine.Message{Body: delay.String()}, Delay: &delay}
	if q.Kind == engine.FIFO {
		m.Group = "g"
		m.Dedup = m.Body
		m.Delay = nil
	}
	return must(q.Send(e.Context(), []engine.NewMessage{m}))[0]
}

// receive returns one message, or the zero value.
func (e *env) receive(name string, wait time.Duration) engine.Delivery {
	res := must(e.open(name, engine.ActionReceive).Receive(context.Background(), engine.ReceiveParams{Max: 1, Wait: wait}))
	return append(res.Messages, engine.Delivery{})[0]
}

// poll returns once a receive waits.
func (e *env) poll(name string, wait time.Duration) <-chan engine.Delivery {
	got := make(chan engine.Delivery, 1)
	go func() { got <- e.receive(name, wait) }()
	synctest.Wait()
	return got
}

// stats returns a queue's statistics. Unlike Counts, it does not process due messages itself.
func (e *env) stats(name string) engine.QueueStats {
	return must(e.open(name, engine.ActionInspect).Stats(e.Context()))
}

// endpoint is a push target that responds to each batch after a real-time delay.
type endpoint struct {
	takes  time.Duration
	answer consumer.ResultKind
}

func (e endpoint) Reserve(context.Context) (consumer.Slot, error) { return e, nil }
func (endpoint) Cancel()                                          {}

func (e endpoint) Deliver(context.Context, consumer.Batch) consumer.Result {
	time.Sleep(e.takes)
	return consumer.Result{Kind: e.answer}
}

func (e *env) push(name string, window time.Duration, to endpoint) {
	r := consumer.New(e.engine, consumer.Options{Log: e.log})
	wantEqual(e, "the error of Start", r.Start(e.Context()), nil)
	e.Cleanup(func() { r.Stop(context.Background()) })
	r.Put(consumer.Spec{
		ID:       name,
		Queue:    e.open(name, engine.ActionInspect).Name,
		Target:   to,
		Settings: consumer.Settings{BatchSize: 10, BatchTimeout: window, RequestTimeout: 30 * sec},
	})
}
