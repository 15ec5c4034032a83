package server

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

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

// ask sends "METHOD TARGET BODY" and returns "STATUS TYPE BODY".
func (tr *transcript) ask(line string, headers ...string) string {
	tr.t.Helper()
	words := append(strings.SplitN(line, " ", 3), "")
	req, err := http.NewRequest(words[0], "http://"+tr.Addr()+words[1], strings.NewReader(words[2]))
	if err != nil {
		tr.t.Fatal(err)
	}
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ": ")
		req.Header.Set(name, value)
	}
	req.Host = req.Header.Get("Host")

	resp, err := tr.client.Do(req)
	if err != nil {
		tr.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		tr.t.Fatal(err)
	}
	return strings.TrimSpace(fmt.Sprintf("%d %s %s", resp.StatusCode, resp.Header.Get("Content-Type"), body))
}

func (tr *transcript) wantResponse(want, line string, headers ...string) {
	tr.t.Helper()
	if got := tr.ask(line, headers...); !strings.Contains(got, want) {
		tr.t.Errorf("%s %q: got %.600s, want %q", line, headers, got, want)
	}
}

func (tr *transcript) record(line string, headers ...string) {
	tr.t.Helper()
	fmt.Fprintf(&tr.text, "> %s\n%s\n\n", strings.Join(append([]string{line}, headers...), "\n> "), tr.ask(line, headers...))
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

func signedAs(key, region string) string {
	return "Authorization: AWS4-HMAC-SHA256 Credential=" + key + "/20270101/" + region + "/sqs/aws4_request"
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
	s.wantResponse("200 text/html", "GET /", "Accept: text/html")

	s.record("HEAD /_localstack/health")
	s.record(`POST /_localstack/health {"action":"restart"}`)
	s.record("GET /_localstack/health", "Origin: https://example.com")

	s.wantResponse("200 ", "GET /_localstack/health", "Host: queues.shop:4566")
	s.wantResponse("public name", "GET /_localstack/health?Action=ListQueues", "Host: queues.shop:4566")
	s.wantResponse("public name", "GET /_aws/sqs/messages/us-east-1/000000000000/jobs", "Host: queues.shop:4566")
	s.wantResponse("public name", "GET /v1/projects/default/queues", "Host: queues.shop:4566")
	s.wantResponse("Send the receipt handle", "GET /live/v1/body", "Host: queues.shop:4566")

	if err := s.store.Close(); err != nil {
		t.Fatal(err)
	}
	s.record("GET /_localstack/health")
	s.record("GET /_localstack/init/ready")
	s.wantGolden("probes")
}

func TestLikeLocalStackURLs(t *testing.T) {
	t.Parallel()
	s := transcribe(t, devLike(t, awsapi.LocalStack))
	const (
		create = "GET /?Action=CreateQueue&QueueName=jobs"
		cloud  = ".localhost.localstack.cloud:4566"
	)
	s.wantResponse(s.Addr()+"/000000000000/jobs<", create)
	s.wantResponse(s.Addr()+"/queue/eu-west-1/000000000000/jobs<", create, signedAs("test", "eu-west-1"))
	s.wantResponse(s.Addr()+"/000000000000/jobs<", create, signedAs("test", "eu-west-1"), "User-Agent: APN/1.0 terraform-provider-aws/6.46.0")
	s.wantResponse(cloud+"/000000000000/jobs<", create, signedAs("test", "us-west-2"), "Host: sqs.us-west-2"+cloud)
	s.wantResponse(cloud+"/queue/us-east-1/000000000000/jobs<", create, "Host: sqs.us-west-2"+cloud)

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
		signed := signedAs("test", "us-west-2")
		s.wantResponse(arn, "GET /"+askARN+"&QueueUrl=http://"+url, signed)
		host, path, _ := strings.Cut(url, "/")
		s.wantResponse(arn, "GET /"+path+askARN, signed, "Host: "+host)
	}
}

