//go:build linux

package main

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"queues/gateway/gatewaytest"
	"queues/integration/internal/harness"
)

// trustNewCertificate writes a certificate into dir, makes all clients of this process trust it, and returns the
// server's flags for it. It must run before the first handshake, because Go loads the trusted roots once.
func trustNewCertificate(dir string) (args []string, _ error) {
	certificate, key, err := gatewaytest.NewCertificate("torture")
	if err != nil {
		return nil, err
	}
	certFile, keyFile := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	err = errors.Join(os.WriteFile(certFile, certificate, 0o600), os.WriteFile(keyFile, key, 0o600), os.Setenv("SSL_CERT_FILE", certFile))
	return []string{"--tls-cert", certFile, "--tls-key", keyFile}, err
}

func (s *server) hasTLS() bool { return slices.Contains(s.Args, "--tls-cert") }

// URL returns the endpoint of the SQS API.
func (s *server) URL() string {
	if s.hasTLS() {
		return "https://" + s.Addresses().API
	}
	return s.Process.URL()
}

// dial opens a connection with a small receive buffer.
func (s *server) dial(ctx context.Context) (net.Conn, error) {
	c, err := (&net.Dialer{Timeout: harness.StartTimeout}).DialContext(ctx, "tcp", s.Addresses().API)
	if err != nil {
		return nil, err
	}
	if err := c.(*net.TCPConn).SetReadBuffer(4 << 10); err != nil {
		return nil, err
	}

	if s.hasTLS() {
		// The cheapest key exchange lets thousands of connections open within the server's timeouts.
		c = tls.Client(c, &tls.Config{ServerName: "localhost", CurvePreferences: []tls.CurveID{tls.CurveP256}})
	}
	return c, nil
}

// openConnections opens n connections and writes a text to each.
func (s *server) openConnections(ctx context.Context, n int, text string) ([]net.Conn, error) {
	var all []net.Conn
	for range n {
		c, err := s.dial(ctx)
		if err != nil {
			return all, errors.Join(err, closeAll(all))
		}
		all = append(all, c)
		if _, err := io.WriteString(c, text); err != nil && !errors.Is(err, unix.EPIPE) && !errors.Is(err, unix.ECONNRESET) {
			return all, errors.Join(err, closeAll(all))
		}
	}
	return all, nil
}

func closeAll(all []net.Conn) error {
	var errs []error
	for _, c := range all {
		errs = append(errs, c.Close())
	}
	return errors.Join(errs...)
}
