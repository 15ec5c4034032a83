//go:build external

package console

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/go-rod/rod/lib/input"

	"queues/cmd/queues/dev/demo"
	"queues/engine/base/polltest"
)

func TestBodyOfOneMiB(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("large")
	body := `{"exact":12345678901234567890.10,"items":[` + strings.Repeat(`{"sku":40001,"count":2},`, 43600) + `"the end"]}`
	body += strings.Repeat(" ", 1<<20-len(body))
	s.send("large", body)

	p := open(t, s.console, s.messagePath("large", "oldest"))
	p.see("The first 64 KB of 1,048,576 bytes", `12345678901234567890\.10`)

	p.click("button", "Show all")
	p.see("All 1,048,576 bytes")
	p.seeNo("the end")
	p.click("group", "Body")
	// On a busy machine the browser's scroll animation can stop short.
	polltest.Succeeds(t, func() error {
		p.press(input.End)
		if !strings.Contains(p.text(), "the end") {
			return errors.New("the key End does not reach the body's end")
		}
		return nil
	})
	if n := eval[int](p, `() => document.querySelectorAll('*').length`); n > 3000 {
		t.Errorf("the page has %d elements, want only the lines in sight", n)
	}

	p.click("button", "Download")
	if got := p.readDownload(); got != body {
		t.Errorf("saved %d bytes that are not the body", len(got))
	}
}

func TestSearchReportsSkippedBodies(t *testing.T) {
	s := start(t, t.TempDir())
	s.call("CreateQueue", "", demo.Args{"QueueName": "large", "tags": demo.Args{"queues:max-size": "2097152"}})
	s.send("large", "a small needle")
	var sent any
	s.admin("POST", "/queues/large/messages.bytes", strings.Repeat("x", 1<<20)+"needle", &sent)
	p := open(t, s.console, "/q/large?find=needle")
	p.see("a small needle", "1 body was not searched")
}

func TestBodiesInXMLAndBase64(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("jobs")
	p := open(t, s.console, "/")
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	for _, b := range []struct {
		name string
		body string
		want string
	}{
		{
			"xml", `<?xml version="1.0"?><label id="7"><to><city>Malmö</city><note><![CDATA[Ring <twice>]]></note>` +
				`<way>` + strings.Repeat("Up the stairs, then left. ", 5) + `</way></to><fragile/></label>`,
			` <label id="7"><to>.*XML, \d+ bytes.*<to> <city>Malmö</city> <note><!\[CDATA\[Ring <twice>]]></note> `,
		},
		{"text", encode(`{"task":"resize","args":[17]}`), `JSON, \d+ bytes.*"task": "resize".*Decoded from base64`},
	} {
		s.send("jobs", b.body)
		p.visit(s.messagePath("jobs", "newest"))
		p.see(b.want)
		p.runAuditScript(b.name, `() => [...document.querySelectorAll('pre')].filter(e => e.scrollWidth > e.clientWidth).map(() => 'the body scrolls sideways')`)
	}
}

func TestEncodedPayloadIsEditedAndRedriven(t *testing.T) {
	s := start(t, t.TempDir())
	s.deadLetter("jobs", base64.StdEncoding.EncodeToString([]byte(`{"currency":"euro"}`)))
	p := open(t, s.console, "/q/jobs-dlq")
	p.see("currency euro", "Decoded from base64")

	p.click("button", "Edit and redrive")
	p.see("Payload, which is encoded again", "JSON, 19 of")
	p.click("button", "Format JSON")
	eval[any](p, `() => document.querySelector('dialog form').requestSubmit()`)
	p.see("Redrove the message")

	p.visit(s.messagePath("jobs", "newest"))
	p.see(`JSON, 32 bytes.*"currency": "euro".*Decoded from base64`)
}

// Every field that a sender controls must be rendered as text in every view.
func TestScriptInMessageIsNotExecuted(t *testing.T) {
	const attack = `</textarea><script>window.hit=1</script><img/src=//evil.test/x onerror=window.hit=1>`
	const shown = `<script>window\.hit=1</script>`
	s := start(t, t.TempDir())
	field := func(i int) string {
		return fmt.Sprintf(`{%q:%[1]q,"__proto__":{"hit":1},"url":"javascript:hit=%d"}`, attack, i)
	}
	s.deadLetter("jobs", field(1), field(2), field(3))

	s.Name = "<script>hit=1"
	paths := []string{"/q/jobs", "/q/jobs-dlq", "/calls"}
	for _, body := range []string{field(0), base64.StdEncoding.EncodeToString([]byte(attack)), `<svg xmlns="http://www.w3.org/2000/svg" onload="hit=1"><script>hit=1</script></svg>`, attack} {
		s.call("SendMessage", "jobs", demo.Args{
			"MessageBody":       body,
			"MessageGroupId":    "<script>hit=1</script>",
			"MessageAttributes": demo.Args{"note": demo.Args{"DataType": "String", "StringValue": attack}},
		})
		paths = append(paths, s.messagePath("jobs", "newest"))
	}

	p := open(t, s.console, "/")
	for _, path := range paths {
		p.visit(path)
		switch {
		case path == "/calls":
			p.see(s.Name)
		case strings.Contains(path, "/m/"):
			p.see("Attributes.*" + shown)
			p.click("button", "Send again")
			p.see("Copy as AWS CLI")
		default:
			p.see(shown)
		}
		if eval[bool](p, `() => !!(window.hit || document.querySelector('body :is(img, script:not([src]), [onload], [href^="javascript"])'))`) {
			t.Errorf("%s: the text became part of the page", path)
		}
	}

	// Opened by its URL, the body is saved and not shown.
	eval[any](p, `url => { location = url }`, strings.NewReplacer("/q/", "/api/queues/", "/m/", "/messages/").Replace(paths[len(paths)-1])+"/body")
	if got := p.readDownload(); got != attack {
		t.Errorf("saved %q, want the body", got)
	}
	if kept := eval[string](p, `() => JSON.stringify([localStorage, sessionStorage])`); strings.Contains(kept, "hit") {
		t.Errorf("the browser keeps a message: %s", kept)
	}
}

// The policy must block injected content, and the test harness must detect each violation.
func TestContentSecurityPolicy(t *testing.T) {
	p := open(t, start(t, t.TempDir()).console, "/")
	for attempt, want := range map[string]string{
		`document.body.innerHTML = '<b>markup</b>'`:         "TrustedHTML",
		`document.body.setAttribute('style', 'color: red')`: "style-src",
		`await fetch('http://evil.test/')`:                  "connect-src",
	} {
		eval[any](p, `async () => { try { `+attempt+` } catch {} }`)
		polltest.Succeeds(t, func() error {
			if !slices.ContainsFunc(p.take(&p.faults), func(f string) bool { return strings.Contains(f, want) }) {
				return errors.New("no violation is reported for " + attempt)
			}
			return nil
		})
	}
	p.visit("/") // one violation may have several reports
	p.take(&p.faults)
}
