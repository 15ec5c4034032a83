package metrics_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"queues/cmd/queues/server"
	"queues/engine/base/envtest"
)

// TestMain replaces the machine's AWS credentials, with which servers would call their upstreams.
func TestMain(m *testing.M) {
	envtest.Isolate()
	must(0, os.Setenv("AWS_ACCESS_KEY_ID", "a"))
	must(0, os.Setenv("AWS_SECRET_ACCESS_KEY", "b"))

	os.Exit(m.Run())
}

// addUpstream makes a queue's namesake at an address its upstream.
func (s *testServer) addUpstream(queue, address, stage string) {
	s.t.Helper()
	write := func(method, path, body string) {
		s.t.Helper()
		status, text := s.request(method, s.AdminAddr()+"/api/queues/"+queue+path, body, http.Header{})
		if status != http.StatusOK {
			s.t.Fatalf("%s %s returned %d %s, want status 200", method, path, status, text)
		}
	}

	write("PUT", "/upstream", fmt.Sprintf(`{"url":"http://%s/000000000000/%s","region":"us-east-1"}`, address, queue))
	if stage != "proxy" {
		write("POST", "/upstream/switch", fmt.Sprintf(`{"to":%q,"force":true,"accept":["consumers"]}`, stage))
	}
}

// addFailingUpstream gives a queue an upstream that responds only to the check before the attach.
func (s *testServer) addFailingUpstream(queue string) {
	s.t.Helper()
	aws := start(s.t)
	aws.create(queue)
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: aws.Addr()})

	var hasResponded atomic.Bool
	failing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if hasResponded.Swap(true) {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	s.t.Cleanup(failing.Close)
	s.addUpstream(queue, failing.Listener.Addr().String(), "proxy")
}

// withUpstream makes every metric of upstreams appear, for a queue named moved with two messages.
func (s *testServer) withUpstream() {
	// A message's age comes from the Date header, which has the real time.
	aws := start(s.t, func(c *server.Config) { c.Clock = nil })
	aws.create("moved")
	aws.send("moved", 2)
	aws.send("moved", 1, `"DelaySeconds":900`)
	s.create("moved")
	s.addUpstream("moved", aws.Addr(), "pull")
	s.await(`action="DeleteMessage",outcome="ok",queue="moved"`, 0)
}

func TestUpstreamsAreMeasured(t *testing.T) {
	t.Parallel()
	s := start(t)
	if strings.Contains(string(s.scrape()), "queues_upstream") {
		t.Error("a server without upstreams has their metrics")
	}
	s.withUpstream()
	s.send("moved", 1, `"DelaySeconds":900`)
	s.clock.Advance(time.Minute) // the sizes are asked for again
	const (
		who   = `{account="000000000000",`
		where = `queue="moved",region="us-east-1"`
		moved = who + where + "}"
	)
	s.await("queues_upstream_messages"+moved+" 2", 0)
	s.scrape().wantValues(t, map[string]float64{
		"queues_upstream_stage" + who + where + `,stage="pull"}`:                                    1,
		"queues_upstream_stage" + who + where + `,stage="proxy"}`:                                   0,
		"queues_upstream_requests_total" + who + `action="SendMessage",outcome="ok",` + where + "}": 1,

		"queues_upstream_pulled_total" + moved:       2,
		"queues_upstream_deduplicated_total" + moved: 0,
		"queues_upstream_late_total" + moved:         0,
	})
}

func TestScrapesReuseUpstreamCountsForAMinute(t *testing.T) {
	t.Parallel()
	aws, s := start(t), start(t)
	aws.create("moved")
	s.create("moved")
	s.addUpstream("moved", aws.Addr(), "proxy")
	const reads = `queues_upstream_requests_total{account="000000000000",action="GetQueueAttributes",outcome="ok",queue="moved",region="us-east-1"}`

	s.clock.Advance(59 * time.Second)
	s.scrape().wantValues(t, map[string]float64{reads: 1})

	s.clock.Advance(time.Second)
	s.await(reads+" 2", 0)
}

func TestQueueInProxyReportsOnlyWhatIsKnown(t *testing.T) {
	t.Parallel()
	aws, s := start(t), start(t)
	aws.create("moved")
	aws.send("moved", 3)
	s.create("moved")
	s.addUpstream("moved", aws.Addr(), "proxy")
	const moved = `{account="000000000000",queue="moved",region="us-east-1"}`

	s.await("queues_messages_visible"+moved+" 3", 0)
	scraped := string(s.scrape())
	for _, unknown := range []string{"queues_oldest_message_age_seconds", "queues_messages_deleted_total"} {
		if strings.Contains(scraped, unknown+moved) {
			t.Errorf("the scrape has %s, want it absent in the stage proxy", unknown)
		}
	}
}
