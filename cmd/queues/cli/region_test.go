package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/server"
	"queues/gateway/awsapi"
)

func TestCommandsChooseTheRegionAsTheAWSCLIDoes(t *testing.T) {
	w := newFixture(t, server.Config{})
	config := filepath.Join(t.TempDir(), "config")
	w.must(os.WriteFile(config, []byte("[default]\nregion = eu-west-1\n[profile shop]\nregion = eu-west-2\n"), 0o600))
	w.run(typed(""), "list").wantExit(0, "--region us-east-1 ")
	// Each setting overrides those before it.
	for _, step := range []struct {
		variable string
		value    string
		want     string
	}{
		{variable: "AWS_CONFIG_FILE", value: config, want: "eu-west-1"},
		{variable: "AWS_PROFILE", value: "shop", want: "eu-west-2"},
		{variable: "AWS_DEFAULT_REGION", value: "eu-west-3", want: "eu-west-3"},
		{variable: "AWS_REGION", value: "eu-north-1", want: "eu-north-1"},
		{variable: "QUEUES_REGION", value: "eu-south-1", want: "eu-south-1"},
	} {
		t.Setenv(step.variable, step.value)
		w.run(typed(""), "list").wantExit(0, "--region "+step.want)
	}
}

func TestDevChoosesItsRegionAsTheCommandsDo(t *testing.T) {
	t.Setenv("AWS_REGION", "eu-north-1")
	file := saveConfigFile(t, t.TempDir(), "queues: {jobs: {}}")
	for flag, want := range map[string]string{"--sync=off": "eu-north-1", "--region=eu-west-1": "eu-west-1", "--like=elasticmq": "elasticmq"} {
		d := startDev(t, file, flag)
		d.log.Wait(t, `"region":"`+want+`"`)
		d.stop()
	}
}

func TestProjectsRegionWinsOverTheShells(t *testing.T) {
	t.Setenv("AWS_REGION", "eu-north-1")
	d := startDev(t, saveConfigFile(t, t.TempDir(), "region: eu-west-1\nqueues: {jobs: {}}"))
	d.run("send", "jobs", "hello")
	for flag, want := range map[string]string{"--shell=sh": "eu-west-1", "--region=eu-north-1": "eu-north-1"} {
		if got := d.run("env", flag); !strings.Contains(got, "AWS_REGION='"+want+"'") {
			t.Errorf("env %s: got %s, want the region %s", flag, got, want)
		}
	}
}

func TestCommandsForTheWholeServerWorkFromAnyRegion(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.run(piped(""), "admin resume --region eu-west-1").wantExit(0, `"resumed":0`)
	w.run(piped(""), "admin rotate-handles --region eu-west-1").wantExit(1, "--keys")
	w.run(piped(""), "admin encryption rewrap --region eu-west-1").wantExit(1, "--encryption-keys")
}

func TestMissingProfileIsNamed(t *testing.T) {
	t.Setenv("AWS_PROFILE", "gone")
	w := newFixture(t, server.Config{})
	w.run(typed(""), "list").wantExit(2, `AWS profile "gone"`)
	w.run(typed(""), "list --region us-east-1").wantExit(0)
}

func TestCreateWarnsAboutQueuesInOtherRegions(t *testing.T) {
	t.Parallel()
	const hint = "There are other queues with --region us-east-1"
	w := newFixture(t, server.Config{}, "jobs")
	h := newHandler(t)
	file := filepath.Join(t.TempDir(), "queues.yaml")

	w.must(os.WriteFile(file, []byte("queues: {jobs: {}}"), 0o600))
	w.run(piped(""), "config plan --region eu-west-1", file).wantExit(0, hint)
	w.must(os.WriteFile(file, []byte("region: eu-west-2\nqueues: {jobs: {}}"), 0o600))
	w.run(piped(""), "config plan", file).wantExit(0, "You are using eu-west-2", hint)

	w.function(h, "jobs --region eu-west-1").awaitOutput("There is no queue jobs in eu-west-1").stop(hint)
	w.function(h, "jobs --region eu-west-1 --create").awaitOutput("Region eu-west-1.").stop("Created the queue jobs in eu-west-1.", hint)
}

func TestElasticMQHasOneRegionForCommandsToo(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{Like: awsapi.ElasticMQ}, "jobs")
	w.run(piped(""), "show jobs --region eu-west-1").wantExit(0, "arn:aws:sqs:elasticmq:")
}
