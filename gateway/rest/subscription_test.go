package rest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
)

// goneEndpoint responds to every delivery with status 410.
type goneEndpoint struct{}

func (g goneEndpoint) Target(subscription.Subscription) consumer.Target { return g }
func (g goneEndpoint) Reserve(context.Context) (consumer.Slot, error)   { return g, nil }
func (goneEndpoint) Cancel()                                            {}

func (goneEndpoint) Deliver(context.Context, consumer.Batch) consumer.Result {
	return consumer.Result{Kind: consumer.Failed, Status: 410, Text: "it is gone"}
}

func (goneEndpoint) CheckEndpoint(endpoint string, _ bool) error {
	if !strings.HasPrefix(endpoint, "https:") {
		return errors.New("the endpoint must use HTTPS")
	}
	return nil
}

func (e *env) subscriptions(log *slog.Logger) *subscription.Service {
	consumers := consumer.New(e.engine, consumer.Options{Log: log})
	if err := consumers.Start(e.t.Context()); err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { consumers.Stop(e.t.Context()) })
	return subscription.New(e.engine, subscription.Options{
		Consumers:  consumers,
		Pusher:     goneEndpoint{},
		Log:        log,
		IsOperator: func(context.Context, engine.Principal) bool { return false },
	})
}

// wantSubscription compares a response with a golden file that was written by hand.
func (r response) wantSubscription(name string) {
	r.t.Helper()
	var want bytes.Buffer
	text, err := os.ReadFile("testdata/subscription/" + name + ".json")
	if err = errors.Join(err, json.Compact(&want, text)); err != nil {
		r.t.Fatal(err)
	}
	got := strings.TrimSpace(r.Body.String())
	for _, random := range []string{"id", "slug", "queue", "signingSecret"} {
		got = strings.Replace(got, r.get(random), "RANDOM", 1)
	}
	if d := cmp.Diff(want.String(), got); d != "" {
		r.t.Errorf("%s (-want +got):\n%s", name, d)
	}
}

func TestSubscription(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		q := e.create(`{"name":"a","type":"fifo","contentBasedDedup":true}`)
		s := q + "/subscription"
		made := e.call("POST", s, `{"endpoint":"https://example.com/jobs"}`).want(201)
		made.wantSubscription("created")
		e.call("GET", q, "").want(200, "subscription", made.get("slug"), "id", made.get("queue"))
		e.call("POST", s+"/test", "").want(200, "status", 410, "error", "it is gone")
		e.call("POST", s+"/pause", "").want(200, "state", "paused", "stateReason", "manual", "lastDelivery", nil)
		e.call("POST", s+"/resume", "").want(200, "state", "active", "stateReason", nil)

		e.call("PATCH", s, `{"format":"sqsd","headers":{"Authorization":"hunter2"},"retryDelaySeconds":2}`).want(200)
		e.send(q, `{"body":"a","groupId":"g"}`).want(200)
		synctest.Wait()
		e.call("GET", s, "").want(200).wantSubscription("gone")
		e.call("PATCH", s, `{"retryDelaySeconds":null,"headers":{}}`).want(200, "retryDelaySeconds", nil, "headers", "map[]")

		secret := e.call("POST", s+"/rotate-secret", `{"overlapSeconds":60}`).want(200).get("signingSecret")
		if !strings.HasPrefix(secret, "whsec_") || secret == made.get("signingSecret") {
			t.Errorf("rotate-secret returned %q, want a new secret that begins with whsec_", secret)
		}

		e.call("PATCH", s, `{"endpoint":"https://example.com/other?key=hunter2"}`).want(200)
		for _, want := range []string{
			"setting=subscription:retryDelaySeconds old=null new=2",
			`setting=subscription:headers old="" new=Authorization`,
			"setting=subscription:endpointSecrets old=[secret] new=[secret]\n",
		} {
			if log := e.log.String(); !strings.Contains(log, want) {
				t.Errorf("the log lacks %q:\n%s", want, log)
			}
		}

		e.call("DELETE", s, "").want(204)
		e.call("GET", q, "").want(200, "subscription", nil)
		if log := e.log.String(); strings.Contains(log, "hunter2") || strings.Contains(log, "whsec_") {
			t.Errorf("the log is %q, want neither hunter2 nor a signing secret", log)
		}
	})
}

func TestSubscriptionErrors(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	s := e.create(`{"name":"a"}`) + "/subscription"
	for _, c := range [][2]string{{"GET"}, {"PATCH"}, {"DELETE"}, {"POST", "/pause"}, {"POST", "/resume"}, {"POST", "/rotate-secret"}, {"POST", "/test"}} {
		e.call(c[0], s+c[1], "").wantError(404, "subscription_not_found")
		e.as("sqs:SendMessage").call(c[0], s+c[1], "").wantError(403, "access_denied")
		e.call(c[0], s+c[1], `{"trusted":true}`).wantError(400, "unknown_field")
	}

	const valid = `{"endpoint":"https://example.com"}`
	e.call("POST", s, `{"endpoint":"http://example.com"}`).wantError(400, "invalid_endpoint")
	e.as("sqs:SetQueueAttributes").call("POST", s, valid).wantError(403, "access_denied")
	e.as("sqs:SetQueueAttributes sqs:ReceiveMessage sqs:DeleteMessage").call("POST", s, valid).want(201)
	e.call("POST", s, valid).wantError(409, "subscription_exists")
	e.call("PATCH", s, `{"batchSize":0}`).wantError(400, "invalid_request", "error.message", "batchSize must be from 1 to 100.")
	e.call("PATCH", s, `{"maxRetries":"3"}`).wantError(400, "invalid_request")
	e.call("POST", s+"/rotate-secret", `{"overlapSeconds":18446744074}`).wantError(400, "invalid_request")
}
