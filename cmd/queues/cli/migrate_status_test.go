package cli_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestStatusShowsWhatCanStillSendToAQueueOnAWS(t *testing.T) {
	m, attach := newAccountMove(t)
	m.aws.run(piped(""), "create dead").wantExit(0)
	m.aws.sqs("SetQueueAttributes", `{"QueueUrl":"jobs","Attributes":{"RedrivePolicy":%q}}`,
		`{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:dead","maxReceiveCount":3}`)
	m.aws.sqs("AddPermission", `{"QueueUrl":"dead","Label":"reader","AWSAccountIds":["222222222222"],"Actions":["ReceiveMessage"]}`)
	m.aws.sqs("SendMessage", `{"QueueUrl":"jobs","MessageBody":"m","DelaySeconds":900}`)
	m.run(typed(""), attach).wantExit(0)
	m.run(typed(""), "migrate switch --queue * --to local --yes --force").wantExit(0)
	m.run(typed(""), "migrate switch --topic * --to local").wantExit(0)

	if status := m.run(typed(""), "migrate status jobs").wantExit(0).out.String(); strings.Contains(status, "delete") {
		t.Errorf("the status suggests a deletion while the account is attached:\n%s", status)
	}

	m.run(typed(""), "migrate detach --yes").wantExit(0)
	m.run(typed(""), "migrate status jobs").wantExit(0,
		"Messages on AWS: 0 visible, 0 in flight, 1 delayed",
		"Last message pulled: never",
		"Senders in its policy: arn:aws:sns:us-east-1:000000000000:news",
		"deletes the local queue",
		"--endpoint-url http://"+m.aws.app.Load().Addr()+" ")
	m.run(typed(""), "migrate status dead").wantExit(0, "Senders in its policy: none", "Dead-letter queue of: jobs")
}

func TestSummaryWarnsBesideACommandThatDeletesALocalQueue(t *testing.T) {
	m, attach := newAccountMove(t)
	m.aws.applyConfig("queues: {a: , b: , c: , d: , e: , f: , g: , h: , gone: }").wantExit(0)
	m.run(typed(""), attach).wantExit(0)
	m.run(typed(""), "migrate switch gone --to local --yes --force").wantExit(0)

	m.aws.sqs("DeleteQueue", `{"QueueUrl":"gone"}`)
	m.run(typed(""), attach).wantExit(0) // to sync

	m.run(typed(""), "migrate status").wantExit(0, "Next: queues migrate switch gone --to local --accept-removals\n  ! That accepts a removal on AWS. It deletes the local queue")
}

func TestSummaryGroupsProblemsAndAdvisesOnlyReadyResources(t *testing.T) {
	m := newMoveWithKeys(t)
	var queues, topics string
	for i := range 4 {
		queues += fmt.Sprintf("idle-%d: , jobs-%[1]d: , ", i)
		topics += fmt.Sprintf("news-%d: {subscriptions: [{queue: jobs-%[1]d}]}, ", i)
	}
	m.aws.applyConfig("{queues: {" + queues + "first: }, topics: {" + topics + "blocked: {subscriptions: [{queue: idle-0}]}}}").wantExit(0)
	for i := range 4 {
		m.aws.allowTopic(fmt.Sprint("news-", i), fmt.Sprint("jobs-", i))
	}
	m.run(typed(""), "migrate attach --profile work --endpoint http://"+m.aws.app.Load().Addr()).wantExit(0)
	m.poll("first", "jobs-0", "jobs-1", "jobs-2", "jobs-3")
	m.run(typed(""), "migrate switch first --to local --yes").wantExit(0)

	summary := m.run(typed(""), "migrate status").wantExit(0, "4 queues (idle-0, idle-1, idle-2, …)", "5 topics (blocked, news-0, news-1, …)")
	summary.wantRow("proxy 8 5 0 0")

	var advised []string
	for range 3 {
		status := m.run(typed(""), "migrate status").wantExit(0).out.String()
		for _, next := range regexp.MustCompile(`Next: queues (.*)`).FindAllStringSubmatch(status, -1) {
			advised = append(advised, next[1])
			m.run(typed("y\n"), strings.ReplaceAll(next[1], "'", "")).wantExit(0)
		}
	}
	want := []string{
		"migrate switch --queue 'jobs-0,jobs-1,jobs-2,jobs-3' --to local",
		"migrate switch --topic 'news-0,news-1,news-2,news-3' --to local",
	}
	if diff := cmp.Diff(want, advised); diff != "" {
		t.Errorf("advised commands (-want +got):\n%s", diff)
	}
	m.wantListed("local 5 4")
}

func TestStatusReadsOnlyTheNamedQueuesOnAWS(t *testing.T) {
	m := newMove(t, "jobs", "other")
	m.add("jobs")
	m.add("other")
	m.clock.Advance(10 * time.Second) // the cached counts expire
	m.aws.run(piped(""), "send jobs m").wantExit(0)
	m.run(typed(""), "migrate status jobs").wantExit(0).wantRow("jobs proxy 0 1")

	// If that status had read the other queue, its zero would still be cached.
	m.aws.run(piped(""), "send other m").wantExit(0)
	m.run(typed(""), "migrate status other").wantExit(0).wantRow("other proxy 0 1")
}
