//go:build external

package console

import (
	"slices"
	"testing"

	"github.com/go-rod/rod/lib/input"
	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/dev/demo"
)

func TestBulkActionsGiveTheSameResultInBothClients(t *testing.T) {
	given := []string{"create jobs", "create other", `send jobs {"customer":"c7"}`, `send other {"customer":"c8"}`}
	holders := func(s *keyedServer) string { return s.holders("c7\\", "jobs", "other") }
	testSameResults(t, []sameResult{
		{
			name:  "Redrive",
			given: given,
			path:  "/q/jobs?as=triage&all=1",
			inConsole: func(p *page) {
				p.selectByValue("Destination", "other")
				p.see("1 message will be sent to other")
				p.click("button", "Redrive 1")
				p.see("Redrove 1 message to other")
			},
			command:  "redrive jobs --to other --yes",
			fate:     holders,
			wantFate: "other",
		},
		{
			name:  "DeleteSelected",
			given: given,
			path:  "/q/jobs?as=triage&all=1",
			inConsole: func(p *page) {
				p.click("button", "Delete")
				p.see("1 message will be deleted permanently")
				p.fill("textbox", "Type jobs to confirm", "jobs")
				p.click("button", "Delete 1")
				p.see("Deleted 1 message")
			},
			command: "purge jobs --where customer=c7 --yes",
			fate:    holders,
		},
		{
			name:  "Erase",
			given: given,
			path:  "/",
			inConsole: func(p *page) {
				p.see("other")
				p.click("button", "Search queues and messages")
				p.fill("textbox", "Search", "customer=c7")
				p.press(input.Enter)
				p.click("button", "Erase…")
				p.see("1 message in jobs will be deleted permanently", "Backups")
				p.fill("textbox", `Type \* to confirm`, "*")
				p.click("button", "Erase 1 message")
				p.see("Deleted 1 message")
			},
			command: "purge * --where customer=c7 --yes",
			fate:    holders,
		},
		{
			name:  "DeleteOne",
			given: given,
			path:  "/q/jobs/m/1",
			inConsole: func(p *page) {
				p.click("button", "Delete")
				p.click("button", `Delete permanently\?`)
				p.see("Deleted the message")
			},
			command: "purge jobs --id 1 --yes",
			fate:    holders,
		},
	})
}

func TestEditingADeadLetterKeepsItsLineEndings(t *testing.T) {
	s := start(t, t.TempDir())
	s.deadLetter("jobs", "one\r\ntwo\rthree\n")
	p := open(t, s.console, "/q/jobs-dlq")
	p.click("button", "Edit and redrive")
	p.evalOnElement("textbox", ".*[Bb]ody.*", `() => { this.focus(); this.setSelectionRange(4, 7) }`)
	p.write("2")
	eval[any](p, `() => document.querySelector('dialog form').requestSubmit()`)
	p.see("Redrove the message")

	if diff := cmp.Diff([]string{"one\r\n2\rthree\n"}, sortedBodies(s.receive("jobs", 1, 600))); diff != "" {
		t.Errorf("the redriven body differs (-want +got):\n%s", diff)
	}
}

func TestStoppedRedriveIsShownAfterAReload(t *testing.T) {
	s := start(t, t.TempDir())
	s.deadLetter("jobs", slices.Repeat([]string{"job"}, 100)...)
	p := open(t, s.console, "/q/jobs-dlq?all=1")
	p.see("100 messages will be sent back")
	p.selectByValue("Rate", "1")
	p.click("button", "Redrive 100")
	p.click("button", "Stop")
	p.see("then stopped")

	p.visit("/q/jobs-dlq")
	p.see("of 100 redriven.*then stopped")
	p.click("button", "Hide")
	p.seeNo("then stopped")
}

func TestChangeSurvivesDeselectingARow(t *testing.T) {
	s := start(t, t.TempDir())
	s.deadLetter("jobs", slices.Repeat([]string{`{"kind":"old"}`}, 3)...)
	p := open(t, s.console, "/q/jobs-dlq?where=kind%3Dold")
	p.see("3 messages will be sent back")
	eval[bool](p, `() => { document.querySelector('tbody input[type=checkbox]').click(); return true }`)
	p.fill("textbox", "New value", "new")
	p.see("2 bodies will change")

	p.click("button", "Redrive 2")
	s.awaitCount("jobs", 2)
	for _, m := range s.receive("jobs", 2, 60) {
		if want := `{"kind":"new"}`; m.Body != want {
			t.Errorf("a redriven message has the body %s, want %s", m.Body, want)
		}
	}
}

func TestChangeKeepsTheTypeOfItsField(t *testing.T) {
	s := start(t, t.TempDir())
	s.deadLetter("jobs", `{"qty":0}`, `{"qty":0}`)
	p := open(t, s.console, "/q/jobs-dlq?where=qty%3D0")
	p.see("2 messages will be sent back")
	p.fill("textbox", "New value", "1")
	p.see("2 bodies will change")

	p.click("button", "Redrive 2")
	s.awaitCount("jobs", 2)
	for _, m := range s.receive("jobs", 2, 60) {
		if want := `{"qty":1}`; m.Body != want {
			t.Errorf("a redriven message has the body %s, want %s", m.Body, want)
		}
	}
}

func TestChangeIsOfferedForAnyBodyAndNeedsAField(t *testing.T) {
	s := start(t, t.TempDir())
	p := open(t, s.console, "/")
	for queue, newest := range map[string]string{"array": "[1]", "text": "plain text"} {
		s.deadLetter(queue, `{"kind":"old"}`, newest)
		p.visit("/q/" + queue + "-dlq?all=1")
		p.see("2 messages will be sent back")

		p.fill("textbox", "New value", "new")
		p.see("Name the field that gets the new value")
		if !eval[bool](p, `() => document.querySelector('aside button.main').ariaDisabled === 'true'`) {
			t.Errorf("the messages of %s can be redriven without the change, want the button to be disabled", queue)
		}

		p.fill("combobox", "Field", "kind")
		p.see("1 body will change")
	}
}

func TestTrialIsFollowedAfterATimeout(t *testing.T) {
	s := start(t, t.TempDir())
	s.deadLetter("jobs", "first", "second")
	s.call("SetQueueAttributes", "jobs", demo.Args{"Attributes": map[string]string{"RedrivePolicy": redrivePolicy("jobs-dlq", 5)}})
	p := open(t, s.console, "/q/jobs-dlq?all=1")
	p.see("2 messages will be sent back")
	p.click("button", "Try one first")
	p.see("The test message is available in jobs")

	s.receive("jobs", 1, 0)
	p.see("The test message was not deleted from jobs in time")

	check(t, s.Delete(t.Context(), "jobs", s.receive("jobs", 1, 60)))
	p.see("A consumer of jobs deleted the test message")
}
