package server

import (
	"encoding/json"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"queues/engine/base/polltest"
)

// ready asks whether the server is ready.
func (r *running) ready(t *testing.T) (status int, reason string) {
	t.Helper()
	resp, err := r.Client.Get("http://" + r.AdminAddr() + "/health/ready")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var body struct{ Reason string }
	if err := json.NewDecoder(resp.Body).Decode(&body); err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, body.Reason
}

// The server is not ready while the disk hangs, and repeated checks do not pile up. It
// is ready again once the disk responds. The test counts goroutines, so it must not run in parallel.
func TestReadinessWhileTheDiskHangs(t *testing.T) {
	c := onFreePorts(t)
	hung := make(chan struct{})
	answers := make(chan struct{})
	c.Fault = func(point string) error {
		select {
		case <-hung:
			if point == "commit" {
				<-answers
			}
		default:
		}
		return nil
	}
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	if status, reason := r.ready(t); status != http.StatusOK {
		t.Fatalf("GET /health/ready returned %d %s, want 200", status, reason)
	}

	close(hung)
	first, _ := r.ready(t)
	before := runtime.NumGoroutine()
	for range 100 {
		if status, reason := r.ready(t); status != http.StatusServiceUnavailable || !strings.Contains(reason, "disk hangs") {
			t.Fatalf("GET /health/ready returned %d %q, want 503 and that the disk hangs", status, reason)
		}
	}
	after := runtime.NumGoroutine()
	if first != http.StatusServiceUnavailable {
		t.Errorf("the first GET /health/ready after the hang returned %d, want 503", first)
	}
	if after > before+80 {
		t.Errorf("100 readiness checks left %d more goroutines, want at most 80", after-before)
	}

	close(answers)
	polltest.Until(t, "readiness", func() bool {
		status, _ := r.ready(t)
		return status == http.StatusOK
	})
}
