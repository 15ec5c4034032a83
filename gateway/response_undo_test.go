package gateway_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"queues/compat"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/protocol"
	"queues/protocol/sqs"
)

// receiver is a service whose receive claims one message on command, and reports when
// the claim is undone.
type receiver struct {
	waiting chan struct{}
	claim   chan struct{}
	gone    chan struct{}
	undone  chan error
	// deaf makes it claim even when the context has ended.
	deaf bool
	body string
}

func newReceiver() *receiver {
	return &receiver{
		waiting: make(chan struct{}, 100),
		claim:   make(chan struct{}),
		gone:    make(chan struct{}, 10),
		undone:  make(chan error, 10),
		body:    "hello",
	}
}

func (r *receiver) Do(ctx context.Context, _ compat.Caller, _ protocol.Call) (compat.Result, *protocol.Error) {
	r.waiting <- struct{}{}
	if r.deaf {
		<-r.claim
	} else {
		select {
		case <-r.claim:
		case <-ctx.Done():
			r.gone <- struct{}{}
			return compat.Result{}, protocol.ServiceUnavailable.New("")
		}
	}
	return compat.Result{
		Output: &sqs.ReceiveMessageOutput{Messages: []sqs.Message{{Body: &r.body}}},
		Undo:   func(ctx context.Context) { r.undone <- ctx.Err() },
	}, nil
}

const receive = "POST / HTTP/1.1\r\nHost: h:1\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.ReceiveMessage\r\nContent-Length: 16\r\n\r\n{\"QueueUrl\":\"q\"}"

// awaitValue waits for a value with a deadline.
func awaitValue[T any](t *testing.T, what string, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(gatewaytest.Timeout):
		t.Fatalf("timed out waiting for %s", what)
		panic("unreachable")
	}
}

// A client that goes while it waits ends its call at once.
func TestClientGoneWhileWaiting(t *testing.T) {
	t.Parallel()
	s := newReceiver()
	srv := gatewaytest.Start(t, gatewaytest.Options{Service: s})
	c := srv.Dial(t)
	io.WriteString(c, receive)
	awaitValue(t, "the receive to wait", s.waiting)

	c.Close()
	awaitValue(t, "the receive to give up", s.gone)
	if log := srv.Log.Wait(t, `"msg":"request"`); !strings.Contains(log, `"status":499`) {
		t.Errorf("log %s, want status 499", log)
	}
}

// Messages claimed for a disconnected client are released, under a separate context.
func TestClientGoneBeforeResponse(t *testing.T) {
	t.Parallel()
	s := newReceiver()
	s.deaf = true
	ended := make(chan struct{})
	srv := gatewaytest.Start(t, gatewaytest.Options{Service: gatewaytest.Service(func(ctx context.Context, c compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
		context.AfterFunc(ctx, func() { close(ended) })
		return s.Do(ctx, c, call)
	})})

	c := srv.Dial(t)
	io.WriteString(c, receive)
	awaitValue(t, "the receive to wait", s.waiting)

	c.Close()
	awaitValue(t, "the server to notice", ended)
	close(s.claim)
	if err := awaitValue(t, "the claim to be given back", s.undone); err != nil {
		t.Errorf("Undo got a context that ended with %v, want an active context", err)
	}
}

// A failed write undoes the claim.
func TestWriteFails(t *testing.T) {
	t.Parallel()
	for name, size := range map[string]int{"Small": 5, "Large": 1 << 20} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newReceiver()
			s.body = strings.Repeat("m", size)
			close(s.claim)
			srv := gatewaytest.Start(t, gatewaytest.Options{Service: s})
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			go srv.ServeUnwrapped(brokenListener{l})

			c, err := net.Dial("tcp", l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			io.WriteString(c, receive)
			awaitValue(t, "the claim to be given back", s.undone)
		})
	}
}

// A delivered response keeps its claim.
func TestDeliveredResponseIsNotUndone(t *testing.T) {
	t.Parallel()
	s := newReceiver()
	close(s.claim)
	srv := gatewaytest.Start(t, gatewaytest.Options{Service: s})

	for range 20 {
		response := srv.Do(t, srv.JSON(t, "ReceiveMessage", `{"QueueUrl":"q"}`))
		if response.StatusCode != http.StatusOK || !strings.Contains(response.Text, "hello") {
			t.Fatalf("ReceiveMessage = %d %s, want 200 and the message", response.StatusCode, response.Text)
		}
	}

	srv.Client.CloseIdleConnections()
	if err := srv.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	select {
	case <-s.undone:
		t.Error("Undo was called for a delivered response, want no call")
	default:
	}
}

// brokenListener returns connections that can be read and not written.
type brokenListener struct{ net.Listener }

func (l brokenListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return brokenConn{c}, err
}

type brokenConn struct{ net.Conn }

func (brokenConn) Write([]byte) (int, error) { return 0, errors.New("broken pipe") }

// A client that closes its connection in the moment before its messages are
// claimed leaves them to others, whether net/http has noticed or not.
func TestDisconnectJustBeforeReceiveReleasesMessages(t *testing.T) {
	t.Parallel()
	s := newReceiver()
	clients := make(chan net.Conn, 1)
	srv := gatewaytest.Start(t, gatewaytest.Options{Service: gatewaytest.Service(func(ctx context.Context, _ compat.Caller, _ protocol.Call) (compat.Result, *protocol.Error) {
		(<-clients).Close()
		// On a busy machine even the kernel learns of it a little later.
		for conn := gateway.ConnOf(ctx); !conn.HungUp() && ctx.Err() == nil; {
			runtime.Gosched()
		}
		return compat.Result{
			Output: &sqs.ReceiveMessageOutput{Messages: []sqs.Message{{Body: &s.body}}},
			Undo:   func(ctx context.Context) { s.undone <- ctx.Err() },
		}, nil
	})})

	for range 200 {
		c := srv.Dial(t)
		clients <- c
		io.WriteString(c, receive)
		awaitValue(t, "the claim to be given back", s.undone)
	}
}
