//go:build external

package console

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-rod/rod/lib/input"
	"github.com/go-rod/rod/lib/proto"
	gocmp "github.com/google/go-cmp/cmp"

	"queues/cmd/queues/dev/demo"
	"queues/engine/base/polltest"
	"queues/integration/internal/harness"
)

// unguardedScript changes each field of a form and changes it back. It lists the fields whose change the console would
// discard without a question, and those that still count as changed afterwards.
const unguardedScript = `async () => {
	const root = document.querySelector('dialog[open]') ?? document.querySelector('main form, .panel')
	const fields = () => [...root.querySelectorAll('input:not([type=file], [readonly]), textarea, select')]
	const asks = () => !dispatchEvent(new Event('beforeunload', { cancelable: true }))
	const isToggle = field => ['checkbox', 'radio'].includes(field.type)
	async function set(i, value) {
		const field = fields()[i]
		if (isToggle(field)) field.click()
		else field.value = value
		if (!isToggle(field)) field.dispatchEvent(new Event(field.options ? 'change' : 'input'))
		await new Promise(requestAnimationFrame)
	}

	const faults = asks() ? ['the untouched form counts as changed'] : []
	for (let i = 0; i < fields().length && !faults.length; i++) {
		const { type, value, options, checked, labels, ariaLabel } = fields()[i]
		const other = options ? [...options].find(option => option.value && option.value !== value)?.value : value + '1'
		if (other === undefined || (type === 'radio' && checked)) continue

		const name = ariaLabel ?? labels[0].textContent
		const restored = type === 'radio' ? fields().findIndex(field => field.type === 'radio' && field.checked) : i
		await set(i, other)
		if (!asks()) faults.push(name + ' would be discarded')
		await set(restored, value)
		if (asks()) faults.push(name + ' stays changed')
	}
	return faults
}`

// enterForm opens a form so that Back leads to another page of the same document.
func (p *page) enterForm(f form) {
	p.t.Helper()
	p.visit("/topology")
	eval[any](p, `url => {
		history.pushState(null, '', url)
		dispatchEvent(new PopStateEvent('popstate'))
	}`, p.origin+f.path)
	p.pressOpener(f)
	p.has(f.role, cmp.Or(f.field, f.first))
}

func (p *page) enterValue(f form, value string) {
	p.t.Helper()
	if f.role == "radio" {
		p.click(f.role, value)
	} else {
		p.typeInto(f.role, f.field, value)
	}
}

func (p *page) wantEntered(f form, value string) {
	p.t.Helper()
	if f.role == "radio" {
		p.evalOnElement(f.role, value, `() => { if (!this.checked) throw 'it is not chosen' }`)
	} else {
		p.hasValue(f.role, f.field, value)
	}
}

func (p *page) submitForm(f form) {
	p.t.Helper()
	if f.submit == "" {
		p.submitDialog()
	} else {
		p.activate("button", f.submit)
	}
}

// tryToLeave tries every way out of a form that has its second value, and stays each time.
func (p *page) tryToLeave(f form) {
	p.t.Helper()
	ways := []func(){p.goBack}
	if f.submit == "" {
		check(p.t, p.tab.Mouse.MoveTo(proto.Point{X: 5, Y: 500}))
		check(p.t, p.tab.Mouse.Click(proto.InputMouseButtonLeft, 1)) // outside the dialog, which does nothing

		// A browser lets a page refuse only the first of several Escapes.
		ways = append(ways, func() { p.press(input.Escape, input.Escape, input.Escape) }, func() { p.click("button", "Cancel") })
	} else {
		ways = append(ways, func() { p.click("link", "Alarms") })
	}
	for _, way := range ways {
		way()
		p.answer("Keep editing")
		p.wantEntered(f, f.second)
	}

	p.staysOnUnload.Store(true)
	defer p.staysOnUnload.Store(false)
	before := p.unloadQuestions.Load()
	eval[any](p, `() => void setTimeout(() => location.reload())`)
	polltest.Until(p.t, "the browser asks before the reload", func() bool { return p.unloadQuestions.Load() > before })
	p.wantEntered(f, f.second)
}

// failToSubmit submits a form while the server refuses it.
func (p *page) failToSubmit(f form) {
	p.t.Helper()
	p.interceptFetch("init.method !== 'GET' && (!isDryRun || url.includes('/load')) && !window.recovered",
		`Response.json({ error: { message: 'The server refused.' } }, { status: 400 })`)
	polltest.Until(p.t, "the refusal is shown", func() bool {
		p.submitForm(f) // a warning needs a second confirmation
		return strings.Contains(p.text(), "The server refused")
	})
	eval[any](p, `() => { window.recovered = true }`)
	p.wantEntered(f, f.second)
}

