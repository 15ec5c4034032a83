//go:build external

package docker

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/engine/base/polltest"
)

func TestProductionImageRequiresKeys(t *testing.T) {
	t.Parallel()
	out, err := try("docker", "run", "--rm", "--network=none", "queues:"+*tag)
	if err == nil {
		t.Error("docker run of the production image without options exited with code 0, want a failure")
	}
	wantContains(t, out, "access key")
}

func TestStartWithoutArguments(t *testing.T) {
	t.Parallel()
	c := launch(t, service{options: "--network bridge -p 127.0.0.1::4566 -p 127.0.0.1::9325"})
	c.awaitLog("Ready.")
	c.awaitHealth("healthy")

	get := func(port, path string) string {
		return run(t, "curl", "-fsSL", "http://"+run(t, "docker", "port", c.name, port)+path)
	}
	get("4566", "")
	wantContains(t, get("4566", "/_localstack/health"), `"sqs"`, `"s3"`, `"dynamodb"`)
	wantContains(t, get("9325", "/"), "<html")
	get("9325", "/api/queues")

	if processes := c.shell("ps -eo args"); strings.Contains(processes, "python") {
		t.Errorf("ps lists these processes, want no Python:\n%s", processes)
	}
	c.shell("queues list; cd /usr/share/doc/queues; ls LICENSE NOTICES python/{PACKAGES,ministack/LICENSE,awscli/LICENSE.txt,python/LICENSE}")
}

func TestFailingHook(t *testing.T) {
	t.Parallel()
	c := start(t, service{files: map[string]string{
		readyHooks + "1-broken.sh": "echo no such table >&2; exit 3",
		readyHooks + "2-queues.sh": createJobs,
	}})
	c.wantOutput(hookStates, "ERROR SUCCESSFUL")
	wantContains(t, c.log(), "1-broken.sh", "no such table")
}

func TestReadOnlyContainerBecomesHealthy(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]service{
		"DefaultPort": {options: "--read-only --tmpfs /tmp"},
		"OtherPort":   {options: "--read-only --tmpfs /tmp --tmpfs /run", env: []string{"GATEWAY_LISTEN=0.0.0.0:4600"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := launch(t, s)
			c.awaitHealth("healthy")
			c.shell("awslocal sqs create-queue --queue-name jobs")
		})
	}
}

func TestUnhealthyAfterMiniStackExits(t *testing.T) {
	t.Parallel()
	c := start(t, service{hook: "awslocal s3 ls", options: "--health-retries 1"})
	c.awaitHealth("healthy")
	c.shell("kill -9 $(pgrep -u nobody)")
	c.awaitHealth("unhealthy")
}

func TestStop(t *testing.T) {
	// Docker kills the container after the timeout, which gives the exit code 137.
	stop := func(t *testing.T, c container) {
		t.Helper()
		run(t, "docker", "stop", "-t", "2", c.name)
		if got := c.inspect(".State.ExitCode"); got != "0" {
			t.Errorf("the exit code after docker stop is %s, want 0", got)
		}
	}
	t.Run("WithMiniStack", func(t *testing.T) { stop(t, start(t, service{hook: "awslocal s3 ls"})) })
	t.Run("DuringBatch", func(t *testing.T) {
		c := start(t, service{files: busyFunction(t)})
		c.awaitLog("started message")
		stop(t, c)
	})
	t.Run("DuringHook", func(t *testing.T) {
		c := launch(t, service{hook: "trap '' TERM; echo sleeping; sleep 600"})
		c.awaitLog("sleeping")
		c.shell("! localstack status")
		if strings.Contains(c.log(), "Ready.") {
			t.Error(`the log has "Ready." while a hook is running, want it only after the hooks`)
		}
		stop(t, c)
	})
}

func TestPersistenceSurvivesKill(t *testing.T) {
	t.Parallel()
	first := start(t, service{hook: createJobs, options: "-e PERSISTENCE=1 -v /var/lib/localstack"})
	first.shell("awslocal sqs send-message --queue-url jobs --message-body kept")

	run(t, "docker", "kill", first.name)
	second := start(t, service{options: "-e PERSISTENCE=1 --volumes-from " + first.name})
	second.wantOutput("awslocal sqs receive-message --queue-url jobs | jq -r .Messages[].Body", "kept")
}

