package server

import (
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
)

// startUpstream starts another server that stands for AWS, and returns its URL.
func (s *shop) startUpstream(declare string) string {
	c := onFreePorts(s.t)
	c.Declare = declare
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: run(s.t, c).Addr()})
	forward.Transport = s.Client.Transport
	upstream := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.upstreamIsDown.Load() || s.upstreamFailsSends.Load() && strings.Contains(r.Header.Get("X-Amz-Target"), "Send") {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	s.t.Cleanup(func() {
		s.upstreamIsDown.Store(true)
		upstream.CloseClientConnections() // the server would wait for its long polls
		noErrors(s.t, s.End(s.t))
		upstream.Close()
	})
	return upstream.URL
}

// attach gives jobs an upstream on another server, in the stage proxy.
func (s *shop) attach() { s.attachQueue("jobs") }

func (s *shop) attachQueue(name string) {
	upstream := s.startUpstream("queues: {" + name + ": {}}")
	s.command("purge " + name + " --yes")
	s.command("migrate attach --yes --profile upstream --upstream-region us-east-1 " + name + " " + upstream + "/000000000000/" + name)
}

func withoutTopic(c *Config) {
	c.Declare = "{queues: {jobs: {tags: {'queues:max-delay': 1h}}}, topics: {news: {}}}"
}

func switchTo(stage string) func(*shop) {
	return command("migrate switch jobs --yes --force --no-wait --to " + stage)
}

func TestSendsThatCannotBeForwardedAreReported(t *testing.T) {
	t.Parallel()
	s := newShop(t, nil)
	s.attach()
	s.upstreamIsDown.Store(true)
	s.repeat(s.produce)
	if got := s.failingCalls(s.console); len(got) != 1 || !strings.Contains(got[0].Advice, "queues migrate status") {
		t.Errorf("the failing calls are %+v, want one call with the advice to run queues migrate status", got)
	}
}

func TestIncidentsOfMigration(t *testing.T) {
	play(t, map[string]incident{
		"UpstreamIsDown": {
			configure: withoutTopic,
			traffic:   (*shop).produce,
			code:      "upstream_failing",
			text:      "Requests to the upstream are failing",
			cause: func(s *shop) {
				s.attach()
				s.upstreamIsDown.Store(true)
			},
			fix: func(s *shop) { s.upstreamIsDown.Store(false) },
		},
		"RestoredUpstream": {
			configure:    withoutTopic,
			traffic:      (*shop).produce,
			code:         "upstream_failing",
			text:         `run "queues migrate resume jobs"`,
			notifiesLate: true,
			cause: func(s *shop) {
				s.attach()
				s.restore()
			},
			fix: func(s *shop) {
				s.command("migrate resume jobs")
				s.command("admin resume")
			},
		},
		"AttachedAccountIsDown": {
			configure: func(c *Config) { c.Declare = "" },
			traffic:   (*shop).publishBurst,
			code:      "call_failing",
			text:      "queues migrate status",
			cause: func(s *shop) {
				upstream := s.startUpstream("{queues: {jobs: {}}, topics: {news: {}}}")
				s.whileTimePasses(func() { s.command("migrate attach --profile upstream --endpoint " + upstream) })
				s.upstreamIsDown.Store(true)
			},
			fix: func(s *shop) { s.upstreamIsDown.Store(false) },
		},
		"SubscriptionInProxy": {
			configure: withoutTopic,
			traffic:   (*shop).produce,
			code:      "switch_pending",
			text:      "Switch the queue to pull or local",
			fix:       switchTo("local"),
			cause: func(s *shop) {
				s.attach()
				s.subscribe()
			},
		},
		"SendBeyondSQS": {
			configure: withoutTopic,
			cause:     (*shop).attach,
			code:      "call_failing",
			text:      "switch it to the stage local",
			fix:       switchTo("local"),
			traffic: func(s *shop) {
				for range 15 {
					s.signed("APP", s.secret, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"job","DelaySeconds":1000}`)
				}
			},
		},
		"TopicWithQueueInProxy": {
			cause:   (*shop).attach,
			traffic: (*shop).publishBurst,
			code:    "call_failing",
			text:    "switch it to the stage local",
			fix:     switchTo("local"),
		},
	})
}

func TestIncidentsOfFIFORollback(t *testing.T) {
	const returnMessages = "migrate return --senders-paused jobs.fifo --yes"
	withFIFO := func(c *Config) { c.Declare = "queues: {jobs: {}, jobs.fifo: {}}" }
	send := func(s *shop) {
		s.signed("APP", s.secret, "SendMessage", `{"QueueUrl":"jobs.fifo","MessageBody":"job","MessageGroupId":"g","MessageDeduplicationId":"`+rand.Text()+`"}`)
	}
	rollBack := func(s *shop) {
		s.attachQueue("jobs.fifo")
		s.command("migrate switch jobs.fifo --yes --force --to pull")
		s.command("migrate switch jobs.fifo --yes --senders-paused --to local")
		send(s)
		s.command("migrate switch jobs.fifo --yes --force --no-wait --to proxy")
	}
	finishReturn := func(s *shop) {
		s.upstreamFailsSends.Store(false)
		s.whileTimePasses(func() { s.command(returnMessages) })
	}
	play(t, map[string]incident{
		"NoConsumer": {
			configure: withFIFO,
			cause:     rollBack,
			traffic:   func(*shop) {},
			code:      "no_consumer",
			text:      "how to return them",
			fix:       finishReturn,
		},
		"PartialReturn": {
			configure: withFIFO,
			traffic:   func(*shop) {},
			code:      "no_consumer",
			text:      "The first local message expires at",
			fix:       finishReturn,
			cause: func(s *shop) {
				rollBack(s)
				s.upstreamFailsSends.Store(true)
				s.whileTimePasses(func() { execute(s.t, strings.Fields(returnMessages+" --server "+s.console)...) })
				s.upstreamFailsSends.Store(false)
				send(s) // its success ends the notice about the failing upstream
			},
		},
	})
}
