//go:build external

package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/go-rod/rod/lib/input"
)

// publishedFate publishes a message to the topic orders, and returns the queues that hold it.
func publishedFate(queues ...string) func(*keyedServer) string {
	return func(s *keyedServer) string {
		s.queues("topic publish orders order-7")
		return s.holders("order-7", queues...)
	}
}

// confirmDialog waits for an effect in the open dialog, submits the dialog, and waits until it has closed.
func (p *page) confirmDialog(effect string) {
	p.t.Helper()
	p.see(effect)
	p.submitDialog()
	p.seeNoDialog()
}

func TestTopicActionsHaveTheSameResult(t *testing.T) {
	subscribed := []string{"topic create orders", "create billing", "topic subscribe orders billing"}
	const policy = `{"Statement":[{"Effect":"Deny","Principal":"*","Action":"sns:DeleteTopic","Resource":"*"}]}`
	testSameResults(t, []sameResult{{
		name:  "Subscribe",
		given: []string{"topic create orders", "create billing"},
		path:  "/t/orders",
		inConsole: func(p *page) {
			p.click("button", "Create subscription")
			p.selectByLabel("Queue", "billing")
			p.confirmDialog("The policy of the queue billing gets a statement")
		},
		command:  "topic subscribe orders billing",
		fate:     publishedFate("billing"),
		wantFate: "billing",
	}, {
		name:  "SetDeadLetterQueue",
		given: []string{"topic create orders", "create dead", "topic subscribe orders gone --force"},
		path:  "/t/orders",
		inConsole: func(p *page) {
			p.click("button", "Edit the subscription of .*")
			p.selectByLabel("Dead-letter queue.*", "dead")
			p.confirmDialog("The policy of the queue dead gets a statement")
		},
		command:  "topic subscribe orders gone --force --dlq dead",
		fate:     publishedFate("dead"),
		wantFate: "dead",
	}, {
		name:  "Unsubscribe",
		given: subscribed,
		path:  "/t/orders",
		inConsole: func(p *page) {
			p.click("button", "Unsubscribe")
			p.confirmDialog("no new messages to the queue billing")
		},
		command: "topic unsubscribe orders billing --yes",
		fate:    publishedFate("billing"),
	}, {
		name:  "DeleteTopic",
		given: append(subscribed, "topic publish orders order-7"),
		path:  "/t/orders",
		inConsole: func(p *page) {
			p.click("button", "Delete")
			p.fill("textbox", "Type orders to confirm", "orders")
			p.confirmDialog("The subscription of the queue billing is deleted")
		},
		command:  "topic delete orders --yes",
		fate:     func(s *keyedServer) string { return s.holders("order-7", "billing") },
		wantFate: "billing",
	}, {
		name:  "CreateTopic",
		given: []string{"create billing"},
		path:  "/topics",
		inConsole: func(p *page) {
			p.click("button", "Create topic")
			p.fill("textbox", "Name", "orders")
			p.press(input.Enter)
			p.see("Created orders")
		},
		command: "topic create orders",
		fate: func(s *keyedServer) string {
			s.queues("topic subscribe orders billing")
			return publishedFate("billing")(s)
		},
		wantFate: "billing",
	}, {
		name:  "Tag",
		given: subscribed,
		path:  "/t/orders",
		inConsole: func(p *page) {
			p.click("button", "Add tags")
			p.fill("textbox", "Name of tag 1", "team")
			p.fill("textbox", "Value of tag 1", "shop")
			p.click("button", "Save")
			p.see("Updated the tags")
		},
		command:  "topic update orders --tag team=shop",
		fate:     publishedFate("billing"),
		wantFate: "billing",
	}, {
		name:  "Policy",
		given: subscribed,
		path:  "/t/orders",
		inConsole: func(p *page) {
			p.click("button", "Access policy.*")
			p.fill("textbox", "Policy .JSON.*", policy)
			p.confirmDialog("What will happen")
		},
		command:  "topic update orders --topic-attribute Policy=" + policy,
		fate:     publishedFate("billing"),
		wantFate: "billing",
	}, {
		name:  "Dismiss",
		given: []string{"topic create orders", "topic subscribe orders gone --force", "topic publish orders m"},
		path:  "/t/orders",
		inConsole: func(p *page) {
			p.click("button", "Dismiss")
			p.see("Dismissed")
		},
		command:  "topic update orders --dismiss",
		fate:     finds("topic show orders", `"dismissible":true`),
		wantFate: "absent",
	}})
}

