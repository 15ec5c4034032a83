//go:build external

package console

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/go-rod/rod/lib/input"

	"queues/cmd/queues/dev/demo"
	"queues/integration/internal/harness"
)

func TestGlobalSearchShowsAndExportsEveryMatch(t *testing.T) {
	s := start(t, t.TempDir())
	for _, queue := range []string{"billing", "orders", "orders-eu"} {
		s.create(queue)
	}
	s.send("billing", `{"TopicArn":"t","Message":"{\"customer\":\"c7\"}"}`)
	s.receive("billing", 1, 600)
	s.send("orders", slices.Repeat([]string{`{"customer":"c7"}`}, 510)...)
	s.send("orders-eu", `{"customer":"c7"}`, `{"customer":"c70"}`)

	p := open(t, s.console, "/")
	wantHits := func(want int) {
		t.Helper()
		p.waitUntil(fmt.Sprint(want, " hits"), `n => document.querySelectorAll('.matches a').length === n`, want)
	}
	p.click("button", "Search queues and messages")
	p.fill("textbox", "Search", "c7 ")
	p.click("button", "Search all messages")
	p.see("513 matches in 3 queues", "billing in flight", "The list has the first 500")
	p.auditAs("Matches")
	p.click("button", "Show more")
	wantHits(513)

	p.fill("textbox", "Search", "customer=c7")
	p.press(input.Enter)
	p.see("512 matches in 3 queues")
	p.fill("textbox", "Queues to search", "billing, *-eu")
	p.press(input.Enter)
	p.see("2 matches in 2 queues")
	p.picture("SearchByField")

	p.click("link", "JSON Lines")
	lines := strings.Split(strings.TrimSpace(p.readDownload()), "\n")
	if len(lines) != 2 || !strings.Contains(lines[0], `"queue":"billing"`) || !strings.Contains(lines[1], `"queue":"orders-eu"`) {
		t.Errorf("the export has the lines %q, want one of billing and one of orders-eu", lines)
	}
}

func TestQueueSearchIgnoresAPastedSpaceAndExportsItsMatches(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("orders")
	s.send("orders", `{"order":4711}`, `{"order":12}`)

	p := open(t, s.console, "/q/orders")
	p.fill("searchbox", "Search bodies and attributes", "4711 ")
	p.click("button", "Export matches")
	p.click("link", "Download JSON Lines")
	if got := p.readDownload(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "4711") {
		t.Errorf("the export is %q, want only the order 4711", got)
	}
}

func TestMessageLinkDoesNotShowAMessageOfARecreatedQueue(t *testing.T) {
	// Only a development server can create a deleted queue again at once.
	dev := &harness.Process{Args: []string{*binary, "dev", "--log-format=json"}, Env: []string{"QUEUES_LISTEN=" + anyPort, "QUEUES_ADMIN=" + anyPort}}
	check(t, dev.Serve())
	t.Cleanup(dev.Kill)
	s := client{t: t, Caller: demo.Caller{Endpoint: dev.URL(), Name: "worker"}, console: dev.AdminURL()}
	s.create("jobs")
	s.send("jobs", "first")
	p := open(t, s.console, s.messagePath("jobs", "oldest"))
	p.see("Body.*5 bytes")
	link := eval[string](p, `() => location.pathname + location.hash`)

	s.admin("DELETE", "/queues/jobs?confirm=jobs&accept=messages", "", nil)
	s.create("jobs")
	s.send("jobs", "second")
	p.visit("/")
	p.visit(link)
	p.see("This message is no longer in jobs")
	p.seeNo("Body.*6 bytes")

	p.click("link", "second")
	p.see("Body.*6 bytes")
}

func TestServerWithoutBenchOffersNoBenchControls(t *testing.T) {
	s := start(t, t.TempDir())
	p := open(t, s.console, "/bench")
	p.see("This server has no test bench")
	p.seeNo("Add fault")
}
