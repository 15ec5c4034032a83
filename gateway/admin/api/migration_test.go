package api_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// inAttachable selects the namespace that an env can attach.
const inAttachable = "in=eu-west-1,111111111111"

// attachAccount attaches an account with the queue jobs and the topic news.
func (e *env) attachAccount() {
	e.t.Helper()
	// The server has no key file, so only an unencrypted queue can be switched.
	jobs := &sqs.CreateQueueInput{QueueName: new("jobs"), Attributes: map[string]string{"SqsManagedSseEnabled": "false"}}
	_, err := e.awsAccount.Direct(e.t.Context(), sqs.Service, protocol.Call{Operation: sqs.CreateQueue, Input: jobs})
	e.must(err)
	_, err = e.awsAccount.Direct(e.t.Context(), sns.Service, protocol.Call{Operation: sns.CreateTopic, Input: &sns.CreateTopicInput{Name: new("news")}})
	e.must(err)
	e.do("PUT", "/api/migration/account?"+inAttachable, "{}").wantStatus(200).wantFields(
		"account.id", "111111111111", "queues.0.next", "queues migrate switch jobs --to local", "topics.0.stage", "proxy")
}

func TestLastSyncIgnoresFailedAttempts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := setup{keys: true}.start(t).asOperator()
		e.upstreams.Start()
		e.attachAccount()
		const path = "/api/migration?" + inAttachable
		// A sync begins every minute, and pauses between its calls.
		advanceThroughSync := func() {
			for range 90 {
				e.clock.Advance(time.Second)
				synctest.Wait()
			}
		}

		advanceThroughSync()
		synced := e.get(path).at("account.synced")
		if !strings.HasPrefix(synced, "2026-03-04T03:01:") {
			t.Fatalf("account.synced = %s, want a time in the second minute", synced)
		}

		e.awsAccount.SetHook(func(protocol.Call, bool) error { return errors.New("AWS does not respond") })
		advanceThroughSync()
		e.get(path).wantFields("account.synced", synced).wantText("AWS does not respond")
	})
}

func TestAttachedResourcesCannotBeChanged(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("*", "queue:Operate")
	e.attachAccount()
	e.awsAccount.TakeCalls()

	for _, call := range [][3]string{
		{"POST", "/api/queues?", `{"name":"new"}`},
		{"PATCH", "/api/queues/jobs?", `{"tags":{"a":"b"}}`},
		{"PATCH", "/api/queues/jobs?", `{"tags":{"a":"b"},"dryRun":true}`},
		{"POST", "/api/queues/jobs/purge?", `{"confirm":"jobs"}`},
		{"DELETE", "/api/queues/jobs?confirm=jobs&", ""},
		{"POST", "/api/topics?", `{"name":"new"}`},
		{"PATCH", "/api/topics/news?", `{"tags":{"a":"b"}}`},
		{"POST", "/api/topics/news/subscriptions?", `{"queue":"jobs"}`},
		{"DELETE", "/api/topics/news?confirm=news&", ""},
	} {
		e.do(call[0], call[1]+inAttachable, call[2]).wantText("AWS owns its queues and topics")
	}

	if calls := e.awsAccount.TakeCalls(); calls != nil {
		t.Errorf("got the calls %v to AWS, want none", calls)
	}
}

func TestOperatorLearnsOfResourcesThatDenyThem(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("*", "queue:Operate")
	denying := func(service, name string) map[string]string {
		const text = `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":["%[1]s:Get%[3]sAttributes","%[1]s:Set%[3]sAttributes"],` +
			`"Resource":"arn:aws:%[1]s:eu-west-1:111111111111:%[2]s"}]}`
		return map[string]string{"Policy": fmt.Sprintf(text, service, name, map[string]string{"sqs": "Queue", "sns": "Topic"}[service])}
	}
	queue := &sqs.CreateQueueInput{QueueName: new("private"), Attributes: denying("sqs", "private")}
	_, err := e.awsAccount.Direct(t.Context(), sqs.Service, protocol.Call{Operation: sqs.CreateQueue, Input: queue})
	e.must(err)
	topic := &sns.CreateTopicInput{Name: new("secret"), Attributes: denying("sns", "secret")}
	_, err = e.awsAccount.Direct(t.Context(), sns.Service, protocol.Call{Operation: sns.CreateTopic, Input: topic})
	e.must(err)
	e.attachAccount()

	status := e.get("/api/migration?" + inAttachable)
	status.wantFields("queues.*.queue", "[jobs private]", "topics.*.topic", "[news secret]")
	status.wantText("A policy prevents you")
	for _, path := range []string{"/api/queues/private", "/api/topics/secret"} {
		e.do("POST", path+"/upstream/switch?"+inAttachable, `{"to":"proxy"}`).wantStatus(403).wantText("queues migrate attach")
	}
}
