// Package gatewaytest runs the SQS API on a gateway.Server, for tests of both.
package gatewaytest

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"queues/compat"
	"queues/gateway"
	"queues/gateway/awsapi"
	"queues/gateway/requestlog"
	"queues/gateway/sigv4"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Timeout is the timeout for expected events. It allows for a heavily loaded machine.
const Timeout = 2 * time.Minute

// Service adapts a function to [awsapi.Service].
type Service func(ctx context.Context, c compat.Caller, call protocol.Call) (compat.Result, *protocol.Error)

// Do calls the function.
func (s Service) Do(ctx context.Context, c compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
	return s(ctx, c, call)
}

// Echo is a stub service. It responds to GetQueueUrl with the caller's queue URL, and to other actions
// with an empty result.
func Echo(_ context.Context, c compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
	if in, ok := call.Input.(*sqs.GetQueueURLInput); ok && in.QueueName != nil {
		url := c.BaseURL + "/" + c.Account + "/" + *in.QueueName
		return compat.Result{Output: &sqs.GetQueueURLOutput{QueueURL: &url}}, nil
	}
	return compat.Result{}, nil
}

// Options are the options of the server and the API that tests set.
type Options struct {
	// Service is [Echo] unless set.
	Service        awsapi.Service
	HealthURL      func(host string) string
	PublicURL      string
	TrustedProxies []netip.Prefix
	AllowOrigins   []string
	Limits         gateway.Limits
	Signatures     *sigv4.Verifier
	Calls          *requestlog.Log
	// Certificate lets the server speak TLS; see [ServerCertificate].
	Certificate gateway.Certificate
	RequireTLS  bool
	StrictTLS   bool
	Drain       func()
	Busy        func(bytes int64) bool
	// Log and ChangeLog discard their lines unless set.
	Log       *slog.Logger
	ChangeLog *slog.Logger
}

// New returns an SQS server that is not listening yet.
func New(o Options) *gateway.Server {
	if o.Service == nil {
		o.Service = Service(Echo)
	}
	const region = "us-east-1"
	return gateway.New(gateway.Options{
		API:            awsapi.NewSQS(awsapi.Options{Service: o.Service, Region: region, HealthURL: o.HealthURL}),
		Log:            cmp.Or(o.Log, slog.New(slog.DiscardHandler)),
		ChangeLog:      o.ChangeLog,
		Account:        "000000000000",
		Region:         region,
		PublicURL:      o.PublicURL,
		TrustedProxies: o.TrustedProxies,
		AllowOrigins:   o.AllowOrigins,
		Limits:         o.Limits,
		Drain:          o.Drain,
		Busy:           o.Busy,
		Signatures:     o.Signatures,
		Certificate:    o.Certificate,
		RequireTLS:     o.RequireTLS,
		StrictTLS:      o.StrictTLS,
		Calls:          o.Calls,
	})
}

// Server is a server on a loopback port.
type Server struct {
	*gateway.Server
	Addr string
	// Scheme is "http" or "https".
	Scheme string
	Log    *Log
	Client *http.Client
}

// Start runs a server with debug logging until the test ends. The server uses TLS if [IsSecure] is true or
// o has a certificate.
func Start(t *testing.T, o Options) *Server {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	s := &Server{Addr: l.Addr().String(), Scheme: "http", Log: &Log{}}
	if IsSecure(t) {
		o.Certificate = ServerCertificate
	}
	if o.Certificate != nil {
		s.Scheme = "https"
	}

	o.Log = slog.New(slog.NewJSONHandler(s.Log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	// A loaded machine must not make the test look like a slow peer.
	o.Limits.HeaderTimeout = cmp.Or(o.Limits.HeaderTimeout, Timeout)
	o.Limits.BodyTimeout = cmp.Or(o.Limits.BodyTimeout, Timeout)
	o.Limits.StopTimeout = cmp.Or(o.Limits.StopTimeout, Timeout)
	s.Server = New(o)

	transport := &http.Transport{TLSClientConfig: ClientTLS()}
	s.Client = &http.Client{Transport: transport, Timeout: Timeout}

	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	t.Cleanup(func() {
		transport.CloseIdleConnections()
		_ = s.Close()
		if err := <-served; err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
	return s
}

// Response is a response with its body read.
type Response struct {
	*http.Response
	Text string
}

// ReadResponse reads and closes the body of a response.
func ReadResponse(t *testing.T, resp *http.Response) Response {
	t.Helper()
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return Response{resp, string(body)}
}

// Do sends a request and reads the response.
func (s *Server) Do(t *testing.T, r *http.Request) Response {
	t.Helper()
	resp, err := s.Client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	return ReadResponse(t, resp)
}

// JSON builds an SQS request in the AWS JSON protocol.
func (s *Server) JSON(t *testing.T, action, body string) *http.Request {
	t.Helper()
	r := s.post(t, "application/x-amz-json-1.0", body)
	r.Header.Set("X-Amz-Target", "AmazonSQS."+action)
	return r
}

// Form builds a POST request in the AWS Query protocol.
func (s *Server) Form(t *testing.T, body string) *http.Request {
	t.Helper()
	return s.post(t, "application/x-www-form-urlencoded", body)
}

func (s *Server) post(t *testing.T, contentType, body string) *http.Request {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.Scheme+"://"+s.Addr+"/", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", contentType)
	return r
}

// Dial opens a new connection to the server, with TLS if the server uses it.
func (s *Server) Dial(t *testing.T) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", s.Addr)
	if err != nil {
		t.Fatal(err)
	}
	if s.Scheme == "https" {
		c = tls.Client(c, ClientTLS())
	}

	t.Cleanup(func() { c.Close() })
	_ = c.SetDeadline(time.Now().Add(Timeout))
	return c
}

// Raw writes a handwritten HTTP request to a new connection and reads one response. It converts the line
// endings of head from LF to CRLF.
func (s *Server) Raw(t *testing.T, method, head, body string) Response {
	t.Helper()
	c := s.Dial(t)
	if _, err := io.WriteString(c, strings.ReplaceAll(head, "\n", "\r\n")+"\r\n\r\n"+body); err != nil {
		t.Fatal(err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(c), &http.Request{Method: method})
	if err != nil {
		t.Fatal(err)
	}
	return ReadResponse(t, resp)
}
