package dev

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
)

// projectInHome writes a project into a home directory that has private files, and returns the path
// of the project's file. Every private value is "hunter2".
func projectInHome(t *testing.T, name, text string) string {
	t.Helper()
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)
	t.Setenv("SECRET", "hunter2")
	t.Setenv("STAGE", "dev")
	for path, content := range map[string]string{
		".private.conf":   "queues { hunter2 {} }",
		".password":       "hunter2",
		"private.conf":    "queues { hunter2 {} }",
		"project/.env":    "OWN=jobs",
		"project/" + name: text,
	} {
		path = filepath.Join(home, path)
		noErrors(t, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content+"\n"), 0o600))
	}
	noErrors(t, os.Symlink("..", filepath.Join(home, "project", "link")))
	return filepath.Join(home, "project", name)
}

func serverlessWith(queueName string) string {
	return "service: shop\nprovider: {name: aws}\nresources: {Resources: {Q: {Type: 'AWS::SQS::Queue', Properties: {QueueName: '" + queueName + "'}}}}\n"
}

func TestProjectNeedsTrustForPrivateInputs(t *testing.T) {
	const variable = "the variable SECRET"
	for name, test := range map[string]struct {
		file string
		text string
		want string
	}{
		"Serverless":   {"serverless.yml", serverlessWith(`${env:SECRET, "jobs"}`), variable},
		"ElasticMQ":    {"a.conf", `include "../private.conf"`, "private.conf"},
		"Link":         {"a.conf", `include "link/private.conf"`, "private.conf"},
		"HiddenInHome": {"../a.conf", `include ".private.conf"`, ".private.conf"},
	} {
		t.Run(name, func(t *testing.T) {
			c := devLike(t, "")
			c.ConfigFile = projectInHome(t, test.file, test.text)

			s, err := New(c)
			if err == nil {
				s.Close()
				t.Fatal("the server started without --trust")
			}
			got := err.Error()
			if !strings.Contains(got, test.want) || !strings.Contains(got, "--trust") || strings.Contains(got, "hunter2") {
				t.Errorf("New returned the error %q, want %q, --trust and no secret", got, test.want)
			}

			c.Trust = true
			run(t, c).WantSQS(t, "ListQueues", `{}`, 200, `/hunter2"]`)
		})
	}
}

func TestProjectLoadsWithoutUnrelatedInputs(t *testing.T) {
	for name, test := range map[string]struct {
		file string
		text string
	}{
		"FunctionSecret": {"serverless.yml", serverlessWith("${env:OWN}") +
			"functions: {f: {handler: a.b, environment: {A: '${env:SECRET}'}, events: [{sqs: {arn: !GetAtt Q.Arn}}]}}"},
		"SameAsDefault": {"serverless.yml", serverlessWith("jobs") + `custom: {stage: '${env:STAGE, "dev"}'}`},
	} {
		t.Run(name, func(t *testing.T) {
			c := devLike(t, "")
			c.ConfigFile = projectInHome(t, test.file, test.text)
			run(t, c).WantSQS(t, "GetQueueUrl", `{"QueueName":"jobs"}`, 200, "")
		})
	}
}

func TestConfigFileCannotPoseAsAComposeFile(t *testing.T) {
	const text = "queues: {q: {consumer: {url: 'http://127.0.0.1:1', headers: {A: {env: SECRET}, B: {file: ../.password}}}}}"
	wantExit(t, 0, "", "dev", "--dry-run", "--config", projectInHome(t, "queues.yaml", text))
	wantExit(t, exitFailed, "this is a Compose file", "dev", "--dry-run", "--config", projectInHome(t, "compose.yaml", text))
}

func TestDeclareDoesNotMakeTheProjectTrusted(t *testing.T) {
	service := projectInHome(t, "serverless.yml", serverlessWith("${env:SECRET}"))
	wantExit(t, exitFailed, "pass --trust", "dev", "--dry-run", "--declare", "jobs", "--config", service)
}

func TestProjectDeliversToURLsOnlyIfTrusted(t *testing.T) {
	const own = `
queues:
  jobs: {messages: [{body: a}], consumer: {url: URL, headers: {X-Note: {file: .env}}}}
topics: {news: {subscriptions: [{queue: jobs}, {url: URL}]}}
namespaces:
  - region: eu-west-1
    channels: {hook: {url: URL}}
    alarms: {any: {queues: "*", metric: ApproximateNumberOfMessagesVisible, below: 1, notify: [hook]}}`
	const template = "Resources: {T: {Type: 'AWS::SNS::Topic', Properties: {Subscription: [{Protocol: http, Endpoint: URL}]}}}"
	const url = "http://127.0.0.1:1"

	for name, text := range map[string]string{"queues.yaml": own, "template.yaml": template} {
		file := projectInHome(t, name, strings.ReplaceAll(text, "URL", url))
		for _, path := range []string{filepath.Dir(file), file} {
			for _, trust := range []bool{false, true} {
				c := devLike(t, "")
				c.ConfigFile = path
				c.IsProject = path == file
				c.Trust = trust
				r := run(t, c)
				_, exported, _ := execute(t, "config", "export", "--all", "--server", r.AdminAddr())
				if strings.Contains(exported, url) != trust || !strings.Contains(exported, "topics:") {
					t.Errorf("%s with Trust=%t: the export is\n%s\nwant topics, and the URL only with Trust", path, trust, exported)
				}
				if !trust {
					r.AwaitOutput(t, "Skipped the project's deliveries to URLs")
					wantExit(t, exitFailed, "pass --trust", "config", "apply", filepath.Dir(file), "--server", r.AdminAddr())
				}
			}
		}
		wantExit(t, exitOK, "only with --trust", "dev", "--dry-run", file)
	}
}

func TestReloadedProjectStaysUntrusted(t *testing.T) {
	file := projectInHome(t, "queues.yaml", "queues: {jobs: {}}")
	c := devLike(t, "")
	c.ConfigFile = filepath.Dir(file)
	r := run(t, c)
	noErrors(t, servertest.SaveText(file, "queues: {jobs: {consumer: {url: 'http://127.0.0.1:1', headers: {A: {file: ../.password}}}}}\n"))
	r.AwaitOutput(t, "skipped the consumer of the queue jobs")
}
