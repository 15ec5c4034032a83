package metrics_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"queues/cmd/queues/server"
	"queues/engine/base/polltest"
)

// admin makes a call of the admin API that must succeed.
func (s *testServer) admin(method, path, body string) string {
	s.t.Helper()
	status, text := s.request(method, s.AdminAddr()+"/api"+path, body, http.Header{})
	if status/100 != 2 {
		s.t.Fatalf("%s %s: got %d %s, want a success", method, path, status, text)
	}
	return text
}

// topic creates a topic with raw subscriptions, each given as JSON without braces. The queues "picky", "none" and
// "gone" need not exist.
func (s *testServer) topic(name string, subscriptions ...string) {
	s.admin("POST", "/topics", `{"name":"`+name+`"}`)
	for _, members := range subscriptions {
		s.admin("POST", "/topics/"+name+"/subscriptions", `{"raw":true,"accept":["missing-queue:picky","missing-queue:none","missing-queue:gone"],`+members+"}")
	}
}

func (s *testServer) publish(topic string) {
	s.admin("POST", "/topics/"+topic+"/messages", `{"body":"m"}`)
}

// dropCopy creates a topic that has lost a copy.
func (s *testServer) dropCopy(topic string) {
	s.topic(topic, `"queue":"none"`)
	s.publish(topic)
}

func TestTopicsAreMeasured(t *testing.T) {
	t.Parallel()
	s := start(t, func(c *server.Config) { c.MetricsQueues = 1 })
	s.create("orders")
	if found := all("^(queues_topic.*)", s.scrape()); found != nil {
		t.Errorf("without topics: got %q, want no series", found)
	}

	s.topic("idle")
	s.clock.Advance(time.Second)
	s.topic("news", `"queue":"orders"`, `"queue":"picky","filter":"{\"a\":[1]}"`, `"queue":"none"`, `"queue":"gone","deadLetterQueue":"orders"`)
	s.publish("news")
	s.publish("news")

	const (
		account = `{account="000000000000",`
		news    = account + `region="us-east-1",topic="news"}`
	)
	deliveries := func(outcome string) string {
		return "queues_topic_deliveries_total" + account + `outcome="` + outcome + `",region="us-east-1",topic="news"}`
	}
	want := map[string]float64{
		"queues_topics":                          2,
		"queues_topics_omitted":                  1,
		"queues_queues":                          1,
		"queues_topic_published_total" + news:    2,
		"queues_topic_subscriptions" + news:      4,
		"queues_topic_backlog_deliveries" + news: 0,
		deliveries("delivered"):                  2,
		deliveries("filtered"):                   2,
		deliveries("dead_lettered"):              2,
		deliveries("dropped"):                    2,
	}

	got := s.scrape()
	got.wantValues(t, want)
	wantSameSet(t, "notices", []string{"deliveries_lost news", "not_delivering news"}, all(`^queues_topic_notice.*code="(\w+)".*topic="(\w+)"`, got))

	// A counter that fell would look like a restart.
	for _, id := range all(`"arn":"arn:aws:sns:[^"]*:news:([^"]+)"`, s.admin("GET", "/topics/news", "")) {
		s.admin("DELETE", "/topics/news/subscriptions/"+id, "")
	}
	want["queues_topic_subscriptions"+news] = 0
	s.scrape().wantValues(t, want)
}

func TestCopiesOfRemovedSubscriptionsAreMeasured(t *testing.T) {
	t.Parallel()
	s := start(t)
	for _, name := range []string{"stays", "goes"} {
		s.admin("POST", "/topics", `{"name":"`+name+`"}`)
		s.admin("POST", "/topics/"+name+"/subscriptions", `{"function":"fn"}`)
		s.publish(name)
	}
	id := all(`"arn":"arn:aws:sns:[^"]*:stays:([^"]+)"`, s.admin("GET", "/topics/stays", ""))[0]
	s.admin("DELETE", "/topics/stays/subscriptions/"+id+"?accept=backlog:"+id, "")
	id = all(`"arn":"arn:aws:sns:[^"]*:goes:([^"]+)"`, s.admin("GET", "/topics/goes", ""))[0]
	s.admin("DELETE", "/topics/goes?confirm=goes&accept=subscription:"+id+"&accept=backlog:"+id, "")
	await := func(path, pattern string) {
		t.Helper()
		polltest.Succeeds(t, func() error {
			got := s.admin("GET", path, "")
			if all("("+pattern+")", got) != nil {
				return nil
			}
			s.clock.Advance(time.Second)
			return fmt.Errorf("%s: got %s, want %s", path, got, pattern)
		})
	}
	await("/topics/stays", `"not_delivering".*awaiting delivery: 1`)
	await("/server", `"deleted_topic".*awaiting delivery: 1.*the function fn, run .*:goes --id`)
	s.scrape().wantValues(t, map[string]float64{"queues_deleted_topic_backlog_deliveries": 1})

	s.clock.Advance(15 * 24 * time.Hour)
	await("/topics/stays", `"deliveries_lost".*1 message was dropped`)
	await("/server", `"deleted_topic".*1 message was dropped`)
	s.scrape().wantValues(t, map[string]float64{
		`queues_topic_deliveries_total{account="000000000000",outcome="dropped",region="us-east-1",topic="stays"}`: 1,
		`queues_deleted_topic_deliveries_total{outcome="dropped"}`:                                                 1,
	})
	s.admin("POST", "/topics/stays/dismiss", "{}")
	if found := all("^(queues_topic_notice.*)", s.scrape()); found != nil {
		t.Errorf("after the dismissal: got %q, want no notice", found)
	}
}

func TestAScrapeDoesNotWaitForTheWriteOfDrops(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.topic("news", `"queue":"none"`)
	hangs := make(chan struct{})
	resume := make(chan struct{})
	defer close(resume)
	var commits atomic.Int32
	s.onDisk(func(point string) error {
		if point == "commit" && commits.Add(1) == 2 { // the first is the publish
			close(hangs)
			<-resume
		}
		return nil
	})
	s.publish("news")
	<-hangs
	wantSameSet(t, "notices", []string{"deliveries_lost", "not_delivering"}, all(`^queues_topic_notice.*code="(\w+)"`, s.scrapeNow()))
}
