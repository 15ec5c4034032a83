//go:build external

package console

import (
	"testing"

	"queues/cmd/queues/dev/demo"
)

func TestEditingAValueKeepsItsLineBreaks(t *testing.T) {
	s := start(t, t.TempDir())
	p := open(t, s.console, "/")
	appendX := func(p *page, field string) {
		p.evalOnElement("textbox", field, `() => { this.focus(); this.setSelectionRange(99, 99) }`)
		p.write("X")
	}

	p.run("Tag", func(t *testing.T, p *page) {
		c := s.forTest(t)
		c.create("tagged")
		c.call("TagQueue", "tagged", demo.Args{"Tags": map[string]string{"note": "one\ntwo"}})
		p.visit("/q/tagged")
		p.click("button", "Edit tags")
		appendX(p, "Value of tag 1")
		p.click("button", "Save")
		p.see("Updated the tags")

		var queue struct{ Tags map[string]string }
		c.admin("GET", "/queues/tagged", "", &queue)
		if got, want := queue.Tags["note"], "one\ntwoX"; got != want {
			t.Errorf("the tag is %q, want %q", got, want)
		}
	})

	p.run("Attribute", func(t *testing.T, p *page) {
		c := s.forTest(t)
		c.create("dead")
		c.create("jobs", "RedrivePolicy", redrivePolicy("dead", 3))
		attributes := demo.Args{"note": demo.Args{"DataType": "String", "StringValue": "p\r\nq"}}
		c.call("SendMessage", "jobs", demo.Args{"MessageBody": "job", "MessageAttributes": attributes})
		c.admin("POST", "/queues/jobs/messages/1/dead-letter", "{}", nil)
		p.visit("/q/dead")
		p.click("button", "Edit and redrive")
		appendX(p, "Value")
		eval[any](p, `() => document.querySelector('dialog form').requestSubmit()`)
		p.see("Redrove the message")

		var list struct{ Messages []struct{ Sequence string } }
		c.admin("GET", "/queues/jobs/messages", "", &list)
		var message struct {
			Attributes map[string]string
		}
		c.admin("GET", "/queues/jobs/messages/"+list.Messages[0].Sequence, "", &message)
		if got, want := message.Attributes["note"], "p\r\nqX"; got != want {
			t.Errorf("the attribute is %q, want %q", got, want)
		}
	})
}
