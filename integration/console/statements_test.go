//go:build external

package console

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"queues/cmd/queues/dev/demo"
)

func TestCallListSaysThatItIsCut(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs")

	// A send without a body is missing a parameter.
	if _, err := s.Call(t.Context(), "SendMessage", "jobs", demo.Args{}); err == nil {
		t.Fatal("SendMessage without a body succeeded, want MissingParameter")
	}
	for range 100 {
		s.call("GetQueueAttributes", "jobs", demo.Args{})
	}

	p := open(t, s.console, "/calls")
	p.see("Only the newest 100 calls are listed")
	p.fill("searchbox", "Filter by .*", "MissingParameter")
	p.see("SendMessage")
	p.seeNo("Only the newest")
}

func TestSecondPurgeIsNoOutage(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs")
	s.call("PurgeQueue", "jobs", demo.Args{})

	p := open(t, s.console, "/q/jobs")
	p.click("button", "Purge")
	p.click("checkbox", "Download the messages first")
	p.see("only once in 60 seconds")
	p.seeNo("No response since")
}

func TestSendTestWaitsForTheSubscriptionsTimeout(t *testing.T) {
	// The delay is longer than the time limit of the console's ordinary requests.
	const delay = 36 * time.Second
	endpoint := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(delay):
		case <-r.Context().Done():
		}
	}))
	defer endpoint.Close()

	s := start(t, t.TempDir())
	s.create("jobs")
	s.post("/queues/jobs/subscription", map[string]any{"endpoint": endpoint.URL, "requestTimeoutSeconds": 60})

	p := open(t, s.console, "/q/jobs/c/subscription")
	p.click("button", "Send test")
	p.see(`\b200\b`)
	p.seeNo("crashed|did not respond")
}
