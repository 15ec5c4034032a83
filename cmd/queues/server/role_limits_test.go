package server

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// withEmptyKeysFile returns a configuration that declares the given configuration file, for use with newPrincipalClient.
func withEmptyKeysFile(t *testing.T, declare string) Config {
	t.Helper()
	c := onFreePorts(t)
	c.Keys = filepath.Join(t.TempDir(), "keys.yaml")
	c.Declare = declare
	return c
}

// wantQueuesAPI calls the Queues API. The path is relative to the queues of the caller's account.
func (c *principalClient) wantQueuesAPI(method, path, body string, status int, text string) string {
	c.t.Helper()
	return c.wantAt("http://"+c.r.Addr(), method+" /v1/projects/default/queues"+path, body, status, text)
}

func TestAdminIsLimitedToItsAccount(t *testing.T) {
	t.Parallel()
	c := withEmptyKeysFile(t, "queues: {jobs: {}}")
	admin := newPrincipalClient(t, c.Keys, "admin --role admin --account 111111111111")
	admin.r = run(t, c)
	admin.wantAdmin("POST /api/queues", `{"name":"mine"}`, 201, "111111111111")
	for _, route := range []string{"GET /api/queues/jobs/messages?in=us-east-1,000000000000", "POST /api/backup", "GET /api/calls", "GET /api/keys"} {
		admin.wantAdmin(route, "", 403, "the operator role")
	}
	admin.wantAdmin("GET /metrics", "", 403, "")
}

func TestQueueIDDoesNotRevealAnotherAccountsQueue(t *testing.T) {
	t.Parallel()
	c := withEmptyKeysFile(t, "queues: {jobs: {}}")
	owner := newPrincipalClient(t, c.Keys, "owner --role admin")
	other := newPrincipalClient(t, c.Keys, "other --role producer --account 111111111111")
	owner.r = run(t, c)
	other.r = owner.r

	id := regexp.MustCompile(`"id":"([^"]+)`).FindStringSubmatch(owner.wantQueuesAPI("GET", "/jobs", "", 200, ""))[1]
	const send = `{"messages":[{"body":"m"}]}`
	other.wantQueuesAPI("POST", "/"+id+"/messages", send, 404, "No queue of the project has this id")

	owner.wantAWS("sqs", "AddPermission&Label=l&AWSAccountId.1=111111111111&ActionName.1=SendMessage"+onQueue("jobs"), 200, "")
	other.wantQueuesAPI("POST", "/"+id+"/messages", send, 200, "")
}

func TestOncallPausesQueuesAndSilencesAlarms(t *testing.T) {
	t.Parallel()
	c := withEmptyKeysFile(t, "queues: {jobs: {}}\nalarms: {trouble: {notices: all}}")
	oncall := newPrincipalClient(t, c.Keys, "oncall --role oncall")
	oncall.r = run(t, c)
	oncall.wantAdmin("PATCH /api/queues/jobs", `{"paused":true}`, 200, `"paused":true`)
	oncall.wantAdmin("GET /api/alarms", "", 200, "trouble")
	oncall.wantAdmin("PUT /api/alarms/trouble/silence", `{"forSeconds":60}`, 200, "user/oncall")
	oncall.wantAdmin("DELETE /api/alarms/trouble", "", 403, "")
	oncall.wantAdmin("PATCH /api/queues/jobs", `{"paused":false,"attributes":{"DelaySeconds":"1"}}`, 403, "sqs:SetQueueAttributes")
}

func TestReceivesByPeopleAreAudited(t *testing.T) {
	t.Parallel()
	c := withEmptyKeysFile(t, "queues: {jobs: {}}")
	oncall := newPrincipalClient(t, c.Keys, "oncall --role oncall")
	service := newPrincipalClient(t, c.Keys, "service --role producer --role consumer")
	r, log := runAudited(t, c)
	oncall.r = r
	service.r = r

	id := messageIDIn(service.wantAWS("sqs", "SendMessage&MessageBody=m"+onQueue("jobs"), 200, ""))
	service.wantAWS("sqs", "ReceiveMessage&VisibilityTimeout=0"+onQueue("jobs"), 200, id)
	oncall.wantAWS("sqs", "ReceiveMessage&VisibilityTimeout=0"+onQueue("jobs"), 200, id)
	oncall.wantQueuesAPI("POST", "/jobs/messages/receive", "{}", 200, id)
	noErrors(t, r.End(t))

	log.want(t, "user/oncall", `"action":"ReceiveMessage"`, id)
	log.want(t, "user/oncall", "/messages/receive", id)
	log.wantNone(t, "user/service")
}

