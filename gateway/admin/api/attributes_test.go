package api_test

import (
	"fmt"
	"testing"

	"queues/engine"
	"queues/engine/auth/keyring"
	"queues/engine/auth/policy"
	"queues/gateway/admin/api"
)

const officeOnly = `{"Statement":[{"Sid":"Office","Effect":"Allow","Principal":"*","Action":"sqs:SendMessage","Resource":"*",` +
	`"Condition":{"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}}}]}`

func TestAttributesAreUpdatedWithSettings(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.do("PATCH", "/api/queues/q", `{"attributes":{"Policy":"{"},"tags":{"a":"b"}}`).wantError(400, "invalid_request")
	e.get("/api/queues/q").wantFields("attributes", "map[SqsManagedSseEnabled:true]", "tags", "map[]")
	e.do("PATCH", "/api/queues/q", fmt.Sprintf(`{"attributes":{"Policy":%q}}`, officeOnly)).
		wantFields("queue.attributes.Policy", officeOnly, "effects.*.text", "[Policy is replaced.]")
	e.do("PATCH", "/api/queues/q", `{"attributes":{"Policy":""}}`).wantFields("queue.attributes.Policy", nil)
}

func TestDryRunDescribesEncryptionChange(t *testing.T) {
	t.Parallel()
	e := setup{engine: engine.Options{Encrypts: func(q *engine.Queue) (bool, error) {
		if q.EncryptionKey() == "lost" {
			return false, engine.ErrDiskFull
		}
		return q.EncryptionKey() != "", nil
	}}}.start(t)
	e.create("q")
	try := func(attribute string) response {
		return e.do("PATCH", "/api/queues/q", `{"dryRun":true,"attributes":{`+attribute+`}}`)
	}

	try(`"KmsMasterKeyId":"bills"`).wantFields("effects.*.text", "[New messages are encrypted with the key bills. Stored messages keep their current key.]")
	try(`"KmsMasterKeyId":"lost"`).wantFields("effects.0.text", "Sends fail, because this node cannot use the key lost.", "effects.0.warning", true)
	try(`"SqsManagedSseEnabled":"false"`).wantFields("effects.0.text", "New messages are not encrypted.", "effects.0.warning", true)
}

func TestPolicyIsExplained(t *testing.T) {
	t.Parallel()
	root := &keyring.Principal{Who: policy.Principal{Kind: policy.Root, Account: home.Account}}
	e := setup{api: func(o *api.Options) { o.Principals = func() []*keyring.Principal { return []*keyring.Principal{root} } }}.start(t)
	e.create("q")
	e.do("PATCH", "/api/queues/q", fmt.Sprintf(`{"attributes":{"Policy":%q}}`, officeOnly)).wantStatus(200)
	ask := func(members string) response { return e.do("POST", "/api/queues/q/policy/explain", "{"+members+"}") }
	const sends = `"who":"arn:aws:iam::444455556666:root","action":"SendMessage"`
	const fromOffice = sends + `,"with":{"aws:sourceip":"10.1.1.1"}`

	ask(sends).wantFields("allowed", false, "statements.0.name", `1 "Office"`)
	ask(fromOffice).wantFields("allowed", true, "reason", "the queue's policy allows it")
	ask(fromOffice+`,"policy":""`).wantFields("allowed", false, "statements", "[]")
	ask(`"who":"root","action":"PurgeQueue"`).wantFields("allowed", true)
	for _, wrong := range []string{sends + `,"policy":"{"`, `"who":"x","action":"SendMessage"`, `"who":"root","action":"Publish"`, `"who":"root","action":"ListQueues"`} {
		ask(wrong).wantError(400, "invalid_request")
	}
}

