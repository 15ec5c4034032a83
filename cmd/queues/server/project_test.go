package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOtherServicesAreSummarizedWithoutWarnings(t *testing.T) {
	t.Parallel()
	dir := mounted(t, "template.yaml", "Resources: {Jobs: {Type: AWS::SQS::Queue}, A: {Type: AWS::S3::Bucket}, B: {Type: AWS::IAM::Role}}")
	text, _ := startupOutput(t, Config{ConfigFile: dir})
	if !strings.Contains(text, "Skipped 2 resources of other services") || strings.Contains(text, "S3::Bucket") || strings.Contains(text, "QueueName") {
		t.Errorf("want a count of the other resources and no warnings:\n%s", text)
	}
}

func TestDevTakesTheAccountOfItsProject(t *testing.T) {
	t.Parallel()
	c := devLike(t, "")
	c.ConfigFile = mounted(t, "queues.yaml", "account: '111122223333'\nqueues: {jobs: {}}")
	run(t, c).want(t, "GetQueueUrl", `{"QueueName":"jobs"}`, 200, "/111122223333/jobs")
}

func TestCloudAssemblyIsReloadedAfterItWasDeleted(t *testing.T) {
	t.Parallel()
	c := devLike(t, "")
	c.ConfigFile = mounted(t, "cdk.json", "{}")
	out := filepath.Join(c.ConfigFile, "cdk.out")
	saveStack := func(queue string) error {
		return saveText(filepath.Join(out, "a.json"), `{"Resources": {"Q": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "`+queue+`"}}}}`)
	}
	const manifest = `{"version": "48.0.0", "artifacts": {"A": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "a.json"}}}}`
	noErrors(t, saveStack("first"), saveText(filepath.Join(out, "manifest.json"), manifest))
	r := run(t, c)
	r.want(t, "SendMessage", `{"QueueUrl":"first","MessageBody":"kept"}`, 200, "")

	noErrors(t, os.RemoveAll(out))
	r.waitOutput(t, "cdk synth")
	noErrors(t, saveStack("second"), saveText(filepath.Join(out, "manifest.json"), manifest))
	r.waitOutput(t, "create second")
	noErrors(t, saveStack("third"))
	r.waitOutput(t, "create third")
	r.want(t, "ReceiveMessage", `{"QueueUrl":"first"}`, 200, "kept")
}

func TestChosenProjectIsNamed(t *testing.T) {
	t.Chdir(mounted(t, "queues.yaml", "queues: {jobs: {}}"))
	noErrors(t, saveText("serverless.yml", serverlessWith("mails")))
	const chosen = "queues.yaml (Queues configuration)"
	text, _ := startupOutput(t, Config{})
	if !strings.Contains(text, "Found "+chosen) || strings.Contains(text, "Loaded") {
		t.Errorf("without a project, want only a mention:\n%s", text)
	}
	text, _ = startupOutput(t, Config{ConfigFile: "."})
	if !strings.Contains(text, "Loaded "+chosen) || !strings.Contains(text, "not loaded: serverless.yml") {
		t.Errorf("want both candidates:\n%s", text)
	}
	r := run(t, onFreePorts(t))
	wantExit(t, exitOK, "Reading "+chosen, "config", "apply", ".", "--server", r.AdminAddr())
	r.want(t, "GetQueueUrl", `{"QueueName":"jobs"}`, 200, "")
	wantExit(t, exitOK, "not read: serverless.yml", "config", "convert", ".")
	wantExit(t, exitFailed, "no project found", "dev", "--dry-run", t.TempDir())
}

func TestReloadUnsubscribesOnlyInDevelopment(t *testing.T) {
	t.Parallel()
	const orders = "arn:aws:sns:us-east-1:000000000000:orders"
	for _, isDev := range []bool{true, false} {
		c := withQueuesFile(t, "queues: {jobs: }\nfunctions: {busy: {}}\ntopics: {orders: {subscribers: [{queue: jobs}, {function: busy}]}}\n")
		c.Dev = isDev
		r := run(t, c)
		wantExit(t, 0, "jobs", "topic", "publish", orders, "first", "--server", r.AdminAddr())
		noErrors(t, saveText(c.ConfigFile, "queues: {reloaded: }\ntopics: {orders: }\n"))
		r.waitOutput(t, "create reloaded")
		// The function stays subscribed because it has a backlog.
		wantExit(t, 0, "busy", "topic", "publish", orders, "second", "--server", r.AdminAddr())
		want := `"2"`
		if isDev {
			want = `"1"`
		}
		r.want(t, "GetQueueAttributes", `{"QueueUrl":"jobs","AttributeNames":["ApproximateNumberOfMessages"]}`, 200, want)
	}
}

func TestResetFollowsAReloadedProject(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Data = ""
	checkResetAfterReload(t, c)
}

