// Package wire is a small SQS client for torture: it speaks both protocols, SNS and
// the Queues API, never retries a call by itself, and classifies the outcome of
// a failed call.
package wire

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"queues/integration/internal/request"
	"queues/integration/torture/history"
)

// account is the server's default account; unsigned requests use it.
const account = "000000000000"

// callTimeout bounds one call, far beyond what any may take.
const callTimeout = 60 * time.Second

// Client sends each call to a random server from the list set by [Client.Use]. It is safe for concurrent
// use.
type Client struct {
	http  http.Client
	bases atomic.Pointer[[]string]
	count atomic.Uint64
}

// New returns a client without a server; see [Client.Use].
func New() *Client {
	c := &Client{http: http.Client{
		Timeout:   callTimeout,
		Transport: &http.Transport{MaxIdleConnsPerHost: 256, MaxIdleConns: 256, DisableCompression: true},
	}}
	c.Use("")
	return c
}

// Use spreads further calls over the servers at these URLs.
func (c *Client) Use(bases ...string) {
	c.http.CloseIdleConnections()
	c.bases.Store(&bases)
}

// Calls is how many calls were made so far.
func (c *Client) Calls() uint64 { return c.count.Load() }

// QueueURL is the URL of a queue; any host will do.
func QueueURL(queue string) string { return "http://queues/" + account + "/" + queue }

// QueueARN is the ARN of a queue.
func QueueARN(queue string) string { return "arn:aws:sqs:us-east-1:" + account + ":" + queue }

// TopicARN is the ARN of a topic.
func TopicARN(topic string) string { return "arn:aws:sns:us-east-1:" + account + ":" + topic }

const snsVersion = "2010-03-31"

// ForSNS adds SNS's API version to in and returns it. The parameters must have their Query protocol names.
func ForSNS(in Args) Args {
	in["Version"] = snsVersion
	return in
}

// Args are the members of a request, as the JSON protocol names them.
type Args = request.Args

// Response is the result of a call.
type Response struct {
	Outcome history.Outcome
	// Server is the URL that was called.
	Server string
	// Status is zero when there was no response.
	Status int
	// Code and Message describe an error response. Without a response, Message is the transport error.
	Code    string
	Message string
	Result
}

// Faulty reports whether the status is a server error other than 503, which the server should never
// return.
func (resp *Response) Faulty() bool {
	return resp.Status >= 500 && resp.Status != http.StatusServiceUnavailable
}

// Call calls an action once. SQS calls alternate between the JSON and Query protocols.
func (c *Client) Call(ctx context.Context, action string, in Args) Response {
	query := c.count.Add(1)%2 == 0 || in["Version"] == snsVersion
	return c.send(ctx, action, encode(action, in, query), query)
}

// Prepared is a call encoded in advance in both protocols, so that flooding a
// server is cheap for the client.
type Prepared struct {
	action string
	json   []byte
	query  []byte
}

// Prepare encodes a call.
func Prepare(action string, in Args) *Prepared {
	return &Prepared{action: action, json: encode(action, in, false), query: encode(action, in, true)}
}

// CallPrepared makes one call. Calls take turns in the two protocols.
func (c *Client) CallPrepared(ctx context.Context, p *Prepared) Response {
	if c.count.Add(1)%2 == 0 {
		return c.send(ctx, p.action, p.query, true)
	}
	return c.send(ctx, p.action, p.json, false)
}

// encode returns the body of a call.
func encode(action string, in Args, query bool) []byte {
	body, _, err := request.Encode(action, in, query)
	if err != nil {
		panic(err) // the arguments are ours
	}
	return body
}

func (c *Client) base() string {
	bases := *c.bases.Load()
	return bases[rand.IntN(len(bases))]
}

func (c *Client) send(ctx context.Context, action string, body []byte, query bool) Response {
	base := c.base()
	a := c.post(ctx, base, action, body, query)
	a.Server = base
	return a
}

func (c *Client) post(ctx context.Context, base, action string, body []byte, query bool) Response {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, base+"/", bytes.NewReader(body))
	if err != nil {
		return Response{Outcome: history.Refused, Message: err.Error()}
	}
	if query {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	} else {
		req.Header.Set("Content-Type", "application/x-amz-json-1.0")
		req.Header.Set("X-Amz-Target", "AmazonSQS."+action)
	}

	res, err := c.http.Do(req)
	if err != nil {
		return Response{Outcome: unanswered(err), Message: err.Error()}
	}
	defer func() { _ = res.Body.Close() }()

	text, err := io.ReadAll(res.Body)
	if err != nil {
		return Response{Message: err.Error()} // cut off: as good as no response
	}
	return read(res, text, query)
}

// unanswered returns the outcome of a call without a response: unknown, unless
// it could not connect.
func unanswered(err error) history.Outcome {
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Op == "dial" {
		return history.Refused
	}
	return history.Unknown
}

// read converts an HTTP response to a Response.
func read(res *http.Response, text []byte, query bool) Response {
	a := Response{Status: res.StatusCode}
	err := a.decode(text, query)
	if err != nil {
		a.Status = http.StatusInternalServerError
		a.Message = fmt.Sprintf("a response of status %d that cannot be read: %v: %.200s", res.StatusCode, err, text)
		return a
	}
	if code, _, ok := strings.Cut(res.Header.Get("X-Amzn-Query-Error"), ";"); ok && !query {
		a.Code = code
	}

	switch {
	case a.Status == http.StatusOK:
		a.Outcome = history.Done
	case a.Status < 500 || a.Status == http.StatusServiceUnavailable && !strings.Contains(a.Message, "cannot tell"):
		a.Outcome = history.Refused
	}
	return a
}
