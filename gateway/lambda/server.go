package lambda

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"queues/compat/eventsource"
	"queues/engine/consumer"
	"queues/gateway"
)

const (
	// maxResult is AWS's limit for the result of a function, in bytes.
	maxResult = 6<<20 + 100
	// portMemory bounds the bytes of the results that one port reads at once.
	portMemory = 64 << 20
)

// Options configure a [Server]. Name, Workers and Log are required.
type Options struct {
	// Name is the function's name.
	Name     string
	Workers  *consumer.Workers
	Log      *slog.Logger
	Access   Access
	Response eventsource.ResponseOptions
}

// Access says who may be a worker.
type Access struct {
	// From are the networks of the workers; empty for loopback.
	From []netip.Prefix
	// Hosts are public names by which they know the server.
	Hosts []string
}

// Server is the Runtime API of one function.
type Server struct {
	api  *runtimeAPI
	port *gateway.Server

	mu       sync.Mutex
	listener net.Listener
	closed   bool
}

// New returns a server that listens nowhere yet.
func New(o Options) *Server {
	log := o.Log.With(slog.String("function", o.Name))
	api := &runtimeAPI{name: o.Name, pool: o.Workers, log: log, access: o.Access, roster: newRoster(o.Workers)}
	api.answers.Store(&o.Response)
	// A connection may be idle, or stream a result, for as long as a function runs.
	timeout := eventsource.MaxTimeout + consumer.ClaimMargin
	port := gateway.New(gateway.Options{
		API: api, APIChecksOrigin: true, Log: log, Drain: api.roster.close,
		Limits: gateway.Limits{
			MaxBody: maxResult, MaxMemory: portMemory, MaxConnections: 2 * eventsource.MaxConcurrency,
			IdleTimeout: timeout, BodyTimeout: timeout, StopTimeout: time.Second,
		},
	})
	port.KeepPort() // do not reject requests during shutdown
	return &Server{api: api, port: port}
}

// Serve answers workers on l until Close, and then returns nil. It closes l.
func (s *Server) Serve(l net.Listener) error {
	s.mu.Lock()
	s.listener = l
	closed := s.closed
	s.mu.Unlock()
	if closed {
		return unlessClosed(l.Close())
	}
	return unlessClosed(s.port.Serve(&guardedListener{Listener: l, access: s.api.access, log: s.api.log}))
}

// Close disconnects all workers. Their unanswered batches count as crashed, so stop the
// consumer first.
func (s *Server) Close() error {
	s.mu.Lock()
	l := s.listener
	s.closed = true
	s.mu.Unlock()
	var err error
	if l != nil {
		// First, so that a worker that connects again reaches the next server.
		err = unlessClosed(l.Close())
	}
	return errors.Join(err, unlessClosed(s.port.Shutdown(context.Background())))
}

func unlessClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
