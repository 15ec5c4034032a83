package lambda

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"queues/compat/eventsource"
	"queues/engine/base/audit"
	"queues/engine/consumer"
	"queues/gateway"
)

const (
	// maxResponseBytes is AWS's limit for the response of a function:
	// https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html
	maxResponseBytes = 6<<20 + 100
	// portMemoryBytes is the memory budget of one function's port.
	portMemoryBytes = 64 << 20
	// maxConnections allows two persistent connections for each concurrent invocation.
	maxConnections = 2 * eventsource.MaxConcurrency * 4 / 3
)

// Options configure a [Server]. Name, Workers and Log are required.
type Options struct {
	// Name is the function's name.
	Name     string
	Workers  *consumer.Workers
	Log      *slog.Logger
	Audit    *audit.Log
	Access   Access
	Files    FileLimits
	Response eventsource.ResponseOptions
}

// FileLimits keep the functions' ports within the open file limit. The zero value adds no limit.
type FileLimits struct {
	// PerPort lowers the connection limit of each port.
	PerPort int
	// Shared is [gateway.Limits].Descriptors.
	Shared *gateway.Descriptors
}

// Access restricts which clients may connect as workers.
type Access struct {
	// From lists the allowed networks. If empty, only loopback addresses are allowed.
	From []netip.Prefix
	// Hosts lists the public host names that workers may use in the Host header.
	Hosts []string
}

// Server is the Runtime API of one function.
type Server struct {
	api    *runtimeAPI
	server *gateway.Server

	mu       sync.Mutex
	listener net.Listener
	closed   bool
}

// New returns a server that is not listening yet.
func New(o Options) *Server {
	log := o.Log.With(slog.String("function", o.Name))
	api := &runtimeAPI{
		name:    o.Name,
		pool:    o.Workers,
		log:     log,
		access:  o.Access,
		workers: newWorkerSet(o.Workers),
	}
	api.responseOptions.Store(&o.Response)

	// A connection may be idle, or stream a response, for as long as a function runs.
	timeout := eventsource.MaxTimeout + consumer.ClaimMargin
	server := gateway.New(gateway.Options{
		API:             api,
		APIChecksOrigin: true,
		Log:             log,
		Audit:           o.Audit,
		Drain:           api.workers.close,
		Limits: gateway.Limits{
			MaxBody:          maxResponseBytes,
			MaxRequestMemory: portMemoryBytes,
			MaxConnections:   min(maxConnections, cmp.Or(o.Files.PerPort, maxConnections)),
			Descriptors:      o.Files.Shared,
			// A worker never posts a result twice.
			WaitForMemory: true,
			IdleTimeout:   timeout,
			BodyTimeout:   timeout,
			StopTimeout:   time.Second,
		},
	})
	server.KeepPort() // do not reject requests during shutdown
	return &Server{api: api, server: server}
}

// Serve accepts workers on l until Close, and then returns nil. It closes l.
func (s *Server) Serve(l net.Listener) error {
	s.mu.Lock()
	s.listener = l
	closed := s.closed
	s.mu.Unlock()
	if closed {
		return ignoreClosed(l.Close())
	}
	return ignoreClosed(s.server.Serve(&guardedListener{Listener: l, access: s.api.access, log: s.api.log}))
}

// Close disconnects all workers. Their batches in flight count as crashed, so stop the
// consumer first.
func (s *Server) Close() error {
	s.mu.Lock()
	l := s.listener
	s.closed = true
	s.mu.Unlock()
	var err error
	if l != nil {
		// Close the listener first, so that a reconnecting worker reaches the replacement server.
		err = ignoreClosed(l.Close())
	}

	shutdownErr := s.server.Shutdown(context.Background())
	return errors.Join(err, ignoreClosed(shutdownErr))
}

func ignoreClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
