package lambda

import (
	"errors"
	"log/slog"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"

	"queues/compat/eventsource"
	"queues/engine"
	"queues/engine/base/audit"
	"queues/engine/consumer"
)

// Node holds the dependencies of [Functions]. Only Access is optional.
type Node struct {
	Consumers *consumer.Registry
	Clock     engine.Clock
	Log       *slog.Logger
	Audit     *audit.Log
	Access    Access
	Files     FileLimits
	// Listen opens the port of a function.
	Listen func(f eventsource.Function) (net.Listener, error)
}

// Functions manages the Lambda functions of one node. Each function has a port, a worker pool and, if it
// reads a queue, a consumer. The function's topic subscriptions share its worker pool.
type Functions struct {
	node    Node
	serving sync.WaitGroup

	// mu serializes changes. No request waits for it.
	mu     sync.Mutex
	ports  []Port
	closed bool

	// pools is a pointer because each pool's cleanup refers to it. An embedded value would keep Functions,
	// and with it the pool, from being garbage collected.
	pools *pools
}

// Port is a function together with the listener of its Runtime API.
type Port struct {
	eventsource.Function
	Listener net.Listener
	server   *Server
}

// NewFunctions returns a Functions that serves nothing until [Functions.Apply] is called.
func NewFunctions(n Node) *Functions { return &Functions{node: n, pools: newPools()} }

// ConsumerID returns the ID of a function's consumer.
func ConsumerID(name string) string { return "function/" + name }

// Workers returns the worker pool of the named function, even if the function has no port yet. All callers
// get the same pool as long as any of them holds a reference to it.
func (fns *Functions) Workers(name string) *consumer.Workers {
	return fns.pools.get(name, fns.node.Clock)
}

// SetDefaultLimits configures the worker pool named f.Name with f.WorkerLimits(). It does nothing if this
// node serves a Lambda function of that name, whose settings take precedence.
func (fns *Functions) SetDefaultLimits(f eventsource.Function) {
	fns.mu.Lock()
	defer fns.mu.Unlock()
	if !slices.ContainsFunc(fns.ports, func(p Port) bool { return p.Name == f.Name }) {
		fns.Workers(f.Name).SetLimits(f.WorkerLimits())
	}
}

// Find returns the function that is being served under a name.
func (fns *Functions) Find(name string) (eventsource.Function, bool) {
	for _, p := range fns.Ports() {
		if p.Name == name {
			return p.Function, true
		}
	}
	return eventsource.Function{}, false
}

// Apply replaces the functions of this node. A function that keeps its name and address
// keeps its workers. The batches in flight of a removed function are redelivered. An
// invalid list changes nothing, and neither does a list that moves a function to an unavailable address.
// A new function whose port cannot be opened is skipped and reported.
func (fns *Functions) Apply(functions []eventsource.Function) error {
	if err := eventsource.ValidateFunctions(functions); err != nil {
		return err
	}

	fns.mu.Lock()
	defer fns.mu.Unlock()
	if fns.closed {
		return net.ErrClosed
	}
	if err := fns.checkNewAddresses(functions); err != nil {
		return err
	}

	var errs []error
	kept := map[string]Port{}
	for _, p := range fns.ports {
		if slices.ContainsFunc(functions, func(f eventsource.Function) bool { return f.Name == p.Name && f.Listen == p.Listen }) {
			kept[p.Name] = p
			continue
		}
		fns.node.Consumers.Remove(ConsumerID(p.Name))
		errs = append(errs, p.close())
		if !slices.ContainsFunc(functions, func(f eventsource.Function) bool { return f.Name == p.Name }) {
			p.server.api.pool.SetLimits(eventsource.Function{}.WorkerLimits())
		}
	}

	fns.ports = nil
	for _, f := range functions {
		errs = append(errs, fns.put(f, kept[f.Name]))
	}
	return errors.Join(errs...)
}

