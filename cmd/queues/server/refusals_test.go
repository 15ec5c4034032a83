package server

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/internal/servertest"
	"queues/engine/monitor/alarm"
	"queues/gateway/admin/apitypes"
)

func TestForgedCallsAreListedButNotifyNobody(t *testing.T) {
	t.Parallel()
	s := newShop(t, func(c *Config) { *c = withValidCertificate(t, *c) })
	viewer := strings.TrimSpace(s.command("key create viewer --token --role viewer"))
	s.token = s.token[:21] + viewer[21:]
	forge := func() {
		s.signed("APP", "guessed", "SendMessage", sendJob)
		s.signed("UNKNOWN", "first", "ReceiveMessage", ofJobs)
		s.pollWithToken()
		s.joinAsWorker()
	}

	s.repeat(forge)
	calls := s.failingCalls(s.console)
	i := slices.IndexFunc(calls, func(c apitypes.FailingCall) bool { return c.Action == "SendMessage" })
	if len(calls) != 4 || i < 0 {
		t.Fatalf("the failing calls are %+v, want four, including SendMessage", calls)
	}
	if calls[i].Caller != "app" || calls[i].Queue != "jobs" {
		t.Fatalf("the failing SendMessage is from %q to %q, want from app to jobs", calls[i].Caller, calls[i].Queue)
	}
	if calls[i].Count < 3 {
		t.Fatalf("the failing SendMessage has the count %d, want at least 3", calls[i].Count)
	}
	check := []string{"status", "--check", "--table", "--server", s.console}
	wantExit(t, exitOK, "secret does not match", check...)
	if got := s.failingCalls(s.consoleOf(viewer)); got != nil {
		t.Errorf("a viewer sees the failing calls %+v, want none", got)
	}

	s.command("key disable APP")
	s.repeat(forge)
	s.clockError = time.Hour
	s.repeat(forge)
	s.clockError, s.scheme = 0, "http"
	s.repeat(forge)
	s.advance(time.Minute / 2)
	wantExit(t, exitOK, "(unverified)", check...)
	if len(s.notified) > 0 {
		t.Errorf("got the notification %+v, want none for forged calls", <-s.notified)
	}
}

func TestFailingCallsRevealNothingThatPermissionsHide(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.command("key disable APP")
	s.repeat(func() {
		s.produce()
		s.publish()
		s.signed("APP", s.secret, "SendMessage", `{"QueueUrl":"hidden","MessageBody":"job"}`)
	})

	// The response does not reveal that the server has recognized the key.
	if disabled, unknown := s.signed("APP", "first", "ReceiveMessage", ofJobs), s.signed("NONE", "first", "ReceiveMessage", ofJobs); disabled != unknown {
		t.Errorf("a disabled key gets %s, and an unknown key %s; want the same response", disabled, unknown)
	}
	s.WantAt(t, s.console, "GET /api/calls?errors=true&find=SendMessage&limit=1", "", 200, `"caller":"app"`)
	if got := s.failingCalls(s.console); len(got) != 3 {
		t.Errorf("an operator sees %+v, want three calls", got)
	}

	viewer := s.consoleOf(strings.TrimSpace(s.command("key create viewer --token --role viewer --queue jobs")))
	got := s.failingCalls(viewer)
	if len(got) != 1 || got[0].Queue != "jobs" {
		t.Errorf("a viewer sees %+v, want only the call to jobs", got)
	}
	if text := fmt.Sprint(got); strings.Contains(strings.ToLower(text), "app") || strings.Contains(text, "127.0.0.1") {
		t.Errorf("a viewer sees %s, want neither the caller app nor its address", text)
	}

	fired := s.playUntil((*shop).produce, false, func(n alarm.Notification) []alarm.Cause { return n.Fired })
	if strings.Contains(fired.Text, "APP") {
		t.Errorf("the notification says %q, want no key ID", fired.Text)
	}
}

func TestTeamSeesOnlyTheFailingCallsToItsOwnMissingTopics(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.repeat(func() {
		for _, name := range []string{"jobs-missing", "other-missing"} {
			s.signed("APP", s.secret, "", "Action=Publish&Message=x&TopicArn=arn:aws:sns:us-east-1:000000000000:"+name)
		}
	})

	team := s.consoleOf(strings.TrimSpace(s.command("key create team --token --role admin --queue jobs* --topic jobs*")))
	if got := s.failingCalls(team); len(got) != 1 || !strings.Contains(fmt.Sprint(got), "jobs-missing") {
		t.Errorf("the team sees %+v, want only the call to jobs-missing", got)
	}
}

