package server

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/internal/servertest"
	"queues/engine/store/storetest"
	"queues/gateway/awsapi"
)

var updateLike = flag.Bool("update-like", false, "write the golden files of --like")

// transcript records requests to a server and its answers.
type transcript struct {
	*running
	t    *testing.T
	text strings.Builder
}

func devLike(t *testing.T, like awsapi.Like) Config {
	c := onFreePorts(t)
	c.Dev = true
	c.Like = like
	c.Clock = storetest.NewManualClock(time.Unix(1_800_000_000, 0))
	if like == awsapi.LocalStack {
		c.Region = "us-east-1" // whatever AWS_DEFAULT_REGION says
	}
	return c
}

func transcribe(t *testing.T, c Config) *transcript { return &transcript{running: run(t, c), t: t} }

func (tr *transcript) record(line string, headers ...string) {
	tr.t.Helper()
	fmt.Fprintf(&tr.text, "> %s\n%s\n\n", strings.Join(append([]string{line}, headers...), "\n> "), tr.Ask(tr.t, line, headers...))
}

func (tr *transcript) wantGolden(name string) {
	tr.t.Helper()
	got := regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f-]{27}`).ReplaceAllString(strings.ReplaceAll(tr.text.String(), tr.Addr(), "HOST"), "ID")
	path := filepath.Join("testdata", "like", name+".golden")
	if *updateLike {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			tr.t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	noErrors(tr.t, err)
	diff := cmp.Diff(string(want), got)
	if diff != "" {
		tr.t.Errorf("the responses differ from %s (-want +got):\n%s", path, diff)
	}
}

const (
	listJobs   = "GET /_aws/sqs/messages?QueueUrl=jobs"
	acceptJSON = "Accept: application/json"
	askARN     = "?Action=GetQueueAttributes&AttributeName.1=QueueArn"
)

func TestLikeDefaults(t *testing.T) {
	t.Setenv("AWS_DEFAULT_REGION", "eu-west-1")
	for want, c := range map[string]Config{
		"127.0.0.1:9324 us-east-1": {},
		"127.0.0.1:4566 eu-west-1": {Like: awsapi.LocalStack},
		"[::]:4566 eu-west-1":      {Like: awsapi.LocalStack, Listen: "::"},
		"127.0.0.1:9324 us-west-2": {Like: awsapi.LocalStack, Listen: "127.0.0.1:9324", Region: "us-west-2"},
		"0.0.0.0:9324 elasticmq":   {Like: awsapi.ElasticMQ, Listen: "0.0.0.0"},
	} {
		if c = c.WithDefaults(); c.Listen+" "+c.Region != want {
			t.Errorf("WithDefaults() with --like %q set %s %s, want %s", c.Like, c.Listen, c.Region, want)
		}
	}
}

func TestLikeProbes(t *testing.T) {
	t.Parallel()
	c := devLike(t, awsapi.LocalStack)
	s := transcribe(t, c)

	for _, path := range []string{"health", "health?reload", "init", "init/ready", "init/BOOT", "init/shutdown", "info", "plugins"} {
		s.record("GET /_localstack/" + path)
	}
	s.record("GET /health")
	s.record("GET /")
	s.record("GET /_floci/init")
	s.WantResponse(t, "200 text/html", "GET /", "Accept: text/html")

	s.record("HEAD /_localstack/health")
	s.record(`POST /_localstack/health {"action":"restart"}`)
	s.record("GET /_localstack/health", "Origin: https://example.com")

	s.WantResponse(t, "200 ", "GET /_localstack/health", "Host: queues.shop:4566")
	s.WantResponse(t, "public name", "GET /_localstack/health?Action=ListQueues", "Host: queues.shop:4566")
	s.WantResponse(t, "public name", "GET /_aws/sqs/messages/us-east-1/000000000000/jobs", "Host: queues.shop:4566")
	s.WantResponse(t, "public name", "GET /v1/projects/default/queues", "Host: queues.shop:4566")
	s.WantResponse(t, "Send the receipt handle", "GET /live/v1/body", "Host: queues.shop:4566")

	if err := s.store.Close(); err != nil {
		t.Fatal(err)
	}
	s.record("GET /_localstack/health")
	s.record("GET /_localstack/init/ready")
	s.wantGolden("probes")
}

func TestLikeLocalStackURLs(t *testing.T) {
	t.Parallel()
	s := run(t, devLike(t, awsapi.LocalStack))
	const (
		create = "GET /?Action=CreateQueue&QueueName=jobs"
		cloud  = ".localhost.localstack.cloud:4566"
	)
	s.WantResponse(t, s.Addr()+"/000000000000/jobs<", create)
	s.WantResponse(t, s.Addr()+"/queue/eu-west-1/000000000000/jobs<", create, servertest.SignedAs("test", "eu-west-1"))
	s.WantResponse(t, s.Addr()+"/000000000000/jobs<", create, servertest.SignedAs("test", "eu-west-1"), "User-Agent: APN/1.0 terraform-provider-aws/6.46.0")
	s.WantResponse(t, cloud+"/000000000000/jobs<", create, servertest.SignedAs("test", "us-west-2"), "Host: sqs.us-west-2"+cloud)
	s.WantResponse(t, cloud+"/queue/us-east-1/000000000000/jobs<", create, "Host: sqs.us-west-2"+cloud)

	for base, region := range map[string]string{
		"sqs.eu-west-1" + cloud:          "eu-west-1",
		"eu-west-1.queue" + cloud:        "eu-west-1",
		"queue" + cloud:                  "us-east-1",
		"localhost:4566/queue/eu-west-1": "eu-west-1",
		"localhost:4566":                 "us-west-2",
		"sqs.example.com":                "us-west-2",
	} {
		url := base + "/000000000000/jobs"
		arn := "sqs:" + region + ":"
		signed := servertest.SignedAs("test", "us-west-2")
		s.WantResponse(t, arn, "GET /"+askARN+"&QueueUrl=http://"+url, signed)
		host, path, _ := strings.Cut(url, "/")
		s.WantResponse(t, arn, "GET /"+path+askARN, signed, "Host: "+host)
	}
}

func TestLikeElasticMQPaths(t *testing.T) {
	t.Parallel()
	s := run(t, devLike(t, awsapi.ElasticMQ))
	s.WantResponse(t, s.Addr()+"/mq/000000000000/health<", "GET /mq/?Action=CreateQueue&QueueName=health", servertest.SignedAs("111111111111", "eu-west-1"))
	s.WantResponse(t, s.Addr()+"/000000000000/health<", "GET /?Action=ListQueues")
	for _, path := range []string{"/queue/health", "/000000000000/health", "/mq/queue/health"} {
		s.WantResponse(t, "arn:aws:sqs:elasticmq:000000000000:health", "GET "+path+askARN, servertest.SignedAs("x", "us-west-2"))
	}
	s.WantResponse(t, "200 ", "GET /health")
	s.WantResponse(t, "200 ", "GET /mq/health")
	s.WantResponse(t, "200 ", "GET /queue/health?Action=SendMessage&MessageBody=a")
	s.WantAdmin(t, "GET /statistics/queues", "", 200,
		`[{"name":"health","statistics":{"approximateNumberOfInvisibleMessages":0,"approximateNumberOfMessagesDelayed":0,"approximateNumberOfVisibleMessages":1}}]`)
}

func TestLikeListing(t *testing.T) {
	t.Parallel()
	s := transcribe(t, devLike(t, ""))
	s.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	s.record(listJobs)
	s.record(listJobs, acceptJSON)

	s.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"in flight"}`, 200, "")
	s.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, "in flight")
	s.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":" <visible>\r\n","MessageAttributes":{"a":{"DataType":"String","StringValue":"b"}}}`, 200, "")
	s.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"delayed","DelaySeconds":9}`, 200, "")

	s.record(listJobs + "&ShowInvisible=False")
	s.record("GET /_aws/sqs/messages/us-east-1/000000000000/jobs", acceptJSON)
	s.record(listJobs+"&ShowInvisible=True", acceptJSON)
	s.record("POST /_aws/sqs/messages Action=ReceiveMessage&QueueUrl=jobs&ShowDelayed=1", "Content-Type: application/x-www-form-urlencoded")
	s.record(`POST /_aws/sqs/messages/ {"QueueUrl":"jobs"}`, "X-Amz-Target: AmazonSQS.ReceiveMessage")
	s.record(listJobs + "&Action=PurgeQueue")
	s.record("GET /_aws/sqs/messages")
	s.record("GET /_aws/sqs/messages/eu-west-1/000000000000/jobs", acceptJSON)
	s.wantGolden("listing")

	s.WantResponse(t, "400 ", listJobs+"&Action=%00%ff%3C%ef%bf%bf", acceptJSON)
	s.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs","AttributeNames":["All"]}`, 200, `"ApproximateReceiveCount":"1"`)

	s.WantSQS(t, "CreateQueue", `{"QueueName":"jobs.fifo","Attributes":{"FifoQueue":"true","ContentBasedDeduplication":"true"}}`, 200, "")
	for _, body := range []string{"a1", "a2", "b1"} {
		s.WantSQS(t, "SendMessage", fmt.Sprintf(`{"QueueUrl":"jobs.fifo","MessageBody":%q,"MessageGroupId":%q}`, body, body[:1]), 200, "")
	}
	s.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs.fifo"}`, 200, `"a1"`)
	for query, want := range map[string]int{"": 1, "&ShowInvisible=1": 3} {
		if got := s.Ask(t, listJobs+".fifo"+query); strings.Count(got, "<Body>") != want {
			t.Errorf("FIFO%s: got %s, want %d messages", query, got, want)
		}
	}
}

