package api_test

import (
	"testing"

	"queues/engine"
)

// subscribedInAdvance returns a server with keys, whose topic t has a subscription of the missing queue b.
func subscribedInAdvance(t *testing.T) *env {
	e := setup{keys: true, api: withFiles}.start(t).asOperator()
	e.topic("t", `"queue":"b"`)
	return e
}

// queueCreations are the requests that create the queue b, without their closing brace.
var queueCreations = []struct{ name, path, body string }{
	{name: "Queue", path: "/api/queues", body: `{"name":"b"`},
	{name: "DeadLetterQueue", path: "/api/queues", body: `{"name":"a","createDeadLetterQueue":true,"settings":{"redrive":{"deadLetterQueue":"b"}}`},
	{name: "File", path: "/api/file", body: `{"name":"queues.yaml","text":"queues: {b: {}}"`},
}

func TestNewQueueGetsMessagesOfItsEarlierSubscription(t *testing.T) {
	t.Parallel()
	for _, c := range queueCreations {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			e := subscribedInAdvance(t).as("sqs:*", "sns:*", "queue:*")

			e.do("POST", c.path, c.body+`,"dryRun":true}`).wantText("gets a statement that allows the topic")
			e.do("POST", c.path, c.body+"}")
			e.publish("t", `"body":"m"`).wantFields("outcomes.*.result", "[delivered]")
		})
	}
}

func TestNewQueueGetsDeadLettersOfAnEarlierSubscription(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).asOperator()
	e.create("dead")
	e.topic("t", `"queue":"b","deadLetterQueue":"dead"`)
	e.must(e.open("dead", engine.ActionDelete).Delete(t.Context()))

	e.do("POST", "/api/queues", `{"name":"dead"}`).wantStatus(201)
	e.publish("t", `"body":"m"`).wantFields("outcomes.*.result", "[dead_lettered]")
}

func TestNewQueueRejectsASubscriptionThatItsCreatorCouldNotMake(t *testing.T) {
	t.Parallel()
	for _, creator := range []struct {
		name     string
		may      []string
		wantCode string
	}{
		{name: "HiddenTopic", may: []string{"sqs:*", "sns:Subscribe"}, wantCode: "policy:b"},
		{name: "MayNotSubscribe", may: []string{"sqs:*", "sns:Get*", "sns:List*"}, wantCode: "policy:t:b"},
		{name: "MayNotSetPolicy", may: []string{"sqs:Create*", "sqs:Get*", "sqs:List*", "sqs:Send*", "sqs:*@a", "sns:*"}, wantCode: "policy:t:b"},
	} {
		for _, c := range queueCreations {
			t.Run(creator.name+"/"+c.name, func(t *testing.T) {
				t.Parallel()
				e := subscribedInAdvance(t).as(creator.may...)

				e.do("POST", c.path, c.body+"}").wantError(409, "not_accepted")
				e.do("POST", c.path, c.body+`,"accept":["`+creator.wantCode+`"]}`)
				if policy := e.policyOfQueue("b"); policy != "" {
					t.Errorf("the new queue has the policy %s, want none", policy)
				}
			})
		}
	}
}

func TestNewQueueRejectsATopicOfAnotherAccount(t *testing.T) {
	t.Parallel()
	e := setup{keys: true, api: withFiles}.start(t).asOperator()
	e.applyAccepting("missing-queue:b:subscriber queue b of topic arn:aws:sns:us-east-1:111111111111:t", `
account: "111111111111"
topics:
  t:
    policy: {Version: "2012-10-17", Statement: [{Effect: Allow, Principal: "*", Action: [sns:Subscribe, sns:GetTopicAttributes, sns:ListSubscriptionsByTopic], Resource: "*"}]}
    subscriptions: [{queue: "arn:aws:sqs:us-east-1:000000000000:b"}]
`).wantStatus(200)

	e.do("POST", "/api/queues", `{"name":"b"}`).wantError(409, "not_accepted").wantText("policy:arn:aws:sns:us-east-1:111111111111:t:b")
}

func TestFileKeepsTheDeclaredPolicyOfANewQueue(t *testing.T) {
	t.Parallel()
	e := subscribedInAdvance(t)

	e.apply("queues: {b: {policy: "+officeOnly+"}}").wantError(409, "not_accepted").wantFields("error.details.effects.*.code", "[changes policy:t:b]")
}
