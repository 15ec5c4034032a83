//go:build external

package docker

import (
	"path/filepath"
	"strings"
	"testing"
)

const (
	queueARNs = `for url in $(awslocal sqs list-queues --query QueueUrls --output text); do
		awslocal sqs get-queue-attributes --queue-url $url --attribute-names QueueArn --query Attributes.QueueArn --output text; done`
	queueNames = `awslocal sqs list-queues | jq -r '.QueueUrls[] | split("/")[-1]'`
	hookStates = `curl -fsS localhost:4566/_localstack/init/ready | jq -r '[.scripts[].state] | join(" ")'`
	createJobs = "awslocal sqs create-queue --queue-name jobs"
	jobsConfig = "include classpath(\"application.conf\")\nqueues { jobs {} }\n"
)

// Each row is written for another server's image. The check runs in the container once it is ready.
var projects = []struct {
	name    string
	service service
	check   string
	want    string
}{
	{"FIFONameAsArrayKey", service{hook: `declare -A delays=([pay.fifo]=5)
		for name in "${!delays[@]}"; do awslocal sqs create-queue --queue-name $name --attributes FifoQueue=true; done`}, queueNames, "pay.fifo"},
	{"FileOutsideHookDirectory", service{
		hook:  createJobs + " --attributes file:///config/a.json",
		files: map[string]string{"/config/a.json": `{"DelaySeconds":"3"}`},
	}, "awslocal sqs get-queue-attributes --queue-url jobs --attribute-names All | jq -r .Attributes.DelaySeconds", "3"},
	{"FileInWorkingDirectory", service{
		hook:  "awslocal sqs create-queue --queue-name $(cat name)",
		files: map[string]string{"/opt/code/localstack/name": "jobs"},
	}, queueNames, "jobs"},
	{"MissingBucketDecidesBranch", service{hook: "if awslocal s3api head-bucket --bucket files; then exit 0; fi\n" + createJobs}, queueNames, "jobs"},
	{"BackgroundJob", service{hook: createJobs + `
		while true; do awslocal sqs send-message --queue-url jobs --message-body tick; touch /tmp/sent; sleep 600; done &`}, `
		timeout 60 sh -c 'until [ -e /tmp/sent ]; do sleep 0.1; done'
		awslocal sqs receive-message --queue-url jobs --max-number-of-messages 10 | jq -r .Messages[].Body`, "tick"},
	{"PythonInPipeline", service{
		hook: `topic=$(awslocal sns create-topic --name news | python3 -c 'import json,sys;print(json.load(sys.stdin)["TopicArn"])')
		awslocal sns subscribe --topic-arn $topic --protocol sqs --notification-endpoint arn:aws:sqs:us-east-1:000000000000:a`,
	}, "awslocal sns list-subscriptions | jq -r .Subscriptions[].Protocol", "sqs"},
	{"PythonHook", service{
		files: map[string]string{readyHooks + "init.py": "import boto3\nboto3.client('sqs').create_queue(QueueName='jobs')"},
	}, queueNames, "jobs"},
	{"LocalStackClientInHook", service{
		options: "-e GATEWAY_LISTEN=0.0.0.0:4600 -e DEFAULT_REGION=eu-west-1",
		files: map[string]string{
			readyHooks + "init.py": "from localstack_client import session\nsession.resource('sqs').create_queue(QueueName='jobs')",
		},
	}, queueARNs, "arn:aws:sqs:eu-west-1:000000000000:jobs"},
	{"LocalStackClientOutsideHook", service{files: map[string]string{"/endpoints.py": `import boto3
from localstack_client import patch, session
explicit = session.client("sqs")
patch.enable_local_endpoints()
print(explicit.meta.endpoint_url, boto3.client("s3").meta.endpoint_url)`}}, "python3 /endpoints.py", "http://localhost:4566 http://localhost:4566"},
	{"OlderHookDirectory", service{files: map[string]string{"/docker-entrypoint-initaws.d/init.sh": createJobs}}, queueNames, "jobs"},
	{"HookPollsHealth", service{hook: "curl -fsS localhost:4566/_localstack/health"}, hookStates, "SUCCESSFUL"},
	{"HTTPSInHook", service{
		hook:  "aws --endpoint-url https://localhost.localstack.cloud:4566 sqs create-queue --queue-name a\ncurl -fsS https://localhost:4566/_localstack/health",
		files: map[string]string{readyHooks + "init.py": "import boto3\nboto3.client('sqs', endpoint_url='https://localhost:4566').list_queues()"},
	}, hookStates + "; " + queueNames, "SUCCESSFUL SUCCESSFUL\na"},
	{"MissingTemporaryDirectory", service{options: "-e TMPDIR=/var/folders/T/", hook: "mktemp && " + createJobs}, queueNames, "jobs"},
	{"Secret", service{
		hook: "awslocal secretsmanager create-secret --name a --secret-string b",
	}, "awslocal secretsmanager get-secret-value --secret-id a | jq -r .SecretString", "b"},
	{"AWSRegionIsIgnored", service{hook: "export AWS_REGION=eu-west-2\n" + createJobs}, queueARNs, "arn:aws:sqs:us-east-1:000000000000:jobs"},
	{"DefaultRegion", service{hook: createJobs, options: "-e DEFAULT_REGION=eu-west-1"}, queueARNs, "arn:aws:sqs:eu-west-1:000000000000:jobs"},
	{"ConfigureOverridesDefaults", service{
		hook: "aws configure set region eu-north-1\naws configure set aws_access_key_id 111122223333\naws configure set aws_secret_access_key x\n" + createJobs,
	}, queueARNs, "arn:aws:sqs:eu-north-1:111122223333:jobs"},
	{"OtherPort", service{hook: createJobs, options: "-e GATEWAY_LISTEN=0.0.0.0:4600"}, "aws sqs list-queues | jq -r .QueueUrls[]", "http://localhost:4600/000000000000/jobs"},
	{"HostInQueueURL", service{options: "-e LOCALSTACK_HOST=aws"}, createJobs + " --output text", "http://sqs.us-east-1.aws:4566/000000000000/jobs"},
	{"ExternalHostName", service{hook: createJobs + " | grep http://aws:4566/", options: "-e HOSTNAME_EXTERNAL=aws"}, hookStates, "SUCCESSFUL"},
	{"HostInSubscribeURL", service{
		options: "-e LOCALSTACK_HOST=aws:4566",
		hook: `nc -lk 8000 >/tmp/request &
		topic=$(awslocal sns create-topic --name news --output text)
		awslocal sns subscribe --topic-arn $topic --protocol http --notification-endpoint http://127.0.0.1:8000/`,
	}, `
		timeout 60 sh -c 'until grep -q SubscribeURL\" /tmp/request; do sleep 0.1; done'
		grep -m1 -oP 'SubscribeURL" ?: ?"\Khttp://[^/]+' /tmp/request`, "http://aws:4566"},
	{"PurgeTwice", service{
		hook:    createJobs,
		options: "-e QUEUES_LIKE=localstack -e QUEUES_INSECURE=true",
	}, "for i in 1 2; do awslocal sqs purge-queue --queue-url jobs; done", ""},
	{"IgnoredCommand", service{hook: createJobs, command: []string{"sh", "-c", "exit 1"}}, queueNames, "jobs"},
	{"ServerFlags", service{hook: createJobs, command: []string{"dev", "--region", "sa-east-1"}}, queueARNs, "arn:aws:sqs:sa-east-1:000000000000:jobs"},
	{"OtherUser", service{options: "--user 1234"}, "awslocal s3 mb s3://files", "make_bucket: files"},
	{"MissingProfile", service{options: "-e AWS_PROFILE=later"}, "env -u AWS_PROFILE awslocal s3 mb s3://files", "make_bucket: files"},
	{"Floci", service{
		files:   map[string]string{"/etc/floci/init/start.d/init.sh": "aws sqs create-queue --queue-name $(cat name)", "/app/name": "jobs"},
		options: "-e FLOCI_DEFAULT_REGION=eu-west-3",
	}, queueARNs, "arn:aws:sqs:eu-west-3:000000000000:jobs"},
	{"ElasticMQ", service{files: map[string]string{"/opt/elasticmq.conf": jobsConfig}}, "wget -qO- 'http://localhost:9324/?Action=ListQueues' | grep -o /jobs", "/jobs"},
	{"ElasticMQInEtc", service{files: map[string]string{"/etc/elasticmq/elasticmq.conf": jobsConfig}}, queueNames, "jobs"},
	{"ElasticMQArgument", service{files: map[string]string{"/mq.conf": jobsConfig}, command: []string{"-Dconfig.file=/mq.conf"}}, queueNames, "jobs"},
	{"ElasticMQWithoutConfiguration", service{}, createJobs + " --endpoint-url http://localhost:9324 --output text", "http://localhost:9324/000000000000/jobs"},
}

