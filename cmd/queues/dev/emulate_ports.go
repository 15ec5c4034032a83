package dev

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"

	"queues/engine/base/textfile"
	"queues/gateway"
	"queues/gateway/certificate"
)

// openExtraPorts also serves the API on the other ports of the replaced server. A port that
// cannot be opened is skipped, because most projects use only the first.
func (s *session) openExtraPorts(first net.Listener, log *slog.Logger) net.Listener {
	host, _, _ := net.SplitHostPort(s.config.Listen) // it is validated
	listeners := []net.Listener{first}
	for _, port := range slices.Compact(slices.Sorted(slices.Values(s.config.emulated.extraPorts))) {
		if port == portOf(first.Addr()) {
			continue
		}
		l, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", net.JoinHostPort(host, port))
		if err != nil {
			log.Warn("cannot open an additional port of the replaced server", slog.Any("error", err))
			continue
		}
		listeners = append(listeners, l)
	}

	if len(listeners) == 1 {
		return first
	}
	return mergeListeners(listeners)
}

func portOf(address net.Addr) string {
	_, port, _ := net.SplitHostPort(address.String()) // empty for a listener without a port
	return port
}

// routeByPort sends the requests that arrive on a port to api, and all other requests to others.
func routeByPort(port string, api, others gateway.API) gateway.API {
	return gateway.APISelector(func(x *gateway.Exchange) gateway.API {
		if address, ok := x.Request.Context().Value(http.LocalAddrContextKey).(net.Addr); ok && portOf(address) == port {
			return api
		}
		return others
	})
}

// mergedListener accepts connections from several listeners, so that they share one gateway and its limits.
type mergedListener struct {
	listeners []net.Listener
	accepted  chan acceptResult
	closed    chan struct{}
	accepting sync.WaitGroup
}

type acceptResult struct {
	conn net.Conn
	err  error
}

func mergeListeners(listeners []net.Listener) *mergedListener {
	m := &mergedListener{listeners: listeners, accepted: make(chan acceptResult), closed: make(chan struct{})}
	for _, l := range listeners {
		m.accepting.Go(func() { m.acceptFrom(l) })
	}
	return m
}

func (m *mergedListener) acceptFrom(l net.Listener) {
	for {
		conn, err := l.Accept()
		select {
		case m.accepted <- acceptResult{conn: conn, err: err}:
		case <-m.closed:
			if conn != nil {
				_ = conn.Close() // nothing was read or written
			}
			return
		}
	}
}

func (m *mergedListener) Accept() (net.Conn, error) {
	select {
	case result := <-m.accepted:
		return result.conn, result.err
	case <-m.closed:
		return nil, net.ErrClosed
	}
}

func (m *mergedListener) Addr() net.Addr { return m.listeners[0].Addr() }

func (m *mergedListener) Close() (err error) {
	close(m.closed)
	for _, l := range m.listeners {
		err = errors.Join(err, l.Close())
	}
	m.accepting.Wait()
	return err
}

var selfSigned = sync.OnceValues(func() (*tls.Certificate, error) {
	return certificate.SelfSigned("localhost", "localhost.localstack.cloud", "*.localhost.localstack.cloud", "*.s3.localhost.localstack.cloud")
})

// certificate returns the certificate with which the API port also accepts HTTPS.
func (e *emulated) certificate() gateway.Certificate {
	return func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		if e.certificateFile == "" {
			return selfSigned()
		}

		// The file is read on use because an init hook may create it.
		certificate, err := textfile.Read(e.certificateFile, textfile.MaxBytes)
		if err != nil {
			return nil, fmt.Errorf("cannot read the custom certificate: %w", err)
		}
		key, err := textfile.Read(e.keyFile, textfile.MaxBytes)
		if err != nil {
			return nil, fmt.Errorf("cannot read the key of the custom certificate: %w", err)
		}

		pair, err := tls.X509KeyPair(certificate, key)
		if err != nil {
			return nil, fmt.Errorf("cannot read the custom certificate: %w", err)
		}
		return &pair, nil
	}
}