func TestLikeElasticMQPaths(t *testing.T) {
	t.Parallel()
	s := transcribe(t, devLike(t, awsapi.ElasticMQ))
	s.wantResponse(s.Addr()+"/mq/000000000000/health<", "GET /mq/?Action=CreateQueue&QueueName=health", signedAs("111111111111", "eu-west-1"))
	s.wantResponse(s.Addr()+"/000000000000/health<", "GET /?Action=ListQueues")
	for _, path := range []string{"/queue/health", "/000000000000/health", "/mq/queue/health"} {
		s.wantResponse("arn:aws:sqs:elasticmq:000000000000:health", "GET "+path+askARN, signedAs("x", "us-west-2"))
	}
	s.wantResponse("200 ", "GET /health")
	s.wantResponse("200 ", "GET /mq/health")
	s.wantResponse("200 ", "GET /queue/health?Action=SendMessage&MessageBody=a")
	s.wantAdmin(t, "GET /statistics/queues", "", 200,
		`[{"name":"health","statistics":{"approximateNumberOfInvisibleMessages":0,"approximateNumberOfMessagesDelayed":0,"approximateNumberOfVisibleMessages":1}}]`)
}

func TestLikeListing(t *testing.T) {
	t.Parallel()
	s := transcribe(t, devLike(t, ""))
	s.wantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	s.record(listJobs)
	s.record(listJobs, acceptJSON)

	s.wantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"in flight"}`, 200, "")
	s.wantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, "in flight")
	s.wantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":" <visible>\r\n","MessageAttributes":{"a":{"DataType":"String","StringValue":"b"}}}`, 200, "")
	s.wantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"delayed","DelaySeconds":9}`, 200, "")

	s.record(listJobs + "&ShowInvisible=False")
	s.record("GET /_aws/sqs/messages/us-east-1/000000000000/jobs", acceptJSON)
	s.record(listJobs+"&ShowInvisible=True", acceptJSON)
	s.record("POST /_aws/sqs/messages Action=ReceiveMessage&QueueUrl=jobs&ShowDelayed=1", "Content-Type: application/x-www-form-urlencoded")
	s.record(`POST /_aws/sqs/messages/ {"QueueUrl":"jobs"}`, "X-Amz-Target: AmazonSQS.ReceiveMessage")
	s.record(listJobs + "&Action=PurgeQueue")
	s.record("GET /_aws/sqs/messages")
	s.record("GET /_aws/sqs/messages/eu-west-1/000000000000/jobs", acceptJSON)
	s.wantGolden("listing")

	s.wantResponse("400 ", listJobs+"&Action=%00%ff%3C%ef%bf%bf", acceptJSON)
	s.wantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs","AttributeNames":["All"]}`, 200, `"ApproximateReceiveCount":"1"`)

	s.wantSQS(t, "CreateQueue", `{"QueueName":"jobs.fifo","Attributes":{"FifoQueue":"true","ContentBasedDeduplication":"true"}}`, 200, "")
	for _, body := range []string{"a1", "a2", "b1"} {
		s.wantSQS(t, "SendMessage", fmt.Sprintf(`{"QueueUrl":"jobs.fifo","MessageBody":%q,"MessageGroupId":%q}`, body, body[:1]), 200, "")
	}
	s.wantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs.fifo"}`, 200, `"a1"`)
	for query, want := range map[string]int{"": 1, "&ShowInvisible=1": 3} {
		if got := s.ask(listJobs + ".fifo" + query); strings.Count(got, "<Body>") != want {
			t.Errorf("FIFO%s: got %s, want %d messages", query, got, want)
		}
	}
}

