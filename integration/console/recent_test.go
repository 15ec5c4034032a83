//go:build external

package console

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestRecentMessagesShowOutcomes(t *testing.T) {
	s := start(t, t.TempDir(), "--recent")
	s.create("jobs.fifo")
	s.sendInGroup("jobs.fifo", "g", "refund 17", "refund 18")
	check(t, s.Delete(t.Context(), "jobs.fifo", s.receive("jobs.fifo", 2, 60)))
	p := open(t, s.console, "/q/jobs.fifo")
	p.click("link", "View recent messages")
	p.see(`refund 18 deleted by worker after \d+ m?s`)
	p.fill("searchbox", "Search by text or message ID", "refund 17")
	p.seeNo("refund 18")

	p.click("button", "Send again")
	p.see("Message deduplication ID")
	if got := s.count("jobs.fifo"); got != 0 {
		t.Fatalf("%d messages are sent before the reader has confirmed", got)
	}
	p.click("button", "Send")
	p.see("refund 17 available.*refund 17 deleted")

	endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer endpoint.Close()
	s.post("/queues/jobs.fifo/subscription", map[string]any{"endpoint": endpoint.URL, "batchTimeoutSeconds": 0})
	p.visit("/q/jobs.fifo/c/subscription")
	p.see("1 processed")
	p.run("Deliveries", func(_ *testing.T, p *page) { p.audit() })
	p.click("link", "Message #3")
	p.see("What happened to this message. deleted by the push subscription", "refund 17")
	p.run("Message", func(_ *testing.T, p *page) { p.audit() })

	s.create("files")
	if status := p.fetch("POST", "/api/queues/files/messages.bytes", "\x00\x01"); status != http.StatusOK {
		t.Fatalf("sending a binary message returned status %d, want 200", status)
	}
	p.visit("/recent")
	p.see(`files Binary, 2 bytes available.*jobs.fifo refund 17`)
	p.visit("/q/files?state=recent")
	p.click("button", "Send again")
	p.see("cannot be sent again")
}