// checkResetAfterReload checks that a reset restores the latest version of a project.
func checkResetAfterReload(t *testing.T, c Config) {
	c.Dev = true
	c.TestBench = true
	c.Region = "us-east-1"
	c.ConfigFile = mounted(t, "serverless.yml", serverlessWith("${env:QUEUE_NAME}"))
	save := func(name, text string) { noErrors(t, saveText(filepath.Join(c.ConfigFile, name), text)) }
	save(".env", "QUEUE_NAME=removed")
	r := run(t, c)
	save(".env", "QUEUE_NAME=added")
	r.waitOutput(t, "create added")
	r.want(t, "GetQueueUrl", `{"QueueName":"removed"}`, 200, "")
	r.want(t, "DeleteQueue", `{"QueueUrl":"added"}`, 200, "")
	r.ask(t, "POST /test/reset", "{}", 204, "")
	r.want(t, "GetQueueUrl", `{"QueueName":"removed"}`, 400, "")
	r.want(t, "GetQueueUrl", `{"QueueName":"added"}`, 200, "")

	// A reset cannot recreate a changed queue while the project is invalid, so the next reload must.
	r.want(t, "TagQueue", `{"QueueUrl":"added","Tags":{"of":"a test"}}`, 200, "")
	save("serverless.yml", "service: [\n")
	r.wantFileFailing(t, 1)
	r.ask(t, "POST /test/reset", "{}", 409, "file_not_applied")
	save("serverless.yml", serverlessWith("${env:QUEUE_NAME}"))
	r.wantFileFailing(t, 0)
	r.want(t, "ListQueueTags", `{"QueueUrl":"added"}`, 200, "{}")
}

func TestReloadKeepsTheTestClockAndSurvivesASnapshot(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Dev = true
	c.TestBench = true
	c.ConfigFile = mounted(t, "queues.yaml", "queues: {jobs: {}}")
	r := run(t, c)
	r.ask(t, "POST /test/clock", `{"freeze":true}`, 200, "")
	r.ask(t, "POST /test/clock", `{"advance":"720h"}`, 200, "") // a message with the real time would have expired
	_, err := r.bench.state.Save(t.Context(), "before")
	noErrors(t, err)
	r.want(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"delayed","DelaySeconds":900}`, 200, "")
	noErrors(t, saveText(filepath.Join(c.ConfigFile, "queues.yaml"), "queues: {jobs: {tags: {a: b}}, added: {messages: [{body: seed}]}}"))
	r.waitOutput(t, "create added")
	r.ask(t, "POST /test/clock", `{"advance":"899s"}`, 200, "")
	r.want(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, "{}")
	r.ask(t, "POST /test/clock", `{"advance":"1s"}`, 200, "")
	r.want(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, "delayed")
	r.want(t, "ReceiveMessage", `{"QueueUrl":"added","VisibilityTimeout":0}`, 200, "seed")

	_, err = r.bench.state.Restore(t.Context(), "before")
	noErrors(t, err)
	r.want(t, "ReceiveMessage", `{"QueueUrl":"added"}`, 200, "{}")
}

func TestQueuesWithoutAFile(t *testing.T) {
	t.Parallel()
	const template = "Parameters: {Stage: {Type: String}}\nResources: {Q: {Type: 'AWS::SQS::Queue', Properties: {QueueName: !Sub 'jobs-${Stage}.fifo'}}}"
	for _, text := range []string{"mails, jobs-qa.fifo", "queues { jobs-qa { fifo = true } }", template} {
		c := onFreePorts(t)
		c.Dev = true
		c.Declare = text
		if text == template {
			c.Parameter = map[string]string{"Stage": "qa"}
		}
		run(t, c).want(t, "GetQueueUrl", `{"QueueName":"jobs-qa.fifo"}`, 200, "")
	}
}

func TestDevDefaultsToTheConfigFilesRegion(t *testing.T) {
	t.Parallel()
	c := devLike(t, "")
	c.Declare = "region: eu-north-1\nqueues: {jobs: {}}"
	transcribe(t, c).expect("/jobs<", "GET /?Action=ListQueues")
	wantExit(t, exitOK, "its queues are in eu-north-1", "dev", "--dry-run", "--region", "us-west-2", "--declare", c.Declare)
}

func TestComposeFilesAndScriptsNeedTheImage(t *testing.T) {
	t.Parallel()
	const script = "awslocal sqs create-queue --queue-name jobs\n"
	for name, text := range map[string]string{
		"compose.yaml":       "services: {aws: {image: localstack/localstack}}",
		"docker-compose.yml": "include: [aws.yaml]",
		"init.sh":            script,
		"init.py":            "import boto3",
		"ready.d/init.sh":    script,
	} {
		dir := mounted(t, name, text)
		for _, path := range []string{dir, filepath.Join(dir, name)} {
			wantExit(t, exitFailed, "image: queues-dev", "dev", "--dry-run", path)
			wantExit(t, exitFailed, "image: queues-dev", "config", "convert", path)
		}
		wantExit(t, exitFailed, "image: queues-dev", "serve", "--dry-run", "--config", filepath.Join(dir, name))
	}
	wantExit(t, exitFailed, "image: queues-dev", "dev", "--dry-run", "--declare", script)
}
