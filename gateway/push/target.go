package push

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/icholy/digest"
	webhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/engine/tracing"
)

// dialect defines how requests to an endpoint are encoded and how its responses are interpreted.
type dialect interface {
	// request returns the headers and the body for a batch.
	request(b *consumer.Batch) (http.Header, []byte, error)
	// result converts a response to a delivery result. It returns an error if the body is truncated.
	result(ctx context.Context, response *http.Response, b *consumer.Batch) (consumer.Result, error)
}

// target delivers batches to one HTTP endpoint.
type target struct {
	pusher  *Pusher
	owner   slotOwner
	trusted bool
	dialect dialect
	url     *url.URL
	// user has the credentials from the URL of a topic's subscriber; nil for none.
	user *url.Userinfo
	// urlErr is the error from parsing the endpoint. If it is set, url is nil.
	urlErr error
}

// Target returns the delivery target for a queue's push subscription. Requests are signed if the
// subscription has secrets. The target does not need to be closed.
func (p *Pusher) Target(s subscription.Subscription) consumer.Target {
	return p.newTarget(slotOwner{account: s.QueueName.Account, subscription: s.Slug}, s.Endpoint, s.Trusted, &queueDialect{pusher: p, sub: s})
}

func (p *Pusher) newTarget(owner slotOwner, endpoint string, trusted bool, d dialect) *target {
	u, _, err := parseEndpoint(endpoint)
	return &target{pusher: p, owner: owner, trusted: trusted, dialect: d, url: u, urlErr: err}
}

// Reserve waits until the node's quota of concurrent requests has a free slot for this target.
func (t *target) Reserve(ctx context.Context) (consumer.Slot, error) {
	if err := t.pusher.quota.acquire(ctx, t.owner); err != nil {
		return nil, err
	}
	return slot{t}, nil
}

type slot struct{ *target }

// Cancel returns the reserved slot to the node's quota of concurrent push requests.
func (s slot) Cancel() { s.pusher.quota.release(s.owner) }

// Deliver posts the batch to the subscription's endpoint, and converts the response, timeout or network
// error to a result. It always returns the slot to the quota of concurrent requests.
func (s slot) Deliver(ctx context.Context, b consumer.Batch) consumer.Result {
	defer s.Cancel()
	timeout := b.Deadline.Sub(b.Sent)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var connected atomic.Bool
	r, err := s.request(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		// The transport asks for a second connection only if it wrote nothing to the first.
		GetConn:      func(string) { connected.Store(false) },
		GotConn:      func(httptrace.GotConnInfo) { connected.Store(true) },
		WroteHeaders: b.HandedOver,
	}), &b)
	if err != nil {
		return consumer.Result{Kind: consumer.Unreached, Text: err.Error()}
	}

	result, err := s.post(r, &b, cancel)
	switch {
	case err == nil:
		return result
	case !connected.Load():
		return consumer.Result{Kind: consumer.Unreached, Text: "cannot connect: " + describeError(err)}
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return consumer.Result{Kind: consumer.TimedOut, Text: fmt.Sprintf("no complete response within %s", timeout.Round(time.Millisecond))}
	default:
		return consumer.Result{Kind: consumer.Crashed, Text: "no complete response: " + describeError(cmp.Or(ctx.Err(), err))}
	}
}

func (t *target) request(ctx context.Context, b *consumer.Batch) (*http.Request, error) {
	if t.urlErr != nil {
		return nil, t.urlErr
	}

	h, body, err := t.dialect.request(b)
	if err != nil {
		return nil, err
	}

	r := http.Request{
		Method:        http.MethodPost,
		URL:           t.url,
		Header:        h,
		ContentLength: int64(len(body)),
		Body:          io.NopCloser(bytes.NewReader(body)),
		GetBody:       func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil },
	}
	if t.user != nil {
		password, _ := t.user.Password()
		r.SetBasicAuth(t.user.Username(), password)
	}
	return r.WithContext(ctx), nil
}

// queueDialect is the dialect of a queue's push subscription.
type queueDialect struct {
	pusher *Pusher
	sub    subscription.Subscription
}