// loseSession ends the session while a form has its second value, and signs in again.
func (p *page) loseSession(f form, s *keyedServer) {
	p.t.Helper()
	check(p.t, proto.NetworkClearBrowserCookies{}.Call(p.tab))
	if f.submit == "" {
		p.submitForm(f)
	} else { // its button may be disabled by now, so make the page send another request
		p.click("button", "Live")
		p.click("button", "Paused")
	}
	p.see("Your session has ended")
	p.wantEntered(f, f.second)

	// Signing in on another tab sets the same cookie.
	eval[any](p, `async token => void await fetch('/api/session', { method: 'POST', headers: { Authorization: 'Bearer ' + token } })`,
		s.token.Secret.Reveal())
}

// startBench starts a development server, and returns the URL of its console.
func startBench(t *testing.T, args ...string) string {
	t.Helper()
	dev := &harness.Process{
		Args: append([]string{*binary, "dev", "--log-format=json"}, args...),
		Env:  []string{"QUEUES_LISTEN=" + anyPort, "QUEUES_ADMIN=" + anyPort},
	}
	check(t, dev.Serve())
	t.Cleanup(dev.Kill)
	return dev.AdminURL()
}

func TestEveryFormKeepsItsInputAndSavesNothingElse(t *testing.T) {
	wantEveryFormListed(t)
	s, _ := startWithForms(t)
	ordinary := s.open("/")
	bench := open(t, startBench(t), "/")

	for _, f := range forms {
		tab := ordinary
		if f.isOnBench {
			tab = bench
		}
		tab.run(f.name, func(t *testing.T, p *page) {
			p.enterForm(f)
			if faults := eval[[]string](p, unguardedScript); len(faults) > 0 {
				t.Errorf("changing each field and changing it back: %q", faults)
			}
			p.enterValue(f, f.first)
			p.goBack()
			p.answer("Discard")
			p.hasFocus("heading", "Topology")

			p.enterForm(f)
			p.enterValue(f, f.second)
			if f.complete != nil {
				f.complete(p)
			}
			if f.neighbor != "" {
				s.queues(f.neighbor)
			}
			p.tryToLeave(f)
			p.failToSubmit(f)
			if !f.isOnBench {
				p.loseSession(f, s)
			}

			p.submitForm(f)
			if f.wantShown != "" {
				p.see(f.wantShown)
			} else {
				p.awaitOutput(s, cmp.Or(f.show, "config export"), f.wantSaved)
			}
			if f.neighbor != "" {
				p.awaitConfiguration(s, f.wantKept)
			}
			p.waitUntil("no unsaved input", `() => dispatchEvent(new Event('beforeunload', { cancelable: true }))`)
		})
	}
}

func (c client) wantTags(queue string, want map[string]string) {
	c.t.Helper()
	var got struct{ Tags map[string]string }
	c.admin("GET", "/queues/"+queue, "", &got)
	if diff := gocmp.Diff(want, got.Tags); diff != "" {
		c.t.Errorf("the tags of %s differ (-want +got):\n%s", queue, diff)
	}
}

