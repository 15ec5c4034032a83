//go:build external

package console

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"queues/engine/auth/keyring"
)

func TestNewTeamStartsInTheConsole(t *testing.T) {
	webhook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(webhook.Close)
	s := start(t, t.TempDir())
	s.deadLetter("billing", slices.Repeat([]string{"job"}, 200)...)

	keys := filepath.Join(t.TempDir(), "keys.yaml")
	issue := func(name, role, pattern string) keyring.Issued {
		roles := keyring.Roles{Names: []string{role}, Queues: []string{pattern}, Topics: []string{pattern}}
		token, err := keyring.Issue(keys, keyring.Request{Account: "000000000000", Name: name, Token: true, Roles: roles, Now: time.Now()})
		check(t, err)
		return token
	}
	admin := issue("shipping", "admin", "shipping*")
	oncall := issue("alice", "oncall", "billing*")
	s.restart("--keys="+keys, "--push-to=127.0.0.1/32")

	p := open(t, s.console, "/alarms")
	p.signIn(admin)
	p.click("button", "Create alarm")
	p.fill("textbox", "Webhook URL", webhook.URL)
	p.seeNo("needs the operator role")
	p.fill("textbox", "Queue name.*", "shipping*")
	p.submitDialog()
	p.click("button", "Done")
	p.see("shipping-problems")
	p.has("button", "Create channel")
	p.seeNo("Limited access")

	p.visit("/topics")
	p.click("button", "Create topic")
	p.fill("textbox", "Name", "shipping-events")
	p.submitDialog()
	p.see("Created shipping-events")
	p.seeNo("Limited access")

	p.visit("/")
	p.see("Replace jobs with a queue name")
	p.click("button", "Create queue")
	p.fill("textbox", "Name", "shipping-jobs")
	p.submitDialog()
	p.see("Created shipping-jobs")

	p.click("button", "Sign out")
	p.signIn(oncall)
	for path, text := range map[string]string{"/": "Send message", "/topics": "No topics", "/alarms": "No alarms"} {
		p.visit(path)
		p.see("Limited access", text)
		if _, err := p.findElement("button", "Create.*"); !errors.Is(err, errAbsent) {
			t.Errorf("%s: looking for a Create button as oncall returned %v, want errAbsent", path, err)
		}
	}

	p.visit("/q/billing-dlq?all=1")
	p.see("200 messages will be sent back")
	p.selectByValue("Rate", "1")
	p.click("button", "Redrive 200")
	p.click("button", "Stop")
	p.see("then stopped")
}