func TestPushActionsHaveTheSameResult(t *testing.T) {
	requests := make(chan *http.Request, 10)
	endpoint := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { requests <- r }))
	defer endpoint.Close()

	pushed := []string{"create jobs", "consumer create jobs --batch-timeout 0 --url " + endpoint.URL + "/old"}
	pushedTo := func(s *keyedServer) string {
		s.queues("send jobs job-7")
		return (<-requests).URL.Path
	}
	signatures := func(s *keyedServer) string {
		s.queues("send jobs job-7")
		return fmt.Sprint(len(strings.Fields((<-requests).Header.Get("Webhook-Signature"))), " signatures")
	}
	holders := func(s *keyedServer) string {
		s.queues("send jobs job-7")
		return s.holders("job-7", "jobs")
	}

	testSameResults(t, []sameResult{{
		name:  "Create",
		given: []string{"create jobs"},
		path:  "/q/jobs",
		inConsole: func(p *page) {
			p.click("button", "Push to a URL")
			p.fill("textbox", "URL", endpoint.URL+"/new")
			p.fill("textbox", "Batch timeout", "0")
			p.click("button", "Subscribe")
			p.see("whsec_")
		},
		command:  "consumer create jobs --batch-timeout 0 --url " + endpoint.URL + "/new",
		fate:     pushedTo,
		wantFate: "/new",
	}, {
		name:  "Update",
		given: pushed,
		path:  "/q/jobs/c/subscription",
		inConsole: func(p *page) {
			p.click("button", "Edit")
			p.fill("textbox", "URL", endpoint.URL+"/new")
			p.confirmDialog("finish with the old settings")
		},
		command:  "consumer update jobs --url " + endpoint.URL + "/new",
		fate:     pushedTo,
		wantFate: "/new",
	}, {
		name:  "Delete",
		given: pushed,
		path:  "/q/jobs/c/subscription",
		inConsole: func(p *page) {
			p.click("button", "Unsubscribe")
			p.confirmDialog("The messages stay in the queue")
		},
		command:  "consumer delete jobs --yes",
		fate:     holders,
		wantFate: "jobs",
	}, {
		name:  "Pause",
		given: pushed,
		path:  "/q/jobs/c/subscription",
		inConsole: func(p *page) {
			p.click("button", "Pause")
			p.has("button", "Resume")
		},
		command:  "consumer pause jobs",
		fate:     holders,
		wantFate: "jobs",
	}, {
		name:  "Resume",
		given: slices.Concat(pushed, []string{"consumer pause jobs"}),
		path:  "/q/jobs/c/subscription",
		inConsole: func(p *page) {
			p.click("button", "Resume")
			p.has("button", "Pause")
		},
		command:  "consumer resume jobs",
		fate:     pushedTo,
		wantFate: "/old",
	}, {
		name:  "RotateSecret",
		given: pushed,
		path:  "/q/jobs/c/subscription",
		inConsole: func(p *page) {
			p.click("button", "Rotate signing secret")
			p.click("button", "Rotate secret")
			p.see("whsec_")
		},
		command:  "consumer update jobs --rotate-secret",
		fate:     signatures,
		wantFate: "2 signatures",
	}})
}

func TestSubscriptionDialogDoesNotOverwriteAColleague(t *testing.T) {
	s := startKeyed(t, "topic create orders", "create billing", "topic subscribe orders billing")
	p := s.open("/t/orders")
	p.click("button", "Edit the subscription of .*")
	s.queues("topic subscribe orders billing --filter by=them")

	p.fill("textbox", "Filter policy - optional", `{"by":["me"]}`)
	p.pressCtrl(input.Enter)
	p.see("The saved value is now: Filter policy .*them")
	if got := s.queues("config export"); !strings.Contains(got, "them") {
		t.Errorf("the configuration is\n%s\nwant the colleague's filter", got)
	}
}
