package gateway_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"queues/compat"
	"queues/engine/base/polltest"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/protocol"
	"queues/protocol/sqs"
)

// The bodies of all requests together have a limit, and past it a request is rejected
// with an error that every SDK retries. Small requests such as deletes always fit.
func TestMemoryLimit(t *testing.T) {
	t.Parallel()
	entered := make(chan struct{})
	leave := make(chan struct{})
	srv := gatewaytest.Start(t, gatewaytest.Options{
		Limits: gateway.Limits{MaxBody: 20_000, MaxRequestMemory: 20_000},
		Service: gatewaytest.Service(func(ctx context.Context, _ compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
			if call.Operation == sqs.DeleteQueue {
				close(entered)
				<-leave
			}
			return compat.Result{}, nil
		}),
	})

	first := make(chan gatewaytest.Response, 1)
	held := `{"QueueUrl":"` + strings.Repeat("q", 11_000) + `"}`
	large := "{" + strings.Repeat(" ", 9998) + "}"
	request := srv.JSON(t, "DeleteQueue", held)
	go func() {
		resp, err := srv.Client.Do(request)
		if err != nil {
			t.Error(err)
			close(first)
			return
		}
		first <- gatewaytest.ReadResponse(t, resp)
	}()
	<-entered

	for name, test := range map[string]struct {
		head   string
		body   string
		status int
	}{
		"Declared":     {jsonHead + "ListQueues\nContent-Length: 10000", large, 503},
		"Chunked":      {jsonHead + "ListQueues\nTransfer-Encoding: chunked", "2710\r\n" + large + "\r\n0\r\n\r\n", 503},
		"SmallOneFits": {jsonHead + "ListQueues\nContent-Length: 2", "{}", 200},
	} {
		response := srv.Raw(t, "POST", test.head, test.body)
		if response.StatusCode != test.status {
			t.Errorf("%s: status %d, want %d: %s", name, response.StatusCode, test.status, response.Text)
		}
		if test.status == 503 && !strings.Contains(response.Text, "ServiceUnavailable") {
			t.Errorf("%s: body %s, want ServiceUnavailable", name, response.Text)
		}
	}

	close(leave)
	if response := <-first; response.Response == nil || response.StatusCode != 200 {
		t.Errorf("the request that held the memory = %v, want 200", response)
	}
	polltest.Until(t, "an empty budget", func() bool { return srv.Reserved() == 0 })
}

// Under overload a large body is rejected unread, with an error that all SDKs retry.
// Even a client that sends everything before reading sees it. Small bodies are served.
func TestLargeBodyIsRejectedUnderOverload(t *testing.T) {
	t.Parallel()
	const most = 300 << 10
	srv := gatewaytest.Start(t, gatewaytest.Options{Busy: func(bytes int64) bool { return bytes > most }})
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
			response := srv.Raw(t, "POST", fmt.Sprintf(jsonHead+"ListQueues\nContent-Length: %d", test.length), test.body)
			if response.StatusCode != test.status {
				t.Errorf("status %d, want %d: %.200s", response.StatusCode, test.status, response.Text)
			}
			if test.status == 403 && !strings.Contains(response.Text, "RequestThrottled") {
				t.Errorf("body %s, want RequestThrottled", response.Text)
			}
		})
	}

	// However much waits, a small body is read.
	always := gatewaytest.Start(t, gatewaytest.Options{Busy: func(int64) bool { return true }})
	if response := always.Raw(t, "POST", jsonHead+"ListQueues\nContent-Length: 2", "{}"); response.StatusCode != 200 {
		t.Errorf("a small request: status %d, want 200: %s", response.StatusCode, response.Text)
	}
}

// Clients that announce large bodies and send none do not take the memory of
// those that work.
func TestIdleUploadsDoNotExhaustMemory(t *testing.T) {
	t.Parallel()
	for name, framing := range map[string]string{
		"Declared": "Content-Length: 1048576",
		"Chunked":  "Transfer-Encoding: chunked",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			srv := gatewaytest.Start(t, gatewaytest.Options{Limits: gateway.Limits{MaxBody: 1 << 20, MaxRequestMemory: 2 << 20}})
			head := strings.ReplaceAll(jsonHead+"ListQueues\n"+framing+"\n\n", "\n", "\r\n")
			for range 50 {
				if _, err := io.WriteString(srv.Dial(t), head); err != nil {
					t.Fatal(err)
				}
			}
			polltest.Until(t, "50 uploads", func() bool { return srv.Reserved() > 0 && srv.Running() == 50 })

			if response := srv.Do(t, srv.JSON(t, "ListQueues", `{"QueueNamePrefix":"`+strings.Repeat("q", 100<<10)+`"}`)); response.StatusCode != 200 {
				t.Errorf("ListQueues = %d %s, want 200", response.StatusCode, response.Text)
			}
		})
	}
}

