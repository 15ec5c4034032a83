//go:build external

package console

import (
	"testing"

	"queues/cmd/queues/dev/demo"
	"queues/integration/internal/harness"
)

func TestBenchControls(t *testing.T) {
	dev := &harness.Process{Args: []string{*binary, "dev", "--log-format=json"}, Env: []string{"QUEUES_LISTEN=" + anyPort, "QUEUES_ADMIN=" + anyPort}}
	check(t, dev.Serve())
	t.Cleanup(dev.Kill)
	c := client{t: t, Caller: demo.Caller{Endpoint: dev.URL(), Name: "worker"}, console: dev.AdminURL()}
	c.create("jobs", "DelaySeconds", "600")
	c.send("jobs", "m")

	// The bench takes no parameter for the region.
	p := open(t, c.console, "/?in=us-east-1")
	p.click("link", "Test bench")
	p.click("button", "Freeze")
	p.see("The clock is frozen")
	p.fill("textbox", "Duration", "10m")
	p.click("button", "Advance")
	c.awaitCount("jobs", 1)

	p.click("button", "Add fault")
	p.fill("textbox", "Queue.*", "jobs")
	p.fill("spinbutton", "Maximum hits.*", "1")
	p.auditAs("Fault")
	p.click("button", "Inject fault")
	p.see("duplicate on jobs.* 0 hits")

	c.send("jobs", "twice")
	p.see("per queue 1 hit Remove")
	p.auditAs("Bench")

	p.click("button", "Remove duplicate")
	p.see("No faults are active")

	p.fetch("POST", "/test/faults", `{"fault":"internal_error","topic":"news","count":2}`)
	p.see("internal_error on topic news, at most 2 hits per topic")
	p.seeNo("on every queue")

	p.click("button", "Purge all queues")
	p.click("button", `Delete every message\?`)
	c.awaitCount("jobs", 0)
}

func TestPagesNameTheirGuides(t *testing.T) {
	s := start(t, t.TempDir())
	p := open(t, s.console, "/topics")
	p.see("No topics yet")
	p.seeNo("Test bench")
	p.click("button", "Help and shortcuts")
	p.see("queues help topics")
}
