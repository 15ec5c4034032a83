//go:build external

package migration

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"queues/engine/base/polltest"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
	"queues/integration/internal/fakeaws"
	"queues/integration/internal/harness"
	"queues/integration/internal/tempname"
)

// waitTimeout bounds each command of an operator. TestAWS raises it for the waits of production.
var waitTimeout = 3 * time.Minute

// account is an origin with SQS and SNS that can be attached: the fake, moto or AWS.
type account struct {
	*origin
	id string
	// direct has the SDK settings for calls that bypass the server under test. That server does not
	// know their credentials, so they also stand for the application's IAM role.
	direct aws.Config
	// endpoint is empty for AWS.
	endpoint string
	// lag is how long a changed setting or count can take to apply, even for direct calls.
	lag time.Duration
	// pollSeconds is the longest poll that the server's waits allow for.
	pollSeconds    int32
	lacksMoveTasks bool
	// sharesGroups is true if concurrent long polls can get messages of the same FIFO group.
	sharesGroups bool
}

func (a *account) shortenWaits() *account {
	a.pollSeconds = 2
	a.env = append(a.env, fmt.Sprint("QUEUES_TEST_UPSTREAM_POLL=", a.pollSeconds))
	return a
}

func readGuide(t testing.TB, name string) string {
	text, err := os.ReadFile("../../cmd/queues/docs/" + name)
	check(t, err)
	return string(text)
}

// runbookPolicies returns the actions of each IAM policy that the runbook refers to.
func runbookPolicies(t testing.TB) (actions [][]string) {
	for _, block := range regexp.MustCompile("(?s)```json\n([{].*?)```").FindAllStringSubmatch(readGuide(t, "reference/upstreams.md"), -1) {
		var policy struct{ Statement [1]struct{ Action []string } }
		check(t, json.Unmarshal([]byte(block[1]), &policy))
		actions = append(actions, policy.Statement[0].Action)
	}
	wantEqual(t, "policies in the runbook", len(actions), 3)
	return actions
}

// startFakeAccount starts a fake that allows the server only the actions of the policies.
func startFakeAccount(t testing.TB, b fakeaws.Behavior, policies [][]string) *account {
	o := startFakeWith(t, fakeaws.Options{Behavior: b, ServerActions: slices.Concat(policies...)})
	a := &account{origin: o, id: fakeaws.Account, direct: o.fake.DirectConfig(), endpoint: o.fake.URL}
	return a.shortenWaits()
}

func startMoto(t testing.TB) *account {
	p := &harness.Process{
		Args:   []string{os.Getenv("MOTO_PYTHON"), "testdata/start_moto.py"},
		OnLine: func(line string) bool { return !strings.Contains(line, "POST /") },
	}
	check(t, p.Start())
	t.Cleanup(p.Kill)
	address := regexp.MustCompile(`http://127\.0\.0\.1:\d+`)
	polltest.Until(t, "moto listens", func() bool { return address.MatchString(p.Log()) })

	a := &account{id: "123456789012", endpoint: address.FindString(p.Log()), lacksMoveTasks: true, sharesGroups: true}
	a.direct = aws.Config{
		Region:       "eu-west-1",
		BaseEndpoint: new(a.endpoint),
		Credentials:  credentials.NewStaticCredentialsProvider("ASIAROLEOFTHESHOP000", "secret", "session"),
	}
	a.origin = &origin{sdk: sqs.NewFromConfig(a.direct), env: []string{"AWS_ACCESS_KEY_ID=any", "AWS_SECRET_ACCESS_KEY=any"}}

	// moto loads each service at its first call, which on a busy machine takes longer than the server waits.
	_, err := sts.NewFromConfig(a.direct).GetCallerIdentity(t.Context(), nil)
	check(t, err)
	a.wantNoResources(t)
	return a.shortenWaits()
}

func overFakeAndMoto(t *testing.T, b fakeaws.Behavior, test func(*testing.T, *account)) {
	t.Parallel()
	t.Run("Fake", func(t *testing.T) {
		t.Parallel()
		a := startFakeAccount(t, b, runbookPolicies(t))
		t.Cleanup(func() { a.wantNoResources(t) }) // TestAWS relies on the same cleanup
		test(t, a)
	})
	t.Run("Moto", func(t *testing.T) {
		t.Parallel()
		test(t, startMoto(t))
	})
}

