package server

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/monitor/alarm"
)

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
