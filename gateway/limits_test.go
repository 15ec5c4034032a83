package gateway_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"queues/compat"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/protocol"
	"queues/protocol/sqs"
)

const jsonHead = "POST / HTTP/1.1\nHost: h:1\nContent-Type: application/x-amz-json-1.0\nX-Amz-Target: AmazonSQS."

// A body over the limit is rejected in the protocol's form with an error that no SDK
// retries, and without being read; one at the limit is taken.
func TestBodyLimit(t *testing.T) {
	t.Parallel()
	b := gatewaytest.Start(t, gatewaytest.Options{Limits: gateway.Limits{MaxBody: 64}})
	fits := `{"QueueName":"` + strings.Repeat("q", 48) + `"}`
	for name, test := range map[string]struct {
		head, body string
		status     int
		want       string
	}{
		"AtLimit":         {jsonHead + "GetQueueUrl\nContent-Length: 64", fits, 200, "QueueUrl"},
		"Over":            {jsonHead + "GetQueueUrl\nContent-Length: 65", fits + " ", 400, `"__type":"com.amazon.coral.service#InvalidParameterValueException"`},
		"ChunkedAtLimit":  {jsonHead + "GetQueueUrl\nTransfer-Encoding: chunked", "40\r\n" + fits + "\r\n0\r\n\r\n", 200, "QueueUrl"},
		"ChunkedOver":     {jsonHead + "GetQueueUrl\nTransfer-Encoding: chunked", "41\r\n" + fits + " \r\n0\r\n\r\n", 400, "InvalidParameterValueException"},
		"QueryOver":       {"POST / HTTP/1.1\nHost: h:1\nContent-Type: application/x-www-form-urlencoded\nContent-Length: 100", strings.Repeat("a", 100), 400, "<Code>InvalidParameterValue</Code>"},
		"NothingSent":     {jsonHead + "GetQueueUrl\nContent-Length: 100000000000", "", 400, "InvalidParameterValueException"},
		"EndlessChunks":   {jsonHead + "GetQueueUrl\nTransfer-Encoding: chunked", "ffffffff\r\n" + strings.Repeat("x", 10000), 400, "InvalidParameterValueException"},
		"MalformedChunks": {jsonHead + "GetQueueUrl\nTransfer-Encoding: chunked", "zz\r\n", 400, `"__type":"com.amazon.coral.service#SerializationException"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := b.Raw(t, "POST", test.head, test.body)
			if a.StatusCode != test.status || !strings.Contains(a.Text, test.want) {
				t.Errorf("got %d %s, want %d and %s", a.StatusCode, a.Text, test.status, test.want)
			}
			if over := test.status != 200; over != a.Close {
				t.Errorf("connection closed: %t, want %t", a.Close, over)
			}
		})
	}
	gatewaytest.WaitFor(t, "an empty budget", func() bool { return b.Reserved() == 0 })
}

// A client that sends everything before it reads sees the response all the same.
func TestRejectedWhileSending(t *testing.T) {
	t.Parallel()
	b := gatewaytest.Start(t, gatewaytest.Options{Limits: gateway.Limits{MaxBody: 2 << 20}})
	size := 6 << 20
	a := b.Raw(t, "POST", fmt.Sprintf(jsonHead+"SendMessage\nContent-Length: %d", size), strings.Repeat("x", size))
	if a.StatusCode != 400 || !strings.Contains(a.Text, "InvalidParameterValueException") {
		t.Errorf("got %d %s, want 400 InvalidParameterValueException", a.StatusCode, a.Text)
	}
}

// Parameters in the URL have a limit of their own.
func TestLongURL(t *testing.T) {
	t.Parallel()
	b := gatewaytest.Start(t, gatewaytest.Options{Limits: gateway.Limits{MaxHeader: 8 << 10}})
	for name, test := range map[string]struct{ length, status int }{
		"Fits":    {8000, 200},
		"TooLong": {9000, 400},
		// net/http rejects this one itself.
		"FarTooLong": {40000, 431},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := b.Raw(t, "GET", "GET /?Action=ListQueues&X="+strings.Repeat("x", test.length)+" HTTP/1.1\nHost: h:1", "")
			if a.StatusCode != test.status {
				t.Errorf("status %d, want %d: %.200s", a.StatusCode, test.status, a.Text)
			}
			if test.status == 400 && !strings.Contains(a.Text, "<Code>InvalidParameterValue</Code>") {
				t.Errorf("body %s, want InvalidParameterValue", a.Text)
			}
		})
	}
}

// Each header line costs memory before authentication, so too many are rejected early.
// The limit applies per request.
func TestManyHeaders(t *testing.T) {
	inBubble(t, sleeper(0), func(t *testing.T, l *pipeListener) {
		ask := func(c net.Conn, r *bufio.Reader, request string, want int) {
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
				ask(c, r, some, 200)
			}
			ask(c, r, tooMany, 400)
		}
	})
}

// The bodies of all requests together have a limit, and past it a request is rejected
// before its body is read, with an error that every SDK retries.
func TestMemoryLimit(t *testing.T) {
	t.Parallel()
	entered := make(chan struct{})
	leave := make(chan struct{})
	b := gatewaytest.Start(t, gatewaytest.Options{
		Limits: gateway.Limits{MaxBody: 80, MaxMemory: 100},
		Service: gatewaytest.Service(func(ctx context.Context, _ compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
			if call.Operation == sqs.DeleteQueue {
				close(entered)
				<-leave
			}
			return compat.Result{}, nil
		}),
	})
	first := make(chan gatewaytest.Response, 1)
	held := `{"QueueUrl":"` + strings.Repeat("q", 45) + `"}`
	request := b.JSON(t, "DeleteQueue", held)
	go func() {
		resp, err := b.Client.Do(request)
		if err != nil {
			t.Error(err)
			close(first)
			return
		}
		first <- gatewaytest.ReadResponse(t, resp)
	}()
	<-entered
	for name, test := range map[string]struct {
		head, body string
		status     int
	}{
		"Declared":     {jsonHead + "ListQueues\nContent-Length: 60", "", 503},
		"Chunked":      {jsonHead + "ListQueues\nTransfer-Encoding: chunked", "2\r\n{}\r\n0\r\n\r\n", 503},
		"SmallOneFits": {jsonHead + "ListQueues\nContent-Length: 2", "{}", 200},
	} {
		a := b.Raw(t, "POST", test.head, test.body)
		if a.StatusCode != test.status {
			t.Errorf("%s: status %d, want %d: %s", name, a.StatusCode, test.status, a.Text)
		}
		if test.status == 503 && !strings.Contains(a.Text, "ServiceUnavailable") {
			t.Errorf("%s: body %s, want ServiceUnavailable", name, a.Text)
		}
	}
	close(leave)
	if a := <-first; a.Response == nil || a.StatusCode != 200 {
		t.Errorf("the request that held the memory failed: %v", a)
	}
	gatewaytest.WaitFor(t, "an empty budget", func() bool { return b.Reserved() == 0 })
}

// Under overload a large body is rejected unread, with an error that all SDKs retry.
// Even a client that sends everything before reading sees it. Small bodies are served.
func TestLargeWhileBusy(t *testing.T) {
	t.Parallel()
	const most = 300 << 10
	b := gatewaytest.Start(t, gatewaytest.Options{Busy: func(bytes int64) bool { return bytes > most }})
	text := func(bytes int) string { return `{"QueueNamePrefix":"` + strings.Repeat("q", bytes-22) + `"}` }
	for name, test := range map[string]struct {
		length int
		body   string
		status int
	}{
		"Fits":       {most, text(most), 200},
		"TooMuch":    {most + 1, text(most + 1), 403},
		"Small":      {gateway.LargeBody, text(gateway.LargeBody), 200},
		"FarTooMuch": {6 << 20, text(6 << 20), 403},
		"NothingYet": {1 << 20, "", 403},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := b.Raw(t, "POST", fmt.Sprintf(jsonHead+"ListQueues\nContent-Length: %d", test.length), test.body)
			if a.StatusCode != test.status {
				t.Errorf("status %d, want %d: %.200s", a.StatusCode, test.status, a.Text)
			}
			if test.status == 403 && !strings.Contains(a.Text, "RequestThrottled") {
				t.Errorf("body %s, want RequestThrottled", a.Text)
			}
		})
	}
	// However much waits, a small body is read.
	always := gatewaytest.Start(t, gatewaytest.Options{Busy: func(int64) bool { return true }})
	if a := always.Raw(t, "POST", jsonHead+"ListQueues\nContent-Length: 2", "{}"); a.StatusCode != 200 {
		t.Errorf("a small request: status %d, want 200: %s", a.StatusCode, a.Text)
	}
}

// Clients that announce large bodies and send none do not take the room of
// those that work.
func TestIdleUploads(t *testing.T) {
	t.Parallel()
	for name, framing := range map[string]string{
		"Declared": "Content-Length: 1048576",
		"Chunked":  "Transfer-Encoding: chunked",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := gatewaytest.Start(t, gatewaytest.Options{Limits: gateway.Limits{MaxBody: 1 << 20, MaxMemory: 2 << 20}})
			head := strings.ReplaceAll(jsonHead+"ListQueues\n"+framing+"\n\n", "\n", "\r\n")
			for range 50 {
				if _, err := io.WriteString(b.Dial(t), head); err != nil {
					t.Fatal(err)
				}
			}
			gatewaytest.WaitFor(t, "50 uploads", func() bool { return b.Reserved() > 0 && b.Running() == 50 })
			if a := b.Do(t, b.JSON(t, "ListQueues", `{"QueueNamePrefix":"`+strings.Repeat("q", 100<<10)+`"}`)); a.StatusCode != 200 {
				t.Errorf("got %d %s, want 200", a.StatusCode, a.Text)
			}
		})
	}
}

// A large response without room is rejected, and its claim given back.
func TestMemoryLimitOfResponses(t *testing.T) {
	t.Parallel()
	undone := make(chan struct{})
	body := strings.Repeat("m", 100<<10)
	b := gatewaytest.Start(t, gatewaytest.Options{
		Limits: gateway.Limits{MaxMemory: 90 << 10},
		Service: gatewaytest.Service(func(context.Context, compat.Caller, protocol.Call) (compat.Result, *protocol.Error) {
			return compat.Result{
				Output: &sqs.ReceiveMessageOutput{Messages: []sqs.Message{{Body: &body}}},
				Undo:   func(context.Context) { close(undone) },
			}, nil
		}),
	})
	a := b.Do(t, b.JSON(t, "ReceiveMessage", `{"QueueUrl":"q"}`))
	if a.StatusCode != 503 || !strings.Contains(a.Text, "ServiceUnavailable") {
		t.Errorf("got %d %.200s, want 503 ServiceUnavailable", a.StatusCode, a.Text)
	}
	select {
	case <-undone:
	default:
		t.Error("the claim was not given back")
	}
	gatewaytest.WaitFor(t, "an empty budget", func() bool { return b.Reserved() == 0 })
}

// Memory for all copies of a response's messages is reserved before they are read, and
// released afterwards.
func TestMemoryLimitOfMessages(t *testing.T) {
	t.Parallel()
	body := strings.Repeat("m", 20<<10)
	b := gatewaytest.Start(t, gatewaytest.Options{
		Limits: gateway.Limits{MaxMemory: 100 << 10},
		Service: gatewaytest.Service(func(_ context.Context, c compat.Caller, _ protocol.Call) (compat.Result, *protocol.Error) {
			if c.Receiver.Take(40 << 10) {
				t.Error("there was room for what does not fit three times")
			}
			if !c.Receiver.Take(int64(len(body))) || c.Receiver.Take(int64(len(body))) {
				t.Error("there was room for none of it, or for it twice")
			}
			return compat.Result{Output: &sqs.ReceiveMessageOutput{Messages: []sqs.Message{{Body: &body}}}}, nil
		}),
	})
	for range 3 {
		if a := b.Do(t, b.JSON(t, "ReceiveMessage", `{"QueueUrl":"q"}`)); a.StatusCode != 200 {
			t.Errorf("got %d %.200s, want 200", a.StatusCode, a.Text)
		}
		gatewaytest.WaitFor(t, "an empty budget", func() bool { return b.Reserved() == 0 })
	}
}

// While all connections are busy, one over the limit gets a rejection. Closing others
// frees the slots.
func TestConnectionLimit(t *testing.T) {
	t.Parallel()
	leave := make(chan struct{})
	b := gatewaytest.Start(t, gatewaytest.Options{
		Limits: gateway.Limits{MaxConnections: 2},
		Service: gatewaytest.Service(func(_ context.Context, _ compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
			if call.Operation == sqs.DeleteQueue {
				<-leave
			}
			return compat.Result{}, nil
		}),
	})
	say := func(c io.Writer, action string) {
		t.Helper()
		io.WriteString(c, strings.ReplaceAll(jsonHead, "\n", "\r\n")+action+"\r\nContent-Length: 16\r\n\r\n{\"QueueUrl\":\"q\"}")
	}
	hear := func(c io.Reader) gatewaytest.Response {
		t.Helper()
		resp, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			t.Fatal(err)
		}
		return gatewaytest.ReadResponse(t, resp)
	}
	one := b.Dial(t)
	two := b.Dial(t)
	say(one, "DeleteQueue")
	say(two, "DeleteQueue")
	gatewaytest.WaitFor(t, "two at work", func() bool { return b.Running() == 2 })
	rejected := func(c io.ReadWriter) {
		t.Helper()
		say(c, "GetQueueAttributes")
		if a := hear(c); a.StatusCode != 503 || !a.Close || !strings.Contains(a.Text, `"__type":"com.amazon.coral.service#ServiceUnavailable"`) {
			t.Errorf("over the limit: got %d, closed %t, %s; want 503 ServiceUnavailable and closed", a.StatusCode, a.Close, a.Text)
		}
	}
	rejected(b.Dial(t))
	gatewaytest.WaitFor(t, "the third connection to go", func() bool { return b.Connections() == 2 })

	// Any number of silent connections does not keep a request from getting its rejection.
	for range gateway.SpareConnections + 10 {
		b.Dial(t)
	}
	rejected(b.Dial(t))
	if n := b.Connections(); n > 2+gateway.SpareConnections {
		t.Errorf("%d connections are open", n)
	}

	close(leave)
	for _, c := range []net.Conn{one, two} {
		if a := hear(c); a.StatusCode != 200 {
			t.Errorf("a connection at work: status %d, want 200", a.StatusCode)
		}
	}
}

// A connection that has been idle for a while makes room for a new one, and one
// at work does not.
func TestIdleConnectionsMakeRoom(t *testing.T) {
	inBubbleWith(t, gatewaytest.Options{Service: sleeper(2 * time.Second), Limits: gateway.Limits{MaxConnections: 3}}, func(t *testing.T, l *pipeListener) {
		ask := func(c net.Conn) int {
			io.WriteString(c, receive)
			resp, err := http.ReadResponse(bufio.NewReader(c), nil)
			if err != nil {
				return 0
			}
			resp.Body.Close()
			return resp.StatusCode
		}
		older := l.dial()
		newer := l.dial()
		working := l.dial()
		for _, c := range []net.Conn{older, newer} {
			if got := ask(c); got != 200 {
				t.Fatalf("got %d, want 200", got)
			}
		}
		worked := make(chan int)
		go func() { worked <- ask(working) }()
		time.Sleep(gateway.MinIdle)
		if got := ask(l.dial()); got != 200 {
			t.Errorf("a new connection beside idle ones: got %d, want 200", got)
		}
		if got := <-worked; got != 200 {
			t.Errorf("a connection at work: got %d, want 200", got)
		}
		if got := ask(newer); got != 200 {
			t.Errorf("the connection that was idle for less time: got %d, want 200", got)
		}
		if got := ask(older); got != 0 {
			t.Errorf("the connection that was idle longest: got %d, want it closed", got)
		}
	})
}

// A store cannot reserve memory after the request has ended, because nothing would
// release it.
func TestNoRoomAfterTheEnd(t *testing.T) {
	t.Parallel()
	asked := make(chan func(int64) bool, 1)
	b := gatewaytest.Start(t, gatewaytest.Options{Service: gatewaytest.Service(func(_ context.Context, c compat.Caller, _ protocol.Call) (compat.Result, *protocol.Error) {
		asked <- c.Receiver.Take
		return compat.Result{}, nil
	})})
	res, err := b.Client.Post(b.Scheme+"://"+b.Addr, "application/x-www-form-urlencoded", strings.NewReader("Action=ListQueues"))
	if err != nil {
		t.Fatal(err)
	}
	_ = res.Body.Close()
	room := <-asked
	gatewaytest.WaitFor(t, "an empty budget", func() bool { return b.Running() == 0 && b.Reserved() == 0 })
	if room(1000) || b.Reserved() != 0 {
		t.Errorf("a request that has ended holds %d bytes", b.Reserved())
	}
}
