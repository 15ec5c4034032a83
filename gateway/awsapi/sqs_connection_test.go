package awsapi_test

import (
	"bufio"
	"io"
	"net/http"
	"testing"

	"queues/gateway/gatewaytest"
)

// closesAfter makes the calls on one connection, and reports whether the last response closes it.
func closesAfter(t *testing.T, actions ...string) (closes bool) {
	t.Helper()
	srv := gatewaytest.Start(t, gatewaytest.Options{})
	conn := srv.Dial(t)
	responses := bufio.NewReader(conn)

	for _, action := range actions {
		request := srv.JSON(t, action, `{"QueueName":"jobs"}`)
		if err := request.Write(conn); err != nil {
			t.Fatal(err)
		}
		response, err := http.ReadResponse(responses, request)
		if err != nil {
			t.Fatalf("%s: %v", action, err)
		}
		if _, err := io.Copy(io.Discard, response.Body); err != nil {
			t.Fatal(err)
		}
		closes = response.Close
	}
	return closes
}

func TestLookupBeforeAForkLeavesNoConnectionToShare(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		actions    []string
		wantClosed bool
	}{
		"FirstLookup":                       {actions: []string{"GetQueueUrl"}, wantClosed: true},
		"FirstCreation":                     {actions: []string{"CreateQueue"}, wantClosed: true},
		"OtherCall":                         {actions: []string{"ListQueues"}},
		"LaterLookup":                       {actions: []string{"ListQueues", "GetQueueUrl"}},
		"FirstLookup" + gatewaytest.OverTLS: {actions: []string{"GetQueueUrl"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := closesAfter(t, test.actions...); got != test.wantClosed {
				t.Errorf("after %v, the connection closes: %t, want %t", test.actions, got, test.wantClosed)
			}
		})
	}
}
