package conformance

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"queues/integration/internal/request"
)

// Response is an HTTP response with its whole body.
type Response struct {
	Status int
	Header http.Header
	Body   string
}

// IsXML reports whether the response is in the Query protocol.
func (r *Response) IsXML() bool { return strings.HasPrefix(strings.TrimSpace(r.Body), "<") }

// Values returns the texts of all XML elements of that name, or the string at that top-level JSON key.
func (r *Response) Values(name string) (values []string) {
	if !r.IsXML() {
		var members map[string]any
		_ = json.Unmarshal([]byte(r.Body), &members) // a malformed body has no values
		if value, ok := members[name].(string); ok {
			return []string{value}
		}
		return nil
	}

	decoder := xml.NewDecoder(strings.NewReader(r.Body))
	for {
		token, err := decoder.Token()
		if err != nil {
			return values
		}

		var value string
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == name && decoder.DecodeElement(&value, &start) == nil {
			values = append(values, value)
		}
	}
}

// Value returns the first of [Response.Values], or "".
func (r *Response) Value(name string) string {
	if values := r.Values(name); len(values) > 0 {
		return values[0]
	}
	return ""
}

// LastResponse returns the response to the caller's most recent request, including the SDK's requests.
func (e *Env) LastResponse() *Response { return e.client.last.Load() }

// RawSQS sends an SQS request that the SDK cannot send, such as an explicit zero or a value of the wrong type.
func (e *Env) RawSQS(t *testing.T, action string, args request.Args) *Response {
	t.Helper()
	body, header, err := request.Encode(action, args, e.Protocol == Query)
	e.WantSuccess(t, err)

	response := e.RawHTTP(t, http.MethodPost, "/", header, string(body))
	if response.IsXML() != (e.Protocol == Query) {
		t.Errorf("%s returned %.300q; want the protocol %s", action, response.Body, e.Protocol)
	}
	return response
}

// RawQuery posts a form that the SDK cannot send to the service under test. It adds Action and Version.
func (e *Env) RawQuery(t *testing.T, action string, parameters url.Values) *Response {
	t.Helper()
	version := map[string]string{"sqs": "2012-11-05", "sns": "2010-03-31"}[e.service]
	form := url.Values{"Action": {action}, "Version": {version}}
	maps.Copy(form, parameters)
	return e.RawHTTP(t, http.MethodPost, "/", FormHeader(), form.Encode())
}

// FormHeader returns the header of a POST in the Query protocol.
func FormHeader() http.Header {
	return http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}
}

// JSONHeader returns the header of an SQS request in the JSON protocol.
func JSONHeader(action string) http.Header {
	return http.Header{"Content-Type": {"application/x-amz-json-1.0"}, "X-Amz-Target": {"AmazonSQS." + action}}
}

// RawHTTP sends a request to a path, which may have a query string. A Host in header replaces the endpoint's host.
// The request is signed unless header has the key Authorization, whose value may be nil.
func (e *Env) RawHTTP(t *testing.T, method, path string, header http.Header, body string) *Response {
	t.Helper()

	req, err := http.NewRequestWithContext(t.Context(), method, e.URL+path, strings.NewReader(body))
	e.WantSuccess(t, err)
	maps.Copy(req.Header, header)
	req.Host = req.Header.Get("Host")
	req.Header.Del("Host")
	if _, given := header["Authorization"]; !given {
		e.WantSuccess(t, e.sign(req, body))
	}

	res, err := e.client.Do(req)
	if err != nil {
		t.Fatalf("%s %s: %v", method, path, err)
	}
	defer func() { _ = res.Body.Close() }()
	return ReadResponse(t, res)
}

func (e *Env) sign(req *http.Request, body string) error {
	key, err := e.credentials.Retrieve(req.Context())
	if err != nil {
		return err
	}

	// The signer normalizes the query string, but a case needs its own bytes on the wire.
	query := req.URL.RawQuery
	defer func() { req.URL.RawQuery = query }()

	digest := sha256.Sum256([]byte(body))
	return v4.NewSigner().SignHTTP(req.Context(), key, req, hex.EncodeToString(digest[:]), e.service, e.Region, time.Now())
}

// ReadResponse reads the rest of a response.
func ReadResponse(t *testing.T, res *http.Response) *Response {
	t.Helper()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatalf("reading the response: %v", err)
	}
	return &Response{Status: res.StatusCode, Header: res.Header, Body: string(body)}
}

// httpClient carries all of an Env's requests. It applies the guard, keeps the responses for later checks, and
// follows no redirect.
type httpClient struct {
	t          *testing.T
	transport  *http.Transport
	guard      *guard
	transcript *transcript

	last atomic.Pointer[Response]
}

// failures maps the *http.Response in an SDK error to its *Response, because the SDK consumes the body.
var failures sync.Map

func (c *httpClient) Do(req *http.Request) (_ *http.Response, err error) {
	var action string
	if c.guard != nil {
		if action, err = c.guard.check(req); err != nil {
			// A case that expects an error must fail too.
			c.t.Errorf("the guard refused a request of this portable case: %v", err)
			return nil, err
		}
	}

	var response *Response
	if c.transcript != nil {
		body, peekErr := peekBody(req)
		if peekErr != nil {
			return nil, peekErr
		}
		began := time.Now()
		defer func() { c.t.Log(c.transcript.describe(req, body, began, response, err)) }()
	}

	res, err := c.transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(res.Body)
	_ = res.Body.Close()
	if err != nil {
		return nil, err
	}
	res.Body = io.NopCloser(bytes.NewReader(body))

	response = &Response{Status: res.StatusCode, Header: res.Header, Body: string(body)}
	c.last.Store(response)
	if res.StatusCode != http.StatusOK {
		failures.Store(res, response)
	} else if c.guard != nil {
		c.guard.recordCreated(action, response)
	}
	return res, nil
}
