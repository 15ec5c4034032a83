package awsapi_test

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"

	"queues/compat"
	"queues/gateway"
	"queues/gateway/awsapi"
	"queues/gateway/gatewaytest"
	"queues/protocol"
)

// memoryPressureAPI wraps an API to simulate other requests that use up memory while a body is read.
type memoryPressureAPI struct {
	*awsapi.SQS
	others int64
}

func (api memoryPressureAPI) Serve(x *gateway.Exchange) {
	x.PeekBody()
	if x.ReserveMemory(api.others) != nil {
		panic("there is no room for the others")
	}
	api.SQS.Serve(x)
	x.ReleaseMemory(api.others)
}

// A large body whose texts are copied counts twice while it is decoded, and is
// rejected when there is no memory for that.
func TestMemoryLimitOfDecoding(t *testing.T) {
	t.Parallel()
	const size = 100 << 10
	text := strings.Repeat("q", size)
	for name, test := range map[string]struct {
		target      string
		contentType string
		body        string
		status      int
	}{
		"Plain":   {"AmazonSQS.ListQueues", "application/x-amz-json-1.0", `{"QueueNamePrefix":"` + text + `"}`, 200},
		"Escaped": {"AmazonSQS.ListQueues", "application/x-amz-json-1.0", `{"QueueNamePrefix":"\u0071` + text + `"}`, 503},
		"Form":    {"", "application/x-www-form-urlencoded", "Action=ListQueues&QueueNamePrefix=" + text, 503},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var s *gateway.Server
			called := false
			others := int64(3*size - len(test.body))
			s = gateway.New(gateway.Options{
				Log:     discard,
				Account: "000000000000",
				Region:  "us-east-1",
				Limits:  gateway.Limits{MaxRequestMemory: 3*size + 1<<10},
				API: memoryPressureAPI{awsapi.NewSQS(awsapi.Options{Service: gatewaytest.Service(func(context.Context, compat.Caller, protocol.Call) (compat.Result, *protocol.Error) {
					called = true
					if got := s.Reserved(); got != 3*size {
						t.Errorf("%d bytes are reserved after decoding, want %d", got, 3*size)
					}
					return compat.Result{}, nil
				})}), others},
			})

			r := httptest.NewRequestWithContext(t.Context(), "POST", "/", strings.NewReader(test.body))
			r.Header.Set("Content-Type", test.contentType)
			if test.target != "" {
				r.Header.Set("X-Amz-Target", test.target)
			}
			w := httptest.NewRecorder()
			s.ServeHTTP(w, r)

			if w.Code != test.status || called != (test.status == 200) || test.status == 503 && !strings.Contains(w.Body.String(), "reached its memory limit") {
				t.Errorf("ListQueues = %d %s, and reached the service: %t; want %d, and only a 200 to reach it", w.Code, w.Body, called, test.status)
			}
			if got := s.Reserved(); got != 0 {
				t.Errorf("Reserved() after the request = %d, want 0", got)
			}
		})
	}
}
