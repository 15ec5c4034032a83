package rest

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
)

const (
	liveAcknowledge = "/live/v1/acknowledge"
	liveVisibility  = "/live/v1/visibility"
	plain           = `{"body":"b"}`
)

func bodyOf(size int) string { return `{"body":"` + strings.Repeat("b", size) + `"}` }

func TestLongDelayNamesTheTagThatAllowsIt(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q"}`)

	const want = "delaySeconds must be from 0 to 900. The queue's tag queues:max-delay raises that limit, up to just below the retention period."
	e.call("POST", q+"/messages", `{"messages":[{"body":"b","delaySeconds":901}]}`).wantError(400, "invalid_request", "error.message", want)
}

func TestSendIsAtomic(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q","maxMessageBytes":1024}`)
	fifo := e.create(`{"name":"f","type":"fifo"}`)
	good := map[string]string{q: bodyOf(1024), fifo: `{"body":"b","groupId":"g","dedupId":"d","delaySeconds":0}`}

	for _, test := range []struct {
		queue   string
		message string
		status  int
		code    string
	}{
		{q, `null`, 400, "invalid_request"},
		{q, `{"body":"\u0000"}`, 400, "invalid_message_contents"},
		{q, `{"body":"b","delaySeconds":901}`, 400, "invalid_request"},
		{q, `{"body":"b","groupId":""}`, 400, "invalid_request"},
		{q, `{"body":"b","traceHeader":"\u0001"}`, 400, "invalid_request"},
		{q, `{"body":"b","dedupId":"d"}`, 400, "unsupported_for_queue_type"},
		{q, `{"body":"b","attributes":{"AWS.a":"v"}}`, 400, "invalid_request"},
		{q, `{"body":"b","attributes":{"AWS.SNS.SMS.SMSType":"v"}}`, 400, "invalid_request"},
		{q, `{"body":"b","attributeTypes":{"a":"Number"}}`, 400, "invalid_request"},
		{q, `{"body":"b","attributes":{"a":"!"},"attributeTypes":{"a":"Number"}}`, 400, "invalid_request"},
		{q, `{"body":"b","attributes":{"a":"AAAA!"},"attributeTypes":{"a":"Binary"}}`, 400, "invalid_request"},
		{q, `{"body":"b","attributes":` + manyFields(11, "v") + `}`, 413, "too_many_attributes"},
		{q, `{"body":"b","attributes":{"` + strings.Repeat("n", 257) + `":"v"}}`, 413, "attribute_name_too_long"},
		{q, `{"body":"b","contentType":"xml"}`, 400, "invalid_request"},
		{q, `{"body":"{","contentType":"json"}`, 400, "invalid_message_contents"},
		{q, `{"body":"\"\uffff\"","contentType":"json"}`, 400, "invalid_message_contents"},
		{q, `{"body":"AP8","contentType":"bytes"}`, 400, "invalid_message_contents"},
		{q, `{"body":"\n","contentType":"bytes"}`, 400, "invalid_request"},
		{q, `{"body":"1","attributes":{"queues.contentType":"json"}}`, 400, "invalid_request"},
		{q, `{"body":"1","contentType":"json","attributes":` + manyFields(10, "v") + `}`, 413, "too_many_attributes"},
		{q, bytesOf(strings.Repeat("\x00", 996)), 413, "message_too_large"}, // the attribute has 29 bytes
		{q, bodyOf(1025), 413, "message_too_large"},
		{fifo, plain, 400, "missing_group_id"},
		{fifo, `{"body":"b","groupId":"g"}`, 400, "missing_dedup_id"},
		{fifo, `{"body":"b","groupId":"g","dedupId":"e","delaySeconds":1}`, 400, "unsupported_for_queue_type"},
	} {
		e.send(test.queue, good[test.queue], test.message).wantError(test.status, test.code, "error.details.index", 1)
	}

	e.send(q).wantError(400, "invalid_request")
	e.send(q, slices.Repeat([]string{plain}, 101)...).wantError(400, "invalid_request")
	e.send(e.create(`{"name":"r"}`), bodyOf(256<<10), plain).wantError(413, "batch_too_large")
	e.call("GET", project+"?include=counts", "").want(200, "queues.*.counts.visible", "[0 0 0]")
	e.send(fifo, good[fifo], good[fifo]).want(200, "messages.*.deduplicated", "[false true]")
}

func TestHandlesOfSeveralQueuesInOneCall(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q"}`)
	r := e.create(`{"name":"r"}`)
	gone := e.create(`{"name":"gone"}`)
	handles := []string{e.inFlightHandle(q), e.inFlightHandle(gone), e.inFlightHandle(r), `"forged"`, e.inFlightHandle(q)}
	e.call("DELETE", gone, "")

	e.call("POST", r+"/messages/acknowledge", `{"receiptHandle":`+handles[0]+`}`).wantError(400, "receipt_handle_invalid")
	e.clock.Advance(time.Hour) // a handle outlasts its timeout
	e.call("POST", liveAcknowledge, `{"receiptHandles":[`+strings.Join(handles, ",")+`]}`).
		want(200, "results.*.error.code", "[<nil> receipt_handle_stale <nil> receipt_handle_invalid <nil>]")

	e.call("GET", project+"?include=counts", "").want(200, "queues.*.counts.visible", "[0 0]")
	if got := e.calls.Actions()["AcknowledgeMessages"]; got.Calls != 1 || got.FailedEntries != 2 {
		t.Errorf("the totals of AcknowledgeMessages are %+v, want 1 call with 2 failed entries", got)
	}
	if log := e.log.String(); strings.Contains(log, handles[0][1:30]) || strings.Contains(log, "secret body") {
		t.Errorf("the log is %q, want no receipt handle and no body", log)
	}
}

