//go:build external

package console

import (
	"strings"
	"testing"

	"queues/cmd/queues/dev/demo"
)

func TestSettingsHaveUnits(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs")
	p := open(t, s.console, "/?settings=jobs")

	p.fill("textbox", "Message retention period", "1.5d")
	p.see("kept for 36 h instead of 4 days")
	p.fill("textbox", "Message retention period", "90 min")
	p.see("kept for 90 min instead of 4 days")
	p.picture("typed")

	p.click("button", "Save")
	p.see("Updated the configuration")
	const name = "MessageRetentionPeriod"
	if got := s.call("GetQueueAttributes", "jobs", demo.Args{"AttributeNames": []string{name}}).Attributes[name]; got != "5400" {
		t.Errorf("the retention is %s s, want 5400", got)
	}
}

// Generated queue names often differ only at the end.
func TestTopologyDoesNotTruncateNames(t *testing.T) {
	s := start(t, t.TempDir())
	long := "production-checkout-OrderFulfilmentStack-PaymentEventsQueue" + strings.Repeat("4F", 8)
	s.deadLetter(long, "m")
	s.create("jobs", "RedrivePolicy", redrivePolicy(long+"-dlq", 1))
	p := open(t, s.console, "/topology")
	p.see("Clients of this node", "keeps messages for 4 days.*Retain for 14 days")
	for name, width := range map[string]int{"wide": 1440, "narrow": 320} {
		p.resize(width, 900, 1)
		p.runAuditScript(name, overflowScript)
		p.runAuditScript(name, `() => [...document.querySelectorAll('.wires td :is(a, span)')]
			.filter(e => e.innerText && (e.scrollWidth > e.clientWidth + 1 || e.scrollHeight > e.clientHeight + 2)).map(e => 'cut: ' + e.innerText)`)
	}
}

// All pages share one style sheet, so a new page's class can squeeze the first page's columns.
func TestListOfQueuesKeepsANameOnOneLine(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("shipping-labels")
	p := open(t, s.console, "/")
	p.see("shipping-labels")
	p.resize(1100, 900, 1)
	p.runAuditScript("wide", `() => [...document.querySelectorAll('.queues .name')].filter(e => e.offsetHeight > 30).map(e => 'wraps: ' + e.innerText)`)
}