// A listing is whole, over several pages of the store, or it is an error.
func TestMessageListingFailsInsteadOfTruncating(t *testing.T) {
	t.Parallel()
	s := run(t, devLike(t, ""))
	s.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	large := `{"QueueUrl":"jobs","DelaySeconds":9,"MessageBody":"` + strings.Repeat("x", 1e6) + `"}`
	for range 8 {
		s.WantSQS(t, "SendMessage", large, 200, "")
	}
	s.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"last"}`, 200, "")
	s.WantResponse(t, "<Body>last<", listJobs)
	s.WantSQS(t, "SendMessage", large, 200, "")
	s.WantResponse(t, "too large to list", listJobs)
}

func TestLikeListingAccess(t *testing.T) {
	t.Parallel()
	open := run(t, onFreePorts(t))
	open.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	open.WantResponse(t, "403 ", listJobs+"&Action=ReceiveMessage")

	c := devLike(t, "")
	var operator, reader string
	c.Keys, operator, reader = servertest.CreateKeys(t)
	c.Data = open.config.Data
	if err := open.End(t); err != nil {
		t.Fatal(err)
	}

	s := run(t, c)
	s.WantResponse(t, "403 ", listJobs)
	s.WantResponse(t, "403 ", listJobs, "Authorization: Bearer wrong")
	s.WantResponse(t, "not authorized to perform: queue:peek", listJobs, "Authorization: Bearer "+operator)
	s.WantResponse(t, "200 ", listJobs, "Authorization: Bearer "+reader)
	s.WantResponse(t, "404 ", "GET /_localstack/health")
}

func TestOnlyFirstDevStartSuggestsSendingAMessage(t *testing.T) {
	t.Parallel()
	dev := devLike(t, "")
	for i, c := range []Config{dev, dev, onFreePorts(t)} {
		r := run(t, c)
		if err := r.End(t); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(r.Output.String(), "queues send jobs hello"); got != (i == 0) {
			t.Errorf("start %d printed\n%s\nwant the advice on a first message only in start 0", i, r.Output)
		}
	}
}

func TestExportNamesARedriveThatItLeavesOut(t *testing.T) {
	t.Parallel()
	r := run(t, devLike(t, awsapi.LocalStack))
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs","Attributes":`+
		`{"RedrivePolicy":"{\"deadLetterTargetArn\":\"arn:aws:sqs:us-east-1:000000000000:dead\",\"maxReceiveCount\":2}"}}`, 200, "")
	wantExit(t, exitOK, "omits the redrive of jobs", "config", "export", "--server", r.AdminAddr())
}

