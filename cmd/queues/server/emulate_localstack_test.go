package server

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"queues/engine/store/storetest"
	"queues/gateway/awsapi"
)

// setVariables sets environment variables, given as "A=1 B=2".
func setVariables(t *testing.T, assignments string) {
	for assignment := range strings.FieldsSeq(assignments) {
		name, value, _ := strings.Cut(assignment, "=")
		t.Setenv(name, value)
	}
}

const (
	newsARN       = "arn:aws:sns:us-east-1:000000000000:news"
	subscribeJobs = "GET /?Action=Subscribe&TopicArn=" + newsARN + "&Protocol=sqs&Endpoint=arn:aws:sqs:us-east-1:000000000000:jobs"
)

func TestHostVariablesDetermineQueueURLs(t *testing.T) {
	const strategy = "LOCALSTACK_HOST=aws:4566 SQS_ENDPOINT_STRATEGY="
	for _, test := range []struct{ env, host, region, want string }{
		{"LOCALSTACK_HOST=localhost:4566", "caller:1", "us-east-1", "caller:1"},
		{"LOCALSTACK_HOST=172.17.0.1", "caller:PORT", "us-east-1", "caller:PORT"},
		{"LOCALSTACK_HOST=aws:4566", "caller:1", "eu-west-1", "sqs.eu-west-1.aws:4566"},
		{"LOCALSTACK_HOST=aws", "caller:PORT", "us-east-1", "sqs.us-east-1.aws:PORT"},
		{"LOCALSTACK_HOST=aws", "caller:1", "us-east-1", "caller:1"},
		{strategy + "path", "caller:1", "us-east-1", "aws:4566/queue/us-east-1"},
		{strategy + "off", "caller:1", "eu-west-1", "aws:4566"},
		{strategy + "domain", "caller:1", "eu-west-1", "eu-west-1.queue.aws:4566"},
		{strategy + "domain", "caller:1", "us-east-1", "queue.aws:4566"},
		{strategy + "dynamic", "caller:1", "us-east-1", "caller:1"},
		{"HOSTNAME_EXTERNAL=aws SQS_PORT_EXTERNAL=4576", "caller:1", "us-east-1", "aws:4576"},
		{"FLOCI_HOSTNAME=floci FLOCI_BASE_URL=http://localhost:5000", "caller:1", "us-east-1", "floci:5000"},
	} {
		t.Run(test.env, func(t *testing.T) {
			setVariables(t, test.env)
			s := transcribe(t, devLike(t, awsapi.LocalStack))
			withPort := strings.NewReplacer("PORT", portOf(s.listener.Addr())).Replace
			url := "http://" + withPort(test.want) + "/000000000000/jobs"
			s.expect(">"+url+"<", "GET /?Action=CreateQueue&QueueName=jobs", "Host: "+withPort(test.host), signedAs("test", test.region))
			s.expect("sqs:"+test.region, "GET /"+askARN+"&QueueUrl="+url, signedAs("test", test.region))
		})
	}
}

func TestHostVariableDeterminesLinks(t *testing.T) {
	setVariables(t, "LOCALSTACK_HOST=aws.example:4566 SNS_CERT_URL_HOST=certs.example")
	c := devLike(t, awsapi.LocalStack)
	c.Declare = "queues: {jobs: {}}\ntopics: {news: {}}"
	s := transcribe(t, c)
	s.expect("200 ", subscribeJobs)
	s.expect("200 ", "GET /?Action=Publish&Message=a&TopicArn="+newsARN, "Host: aws.example:4566")
	s.expect("http://aws.example:4566/?Action=Unsubscribe", listJobs)
	s.expect("https://certs.example/SimpleNotificationService-", listJobs)

	c = devLike(t, awsapi.LocalStack)
	c.PublicURL = "http://public:1"
	transcribe(t, c).expect(">http://public:1/000000000000/jobs<", "GET /?Action=CreateQueue&QueueName=jobs")
}

func TestCooldownAndOriginVariables(t *testing.T) {
	setVariables(t, "SQS_DELAY_PURGE_RETRY=1 EXTRA_CORS_ALLOWED_ORIGINS=app://.,http://localhost:3000")
	s := transcribe(t, devLike(t, awsapi.LocalStack))
	s.want(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	s.want(t, "PurgeQueue", `{"QueueUrl":"jobs"}`, 200, "")
	s.want(t, "PurgeQueue", `{"QueueUrl":"jobs"}`, 403, "PurgeQueueInProgress")
	s.want(t, "DeleteQueue", `{"QueueUrl":"jobs"}`, 200, "")
	s.want(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	s.expect("200 ", "GET /?Action=ListQueues", "Origin: http://localhost:3000")
	s.expect("403 ", "GET /?Action=ListQueues", "Origin: https://other.example")

	setVariables(t, "DISABLE_CORS_CHECKS=1")
	s = transcribe(t, devLike(t, awsapi.LocalStack))
	s.expect("200 ", "GET /?Action=ListQueues", "Origin: https://other.example")
	s.waitOutput(t, "every website that you visit")
	production := devLike(t, awsapi.LocalStack)
	production.Dev = false
	transcribe(t, production).expect("403 ", "GET /?Action=ListQueues", "Origin: https://other.example")
}

func TestSubscribeBeforeCreateTopic(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]bool{"3": true, "0.14.2": true, "4.0.3-arm64": true, "4": false, "4.1": false, "2026.03": false, "latest": false} {
		if got := beforeLocalStack41.MatchString(version); got != want {
			t.Errorf("version %s: got %t, want %t", version, got, want)
		}
	}
	s := transcribe(t, devLike(t, awsapi.LocalStack))
	s.expect("404 ", subscribeJobs)
	s.waitOutput(t, "QUEUES_LIKE=localstack:3")

	c := devLike(t, "localstack:3")
	c.Declare = "jobs"
	s = transcribe(t, c)
	s.expect("400 ", subscribeJobs+".fifo")
	s.expect("404 ", "GET /?Action=GetTopicAttributes&TopicArn="+newsARN)
	s.expect("200 ", subscribeJobs)
	s.waitOutput(t, "created the missing topic news")
	s.expect("200 ", "GET /?Action=CreateTopic&Name=news")
	s.expect("200 ", "GET /?Action=Publish&Message=hello&TopicArn="+newsARN)
	s.expect("hello", listJobs)
}

func TestTopicTagsKeepTheirOrderUnderLike(t *testing.T) {
	t.Parallel()
	for like, want := range map[awsapi.Like]string{awsapi.LocalStack: "b a c", "": "a b c"} {
		s := transcribe(t, devLike(t, like))
		tags := func(first, second string) string {
			return "&Tags.member.1.Key=" + first + "&Tags.member.1.Value=1&Tags.member.2.Key=" + second + "&Tags.member.2.Value=2"
		}
		s.expect("200 ", "GET /?Action=CreateTopic&Name=news"+tags("c", "b"))
		s.expect("200 ", "GET /?Action=UntagResource&TagKeys.member.1=c&ResourceArn="+newsARN)
		s.expect("200 ", "GET /?Action=TagResource&ResourceArn="+newsARN+tags("a", "c"))
		s.expect("200 ", "GET /?Action=TagResource&ResourceArn="+newsARN+tags("c", "b"))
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
	r.want(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"due","DelaySeconds":2}`, 200, "")
	c.Clock.(*storetest.ManualClock).Advance(2 * time.Second)
	start := time.Now()
	r.want(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, "due")
	if got := time.Since(start); got < 50*time.Millisecond {
		t.Errorf("got the message after %s, want at least 50ms", got)
	}
}
