package dev

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/cmd/queues/server"
	"queues/gateway/awsapi"
)

// mounted returns a root directory that has one file.
func mounted(t *testing.T, path, content string) string {
	t.Helper()
	root := t.TempDir()
	path = filepath.Join(root, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return root
}

func TestLikeElasticMQConfiguration(t *testing.T) {
	t.Parallel()
	const full = "queues { jobs {} }\nrest-sqs.bind-port = 4100\naws { region = eu-central-1, accountId = 123456789012 }"
	for conf, arn := range map[string]string{full: "sqs:eu-central-1:123456789012:jobs", "queues { jobs {} }": "sqs:elasticmq:000000000000:jobs"} {
		c := devLike(t, awsapi.ElasticMQ)
		c.Root = mounted(t, "/opt/elasticmq.conf", conf)
		s := run(t, c)
		s.WantResponse(t, arn, "GET /queue/jobs"+askARN, servertest.SignedAs("x", "us-east-1"))
		if err := s.End(t); err != nil || !strings.HasPrefix(s.stdout.String(), "=== ElasticMQ server (Queues ") {
			t.Errorf("Run() = %v and printed %q, want nil and ElasticMQ's ready line", err, s.stdout)
		}
	}

	c := Config{Config: server.Config{Like: awsapi.ElasticMQ, Listen: "0.0.0.0"}, Root: mounted(t, "/opt/elasticmq.conf", full)}
	if err := c.applyEmulatorSettings(); err != nil || c.Listen != "0.0.0.0:4100" {
		t.Errorf("applyEmulatorSettings() = %v with Listen = %s, want nil and 0.0.0.0:4100", err, c.Listen)
	}
	if code, _, stderr := execute(t, "dev", "--dry-run", "--like=elasticmq", "--region=us-east-1", "--config", c.ConfigFile); code == exitOK || !strings.Contains(stderr, "one region") {
		t.Errorf("queues dev with queues in another region: exit %d and %q, want an error that it serves one region", code, stderr)
	}
}

func TestHooksOutsideTheImagePreventTheStart(t *testing.T) {
	t.Parallel()
	for _, folder := range []string{"/etc/localstack/init/ready.d", "/etc/floci/init/start.d", "/docker-entrypoint-initaws.d"} {
		c := devLike(t, awsapi.LocalStack)
		c.Root = mounted(t, folder+"/01.sh", "awslocal sqs create-queue --queue-name jobs\n")
		if s, err := New(c); err == nil {
			t.Errorf("%s: the server started without running its hook (%v)", folder, s.Close())
		} else if !strings.Contains(err.Error(), "image: queues-dev") {
			t.Errorf("New with a hook in %s returned %v, want the advice to use the image queues-dev", folder, err)
		}
	}
}

func TestServeRejectsWhatOnlyDevLoads(t *testing.T) {
	t.Setenv("LOCALSTACK_HOST", "aws:4566")
	dir := mounted(t, "template.yaml", "Resources: {Jobs: {Type: AWS::SQS::Queue}}")
	for _, path := range []string{dir, filepath.Join(dir, "template.yaml")} {
		wantExit(t, exitFailed, "queues config convert", "serve", "--dry-run", "--config", path)
	}

	// The advised command can be pasted as a whole line.
	t.Chdir(mounted(t, "my template.yaml", "Resources: {Jobs: {Type: AWS::SQS::Queue}}"))
	wantExit(t, exitFailed, "\n  queues config convert 'my template.yaml' --account", "serve", "--dry-run", "--config", "my template.yaml")

	// The advised command must not overwrite a file, or build ARNs for another account.
	t.Chdir(mounted(t, "queues.yaml", "queues: {jobs: }"))
	wantExit(t, exitFailed, "pass --config queues.yaml", "serve", "--dry-run", "--config", ".")
	wantExit(t, exitFailed, "--account 123456789012 --region eu-west-1 > queues-2.yaml",
		"serve", "--dry-run", "--config", dir, "--account", "123456789012", "--region", "eu-west-1")
	wantExit(t, 2, "unknown flag --trust", "serve", "--trust")
	wantExit(t, exitOK, "LOCALSTACK_HOST is ignored", "serve", "--dry-run", "--like", "localstack")

	for like, path := range map[awsapi.Like]string{awsapi.LocalStack: "/etc/localstack/init/ready.d/a.sh", awsapi.ElasticMQ: "/opt/elasticmq.conf"} {
		c := Config{Config: server.Config{Like: like}, Root: mounted(t, path, "")}
		if _, err := c.CheckProduction(); !strings.Contains(fmt.Sprint(err), "image: queues-dev") {
			t.Errorf("CheckProduction with %s returned %v, want the advice to use the image queues-dev", path, err)
		}
	}
}