func TestLikeRepairsCalls(t *testing.T) {
	t.Parallel()
	const create = `{"QueueName":"jobs","Attributes":{"DelaySeconds":"5000",` +
		`"RedrivePolicy":"{\"deadLetterTargetArn\":\"arn:aws:sqs:eu-west-1:queue:dead\",\"maxReceiveCount\":2}"}}`
	run(t, devLike(t, "")).WantSQS(t, "CreateQueue", create, 400, "")

	r := run(t, devLike(t, awsapi.ElasticMQ))
	r.WantSQS(t, "CreateQueue", create, 200, "")
	r.AwaitOutput(t, "DelaySeconds is changed to 900")
	r.WantSQS(t, "CreateQueue", `{"QueueName":"dead","Attributes":{"DelaySeconds":"1"}}`, 200, "")
	r.WantSQS(t, "ListDeadLetterSourceQueues", `{"QueueUrl":"http://localhost/123456789012/dead"}`, 200, "/jobs")
	r.WantSQS(t, "CreateQueue", `{"QueueName":"a","Attributes":{"FifoQueue":"true"}}`, 400, "InvalidParameterValue")
	r.WantSQS(t, "CreateQueue", `{"QueueName":"b","Attributes":{"Colour":"red"}}`, 400, "InvalidAttributeName")
}