func (d *queueDialect) request(b *consumer.Batch) (http.Header, []byte, error) {
	h := http.Header{
		"Content-Type":         {"application/json; charset=utf-8"},
		"User-Agent":           {"Queues-Push/1"},
		"Queues-Queue":         {b.Queue.Slug},
		"Queues-Subscription":  {d.sub.Slug},
		"Queues-Message-Count": {strconv.Itoa(len(b.Messages))},
	}
	if b.Test {
		h.Set("Queues-Test", "true")
	}
	for _, a := range tracing.OfBatch(b.Messages).Attributes() {
		h.Set(a.Name, string(a.Value))
	}

	body, err := d.encode(h, b)
	if err != nil {
		return nil, nil, err
	}

	for name, value := range d.sub.Headers {
		h.Set(name, value)
	}
	return h, body, sign(h, d.sub.SecretsAt(b.Sent), b.ID, time.Now(), body)
}

// sign sets the ID, timestamp and signature headers of the Standard Webhooks specification, with one
// signature for each secret.
func sign(h http.Header, secrets []string, id string, now time.Time, body []byte) error {
	h.Set("Webhook-Id", id)
	h.Set("Webhook-Timestamp", strconv.FormatInt(now.Unix(), 10))

	signatures := make([]string, len(secrets))
	for i, secret := range secrets {
		hook, err := webhooks.NewWebhook(secret)
		if err != nil {
			return fmt.Errorf("the signing secret must be whsec_ and base64: %w", err)
		}

		signatures[i], err = hook.Sign(id, now, body)
		if err != nil {
			return fmt.Errorf("the signing secret must be whsec_ and base64: %w", err)
		}
	}
	if len(signatures) > 0 {
		h.Set("Webhook-Signature", strings.Join(signatures, " "))
	}
	return nil
}

// post sends r and converts the response to a delivery result. It returns an error if no complete response
// arrives. abort must cancel the request.
func (t *target) post(r *http.Request, b *consumer.Batch, abort context.CancelFunc) (consumer.Result, error) {
	response, err := t.roundTrip(r)
	if err != nil {
		return consumer.Result{}, err
	}
	defer response.Body.Close() //nolint:errcheck // it is only read

	result, err := t.dialect.result(r.Context(), response, b)
	if err != nil {
		return consumer.Result{}, err
	}

	if !t.trusted {
		result.ResponseBody = "" // otherwise a user could read an internal service through the recorded errors
	} else if result.Kind == consumer.Failed && result.ResponseBody == "" {
		result.ResponseBody = readErrorBody(response, abort)
	}
	return result, nil
}

// roundTrip sends a request, and repeats it once if the endpoint asks for Digest authentication.
func (t *target) roundTrip(r *http.Request) (*http.Response, error) {
	// Use the transport directly, because an http.Client would follow redirects.
	transport := t.pusher.transports[addressPolicyFor(t.url, t.trusted)]
	response, err := transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusUnauthorized || t.user == nil {
		return response, nil
	}

	challenge, _ := digest.FindChallenge(response.Header) // without a usable challenge the 401 is final
	if challenge == nil {
		return response, nil
	}
	_ = response.Body.Close() // only the challenge is needed

	password, _ := t.user.Password()
	credentials, err := digest.Digest(challenge, digest.Options{
		Method:   r.Method,
		URI:      r.URL.RequestURI(),
		GetBody:  r.GetBody,
		Username: t.user.Username(),
		Password: password,
	})
	if err != nil {
		return nil, err
	}

	authorized := r.Clone(r.Context())
	authorized.Header.Set("Authorization", credentials.String())
	authorized.Body, err = r.GetBody()
	if err != nil {
		return nil, err
	}
	return transport.RoundTrip(authorized)
}

// describeError returns a description of a network error that is safe to log. The error's own text may
// quote the endpoint or reveal internal addresses.
func describeError(err error) string {
	if rejected, ok := errors.AsType[addressError](err); ok {
		return rejected.Error()
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}

	network, ok := errors.AsType[net.Error](err)
	switch {
	case errors.Is(err, context.Canceled):
		return "the delivery was stopped"
	case isErrorType[*net.DNSError](err):
		return "the host name does not resolve"
	case isErrorType[x509.UnknownAuthorityError](err):
		return "the certificate is from an unknown authority: add it with --push-ca"
	case isErrorType[x509.HostnameError](err):
		return "the certificate is for another host"
	case isErrorType[*tls.CertificateVerificationError](err):
		return "the certificate has expired or is not valid"
	case isErrorType[tls.RecordHeaderError](err):
		return "the endpoint does not speak TLS: is it http://?"
	case ok && network.Timeout():
		return "timed out"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "the endpoint closed the connection"
	}
	return "the endpoint closed the connection, or sent invalid HTTP or TLS"
}

// isErrorType reports whether err is or wraps an error of type E.
func isErrorType[E error](err error) bool {
	var target E
	return errors.As(err, &target)
}
