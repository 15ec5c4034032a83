package cli_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"queues/cmd/queues/server"
	"queues/engine/base/polltest"
)

// wantDelivery publishes to the topic orders, and checks whether a queue gets the message.
func (f *fixture) wantDelivery(queue string, want bool) {
	f.t.Helper()
	f.mustRun("purge --yes "+queue, "topic publish orders m")
	if want {
		f.wantVisible(queue, 1)
	} else {
		f.wantVisible(queue, 0)
	}
}

func TestFileWithoutOwnerEndsNothingOfAnotherFile(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.mustRun("config apply " + savedConfig(t, `{queues: {jobs: {consumer: {url: "http://127.0.0.1:1/hook"}}, billing: },
  topics: {orders: {subscriptions: [{queue: billing}]}}}`))
	other := savedConfig(t, "{queues: {jobs: , billing: , audit: }, topics: {orders: {subscriptions: [{queue: audit}]}}}")

	for _, command := range []string{"config apply --table", "config apply --table --revoke", "config apply --table --force"} {
		w.run(piped(""), command, other).wantExit(1, "consumer is kept", "this subscriber is kept", `give that file an "owner"`)
	}
	w.run(typed("n\n"), "config apply", other).wantExit(1, "may be somebody else's", "consumer of jobs")

	w.wantDelivery("billing", true)
	w.wantDelivery("audit", true)
	w.run(piped(""), "consumer list").wantExit(0, "127.0.0.1:1")
}

func TestAddingAnOwnerDoesNotHideRemovedAccess(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.mustRun("config apply " + savedConfig(t, `queues: {jobs: {consumer: {url: "http://127.0.0.1:1/hook"},
  policy: {Statement: [{Effect: Allow, Principal: {AWS: "111122223333"}, Action: "sqs:ReceiveMessage", Resource: "*"}]}}}`))
	file := savedConfig(t, "{owner: shop, queues: {jobs: }}")

	w.run(piped(""), "config apply --table --prune", file).wantExit(1, "consumer is kept", "Policy is kept", "--revoke --force")
	w.run(piped(""), "config plan --check", file).wantExit(1, "differs")

	w.run(piped(""), "config apply --table --revoke --force", file).wantExit(0, "update jobs", "Policy: ", "consumer: ")
	w.run(piped(""), "config plan --check", file).wantExit(0)
}

func TestRenamedQueueIsUnsubscribedWithoutForce(t *testing.T) {
	t.Parallel()
	const text = "{owner: shop, queues: {%s: , jobs: {%s}}, topics: {orders: {subscriptions: [{queue: %[1]s}]}}}"
	for name, end := range map[string]func(w *fixture, file string){
		"Flag": func(w *fixture, file string) {
			w.run(piped(""), "config apply --table --revoke", file).wantExit(0, "consumer: ")
		},
		"Answer": func(w *fixture, file string) {
			w.run(typed("y\n"), "config apply", file).wantExit(0, "subscriber queue old of topic orders", "consumer of jobs", "consumer: ")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newFixture(t, server.Config{})
			w.mustRun("config apply " + savedConfig(t, fmt.Sprintf(text, "old", `consumer: {url: "http://127.0.0.1:1/hook"}`)))
			file := savedConfig(t, fmt.Sprintf(text, "new", ""))

			w.run(piped(""), "config apply --table", file).wantExit(1, "create new", "--revoke", "still in effect")
			w.wantDelivery("old", true)

			end(w, file)
			w.wantDelivery("old", false)
			w.wantDelivery("new", true)
		})
	}
}

// subscriberEndpoint is an HTTP subscriber that the test confirms.
type subscriberEndpoint struct {
	url    string
	tokens chan string
	// messages has the received messages as its keys.
	messages sync.Map
}

func newSubscriberEndpoint(t *testing.T) *subscriberEndpoint {
	e := &subscriberEndpoint{tokens: make(chan string, 10)}
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body struct{ Type, Token, Message string }
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}

		if body.Type == "SubscriptionConfirmation" {
			e.tokens <- body.Token
		}
		e.messages.Store(body.Message, true)
	}))
	t.Cleanup(s.Close)
	e.url = s.URL
	return e
}

func (f *fixture) confirmSubscription(token string) {
	f.t.Helper()
	if status := f.sns("ConfirmSubscription", "TopicArn="+ordersARN, "Token="+token); status != http.StatusOK {
		f.t.Fatalf("ConfirmSubscription returned %d, want 200", status)
	}
}

func (e *subscriberEndpoint) awaitMessage(t *testing.T, message string) {
	t.Helper()
	polltest.Until(t, "the delivery of "+message, func() bool {
		_, ok := e.messages.Load(message)
		return ok
	})
}

func TestChangedURLLosesNoPublish(t *testing.T) {
	t.Parallel()
	const text = `{owner: shop, topics: {orders: {subscriptions: [{url: "%s"}]}}}`
	for _, flags := range []string{"--revoke", "--revoke --force", "--prune --force"} {
		t.Run(strings.ReplaceAll(flags, "-", ""), func(t *testing.T) {
			t.Parallel()
			w := newFixture(t, server.Config{})
			old := newSubscriberEndpoint(t)
			replacement := newSubscriberEndpoint(t)
			w.mustRun("config apply " + savedConfig(t, fmt.Sprintf(text, old.url)))
			w.confirmSubscription(<-old.tokens)

			apply := w.run(piped(""), "config apply --table "+flags, savedConfig(t, fmt.Sprintf(text, replacement.url)))
			token := <-replacement.tokens
			w.mustRun("topic publish orders during")
			old.awaitMessage(t, "during")

			w.confirmSubscription(token)
			apply.wantExit(0, "delete subscriber "+old.url)
			w.mustRun("topic publish orders after")
			replacement.awaitMessage(t, "after")
		})
	}
}
