package server

import (
	"crypto/x509"
	"fmt"
	"net"

	"queues/engine/base/textfile"
	"queues/gateway/push"
)

// newPusher creates the HTTP client for subscriptions.
func (s *Server) newPusher() (*push.Pusher, error) {
	o, err := s.config.pushOptions()
	if err != nil {
		return nil, err
	}
	o.Own = s.ownAddresses
	o.LimitLog = s.engine.LimitLog()
	return push.New(o), nil
}

func (s *Server) ownAddresses() []net.Addr {
	addresses := []net.Addr{s.listener.Addr()}
	if s.adminListener != nil {
		addresses = append(addresses, s.adminListener.Addr())
	}
	for _, l := range s.functionListeners() {
		addresses = append(addresses, l.Addr())
	}
	return addresses
}

func (c Config) validatePush() error {
	_, err := c.pushOptions()
	return err
}

func (c Config) pushOptions() (push.Options, error) {
	allowed, err := parseNetworks("--push-to", c.PushTo)
	if err != nil {
		return push.Options{}, err
	}

	o := push.Options{
		Dial:           c.PushDial,
		MaxConnections: thisMachine().pushConnections(),
		Allowed:        allowed,
	}
	if c.PushCA == "" {
		return o, nil
	}

	pem, err := textfile.Read(c.PushCA, textfile.MaxBytes)
	if err != nil {
		return push.Options{}, fmt.Errorf("--push-ca: %w", err)
	}
	if o.Roots, err = x509.SystemCertPool(); err != nil {
		return push.Options{}, fmt.Errorf("--push-ca: cannot read the system's authorities: %w", err)
	}
	if !o.Roots.AppendCertsFromPEM(pem) {
		return push.Options{}, fmt.Errorf("--push-ca: %s has no certificate in PEM format", c.PushCA)
	}
	return o, nil
}

// pushConnections returns the limit on concurrent pushes.
func (m machine) pushConnections() int {
	const each = 128 << 10 // buffers, TLS, goroutines and a short response
	limit := push.MaxConnections
	if m.files > 0 {
		limit = min(limit, m.files/8)
	}
	if m.memory > 0 {
		limit = min(limit, int(m.memory/8/each))
	}
	return limit
}