func TestShowListsOnlyTheFailingCallsOfItsQueue(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.repeat(func() {
		s.signed("STRANGER", "first", "ReceiveMessage", ofJobs)
		s.signed("STRANGER", "first", "PurgeQueue", `{"QueueUrl":"http://localhost/111111111111/jobs"}`)
		s.signed("STRANGER", "first", "DeleteQueue", `{"QueueUrl":"unrelated"}`)
	})

	got := s.command("show jobs --table")

	for action, want := range map[string]bool{"ReceiveMessage": true, "PurgeQueue": true, "DeleteQueue": false} {
		if listed := strings.Contains(got, action); listed != want {
			t.Errorf("queues show jobs lists %s: %t, want %t. It printed:\n%s", action, listed, want, got)
		}
	}
}

func TestAdviceForADenialExplainsIt(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.repeat(func() {
		s.signed("STRANGER", "first", "ReceiveMessage", ofJobs)
		s.signed("STRANGER", "first", "", "Action=Publish&Message=x&TopicArn=arn:aws:sns:us-east-1:000000000000:news")
	})

	calls := s.failingCalls(s.console)
	if len(calls) != 2 {
		t.Fatalf("the failing calls are %+v, want two calls", calls)
	}
	for _, c := range calls {
		want := map[string]string{"ReceiveMessage": "is about other queues: arn:*:sqs:*:000000000000:other", "Publish": "denied: sns:Publish"}[c.Action]
		line := regexp.MustCompile(`run "queues ([^"]+)"`).FindStringSubmatch(c.Advice)[1]
		if got := s.command(line + " --server " + s.console); !strings.Contains(got, want) {
			t.Errorf("%s prints %s, want %q", line, got, want)
		}
	}
}

func TestNoNoticeHidesOrResolvesAnother(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.command("create dead")
	s.command("update jobs --dead-letter-queue dead")
	s.command("delete dead --yes")

	fired := func(n alarm.Notification) []alarm.Cause {
		if len(n.Ended) > 0 {
			t.Errorf("got the resolution of %+v, want none while the problems last", n.Ended)
		}
		return n.Fired
	}
	s.playUntil((*shop).produceBurst, false, fired)

	fail := func(s *shop) {
		s.signed("APP", s.secret, "ReceiveMessage", `{"QueueUrl":"jobs","MaxNumberOfMessages":10,"VisibilityTimeout":5}`)
	}
	if c := s.playUntil(fail, false, fired); c.Notice != "failing" {
		t.Fatalf("got the notification of %+v, want failing", c)
	}
	for code, text := range map[string]string{"misconfigured": "which does not exist", "failing": "Messages are failing"} {
		wantExit(t, exitFailed, text, "status", "--check", "--table", "--server", s.console)
		s.WantAt(t, s.console, "GET /metrics", "", 200, `code="`+code+`",queue="jobs"`)
	}

	s.command("update jobs --no-dead-letter-queue")
	s.playUntil(fail, false, func(n alarm.Notification) []alarm.Cause {
		if n.State != alarm.Firing || !strings.Contains(n.Text, "Resolved for jobs (misconfigured).") {
			t.Errorf("the notification is %+v, want only the resolution of misconfigured", n)
		}
		return n.Ended
	})
}

func TestFirstPageCountsTheWarningsOfOtherPages(t *testing.T) {
	t.Parallel()
	withDLQ := func(s *shop) {
		s.command("create dead")
		s.command("update jobs --dead-letter-queue dead")
	}
	for name, test := range map[string]struct {
		configure func(*Config)
		prepare   func(*shop)
		cause     string
		fix       string
		code      string
		text      string
	}{
		"MissingDeadLetterQueue": {
			prepare: withDLQ,
			cause:   "delete dead --yes",
			code:    "misconfigured",
			text:    "which does not exist",
			fix:     "update jobs --no-dead-letter-queue",
		},
		"RedriveLoop": {
			prepare: withDLQ,
			cause:   "update dead --dead-letter-queue jobs",
			code:    "misconfigured",
			text:    "its own dead letters",
			fix:     "update dead --no-dead-letter-queue",
		},
		"SubscriptionWithoutDeadLetterQueue": {
			prepare: func(s *shop) {
				withDLQ(s)
				s.command("consumer create jobs --max-retries 2 --url " + s.endpoint())
			},
			cause: "update jobs --no-dead-letter-queue",
			code:  "misconfigured",
			text:  "until they expire",
			fix:   "update jobs --dead-letter-queue dead",
		},
		"FunctionWithoutQueue": {
			configure: func(c *Config) { c.Declare = "queues: {jobs: {}, other: {functions: {resize: {}}}}" },
			prepare:   func(*shop) {},
			cause:     "delete other --yes",
			code:      "no_queue",
			text:      "resize",
			fix:       "create other",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, test.configure)
			s.command("alarm delete problems --yes")
			status := []string{"status", "--check", "--table", "--server", s.console}
			test.prepare(s)
			wantExit(t, exitOK, "No problems found", status...)

			s.command(test.cause)
			s.advance(2 * time.Minute)
			if n := s.notice(s.console); string(n.Code) != test.code {
				t.Errorf("the first notice is %+v, want the code %s", n, test.code)
			}
			wantExit(t, exitFailed, test.text, status...)

			s.command(test.fix)
			wantExit(t, exitOK, "No problems found", status...)
		})
	}
}

