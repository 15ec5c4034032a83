package testbench_test

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestEveryCountCanFail(t *testing.T) {
	e := startFrozen(t, "deleted", "in flight", "visible")
	e.ack("q", e.receive("q", 30)).want(200)
	e.receive("q", 30)
	e.sqs("SendMessage", `{"QueueUrl":"q","MessageBody":"delayed","DelaySeconds":60}`).want(200)
	e.wantCounts("q", "visible=1&inFlight=1&delayed=1&sent=4&received=2&deleted=1")
	e.wantCounts("dead", "sent=0&received=0&deleted=0")

	for name, wrong := range map[string][]string{
		"visible":  {"0", "2"},
		"inFlight": {"0", "2"},
		"delayed":  {"0", "2"},
		"sent":     {"0", "5"},
		"received": {"0", "3"},
		"deleted":  {"0", "2"},
	} {
		for _, n := range wrong {
			e.call("GET /test/queues/q/wait?timeout=0s&"+name+"="+n, "").want(417)
			e.call(runClock, `{"queue":"q","timeout":"0s","until":{"`+name+`":`+n+`}}`).want(417)
		}
	}
}

func TestEmptyArgumentsAreRejected(t *testing.T) {
	e := startFrozen(t, "m")
	for _, query := range []string{"body=", "body=m&body=", "attribute=", "groupId=", "account=", "region=", "timeout="} {
		e.call("GET /test/queues/q/messages/wait?"+query, "").want(400, "is empty")
	}

	for route, bodies := range map[string][]string{
		runClock:            {`{"queue":""}`, `{"queue":null}`, `{"queue":"q","until":{}}`, `{"queue":"q","until":{"deleted":null}}`, `{"limit":null}`},
		"POST /test/faults": {`{"fault":"late","queue":""}`, `{"fault":"late","count":null}`, `{"fault":"late","action":null}`},
		"POST /test/clock":  {`{"freeze":true,"advance":null}`},
		"POST /test/reset":  {`{"keepQueues":null}`},
	} {
		for _, body := range bodies {
			e.call(route, body).want(400, "is empty")
		}
	}
	e.call("DELETE /test/faults?account=1", "").want(400)
}

func TestBodyFilterSearchesBytesAsSent(t *testing.T) {
	e := startFrozen(t)
	e.call("POST /api/queues/q/messages", `{"messages":[{"body":"cmVmdW5kZWQ=","contentType":"bytes"}]}`).want(200)
	e.call("GET /test/queues/q/messages/wait?timeout=0s&body=refunded", "").want(200, `"body":"cmVmdW5kZWQ="`)
	e.call("GET /test/queues/q/messages/wait?timeout=0s&body=cmVm", "").want(417)
}

func TestUnreachableEndpointReceivesNothing(t *testing.T) {
	e := startFrozen(t)

	// The listener accepts connections but never completes the TLS handshake, so the claim stays open.
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	e.call("POST /api/queues/q/subscription", `{"endpoint":"https://`+listener.Addr().String()+`","batchTimeoutSeconds":0}`).want(201)

	e.fill("q", "m")
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	e.call("GET /test/queues/q/wait?received=1&timeout=0s", "").want(417, "inFlight=1 delayed=0 sent=1 received=0")

	listener.Close()
	conn.Close()
	e.awaitCounts("q", "visible=1&received=0")
}

func TestSlowEndpointHasReceivedItsMessage(t *testing.T) {
	e := startFrozen(t)
	respond := make(chan struct{})
	endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-respond }))
	defer endpoint.Close()
	defer close(respond)
	e.call("POST /api/queues/q/subscription", `{"endpoint":"`+endpoint.URL+`","batchTimeoutSeconds":0}`).want(201)

	e.fill("q", "m")
	e.awaitCounts("q", "received=1&inFlight=1")
}

func TestRunSeesANewMessageInAFormerDeadLetterQueue(t *testing.T) {
	e := start(t)
	e.deadLetters()
	e.call(runClock, "").want(200)

	e.ack("dead", e.receive("dead", 30)).want(200)
	e.fill("dead", "new")
	e.call(runClock, briefly).want(417, "Queue dead has visible=2")
}

func TestVerifyNamesTheFaultsThatNoCallMatched(t *testing.T) {
	e := start(t)
	const verify = "POST /test/faults/verify"
	for _, rule := range []string{
		`{"fault":"late","queue":"later"}`,
		`{"fault":"duplicate","queue":"later","rate":1e-12}`,
		`{"fault":"bad_day","queue":"later"}`,
		`{"fault":"throttle","queue":"none","optional":true}`,
	} {
		e.call("POST /test/faults", rule).want(200)
	}
	e.fill("later", "m")
	e.call(verify, "").want(204)

	e.call("POST /test/faults", `{"fault":"throttle","queue":"orders","action":"CreateQueue"}`).want(200)
	e.sqs("CreateQueue", `{"QueueName":"orders.fifo","Attributes":{"FifoQueue":"true"}}`).want(200)
	e.call("POST /test/reset", "").want(204)
	e.call(verify, "").want(417, "unused_faults", "matched them: throttle queue=orders action=CreateQueue. ")
	e.call(verify, "").want(204)
}
