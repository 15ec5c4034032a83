package api_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"queues/engine"
	"queues/engine/topic"
)

const subscriptionsOfT = "/api/topics/t/subscriptions"

// policyOfQueue returns the stored policy of a queue.
func (e *env) policyOfQueue(name string) string {
	e.t.Helper()
	return e.open(name, engine.ActionInspect).Extra[engine.ExtraPolicy]
}

func TestSubscriptionDeliversOnAServerWithKeys(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("*")
	e.create("q")
	e.create("dead")
	e.topic("t")

	e.do("POST", subscriptionsOfT, `{"queue":"q","dryRun":true}`).wantStatus(202).wantFields("effects.*.code", "[subscription allow-topic:q]")
	if policy := e.policyOfQueue("q"); policy != "" {
		t.Errorf("the dry run stored the policy %s", policy)
	}

	id := e.do("POST", subscriptionsOfT, `{"queue":"q"}`).wantStatus(201).at("subscriptions.0.id")
	e.publish("t", `"body":"m"`).wantFields("outcomes.*.result", "[delivered]")

	e.do("PATCH", subscriptionsOfT+"/"+id, `{"deadLetterQueue":"dead"}`).wantStatus(200)
	e.must(e.open("q", engine.ActionDelete).Delete(t.Context()))
	e.publish("t", `"body":"m"`).wantFields("outcomes.*.result", "[dead_lettered]")
}

func TestRefusedSubscriptionLeavesNoStatement(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name        string
		permissions []string
		body        string
		wantStatus  int
	}{
		{name: "InvalidFilter", permissions: []string{"*"}, body: `{"queue":"q","filter":"{\"a\":1}"}`, wantStatus: 400},
		{name: "MissingDeadLetterQueue", permissions: []string{"*"}, body: `{"queue":"q","deadLetterQueue":"typo"}`, wantStatus: 409},
		{name: "SecondQueueForbidden", permissions: []string{"sns:*", "sqs:*@q"}, body: `{"queue":"q","deadLetterQueue":"dead"}`, wantStatus: 403},
		{name: "SubscribeForbidden", permissions: []string{"sqs:*", "sns:Get*", "sns:List*"}, body: `{"queue":"q"}`, wantStatus: 403},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			e := setup{keys: true}.start(t).as("*")
			e.create("q")
			e.create("dead")
			e.topic("t")

			e.as(c.permissions...).do("POST", subscriptionsOfT, c.body).wantStatus(c.wantStatus)
			e.get("/api/topics/t").wantFields("subscriptions", "[]")
			if policies := e.policyOfQueue("q") + e.policyOfQueue("dead"); policies != "" {
				t.Errorf("the refused request left the policy %s", policies)
			}
		})
	}
}

// failingUpdates fails every update of one queue or topic.
type failingUpdates struct {
	engine.Store
	of atomic.Pointer[engine.QueueID]
}

func (s *failingUpdates) UpdateQueue(ctx context.Context, p engine.UpdateQueueParams) (*engine.Queue, error) {
	if id := s.of.Load(); id != nil && *id == p.Queue {
		return nil, errors.New("the update failed")
	}
	return s.Store.UpdateQueue(ctx, p)
}

func TestSubscriptionThatCannotBeStoredTakesItsStatementBack(t *testing.T) {
	t.Parallel()
	store := &failingUpdates{}
	e := setup{keys: true, store: func(model engine.Store, _ engine.Clock, _ *engine.Wakeups) engine.Store {
		store.Store = model
		return store
	}}.start(t).as("*")
	e.create("q")
	e.create("dead")
	e.topic("other", `"queue":"q"`)
	e.topic("t")
	want := e.policyOfQueue("q")

	g, err := e.topics.Open(t.Context(), root, engine.ActionInspect, topic.Name(named("t")))
	e.must(err)
	store.of.Store(&g.ID)
	e.do("POST", subscriptionsOfT, `{"queue":"q","deadLetterQueue":"dead"}`).wantStatus(500)

	if got := e.policyOfQueue("q") + e.policyOfQueue("dead"); got != want || !strings.Contains(got, ":other") {
		t.Errorf("the policies are %s, want only the other topic's statement %s", got, want)
	}
}

func TestSubscribingAgainNeverHidesOtherSettings(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	const filtered = `"queue":"q","filter":"{\"a\": [1]}"`
	e.topic("t", filtered)

	e.do("POST", subscriptionsOfT, "{"+filtered+"}").wantStatus(201).wantFields("subscriptions.#", 1)
	e.do("POST", subscriptionsOfT, `{"queue":"q"}`).wantError(409, "already_subscribed")
	e.do("POST", subscriptionsOfT, `{"queue":"q","filter":"{\"b\":[1]}","dryRun":true}`).wantError(409, "already_subscribed")
	e.do("POST", subscriptionsOfT, `{"queue":"q","raw":true,"update":true}`).wantStatus(201).
		wantFields("subscriptions.*.raw", "[true]", "subscriptions.0.filter", `{"a":[1]}`)
}

func TestTopicEditsDoNotOverwriteAColleague(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	for _, name := range []string{"q", "theirs", "mine"} {
		e.create(name)
	}
	subscription := subscriptionsOfT + "/" + e.topic("t", `"queue":"q"`).at("subscriptions.0.id")
	e.do("PATCH", subscription, `{"deadLetterQueue":"theirs"}`).wantStatus(200)
	e.do("PATCH", "/api/topics/t", `{"attributes":{"DisplayName":"theirs"},"tags":{"team":"theirs"}}`).wantStatus(200)

	for _, c := range []struct{ path, edit, wantField string }{
		{path: subscription, edit: `"deadLetterQueue":"mine"`, wantField: "deadLetterQueue"},
		{path: "/api/topics/t", edit: `"attributes":{"DisplayName":"mine"}`, wantField: "attributes.DisplayName"},
		{path: "/api/topics/t", edit: `"tags":{"team":null}`, wantField: "tags.team"},
	} {
		e.do("PATCH", c.path, `{"was":{},`+c.edit+"}").wantError(409, "changed_meanwhile").wantFields("error.details.field", c.wantField)
	}

	e.do("PATCH", subscription, `{"raw":true,"was":{"raw":false,"deadLetterQueue":""}}`).wantStatus(200)
	e.do("PATCH", "/api/topics/t", `{"tags":{"cost":"7"},"was":{}}`).wantStatus(200).
		wantFields("attributes.DisplayName", "theirs", "tags", "map[cost:7 team:theirs]", "subscriptions.0.deadLetterQueue", "theirs")
}

func TestTopicPreviewHidesTagsThatTheCallerMayNotList(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("*")
	e.do("POST", "/api/topics", `{"name":"t","tags":{"team":"secret"}}`).wantStatus(201)

	tagger := e.as("sns:Get*", "sns:ListSubscriptionsByTopic", "sns:TagResource")
	tagger.do("PATCH", "/api/topics/t", `{"tags":{"team":"x"},"dryRun":true}`).wantStatus(202).wantFields("was.tags.team", nil)
}
