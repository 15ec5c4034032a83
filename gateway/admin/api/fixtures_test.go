package api_test

import (
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

func named(name string) engine.QueueName { return engine.QueueName{Namespace: home, Name: name} }

// create makes a queue with SQS's defaults, through the engine.
func (e *env) create(name string, changes ...func(*engine.Settings)) {
	e.t.Helper()
	p := engine.CreateQueueParams{
		Name: named(name),
		Settings: engine.Settings{
			MaxMessageBytes:   1 << 20,
			Retention:         96 * time.Hour,
			VisibilityTimeout: 30 * time.Second,
		},
	}
	if strings.HasSuffix(name, ".fifo") {
		p.Kind = engine.FIFO
	}
	for _, change := range changes {
		change(&p.Settings)
	}
	_, err := e.engine.CreateQueue(e.t.Context(), root, p)
	e.must(err)
}

// redrive gives a new queue a dead-letter queue.
func redrive(target string, maxReceives int) func(*engine.Settings) {
	return func(s *engine.Settings) { s.Redrive = &engine.Redrive{Target: named(target), MaxReceives: maxReceives} }
}

func (e *env) open(name string, action engine.Action) engine.Grant {
	e.t.Helper()
	g, err := e.engine.Open(e.t.Context(), root, action, named(name))
	e.must(err)
	return g
}

// send sends messages, on a FIFO queue in the group "g".
func (e *env) send(name string, bodies ...string) (sent []engine.Sent) {
	e.t.Helper()
	g := e.open(name, engine.ActionSend)
	for _, body := range bodies {
		m := engine.Message{Body: body}
		if g.Kind == engine.FIFO {
			m.Group = "g"
			m.Dedup = uuid.NewString()
		}
		res, err := g.Send(e.t.Context(), []engine.NewMessage{{Message: m}})
		e.must(err)
		sent = append(sent, res...)
	}
	return sent
}

// receive receives up to n messages without waiting.
func (e *env) receive(name string, n int) (all []engine.Delivery) {
	e.t.Helper()
	for len(all) < n {
		got, err := e.open(name, engine.ActionReceive).Receive(e.t.Context(), engine.ReceiveParams{Max: min(10, n-len(all))})
		e.must(err)
		if len(got.Messages) == 0 {
			break
		}
		all = append(all, got.Messages...)
	}
	return all
}

func (e *env) sendMany(name string, n int) []engine.Sent {
	return e.send(name, slices.Repeat([]string{"m"}, n)...)
}

// consume receives and deletes n messages.
func (e *env) consume(name string, n int) {
	e.t.Helper()
	for _, d := range e.receive(name, n) {
		_, err := e.open(name, engine.ActionAcknowledge).Acknowledge(e.t.Context(), engine.AcknowledgeHandlesParams{Handles: []string{d.Handle}})
		e.must(err)
	}
}

// sendDeadLetters sends n messages and lets them move to the dead-letter queue. The queue's maximum receive count
// must be 1.
func (e *env) sendDeadLetters(name string, n int) {
	e.sendMany(name, n)
	e.receive(name, n)
	e.advance(30 * time.Second)
	e.receive(name, n)
}

// advance moves the clock and does what the sweeper would.
func (e *env) advance(d time.Duration) {
	e.t.Helper()
	e.clock.Advance(d)
	all, err := e.store.Stats(e.t.Context(), engine.StatsParams{})
	e.must(err)
	for _, q := range all.Queues {
		_, err := e.store.Counts(e.t.Context(), q.Queue.ID)
		e.must(err)
	}
}
