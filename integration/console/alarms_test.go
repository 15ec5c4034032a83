//go:build external

package console

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/go-rod/rod/lib/input"
)

func TestCreateSilenceAndDeleteAlarm(t *testing.T) {
	var down atomic.Bool
	fired := make(chan struct{}, 10)
	webhook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case down.Load():
			w.WriteHeader(http.StatusNotFound)
		case strings.Contains(string(body), "Alarm visible is firing"):
			fired <- struct{}{}
		}
	}))
	t.Cleanup(webhook.Close)
	s := start(t, t.TempDir())
	s.create("payments")
	s.send("payments", "first", "second")

	p := open(t, s.console, "/")
	p.click("link", "Alarms")
	p.see("No alarms yet")

	p.click("button", "Create alarm")
	p.selectByLabel("Metric", "Messages available")
	p.fill("spinbutton", "Threshold", "1")
	p.fill("textbox", "For at least", "0s")
	p.fill("textbox", "Webhook URL.*", webhook.URL+"/T0K3N")
	p.picture("dialog")
	p.click("button", "Create alarm")
	p.see("The test notification reached the webhook", "Save the signing secret", "whsec_")
	p.click("button", "Done")
	p.see("1 alarm is firing", "Any queue: Messages available above 1. Notifies webhook", "payments since .*: 2 messages are available", "webhook OK "+webhook.URL)
	p.seeNo("T0K3N")
	<-fired

	p.click("button", "Silence…")
	p.see("New problems are not notified until the alarm is resolved", "still told when it ends")
	p.audit()
	p.pressCtrl(input.Enter)
	p.see("Silenced by admin until the alarm is resolved")
	p.seeNoDialog()

	down.Store(true)
	p.click("button", "Send test")
	p.see("The test notification failed: .*404", "webhook failing")
	p.picture("firing")
	p.audit()

	p.click("button", "Unsilence")
	p.seeNo("Silenced by")

	p.click("button", "Create alarm")
	p.has("checkbox", "webhook .*")
	p.selectByLabel("Metric", "Age of oldest message")
	p.click("button", "Create alarm")
	p.see("oldest OK .*Age of oldest message above 10 min. Notifies webhook")
	p.seeNoDialog()

	s.admin("DELETE", "/alarms/oldest", "", nil)
	p.seeNo("queue: Age of oldest message above")
	s.admin("PATCH", "/alarms/visible", `{"notify":[],"accept":["channel:webhook"]}`, &struct{}{})
	s.admin("DELETE", "/channels/webhook", "", nil)
	p.see("A channel is a webhook")

	p.click("button", "Edit")
	p.fill("spinbutton", "Threshold", "2")
	p.click("button", "Update visible")
	p.see("No alarm is firing")

	p.click("button", "Delete…")
	p.click("button", "Delete permanently")
	p.see("No alarms yet")
}
