package adminclient

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"queues/gateway/admin/relay"
)

// ConnectTimeout limits connecting, and the TLS handshake.
const ConnectTimeout = 10 * time.Second

// Client calls the admin port of a server.
type Client struct {
	address   string
	base      string
	token     string
	transport *http.Transport
	isLocal   bool
	// namespace is the API's parameter "in": REGION, REGION,ACCOUNT or empty.
	namespace string
	// header is added to every request. It may be nil.
	header http.Header
}

// New returns a client for address, which is HOST:PORT with an optional scheme. It fails if the token
// would be sent unencrypted to another machine. It does not connect yet.
func New(address, token string) (*Client, error) {
	text := address
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}

	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || !isAddress(u) {
		return nil, fmt.Errorf("--server: invalid address %q; use HOST:PORT, such as 127.0.0.1:9325", address)
	}

	// Accept a wildcard address such as ":9325", because users may copy the server's --admin value.
	if u.Hostname() == "" || net.ParseIP(u.Hostname()).IsUnspecified() {
		u.Host = net.JoinHostPort("localhost", u.Port())
	}

	// A token that was read from a file of Windows ends in a carriage return.
	token = strings.TrimSpace(token)
	if strings.ContainsFunc(token, func(c rune) bool { return c < ' ' || c > '~' }) {
		return nil, errors.New("the token contains a line break, a byte order mark or another character that no token has; set it again")
	}

	isLocal := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()
	if token != "" && u.Scheme == "http" && !isLocal {
		return nil, fmt.Errorf("--server: refusing to send the token to %s unencrypted; use an https:// address", address)
	}

	// Use no proxy and follow no redirects: either would expose the token.
	transport := &http.Transport{
		DialContext:           (&net.Dialer{Timeout: ConnectTimeout}).DialContext,
		TLSHandshakeTimeout:   ConnectTimeout,
		IdleConnTimeout:       time.Second,
		ExpectContinueTimeout: ConnectTimeout,
		DisableCompression:    true,
		MaxIdleConnsPerHost:   relay.MaxConcurrency,
	}
	return &Client{
		address:   address,
		base:      u.String(),
		token:     token,
		transport: transport,
		isLocal:   isLocal,
	}, nil
}

// isAddress reports whether u consists of only a scheme and a host. An http URL must also have a port.
func isAddress(u *url.URL) bool {
	hasNoMore := u.String() == u.Scheme+"://"+u.Host
	isHTTPWithPort := u.Scheme == "http" && u.Port() != ""
	return hasNoMore && (u.Scheme == "https" || isHTTPWithPort)
}

// Address returns the address as it was given to [New].
func (c *Client) Address() string { return c.address }

// IsLocal reports whether the admin port has a loopback address.
func (c *Client) IsLocal() bool { return c.isLocal }

// HasToken reports whether the client sends a token.
func (c *Client) HasToken() bool { return c.token != "" }

// Close closes idle connections now, and the others once their responses are read.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// do sends a request whose body is JSON, an upload or nil. It returns an [*Error] unless the status is
// 2xx.
func (c *Client) do(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, body)
	if err != nil {
		return nil, err
	}
	maps.Copy(req.Header, c.header)
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if u, ok := body.(*upload); ok {
		u.prepare(req)
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}

	resp, err := c.transport.RoundTrip(req)
	switch {
	case err == nil && resp.StatusCode/100 == 2:
		return resp, nil
	case err == nil:
		defer func() { _ = resp.Body.Close() }()
		return nil, c.errorOf(resp)
	case errors.Is(ctx.Err(), context.Canceled):
		return nil, err
	}
	return nil, c.connectionError(err)
}

// CallOnce sends one request without a body, such as a health check, to the admin port at address. If the
// server responds with an error, the text is "the server at ADDRESS FAILURE: REASON", so failure should be
// a phrase such as "is not ready".
func CallOnce(ctx context.Context, address, token, method, path, failure string) (*http.Response, error) {
	return CallOnceWithHeader(ctx, address, token, method, path, failure, nil)
}

// CallOnceWithHeader is like [CallOnce], but adds header to the request.
func CallOnceWithHeader(ctx context.Context, address, token, method, path, failure string, header http.Header) (*http.Response, error) {
	c, err := New(address, token)
	if err != nil {
		return nil, err
	}
	defer c.Close()

	c.header = header
	resp, err := c.do(ctx, method, path, nil)
	if e, ok := errors.AsType[*Error](err); ok && !e.isForeign {
		return nil, fmt.Errorf("the server at %s %s: %w", address, failure, err)
	}
	return resp, err
}