func TestOnlyTheImageChanges(t *testing.T) {
	for _, project := range projects {
		t.Run(project.name, func(t *testing.T) {
			t.Parallel()
			start(t, project.service).wantOutput(project.check, project.want)
		})
	}
}

func TestHooksAreNotLoggedAsAFile(t *testing.T) {
	t.Parallel()
	if log := start(t, service{hook: "true"}).log(); strings.Contains(log, "file=init-hooks") {
		t.Errorf("the log has file=init-hooks, want only files that exist:\n%s", log)
	}
}

func TestAWSWrapper(t *testing.T) {
	t.Parallel()
	c := start(t, service{})
	for _, command := range []string{
		"awslocal",
		"aws",
		"aws --no-cli-pager --cli-binary-format raw-in-base64-out",
		"aws --endpoint-url=http://sqs.us-east-1.localhost.localstack.cloud:4566",
		"AWS_ENDPOINT_URL=http://localhost.localstack.cloud:4566 aws",
		"AWS_DEFAULT_REGION= aws --endpoint-url=",
	} {
		c.wantOutput(command+" sqs create-queue --queue-name jobs 2>&1 | jq -r .QueueUrl", "http://localhost:4566/000000000000/jobs")
	}
}

func TestComposeWaitsForHealthChecks(t *testing.T) {
	t.Parallel()
	compose := func(args ...string) string {
		command := []string{"IMAGE=" + devImage(), filepath.Join(*tools, "bin/docker-compose"), "--file", "testdata/project/compose.yaml"}
		return run(t, "env", append(command, args...)...)
	}
	t.Cleanup(func() { compose("down", "--volumes") })

	compose("up", "--wait", "--wait-timeout", "300")
	wantContains(t, compose("run", "--rm", "client"), "http://built-in:4566/000000000000/jobs")
}

