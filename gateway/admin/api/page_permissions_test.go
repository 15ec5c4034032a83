package api_test

import (
	"testing"
	"testing/synctest"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/policy"
	"queues/gateway"
)

// withPolicy starts a server without queues, whose caller may list everything and has the statements.
func withPolicy(t *testing.T, statements string) *env {
	t.Helper()
	p, err := policy.CompileIdentity(`{"Version":"2012-10-17","Statement":[` + statements + `]}`)
	if err != nil {
		t.Fatal(err)
	}

	tokens := func(token string) (*gateway.Identity, error) {
		id, err := ownerOf(token)
		if err != nil {
			return nil, err
		}
		if identity, ok := id.Principal.(*auth.Identity); ok {
			identity.Policies = append(identity.Policies, p)
		}
		return id, nil
	}
	return setup{keys: true, tokens: tokens}.start(t).as("sqs:ListQueues", "sns:ListTopics")
}

func TestPagesOfferWhatPoliciesAllowBeforeAnyQueueExists(t *testing.T) {
	t.Parallel()
	statement := func(effect, action, resource string) string {
		return `{"Effect":"` + effect + `","Action":"` + action + `","Resource":"arn:aws:` + resource + `"}`
	}
	prefixAdmin := statement("Allow", "*", "*:*:*:billing*")

	for _, tc := range []struct {
		name         string
		statements   string
		createsQueue bool
		createsTopic bool
		sends        bool
	}{
		{name: "prefix admin", statements: prefixAdmin, createsQueue: true, createsTopic: true, sends: true},
		{name: "prefix sender", statements: statement("Allow", "sqs:SendMessage", "sqs:*:*:billing*"), sends: true},
		{name: "viewer", statements: statement("Allow", "sqs:Get*", "sqs:*:*:*")},
		{name: "only queues", statements: statement("Allow", "*", "sqs:*:*:a?-*-z"), createsQueue: true, sends: true},
		{name: "only topics", statements: statement("Allow", "*", "sns:*:*:billing*"), createsTopic: true},
		{name: "variable", statements: statement("Allow", "*", "sqs:*:*:${aws:username}-*"), createsQueue: true, sends: true},
		{name: "other region", statements: statement("Allow", "*", "*:eu-west-1:*:billing*")},
		{name: "all denied", statements: prefixAdmin + "," + statement("Deny", "*", "*:*:*:bill*")},
		{
			name:         "part denied",
			statements:   prefixAdmin + "," + statement("Deny", "*", "*:*:*:billing-secret*"),
			createsQueue: true,
			createsTopic: true,
			sends:        true,
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			e := withPolicy(t, tc.statements)
			for _, page := range []string{"server", "queues", "queues?find=none", "dead-letters", "topology", "alarms", "changes?view=summary", "changes?view=topics"} {
				e.get("/api/"+page).wantFields("can.create", tc.createsQueue, "can.send", tc.sends, "can.operate", false)
			}
			e.get("/api/alarms").wantFields("canCreate", tc.createsQueue)
			e.get("/api/topics").wantFields("can.create", tc.createsTopic)

			e.do("POST", "/api/queues", `{"name":"orders"}`).wantError(403, accessDenied)
		})
	}
}

func TestTaskOffersStopToWhoeverMayCancelIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := setup{keys: true}.start(t).asOperator()
		id := e.startSlowRedrive()
		cancel := "/api/tasks/" + id + "/cancel"

		other := e.as("sqs:GetQueueAttributes", "queue:Edit@q*")
		other.get("/api/tasks").wantFields("tasks.0.id", id, "tasks.0.canStop", nil)
		other.do("POST", cancel, nil).wantError(403, accessDenied)

		team := e.as("sqs:GetQueueAttributes", "queue:Edit@dl*")
		team.get("/api/tasks?queue=q").wantFields("tasks.0.canStop", true)
		team.do("POST", cancel, nil).wantStatus(200)
		team.get("/api/tasks").wantFields("tasks.0.status", "cancelled", "tasks.0.canStop", nil)
	})
}

func TestMoveTaskOffersStopByItsOwnPermission(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.stored(t).start(t)
	e.create("dlq")
	e.create("q", redrive("dlq", 1))
	e.sendDeadLetters("q", 3)
	_, err := e.open("dlq", engine.ActionStartMove).StartMove(t.Context(), root, nil, 1)
	e.must(err)

	e.as("sqs:List*", "sqs:Get*", "sqs:ReceiveMessage", "sqs:DeleteMessage", "queue:Edit").get("/api/tasks").
		wantFields("tasks.0.status", "running", "tasks.0.canStop", nil)
	e.as("sqs:List*", "sqs:*@dl*").get("/api/tasks").wantFields("tasks.0.canStop", true)
}

func TestSubscriberIsOfferedEditOnlyWithItsPermission(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	s.pay.do("POST", "/api/topics/pay-events/subscriptions", `{"queue":"pay-jobs"}`).wantStatus(201)

	s.pay.get("/api/topics/pay-events").wantFields("subscriptions.0.canEdit", true)
	s.as("sns:Get*", "sns:List*", "sns:Subscribe").get("/api/topics/pay-events").
		wantFields("can.subscribe", true, "subscriptions.0.canEdit", false)
}
