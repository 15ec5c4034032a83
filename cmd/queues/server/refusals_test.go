package server

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"queues/engine"
	"queues/engine/monitor/alarm"
	"queues/engine/testbench/clock"
	"queues/gateway/admin/apitypes"
)

// shop is a server with access keys, the queue jobs, the topic news, an application and an alarm.
type shop struct {
	*running
	t     *testing.T
	clock *clock.Clock
	// console reaches the admin port as an operator.
	console string
	// secret is the secret of the application's key APP, and token and endpointToken are its tokens.
	secret, token, endpointToken string
	notified                     chan alarm.Notification
	// sendError, if set, makes the store fail sends.
	sendError atomic.Pointer[engine.Error]
}

type failingSends struct {
	engine.Store
	err *atomic.Pointer[engine.Error]
}

func (s failingSends) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	if err := s.err.Load(); err != nil && p.Messages[0].Body == "job" {
		return nil, err
	}
	return s.Store.Send(ctx, p)
}

func newShop(t *testing.T, configure func(*Config)) *shop {
	s := &shop{t: t, secret: "first", clock: clock.NewFrozen(time.Now()), notified: make(chan alarm.Notification, 100)}
	c := onFreePorts(t)
	c.LogLevel = "info"
	c.Clock = s.clock
	c.Keys = filepath.Join(t.TempDir(), "keys.yaml")
	c.Declare = "{queues: {jobs: {}}, topics: {news: {subscribers: [{queue: jobs}]}}}"
	c.Hooks.WrapStore = func(store engine.Store, _ *engine.Options) (engine.Store, error) {
		return failingSends{Store: store, err: &s.sendError}, nil
	}
	noErrors(t, saveText(c.Keys, `principals:
- {name: app, id: AIDAZBFWX4MC4SHCBV5XW, account: "000000000000", role: [producer, consumer], keys: [{id: APP, secret: first}]}
- {name: stranger, id: AIDAECCPTEXJLOLFQG4IA, account: "000000000000", role: [consumer], queues: [other], keys: [{id: STRANGER, secret: first}]}
`))
	issue := func(args string) string {
		return strings.TrimSpace(s.must(strings.Fields("key create " + args + " --keys " + c.Keys)...))
	}
	operator := issue("operator --token --role operator")
	s.token = issue("app --token")
	s.endpointToken = issue("app --endpoint-token --from 127.0.0.1/32")
	if configure != nil {
		configure(&c)
	}
	s.running = run(t, c)
	s.console = s.consoleOf(operator)
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var n alarm.Notification
		json.NewDecoder(r.Body).Decode(&n)
		s.notified <- n
	}))
	t.Cleanup(webhook.Close)
	s.command("alarm channel create team --url " + webhook.URL)
	s.command("alarm create problems --notices --notify team")
	return s
}

// consoleOf returns the address of a proxy that adds a token to requests for the admin port.
func (s *shop) consoleOf(token string) string {
	proxy := httptest.NewServer(&httputil.ReverseProxy{Transport: s.client.Transport, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: s.AdminAddr()})
		r.Out.Header.Set("Authorization", "Bearer "+token)
	}})
	s.t.Cleanup(proxy.Close)
	return proxy.Listener.Addr().String()
}

func (s *shop) must(args ...string) string {
	s.t.Helper()
	code, stdout, stderr := execute(s.t, args...)
	if code != exitOK {
		s.t.Fatalf("%v: exit %d: %s%s", args, code, stdout, stderr)
	}
	return stdout
}

// command runs a command as an operator. The server loads any change to its keys before it returns.
func (s *shop) command(line string) string {
	s.t.Helper()
	if !strings.HasPrefix(line, "key ") {
		return s.must(strings.Fields(line + " --server " + s.console)...)
	}
	defer s.hangUp()
	return s.must(strings.Fields(line + " --keys " + s.config.Keys)...)
}

// editKeys replaces a text in the keys file.
func (s *shop) editKeys(old, replacement string) {
	s.t.Helper()
	text, err := os.ReadFile(s.config.Keys)
	if err != nil || !strings.Contains(string(text), old) {
		s.t.Fatalf("no %q in the keys file: %v\n%s", old, err, text)
	}
	noErrors(s.t, saveText(s.config.Keys, strings.Replace(string(text), old, replacement, 1)))
	s.hangUp()
}

