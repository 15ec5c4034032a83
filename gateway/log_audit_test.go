package gateway_test

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine/base/audit"
	"queues/gateway"
	"queues/gateway/awsapi"
	"queues/gateway/gatewaytest"
)

// withAudit runs a server with an audit log under synctest. The server accepts the token "good". purge
// sends it a request from the given address.
func withAudit(t *testing.T, test func(t *testing.T, log *gatewaytest.Log, purge func(address, token string))) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var log gatewaytest.Log
		s := gateway.New(gateway.Options{
			API:   awsapi.NewSQS(awsapi.Options{Service: gatewaytest.Service(gatewaytest.Echo)}),
			Log:   slog.New(slog.DiscardHandler),
			Audit: audit.New(audit.Output{Changes: &log, Traffic: &log}, false),
			Tokens: func(token string) (*gateway.Identity, error) {
				if token != "good" {
					return nil, errors.New("unknown")
				}
				return &gateway.Identity{ARN: "arn:role/oncall", KeyID: "SESSION1", Subject: "ada@example.com"}, nil
			},
		})
		defer s.Close()

		test(t, &log, func(address, token string) {
			r := httptest.NewRequestWithContext(t.Context(), "POST", "http://localhost/", strings.NewReader(`{"QueueUrl":"jobs"}`))
			r.RemoteAddr = address + ":4000"
			r.Header.Set("Authorization", "Bearer "+token)
			r.Header.Set("Content-Type", "application/x-amz-json-1.0")
			r.Header.Set("X-Amz-Target", "AmazonSQS.PurgeQueue")
			s.ServeHTTP(httptest.NewRecorder(), r)
		})
	})
}

func TestAuditLineSaysWhoDidWhat(t *testing.T) {
	t.Parallel()
	withAudit(t, func(t *testing.T, log *gatewaytest.Log, purge func(address, token string)) {
		purge("10.0.0.1", "good")
		got := lines(t, log)
		if len(got) != 1 || got[0]["request_id"] == nil {
			t.Fatalf("the audit log has %v, want one line with a request_id", got)
		}

		for name, want := range map[string]string{
			"time":      "2000-01-01T00:00:00Z",
			"event":     "request",
			"principal": "arn:role/oncall",
			"subject":   "ada@example.com",
			"key_id":    "SESSION1",
			"remote":    "10.0.0.1",
			"action":    "PurgeQueue",
			"queue":     "jobs",
			"result":    "ok",
		} {
			if got[0][name] != want {
				t.Errorf("the audit field %s = %v, want %s", name, got[0][name], want)
			}
		}
	})
}

func TestUnauthenticatedFailuresAreAggregatedByAddress(t *testing.T) {
	t.Parallel()
	withAudit(t, func(t *testing.T, log *gatewaytest.Log, purge func(address, token string)) {
		for i := range 30 {
			purge("10.0.0.1", fmt.Sprint("guess", i))
		}
		purge("10.0.0.2", "guess")
		if got := lines(t, log); len(got) != 2 || got[0]["result"] != "denied" || got[1]["remote"] != "10.0.0.2" {
			t.Errorf("the audit log has %v, want a denial for each address", got)
		}

		time.Sleep(time.Minute)
		if got := lines(t, log); len(got) != 1 || got[0]["remote"] != "10.0.0.1" || got[0]["repeated"] != 29.0 {
			t.Errorf("the audit log has %v, want 29 repeats of the first address", got)
		}

		// Beyond 1,000 addresses, the others share one count.
		time.Sleep(2 * time.Minute)
		for i := range 1100 {
			purge(fmt.Sprintf("10.1.%d.%d", i/256, i%256), "guess")
		}
		time.Sleep(time.Minute)

		got := lines(t, log)
		last := got[len(got)-1]
		if len(got) != 1002 || last["many_callers"] != true || last["repeated"] != 99.0 {
			t.Errorf("the audit log has %d lines and ends with %v, want 1002 lines that end with 99 repeats of many callers", len(got), last)
		}
	})
}
