package cli

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"queues/cmd/queues/internal/servertest"
)

// The decision is explained from files, and with the policy of a running server.
func TestExplainPolicy(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs","Attributes":{"Policy":"{\"Version\":\"2012-10-17\",\"Statement\":[{\"Sid\":\"Closed\",\"Effect\":\"Deny\",\"Principal\":\"*\",\"Action\":\"sqs:SendMessage\"}]}"}}`, 200, "jobs")
	const closed = `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"sns:Publish"}]}`
	created, err := http.PostForm("http://"+r.Addr(), url.Values{
		"Action":                   {"CreateTopic"},
		"Name":                     {"orders"},
		"Attributes.entry.1.key":   {"Policy"},
		"Attributes.entry.1.value": {closed},
	})
	if err != nil {
		t.Fatal(err)
	}
	created.Body.Close()

	keys, _, _ := servertest.CreateKeys(t)
	const ordersARN = "arn:aws:sns:us-east-1:000000000000:orders"
	admits := filepath.Join(t.TempDir(), "admits.json")
	const ofOrders = `{"Statement":{"Effect":"Allow","Principal":{"Service":"sns.amazonaws.com"},"Action":"sqs:*","Condition":{"ArnEquals":{"aws:SourceArn":"` + ordersARN + `"}}}}`
	if err := os.WriteFile(admits, []byte(ofOrders), 0o600); err != nil {
		t.Fatal(err)
	}
	open := filepath.Join(t.TempDir(), "open.json")
	if err := os.WriteFile(open, []byte(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"sqs:SendMessage","Condition":{"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}}}]}`), 0o600); err != nil {
		t.Fatal(err)
	}

	const stranger = "arn:aws:iam::444455556666:root"
	explain := func(args ...string) []string {
		return append([]string{"key", "explain", "--keys", keys, "--server", r.AdminAddr()}, args...)
	}
	for _, test := range []struct {
		args []string
		want string
	}{
		{explain("other", "SendMessage", "jobs"), `(?s)^denied: sqs:SendMessage on arn:aws:sqs:us-east-1:000000000000:jobs: the queue's policy denies it\n.*of the queue +1 "Closed" +deny +applies\n$`},
		{explain("root", "sqs:ReceiveMessage", "jobs"), `^allowed: .*the root user may do everything`},
		{explain(stranger, "SendMessage", "000000000000/jobs", "--resource-policy", open), `(?s)^denied: .*does not hold: IpAddress aws:SourceIp\n$`},
		{explain(stranger, "SendMessage", "000000000000/jobs", "--resource-policy", open, "--with", "aws:sourceip=10.1.1.1"), `^allowed: `},
		{explain("anonymous", "SendMessage", "000000000000/jobs", "--resource-policy", open, "--with", "aws:sourceip=10.1.1.1"), `^denied: .*did not sign`},
		{explain("operator", "queue:Operate"), `^allowed: queue:Operate on arn:aws:sqs:::: `},
		{explain("arn:aws:iam::111122223333:user/x", "PurgeQueue", "arn:aws:sqs:us-east-1:000000000000:jobs"), `^denied: `},
		{explain("other", "sns:PublishBatch", "orders"), `(?s)^denied: sns:Publish on arn:aws:sns:us-east-1:000000000000:orders: the topic's policy denies it\n.*of the topic +1 +deny`},
		{explain("other", "Subscribe", "arn:aws:sns:us-east-1:000000000000:orders"), `^allowed: sns:Subscribe `},
		{explain("root", "ListTopics"), `^allowed: sns:ListTopics `},
		{explain("sns.amazonaws.com", "SendMessage", "000000000000/jobs"), `^denied: .*the queue's policy denies it`},
		{explain(ordersARN, "SendMessage", "jobs", "--resource-policy", admits), `^allowed: `},
		{explain(ordersARN+"2", "SendMessage", "jobs", "--resource-policy", admits), `^denied: `},
	} {
		code, stdout, stderr := execute(t, test.args...)
		if code != exitOK || !regexp.MustCompile(test.want).MatchString(stdout) {
			t.Errorf("queues key explain %v: exit %d, want 0 and a match for %s:\n%s%s", test.args[6:], code, test.want, stdout, stderr)
		}
	}

	wantExit(t, exitFailed, `there is no action "Dance"`, explain("root", "Dance", "jobs")...)
	wantExit(t, exitFailed, `has no principal "who"`, explain("who", "SendMessage", "jobs")...)
	wantExit(t, exitFailed, "The queue does not exist", explain("root", "SendMessage", "none")...)
	wantExit(t, exitFailed, "The topic does not exist", explain("root", "Publish", "none")...)
	wantExit(t, exitFailed, "specify the queue", explain("root", "SendMessage")...)
	wantExit(t, exitFailed, "use the queue's URL or ARN", explain("anonymous", "SendMessage", "jobs")...)
}