// wantNoResources fails the test if the account has a queue or a topic.
func (a *account) wantNoResources(t testing.TB) {
	ctx := context.WithoutCancel(t.Context())
	queues, err := a.sdk.ListQueues(ctx, nil)
	check(t, err)
	topics, err := sns.NewFromConfig(a.direct).ListTopics(ctx, nil)
	check(t, err)
	wantEqual(t, "queues and topics left in the account", len(queues.QueueUrls)+len(topics.Topics), 0)
}

// operator runs the commands of the runbook. The names of its queues and topics get a random prefix,
// because the account may be real.
type operator struct {
	*cluster
	account       *account
	prefix        string
	endpointToken string
}

// newOperator creates the runbook's keys and starts the server, without attaching the account.
func newOperator(t testing.TB, a *account, overPostgres bool, serverArgs ...string) *operator {
	o := &operator{cluster: newCluster(t, a.origin, overPostgres), account: a, prefix: temporaryName() + "-"}
	check(t, os.Remove(o.keys))

	createKey := func(line string) string {
		return strings.TrimSpace(run(t, append(o.argumentsOf(line), "--keys", o.keys)...))
	}
	o.token = createKey("queues key create operator --account 123456789012 --role operator --token")
	const policy = `{"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": ["sqs:*", "sns:*"], "Resource": "*"}}`
	check(t, os.WriteFile(o.keys+".shop.json", []byte(policy), 0o600))
	o.endpointToken = createKey("queues key create shop --account 123456789012 --policy shop.json --endpoint-token --from 10.0.0.0/16")

	o.args = append(o.args, "--account", a.id, "--region", a.direct.Region)
	o.args = append(o.args, serverArgs...)
	o.encrypt()
	o.start()
	return o
}

// argumentsOf checks that the runbook has a command line, and adapts the line to this test. The pattern '*' then
// matches only this test's queues, because someone may create another queue in a real account meanwhile.
func (o *operator) argumentsOf(line string) []string {
	o.t.Helper()
	if !strings.Contains(readGuide(o.t, "migrate/from-aws.md"), line+"\n") {
		o.t.Fatalf("the runbook does not have the command %q", line)
	}
	line = strings.NewReplacer("123456789012", o.account.id, "10.0.0.0/16", "127.0.0.0/8", "'*'", o.prefix+"*").Replace(line)
	line = regexp.MustCompile(`billing|shipping|orders|ledger|payments`).ReplaceAllString(line, o.prefix+"$0")
	return strings.Fields(strings.Replace(line, "shop.json", o.keys+".shop.json", 1))[1:]
}

func (o *operator) try(line string, extraArgs ...string) error {
	o.t.Helper()
	return o.tryUntil(o.t.Context(), line, extraArgs...)
}

// tryUntil runs a command of the runbook, and kills it when ctx ends.
func (o *operator) tryUntil(ctx context.Context, line string, extraArgs ...string) error {
	o.t.Helper()
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, append(o.argumentsOf(line), extraArgs...)...)
	cmd.Env = append(harness.Environ(), "AWS_REGION="+o.account.direct.Region, "QUEUES_TOKEN="+o.token, "QUEUES_SERVER="+o.anyNode().AdminURL())
	began := time.Now()
	out, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	if o.account.endpoint == "" { // a run on AWS is hard to repeat, and a failure may come from an earlier command
		o.t.Logf("%s, at %s for %v\n%s", cmd, began.Format(time.TimeOnly), time.Since(began).Round(time.Second), out)
	}
	return nil
}

func (o *operator) run(line string, extraArgs ...string) {
	o.t.Helper()
	check(o.t, o.try(line, extraArgs...))
}

func (o *operator) attach() {
	var args []string
	if o.account.endpoint != "" {
		args = []string{"--endpoint", o.account.endpoint}
	}
	o.run("queues migrate attach", args...)
}

// switchByAPI makes a switch that the runbook has no command for. collection is "queues" or "topics".
func (o *operator) switchByAPI(collection, name string, in apitypes.Switch) error {
	return o.postSwitch(o.anyNode().AdminURL()+"/api/"+collection+"/"+o.prefix+name+"/upstream", in)
}

