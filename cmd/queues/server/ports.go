package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"syscall"

	"queues/engine/base/system"
)

// openPorts binds the API port and, if enabled, the admin port. It runs before the store opens, so that a
// port conflict leaves no data directory behind and early clients wait instead of failing to connect.
func (s *Server) openPorts() (err error) {
	config := &s.config
	s.listener, err = listen("--listen", config.Listen, config.Listener)
	if err != nil {
		return err
	}
	s.onClose(s.listener.Close)

	if config.Admin == off {
		return nil
	}

	s.adminListener, err = listen("--admin", config.Admin, config.AdminListener)
	if config.AnyAdmin && errors.Is(err, system.ErrAddressInUse) {
		s.adminMoved = true
		s.adminListener, err = listen("--admin", "127.0.0.1:0", nil)
	}
	if err != nil {
		return err
	}
	s.onClose(s.adminListener.Close)
	return nil
}

// listen returns given if it is not nil, and otherwise listens on address. flag names the setting in
// errors.
func listen(flag, address string, given net.Listener) (net.Listener, error) {
	if given != nil {
		return &onceListener{Listener: given}, nil
	}

	listener, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", address)
	switch {
	case errors.Is(err, system.ErrAddressInUse):
		anyPort := flag + " 127.0.0.1:0"
		if flag == "--listen" {
			anyPort = "--port 0"
		}

		// %.0w wraps a cause without printing it, because the text explains that cause.
		return nil, fmt.Errorf("%s: the address %s is in use, perhaps by a server that is running already: "+
			"stop that server, or choose another port, such as %s for any free port%.0w", flag, address, anyPort, err)
	case errors.Is(err, syscall.EACCES):
		return nil, fmt.Errorf("%s: %s is not allowed for this user: choose a port of 1024 or higher%.0w", flag, address, err)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return nil, fmt.Errorf("%s: cannot listen on %s: choose an address of this machine%.0w", flag, address, err)
	case err != nil:
		return nil, fmt.Errorf("%s: cannot listen on %s: choose an address of this machine: %w", flag, address, err)
	}
	return &onceListener{Listener: listener}, nil
}

// onceListener makes Close idempotent, because several components call it during
// shutdown.
type onceListener struct {
	net.Listener
	once sync.Once
	err  error
}

func (l *onceListener) Close() error {
	l.once.Do(func() { l.err = l.Listener.Close() })
	return l.err
}

// Addr returns the bound address of the SQS API.
func (s *Server) Addr() string { return s.listener.Addr().String() }

// AdminAddr returns the address of the admin port; empty when it is off.
func (s *Server) AdminAddr() string {
	if s.adminListener == nil {
		return ""
	}
	return s.adminListener.Addr().String()
}

// warnIfExposed logs each disabled protection on an address that others can reach,
// directly or through a proxy.
func (s *Server) warnIfExposed() {
	if s.config.Emulation.InImage && s.credentials.keys == nil {
		s.log.Info("requests are not authenticated, so publish this container's ports only on 127.0.0.1")
		return
	}

	for _, listener := range []net.Listener{s.listener, s.adminListener} {
		if listener == nil {
			continue
		}

		host, _, err := net.SplitHostPort(listener.Addr().String())
		if err != nil {
			continue
		}

		local := IsLoopback(host)
		proxied := listener == s.listener && len(s.config.TrustedProxies) > 0
		exposed := !local || proxied
		if !exposed {
			continue
		}

		warn := func(risk string) {
			s.log.Warn("a protection is off", slog.String("address", listener.Addr().String()), slog.String("risk", risk))
		}
		if s.credentials.keys == nil && listener == s.listener {
			warn("anyone who can reach the server has full access: there are no access keys; pass a keys file with --keys")
		}
		if s.credentials.keys == nil && listener == s.adminListener {
			warn("whoever reaches the admin port may read and change every queue: there are no access keys; pass a keys file with --keys")
		}
		if s.credentials.certificate == nil && !s.config.RequireTLS && !local {
			warn("requests can be read and replayed in transit: the connections are not encrypted; use --tls-cert and --tls-key")
		}
	}
}
