package gateway_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"queues/compat"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/protocol"
	"queues/protocol/sqs"
)

// A response has its protocol's type, a request ID that body and header agree
// on, a right Date and a length.
func TestResponseHeaders(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{})
	for name, test := range map[string]struct {
		request *http.Request
		status  int
		ctype   string
		query   string
		body    string
	}{
		"JSONOutput":  {srv.JSON(t, "GetQueueUrl", `{"QueueName":"q"}`), 200, "application/x-amz-json-1.0", "", `{"QueueUrl":"` + srv.Scheme + `://` + srv.Addr + `/000000000000/q"}`},
		"JSONNothing": {srv.JSON(t, "DeleteQueue", `{"QueueUrl":"q"}`), 200, "application/x-amz-json-1.0", "", ""},
		"JSONError":   {srv.JSON(t, "Nothing", `{}`), 400, "application/x-amz-json-1.0", "InvalidAction;Sender", `{"__type":"com.amazon.coral.service#UnknownOperationException","message":"The action Nothing is not valid for this endpoint."}`},
		"QueryOutput": {srv.Form(t, "Action=GetQueueUrl&QueueName=q"), 200, "text/xml", "", "<QueueUrl>" + srv.Scheme + "://" + srv.Addr + "/000000000000/q</QueueUrl>"},
		"QueryError":  {srv.Form(t, "Action=Nothing"), 400, "text/xml", "", "<Code>InvalidAction</Code>"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			response := srv.Do(t, test.request)
			if response.StatusCode != test.status || response.Header.Get("Content-Type") != test.ctype || response.Header.Get("x-amzn-query-error") != test.query {
				t.Errorf("status, Content-Type and x-amzn-query-error = %d, %q, %q; want %d, %q, %q", response.StatusCode, response.Header.Get("Content-Type"), response.Header.Get("x-amzn-query-error"), test.status, test.ctype, test.query)
			}
			if !strings.Contains(response.Text, test.body) {
				t.Errorf("body %q, want %q in it", response.Text, test.body)
			}
			if got := response.Header.Get("Content-Length"); got != strconv.Itoa(len(response.Text)) {
				t.Errorf("Content-Length = %q, want %d", got, len(response.Text))
			}

			id := response.Header.Get("x-amzn-RequestId")
			if _, err := uuid.Parse(id); err != nil {
				t.Errorf("x-amzn-RequestId = %q (%v), want a UUID", id, err)
			}
			if test.ctype == "text/xml" && !strings.Contains(response.Text, id) {
				t.Errorf("body %s, want the request ID %s in it", response.Text, id)
			}

			date, err := http.ParseTime(response.Header.Get("Date"))
			if err != nil || time.Since(date).Abs() > time.Minute {
				t.Errorf("Date = %q (%v), want the current time", response.Header.Get("Date"), err)
			}
		})
	}
}

// The header spelling is AWS's: some clients compare it as it is.
func TestHeaderSpelling(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{})
	c := srv.Dial(t)
	io.WriteString(c, "POST / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Type: application/x-amz-json-1.0\r\nContent-Length: 2\r\n\r\n{}")
	got, err := io.ReadAll(c)
	if err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{"\r\nx-amzn-RequestId: ", "\r\nx-amzn-query-error: InvalidAction;Sender\r\n"} {
		if !strings.Contains(string(got), want) {
			t.Errorf("the response lacks %q:\n%s", want, got)
		}
	}
}

// Chunked bodies are read whole, and header names match in any case.
func TestChunkedBody(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{})
	response := srv.Raw(t, "POST", "POST / HTTP/1.1\nhost: h:1\ncontent-type: application/x-amz-json-1.0; charset=utf-8\nX-AMZ-TARGET: AmazonSQS.GetQueueUrl\ntransfer-encoding: chunked",
		"d\r\n{\"QueueName\":\r\n4\r\n\"q\"}\r\n0\r\n\r\n")
	if want := `{"QueueUrl":"` + srv.Scheme + `://h:1/000000000000/q"}`; response.Text != want {
		t.Errorf("body %q, want %q", response.Text, want)
	}
}

