package gateway_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/gateway"
	"queues/gateway/gatewaytest"
)

// Shutdown answers the receives that wait, empty, rejects what comes after on
// open connections, and closes the port.
func TestShutdown(t *testing.T) {
	t.Parallel()
	s := newReceiver()
	draining := make(chan struct{})
	drained := make(chan struct{})
	srv := gatewaytest.Start(t, gatewaytest.Options{
		Service: s,
		Drain: func() {
			close(draining)
			<-drained
			close(s.claim)
		},
	})
	open := srv.Dial(t)
	waiting := srv.Dial(t)
	io.WriteString(waiting, receive)
	awaitValue(t, "the receive to wait", s.waiting)

	stopped := make(chan error, 1)
	go func() { stopped <- srv.Shutdown(context.Background()) }()
	awaitValue(t, "draining", draining)

	io.WriteString(open, receive)
	resp, err := http.ReadResponse(bufio.NewReader(open), nil)
	if err != nil {
		t.Fatal(err)
	}
	response := gatewaytest.ReadResponse(t, resp)
	if response.StatusCode != 503 || !response.Close || !strings.Contains(response.Text, "#ServiceUnavailable") {
		t.Errorf("while draining: got %d, closed %t, %s; want 503 ServiceUnavailable and closed", response.StatusCode, response.Close, response.Text)
	}
	if after, err := strconv.Atoi(response.Header.Get("x-amz-retry-after")); err != nil || after < 1000 {
		t.Errorf("while draining: x-amz-retry-after = %d, %v; want at least 1000", after, err)
	}
	if !srv.Draining() {
		t.Error("Draining() = false, want true")
	}

	close(drained)
	resp, err = http.ReadResponse(bufio.NewReader(waiting), nil)
	if err != nil {
		t.Fatal(err)
	}
	if response := gatewaytest.ReadResponse(t, resp); response.StatusCode != 200 || !response.Close {
		t.Errorf("the waiting receive: got %d, closed %t; want 200 and closed", response.StatusCode, response.Close)
	}
	if err := awaitValue(t, "the end", stopped); err != nil {
		t.Errorf("Shutdown: %v", err)
	}
	if c, err := net.DialTimeout("tcp", srv.Addr, time.Second); err == nil {
		c.Close()
		t.Error("Dial after Shutdown succeeded, want an error")
	}
}

// An unused connection does not delay shutdown.
func TestShutdownUnusedConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newPipeListener(t)
		srv, served := l.serve(gatewaytest.Options{})
		defer l.dial().Close()
		synctest.Wait()

		began := time.Now()
		if err := srv.Shutdown(context.Background()); err != nil {
			t.Errorf("Shutdown: %v", err)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("Shutdown took %v, want at most 1s", took)
		}
		if err := <-served; err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
}

// Anyone can stall in the middle of a body, so that must not make a shutdown fail.
func TestShutdownStalledBody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newPipeListener(t)
		srv, served := l.serve(gatewaytest.Options{})
		c := l.dial()
		defer c.Close()
		io.WriteString(c, receive[:len(receive)-1])
		synctest.Wait()

		if err := srv.Shutdown(context.Background()); err != nil {
			t.Errorf("Shutdown: %v", err)
		}
		if err := <-served; err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
}

// Requests that miss the timeout are aborted before Shutdown returns.
func TestShutdownTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newReceiver()
		l := newPipeListener(t)
		srv, served := l.serve(gatewaytest.Options{Service: s})
		c := l.dial()
		defer c.Close()
		io.WriteString(c, receive)
		<-s.waiting

		began := time.Now()
		if err := srv.Shutdown(context.Background()); err == nil {
			t.Error("Shutdown = nil, want a timeout error")
		}
		if took := time.Since(began); took != gateway.DefaultLimits().StopTimeout {
			t.Errorf("Shutdown took %v, want %v", took, gateway.DefaultLimits().StopTimeout)
		}

		select {
		case <-s.gone:
		default:
			t.Error("the receive is still running after Shutdown, want it canceled")
		}
		if err := <-served; err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
}

// An active client gets a response before its connection closes. If the port stays
// open, its request is also executed.
func TestShutdownRespondsToActiveClients(t *testing.T) {
	for name, keepsPort := range map[string]bool{"PortCloses": false, "PortStays": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newPipeListener(t)
				srv, served := l.serve(gatewaytest.Options{})
				want := 503
				if keepsPort {
					srv.KeepPort()
					want = 200
				}

				c := l.dial()
				defer c.Close()
				answers := bufio.NewReader(c)
				io.WriteString(c, send)
				discardResponse(t, answers)

				stopped := make(chan error, 1)
				go func() { stopped <- srv.Shutdown(context.Background()) }()
				time.Sleep(50 * time.Millisecond)

				io.WriteString(c, send)
				resp, err := http.ReadResponse(answers, nil)
				if err != nil {
					t.Fatal(err)
				}
				if response := gatewaytest.ReadResponse(t, resp); response.StatusCode != want || !response.Close {
					t.Errorf("SendMessage during Shutdown = %d, closed %t; want %d and closed", response.StatusCode, response.Close, want)
				}

				if err := <-stopped; err != nil {
					t.Errorf("Shutdown: %v", err)
				}
				if err := <-served; err != nil {
					t.Errorf("Serve: %v", err)
				}
			})
		})
	}
}