func TestStaleHandleChangesNothing(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q"}`)
	old := e.inFlightHandle(q)
	release := `{"receiptHandle":` + old + `,"visibilityTimeoutSeconds":0}`
	e.call("POST", liveVisibility, `{"receiptHandle":`+old+`}`).wantError(400, "invalid_request")
	e.call("POST", liveVisibility, `{"entries":[`+release+`],"visibilityTimeoutSeconds":5}`).wantError(400, "invalid_request")
	e.call("POST", liveAcknowledge, `{"receiptHandle":`+old+`,"receiptHandles":[]}`).wantError(400, "invalid_request")

	e.call("POST", liveVisibility, release).want(200)
	e.receive(q, "").want(200, "messages.0.receiveCount", 2)
	e.call("POST", liveVisibility, release).wantError(409, "receipt_handle_stale")
	e.call("POST", liveAcknowledge, `{"receiptHandle":`+old+`}`).wantError(409, "receipt_handle_stale")
	e.call("GET", q+"/counts", "").want(200, "inFlight", 1)

	// Unlike in SQS, the handle stays stale when no receive holds the message.
	e.clock.Advance(time.Hour)
	e.call("GET", q+"/counts", "").want(200, "visible", 1)
	e.call("POST", liveAcknowledge, `{"receiptHandle":`+old+`}`).wantError(409, "receipt_handle_stale")
	e.call("GET", q+"/counts", "").want(200, "visible", 1)
}

type brokenWriter struct{ http.ResponseWriter }

func (brokenWriter) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

func TestReceiveWithoutAReaderIsUndone(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q"}`)
	e.send(q, plain)
	defer func() {
		if recover() == nil {
			t.Error("ServeHTTP returned after a failed write, want it to abort the connection")
		}
		e.receive(q, "").want(200, "messages.0.receiveCount", 1)
	}()
	e.front.ServeHTTP(brokenWriter{httptest.NewRecorder()}, e.request("POST", q+"/messages/receive", ""))
}

func TestRates(t *testing.T) {
	t.Parallel()
	e := setup{limits: Limits{Rates: engine.QueueRates{Standard: 2, FIFO: 1}, LiveRate: 1, ForgedRate: 1}}.start(t)
	q := e.create(`{"name":"q"}`)
	fifo := e.create(`{"name":"f","type":"fifo"}`)
	first := e.inFlightHandle(q)
	second := e.inFlightHandle(q)
	e.send(q, plain).wantError(429, "throttled")
	if _, err := e.grant(engine.ActionReceive, "q").Receive(t.Context(), engine.ReceiveParams{Max: 1}); err != nil {
		t.Errorf("Receive() through the engine = %v, want nil: the rate limits only the Queues API", err)
	}

	e.receive(fifo, "").want(200)
	e.receive(fifo, "").wantError(429, "throttled")
	e.setExtra("f.fifo", "FifoThroughputLimit", "perMessageGroupId")
	e.receive(fifo, "").want(200)

	e.call("POST", liveAcknowledge, `{"receiptHandle":"x"}`).wantError(400, "receipt_handle_invalid")
	e.call("POST", liveAcknowledge, `{"receiptHandle":"x"}`).wantError(429, "throttled")
	e.call("POST", liveAcknowledge, `{"receiptHandle":`+first+`}`).want(204)
	e.call("POST", liveAcknowledge, `{"receiptHandle":`+second+`}`).wantError(429, "throttled")
	if got := e.calls.Recent()[0]; got.Queue.Name != "q" || got.Failure.Limit != engine.LimitQueuesAPI {
		t.Errorf("the log has %+v, want a throttled delete from q", got)
	}
	e.clock.Advance(time.Second)
	e.call("POST", liveAcknowledge, `{"receiptHandle":`+second+`}`).want(204)
}

func TestLongPollsCountWhenTheyReturn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := setup{limits: Limits{Rates: engine.QueueRates{Standard: 1}}}.start(t)
		q := e.create(`{"name":"q","receiveWaitSeconds":20}`)
		for range 3 {
			go func() { e.receive(q, "").want(200, "messages", "[]").wantHeader("Queues-Poll", "") }()
		}
		synctest.Wait()
		e.clock.Advance(20 * time.Second)
		synctest.Wait()
		e.receive(q, "").wantError(429, "throttled").wantHeader("Retry-After", "3")
	})
}

// gatedStore blocks each send until the test supplies its result.
type gatedStore struct {
	engine.Store
	outcomes chan error
}

func (s gatedStore) Send(context.Context, engine.SendParams) ([]engine.Sent, error) {
	return nil, <-s.outcomes
}

func TestSendsToASlowOrFailingStore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		outcomes := make(chan error, 1)
		e := setup{limits: Limits{MaxSends: 1}, store: func(s engine.Store) engine.Store { return gatedStore{s, outcomes} }}.start(t)
		q := e.create(`{"name":"q"}`)
		go func() { e.send(q, plain).wantError(503, "unavailable") }()
		synctest.Wait()
		e.send(q, plain).wantError(503, "overloaded")
		outcomes <- &engine.Error{Code: engine.OutcomeUnknown}
		synctest.Wait()

		outcomes <- io.ErrNoProgress
		if a, cause := e.send(q, plain).wantError(500, "internal"), io.ErrNoProgress.Error(); strings.Contains(a.Body.String(), cause) || !strings.Contains(e.log.String(), cause) {
			t.Errorf("got the response %s and the log %q, want %q only in the log", a.Body, e.log, cause)
		}
	})
}