func TestSaveChangesOnlyWhatWasEdited(t *testing.T) {
	s := start(t, t.TempDir())
	tab := open(t, s.console, "/")

	tab.run("NameThatPassesThroughAColleaguesTag", func(t *testing.T, p *page) {
		c := s.forTest(t)
		c.create("tagged")
		p.visit("/q/tagged")
		p.click("button", "Add tags")
		c.call("TagQueue", "tagged", demo.Args{"Tags": map[string]string{"team": "shop"}})

		p.fill("textbox", "Name of tag 1", "team")
		p.click("button", "Keep my changes")
		p.fill("textbox", "Name of tag 1", "team-lead")
		p.seeNo("Saving replaces it")
		p.click("button", "Save")
		p.see("Updated the tags")
		c.wantTags("tagged", map[string]string{"team": "shop", "team-lead": ""})
	})

	tab.run("SavedValueReplacesOneEdit", func(t *testing.T, p *page) {
		c := s.forTest(t)
		c.create("shared")
		p.visit("/q/shared?settings=shared")
		p.fill("textbox", "Visibility timeout", "50s")
		p.fill("textbox", "Delivery delay", "3s")
		c.admin("PATCH", "/queues/shared", `{"settings":{"visibilityTimeoutSeconds":45}}`, nil)

		p.click("button", "Use the saved value")
		p.hasValue("textbox", "Visibility timeout", "45s")
		p.click("button", "Save")
		p.see("Updated the configuration")
		c.wantAttribute("shared", "VisibilityTimeout", "45")
		c.wantAttribute("shared", "DelaySeconds", "3")
	})

	tab.run("KeptRedrivePolicyIsTheOneInTheForm", func(t *testing.T, p *page) {
		c := s.forTest(t)
		c.create("dead")
		c.create("failing", "RedrivePolicy", redrivePolicy("dead", 3))
		p.visit("/q/failing?settings=failing")
		p.fill("spinbutton", "Maximum receives", "7")
		c.admin("PATCH", "/queues/failing", `{"settings":{"redrive":null}}`, nil)

		p.see("The saved value is now: Redrive policy none")
		p.click("button", "Keep my changes")
		p.see("What will happen")
		p.click("button", "Save")
		p.see("Updated the configuration")
		c.wantAttribute("failing", "RedrivePolicy", redrivePolicy("dead", 7))
	})

	tab.run("TrailingSpaceKeepsTheQueuesType", func(t *testing.T, p *page) {
		p.visit("/?new=1")
		p.fill("textbox", "Name", "x.fifo ")
		p.click("button", "Create x.fifo")
		p.see("Created x.fifo")
		s.forTest(t).wantAttribute("x.fifo", "FifoQueue", "true")
	})
}

func TestUpstreamFormKeepsAColleaguesProfile(t *testing.T) {
	aws := start(t, t.TempDir())
	aws.create("old")
	aws.admin("POST", "/queues?in=eu-west-1", `{"name":"old"}`, nil)
	profiles := filepath.Join(t.TempDir(), "credentials")
	check(t, os.WriteFile(profiles, []byte("[theirs]\naws_access_key_id=server\naws_secret_access_key=any\n"), 0o600))
	s := startWithEnv(t, []string{"AWS_ACCESS_KEY_ID=server", "AWS_SECRET_ACCESS_KEY=any", "AWS_SHARED_CREDENTIALS_FILE=" + profiles}, t.TempDir())
	s.create("jobs")
	attach := func(profile string) {
		s.admin("PUT", "/queues/jobs/upstream", fmt.Sprintf(`{"url":"%s/000000000000/old","region":"us-east-1","profile":%q}`, aws.Endpoint, profile), nil)
	}
	attach("")

	p := open(t, s.console, "/q/jobs")
	p.click("button", "Edit credentials")
	attach("theirs")
	p.fill("textbox", "Region", "eu-west-1")
	p.see("AWS profile theirs The form now shows that value")
	p.click("button", "Save")
	p.see("Updated the upstream")

	var got struct{ Profile, Region string }
	s.admin("GET", "/queues/jobs/upstream", "", &got)
	if got.Profile != "theirs" || got.Region != "eu-west-1" {
		t.Errorf("the upstream is %+v, want the colleague's profile and the new region", got)
	}
}

