package metrics_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/server"
	"queues/compat/eventsource"
	"queues/engine"
)

// withFunction gives a queue a function without workers.
func withFunction(queue string) func(*server.Config) {
	return func(c *server.Config) {
		c.Functions = []eventsource.Function{{Name: "f", Queue: engine.QueueName{Name: queue}, Listen: "127.0.0.1:0"}}
	}
}

// subscribe pushes a queue to an endpoint that answers with a status.
func (s *testServer) subscribe(queue string, status int, members ...string) {
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
	s.t.Cleanup(endpoint.Close)
	members = append(members, fmt.Sprintf(`"endpoint":%q,"batchTimeoutSeconds":0`, endpoint.URL))
	if got, text := s.request("POST", s.AdminAddr()+"/api/queues/"+queue+"/subscription", "{"+strings.Join(members, ",")+"}", http.Header{}); got != 201 {
		s.t.Fatalf("creating the subscription returned %d %s, want status 201", got, text)
	}
}

// await scrapes until a text is there, and moves the clock by a step each time.
func (s *testServer) await(text string, step time.Duration) {
	s.t.Helper()
	for end := time.Now().Add(waitTimeout); !strings.Contains(string(s.scrapeNow()), text); s.clock.Advance(step) {
		if time.Now().After(end) {
			s.t.Fatalf("no scrape has %s", text)
		}
	}
}

// withConsumers makes every metric of consumers appear, on a server withFunction("idle").
func (s *testServer) withConsumers() {
	s.create("idle")
	s.create("pushed")
	s.send("pushed", 3)
	s.clock.Advance(2 * time.Second)
	s.subscribe("pushed", http.StatusOK)
	s.await(`outcome="acknowledged",queue="pushed",region="us-east-1"} 3`, 0)
}

func TestConsumersAreMeasured(t *testing.T) {
	t.Parallel()
	s := start(t, withFunction("idle"))
	s.withConsumers()
	const (
		who   = `{account="000000000000",consumer="subscription",`
		where = `queue="pushed",region="us-east-1"}`
	)
	s.scrape().wantValues(t, map[string]float64{
		"queues_consumer_batches_total" + who + `outcome="ok",` + where:     1,
		"queues_consumer_batches_total" + who + `outcome="failed",` + where: 0,
		"queues_consumer_lag_seconds_sum" + who + where:                     6,
		"queues_consumer_lag_seconds_count" + who + where:                   3,
	})
}