// A listing is whole, over several pages of the store, or it is an error.
func TestMessageListingFailsInsteadOfTruncating(t *testing.T) {
	t.Parallel()
	s := transcribe(t, devLike(t, ""))
	s.wantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	large := `{"QueueUrl":"jobs","DelaySeconds":9,"MessageBody":"` + strings.Repeat("x", 1e6) + `"}`
	for range 8 {
		s.wantSQS(t, "SendMessage", large, 200, "")
	}
	s.wantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"last"}`, 200, "")
	s.wantResponse("<Body>last<", listJobs)
	s.wantSQS(t, "SendMessage", large, 200, "")
	s.wantResponse("too large to list", listJobs)
}

func TestLikeListingAccess(t *testing.T) {
	t.Parallel()
	open := transcribe(t, onFreePorts(t))
	open.wantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	open.wantResponse("403 ", listJobs+"&Action=ReceiveMessage")

	c := devLike(t, "")
	var operator, reader string
	c.Keys, operator, reader = keysFor(t)
	c.Data = open.config.Data
	if err := open.end(t); err != nil {
		t.Fatal(err)
	}

	s := transcribe(t, c)
	s.wantResponse("403 ", listJobs)
	s.wantResponse("403 ", listJobs, "Authorization: Bearer wrong")
	s.wantResponse("not authorized to perform: queue:peek", listJobs, "Authorization: Bearer "+operator)
	s.wantResponse("200 ", listJobs, "Authorization: Bearer "+reader)
	s.wantResponse("404 ", "GET /_localstack/health")
}

func TestOnlyFirstDevStartSuggestsSendingAMessage(t *testing.T) {
	t.Parallel()
	dev := devLike(t, "")
	for i, c := range []Config{dev, dev, onFreePorts(t)} {
		r := run(t, c)
		if err := r.end(t); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(r.output.String(), "queues send jobs hello"); got != (i == 0) {
			t.Errorf("start %d printed\n%s\nwant the advice on a first message only in start 0", i, r.output)
		}
	}
}

func TestExportNamesARedriveThatItLeavesOut(t *testing.T) {
	t.Parallel()
	r := run(t, devLike(t, awsapi.LocalStack))
	r.wantSQS(t, "CreateQueue", `{"QueueName":"jobs","Attributes":`+
		`{"RedrivePolicy":"{\"deadLetterTargetArn\":\"arn:aws:sqs:us-east-1:000000000000:dead\",\"maxReceiveCount\":2}"}}`, 200, "")
	wantExit(t, exitOK, "omits the redrive of jobs", "config", "export", "--server", r.AdminAddr())
}

func TestLikeRepairsCalls(t *testing.T) {
	t.Parallel()
	const create = `{"QueueName":"jobs","Attributes":{"DelaySeconds":"5000",` +
		`"RedrivePolicy":"{\"deadLetterTargetArn\":\"arn:aws:sqs:eu-west-1:queue:dead\",\"maxReceiveCount\":2}"}}`
	run(t, devLike(t, "")).wantSQS(t, "CreateQueue", create, 400, "")

	r := run(t, devLike(t, awsapi.ElasticMQ))
	r.wantSQS(t, "CreateQueue", create, 200, "")
	r.awaitOutput(t, "DelaySeconds is changed to 900")
	r.wantSQS(t, "CreateQueue", `{"QueueName":"dead","Attributes":{"DelaySeconds":"1"}}`, 200, "")
	r.wantSQS(t, "ListDeadLetterSourceQueues", `{"QueueUrl":"http://localhost/123456789012/dead"}`, 200, "/jobs")
	r.wantSQS(t, "CreateQueue", `{"QueueName":"a","Attributes":{"FifoQueue":"true"}}`, 400, "InvalidParameterValue")
	r.wantSQS(t, "CreateQueue", `{"QueueName":"b","Attributes":{"Colour":"red"}}`, 400, "InvalidAttributeName")
}

func TestPublicURLWithAPath(t *testing.T) {
	t.Parallel()
	c := devLike(t, "")
	c.PublicURL = "https://example.com/mq/"
	s := transcribe(t, c)
	s.wantResponse(">https://example.com/mq/000000000000/jobs<", "GET /mq?Action=CreateQueue&QueueName=jobs")
	s.wantResponse(":000000000000:jobs<", "GET /mq/000000000000/jobs"+askARN)
	s.wantResponse(":000000000000:jobs<", "GET /000000000000/jobs"+askARN) // the proxy has removed the path
	s.wantResponse("200 ", "GET /mq/_localstack/health")
}

func signedFor(service string) string {
	return strings.Replace(signedAs("test", "us-east-1"), "/sqs/", "/"+service+"/", 1)
}

func TestOtherServicesGetAnErrorInTheirFormat(t *testing.T) {
	t.Parallel()
	s := transcribe(t, devLike(t, ""))
	const form = "Content-Type: application/x-www-form-urlencoded"
	s.wantResponse("?><Error><Code>UnsupportedService</Code><Message>This is Queues", "PUT /bucket", signedFor("s3"))
	s.wantResponse(`{"__type":"UnsupportedService","message":"This is Queues`, "POST / {}", signedFor("dynamodb"), "X-Amz-Target: DynamoDB_20120810.ListTables")
	s.wantResponse("<ErrorResponse><Error><Type>Sender</Type><Code>UnsupportedService", "POST / Action=ListUsers", signedFor("iam"), form)
	s.wantResponse("--forward lambda=URL", "GET /2015-03-31/functions", signedFor("lambda"))
	s.wantResponse("or use the queues-dev image", "GET /2015-03-31/functions", signedFor("lambda"))
	s.wantResponse("<ListQueuesResult", "POST / Action=ListQueues", signedFor("localhost"), form) // a guess from the host
	s.awaitOutput(t, "and not s3")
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
	s := transcribe(t, devLike(t, awsapi.LocalStack))
	s.wantResponse("404 ", subscribeJobs)
	s.awaitOutput(t, "QUEUES_LIKE=localstack:3")

	c := devLike(t, "localstack:3")
	c.Declare = "jobs"
	s = transcribe(t, c)

	s.wantResponse("400 ", subscribeJobs+".fifo")
	s.wantResponse("404 ", "GET /?Action=GetTopicAttributes&TopicArn="+newsARN)

	s.wantResponse("200 ", subscribeJobs)
	s.awaitOutput(t, "created the missing topic news")
	s.wantResponse("200 ", "GET /?Action=CreateTopic&Name=news")
	s.wantResponse("200 ", "GET /?Action=Publish&Message=hello&TopicArn="+newsARN)
	s.wantResponse("hello", listJobs)
}

