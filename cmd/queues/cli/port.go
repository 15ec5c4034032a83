package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"queues/gateway/admin/relay"
)

// TokenVariable holds the admin token. There is no flag, because other users can see
// command lines.
const TokenVariable = "QUEUES_TOKEN"

// connectTimeout bounds connecting, and the handshake of TLS.
const connectTimeout = 10 * time.Second

// Port is the admin port of a server.
type Port struct {
	address, base, token string
	transport            *http.Transport
}

// Dial checks an address, HOST:PORT with or without a scheme, and that the token may be
// sent there. It does not connect yet.
func Dial(address, token string) (*Port, error) {
	text := address
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || u.String() != u.Scheme+"://"+u.Host || u.Scheme != "https" && (u.Scheme != "http" || u.Port() == "") {
		return nil, fmt.Errorf("--admin: %q is not an address: write HOST:PORT, such as 127.0.0.1:9325", address)
	}
	if u.Hostname() == "" || net.ParseIP(u.Hostname()).IsUnspecified() { // as the server's own --admin may be
		u.Host = net.JoinHostPort("localhost", u.Port())
	}
	if token != "" && u.Scheme == "http" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback() {
		return nil, fmt.Errorf("--admin: everybody on the way to %s could read the token: begin the address with https://", address)
	}
	// Use no proxy and follow no redirects: either would expose the token.
	return &Port{address, u.String(), token, &http.Transport{
		DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext, TLSHandshakeTimeout: connectTimeout,
		IdleConnTimeout: time.Second, ExpectContinueTimeout: connectTimeout, DisableCompression: true, MaxIdleConnsPerHost: relay.MaxConcurrency,
	}}, nil
}

// Close closes the connections, those in use when their answers are read.
func (p *Port) Close() { p.transport.CloseIdleConnections() }

// errNoAnswer marks a request that may or may not have arrived.
var errNoAnswer = errors.New("no server answers")

// Do sends a request, with a body of JSON, an upload or nil.
func (p *Port) Do(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, p.base+path, body)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if u, ok := body.(*upload); ok {
		u.prepare(req)
	}
	if p.token != "" {
		req.Header.Set("Authorization", "Bearer "+p.token)
	}
	resp, err := p.transport.RoundTrip(req)
	switch {
	case err == nil:
		return resp, nil
	case errors.Is(ctx.Err(), context.Canceled):
		return nil, err
	}
	return nil, fmt.Errorf("%w at %s: start it, or give its --admin address: %w", errNoAnswer, p.address, err)
}
