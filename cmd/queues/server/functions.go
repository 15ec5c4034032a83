package server

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"

	"queues/compat/eventsource"
	"queues/engine"
	"queues/gateway/lambda"
)

// functions reads --lambda and the flags that say who may be a worker.
func (c Config) functions() ([]eventsource.Function, lambda.Access, error) {
	list, err := eventsource.ParseFunctions(strings.Join(c.Lambda, ";"), engine.Namespace{Account: c.Account, Region: c.Region})
	if err != nil {
		return nil, lambda.Access{}, fmt.Errorf("--lambda: %w", err)
	}
	from, err := parseNetworks("--lambda-from", c.LambdaFrom)
	return list, lambda.Access{From: from, Hosts: c.LambdaHost}, err
}

func (c Config) validateFunctions() error {
	_, _, err := c.functions()
	return err
}

// openFunctions opens the ports of the functions. Their workers wait until the consumers start.
func (a *App) openFunctions(list []eventsource.Function) error {
	flagged, access, err := a.config.functions()
	if err != nil {
		return err
	}
	given := slices.Clone(a.config.LambdaListeners)
	open := func(f eventsource.Function) (net.Listener, error) {
		var l net.Listener
		if i := slices.IndexFunc(given, func(l net.Listener) bool { return listensAt(l, f.Listen) }); i >= 0 {
			l = given[i]
			given = slices.Delete(given, i, i+1)
		}
		if l == nil && !slices.ContainsFunc(flagged, func(g eventsource.Function) bool { return g.Name == f.Name }) {
			return listen("functions."+f.Name+".listen", f.Listen, nil)
		}
		return listen("--lambda", f.Listen, l)
	}
	a.functions = lambda.NewFunctions(lambda.Node{Consumers: a.consumers, Clock: a.engine.Clock(), Log: a.log, Access: access, Listen: open})
	err = a.functions.Apply(list)
	for _, unused := range given {
		err = errors.Join(err, unused.Close())
	}
	given = nil
	return err
}

// listensAt reports whether l listens on the port of address. Port 0 matches any listener,
// because a restart passes listeners in the order of their functions.
func listensAt(l net.Listener, address string) bool {
	_, port, _ := net.SplitHostPort(address) // it is validated
	return port == "0" || strings.HasSuffix(l.Addr().String(), ":"+port)
}

func (a *App) functionListeners() []net.Listener {
	var listeners []net.Listener
	for _, p := range a.functions.Ports() {
		listeners = append(listeners, p.Listener)
	}
	return listeners
}

// logFunctions logs the address of each function.
func (a *App) logFunctions() {
	for _, p := range a.functions.Ports() {
		a.log.Info("function waits for workers",
			slog.String("function", p.Name), slog.String("queue", p.Queue.Name), slog.String("runtime_api", p.Listener.Addr().String()))
	}
}

// describeFunctions explains how to start the workers of each function.
func (a *App) describeFunctions(b *strings.Builder) {
	for _, p := range a.functions.Ports() {
		address := p.Listener.Addr().String()
		host, _, _ := net.SplitHostPort(address) // a listener's address has a port
		local := Reachable(address, "127.0.0.1")
		network, inside := "--network host", local
		if net.ParseIP(host).IsUnspecified() && len(a.config.LambdaFrom) > 0 {
			network, inside = "--add-host host.docker.internal:host-gateway", Reachable(address, "host.docker.internal")
		}
		fmt.Fprintf(b, "  lambda  %s consumes the queue %s in %s. Start as many copies as you like:\n", p.Name, p.Queue.Name, p.Queue.Region)
		fmt.Fprintf(b, "            AWS_LAMBDA_RUNTIME_API=%s ./bootstrap\n", local)
		fmt.Fprintf(b, "            docker run --restart always %s -e AWS_LAMBDA_RUNTIME_API=%s IMAGE\n", network, inside)
		if !isLoopback(host) && len(a.config.LambdaFrom) == 0 {
			b.WriteString("          Only loopback may connect. List other networks in --lambda-from, such as Docker's 172.16.0.0/12.\n")
		}
	}
}