func TestTestcontainersModules(t *testing.T) {
	for name, command := range map[string][]string{
		"Go":   {filepath.Join(*tools, "bin/testcontainers-go")},
		"Node": {"NODE_PATH=" + filepath.Join(*tools, "node_modules"), filepath.Join(*tools, "bin/node"), "testdata/testcontainers/main.cjs"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, alias := range []string{"", "aws"} {
				variables := []string{"TESTCONTAINERS_RYUK_DISABLED=true", "IMAGE=" + devImage(), "ALIAS=" + alias}
				wantContains(t, run(t, "env", append(variables, command...)...), "<MessageId>")
			}
		})
	}
}

// Java's module replaces the entrypoint with a loop that waits for a script, and then copies the script in.
func TestStartLikeTestcontainersForJava(t *testing.T) {
	t.Parallel()
	c := launch(t, service{options: "--entrypoint sh", command: []string{"-c", "until [ -x /start.sh ]; do sleep 0.1; done; /start.sh"}})
	c.shell(`for check in "curl -f localhost:4566/_localstack/health" "awslocal sqs list-queues" "localstack status"; do
		if AWS_MAX_ATTEMPTS=1 $check; then echo "$check passed without a server"; exit 1; fi; done`)

	c.shell(`printf '#!/bin/bash\n/usr/local/bin/docker-entrypoint.sh\n' >/start.sh; chmod +x /start.sh`)
	c.awaitLog("Ready.")
}
