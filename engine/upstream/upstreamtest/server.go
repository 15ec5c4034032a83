package upstreamtest

import (
	"context"
	"errors"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/upstream"
)

// SenderID is the SenderId of all messages sent through a [Server]'s clients.
const SenderID = "AROASERVER:node"

// Home is the namespace of the server's queues.
var Home = engine.Namespace{Account: "111111111111", Region: "eu-west-1"}

// ErrLost can be returned by a [Hook] to simulate a lost request or response.
var ErrLost error = &engine.Error{Code: engine.UpstreamFailed, Text: "the upstream cannot be reached"}

// ErrHidden can be returned by a [Hook] before a receive to simulate a false empty response.
var ErrHidden = errors.New("an empty answer")

// Hook runs before each call, and again with isResponse after it. It may block. An error becomes the
// call's error.
type Hook func(action upstream.Action, isResponse bool) error

// Server simulates SQS with an in-memory engine. Like AWS, it delivers messages to a poll whose client has
// disconnected.
type Server struct {
	*engine.Engine
	// StaleInFlight is added to the number of messages in flight that clients are told.
	StaleInFlight atomic.Int64

	t    testing.TB
	ctx  context.Context
	mu   sync.Mutex
	hook Hook
}

// NewServer returns a server without queues.
func NewServer(t testing.TB, clock engine.Clock) *Server {
	node := enginetest.New(t, enginetest.Options{Engine: engine.Options{Clock: clock}})
	return &Server{Engine: node.Engine, t: t, ctx: t.Context()}
}

// SetHook replaces the hook. Nil removes it.
func (s *Server) SetHook(h Hook) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hook = h
}

// Create creates an upstream queue and returns its address. change edits the default settings, and may be
// nil.
func (s *Server) Create(name string, change func(*engine.Settings)) upstream.Address {
	s.t.Helper()
	Create(s.t, s.Engine, engine.QueueName{Namespace: Home, Name: name}, change)
	return upstream.Address{URL: "https://sqs.eu-west-1.amazonaws.com/" + Home.Account + "/" + name}
}

// Delete deletes an upstream queue.
func (s *Server) Delete(name string) {
	s.t.Helper()
	g, err := s.Open(s.ctx, engine.Principal{}, engine.ActionDelete, engine.QueueName{Namespace: Home, Name: name})
	if err != nil {
		s.t.Fatalf("open the upstream %s: %v", name, err)
	}
	if err := g.Delete(s.ctx); err != nil {
		s.t.Fatalf("delete the upstream %s: %v", name, err)
	}
}

// Create creates a queue in e, which is a FIFO queue if its name ends in .fifo. change edits the default
// settings, and may be nil.
func Create(t testing.TB, e *engine.Engine, name engine.QueueName, change func(*engine.Settings)) {
	t.Helper()
	p := engine.CreateQueueParams{Name: name, Settings: engine.Settings{Retention: 4 * 24 * time.Hour, VisibilityTimeout: 30 * time.Second}}
	if strings.HasSuffix(name.Name, ".fifo") {
		p.Kind = engine.FIFO
		p.Settings.ContentDedup = true
	}
	if change != nil {
		change(&p.Settings)
	}

	if _, err := e.CreateQueue(t.Context(), engine.Principal{}, p); err != nil {
		t.Fatal(err)
	}
}

// Connect is an [upstream.Connect].
func (s *Server) Connect(a upstream.Address) (upstream.Client, error) {
	return s.ConnectThrough(a, nil)
}

// ConnectThrough is like [Server.Connect] with an additional hook for this client only, which may be nil.
func (s *Server) ConnectThrough(a upstream.Address, own Hook) (upstream.Client, error) {
	if !strings.HasPrefix(a.URL, "https://") {
		return nil, errors.New("use https")
	}
	return &client{server: s, name: engine.QueueName{Namespace: Home, Name: path.Base(a.URL)}, own: own}, nil
}

type client struct {
	server *Server
	name   engine.QueueName
	own    Hook
}

// The values of the isResponse argument of a [Hook].
const (
	onRequest  = false
	onResponse = true
)

func (c *client) runHooks(action upstream.Action, isResponse bool) error {
	c.server.mu.Lock()
	hooks := []Hook{c.own, c.server.hook}
	c.server.mu.Unlock()

	for _, hook := range hooks {
		if hook == nil {
			continue
		}
		if err := hook(action, isResponse); err != nil {
			return err
		}
	}
	return nil
}

