package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"queues/gateway/admin/apitypes"
	"queues/gateway/admin/relay"
)

// tokenVariable holds the admin token. There is no flag, because other users can see
// command lines.
const tokenVariable = "QUEUES_TOKEN"

// connectTimeout bounds connecting, and the handshake of TLS.
const connectTimeout = 10 * time.Second

// tokenHelp is for the help of commands that lack [Flags].
const tokenHelp = "To a server on another machine it sends the token in the variable " + tokenVariable + ", which \"queues keys new --token\" makes."

// client calls the admin port of a server.
type client struct {
	address, base, token string
	transport            *http.Transport
	// space is the API's parameter "in": REGION, REGION,ACCOUNT or empty.
	space string
}

// newClient checks an address, HOST:PORT with or without a scheme, and that the token may be
// sent there. It does not connect yet.
func newClient(address, token string) (*client, error) {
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
	transport := &http.Transport{
		DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext, TLSHandshakeTimeout: connectTimeout,
		IdleConnTimeout: time.Second, ExpectContinueTimeout: connectTimeout, DisableCompression: true, MaxIdleConnsPerHost: relay.MaxConcurrency,
	}
	return &client{address: address, base: u.String(), token: token, transport: transport}, nil
}

// close closes the connections, those in use when their answers are read.
func (c *client) close() { c.transport.CloseIdleConnections() }

// errNoAnswer marks a request that may or may not have arrived.
var errNoAnswer = errors.New("no server answers")

// do sends a request, with a body of JSON, an upload or nil. Any status but 2xx is a
// *refusedError.
func (c *client) do(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, body)
	if err != nil {
		return nil, err
	}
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
	return nil, fmt.Errorf("%w at %s: start it, or give its --admin address: %w", errNoAnswer, c.address, err)
}

// errorOf reads an error response. The API sends a code and a message. The port's other
// paths, such as /backup, send only a reason.
func (c *client) errorOf(resp *http.Response) *refusedError {
	var body struct {
		apitypes.ErrorBody
		Reason string
	}
	err := json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(&body)
	e := &refusedError{Code: body.Error.Code, Text: cmp.Or(body.Error.Message, body.Reason), status: resp.StatusCode}
	if err != nil || e.Text == "" {
		e.Code = resp.Status
		e.Text = "The server at " + c.address + " is not an admin port of this version."
	}
	return e
}

// callOnce sends one request without a body to a path outside the API. If the server gives
// a reason for an error, the text is "the server at ADDRESS", failure and that reason.
func callOnce(ctx context.Context, address, token, method, path, failure string) (*http.Response, error) {
	c, err := newClient(address, token)
	if err != nil {
		return nil, err
	}
	defer c.close()
	resp, err := c.do(ctx, method, path, nil)
	if e, ok := errors.AsType[*refusedError](err); ok && e.Code == "" {
		return nil, fmt.Errorf("the server at %s %s: %w", address, failure, err)
	}
	return resp, err
}
