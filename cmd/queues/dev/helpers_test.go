package dev

import (
	"net/http"
	"path/filepath"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/cmd/queues/server"
	"queues/gateway/awsapi"
	"queues/gateway/gatewaytest"
)

const (
	exitOK     = 0
	exitFailed = 1

	listJobs = "GET /_aws/sqs/messages?QueueUrl=jobs"
	askARN   = "?Action=GetQueueAttributes&AttributeName.1=QueueArn"
)

// devLike returns the configuration of a development server on free ports.
func devLike(t *testing.T, like awsapi.Like) Config {
	c := Config{Config: server.Config{
		Dev:      true,
		Like:     like,
		Listen:   "127.0.0.1:0",
		Admin:    "127.0.0.1:0",
		Data:     filepath.Join(t.TempDir(), "data"),
		LogLevel: "debug",
	}}
	if like == awsapi.LocalStack {
		c.Region = "us-east-1" // whatever AWS_DEFAULT_REGION says
	}
	return c
}

// Short names for the helpers that most tests call.
var (
	execute  = servertest.Execute
	wantExit = servertest.WantExit
	noErrors = servertest.NoErrors
)

// running is a started server.
type running struct {
	*server.Server
	*servertest.Runner
	stdout *gatewaytest.Log
}

// run starts a server and stops it after the test.
func run(t *testing.T, c Config) *running {
	t.Helper()
	var out, stdout gatewaytest.Log
	c.Output = &out
	c.Stdout = &stdout
	s, err := New(c)
	noErrors(t, err)

	r := &running{Server: s, Runner: servertest.Start(t, s, &out), stdout: &stdout}
	r.Client.Transport = &http.Transport{DisableKeepAlives: true}
	t.Cleanup(func() { noErrors(t, r.End(t)) })
	return r
}

// startupOutput returns what a server prints if it loads the given path.
func startupOutput(t *testing.T, path string) string {
	t.Helper()
	c := devLike(t, "")
	c.LogLevel = "info"
	c.ConfigFile = path
	r := run(t, c)
	noErrors(t, r.End(t))
	return r.Output.String()
}