func TestTopicTagsKeepTheirOrderUnderLike(t *testing.T) {
	t.Parallel()
	const newsARN = "arn:aws:sns:us-east-1:000000000000:news"
	for like, want := range map[awsapi.Like]string{awsapi.LocalStack: "b a c", "": "a b c"} {
		s := transcribe(t, devLike(t, like))
		tags := func(first, second string) string {
			return "&Tags.member.1.Key=" + first + "&Tags.member.1.Value=1&Tags.member.2.Key=" + second + "&Tags.member.2.Value=2"
		}
		s.wantResponse("200 ", "GET /?Action=CreateTopic&Name=news"+tags("c", "b"))
		s.wantResponse("200 ", "GET /?Action=UntagResource&TagKeys.member.1=c&ResourceArn="+newsARN)
		s.wantResponse("200 ", "GET /?Action=TagResource&ResourceArn="+newsARN+tags("a", "c"))
		s.wantResponse("200 ", "GET /?Action=TagResource&ResourceArn="+newsARN+tags("c", "b"))
		keys := regexp.MustCompile(`<Key>\w`).FindAllString(s.ask("GET /?Action=ListTagsForResource&ResourceArn="+newsARN), -1)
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
	r.wantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"due","DelaySeconds":2}`, 200, "")
	c.Clock.(*storetest.ManualClock).Advance(2 * time.Second)
	start := time.Now()
	r.wantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, "due")
	if got := time.Since(start); got < 50*time.Millisecond {
		t.Errorf("ReceiveMessage returned the message after %s, want at least 50ms", got)
	}
}
