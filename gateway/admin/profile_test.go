package admin

import (
	"compress/gzip"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime/pprof"
	"strings"
	"testing"
	"time"
)

// The tests in this file are not parallel, because a process can record only one CPU profile at a time.

// getProfile requests a profile over loopback from a server without tokens.
func getProfile(t *testing.T, name string, header http.Header) *httptest.ResponseRecorder {
	t.Helper()
	ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv6loopback, Port: 9325})
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, profilePrefix+name, nil)
	r.RemoteAddr, r.Host, r.Header = "[::1]:1", "localhost", header
	w := httptest.NewRecorder()
	New(options()).ServeHTTP(w, r)
	return w
}

func TestProfiles(t *testing.T) {
	for name, sampleType := range map[string]string{
		"profile?seconds=1": "nanoseconds",
		"heap":              "inuse_space",
		"allocs":            "alloc_space",
		"goroutine":         "goroutine",
	} {
		w := getProfile(t, name, nil)
		reader, err := gzip.NewReader(w.Body)
		if err != nil {
			t.Fatalf("GET %s returned status %d, want a gzipped profile: %v", name, w.Code, err)
		}
		if data, err := io.ReadAll(reader); err != nil || !strings.Contains(string(data), sampleType) {
			t.Errorf("%s lacks the sample type %s (error: %v)", name, sampleType, err)
		}
	}
}

func TestRejectedProfiles(t *testing.T) {
	if pprof.StartCPUProfile(io.Discard) == nil { // "go test -cpuprofile" may already have started it
		defer pprof.StopCPUProfile()
	}
	for _, test := range []struct {
		name   string
		header http.Header
		status int
	}{
		{"cmdline", nil, 404},
		{"goroutine?debug=2", nil, 400},
		{"heap?seconds=1", nil, 400},
		{"profile?seconds=0", nil, 400},
		{"profile?seconds=121", nil, 400},
		{"profile", nil, 409},
		{"heap", http.Header{"Sec-Fetch-Site": {"cross-site"}}, 403},
		{"heap", http.Header{"X-Forwarded-For": {"10.1.1.1"}}, 403},
	} {
		if w := getProfile(t, test.name, test.header); w.Code != test.status {
			t.Errorf("%s with headers %v: got %d, want %d", test.name, test.header, w.Code, test.status)
		}
	}
}

func TestCPUProfileDoesNotDelayShutdown(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	p := newPort(options())
	go p.drain()
	if err := p.recordCPU(ctx, io.Discard, time.Hour); err != nil || ctx.Err() != nil {
		t.Errorf("recordCPU() = %v with the context error %v, want it to stop early without either", err, ctx.Err())
	}
}