func TestStatusSaysWhatItCannotWatch(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.command("alarm create typo --notices --queue jbos --notify team")
	s.advance(0) // the status knows an alarm only once the evaluator has loaded it
	wantExit(t, exitOK, "Check the alarm typo", "status", "--check", "--table", "--server", s.console)
	viewer := s.consoleOf(strings.TrimSpace(s.command("key create viewer --token --role viewer")))
	code, stdout, stderr := execute(t, "status", "--check", "--server", viewer)
	if code != exitOK || strings.Contains(stdout, "typo") || !strings.Contains(stderr, "Without queue:Operate") {
		t.Errorf("queues status --check as a viewer: exit %d, want 0, a warning about queue:Operate, and no alarm name:\n%s%s", code, stdout, stderr)
	}
}

func TestTopicReportsPresentFailuresFirst(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	for _, queue := range []string{"a", "b"} {
		s.command("create " + queue)
		s.command("topic subscribe news " + queue)
		s.denyOn(queue, "TagQueue")
	}
	s.playUntil((*shop).publish, false, func(n alarm.Notification) []alarm.Cause {
		fired := firedOf(alarm.KindTopic)(n)
		if len(fired) > 0 && (len(fired) != 2 || !strings.Contains(fired[0].Text, "queue a") || !strings.Contains(fired[1].Text, "queue b")) {
			t.Errorf("the alarm fired for %+v, want the queues a and b", fired)
		}
		return fired
	})
	s.command("topic subscribe news a")
	if n := s.notice(s.console); n.Code != "not_delivering" || !strings.Contains(n.Text, "queue b") {
		t.Errorf("the first notice is %+v, want not_delivering for the queue b", n)
	}
}

func TestStatusPointsToOtherRegions(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.produce()
	s.advance(time.Hour)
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
	const topics = `topics: {news: {subscriptions: [{queue: "arn:aws:sqs:us-east-1:000000000000:jobs"}]}}` + "\n"
	s.deny("TagQueue")
	noErrors(t, servertest.SaveText(path, "queues: {jobs: }\n"+topics))
	if plan := s.command("config apply " + path); !strings.Contains(plan, "aws:SourceArn") || strings.Count(plan, "sqs:TagQueue") != 2 {
		t.Errorf("want a statement beside the existing one, got %s", plan)
	}
	s.command("config plan --check " + path)

	s.publish()
	if got := s.signed("APP", s.secret, "ReceiveMessage", ofJobs); !strings.Contains(got, "Notification") {
		t.Errorf("ReceiveMessage returned %s, want the published message", got)
	}

	dryRun := []string{"serve", "--dry-run", "--keys", s.config.Keys, "--config", path}
	wantExit(t, exitOK, "no problems found", dryRun...)
	for _, queues := range []string{"", `queues: {jobs: {policy: {Statement: {Effect: Allow, Principal: "*", Action: "sqs:TagQueue", Resource: "*"}}}}` + "\n"} {
		noErrors(t, servertest.SaveText(path, queues+topics))
		wantExit(t, exitOK, "the queue jobs drops the messages of the topic news", dryRun...)
	}

	template := filepath.Join(t.TempDir(), "template.yaml")
	noErrors(t, servertest.SaveText(template, `Resources:
  Q: {Type: "AWS::SQS::Queue", Properties: {QueueName: imported}}
  T: {Type: "AWS::SNS::Topic", Properties: {TopicName: t, Subscription: [{Protocol: sqs, Endpoint: !GetAtt Q.Arn}]}}
`))
	if plan := s.command("config plan --force " + template); strings.Contains(plan, "aws:SourceArn") || !strings.Contains(plan, "The topic cannot send messages to imported") {
		t.Errorf("queues config plan printed %s, want no statement added to an imported queue, and a warning that the topic cannot send to it", plan)
	}
}