// signed makes a signed request to SNS if action is empty, and otherwise to SQS. It returns the response's body.
func (s *shop) signed(key, secret, action, body string) string {
	s.t.Helper()
	r, err := http.NewRequest(http.MethodPost, "http://"+s.Addr()+"/", strings.NewReader(body))
	noErrors(s.t, err)
	service := "sns"
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if action != "" {
		service = "sqs"
		r.Header = http.Header{"Content-Type": {"application/x-amz-json-1.0"}, "X-Amz-Target": {"AmazonSQS." + action}}
	}
	credentials := aws.Credentials{AccessKeyID: key, SecretAccessKey: secret}
	noErrors(s.t, v4.NewSigner().SignHTTP(s.t.Context(), credentials, r, fmt.Sprintf("%x", sha256.Sum256([]byte(body))), service, "us-east-1", time.Now()))
	resp, err := s.client.Do(r)
	noErrors(s.t, err)
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

const (
	ofJobs  = `{"QueueUrl":"jobs"}`
	sendJob = `{"QueueUrl":"jobs","MessageBody":"job"}`
)

func (s *shop) produce() { s.signed("APP", s.secret, "SendMessage", sendJob) }

func (s *shop) produceBurst() {
	for range 15 {
		s.produce()
	}
}

func (s *shop) publish() {
	s.signed("APP", s.secret, "", "Action=Publish&Message=x&TopicArn=arn:aws:sns:us-east-1:000000000000:news")
}

func (s *shop) consume() {
	var got struct {
		Messages []struct{ ReceiptHandle string }
	}
	json.Unmarshal([]byte(s.signed("APP", s.secret, "ReceiveMessage", `{"QueueUrl":"jobs","MaxNumberOfMessages":10}`)), &got)
	for _, m := range got.Messages {
		s.signed("APP", s.secret, "DeleteMessage", fmt.Sprintf(`{"QueueUrl":"jobs","ReceiptHandle":%q}`, m.ReceiptHandle))
	}
}

func (s *shop) work() {
	s.produce()
	s.consume()
}

func (s *shop) pollWithToken() {
	s.send(s.t, "POST", "http://"+s.Addr()+"/v1/projects/default/queues/jobs/messages/receive", "{}", "Authorization", "Bearer "+s.token)
}

func (s *shop) pollWithEndpointToken() {
	s.send(s.t, "POST", "http://"+s.Addr()+"/t/"+s.endpointToken, ofJobs, "Content-Type", "application/x-amz-json-1.0", "X-Amz-Target", "AmazonSQS.ReceiveMessage")
}

// deny gives jobs a policy that denies an action to everyone.
func (s *shop) deny(action string) {
	policy := `{"Statement":{"Effect":"Deny","Principal":"*","Resource":"*","Action":"sqs:` + action + `"}}`
	path := filepath.Join(s.t.TempDir(), "queues.yaml")
	noErrors(s.t, saveText(path, "queues: {jobs: {policy: "+policy+"}}"))
	s.command("config apply " + path)
}

func (s *shop) advance(d time.Duration) {
	s.t.Helper()
	_, err := s.clock.Advance(s.t.Context(), d)
	noErrors(s.t, err)
}

// notice returns the notice of jobs, or else of a topic, on the first page of a console. It is zero if there is none.
func (s *shop) notice(console string) apitypes.Notice {
	s.t.Helper()
	var page apitypes.Changes
	noErrors(s.t, json.Unmarshal([]byte(s.askAt(s.t, console, "GET /api/changes?view=queues&find=jobs", "", 200, "")), &page))
	switch {
	case page.Queues[0].Notice != nil:
		return *page.Queues[0].Notice
	case page.TopicNotices != nil:
		return page.TopicNotices[0].Notice
	}
	return apitypes.Notice{}
}

// playUntil repeats the application's traffic until a notification reports a cause that pick finds.
func (s *shop) playUntil(traffic func(*shop), pick func(alarm.Notification) []alarm.Cause) alarm.Cause {
	s.t.Helper()
	for range 60 {
		traffic(s)
		s.advance(20 * time.Second)
		for len(s.notified) > 0 {
			for _, c := range pick(<-s.notified) {
				if c.Kind != alarm.KindServer {
					return c
				}
			}
		}
	}
	s.t.Fatalf("no notification in 20 minutes; the notice is %+v", s.notice(s.console))
	return alarm.Cause{}
}

func commandIn(text string) string {
	return regexp.MustCompile(`un "queues ([^"]+)"`).FindStringSubmatch(text)[1]
}

func TestServerReportsItselfAsTheCause(t *testing.T) {
	t.Parallel()
	run := func(line string) func(*shop) { return func(s *shop) { s.command(line) } }
	edit := func(old, replacement string) func(*shop) { return func(s *shop) { s.editKeys(old, replacement) } }
	failSends := func(err *engine.Error) func(*shop) { return func(s *shop) { s.sendError.Store(err) } }
	const key = "{id: APP, secret: first}"
	const expiredKey = "{id: APP, secret: first, expires: 2020-01-01}"
	for name, test := range map[string]struct {
		configure func(*Config)
		// cause starts the incident, and traffic is repeated throughout.
		cause, traffic func(*shop)
		code, text     string
		// fix follows the advice. If it is nil, the test runs the command in the notice.
		fix func(*shop)
		// slowsDown is true if the application follows the advice by sending less.
		slowsDown bool
	}{
		"DisabledKey": {cause: run("key disable APP"), traffic: (*shop).work, code: "refused", text: "Receives are refused because the caller's key or token is disabled"},
		"DisabledKeyOfPublisher": {
			cause: run("key disable APP"), traffic: (*shop).publish,
			code: "refused", text: "Publishes are refused because the caller's key or token is disabled",
		},
		"DisabledKeyAtStartup": {
			cause: run("key disable APP"), traffic: func(s *shop) { s.signed("APP", s.secret, "GetQueueUrl", `{"QueueName":"jobs"}`) },
			code: "refused", text: "Requests for the queue's URL are refused",
		},
		"ExpiredKey": {cause: edit(key, expiredKey), traffic: (*shop).work, code: "refused", text: "has expired", fix: edit(expiredKey, key)},
		"DeletedKey": {cause: edit(key, "{id: NEW, secret: s}"), traffic: (*shop).work, code: "refused", text: "was deleted", fix: edit("{id: NEW, secret: s}", key)},
		"ReplacedSecret": {
			cause: edit(key, "{id: APP, secret: second}"), traffic: (*shop).work, code: "refused", text: "deleted or replaced",
			fix: func(s *shop) { s.secret = "second" },
		},
		"DisabledToken": {
			cause: func(s *shop) { s.command("key disable " + s.token[:20]) }, traffic: (*shop).pollWithToken, code: "refused", text: "is disabled",
		},
		"DeletedToken": {
			cause: func(s *shop) { s.command("key delete --yes " + s.token[:20]) }, traffic: (*shop).pollWithToken, code: "refused", text: "was deleted",
			fix: func(s *shop) { s.token = strings.TrimSpace(s.command("key create app --token")) },
		},
		"WrongNetwork": {
			cause: edit("127.0.0.1/32", "10.0.0.0/8"), traffic: (*shop).pollWithEndpointToken, code: "refused", text: "from another network",
			fix: edit("10.0.0.0/8", "127.0.0.1/32"),
		},
		"DeniedDeletes": {
			cause: func(s *shop) { s.deny("DeleteMessage") }, traffic: (*shop).work, code: "refused", text: "Deletes are refused because the policies",
			fix: func(s *shop) {
				s.deny("TagQueue")
				s.command("topic subscribe news jobs --update-policy")
			},
		},
		"DeniedPublishes": {
			cause: edit("[producer, consumer]", "[consumer]"), traffic: (*shop).publish, code: "refused", text: "Publishes are refused because the policies",
			fix: edit("[consumer]", "[producer, consumer]"),
		},
		"KeyRate": {
			cause: edit(key, "{id: APP, secret: first, limit: {rate: 1}}"), traffic: (*shop).produceBurst, code: "throttled", text: "--key-rate or the keys file",
			fix: edit(", limit: {rate: 1}", ""),
		},
		"QueueRate": {configure: func(c *Config) { c.StandardRate = 1 }, traffic: (*shop).produceBurst, code: "throttled", text: "--standard-rate", slowsDown: true},
		"QueueBytes": {
			configure: func(c *Config) { c.MaxQueueBytes = 1 << 20 }, code: "refused", text: "--max-queue-bytes", slowsDown: true,
			traffic: func(s *shop) {
				s.signed("APP", s.secret, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"`+strings.Repeat("x", 1<<20)+`"}`)
			},
		},
		"InFlight": {
			configure: func(c *Config) { c.InFlightLimit = 1 }, code: "in_flight_limit", text: "which is the limit", fix: run("purge jobs --yes"), slowsDown: true,
			traffic: func(s *shop) {
				s.produce()
				s.signed("APP", s.secret, "ReceiveMessage", `{"QueueUrl":"jobs","VisibilityTimeout":3600}`)
			},
		},
		"Memory": {cause: failSends(&engine.Error{Code: engine.Overloaded}), traffic: (*shop).produceBurst, code: "throttled", text: "--max-memory", fix: failSends(nil)},
		"FullDisk": {
			cause: failSends(&engine.Error{Code: engine.Unavailable, Err: engine.ErrDiskFull}), traffic: (*shop).produceBurst, code: "refused", text: "free disk space",
			fix: failSends(nil),
		},
		"DisabledEncryptionKey": {
			configure: func(c *Config) { c.EncryptionKeys = keyed(t).EncryptionKeys },
			cause: func(s *shop) {
				path := filepath.Join(s.t.TempDir(), "queues.yaml")
				noErrors(s.t, saveText(path, "queues: {jobs: {attributes: {KmsMasterKeyId: own}}}"))
				s.command("config apply " + path)
				s.changeKeys(s.t, "disable", "own")
			},
			traffic: (*shop).work, code: "key_unavailable", text: "is disabled", fix: func(s *shop) { s.changeKeys(s.t, "enable", "own") },
		},
		"PausedQueue": {cause: run("pause jobs"), traffic: (*shop).work, code: "paused", text: "The queue is paused"},
		"PausedSubscription": {
			cause: func(s *shop) {
				endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
				s.t.Cleanup(endpoint.Close)
				s.command("consumer create jobs --url " + endpoint.URL)
				s.command("consumer pause jobs")
			},
			traffic: (*shop).produce, code: "paused", text: "The subscription is paused",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, test.configure)
			if test.cause != nil {
				test.traffic(s)
				test.cause(s)
			}
			fired := s.playUntil(test.traffic, func(n alarm.Notification) []alarm.Cause { return n.Fired })
			shown := s.notice(s.console)
			if string(fired.Notice) != test.code || !strings.Contains(fired.Text, test.text) || shown.Code != fired.Notice || !strings.HasPrefix(shown.Text, fired.Text) {
				t.Fatalf("the notification has %+v and the console %+v, want %s with %q", fired, shown, test.code, test.text)
			}
			wantExit(t, exitFailed, shown.Text, "status", "--check", "--table", "--server", s.console)

			switch {
			case test.fix != nil:
				test.fix(s)
			case !test.slowsDown:
				s.command(commandIn(shown.Text))
			}
			s.playUntil(func(s *shop) {
				if !test.slowsDown {
					test.traffic(s)
				}
				for range 3 {
					s.advance(time.Second)
					s.consume()
				}
			}, func(n alarm.Notification) []alarm.Cause { return n.Ended })
			wantExit(t, exitOK, "is ready", "status", "--check", "--table", "--server", s.console)
		})
	}
}

func TestRefusedRequestsCannotForgeANotice(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.work()
	for _, state := range []string{"enable", "disable"} {
		s.command("key " + state + " APP")
		s.command("key " + state + " STRANGER")
		for range 20 {
			s.signed("APP", "guessed", "ReceiveMessage", ofJobs)
			s.signed("UNKNOWN", "first", "ReceiveMessage", ofJobs)
			s.signed("STRANGER", "first", "ReceiveMessage", ofJobs)
			s.signed("STRANGER", "first", "SendMessage", sendJob)
			s.call(t, "ReceiveMessage", ofJobs)
		}
		if n := s.notice(s.console); n.Code != "" {
			t.Errorf("after %s: got %+v", state, n)
		}
	}
	// The response does not reveal that the server has recognized the key.
	if disabled, unknown := s.signed("APP", "first", "ReceiveMessage", ofJobs), s.signed("NONE", "first", "ReceiveMessage", ofJobs); disabled != unknown {
		t.Errorf("a disabled key gets %s, and an unknown key %s", disabled, unknown)
	}
	s.askAt(t, s.console, "GET /api/calls?errors=true&find=jobs&limit=1", "", 200, `"caller":"app"`)
	viewer := s.consoleOf(strings.TrimSpace(s.command("key create viewer --token --role viewer")))
	if n := s.notice(viewer); n.Code != "refused" || strings.Contains(n.Text, "APP") || strings.Contains(n.Text, "user/app") {
		t.Errorf("a viewer sees %+v", n)
	}
}

func TestQueuePolicyThatDeniesANewProducerIsReported(t *testing.T) {
	t.Parallel()
	for action, body := range map[string]string{"SendMessage": sendJob, "GetQueueUrl": `{"QueueName":"jobs"}`} {
		s := newShop(t, nil)
		s.editKeys("role: [consumer], queues: [other]", "role: [viewer]")
		s.deny(action)
		s.signed("STRANGER", "first", action, body)
		if n := s.notice(s.console); n.Code == "refused" {
			t.Errorf("%s of a viewer: got %+v", action, n)
		}
		s.signed("APP", s.secret, action, body)
		if n := s.notice(s.console); n.Code != "refused" {
			t.Errorf("%s of a producer: got %+v", action, n)
		}
	}
}

func TestRefusalExplainsAMissingConsumer(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.produce()
	s.advance(6 * time.Minute)
	s.signed("STRANGER", "first", "ReceiveMessage", ofJobs)
	if n := s.notice(s.console); n.Code != "refused" {
		t.Errorf("a new consumer lacks the permission: got %+v", n)
	}
	s.work()
	s.produce()
	s.command("key disable APP")
	s.consume() // and exits
	s.advance(20 * time.Minute)
	if n := s.notice(s.console); n.Code != "no_consumer" || !strings.Contains(n.Text, "were refused because the caller's key or token is disabled") {
		t.Errorf("a consumer has given up: got %+v", n)
	}
}

func TestTopicReportsPresentFailuresFirst(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	for _, queue := range []string{"a", "b"} {
		s.command("create " + queue)
		s.command("topic subscribe news " + queue)
	}
	fired := s.playUntil((*shop).publish, func(n alarm.Notification) []alarm.Cause { return n.Fired })
	if !strings.Contains(fired.Text, "queue a") || !strings.Contains(fired.Text, "queue b") {
		t.Errorf("the notification says %q, want both queues", fired.Text)
	}
	s.command("topic subscribe news a --update-policy")
	if n := s.notice(s.console); n.Code != "not_delivering" || !strings.Contains(n.Text, "queue b") {
		t.Errorf("got %+v, want the failure of b", n)
	}
}

func TestStatusPointsToOtherRegions(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.command("key disable APP")
	s.consume()
	wantExit(t, exitFailed, `Run "queues status --region us-east-1"`, "status", "--check", "--table", "--region", "eu-west-1", "--server", s.console)
	wantExit(t, exitOK, `Run "queues status --region us-east-1"`, "list", "--table", "--region", "eu-west-1", "--server", s.console)
	wantExit(t, exitOK, `run "queues show jobs --region us-east-1"`, "status", "--table", "--region", "us-east-1", "--server", s.console)
	wantExit(t, exitFailed, "cannot list current problems", "status", "--check", "--server", s.consoleOf("wrong"))
	narrow := s.consoleOf(strings.TrimSpace(s.command("key create viewer --token --role viewer --queue other")))
	wantExit(t, exitOK, "No problems found", "status", "--check", "--table", "--region", "eu-west-1", "--server", narrow)
}

func TestFileLetsItsTopicsSendToItsQueues(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	path := filepath.Join(t.TempDir(), "queues.yaml")
	const topics = `topics: {news: {subscribers: [{queue: "arn:aws:sqs:us-east-1:000000000000:jobs"}]}}` + "\n"
	s.deny("TagQueue")
	noErrors(t, saveText(path, "queues: {jobs: }\n"+topics))
	if plan := s.command("config apply " + path); !strings.Contains(plan, "aws:SourceArn") || strings.Count(plan, "sqs:TagQueue") != 2 {
		t.Errorf("want a statement beside the existing one, got %s", plan)
	}
	s.command("config plan --check " + path)
	s.publish()
	if got := s.signed("APP", s.secret, "ReceiveMessage", ofJobs); !strings.Contains(got, "Notification") {
		t.Errorf("got %s, want the published message", got)
	}

	dryRun := []string{"serve", "--dry-run", "--keys", s.config.Keys, "--config", path}
	wantExit(t, exitOK, "no problems found", dryRun...)
	for _, queues := range []string{"", `queues: {jobs: {policy: {Statement: {Effect: Allow, Principal: "*", Action: "sqs:TagQueue", Resource: "*"}}}}` + "\n"} {
		noErrors(t, saveText(path, queues+topics))
		wantExit(t, exitOK, "the queue jobs drops the messages of the topic news", dryRun...)
	}

	template := filepath.Join(t.TempDir(), "template.yaml")
	noErrors(t, saveText(template, `Resources:
  Q: {Type: "AWS::SQS::Queue", Properties: {QueueName: imported}}
  T: {Type: "AWS::SNS::Topic", Properties: {TopicName: t, Subscription: [{Protocol: sqs, Endpoint: !GetAtt Q.Arn}]}}
`))
	if plan := s.command("config plan " + template); strings.Contains(plan, "aws:SourceArn") || !strings.Contains(plan, "would reject every message") {
		t.Errorf("an imported queue must not change: %s", plan)
	}
}
