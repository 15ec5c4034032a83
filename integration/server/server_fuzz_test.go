package server_test

import (
	"bufio"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/server"
)

// FuzzRequest sends arbitrary bytes to a whole server. Each response must be
// readable, have no injected headers and be no server error. The connection
// must end when the client is done.
func FuzzRequest(f *testing.F) {
	l, err := (&net.ListenConfig{}).Listen(f.Context(), "unix", filepath.Join(f.TempDir(), "s"))
	if err != nil {
		f.Fatal(err)
	}
	a, err := server.New(server.Config{Dev: true, Listener: l, Admin: "off", Data: f.TempDir()})
	if err != nil {
		f.Fatal(err)
	}

	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- a.Run(ctx) }()
	f.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			f.Error(err)
		}
	})

	for _, r := range []struct {
		action string
		json   string
		query  string
	}{
		{"CreateQueue", `{"QueueName":"q","Attributes":{"DelaySeconds":"1"},"tags":{"a":"b"}}`, "QueueName=q&Attribute.1.Name=DelaySeconds&Attribute.1.Value=1"},
		{"CreateQueue", `{"QueueName":"f.fifo","Attributes":{"FifoQueue":"true","ContentBasedDeduplication":"true"}}`, "QueueName=f.fifo&Attribute.Name=FifoQueue&Attribute.Value=true"},
		{"SetQueueAttributes", `{"QueueUrl":"q","Attributes":{"RedrivePolicy":"{\"deadLetterTargetArn\":\"arn:aws:sqs:us-east-1:000000000000:q\",\"maxReceiveCount\":2}"}}`, "QueueUrl=q&Attribute.1.Name=Policy&Attribute.1.Value=%7B%7D"},
		{"SendMessage", `{"QueueUrl":"q","MessageBody":"b","MessageAttributes":{"a":{"DataType":"Binary","BinaryValue":"AQ=="}}}`, "QueueUrl=q&MessageBody=b&MessageAttribute.1.Name=a&MessageAttribute.1.Value.DataType=Number&MessageAttribute.1.Value.StringValue=1e3"},
		{"SendMessageBatch", `{"QueueUrl":"f.fifo","Entries":[{"Id":"1","MessageBody":"b","MessageGroupId":"g","MessageDeduplicationId":"d"}]}`, "QueueUrl=q&SendMessageBatchRequestEntry.1.Id=a&SendMessageBatchRequestEntry.1.MessageBody=b"},
		{"ReceiveMessage", `{"QueueUrl":"q","MaxNumberOfMessages":10,"AttributeNames":["All"],"MessageAttributeNames":["a.*"]}`, "QueueUrl=q&AttributeName.1=All&VisibilityTimeout=0"},
		{"DeleteMessage", `{"QueueUrl":"q","ReceiptHandle":"AQEB"}`, "QueueUrl=q&ReceiptHandle=AQEB"},
		{"StartMessageMoveTask", `{"SourceArn":"arn:aws:sqs:us-east-1:000000000000:q"}`, "SourceArn=arn:aws:sqs:us-east-1:000000000000:q"},
		{"AddPermission", `{"QueueUrl":"q","Label":"l","AWSAccountIds":["111111111111"],"Actions":["SendMessage"]}`, "QueueUrl=q&Label=l&AWSAccountId.1=111111111111&ActionName.1=*"},
		{"ListQueues", `{"QueueNamePrefix":"q","MaxResults":1,"NextToken":"x"}`, "QueueNamePrefix=q"},
	} {
		head := "Host: localhost\r\nContent-Length: %d\r\n"
		f.Add(fmt.Appendf(nil, "POST / HTTP/1.1\r\n"+head+"Content-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.%s\r\n\r\n%s", len(r.json), r.action, r.json))
		form := "Action=" + r.action + "&" + r.query
		f.Add(fmt.Appendf(nil, "POST /000000000000/q HTTP/1.1\r\n"+head+"Content-Type: application/x-www-form-urlencoded\r\n\r\n%s", len(form), form))
		f.Add(fmt.Appendf(nil, "GET /?%s HTTP/1.1\r\nHost: [::1]:9324\r\nAuthorization: AWS4-HMAC-SHA256 Credential=111111111111/20260101/eu-west-1/sqs/aws4_request\r\n\r\n", form))
	}
	f.Add([]byte("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.ListQueues\r\n\r\n2\r\n{}\r\n0\r\n\r\nGET / HTTP/1.0\r\n\r\n"))
	f.Add([]byte("OPTIONS * HTTP/1.1\r\nHost: a\r\nOrigin: http://b\r\nAccess-Control-Request-Method: POST\r\n\r\n"))
	// The port also serves browsers and the Queues API, and rejects the calls of other services.
	for _, start := range []string{
		"GET / HTTP/1.1\r\nAccept: text/html",
		"GET /v1/openapi.yaml HTTP/1.1",
		"GET /v1/projects/default/queues HTTP/1.1",
		"PUT /bucket HTTP/1.1\r\nAuthorization: AWS key:signature",
		"POST / HTTP/1.1\r\nContent-Type: application/cbor\r\nAuthorization: Credential=key/20260101/eu-west-1/kinesis/aws4_request",
	} {
		f.Add([]byte(start + "\r\nHost: localhost\r\n\r\n"))
	}

	f.Fuzz(func(t *testing.T, request []byte) {
		c, err := (&net.Dialer{}).DialContext(t.Context(), "unix", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()

		written := make(chan struct{})
		go func() {
			defer close(written)
			_, _ = c.Write(request) // the server may have stopped reading
		}()
		defer func() { <-written }()

		r := bufio.NewReader(c)
		// A request that waits, for the rest of it or for a message, ends with its
		// client's side of the connection.
		_ = c.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
		_, _ = r.Peek(1)
		_ = c.(*net.UnixConn).CloseWrite()
		_ = c.SetReadDeadline(time.Now().Add(time.Minute))

		for {
			res, err := http.ReadResponse(r, nil)
			if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
				t.Fatal("the connection does not end")
			}
			if err != nil {
				return // the end, or that of a response nobody was there for
			}
			body, err := io.ReadAll(res.Body)
			if err != nil {
				return
			}
			checkResponse(t, res, body)
		}
	})
}

