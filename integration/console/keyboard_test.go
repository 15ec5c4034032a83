//go:build external

package console

import (
	"testing"

	"github.com/go-rod/rod/lib/input"

	"queues/cmd/queues/dev/demo"
)

func TestKeyboardOnlyOperation(t *testing.T) {
	s := start(t, t.TempDir())
	s.deadLetter("payments", demo.Payment(1, "a"), demo.Payment(2, "a"), demo.Payment(3, "a"), demo.Payment(4, "a"))
	s.create("emails")
	s.send("emails", "to anna", "to ben")
	p := open(t, s.console, "/")

	p.run("Pages", func(_ *testing.T, p *page) {
		for _, to := range []struct {
			key     input.Key
			heading string
		}{{'d', "4 dead letters"}, {'p', "Topology"}, {'c', ".*calls.*"}, {'o', "1 queue needs attention"}} {
			p.press('g', to.key)
			p.hasFocus("heading", to.heading)
		}
		p.press('f', 'l', 's') // single keys do nothing while one types
		p.seeNo("payments")
		p.has("button", "Live")
		p.press(input.ArrowDown, input.Enter)
		p.hasFocus("heading", "emails")
	})

	p.run("Read", func(_ *testing.T, p *page) {
		p.visit("/")
		p.press('/')
		p.hasFocus("textbox", "Search")
		p.press('e', 'm', input.Enter)
		p.see("to ben")

		p.press('j', input.Enter)
		p.see("Body.*7 bytes")
		p.press('j')
		p.see("Body.*6 bytes")
		p.press(input.Escape)
		p.hasFocus("link", "to ben")
	})

	p.run("MakeAndSend", func(t *testing.T, p *page) {
		p.visit("/")
		p.tabTo("button", "Create queue")
		p.press(input.Enter)
		p.hasFocus("textbox", "Name")
		p.press(input.Escape)
		p.hasFocus("button", "Create queue")

		p.press(input.Enter)
		p.hasFocus("textbox", "Name")
		p.press('j', 'o', 'b', 's', input.Enter)
		p.hasFocus("heading", "jobs")

		p.press('s')
		p.hasFocus("textbox", "Message body")
		p.write("typed by hand")
		p.see(`\b13 of `)
		p.pressCtrl(input.Enter)
		p.has("link", "typed by hand")

		p.tabTo("button", "Pause")
		p.press(input.Space)
		p.see("This queue is paused")
		if got := s.forTest(t).receive("jobs", 1, 0); len(got) > 0 {
			t.Errorf("received %v from a paused queue, want no messages", got)
		}
	})

	p.run("SendStartsEmpty", func(t *testing.T, p *page) {
		p.visit("/q/emails?send=emails")
		p.see("Copy as AWS CLI") // the queue has been loaded
		if got := eval[string](p, `() => document.querySelector('textarea').value`); got != "" {
			t.Errorf("the dialog starts with %q, want nothing", got)
		}
	})

	p.run("Redrive", func(t *testing.T, p *page) {
		p.visit("/q/payments-dlq")
		p.see("A-58220")
		p.press('j', 'x', 'j', 'j')
		check(t, p.tab.KeyActions().Press(input.ShiftLeft).Type('X').Do())
		p.see("3 selected", "3 messages will be sent back to payments")

		p.waitUntil("an enabled button", `() => !document.querySelector('[data-key=r][aria-disabled=true]')`)
		p.press('r')
		p.hasFocus("button", "Try one first")
		p.tabTo("button", "Redrive 3")
		p.press(input.Enter)
		s.forTest(t).awaitCount("payments", 3)
		p.hasFocus("heading", "1 dead letter")
	})

	p.run("SwitchedOff", func(_ *testing.T, p *page) {
		p.visit("/")
		p.press('l')
		p.has("button", "Paused")

		p.press('?')
		p.tabTo("checkbox", "Use single-key shortcuts")
		p.press(input.Space, input.Escape)
		p.visit("/")
		p.press('l', 'g', 'd')
		p.has("button", "Live")
		p.waitUntil("the first page", `() => location.pathname === '/'`)
	})
}
