package load

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

func TestUnavailableReceiveMayCountOnlyWithChunkedBodies(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := `<ErrorResponse><Error><Code>ServiceUnavailable</Code></Error></ErrorResponse>`
		if r.Header.Get("X-Amz-Target") != "" {
			body = `{"__type":"ServiceUnavailable"}`
		}
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, body)
	}))
	defer server.Close()

	client := wire.New()
	client.Use(server.URL)
	l := NewEncrypted(client, 1, true)
	l.encrypted.ids[wire.QueueURL(huge)] = "1"

	for _, tc := range []struct {
		action string
		queue  string
		want   history.Outcome
	}{
		{action: "ReceiveMessage", queue: huge, want: history.Unknown},
		{action: "ReceiveMessage", queue: "plain", want: history.Refused},
		{action: "DeleteMessage", queue: huge, want: history.Refused},
	} {
		got := l.performHuge(t.Context(), tc.action, wire.Args{"QueueUrl": wire.QueueURL(tc.queue)})
		if got.Status != http.StatusServiceUnavailable || got.Outcome != tc.want {
			t.Errorf("%s on %s: status %d, outcome %d; want 503, %d", tc.action, tc.queue, got.Status, got.Outcome, tc.want)
		}
	}
}