// otherHeaders are those that the port's responses can have beside [expectedHeaders] and those of CORS.
var otherHeaders = []string{
	"Cache-Control", "Content-Security-Policy", "Cross-Origin-Resource-Policy", "Referrer-Policy", "X-Content-Type-Options",
	"Location", "Queues-Poll", "Queues-Request-Id", "Retry-After", "Www-Authenticate",
	"Smithy-Protocol", "X-Amz-Retry-After", "X-Amzn-Errortype",
}

// checkResponse checks the invariants of every response. net/http answers
// malformed HTTP itself, in plain text.
func checkResponse(t *testing.T, res *http.Response, body []byte) {
	t.Helper()
	if res.StatusCode == http.StatusContinue || strings.HasPrefix(res.Header.Get("Content-Type"), "text/plain") {
		return
	}

	if res.StatusCode >= 500 && res.StatusCode != http.StatusNotImplemented && res.StatusCode != http.StatusHTTPVersionNotSupported {
		t.Errorf("got status %d, want no server error: %s", res.StatusCode, body)
	}
	if strings.Contains(string(body), "InternalFailure") && strings.Contains(string(body), "Failed") {
		t.Errorf("a batch entry failed with InternalFailure: %s", body)
	}

	for name, values := range res.Header {
		cors := name == "Vary" || strings.HasPrefix(name, "Access-Control-")
		known := cors || expectedHeaders[name] || slices.Contains(otherHeaders, name)
		if !known || len(values) != 1 {
			t.Errorf("the response has the header %s: %q, want only known headers with one value each", name, values)
		}
	}

	kind, _, _ := strings.Cut(res.Header.Get("Content-Type"), ";")
	switch {
	case len(body) == 0, kind == "application/yaml":
	case kind == "text/html":
		if res.Header.Get("Content-Security-Policy") == "" {
			t.Errorf("a page without a security policy: %q", body)
		}
	case slices.Contains([]string{"UnsupportedService", "UnsupportedProtocol"}, res.Header.Get("X-Amzn-Errortype")):
		// Its content type is the one that the client has sent.
	case slices.Contains([]string{"application/x-amz-json-1.0", "application/json"}, kind):
		if !json.Valid(body) {
			t.Errorf("the response body is %q, want valid JSON", body)
		}
	case kind == "text/xml":
		if err := xml.Unmarshal(body, new(struct{})); err != nil {
			t.Errorf("decoding the response as XML: %v in %q", err, body)
		}
	default:
		t.Errorf("the response has the unexpected Content-Type %q: %q", kind, body)
	}
}