// A client gets 100 Continue, but only once memory is reserved.
func TestExpectContinue(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{Limits: gateway.Limits{MaxBody: 100}})
	head := "POST / HTTP/1.1\r\nHost: h:1\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.GetQueueUrl\r\nExpect: 100-continue\r\nContent-Length: "
	t.Run("Accepted", func(t *testing.T) {
		t.Parallel()
		c := srv.Dial(t)
		r := bufio.NewReader(c)
		io.WriteString(c, head+"17\r\n\r\n")
		if line, _ := r.ReadString('\n'); line != "HTTP/1.1 100 Continue\r\n" {
			t.Fatalf("the first response line is %q, want 100 Continue", line)
		}

		r.ReadString('\n')
		io.WriteString(c, `{"QueueName":"q"}`)
		resp, err := http.ReadResponse(r, nil)
		if err != nil {
			t.Fatal(err)
		}
		if response := gatewaytest.ReadResponse(t, resp); response.StatusCode != 200 {
			t.Errorf("status %d, want 200: %s", response.StatusCode, response.Text)
		}
	})

	t.Run("Refused", func(t *testing.T) {
		t.Parallel()
		c := srv.Dial(t)
		io.WriteString(c, head+"1000\r\n\r\n")
		resp, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			t.Fatal(err)
		}
		if response := gatewaytest.ReadResponse(t, resp); response.StatusCode != 400 || !strings.Contains(response.Text, "InvalidParameterValueException") {
			t.Errorf("GetQueueUrl = %d %s, want 400 InvalidParameterValueException", response.StatusCode, response.Text)
		}
	})
}

// A small response is one write on the connection: some clients stop reading
// when head and body come apart.
func TestSmallResponseIsOneWrite(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	counted := &writeCounter{Listener: l}
	srv := gatewaytest.Start(t, gatewaytest.Options{})
	go srv.ServeUnwrapped(counted)

	resp, err := srv.Client.Post("http://"+l.Addr().String()+"/", "application/x-www-form-urlencoded", strings.NewReader("Action=GetQueueUrl&QueueName=q"))
	if err != nil {
		t.Fatal(err)
	}
	if response := gatewaytest.ReadResponse(t, resp); response.StatusCode != 200 {
		t.Fatalf("GetQueueUrl = %d %s, want 200", response.StatusCode, response.Text)
	}
	if n := counted.writes.Load(); n != 1 {
		t.Errorf("%d writes, want 1", n)
	}
}

type writeCounter struct {
	net.Listener
	writes atomic.Int64
}

func (w *writeCounter) Accept() (net.Conn, error) {
	c, err := w.Listener.Accept()
	return &countingConn{c, &w.writes}, err
}

type countingConn struct {
	net.Conn
	writes *atomic.Int64
}

func (c *countingConn) Write(p []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(p)
}

// A panic is one failed request, in the protocol that was asked, and the
// server lives on.
func TestPanic(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{Service: gatewaytest.Service(func(context.Context, compat.Caller, protocol.Call) (compat.Result, *protocol.Error) {
		panic("secret detail")
	})})

	for name, test := range map[string]struct {
		request *http.Request
		want    string
	}{
		"JSON":  {srv.JSON(t, "ListQueues", "{}"), `"__type":"com.amazon.coral.service#InternalFailure"`},
		"Query": {srv.Form(t, "Action=ListQueues"), "<Type>Receiver</Type><Code>InternalFailure</Code>"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			response := srv.Do(t, test.request)
			if response.StatusCode != 500 || !strings.Contains(response.Text, test.want) {
				t.Errorf("ListQueues = %d %s, want 500 and %s", response.StatusCode, response.Text, test.want)
			}
			if strings.Contains(response.Text, "secret") {
				t.Errorf("body %s, want no detail of the panic", response.Text)
			}

			log := srv.Log.Wait(t, response.Header.Get("x-amzn-RequestId"))
			if !strings.Contains(log, "secret detail") || !strings.Contains(log, "exchange_test.go") {
				t.Errorf("the log has no panic with its stack: %s", log)
			}
		})
	}
}