// checkNewAddresses tries the new address of each running function that moves, before its old port is closed.
// It skips the ports that functions hold, because Apply may free them. fns.mu must be held.
func (fns *Functions) checkNewAddresses(functions []eventsource.Function) error {
	for _, f := range functions {
		_, port, _ := net.SplitHostPort(f.Listen) // it is validated
		moves := slices.ContainsFunc(fns.ports, func(p Port) bool { return p.Name == f.Name && p.Listen != f.Listen })
		isHeld := slices.ContainsFunc(fns.ports, func(p Port) bool { return strings.HasSuffix(p.Listener.Addr().String(), ":"+port) })
		if !moves || isHeld {
			continue
		}

		l, err := fns.node.Listen(f)
		if err != nil {
			return err
		}
		_ = l.Close() // Apply opens the port again, and reports if it is still in use
	}
	return nil
}

// put applies f's settings to port p and updates f's consumer. It opens a new port if p is the zero value.
// fns.mu must be held.
func (fns *Functions) put(f eventsource.Function, p Port) error {
	settings, err := f.ConsumerSettings()
	if err != nil {
		return err
	}

	if p.server == nil {
		p, err = fns.open(f)
		if err != nil {
			return err
		}
	}

	if !reflect.DeepEqual(p.Function, f) {
		p.Function = f
		p.server.api.responseOptions.Store(&f.Response)
		p.server.api.pool.SetLimits(f.WorkerLimits())
		if f.HasQueue() {
			fns.node.Consumers.Put(consumer.Spec{
				ID:       ConsumerID(f.Name),
				Kind:     consumer.KindFunction,
				Name:     f.Name,
				Address:  p.Listener.Addr().String(),
				Queue:    f.Queue,
				Settings: settings,
				Target:   p.server.api.pool,
			})
		} else {
			fns.node.Consumers.Remove(ConsumerID(f.Name)) // the function may have had a queue before
		}
	}

	fns.ports = append(fns.ports, p)
	return nil
}

// open listens on a function's address and serves its Runtime API in the background.
func (fns *Functions) open(f eventsource.Function) (Port, error) {
	l, err := fns.node.Listen(f)
	if err != nil {
		return Port{}, err
	}

	access := fns.node.Access
	host, _, _ := net.SplitHostPort(f.Listen) // it is validated
	access.Hosts = append([]string{host}, access.Hosts...)
	server := New(Options{
		Name:    f.Name,
		Workers: fns.Workers(f.Name),
		Log:     fns.node.Log,
		Audit:   fns.node.Audit,
		Access:  access,
		Files:   fns.node.Files,
	})

	fns.serving.Go(func() {
		if err := server.Serve(l); err != nil {
			server.api.log.Error("the port of a function has stopped accepting connections", slog.Any("error", err))
		}
	})
	return Port{Listener: l, server: server}, nil
}

// close closes the listener and the server. It frees the address even if Serve has not started.
func (p Port) close() error {
	listenerErr := ignoreClosed(p.Listener.Close())
	serverErr := p.server.Close()
	return errors.Join(listenerErr, serverErr)
}

// Ports returns the functions that are being served.
func (fns *Functions) Ports() []Port {
	fns.mu.Lock()
	defer fns.mu.Unlock()
	return slices.Clone(fns.ports)
}

// List returns the functions that are being served, without their ports.
func (fns *Functions) List() []eventsource.Function {
	var list []eventsource.Function
	for _, p := range fns.Ports() {
		list = append(list, p.Function)
	}
	return list
}

// Close closes all ports. Stop the consumers first, so that workers can still respond.
func (fns *Functions) Close() error {
	fns.mu.Lock()
	ports := fns.ports
	fns.ports = nil
	fns.closed = true
	fns.mu.Unlock()

	errs := make([]error, len(ports))
	for i, p := range ports {
		fns.serving.Go(func() { errs[i] = p.close() })
	}
	fns.serving.Wait()
	return errors.Join(errs...)
}
