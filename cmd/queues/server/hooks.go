package server

import (
	"context"
	"io"
	"log/slog"
	"net"

	"queues/compat/queuefile"
	"queues/compat/queuefile/reconcile"
	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/monitor/recent"
	"queues/engine/triage/search"
	"queues/gateway"
	"queues/gateway/admin"
	"queues/gateway/awsapi"
)

// Hooks are the places where package dev extends a server. Any hook may be nil, and "queues serve" sets
// none. They are listed in the order in which the server first calls them.
type Hooks struct {
	// WrapListener wraps the listener of the API port. The server closes the result.
	WrapListener func(net.Listener, *slog.Logger) net.Listener
	// WrapStore wraps the store that the engine calls, and may change the engine's options.
	WrapStore func(engine.Store, *engine.Options) (engine.Store, error)
	// ConfigApplied gets the configuration file each time that it is applied. It must not block, or change
	// the file.
	ConfigApplied func(*queuefile.File)
	// Opened is called once the services exist and the configuration file is applied. An error prevents
	// the start.
	Opened func(Parts) error
	// WrapAPI wraps each of the SQS, SNS and Queues APIs.
	WrapAPI func(api gateway.API, isSQS bool) gateway.API
	// ConfigureGateway and ConfigureAdmin change the options of the API port and of the admin port.
	ConfigureGateway func(*gateway.Options)
	ConfigureAdmin   func(*admin.Options)
	// Started is called once the ports serve and the banner is printed. It must not block. The server
	// calls stop as the first step of its shutdown, while the ports still serve.
	Started func(context.Context) (stop func())
	// Notice returns the console's notice about the test bench, or "".
	Notice func() string
}

// Parts are the components of a server that [Hooks.Opened] may use and keep.
type Parts struct {
	*Server
	Log *slog.Logger
	// FlushLog writes the buffered log lines.
	FlushLog func()
	// Stdout is [Config.Stdout], unless the audit log has reserved standard output. It may be nil.
	Stdout io.Writer
	// FirstStart is true if the server found no earlier data.
	FirstStart bool

	// Store is the SQLite or PostgreSQL store. Recent wraps Store and its encryption, and
	// is nil unless the admin port or the test bench reads it.
	Store     engine.Store
	Recent    *recent.Store
	Sampler   *search.Sampler
	Wakeups   *engine.Wakeups
	Consumers *consumer.Registry
	// Services has the engine and the services that a configuration file can configure.
	Services *reconcile.Service
	// Watcher is nil if there is no configuration file.
	Watcher *reconcile.Watcher
	// Probes may be changed until Opened returns.
	Probes *awsapi.Probes

	// NewAPI returns all APIs of the API port, with the behavior of another server.
	NewAPI func(awsapi.Like) gateway.API
	// URLOf returns the URL of one of the server's addresses.
	URLOf func(address string) string
	// OnClose registers a function that [Server.Close] calls before it closes these parts. Call it only
	// while the server opens.
	OnClose func(stop func())
}

// callOpened calls [Hooks.Opened], if it is set.
func (s *Server) callOpened(wakeups *engine.Wakeups) error {
	if s.config.Hooks.Opened == nil {
		return nil
	}
	return s.config.Hooks.Opened(Parts{
		Server:     s,
		Log:        s.log,
		FlushLog:   s.output.flush,
		Stdout:     s.config.Stdout,
		FirstStart: s.firstStart,
		Store:      s.store,
		Recent:     s.recent,
		Wakeups:    wakeups,
		Consumers:  s.consumers,
		Sampler:    s.sampler,
		Services:   s.reconciler(),
		Watcher:    s.fileWatcher,
		Probes:     s.probes,
		NewAPI:     s.route,
		URLOf:      s.urlOf,
		OnClose:    s.stopOnClose,
	})
}