// A large response that exceeds the budget is rejected, and its messages are released.
func TestMemoryLimitOfResponses(t *testing.T) {
	t.Parallel()
	undone := make(chan struct{})
	body := strings.Repeat("m", 100<<10)
	srv := gatewaytest.Start(t, gatewaytest.Options{
		Limits: gateway.Limits{MaxRequestMemory: 90 << 10},
		Service: gatewaytest.Service(func(context.Context, compat.Caller, protocol.Call) (compat.Result, *protocol.Error) {
			return compat.Result{
				Output: &sqs.ReceiveMessageOutput{Messages: []sqs.Message{{Body: &body}}},
				Undo:   func(context.Context) { close(undone) },
			}, nil
		}),
	})

	response := srv.Do(t, srv.JSON(t, "ReceiveMessage", `{"QueueUrl":"q"}`))
	if response.StatusCode != 503 || !strings.Contains(response.Text, "ServiceUnavailable") {
		t.Errorf("ReceiveMessage = %d %.200s, want 503 ServiceUnavailable", response.StatusCode, response.Text)
	}
	select {
	case <-undone:
	default:
		t.Error("Undo was not called for the rejected response")
	}
	polltest.Until(t, "an empty budget", func() bool { return srv.Reserved() == 0 })
}

// Memory for all copies of a response's messages is reserved before they are read, and
// released afterwards.
func TestMemoryLimitOfMessages(t *testing.T) {
	t.Parallel()
	body := strings.Repeat("m", 20<<10)
	srv := gatewaytest.Start(t, gatewaytest.Options{
		Limits: gateway.Limits{MaxRequestMemory: 100 << 10},
		Service: gatewaytest.Service(func(_ context.Context, c compat.Caller, _ protocol.Call) (compat.Result, *protocol.Error) {
			if c.Receiver.Take(40 << 10) {
				t.Error("Take(40 KiB) = true, want false because three copies exceed the budget")
			}
			if first, second := c.Receiver.Take(int64(len(body))), c.Receiver.Take(int64(len(body))); !first || second {
				t.Errorf("Take(20 KiB) = %t and then %t, want true and then false", first, second)
			}
			return compat.Result{Output: &sqs.ReceiveMessageOutput{Messages: []sqs.Message{{Body: &body}}}}, nil
		}),
	})

	for range 3 {
		if response := srv.Do(t, srv.JSON(t, "ReceiveMessage", `{"QueueUrl":"q"}`)); response.StatusCode != 200 {
			t.Errorf("ReceiveMessage = %d %.200s, want 200", response.StatusCode, response.Text)
		}
		polltest.Until(t, "an empty budget", func() bool { return srv.Reserved() == 0 })
	}
}

// A store cannot reserve memory after the request has ended, because nothing would
// release it.
func TestFinishedRequestCannotReserveMemory(t *testing.T) {
	t.Parallel()
	asked := make(chan func(int64) bool, 1)
	srv := gatewaytest.Start(t, gatewaytest.Options{Service: gatewaytest.Service(func(_ context.Context, c compat.Caller, _ protocol.Call) (compat.Result, *protocol.Error) {
		asked <- c.Receiver.Take
		return compat.Result{}, nil
	})})

	res, err := srv.Client.Post(srv.Scheme+"://"+srv.Addr, "application/x-www-form-urlencoded", strings.NewReader("Action=ListQueues"))
	if err != nil {
		t.Fatal(err)
	}
	_ = res.Body.Close()
	room := <-asked
	polltest.Until(t, "an empty budget", func() bool { return srv.Running() == 0 && srv.Reserved() == 0 })

	if took := room(1000); took || srv.Reserved() != 0 {
		t.Errorf("Take after the request ended = %t with %d bytes reserved, want false and 0", took, srv.Reserved())
	}
}

func TestBodiesWaitForMemory(t *testing.T) {
	const size = 100 << 10
	o := gatewaytest.Options{Service: sleeper(time.Second), Limits: gateway.Limits{MaxRequestMemory: 3 * size, WaitForMemory: true}}
	inBubbleWith(t, o, func(t *testing.T, l *pipeListener) {
		var all sync.WaitGroup
		for range 3 {
			all.Go(func() {
				if got := statusOf(l.dial(), receiveOfSize(size, "")); got != 200 {
					t.Errorf("ReceiveMessage = %d, want 200", got)
				}
			})
		}
		all.Wait()
	})
}