func TestChangeWithinADialogKeepsTheInput(t *testing.T) {
	s := start(t, t.TempDir())
	s.deadLetter("jobs", `{"Type":"Notification","MessageId":"1","TopicArn":"arn:aws:sns:us-east-1:000000000000:orders","Message":"{\"kind\":\"bad\"}"}`)
	s.admin("POST", "/topics", `{"name":"orders"}`, nil)
	tab := open(t, s.console, "/")

	tab.run("RawBody", func(_ *testing.T, p *page) {
		p.visit("/q/jobs-dlq")
		p.click("button", "Edit and redrive")
		p.fill("textbox", "Payload.*", "edited")
		p.click("button", "Edit the raw body instead")
		p.auditAs("Question")
		p.answer("Keep editing")
		p.hasValue("textbox", "Payload.*", "edited")

		p.click("button", "Edit the raw body instead")
		p.answer("Discard")
		p.has("textbox", "Message body")
	})

	tab.run("Load", func(_ *testing.T, p *page) {
		p.visit("/q/jobs?send=jobs")
		p.fill("textbox", "Message body", "typed")
		p.click("button", "Load saved messages")
		p.click("button", "Type a message")
		p.hasValue("textbox", "Message body", "typed")
	})

	for name, isLoad := range map[string]bool{"File": false, "FileToLoad": true} {
		tab.run(name, func(_ *testing.T, p *page) {
			p.visit("/q/jobs?send=jobs")
			p.fill("textbox", "Message body", "typed")
			if isLoad {
				p.click("button", "Load saved messages")
			}
			p.chooseFile("saved.txt", "saved")
			p.answer("Keep editing")
			if isLoad {
				p.click("button", "Type a message")
			}
			p.hasValue("textbox", "Message body", "typed")

			p.chooseFile("saved.txt", "saved")
			p.answer("Discard")
			p.see("saved.txt")
		})
	}

	tab.run("InnerMessage", func(_ *testing.T, p *page) {
		p.visit("/t/orders")
		p.click("button", "Publish message")
		p.fill("textbox", "Subject.*", "mine")
		p.fill("textbox", "Message body", `{"Type":"Notification","MessageId":"1","TopicArn":"arn:aws:sns:us-east-1:000000000000:orders","Message":"inner"}`)
		p.click("button", "Use the inner message")
		p.answer("Keep editing")
		p.hasValue("textbox", "Subject.*", "mine")

		p.click("button", "Use the inner message")
		p.answer("Discard")
		p.hasValue("textbox", "Message body", "inner")
	})

	tab.run("DeletedSelection", func(t *testing.T, p *page) {
		s.forTest(t).deadLetter("sorted", `{"n":1}`, `{"n":2}`)
		p.visit("/q/sorted-dlq?where=n%3D1")
		p.fill("textbox", "New value", "9")
		p.click("button", "Delete")
		p.click("checkbox", "Download the messages first")
		p.fill("textbox", ".*to confirm.*", "sorted-dlq")
		p.click("button", "Delete 1")
		p.see("Deleted 1 message")

		p.click("checkbox", "Select all 1")
		p.hasValue("textbox", "New value", "9")
	})

	tab.run("TypingDuringASlowSend", func(_ *testing.T, p *page) {
		p.visit("/q/jobs?send=jobs")
		p.fill("textbox", "Message body", "first")
		p.holdRequests("init.method === 'POST'")
		p.click("button", "Send")
		p.fill("textbox", "Message body", "second")
		eval[any](p, `() => release()`)
		p.answer("Keep editing")
		p.hasValue("textbox", "Message body", "second")
	})

	tab.run("EndpointType", func(_ *testing.T, p *page) {
		p.visit("/t/orders")
		p.click("button", "Create subscription")
		p.selectByValue("Endpoint type", "function")
		p.fill("textbox", "Function", "resize")
		p.selectByValue("Endpoint type", "queue")
		p.selectByValue("Endpoint type", "function")
		p.hasValue("textbox", "Function", "resize")
	})

	tab.run("Metric", func(_ *testing.T, p *page) {
		p.visit("/alarms")
		p.click("button", "Create alarm")
		p.selectByValue("Metric", "ApproximateNumberOfMessagesVisible")
		p.fill("spinbutton", "Threshold", "12")
		p.selectByValue("Metric", "NumberOfMessagesSent")
		p.hasValue("spinbutton", "Threshold", "12")
	})

	tab.run("BlankName", func(_ *testing.T, p *page) {
		p.visit("/?new=1")
		p.fill("textbox", "Name", "  ")
		p.press(input.Enter)
		p.see("name cannot be empty")
		p.hasValue("textbox", "Name", "  ")
	})

	tab.run("DeletedQueue", func(t *testing.T, p *page) {
		c := s.forTest(t)
		c.create("brief")
		p.visit("/q/brief?settings=brief")
		p.fill("textbox", "Visibility timeout", "50s")
		p.click("button", "Delete queue")
		p.answer("Keep editing")

		c.call("DeleteQueue", "brief", demo.Args{})
		p.see("Queue brief not found")
		p.click("button", "Save")
		p.see("There is no such queue")
		p.hasValue("textbox", "Visibility timeout", "50s")
	})

	tab.run("NewRowGetsTheFocus", func(_ *testing.T, p *page) {
		p.visit("/q/jobs?send=jobs")
		p.activate("button", "Add attribute")
		p.hasFocus("textbox", "Attribute")
		p.activate("button", "Remove the attribute.*")
		p.hasFocus("button", "Add attribute")

		p.visit("/q/jobs")
		p.activate("button", "Add tags")
		p.activate("button", "Add tag")
		p.hasFocus("textbox", "Name of tag 2")
	})
}