var engineActions = map[upstream.Action]engine.Action{
	upstream.ActionSend:             engine.ActionSend,
	upstream.ActionReceive:          engine.ActionReceive,
	upstream.ActionDelete:           engine.ActionAcknowledge,
	upstream.ActionChangeVisibility: engine.ActionChangeVisibility,
	upstream.ActionDescribe:         engine.ActionInspect,
	upstream.ActionIdentify:         engine.ActionInspect,
}

// call runs do on the client's queue between the hooks. If ctx is canceled, call returns but do continues,
// as it would on a remote server.
func call[T any](ctx context.Context, c *client, action upstream.Action, do func(context.Context, engine.Grant) (T, error)) (none T, _ error) {
	var result T
	done := make(chan error, 1)
	go func() {
		err := c.runHooks(action, onRequest)
		if err != nil {
			done <- err
			return
		}

		g, err := c.server.Open(c.server.ctx, engine.Principal{}, engineActions[action], c.name)
		if err != nil {
			done <- asUpstreamError(err)
			return
		}

		result, err = do(c.server.ctx, g)
		if err != nil {
			done <- asUpstreamError(err)
			return
		}
		done <- c.runHooks(action, onResponse)
	}()

	select {
	case err := <-done:
		if err != nil {
			return none, err
		}
		return result, nil
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// asUpstreamError converts an error of the upstream's engine to the error that a client would return.
func asUpstreamError(err error) error {
	failure := &engine.Error{Code: engine.UpstreamFailed, Text: err.Error()}
	if engine.HasCode(err, engine.QueueNotFound) {
		failure.Err = upstream.ErrMissing
	}
	return failure
}

func (c *client) Send(ctx context.Context, messages []engine.NewMessage) ([]engine.Sent, error) {
	own := append([]engine.NewMessage{}, messages...)
	for i := range own {
		own[i].Sender = SenderID
	}

	return call(ctx, c, upstream.ActionSend, func(ctx context.Context, g engine.Grant) ([]engine.Sent, error) {
		sent, err := g.Send(ctx, own)
		if err != nil {
			return nil, err
		}

		for i := range sent {
			sent[i] = engine.Sent{ID: sent[i].ID}
		}
		return sent, nil
	})
}

func (c *client) Receive(ctx context.Context, p upstream.Poll) ([]upstream.Received, error) {
	all, err := call(ctx, c, upstream.ActionReceive, func(ctx context.Context, g engine.Grant) ([]upstream.Received, error) {
		res, err := g.Receive(ctx, engine.ReceiveParams{Max: p.Max, Wait: p.Wait, Visibility: &p.Visibility, AttemptID: p.AttemptID})
		if err != nil {
			return nil, err
		}

		var all []upstream.Received
		for _, d := range res.Messages {
			d.Ref = ""
			all = append(all, upstream.Received{Delivery: d, Age: c.server.Clock().Now().Sub(d.Sent), IsPointer: d.Pointer != nil})
		}
		return all, nil
	})
	if errors.Is(err, ErrHidden) {
		return nil, nil
	}
	return all, err
}

func (c *client) Delete(ctx context.Context, handles []string) ([]error, error) {
	return call(ctx, c, upstream.ActionDelete, func(ctx context.Context, g engine.Grant) ([]error, error) {
		return g.Acknowledge(ctx, engine.AcknowledgeHandlesParams{Handles: handles, RejectExpired: g.Kind == engine.FIFO})
	})
}

func (c *client) ChangeVisibility(ctx context.Context, changes []engine.HandleChange) ([]error, error) {
	return call(ctx, c, upstream.ActionChangeVisibility, func(ctx context.Context, g engine.Grant) ([]error, error) {
		return g.ChangeVisibility(ctx, engine.ChangeHandlesParams{Changes: changes, RejectExpired: g.Kind == engine.FIFO})
	})
}

func (c *client) Describe(ctx context.Context) (upstream.Description, error) {
	return call(ctx, c, upstream.ActionDescribe, func(ctx context.Context, g engine.Grant) (upstream.Description, error) {
		counts, err := g.Counts(ctx)
		if err != nil {
			return upstream.Description{}, err
		}

		counts.InFlight += c.server.StaleInFlight.Load()
		return upstream.Description{Queue: *g.Queue, Counts: counts, Policy: g.Extra["Policy"]}, nil
	})
}

func (c *client) SenderID(ctx context.Context) (string, error) {
	return call(ctx, c, upstream.ActionIdentify, func(context.Context, engine.Grant) (string, error) { return SenderID, nil })
}

func (c *client) CheckPermission(_ context.Context, action upstream.Action) error {
	return c.runHooks(action, onRequest)
}
