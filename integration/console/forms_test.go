//go:build external

package console

import (
	"regexp"
	"strings"
	"testing"

	"github.com/go-rod/rod/lib/input"

	"queues/engine/base/polltest"
)

// form is a dialog with a preview, and one of its fields.
type form struct {
	name   string
	path   string
	opener string
	role   string
	field  string
	// first and second are two valid values of the field.
	first  string
	second string
	// hasNoEffects is true if the preview only validates the form.
	hasNoEffects bool
	// colleague is a command that changes the same field. It is empty if the form creates something.
	colleague string
	// wantConflict is the label and the value that the dialog then shows.
	wantConflict string
	// wantSaved is part of the exported configuration once the second value is saved.
	wantSaved string
}

var forms = []form{
	{
		name:         "Queue",
		path:         "/q/jobs?settings=jobs",
		role:         "textbox",
		field:        "Visibility timeout",
		first:        "50s",
		second:       "77s",
		colleague:    "update jobs --visibility-timeout 45s",
		wantConflict: "Visibility timeout 45s",
		wantSaved:    "77|1m17s",
	},
	{
		name:         "Tags",
		path:         "/t/orders",
		opener:       "Edit tags",
		role:         "textbox",
		field:        "Value of tag 1",
		first:        "red",
		second:       "green",
		colleague:    "topic update orders --tag team.name=blue",
		wantConflict: "Tag team.name blue",
		wantSaved:    "green",
	},
	{
		name:         "Topic",
		path:         "/t/orders",
		opener:       "Edit",
		role:         "textbox",
		field:        "Display name.*",
		first:        "One",
		second:       "Mine",
		colleague:    "topic update orders --topic-attribute DisplayName=Theirs",
		wantConflict: "Display name Theirs",
		wantSaved:    "Mine",
	},
	{
		name:         "Subscription",
		path:         "/t/orders",
		opener:       "Edit the subscription of .*",
		role:         "textbox",
		field:        "Filter policy - optional",
		first:        `{"by":["one"]}`,
		second:       `{"by":["myself"]}`,
		colleague:    "topic subscribe orders jobs --filter by=them",
		wantConflict: "Filter policy .*them",
		wantSaved:    "myself",
	},
	{
		name:         "PushSetting",
		path:         "/q/pushed/c/subscription",
		opener:       "Edit",
		role:         "spinbutton",
		field:        "Maximum concurrency",
		first:        "2",
		second:       "93",
		colleague:    "consumer update pushed --max-concurrency 4",
		wantConflict: "Maximum concurrency 4",
		wantSaved:    "93",
	},
	{
		name:         "PushURL",
		path:         "/q/pushed/c/subscription",
		opener:       "Edit",
		role:         "textbox",
		field:        "URL",
		first:        "http://127.0.0.1:1/a",
		second:       "http://127.0.0.1:1/mine",
		colleague:    "consumer update pushed --url http://127.0.0.1:1/theirs",
		wantConflict: "URL http://127.0.0.1:1/theirs",
		wantSaved:    "/mine",
	},
	{
		name:         "Alarm",
		path:         "/alarms",
		opener:       "Edit",
		role:         "spinbutton",
		field:        "Threshold",
		first:        "6",
		second:       "861",
		hasNoEffects: true,
		colleague:    "alarm update deep --above 9",
		wantConflict: "Condition .*Greater than: 9",
		wantSaved:    "861",
	},
	{
		name:         "NewQueue",
		path:         "/?new=1",
		role:         "textbox",
		field:        "Name",
		first:        "one",
		second:       "fresh",
		hasNoEffects: true,
		wantSaved:    "fresh",
	},
	{
		name:      "NewTopic",
		path:      "/topics",
		opener:    "Create topic",
		role:      "textbox",
		field:     "Name",
		first:     "one",
		second:    "news",
		wantSaved: "news",
	},
	{
		name:      "NewPush",
		path:      "/q/jobs",
		opener:    "Push to a URL",
		role:      "textbox",
		field:     "URL",
		first:     "http://127.0.0.1:1/a",
		second:    "http://127.0.0.1:1/added",
		wantSaved: "/added",
	},
}

// awaitConfiguration waits until the server's exported configuration matches a pattern.
func (p *page) awaitConfiguration(s *keyedServer, pattern string) {
	p.t.Helper()
	polltest.Until(p.t, "a configuration with "+pattern, func() bool { return regexp.MustCompile(pattern).MatchString(s.queues("config export")) })
}

// TestFormsSurviveAFailingPreviewAndAConcurrentEdit uses only the keyboard.
func TestFormsSurviveAFailingPreviewAndAConcurrentEdit(t *testing.T) {
	s := startKeyed(t, "create jobs", "create pushed", "consumer create pushed --url http://127.0.0.1:1/",
		"topic create orders --tag team.name=shop", "topic subscribe orders jobs", "topic create ops", "topic subscribe ops jobs",
		"alarm channel create team --topic ops",
		"alarm create deep --queue jobs --metric ApproximateNumberOfMessagesVisible --above 5 --notify team")
	tab := s.open("/")

	for _, f := range forms {
		tab.run(f.name, func(_ *testing.T, p *page) {
			p.visit(f.path)
			if f.opener != "" {
				p.activate("button", f.opener)
			}
			p.typeInto(f.role, f.field, f.first)
			if !f.hasNoEffects {
				p.see("What will happen")
			}

			p.interceptFetch("isDryRun && !window.recovered", `Response.json({ error: { message: 'The preview failed.' } }, { status: 400 })`)
			p.typeInto(f.role, f.field, f.second)
			p.see("The preview failed")
			p.seeNo("What will happen")
			eval[any](p, `() => { window.recovered = true }`)

			if f.colleague != "" {
				s.queues(f.colleague)
				p.pressCtrl(input.Enter)
				p.see("The saved value is now: " + f.wantConflict)
				p.activate("button", "Keep my changes")
				p.see("Saving replaces it")
				if !f.hasNoEffects {
					p.see("What will happen")
				}
			}
			p.submitDialog()
			p.awaitConfiguration(s, f.wantSaved)
		})
	}
}