// A panic after a claim gives the claim back.
func TestPanicReleasesMessages(t *testing.T) {
	t.Parallel()
	undone := make(chan struct{})
	srv := gatewaytest.Start(t, gatewaytest.Options{Service: gatewaytest.Service(func(context.Context, compat.Caller, protocol.Call) (compat.Result, *protocol.Error) {
		// An output of the wrong type makes the codec panic.
		return compat.Result{Output: &sqs.GetQueueURLOutput{}, Undo: func(context.Context) { close(undone) }}, nil
	})})

	if response := srv.Do(t, srv.JSON(t, "ReceiveMessage", `{"QueueUrl":"q"}`)); response.StatusCode != 500 {
		t.Errorf("status %d, want 500", response.StatusCode)
	}
	select {
	case <-undone:
	case <-time.After(gatewaytest.Timeout):
		t.Error("Undo was not called after the panic")
	}
}

// At the level debug every request leaves one line, with names and numbers only.
func TestLog(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{Service: gatewaytest.Service(func(_ context.Context, _ compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
		if call.Operation == sqs.PurgeQueue {
			err := protocol.InternalFailure.New("")
			err.Cause = errors.New("disk on fire")
			return compat.Result{}, err
		}
		return compat.Result{}, nil
	})})

	for name, test := range map[string]struct {
		request *http.Request
		want    map[string]any
	}{
		"Success":    {srv.JSON(t, "DeleteMessage", `{"QueueUrl":"http://h/000000000000/jobs","ReceiptHandle":"secret"}`), map[string]any{"level": "DEBUG", "action": "DeleteMessage", "protocol": "json", "queue": "jobs", "status": 200.0}},
		"BadRequest": {srv.Form(t, "Action=DeleteQueue%"), map[string]any{"level": "INFO", "action": "", "protocol": "query", "queue": "", "status": 400.0, "code": "SerializationException"}},
		"Failure":    {srv.Form(t, "Action=PurgeQueue&QueueUrl=/000000000000/jobs&Secret=secret"), map[string]any{"level": "ERROR", "action": "PurgeQueue", "protocol": "query", "queue": "jobs", "status": 500.0, "code": "InternalFailure", "cause": "disk on fire"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			response := srv.Do(t, test.request)
			id := response.Header.Get("x-amzn-RequestId")
			log := srv.Log.Wait(t, id)

			var got map[string]any
			for line := range strings.Lines(log) {
				if !strings.Contains(line, id) {
					continue
				}
				if got != nil {
					t.Errorf("the request has a second log line, want only one: %s", line)
				}
				if err := json.Unmarshal([]byte(line), &got); err != nil {
					t.Fatal(err)
				}
			}

			if _, ok := got["duration_ms"].(float64); !ok {
				t.Errorf("duration_ms = %v, want a number", got["duration_ms"])
			}
			wantFields(t, "the request", got, map[string]any{
				"msg":       "request",
				"remote":    "127.0.0.1",
				"account":   "000000000000",
				"region":    "us-east-1",
				"principal": "000000000000",
			})

			for _, key := range []string{"time", "msg", "duration_ms", "worked_ms", "request_id", "remote", "account", "region", "principal"} {
				delete(got, key)
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("line (-want +got):\n%s", diff)
			}
			if strings.Contains(log, "secret") {
				t.Errorf("log %s, want no secret of the request in it", log)
			}
			if strings.Contains(response.Text, "fire") {
				t.Errorf("body %s, want no internal cause in it", response.Text)
			}
		})
	}
}
