package metrics_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// receiveHandle receives one message from orders.
func (s *testServer) receiveHandle() string {
	var out struct {
		Messages []struct{ ReceiptHandle string }
	}
	must(0, json.Unmarshal([]byte(s.receive("orders", 1)), &out))
	return out.Messages[0].ReceiptHandle
}

func TestProcessingTimeCountsOnlyConsumers(t *testing.T) {
	t.Parallel()
	const took = 1500 * time.Millisecond
	tests := map[string]struct {
		process       func(s *testServer)
		wantProcessed float64
	}{
		"SQS": {
			process: func(s *testServer) {
				handle := s.receiveHandle()
				s.advance(took, "orders")
				s.do("DeleteMessage", "orders", fmt.Sprintf(`"ReceiptHandle":%q`, handle))
			},
			wantProcessed: 1,
		},
		"Push": {
			process: func(s *testServer) {
				endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { s.clock.Advance(took) }))
				s.t.Cleanup(endpoint.Close)
				s.admin("POST", "/queues/orders/subscription", fmt.Sprintf(`{"endpoint":%q,"batchTimeoutSeconds":0}`, endpoint.URL))
			},
			wantProcessed: 1,
		},
		"Operator": {
			process: func(s *testServer) {
				handle := s.receiveHandle()
				s.advance(took, "orders")
				s.admin("POST", "/queues/orders/acknowledge", fmt.Sprintf(`{"receiptHandles":[%q]}`, handle))
			},
		},
	}

	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := start(t)
			s.create("orders")
			s.send("orders", 1)
			s.advance(time.Minute, "orders")

			tc.process(s)
			s.await("queues_messages_deleted_total"+orders+" 1", 0)

			s.scrape().wantValues(t, map[string]float64{
				"queues_messages_processed_total" + orders: tc.wantProcessed,
				"queues_processing_seconds_total" + orders: tc.wantProcessed * took.Seconds(),
			})
		})
	}
}