func TestChannelFormContinuesAfterAConcurrentEdit(t *testing.T) {
	s := startKeyed(t, "topic create one", "topic create theirs", "topic create mine", "create pager", "topic subscribe mine pager",
		"topic subscribe one pager", "topic subscribe theirs pager",
		"alarm channel create team --topic one")
	p := s.open("/alarms")
	p.activate("button", "Edit")
	p.typeInto("textbox", "Webhook URL or topic name", "mine")

	s.queues("alarm channel update team --topic theirs")
	p.see("The saved value is now: Webhook URL or topic name Hidden")
	p.auditAs("Conflict")
	p.activate("button", "Keep my changes")
	p.see("Saving replaces it", "What will happen")
	p.submitDialog()
	p.awaitConfiguration(s, "topic: mine")
}

func TestPushFormSavesTheBatchThatItShows(t *testing.T) {
	s := startKeyed(t, "create jobs", "consumer create jobs --url http://127.0.0.1:1/ --format sqsd")
	p := s.open("/q/jobs/c/subscription")

	p.click("button", "Edit")
	p.selectByValue("Format", "queues")
	p.fill("spinbutton", "Batch size", "7")
	p.selectByValue("Format", "sqsd")
	p.click("button", "Save")
	p.seeNoDialog()

	p.click("button", "Edit")
	p.selectByValue("Format", "queues")
	p.hasValue("textbox", "Batch timeout", "0s")
	p.click("button", "Save")
	p.seeNoDialog()
	p.visit("/q/jobs/c/subscription")
	p.click("button", "Edit")
	p.hasValue("combobox", "Format", "queues")
	p.hasValue("textbox", "Batch timeout", "0s")
}

func TestNoticeRestoresThePolicyThatASubscriptionNeeds(t *testing.T) {
	s := startKeyed(t, "topic create orders", "create billing", "topic subscribe orders billing --filter by=us")
	p := s.open("/t/orders")
	if got := p.fetch("PATCH", "/api/queues/billing", `{"attributes":{"Policy":""},"accept":["topic:orders"]}`); got != 200 {
		t.Fatalf("removing the policy: got the status %d, want 200", got)
	}

	p.click("button", "Allow the topic")
	p.see("The policy of the queue billing gets a statement")
	p.click("button", "Allow")
	p.see("Allowed the topic")

	s.queues("topic publish orders wanted --attribute by=us")
	s.queues("topic publish orders filtered --attribute by=them")
	if got := s.queues("show billing"); !strings.Contains(got, "wanted") || strings.Contains(got, "filtered") {
		t.Errorf("billing has\n%s\nwant only the message that matches the filter", got)
	}
}

func TestAllowingATopicDoesNotRestoreARemovedSubscription(t *testing.T) {
	s := startKeyed(t, "topic create orders", "create billing", "topic subscribe orders billing --filter by=us")
	p := s.open("/t/orders")
	if got := p.fetch("PATCH", "/api/queues/billing", `{"attributes":{"Policy":""},"accept":["topic:orders"]}`); got != 200 {
		t.Fatalf("removing the policy: got the status %d, want 200", got)
	}
	p.click("button", "Allow the topic")
	p.see("The policy of the queue billing gets a statement")

	s.queues("topic unsubscribe orders billing --yes")
	p.click("button", "Allow")
	p.see("(?i)subscription.*(not exist|not found|no such)|no subscription")

	if got := s.queues("topic show orders"); strings.Contains(got, "billing") {
		t.Errorf("the topic is\n%s\nwant no subscription of billing", got)
	}
}

func TestLoadNamesTheMessagesOfALostResponse(t *testing.T) {
	s := start(t, t.TempDir())
	s.create("a")
	p := open(t, s.console, "/q/a?send=a")
	p.interceptFetch(`url.includes('/api/load') && !isDryRun && (window.parts = (window.parts ?? 0) + 1) === 2`,
		`send().then(() => Promise.reject(new TypeError('lost')))`)

	// A part of 128 KiB holds 127 whole lines of 1 KiB, because the start of the next line must be in it too.
	p.chooseFile("saved.jsonl", strings.Repeat(`{"body":"`+strings.Repeat("x", 1012)+`"}`+"\n", 300))
	p.click("button", "Load")
	p.see("Messages 128 to 254 of the file may have been sent")
	p.hasValue("spinbutton", "Messages to skip", "")
	s.awaitCount("a", 254)

	p.fill("spinbutton", "Messages to skip", "254")
	p.click("button", "Load")
	p.see("Sent 46 messages")
	s.awaitCount("a", 300)
}