func TestPublicURLWithAPath(t *testing.T) {
	t.Parallel()
	c := devLike(t, "")
	c.PublicURL = "https://example.com/mq/"
	s := run(t, c)
	s.WantResponse(t, ">https://example.com/mq/000000000000/jobs<", "GET /mq?Action=CreateQueue&QueueName=jobs")
	s.WantResponse(t, ":000000000000:jobs<", "GET /mq/000000000000/jobs"+askARN)
	s.WantResponse(t, ":000000000000:jobs<", "GET /000000000000/jobs"+askARN) // the proxy has removed the path
	s.WantResponse(t, "200 ", "GET /mq/_localstack/health")
}

func TestRPCv2CBORGetsAnErrorThatNamesTheProtocol(t *testing.T) {
	t.Parallel()
	s := run(t, devLike(t, ""))
	const (
		protocol = "Smithy-Protocol: rpc-v2-cbor"
		cbor     = "Content-Type: application/cbor"
		// The CBOR encoding of the key __type and its value.
		code = "\x79\x00\x06__type\x79\x00\x13UnsupportedProtocol"
	)

	s.WantResponse(t, "protocol RPC v2 CBOR", "POST /service/AmazonSQS/operation/ListQueues \xa0", servertest.SignedFor("sqs"), protocol, cbor)
	s.WantResponse(t, code, "POST /service/SNS/operation/ListTopics", servertest.SignedFor("sns"), protocol)
	s.WantResponse(t, "and not monitoring. CloudWatch cannot see", "POST /service/Granite/operation/ListMetrics \xa0", servertest.SignedFor("monitoring"), protocol, cbor)
}

func TestOtherServicesGetAnErrorInTheirFormat(t *testing.T) {
	t.Parallel()
	s := run(t, devLike(t, ""))
	const form = "Content-Type: application/x-www-form-urlencoded"
	s.WantResponse(t, "?><Error><Code>UnsupportedService</Code><Message>This is Queues", "PUT /bucket", servertest.SignedFor("s3"))
	s.WantResponse(t, `{"__type":"UnsupportedService","message":"This is Queues`, "POST / {}", servertest.SignedFor("dynamodb"), "X-Amz-Target: DynamoDB_20120810.ListTables")
	s.WantResponse(t, "<ErrorResponse><Error><Type>Sender</Type><Code>UnsupportedService", "POST / Action=ListUsers", servertest.SignedFor("iam"), form)
	s.WantResponse(t, "--forward lambda=URL", "GET /2015-03-31/functions", servertest.SignedFor("lambda"))
	s.WantResponse(t, "or use the queues-dev image", "GET /2015-03-31/functions", servertest.SignedFor("lambda"))
	s.WantResponse(t, "<ListQueuesResult", "POST / Action=ListQueues", servertest.SignedFor("localhost"), form) // a guess from the host
	s.AwaitOutput(t, "and not s3")
}