// The hook connects an API, a schedule and a bucket to a queue, whose function prints what it receives.
func TestEventsReachFunctionsAndSurviveRestart(t *testing.T) {
	t.Parallel()
	compose := func(args ...string) string {
		command := []string{"IMAGE=" + devImage(), filepath.Join(*tools, "bin/docker-compose"), "--file", "testdata/stack/compose.yaml"}
		return run(t, "env", append(command, args...)...)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(compose("logs"))
		}
		compose("down", "--volumes")
	})

	compose("up", "--wait", "--wait-timeout", "300")
	c := container{t, compose("ps", "--quiet")}
	c.wantOutput(hookStates, "SUCCESSFUL")
	c.shell("curl -fsS localhost:4566/restapis/orders/dev/_user_request_/ --json '\"from the API\"'; echo kept | awslocal s3 cp - s3://files/before")
	for _, text := range []string{`got "from the API"`, `got "from the schedule"`, `"key": "before"`} {
		c.awaitLog(text)
	}
	c.shell(`awslocal dynamodb put-item --table-name orders --item '{"id":{"S":"kept"}}'; queues send waiting kept`)

	compose("restart")
	c.awaitReady()
	c.shell("queues send jobs restarted") // no request has started MiniStack
	c.awaitLog("got restarted")
	c.wantOutput("awslocal s3 cp s3://files/before -", "kept")
	c.wantOutput("awslocal dynamodb scan --table-name orders | jq -r .Items[].id.S", "kept")
	c.wantOutput("awslocal sqs receive-message --queue-url waiting | jq -r .Messages[].Body", "kept")
	c.shell("echo new | awslocal s3 cp - s3://files/after")
	c.awaitLog(`"key": "after"`)

	// A kill keeps objects, and returns MiniStack's other data to the last stop.
	c.shell(`awslocal dynamodb put-item --table-name orders --item '{"id":{"S":"lost"}}'`)
	compose("kill")
	compose("start")
	c.awaitReady()
	c.wantOutput("awslocal s3 cp s3://files/after -", "new")
	c.wantOutput("awslocal dynamodb scan --table-name orders | jq -r .Items[].id.S", "kept")
}

// busyFunction returns the files of a container whose function has unfinished work from every source.
func busyFunction(t *testing.T) map[string]string {
	hook, err := os.ReadFile("testdata/busy.py")
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{readyHooks + "busy.py": string(hook)}
}

func TestUnfinishedEventsSurviveRestartAndKill(t *testing.T) {
	t.Parallel()
	c := start(t, service{files: busyFunction(t), options: "-e PERSISTENCE=1 -v /var/lib/localstack"})
	sources := []string{"message", "invocation", "object", "topic", "rule", "schedule"}
	awaitAll := func(verb string, times int) {
		for _, source := range sources {
			polltest.Until(t, verb+" "+source, func() bool { return strings.Count(c.log(), verb+" "+source) >= times })
		}
	}
	restart := func() {
		run(t, "docker", "stop", c.name)
		if got := c.inspect(".State.ExitCode"); got != "0" {
			t.Fatalf("the exit code after docker stop is %s, want 0", got)
		}
		run(t, "docker", "start", c.name)
		c.awaitReady()
	}

	awaitAll("started", 1)
	restart()
	awaitAll("started", 2)

	// After a kill, a queue's message stays in flight until its claim expires.
	sources = sources[1:]
	run(t, "docker", "kill", c.name)
	run(t, "docker", "start", c.name)
	awaitAll("started", 3)

	c.shell("touch /tmp/finish")
	awaitAll("finished", 1)
	polltest.Until(t, "no saved event", func() bool { return c.shell("find /var/lib/localstack -name '*.event'") == "" })
	for _, source := range sources {
		if got := strings.Count(c.log(), "finished "+source); got != 1 {
			t.Errorf("the event from the %s has finished %d times, want once", source, got)
		}
	}

	// MiniStack saves the positions of mappings and pipes in a stream, but a restart empties the stream.
	for _, id := range []string{"first", "second"} {
		c.shell(`awslocal dynamodb put-item --table-name orders --item '{"id":{"S":"from-` + id + `"}}'`)
		c.awaitLog("finished " + id)
		c.shell("awslocal sqs receive-message --queue-url piped --wait-time-seconds 20 --visibility-timeout 3600 | grep from-" + id)
		c.shell(`until awslocal lambda list-event-source-mappings | grep '"OK"'; do sleep 0.1; done`)
		restart()
	}
}

