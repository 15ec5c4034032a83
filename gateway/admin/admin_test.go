package admin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"queues/engine"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func options() Options {
	return Options{
		Health:   func(context.Context) error { return nil },
		Endpoint: func(host string) string { return "http://api-for-" + host },
		Metrics:  healthResponse(http.StatusOK, status{Status: "ok"}),
		Log:      slog.New(slog.DiscardHandler),
	}
}

// get returns the body of a health check, or the code and message of an error in the same form.
func get(t *testing.T, o Options, method, path, host string) (int, status) {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, path, nil)
	r.Host = host
	w := httptest.NewRecorder()
	New(o).ServeHTTP(w, r)
	if got := w.Header().Get("Content-Type"); got != "application/json" {
		t.Errorf("Content-Type %q, want application/json", got)
	}

	var body struct {
		status
		Error struct {
			Code    string
			Message string
		}
	}
	if err := json.Unmarshal(w.Body.Bytes(), &body); err != nil {
		t.Errorf("%s %s = %q, want JSON: %v", method, path, w.Body, err)
	}
	if body.Error.Code != "" {
		return w.Code, status{Status: body.Error.Code, Reason: body.Error.Message}
	}
	return w.Code, body.status
}

// Liveness holds while the process runs. Readiness fails with the store and at
// shutdown.
func TestHealth(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		path     string
		health   error
		draining bool
		code     int
		want     status
	}{
		"Live":         {"/health/live", nil, false, 200, status{Status: "ok"}},
		"LiveFullDisk": {"/health/live", errors.New("the disk is full"), false, 200, status{Status: "ok"}},
		"LiveDraining": {"/health/live", nil, true, 200, status{Status: "ok"}},
		"Ready":        {"/health/ready", nil, false, 200, status{Status: "ok"}},
		"FullDisk":     {"/health/ready", errors.New("the disk is full"), false, 503, status{"unavailable", "the disk is full"}},
		"Draining":     {"/health/ready", nil, true, 503, status{"unavailable", "the server is shutting down"}},
		"NotFound":     {"/metricks", nil, false, 404, status{"not_found", "There is nothing here; try /health/live, /health/ready, /metrics or /api/openapi.yaml."}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := options()
			o.Health = func(context.Context) error { return test.health }
			o.Draining = func() bool { return test.draining }
			if code, body := get(t, o, "GET", test.path, "localhost:9325"); code != test.code || body != test.want {
				t.Errorf("GET %s = %d %+v, want %d %+v", test.path, code, body, test.code, test.want)
			}
		})
	}
}

func TestReadinessReportsTheErrorOfADatabaseButNotItsHost(t *testing.T) {
	t.Parallel()
	trouble := &engine.Error{Code: engine.Unavailable, Text: "the login is refused", Err: errors.New("db.internal")}
	o := options()
	o.Store = func() engine.StoreStatus { return engine.StoreStatus{Nodes: map[string]int{"1": 1}, Err: trouble} }
	if code, body := get(t, o, "GET", readyPath, "localhost"); code != 200 {
		t.Errorf("GET %s after a successful check = %d %+v, want 200", readyPath, code, body)
	}

	o.Health = func(context.Context) error { return context.DeadlineExceeded }
	if code, body := get(t, o, "GET", readyPath, "localhost"); code != 503 || body != (status{"unavailable", trouble.Text}) {
		t.Errorf("GET %s = %d %+v, want 503 and only %q", readyPath, code, body, trouble.Text)
	}
}

// The log says once that the server is not ready, and once that it is again.
func TestReadinessIsLogged(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	var health error
	o := options()
	o.Log = slog.New(slog.NewTextHandler(&log, nil))
	o.Health = func(context.Context) error { return health }
	s := New(o)

	for _, health = range []error{nil, errors.New("the disk hangs"), errors.New("it still hangs"), nil, nil} {
		r := httptest.NewRequestWithContext(t.Context(), "GET", readyPath, nil)
		s.ServeHTTP(httptest.NewRecorder(), r)
	}

	got := log.String()
	if strings.Count(got, "\n") != 2 || !strings.Contains(got, `msg="not ready" reason="the disk hangs"`) || !strings.Contains(got, `msg="ready again"`) {
		t.Errorf("the log says %q, want one line when health fails and one when it is back", got)
	}
}

