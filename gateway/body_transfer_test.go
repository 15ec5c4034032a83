package gateway_test

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/gateway"
)

const mebibyte = 1 << 20

// transfers is a stub API that counts the bytes of a POST, and responds to a GET with 100 MiB.
type transfers struct{}

func (tr transfers) Serve(x *gateway.Exchange) {
	if rejection := x.BeginTransfer(-1); rejection != nil {
		tr.Reject(x, rejection)
		return
	}

	if x.Request.Method == http.MethodGet {
		x.Download(func() int { return 200 }, func(w io.Writer) (err error) {
			for i, piece := 0, make([]byte, mebibyte); i < 100 && err == nil; i++ {
				_, err = w.Write(piece)
			}
			return err
		})
		return
	}

	body, done := x.Upload()
	n, err := io.Copy(io.Discard, body)
	done()
	if err != nil {
		tr.Reject(x, x.Rejection())
		return
	}
	x.Write(gateway.Response{Status: 200, Body: fmt.Append(nil, n)})
}

func (transfers) Reject(x *gateway.Exchange, r *gateway.Rejection) {
	x.Write(gateway.Response{Status: r.Status, Body: []byte(r.Text)})
}

// withTransfers runs a server with enough memory for two transfers. begin starts a request.
func withTransfers(t *testing.T, test func(t *testing.T, s *gateway.Server, begin func(method string) net.Conn)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newPipeListener(t)
		s := gateway.New(gateway.Options{
			API:    transfers{},
			Log:    slog.New(slog.DiscardHandler),
			Limits: gateway.Limits{MaxBody: mebibyte, MaxRequestMemory: 8 * mebibyte},
		})
		go s.Serve(l)
		defer s.Close()

		test(t, s, func(method string) net.Conn {
			c := l.dial()
			t.Cleanup(func() { c.Close() })
			length := map[string]int{"POST": 5 * mebibyte}[method]
			fmt.Fprintf(c, "%s / HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n", method, length)
			synctest.Wait()
			return c
		})

		time.Sleep(time.Second) // net/http lingers after an unread body
		if s.Running() != 0 || s.Reserved() != 0 {
			t.Errorf("%d requests still hold %d bytes, want none", s.Running(), s.Reserved())
		}
	})
}

func wantResponse(t *testing.T, c net.Conn, status int, text string) {
	t.Helper()
	resp, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		t.Fatal(err)
	}
	body, _ := io.ReadAll(resp.Body)
	c.Close()
	if resp.StatusCode != status || !strings.Contains(string(body), text) {
		t.Errorf("response %d %s, want %d %s", resp.StatusCode, body, status, text)
	}
}

func TestSteadyUploadDoesNotTimeOut(t *testing.T) {
	withTransfers(t, func(t *testing.T, s *gateway.Server, begin func(string) net.Conn) {
		c := begin("POST")
		for range 5 {
			time.Sleep(29 * time.Second)
			if err := s.Stuck(); err != nil {
				t.Errorf("Stuck() during an upload = %v, want nil", err)
			}
			c.Write(make([]byte, mebibyte))
		}
		wantResponse(t, c, 200, "5242880")
	})
}

func TestTricklingUploadTimesOut(t *testing.T) {
	withTransfers(t, func(t *testing.T, _ *gateway.Server, begin func(string) net.Conn) {
		c := begin("POST")
		began := time.Now()
		for range 4 {
			time.Sleep(7 * time.Second)
			c.Write(make([]byte, 1000))
		}

		wantResponse(t, c, 503, "in time")
		if time.Since(began) != 30*time.Second {
			t.Errorf("the upload ended after %v, want 30s", time.Since(began))
		}
	})
}

func TestUnreadDownloadsTimeOutAndFreeMemory(t *testing.T) {
	withTransfers(t, func(t *testing.T, s *gateway.Server, begin func(string) net.Conn) {
		begin("GET")
		begin("GET")
		wantResponse(t, begin("GET"), 503, "memory limit")

		time.Sleep(time.Minute - time.Second)
		if err := s.Stuck(); err != nil || s.Reserved() != 4*mebibyte {
			t.Errorf("Stuck() = %v with %d bytes reserved, want nil and half of the budget", err, s.Reserved())
		}
		time.Sleep(10 * time.Second)
	})
}

func TestShutdownEndsTransfers(t *testing.T) {
	withTransfers(t, func(t *testing.T, s *gateway.Server, begin func(string) net.Conn) {
		up := begin("POST")
		_ = begin("GET")

		began := time.Now()
		stopped := make(chan error)
		go func() { stopped <- s.Shutdown(t.Context()) }()
		wantResponse(t, up, 503, "shutting down")
		if err := <-stopped; err != nil || time.Since(began).Truncate(5*time.Second) != 5*time.Second {
			t.Errorf("Shutdown = %v after %v, want nil after 5s", err, time.Since(began))
		}
	})
}