func TestForbiddenQueuesCannotBeTargets(t *testing.T) {
	t.Parallel()
	c := withEmptyKeysFile(t, `
queues:
  pay: {}
  team: {}
  team-dlq: {}
  team-denied: {}
  team-old: {redrive: {deadLetterQueue: pay, maxReceiveCount: 1}}
  team-locked:
    policy: {Statement: [{Effect: Deny, Principal: "*", Action: "sqs:SendMessage"}]}
  team-subscriber:
    policy: {Statement: [{Effect: Deny, Principal: "*", Action: "sqs:SendMessage", Condition: {ArnNotEquals: {"aws:SourceArn": "`+ordersARN+`"}}}]}
topics: {orders: {}}`)
	deny := filepath.Join(t.TempDir(), "deny.json")
	noErrors(t, os.WriteFile(deny, []byte(`{"Statement":[{"Effect":"Deny","Action":"sqs:SendMessage","Resource":"arn:aws:sqs:*:*:team-denied"}]}`), 0o600))
	admin := newPrincipalClient(t, c.Keys, "team --role admin --queue team* --topic orders --policy "+deny)
	_, token, _ := execute(t, "key", "create", "team", "--token", "--keys", c.Keys) // --policy cannot be repeated for a principal
	admin.token = strings.TrimSpace(token)
	admin.r = run(t, c)

	redriveTo := func(queue string) string {
		return "&Attribute.1.Name=RedrivePolicy&Attribute.1.Value=" + url.QueryEscape(`{"maxReceiveCount":2,"deadLetterTargetArn":"`+queueARNs+queue+`"}`)
	}
	admin.wantAWS("sqs", "SetQueueAttributes"+onQueue("team")+redriveTo("team-dlq"), 200, "")
	subscribe := "Subscribe&Protocol=sqs" + onOrders + "&Endpoint=" + queueARNs
	subscribed := admin.wantAWS("sns", subscribe+"team-subscriber", 200, "")
	subscription := regexp.MustCompile(`orders:([^<]+)`).FindStringSubmatch(subscribed)[1]

	for _, target := range []string{"pay", "team-denied", "team-locked"} {
		arn := queueARNs + target
		admin.wantAWS("sqs", "SetQueueAttributes"+onQueue("team")+redriveTo(target), 403, "sqs:sendmessage on resource: "+arn)
		admin.wantAWS("sqs", "CreateQueue&QueueName=team-new"+redriveTo(target), 403, arn)

		redrive := `"redrive":{"maxReceiveCount":1,"deadLetterQueue":"` + target + `"}`
		admin.wantQueuesAPI("POST", "", `{"name":"team-new",`+redrive+`}`, 403, arn)
		admin.wantQueuesAPI("PATCH", "/team", `{`+redrive+`}`, 403, arn)
		admin.wantAdmin("POST /api/queues", `{"name":"team-new","settings":{`+redrive+`}}`, 403, arn)
		admin.wantAdmin("PATCH /api/queues/team", `{"settings":{`+redrive+`}}`, 403, arn)
		admin.wantAdmin("PATCH /api/queues/team", `{"dryRun":true,"settings":{`+redrive+`}}`, 403, arn)
		admin.wantQueuesAPI("POST", "/team-dlq/redrives", `{"destination":"`+target+`"}`, 403, "sqs:SendMessage")

		policy := url.QueryEscape(`{"deadLetterTargetArn":"` + arn + `"}`)
		admin.wantAWS("sns", subscribe+target, 403, "perform: sqs:SendMessage on resource: "+arn)
		admin.wantAWS("sns", subscribe+"team&Attributes.entry.1.key=RedrivePolicy&Attributes.entry.1.value="+policy, 403, arn)
		admin.wantAWS("sns", "SetSubscriptionAttributes&AttributeName=RedrivePolicy&AttributeValue="+policy+"&SubscriptionArn="+ordersARN+":"+subscription, 403, arn)
		admin.wantAdmin("POST /api/topics/orders/subscriptions", `{"queue":"`+target+`"}`, 403, arn)
		admin.wantAdmin("PATCH /api/topics/orders/subscriptions/"+subscription, `{"deadLetterQueue":"`+target+`"}`, 403, arn)
	}

	for _, file := range []string{
		"queues: {team-denied: {}, team-new: {redrive: {deadLetterQueue: team-denied, maxReceiveCount: 1}}}",
		"queues: {team-denied: {}, team-new: {}}\ntopics: {orders: {subscriptions: [{queue: team-denied}]}}",
		"queues: {team-denied: {}, team-new: {}}\ntopics: {orders: {subscriptions: [{queue: team-new, deadLetterQueue: team-denied}]}}",
	} {
		admin.wantAdmin("POST /api/file", fmt.Sprintf(`{"name":"f","text":%q}`, file), 403, queueARNs+"team-denied")
	}
	admin.wantAdmin("GET /api/queues/team-new", "", 404, "")
	admin.wantAWS("sns", subscribe+"not-created-yet", 403, "not-created-yet")

	admin.wantAWS("sqs", "SetQueueAttributes"+onQueue("team-old")+redriveTo("pay"), 200, "") // the target is unchanged
}
