//go:build external

package console

import (
	"slices"
	"strings"
	"testing"
)

func (p *page) isCurrent(link string) {
	p.t.Helper()
	p.evalOnElement("link", link, `() => { if (this.ariaCurrent !== 'page') throw 'it is not marked as the current page' }`)
}

func TestNavigationReachesEveryView(t *testing.T) {
	s := start(t, t.TempDir(), "--recent")
	p := open(t, s.console, "/")
	p.resize(320, 640, 1)
	p.has("combobox", "Region and account")
	got := eval[[]string](p, `() => [...document.querySelectorAll('header nav a')].filter(a => a.offsetTop === 0).map(a => a.innerText.trim())`)
	if want := []string{"Queues", "Topics", "Dead letters", "Alarms", "Activity"}; !slices.Equal(got, want) {
		t.Errorf("the first row of the navigation has %q, want %q", got, want)
	}
	p.seeNo("Migration")

	for _, step := range []struct {
		link        string
		destination string
		heading     string
	}{
		{"Topology", "Queues", "Topology"},
		{"Topics", "Topics", "No topics yet"},
		{"Dead letters", "Dead letters", "No dead letters"},
		{"Alarms", "Alarms", "No alarms yet"},
		{"Activity", "Activity", "Recent messages"},
		{"API calls", "Activity", "No calls.*"},
		{"Queues", "Queues", "Send your first message"},
	} {
		p.click("link", step.link)
		p.hasFocus("heading", step.heading)
		p.isCurrent(step.link)
		p.isCurrent(step.destination)
		p.runAuditScript(step.link, overflowScript)
	}

	// Without recent messages, Activity has only the API calls.
	s.restart()
	p.visit("/")
	p.click("link", "Activity")
	p.hasFocus("heading", "No calls.*")
	p.seeNo("Recent messages")
}

func TestPhoneHeaderLeavesRoom(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs")
	p := open(t, s.console, "/")
	p.resize(375, 640, 1)
	p.see("jobs")
	p.evalOnElement("combobox", "Region and account", `() => { if (this.offsetWidth > innerWidth / 3) throw 'it takes over a third of the header' }`)
}

func TestLongNamesFitOnOneLine(t *testing.T) {
	s := start(t, t.TempDir(), "--recent")
	const name = "production-checkout-order-fulfilment-events-a"
	s.create(name)
	consumeOne(s.client, name)
	p := open(t, s.console, "/")
	for _, path := range []string{"/recent", "/calls"} {
		p.visit(path)
		p.see(name)
		p.runAuditScript(strings.TrimPrefix(path, "/"), `() => [...document.querySelectorAll('td')]
			.filter(e => e.innerText.includes('production') && (e.offsetHeight > 36 || e.scrollWidth > e.clientWidth))
			.map(e => 'wrapped or truncated: ' + e.innerText)`)
	}
}