// Hosts that allow DNS rebinding are rejected. Health checks are exempt, because probes
// use any name that the network has for the container.
func TestHostHeaderIsValidated(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		host string
		code int
	}{
		"Localhost":      {"localhost:9325", 200},
		"LocalhostAlone": {"localhost", 200},
		"UpperCase":      {"LOCALHOST:9325", 200},
		"UnderLocalhost": {"queues.localhost:9325", 200},
		"Loopback":       {"127.0.0.1:9325", 200},
		"IPv6":           {"[::1]:9325", 200},
		"IPv6Alone":      {"[::1]", 200},
		"PodAddress":     {"10.1.2.3:9325", 200},
		"Configured":     {"queues.internal:9325", 200},
		"OtherName":      {"evil.example:9325", 403},
		"LooksLike":      {"localhost.evil.example", 403},
		"AddressInName":  {"127.0.0.1.evil.example", 403},
		"Empty":          {"", 403},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := options()
			o.Hosts = []string{"", "Queues.internal"}
			for _, path := range []string{"/health/live", "/health/ready"} {
				if code, _ := get(t, o, "GET", path, test.host); code != 200 {
					t.Errorf("%s: status %d, want 200", path, code)
				}
			}
			code, body := get(t, o, "GET", "/metrics", test.host)
			if code != test.code || code == 403 && !strings.HasSuffix(body.Reason, "use its address, or name it with --admin-host.") {
				t.Errorf("GET /metrics with the Host %q = %d %+v, want %d (a 403 must name --admin-host)", test.host, code, body, test.code)
			}
		})
	}
}

func TestMethods(t *testing.T) {
	t.Parallel()
	for method, want := range map[string]int{"GET": 200, "POST": 405, "DELETE": 405} {
		if code, _ := get(t, options(), method, "/health/ready", "localhost"); code != want {
			t.Errorf("%s: status %d, want %d", method, code, want)
		}
	}
}

// Rejections and panics use the normal response format.
func TestRejections(t *testing.T) {
	t.Parallel()
	o := options()
	o.Metrics = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("no metrics") })
	for name, test := range map[string]struct {
		path string
		code int
		want status
	}{
		"LongURL": {"/" + strings.Repeat("x", 17<<10), 400, status{"invalid_request", "The URL must be shorter than 16385 bytes; send the parameters by POST."}},
		"Panic":   {"/metrics", 500, status{"internal", "An internal error occurred."}},
	} {
		if code, body := get(t, o, "GET", test.path, "localhost"); code != test.code || body != test.want {
			t.Errorf("%s: got %d %+v, want %d %+v", name, code, body, test.code, test.want)
		}
	}
}

// Health checks are served until the port closes.
func TestHealthWhileStopping(t *testing.T) {
	t.Parallel()
	o := options()
	o.Draining = func() bool { return true }
	s := New(o)
	s.Close()
	for path, want := range map[string]string{livePath: `{"status":"ok"}`, readyPath: `{"status":"unavailable","reason":"the server is shutting down"}`} {
		w := httptest.NewRecorder()
		s.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "GET", path, nil))
		if got := strings.TrimSpace(w.Body.String()); got != want {
			t.Errorf("%s: got %d %s, want %s", path, w.Code, got, want)
		}
	}
}

// It serves on a real port until it is told to stop.
func TestServe(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := New(options())
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()

	transport := &http.Transport{}
	defer transport.CloseIdleConnections()
	resp, err := (&http.Client{Transport: transport}).Get("http://" + l.Addr().String() + "/health/ready")
	if err != nil {
		t.Fatal(err)
	}
	body, _ := io.ReadAll(resp.Body)
	resp.Body.Close()
	if resp.StatusCode != 200 || !strings.Contains(string(body), `"status":"ok"`) {
		t.Errorf("GET /health/ready = %d %s, want 200 with the status ok", resp.StatusCode, body)
	}

	if err := s.Shutdown(t.Context()); err != nil {
		t.Errorf("Shutdown: %v", err)
	}
	if err := <-served; err != nil {
		t.Errorf("Serve: %v", err)
	}
}
