package server_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"queues/cmd/queues/server"
	"queues/engine/store/sqlite/sqlitetest"
)

const (
	defaultAccount = "000000000000"
	queuesPath     = "/v1/projects/default/queues"
	uuidPattern    = `^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`
)

// dualClient calls a server through both the Queues API and SQS, so that one test can cover both.
// The server starts at the first call, so a test can change config until then.
type dualClient struct {
	config server.Config
	token  string
	// overSQS selects SQS instead of the Queues API for the operations that both offer.
	overSQS bool

	running *env
	stop    func()
}

func newDualClient(t *testing.T) *dualClient {
	t.Helper()
	return &dualClient{token: "any", config: server.Config{Data: sqlitetest.Dir(t)}}
}

// runInBubble runs a parallel subtest against its own server, in simulated time.
func runInBubble(t *testing.T, name string, test func(*testing.T, *dualClient)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			test(t, newDualClient(t))
		})
	})
}

// runOverBothAPIs is like runInBubble, but then repeats the test over SQS, against the same server.
func runOverBothAPIs(t *testing.T, name string, test func(*testing.T, *dualClient)) {
	runInBubble(t, name, func(t *testing.T, c *dualClient) {
		test(t, c)

		t.Log("repeating the test over SQS")
		c.overSQS = true
		test(t, c)
	})
}

// runInRealTime is for a server that watches files or whose disk hangs. Both would stop the time of a bubble.
func runInRealTime(t *testing.T, name string, test func(*testing.T, *dualClient)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		test(t, newDualClient(t))
	})
}

// env starts the server unless it is running.
func (c *dualClient) env(t *testing.T) *env {
	t.Helper()
	if c.running == nil {
		s, stop := startInProcessWith(t, c.config)
		c.running = s.client(t, wireJSON, defaultAccount, "us-east-1")
		c.stop = stop
	}
	return c.running
}

// restart stops the server. The next call starts it again.
func (c *dualClient) restart() {
	c.stop()
	c.running = nil
}

// either returns sqs if the client uses SQS, and native otherwise.
func (c *dualClient) either(native, sqs string) string {
	if c.overSQS {
		return sqs
	}
	return native
}

// call calls the Queues API. The request has no body if in is nil. Live routes get no token.
func (c *dualClient) call(t *testing.T, method, path string, in args) jsonResponse {
	t.Helper()
	var body []byte
	if in != nil {
		body = encodeJSON(t, in)
	}

	got := apiClient{env: c.env(t), token: c.token}.call(t, method, path, string(body))
	if got.status != http.StatusNoContent && !json.Valid(got.body) {
		t.Fatalf("%s %s returned %.300q, want JSON", method, path, got.body)
	}

	resp := jsonResponse{
		call:    method + " " + path,
		status:  got.status,
		header:  got.header,
		body:    got.body,
		outcome: noError,
	}
	if resp.status >= 300 {
		resp.outcome = fmt.Sprint(resp.status, " ", resp.text(t, "error.code"))
	}
	return resp
}

// callSQS calls an SQS action in the JSON protocol.
func (c *dualClient) callSQS(t *testing.T, action string, in args) jsonResponse {
	t.Helper()
	if in == nil {
		in = args{}
	}

	got := c.env(t).post(t, "/", jsonHeader(action), string(encodeJSON(t, in)))
	if got.Body != "" && !json.Valid([]byte(got.Body)) {
		t.Fatalf("%s returned %.300q, want JSON", action, got.Body)
	}

	resp := jsonResponse{
		call:    action,
		fromSQS: true,
		status:  got.Status,
		header:  got.Header,
		body:    []byte(got.Body),
		outcome: noError,
	}
	if resp.status != http.StatusOK {
		resp.outcome = got.Code
	}
	return resp
}

// wantDuration checks how much simulated time f takes.
func (c *dualClient) wantDuration(t *testing.T, want time.Duration, f func()) {
	t.Helper()
	begun := time.Now()
	f()
	c.env(t).wantElapsed(t, begun, want)
}

// advance lets simulated time pass, and waits until the server is idle.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait() // a heartbeat that meets the next send would wake a second receive
}

func encodeJSON(t *testing.T, value any) []byte {
	t.Helper()
	encoded, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}
