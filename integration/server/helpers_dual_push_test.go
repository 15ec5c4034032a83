package server_test

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"queues/integration/internal/testserver"
)

// pushEndpoint hands each push to the test, which responds to it.
type pushEndpoint struct {
	pushes chan pendingPush
}

// pendingPush is a push that waits for its response. Its body has the shape of a receive's response.
type pendingPush struct {
	jsonResponse
	response chan func(http.ResponseWriter)
}

// startEndpoint takes all pushes of the server. Call it before the server starts.
func (c *dualClient) startEndpoint(t *testing.T) *pushEndpoint {
	endpoint := &pushEndpoint{pushes: make(chan pendingPush, 100)}
	handler := func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		if !json.Valid(body) {
			t.Errorf("the push has the body %s, want JSON", body)
		}

		p := pendingPush{
			jsonResponse: jsonResponse{call: "push", header: r.Header, body: body, outcome: noError},
			response:     make(chan func(http.ResponseWriter), 1),
		}
		endpoint.pushes <- p

		select {
		case respond := <-p.response:
			respond(w)
		case <-r.Context().Done():
		}
	}

	listener := testserver.NewPipeListener()
	c.config.PushDial = listener.Dial

	s := &http.Server{Handler: http.HandlerFunc(handler)}
	go s.Serve(listener)
	t.Cleanup(func() { s.Close() })
	return endpoint
}

// awaitPush waits for the next push, which must have these bodies.
func (e *pushEndpoint) awaitPush(t *testing.T, bodies ...string) (p pendingPush) {
	t.Helper()
	select {
	case p = <-e.pushes:
		p.wantBodies(t, bodies...)
	case <-time.After(waitTimeout):
		t.Fatalf("no push arrived, want the messages %q", bodies)
	}
	return p
}

// wantNoPush checks that no push arrives during the next minute.
func (e *pushEndpoint) wantNoPush(t *testing.T) {
	t.Helper()
	advance(time.Minute)
	if n := len(e.pushes); n != 0 {
		t.Errorf("%d pushes came, want none", n)
	}
}

// pushResult is the endpoint's result for the message with the given body.
type pushResult struct {
	body         string
	outcome      string
	delaySeconds *int
}

// respond responds with status 200, which acknowledges the messages that have no result.
func (p pendingPush) respond(t *testing.T, results ...pushResult) {
	t.Helper()
	ids := map[string]string{}
	for _, m := range p.messages(t) {
		ids[m.text(t, "body")] = m.text(t, "messageId")
	}

	entries := list{}
	for _, result := range results {
		entry := args{"messageId": ids[result.body], "outcome": result.outcome}
		if result.delaySeconds != nil {
			entry["delaySeconds"] = *result.delaySeconds
		}
		entries = append(entries, entry)
	}

	body := encodeJSON(t, args{"results": entries})
	p.response <- func(w http.ResponseWriter) {
		w.Header().Set("Content-Type", "application/json")
		w.Write(body)
	}
	synctest.Wait()
}

func (p pendingPush) respondStatus(status int) {
	p.response <- func(w http.ResponseWriter) { w.WriteHeader(status) }
	synctest.Wait()
}

func (q dualQueue) subscribe(t *testing.T, settings args) jsonResponse {
	t.Helper()
	in := args{"endpoint": "http://127.0.0.1:3000/jobs"}
	maps.Copy(in, settings)
	return q.call(t, "POST", "/subscription", in)
}
