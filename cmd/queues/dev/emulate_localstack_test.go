package dev

import (
	"net"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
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
	for _, test := range []struct {
		env    string
		host   string
		region string
		want   string
	}{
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
			s := run(t, devLike(t, awsapi.LocalStack))
			_, port, _ := net.SplitHostPort(s.Addr())
			withPort := strings.NewReplacer("PORT", port).Replace
			url := "http://" + withPort(test.want) + "/000000000000/jobs"
			s.WantResponse(t, ">"+url+"<", "GET /?Action=CreateQueue&QueueName=jobs", "Host: "+withPort(test.host), servertest.SignedAs("test", test.region))
			s.WantResponse(t, "sqs:"+test.region, "GET /"+askARN+"&QueueUrl="+url, servertest.SignedAs("test", test.region))
		})
	}
}

func TestHostVariableDeterminesLinks(t *testing.T) {
	setVariables(t, "LOCALSTACK_HOST=aws.example:4566 SNS_CERT_URL_HOST=certs.example")
	c := devLike(t, awsapi.LocalStack)
	c.Declare = "queues: {jobs: {}}\ntopics: {news: {}}"
	s := run(t, c)
	s.WantResponse(t, "200 ", subscribeJobs)
	s.WantResponse(t, "200 ", "GET /?Action=Publish&Message=a&TopicArn="+newsARN, "Host: aws.example:4566")
	s.WantResponse(t, "http://aws.example:4566/?Action=Unsubscribe", listJobs)
	s.WantResponse(t, "https://certs.example/SimpleNotificationService-", listJobs)

	c = devLike(t, awsapi.LocalStack)
	c.PublicURL = "http://public:1"
	run(t, c).WantResponse(t, ">http://public:1/000000000000/jobs<", "GET /?Action=CreateQueue&QueueName=jobs")
}

// The commands check their flags before they read other settings, so this test starts at the command line.
func TestInvalidVariablesDoNotStopTheServer(t *testing.T) {
	for _, test := range []struct {
		command   string
		variables string
		want      string
	}{
		{"dev --like localstack", `DEFAULT_REGION="eu-west-2"`, "DEFAULT_REGION is not used"},
		{"serve --like localstack --data " + t.TempDir(), `AWS_DEFAULT_REGION="eu-west-2"`, "AWS_DEFAULT_REGION is not used"},
		{"dev", `AWS_REGION="eu-west-2"`, "is not a valid region"},
		{"dev --like localstack", "SNS_CERT_URL_HOST=a?b", "SNS_CERT_URL_HOST is not used"},
		{"dev --like localstack", "EDGE_PORT=99999", "is not a number from 1 to 65535"},
		{"dev --like localstack", `FLOCI_PORT="4566"`, "is not a number from 1 to 65535"},
		{"dev --like localstack --admin 127.0.0.1:9325", "GATEWAY_LISTEN=:9325", "it is the admin port"},
		{"dev --like elasticmq", "JAVA_OPTS=-Dqueues.a.delay=x", "none of the -D options is used"},
		{"dev --like elasticmq", "JAVA_OPTS=-Drest-stats.bind-port=9324", "none of the -D options is used"},
	} {
		t.Run(test.variables, func(t *testing.T) {
			setVariables(t, test.variables)
			wantExit(t, exitOK, test.want, append(strings.Fields(test.command), "--dry-run")...)
		})
	}
}

func TestCooldownAndOriginVariables(t *testing.T) {
	setVariables(t, "SQS_DELAY_PURGE_RETRY=1 EXTRA_CORS_ALLOWED_ORIGINS=app://.,http://localhost:3000")
	s := run(t, devLike(t, awsapi.LocalStack))
	s.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	s.WantSQS(t, "PurgeQueue", `{"QueueUrl":"jobs"}`, 200, "")
	s.WantSQS(t, "PurgeQueue", `{"QueueUrl":"jobs"}`, 403, "PurgeQueueInProgress")
	s.WantSQS(t, "DeleteQueue", `{"QueueUrl":"jobs"}`, 200, "")
	s.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	s.WantResponse(t, "200 ", "GET /?Action=ListQueues", "Origin: http://localhost:3000")
	s.WantResponse(t, "403 ", "GET /?Action=ListQueues", "Origin: https://other.example")

	setVariables(t, "DISABLE_CORS_CHECKS=1")
	s = run(t, devLike(t, awsapi.LocalStack))
	s.WantResponse(t, "200 ", "GET /?Action=ListQueues", "Origin: https://other.example")
	s.AwaitOutput(t, "every website that you visit")
}

func TestDryRunNamesWhatIsNotCarriedOver(t *testing.T) {
	t.Setenv("PERSISTENCE", "1")
	t.Setenv("LOCALSTACK_SQS_ENDPOINT_STRATEGY", "unknown")
	t.Setenv("SERVICES", "sqs,s3,kms")
	t.Setenv("JAVA_OPTS", "-Xmx1g -Dqueues.a.delay=1s")
	for _, c := range []struct {
		like    string
		declare string
		want    string
	}{
		{"localstack", "a", "PERSISTENCE is not used"},
		{"localstack", "a", "SQS_ENDPOINT_STRATEGY is not used"},
		{"localstack", "a", "SERVICES has kms, which"},
		{"elasticmq", "a", "the -D options are not used"},
		{"elasticmq", "queues { a.copyTo = b }", "skipped copyTo"},
		{"elasticmq", "queues {}\nmessages-storage.enabled = true", "use --data"},
	} {
		wantExit(t, exitOK, c.want, "dev", "--dry-run", "--like", c.like, "--declare", c.declare, "--forward", "s3=http://127.0.0.1:1")
	}
}