func TestSubscribeBeforeCreateTopic(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]bool{"3": true, "0.14.2": true, "4.0.3-arm64": true, "4": false, "4.1": false, "2026.03": false, "latest": false} {
		if got := beforeLocalStack41.MatchString(version); got != want {
			t.Errorf("beforeLocalStack41.MatchString(%q) = %t, want %t", version, got, want)
		}
	}

	const newsARN = "arn:aws:sns:us-east-1:000000000000:news"
	const subscribeJobs = "GET /?Action=Subscribe&TopicArn=" + newsARN + "&Protocol=sqs&Endpoint=arn:aws:sqs:us-east-1:000000000000:jobs"
	s := run(t, devLike(t, awsapi.LocalStack))
	s.WantResponse(t, "404 ", subscribeJobs)
	s.AwaitOutput(t, "QUEUES_LIKE=localstack:3")

	c := devLike(t, "localstack:3")
	c.Declare = "jobs"
	s = run(t, c)

	s.WantResponse(t, "400 ", subscribeJobs+".fifo")
	s.WantResponse(t, "404 ", "GET /?Action=GetTopicAttributes&TopicArn="+newsARN)

	s.WantResponse(t, "200 ", subscribeJobs)
	s.AwaitOutput(t, "created the missing topic news")
	s.WantResponse(t, "200 ", "GET /?Action=CreateTopic&Name=news")
	s.WantResponse(t, "200 ", "GET /?Action=Publish&Message=hello&TopicArn="+newsARN)
	s.WantResponse(t, "hello", listJobs)
}

func TestTopicTagsKeepTheirOrderUnderLike(t *testing.T) {
	t.Parallel()
	const newsARN = "arn:aws:sns:us-east-1:000000000000:news"
	for like, want := range map[awsapi.Like]string{awsapi.LocalStack: "b a c", "": "a b c"} {
		s := run(t, devLike(t, like))
		tags := func(first, second string) string {
			return "&Tags.member.1.Key=" + first + "&Tags.member.1.Value=1&Tags.member.2.Key=" + second + "&Tags.member.2.Value=2"
		}
		s.WantResponse(t, "200 ", "GET /?Action=CreateTopic&Name=news"+tags("c", "b"))
		s.WantResponse(t, "200 ", "GET /?Action=UntagResource&TagKeys.member.1=c&ResourceArn="+newsARN)
		s.WantResponse(t, "200 ", "GET /?Action=TagResource&ResourceArn="+newsARN+tags("a", "c"))
		s.WantResponse(t, "200 ", "GET /?Action=TagResource&ResourceArn="+newsARN+tags("c", "b"))
		keys := regexp.MustCompile(`<Key>\w`).FindAllString(s.Ask(t, "GET /?Action=ListTagsForResource&ResourceArn="+newsARN), -1)
		if got := strings.ReplaceAll(strings.Join(keys, " "), "<Key>", ""); got != want {
			t.Errorf("like %q: got the keys %s, want %s", like, got, want)
		}
	}
}

func TestDelayedMessageArrivesWithAMarginUnderLike(t *testing.T) {
	t.Parallel()
	c := devLike(t, awsapi.LocalStack)
	c.Declare = "jobs"
	r := run(t, c)
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"due","DelaySeconds":2}`, 200, "")
	c.Clock.(*storetest.ManualClock).Advance(2 * time.Second)
	start := time.Now()
	r.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, "due")
	if got := time.Since(start); got < 50*time.Millisecond {
		t.Errorf("ReceiveMessage returned the message after %s, want at least 50ms", got)
	}
}
