package gateway_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"queues/engine/base/polltest"
	"queues/gateway"
	"queues/gateway/gatewaytest"
)

const jsonHead = "POST / HTTP/1.1\nHost: h:1\nContent-Type: application/x-amz-json-1.0\nX-Amz-Target: AmazonSQS."

// A body over the limit is rejected in the protocol's form with an error that no SDK
// retries, and without being read; one at the limit is taken.
func TestBodyLimit(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{Limits: gateway.Limits{MaxBody: 64}})
	fits := `{"QueueName":"` + strings.Repeat("q", 48) + `"}`
	for name, test := range map[string]struct {
		head   string
		body   string
		status int
		want   string
	}{
		"AtLimit":         {jsonHead + "ListQueues\nContent-Length: 64", fits, 200, ""},
		"Over":            {jsonHead + "GetQueueUrl\nContent-Length: 65", fits + " ", 400, `"__type":"com.amazon.coral.service#InvalidParameterValueException"`},
		"ChunkedAtLimit":  {jsonHead + "ListQueues\nTransfer-Encoding: chunked", "40\r\n" + fits + "\r\n0\r\n\r\n", 200, ""},
		"ChunkedOver":     {jsonHead + "GetQueueUrl\nTransfer-Encoding: chunked", "41\r\n" + fits + " \r\n0\r\n\r\n", 400, "InvalidParameterValueException"},
		"QueryOver":       {"POST / HTTP/1.1\nHost: h:1\nContent-Type: application/x-www-form-urlencoded\nContent-Length: 100", strings.Repeat("a", 100), 400, "<Code>InvalidParameterValue</Code>"},
		"NothingSent":     {jsonHead + "GetQueueUrl\nContent-Length: 100000000000", "", 400, "InvalidParameterValueException"},
		"EndlessChunks":   {jsonHead + "GetQueueUrl\nTransfer-Encoding: chunked", "ffffffff\r\n" + strings.Repeat("x", 10000), 400, "InvalidParameterValueException"},
		"MalformedChunks": {jsonHead + "GetQueueUrl\nTransfer-Encoding: chunked", "zz\r\n", 400, `"__type":"com.amazon.coral.service#SerializationException"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			response := srv.Raw(t, "POST", test.head, test.body)
			if response.StatusCode != test.status || !strings.Contains(response.Text, test.want) {
				t.Errorf("POST = %d %s, want %d and %s", response.StatusCode, response.Text, test.status, test.want)
			}
			if over := test.status != 200; over != response.Close {
				t.Errorf("connection closed: %t, want %t", response.Close, over)
			}
		})
	}

	polltest.Until(t, "an empty budget", func() bool { return srv.Reserved() == 0 })
}

// A client that sends everything before it reads sees the response all the same.
func TestRejectedWhileSending(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{Limits: gateway.Limits{MaxBody: 2 << 20}})
	size := 6 << 20
	response := srv.Raw(t, "POST", fmt.Sprintf(jsonHead+"SendMessage\nContent-Length: %d", size), strings.Repeat("x", size))
	if response.StatusCode != 400 || !strings.Contains(response.Text, "InvalidParameterValueException") {
		t.Errorf("SendMessage = %d %s, want 400 InvalidParameterValueException", response.StatusCode, response.Text)
	}
}

// Parameters in the URL have a limit of their own.
func TestLongURL(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{Limits: gateway.Limits{MaxHeader: 8 << 10}})
	for name, test := range map[string]struct {
		length int
		status int
	}{
		"Fits":    {8000, 200},
		"TooLong": {9000, 400},
		// net/http rejects this one itself.
		"FarTooLong": {40000, 431},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			response := srv.Raw(t, "GET", "GET /?Action=ListQueues&X="+strings.Repeat("x", test.length)+" HTTP/1.1\nHost: h:1", "")
			if response.StatusCode != test.status {
				t.Errorf("status %d, want %d: %.200s", response.StatusCode, test.status, response.Text)
			}
			if test.status == 400 && !strings.Contains(response.Text, "<Code>InvalidParameterValue</Code>") {
				t.Errorf("body %s, want InvalidParameterValue", response.Text)
			}
		})
	}
}

// Each header line costs memory before authentication, so too many are rejected early.
// The limit applies per request.
func TestManyHeaders(t *testing.T) {
	inBubble(t, sleeper(0), func(t *testing.T, l *pipeListener) {
		wantStatus := func(c net.Conn, r *bufio.Reader, request string, want int) {
			t.Helper()
			go io.WriteString(c, request)
			resp, err := http.ReadResponse(r, nil)
			if err != nil {
				t.Errorf("%d bytes: %v, want %d", len(request), err, want)
				return
			}
			_, _ = io.Copy(io.Discard, resp.Body)
			if resp.StatusCode != want {
				t.Errorf("%d bytes: status %d, want %d", len(request), resp.StatusCode, want)
			}
		}

		some := strings.Replace(receive, "\r\n", "\r\n"+strings.Repeat("A: b\r\n", 200)+"C: "+strings.Repeat("x", 5000)+"\r\n", 1)
		tooMany := "GET / HTTP/1.1\r\n" + strings.Repeat("A: b\r\n", 2000)
		for _, before := range []int{0, 3} {
			c := l.dial()
			defer c.Close()
			r := bufio.NewReader(c)
			for range before {
				wantStatus(c, r, some, 200)
			}
			wantStatus(c, r, tooMany, 400)
		}
	})
}