func (o *operator) migration() (m apitypes.Migration) {
	check(o.t, o.call(o.t.Context(), http.MethodGet, o.anyNode().AdminURL()+"/api/migration", nil, &m))
	return m
}

// wantStage waits until queues and topics are in a stage. Another node's status can lag for a moment.
func (o *operator) wantStage(want upstream.Stage, names ...string) {
	o.t.Helper()
	polltest.Until(o.t, fmt.Sprint(names, " are in ", want), func() bool {
		m := o.migration()
		stages := map[string]upstream.Stage{}
		for _, q := range m.Queues {
			stages[q.Queue] = q.Stage
		}
		for _, t := range m.Topics {
			stages[t.Topic] = t.Stage
		}
		return !slices.ContainsFunc(names, func(name string) bool { return stages[o.prefix+name] != want })
	})
}

func (o *operator) arn(service, name string) string {
	return fmt.Sprintf("arn:aws:%s:%s:%s:%s", service, o.account.direct.Region, o.account.id, o.prefix+name)
}

// urlOnAWS fails the test if the account lacks the queue.
func (o *operator) urlOnAWS(queue string) string {
	o.t.Helper()
	out, err := o.account.sdk.GetQueueUrl(o.t.Context(), &sqs.GetQueueUrlInput{QueueName: new(o.prefix + queue)})
	check(o.t, err)
	return *out.QueueUrl
}

// awaitEmptyOnAWS waits until the counts of a queue, whose senders are paused, can be trusted to be zero.
func (o *operator) awaitEmptyOnAWS(queue string) {
	o.t.Helper()
	url := o.urlOnAWS(queue)
	lastNonEmpty := time.Now()
	polltest.Until(o.t, queue+" is empty on AWS", func() bool {
		if countMessages(o.t, o.account.sdk, url) > 0 {
			lastNonEmpty = time.Now()
			return false
		}
		return time.Since(lastNonEmpty) >= 3*o.account.lag
	})
}

func isNotFound(err error) bool {
	return slices.Contains([]string{"AWS.SimpleQueueService.NonExistentQueue", "QueueDoesNotExist", "NotFound"}, errorCode(err))
}

// deleteAfterTest deletes queues and topics from the account. Call it before creating them, because a
// call that fails may still have taken effect. AWS can answer a denied call as if the queue did not exist, so
// integration/awsrun checks the result against AWS's list.
func (o *operator) deleteAfterTest(queues, topics []string) {
	ctx := context.WithoutCancel(o.t.Context())
	report := func(service, name string, err error) {
		if err != nil && !isNotFound(err) {
			o.t.Error(tempname.LeftBehind(o.arn(service, name), err))
		}
	}
	o.t.Cleanup(func() {
		for _, name := range topics {
			_, err := sns.NewFromConfig(o.account.direct).DeleteTopic(ctx, &sns.DeleteTopicInput{TopicArn: new(o.arn("sns", name))})
			report("sns", name, err)
		}
		for _, name := range queues {
			found, err := o.account.sdk.GetQueueUrl(ctx, &sqs.GetQueueUrlInput{QueueName: new(o.prefix + name)})
			if err == nil {
				_, err = o.account.sdk.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: found.QueueUrl})
			}
			report("sqs", name, err)
		}
	})
}

// throughQueues returns the application's SDK settings after it has changed its endpoint. Retries are off,
// so that every failed call is seen.
func (o *operator) throughQueues() aws.Config {
	return aws.Config{
		Region:       o.account.direct.Region,
		Credentials:  o.account.direct.Credentials,
		BaseEndpoint: new(o.anyNode().URL() + "/t/" + o.endpointToken),
		HTTPClient:   loadBalancer{o.cluster},
		Retryer:      func() aws.Retryer { return aws.NopRetryer{} },
	}
}

// loadBalancer sends each request to a random node.
type loadBalancer struct{ cluster *cluster }

func (b loadBalancer) Do(r *http.Request) (*http.Response, error) {
	r.URL.Host = b.cluster.anyNode().Addresses().API
	return httpClient.Do(r)
}
