package server

import (
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
)

const bothRegions = "us-east-1, but this server"

func TestAllowedRegions(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(*Config)
		status string
	}{
		"NothingNamed":       {func(*Config) {}, "200"},
		"Dev":                {func(c *Config) { c.Dev, c.Region = true, "eu-west-1" }, "200"},
		"DefaultRegion":      {func(c *Config) { c.Region = "us-west-2" }, "200"},
		"OtherDefaultRegion": {func(c *Config) { c.Region = "us-east-1" }, "400"},
		"Flag":               {func(c *Config) { c.AllowRegion = []string{"us-west-2"} }, "200"},
		"OtherInFlag":        {func(c *Config) { c.AllowRegion = []string{"eu-west-1"} }, "400"},
		"File":               {func(c *Config) { c.Declare = "namespaces: [{region: us-west-2, queues: {a: {}}}]" }, "200"},
		"OtherInFile":        {func(c *Config) { c.Declare = "{region: eu-west-1, queues: {a: {}}}" }, "400"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := onFreePorts(t)
			test.change(&c)
			run(t, c).WantResponse(t, test.status+" text/xml", "GET /?Action=CreateQueue&QueueName=jobs", servertest.SignedAs("test", "us-west-2"))
		})
	}
}

func TestKeysLimitTheRegions(t *testing.T) {
	t.Parallel()
	c := withEmptyKeysFile(t, "")
	h := newPrincipalClient(t, c.Keys, "app --role admin")
	h.r = run(t, c)
	h.wantAWSIn("eu-west-1", "sqs", "CreateQueue&QueueName=jobs", 400, "--allow-region eu-west-1")
}

// operatorInIreland starts a server for eu-west-1 with the queue jobs and the topic news.
func operatorInIreland(t *testing.T) *principalClient {
	c := withEmptyKeysFile(t, "{queues: {jobs: {}}, topics: {news: {}}}")
	c.Region = "eu-west-1"
	h := newPrincipalClient(t, c.Keys, "ops --role operator")
	h.r = run(t, c)
	return h
}

func TestEveryAPINamesBothRegions(t *testing.T) {
	t.Parallel()
	h := operatorInIreland(t)
	const publish = "Publish&Message=m&TopicArn=arn:aws:sns:"
	for _, response := range []string{
		h.wantAWS("sqs", "CreateQueue&QueueName=jobs", 400, "UnsupportedOperation"),
		h.wantAWS("sqs", "SendMessage&MessageBody=m"+onQueue("jobs"), 400, "NonExistentQueue"),
		h.wantAWS("sns", "CreateTopic&Name=news", 400, "InvalidParameter"),
		h.wantAWS("sns", publish+"eu-west-1:000000000000:news", 400, "Invalid parameter: TopicArn"),
		h.wantAWS("sns", publish+"us-east-1:000000000000:news", 404, "NotFound"),
		h.wantQueuesAPI("POST", "?region=us-east-1", `{"name":"jobs"}`, 400, "invalid_request"),
		h.wantAdmin("POST /api/queues?in=us-east-1", `{"name":"jobs"}`, 400, ""),
		h.wantAdmin("POST /api/topics?in=us-east-1", `{"name":"news"}`, 400, ""),
	} {
		if strings.Count(response, bothRegions) != 1 || !strings.Contains(response, "region is eu-west-1") {
			t.Errorf("the response is %s, want an error that names us-east-1 once, and eu-west-1", response)
		}
	}
}

func TestPartOfAHostNameMeansTheDefaultRegion(t *testing.T) {
	t.Parallel()
	h := operatorInIreland(t)
	for _, signed := range []string{"example", "shop"} {
		h.wantAWSIn(signed, "sqs", "SendMessage&MessageBody="+signed+onQueue("jobs"), 200, "")
		h.wantAWSIn("eu-west-1", "sqs", "ReceiveMessage"+onQueue("jobs"), 200, "<Body>"+signed)
	}
}

func TestRegionThatLeavesTheFileKeepsItsMessages(t *testing.T) {
	t.Parallel()
	c := withConfigFile(t, "{region: us-east-1, queues: {jobs: {}}}\n")
	c.Region = "eu-west-1"
	s := run(t, c)

	signed := servertest.SignedAs("test", "us-east-1")
	s.WantResponse(t, "<MessageId>", "GET /?Action=SendMessage&MessageBody=kept"+onQueue("jobs"), signed)

	noErrors(t, servertest.SaveText(c.ConfigFile, "queues: {other: {}}\n"))
	s.AwaitOutput(t, "create other")

	s.WantResponse(t, bothRegions, "GET /?Action=CreateQueue&QueueName=new", signed)
	s.WantResponse(t, "<Body>kept", "GET /?Action=ReceiveMessage"+onQueue("jobs"), signed)
}

func TestCommandsUseTheProfilesRegionOnlyIfAllowed(t *testing.T) {
	c := onFreePorts(t)
	c.Region, c.AllowRegion = "eu-west-1", []string{"eu-west-2"}
	r := run(t, c)
	t.Setenv("QUEUES_SERVER", r.AdminAddr())
	for preferred, want := range map[string]string{"eu-west-2": "eu-west-2", "us-west-2": "eu-west-1"} {
		t.Setenv("AWS_REGION", preferred)
		wantExit(t, exitOK, "AWS_REGION='"+want, "env", "--shell=sh")
		wantExit(t, exitOK, "Created jobs in "+want, "create", "jobs", "--table", "--account=111111111111")
		wantExit(t, exitOK, "", "admin", "bench", "--endpoint=http://"+r.Addr(), "--connections=1", "--duration=10ms")
	}
}

func TestCommandsCreateNothingInAnotherRegion(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Region = "eu-west-1"
	server := "--server=" + run(t, c).AdminAddr()
	wantExit(t, exitFailed, bothRegions, "create", "jobs", "--region=us-east-1", server)
	wantExit(t, exitFailed, bothRegions, "alarm", "channel", "create", "ops", "--url=https://example.com/", "--region=us-east-1", server)
	wantExit(t, exitFailed, bothRegions, "config", "plan", withConfigFile(t, "{region: us-east-1, queues: {jobs: {}}}").ConfigFile, server)
}