// An init script creates a function before it configures the destination, and a saved event runs in between.
func TestEventKeepsItsDestinationAfterKill(t *testing.T) {
	t.Parallel()
	c := start(t, service{options: "-e PERSISTENCE=1 -v /var/lib/localstack"})
	deploy := func(statement string) {
		c.shell(`cd /tmp; echo 'def handler(event, context): ` + statement + `' > index.py; python3 -m zipfile -c code.zip index.py
			awslocal lambda create-function --function-name f --runtime python3.13 --handler index.handler --timeout 900 \
				--role arn:aws:iam::000000000000:role/any --zip-file fileb://code.zip`)
	}

	deploy("import time; time.sleep(900)")
	c.shell(`awslocal sqs create-queue --queue-name failed
		awslocal lambda put-function-event-invoke-config --function-name f --destination-config OnFailure={Destination=arn:aws:sqs:us-east-1:000000000000:failed}
		awslocal lambda invoke --function-name f --invocation-type Event --payload '"kept"' /dev/null`)

	run(t, "docker", "kill", c.name)
	run(t, "docker", "start", c.name)
	c.awaitReady()
	deploy("raise KeyError")
	c.wantOutput("until awslocal sqs receive-message --queue-url failed --wait-time-seconds 5 | grep Body > /tmp/body; do :; done; grep -o kept /tmp/body", "kept")
}

func TestBuildCheckFindsRenamedFunction(t *testing.T) {
	t.Parallel()
	out, err := try("docker", "run", "--rm", "--network=none", "--entrypoint=sh", devImage(), "-c", `cd /usr/local/lib/queues
		sed -i s/_poll_sqs/_renamed/ python/lib/*/site-packages/ministack/services/lambda_svc.py; python3 adapter/check.py`)
	if err == nil {
		t.Error("check.py exited with code 0 after a function was renamed, want a failure")
	}
	wantContains(t, out, "lambda_svc._poll_sqs")
}

func TestAdapter(t *testing.T) {
	t.Parallel()
	tests, err := os.ReadFile("testdata/adapter_test.py")
	if err != nil {
		t.Fatal(err)
	}
	c := start(t, service{files: map[string]string{"/adapter_test.py": string(tests)}})

	t.Log(c.shell("python3 /adapter_test.py -v"))
	wantContains(t, c.log(),
		"could not deliver an event to arn:aws:sqs:eu-west-1:000000000000:missing-for-bucket",
		"could not deliver an event to arn:aws:sqs:eu-west-1:000000000000:missing-for-rule",
		"could not deliver an event to http://localhost:4566/000000000000/missing-for-api",
		"'short', is not a UUID",
		"the pipe from-a-queue moves nothing",
		"writes with PartiQL do not reach the stream",
		"Fleet (AWS::GameLift::Fleet) in the stack",
		"Broken (Custom::Echo) in the stack")
	wantAWSEvents(t, c.shell("cat /tmp/events.jsonl"))
}

// TestReportFootprint logs figures without asserting them, because they depend on the machine.
func TestReportFootprint(t *testing.T) {
	t.Logf("size: %s", run(t, "docker", "images", "--format", "{{.Size}}", devImage()))
	for name, hook := range map[string]string{
		"without hooks": "",
		"with ten calls": `set -e
			for name in a b c d e f; do awslocal sqs create-queue --queue-name $name; done
			awslocal sns create-topic --name news
			awslocal s3 mb s3://files
			awslocal s3 cp /etc/hostname s3://files/
			awslocal dynamodb create-table --table-name orders --billing-mode PAY_PER_REQUEST \
				--key-schema AttributeName=id,KeyType=HASH --attribute-definitions AttributeName=id,AttributeType=S`,
		"with a Python function": `set -e; cd /tmp; ` + createJobs + `
			echo 'def handler(event, context): open("/tmp/done", "w")' >index.py; zip code.zip index.py
			awslocal lambda create-function --function-name f --runtime python3.13 --handler index.handler \
				--role arn:aws:iam::000000000000:role/any --zip-file fileb://code.zip
			awslocal lambda create-event-source-mapping --function-name f --event-source-arn arn:aws:sqs:us-east-1:000000000000:jobs
			queues send jobs hello; until [ -e /tmp/done ]; do sleep 0.1; done`,
	} {
		began := time.Now()
		c := launch(t, service{hook: hook})
		c.awaitLog("Ready.")
		elapsed := time.Since(began).Round(10 * time.Millisecond)
		memory := c.shell(`ps -o rss= -C queues,python3,start.py | jq -s 'add / 1024 | round'`)
		t.Logf("%s: ready %v after docker run, with %s MiB resident", name, elapsed, memory)
		if hook != "" {
			c.wantOutput(hookStates, "SUCCESSFUL")
		}
	}
}