func TestTopicChangesAllOrNothing(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.topic("t")
	const open = `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"sns:Publish","Resource":"*"}]}`
	e.do("PATCH", "/api/topics/t", `{"attributes":{"DisplayName":"d","SignatureVersion":"3"},"tags":{"a":"b"}}`).wantError(400, "invalid_request")
	e.get("/api/topics/t").wantFields("attributes", nil, "tags", nil)
	e.do("PATCH", "/api/topics/t", fmt.Sprintf(`{"attributes":{"Policy":%q},"tags":{"a":"b"}}`, open)).wantFields("attributes.Policy", open, "tags.a", "b")
	e.do("POST", "/api/topics/t/policy/explain", `{"who":"arn:aws:iam::444455556666:root","action":"Publish"}`).wantFields("allowed", true)
	e.do("PATCH", "/api/topics/t", `{"attributes":{"Policy":""},"tags":{"a":null}}`).wantFields("attributes", nil, "tags", nil)
}

func TestCreateAndUpdateEachKindOfSubscriber(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.topic("f", `"function":"resize"`).wantFields("subscriptions.0.endpoint", "arn:aws:lambda:us-east-1:000000000000:function:resize")
	e.topic("u", `"url":"https://example.com/hook?key=private"`).wantFields("subscriptions.0.protocol", "https")
	e.topic("far", `"queue":"arn:aws:sqs:eu-west-1:000000000000:q"`).wantFields("subscriptions.0.in", "eu-west-1,000000000000")
	e.do("POST", "/api/topics/u/subscriptions", `{"queue":"q","function":"f"}`).wantError(400, "invalid_request")

	// Only the body can have nested keys, so filter and scope must change together.
	made := e.topic("t", `"queue":"q","deadLetterQueue":"dlq","filterScope":"MessageBody","filter":"{\"a\":{\"b\":[1]}}"`)
	path := "/api/topics/t/subscriptions/" + made.at("subscriptions.0.id")
	e.do("PATCH", path, `{"raw":true,"filterScope":"MessageAttributes"}`).wantError(400, "invalid_request")
	e.do("PATCH", path, `{"filterScope":"MessageAttributes","filter":"{\"a\":[1]}"}`).
		wantFields("subscriptions.0.filter", `{"a":[1]}`, "subscriptions.0.raw", false, "subscriptions.0.deadLetterQueue", "dlq")
	e.do("PATCH", path, `{"filter":"","deadLetterQueue":"","accept":["deadLetterQueue"]}`).wantFields("subscriptions.0.hasFilter", false, "subscriptions.0.deadLetterQueue", nil)
}

func TestListsFilterByTheTagsThatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	owner := e.as("*")
	for name, team := range map[string]string{"a": "Shop", "b": "shopping"} {
		e.create(name)
		e.loggedCall("worker", engine.ActionReceive, name, 0)
		owner.topic(name)
		owner.do("PATCH", "/api/queues/"+name, `{"tags":{"team":"`+team+`"}}`).wantStatus(200)
		owner.do("PATCH", "/api/topics/"+name, `{"tags":{"team":"`+team+`"}}`).wantStatus(200)
	}

	blind := e.as("sqs:ListQueues", "sqs:GetQueueAttributes", "sns:ListTopics", "sns:GetTopicAttributes", "sns:ListSubscriptionsByTopic")
	for path, names := range map[string]string{"queues": "queues.*.name", "topics": "topics.*.name", "consumers": "consumers.*.queue"} {
		owner.get("/api/"+path+"?find=tag:team=shop").wantFields(names, "[a]")
		owner.get("/api/"+path+"?find=tag:team").wantFields(names, "[a b]")
		blind.get("/api/"+path+"?find=tag:team").wantFields("total", 0)
	}
}

func TestOnlyPostgresGivesAQueuePartitions(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	want := 1
	if *overPostgres {
		want = 4
	}
	e.do("PATCH", "/api/queues/q", `{"tags":{"queues:partitions":"4"}}`).wantStatus(200)
	e.get("/api/queues/q").wantFields("partitions", want)
}
