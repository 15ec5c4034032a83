package gateway_test

import (
	"bufio"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"queues/gateway"
	"queues/gateway/gatewaytest"
)

// paths is a stub API whose behavior is selected by the request's path.
type paths struct{ name string }

func (p paths) Serve(x *gateway.Exchange) {
	x.Entry.Action = p.name
	w := x.Stream()
	switch x.Request.URL.Path {
	case "/whole":
		x.Write(gateway.Response{Status: http.StatusOK, Body: []byte(p.name)})
	case "/stream":
		w.WriteHeader(http.StatusAccepted)
		for _, part := range []string{p.name, " part 2"} {
			_, _ = io.WriteString(w, part)
			_ = http.NewResponseController(w).Flush()
		}
	case "/panic":
		panic("before the answer")
	case "/panic-late":
		_, _ = io.WriteString(w, "a part")
		_ = http.NewResponseController(w).Flush()
		panic("within the answer")
	case "/abort":
		_, _ = io.WriteString(w, "a part")
		_ = http.NewResponseController(w).Flush()
		panic(http.ErrAbortHandler)
	}
}

func (p paths) Reject(x *gateway.Exchange, r *gateway.Rejection) {
	x.Entry.Code = "refused"
	x.Write(gateway.Response{Status: r.Status, Body: []byte(p.name + ": " + r.Text)})
}

// APIs share a port and may stream. A panic fails one response, and aborts it if it
// has begun, so that it cannot pass for complete.
func TestAPIsShareAPortAndSurvivePanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log gatewaytest.Log
		a := paths{"a"}
		b := paths{"b"}
		s := gateway.New(gateway.Options{
			Log:     slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug})),
			Account: "000000000000",
			Region:  "us-east-1",
			API: gateway.APISelector(func(x *gateway.Exchange) gateway.API {
				if x.Request.URL.RawQuery == "b" {
					return b
				}
				return a
			}),
		})

		l := newPipeListener(t)
		served := make(chan error, 1)
		go func() { served <- s.Serve(l) }()

		for _, test := range []struct {
			path   string
			host   string
			status int
			want   string
			whole  bool
			log    string
		}{
			{"/whole", "h", 200, "a", true, "action=a protocol=\"\" queue=\"\" region=us-east-1 account=000000000000 principal=000000000000 remote=pipe status=200"},
			{"/whole?b", "h", 200, "b", true, "action=b"},
			{"/whole?b", "a,b", 400, "b: The Host of the request must be", true, "code=refused"},
			{"/stream", "h", 202, "a part 2", true, "status=202"},
			{"/panic?b", "h", 500, "b: An internal error occurred.", true, "before the answer"},
			{"/panic-late", "h", 200, "a part", false, "within the answer"},
			{"/abort", "h", 200, "a part", false, "status=200"},
		} {
			c := l.dial()
			go io.WriteString(c, "GET "+test.path+" HTTP/1.1\r\nHost: "+test.host+"\r\n\r\n")
			resp, err := http.ReadResponse(bufio.NewReader(c), nil)
			if err != nil {
				t.Fatalf("%s: %v", test.path, err)
			}

			body, err := io.ReadAll(resp.Body)
			if resp.StatusCode != test.status || !strings.HasPrefix(string(body), test.want) || (err == nil) != test.whole || err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("%s: got %d %q, %v; want %d %q, whole: %v", test.path, resp.StatusCode, body, err, test.status, test.want, test.whole)
			}

			_ = c.Close()
			synctest.Wait()
			if got := log.Take(); !strings.Contains(got, test.log) || strings.Contains(got, "panicked") != strings.Contains(test.path, "panic") {
				t.Errorf("%s: the log says %s, want %s", test.path, got, test.log)
			}
		}

		_ = s.Close()
		if err := <-served; err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
}
