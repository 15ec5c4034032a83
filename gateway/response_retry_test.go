package gateway_test

import (
	"context"
	"net/http"
	"strconv"
	"testing"

	"queues/compat"
	"queues/gateway/gatewaytest"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Temporary errors carry a randomized retry delay. Permanent ones carry none.
func TestRetryAfter(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		err   *protocol.Error
		least int // milliseconds
		most  int // milliseconds
	}{
		"Unavailable": {protocol.ServiceUnavailable.New(""), 1000, 5000},
		"Throttled":   {sqs.RequestThrottled.New(""), 100, 1000},
		"Sender":      {sqs.QueueDoesNotExist.New(""), 0, 0},
		"Failure":     {protocol.InternalFailure.New(""), 0, 0},
		"Success":     {nil, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			srv := gatewaytest.Start(t, gatewaytest.Options{Service: gatewaytest.Service(func(context.Context, compat.Caller, protocol.Call) (compat.Result, *protocol.Error) {
				return compat.Result{}, test.err
			})})

			seen := make(map[string]bool)
			for i := range 20 {
				request := srv.JSON(t, "ListQueues", "{}")
				if i%2 == 0 {
					request = srv.Form(t, "Action=ListQueues")
				}
				response := srv.Do(t, request)
				after := response.Header.Get("x-amz-retry-after")
				plain := response.Header.Get("Retry-After")
				seen[after] = true

				if test.most == 0 {
					if after != "" || plain != "" {
						t.Errorf("x-amz-retry-after = %q, Retry-After = %q; want neither", after, plain)
					}
					continue
				}

				ms, err := strconv.Atoi(after)
				if err != nil || ms < test.least || ms >= test.most {
					t.Errorf("x-amz-retry-after = %q, want %d to %d", after, test.least, test.most)
				}
				if want := strconv.Itoa((ms + 999) / 1000); plain != want {
					t.Errorf("Retry-After is %q for %d ms, want %s", plain, ms, want)
				}
			}

			if test.most > 0 && len(seen) < 10 {
				t.Errorf("20 calls got %d distinct delays, want at least 10", len(seen))
			}
		})
	}
}

// The rejections of the server say so too.
func TestRetryAfterRejection(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{Busy: func(int64) bool { return true }})
	response := srv.Raw(t, http.MethodPost, jsonHead+"SendMessage\nContent-Length: 100000", "")
	if response.StatusCode != 403 || response.Header.Get("x-amz-retry-after") == "" {
		t.Errorf("SendMessage = %d with the headers %v, want 403 and x-amz-retry-after", response.StatusCode, response.Header)
	}
}
