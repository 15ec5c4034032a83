package testbench_test

import (
	"strings"
	"testing"

	"queues/cmd/queues/dev"
)

func TestFaultRules(t *testing.T) {
	e := start(t)
	for body, text := range map[string]string{
		`{}`:                                                  "lost_delete",
		`{"fault":"late","rate":0}`:                           "rate must",
		`{"fault":"late","rate":5}`:                           "rate must",
		`{"fault":"late","count":0}`:                          "count must",
		`{"fault":"late","delay":"1h"}`:                       "delay must",
		`{"fault":"late","queue":"a.fifo"}`:                   "standard queues",
		`{"fault":"late","queue":"a b"}`:                      "a name, URL or ARN",
		`{"fault":"late","delay":500}`:                        "but got 500",
		`{"fault":"empty_poll","topic":"t"}`:                  "does not apply to topics",
		`{"fault":"throttle","queue":"q","action":"Publish"}`: "name its topic",
		`{"fault":"late","account":"1"}`:                      "12 digits",
		`{"fault":"late","action":"PurgeQueue"}`:              "[SendMessage Publish]",
		`{"fault":"late","times":1}`:                          "unknown field",
		`{"fault":"throttle","delay":"1s"}`:                   "no delay",
		`{"fault":"bad_day","rate":1}`:                        "takes no",
	} {
		e.call("POST /test/faults", body).want(400, text)
	}

	e.call("POST /test/faults", `{"fault":"throttle","queue":"a","region":"us-east-1","action":"CreateQueue","rate":1,"count":1}`).want(200, `"id":1`)
	e.call("POST /test/faults", `{"fault":"late","account":"111111111111"}`).want(200, `"delay":"5s"`)
	e.call("POST /test/faults", `{"fault":"bad_day","queue":"b.fifo","seed":7}`).want(200, "empty_poll", `"seed":7`)
	e.sqs("CreateQueue", `{"QueueName":"a"}`).want(403)

	e.call("DELETE /test/faults?queue=", "").want(400)
	e.call("DELETE /test/faults", `{"queue":"b.fifo"}`).want(400, "unknown_field")
	e.call("DELETE /test/faults?queue=b.fifo", "").want(204)
	e.call("DELETE /test/faults?account=111111111111", "").want(204)
	e.call("GET /test/faults", "").want(200, `"hits":1}]`)
	e.call("DELETE /test/faults/1", "").want(204)
	e.call("DELETE /test/faults/1", "").want(404)
	e.call("GET /test/faults", "").want(200, `[]`)
}

// awaitCalls waits until the request log has a matching call. The server logs a call only after it has
// responded.
func (e *env) awaitCalls(filter string) response {
	for seen := "0"; ; {
		var list struct {
			Calls []any
			Next  string
		}
		a := e.call("GET /api/calls?waitSeconds=20&after="+seen+"-0&"+filter, "")
		a.into(&list)
		latest, _, _ := strings.Cut(list.Next, "-")
		if len(list.Calls) > 0 || latest == seen {
			return a
		}
		seen = latest
	}
}

func TestConsoleShowsFaultsAsInjected(t *testing.T) {
	e := start(t)
	e.sqs("CreateQueue", `{"QueueName":"a"}`).want(200)
	e.call("POST /test/faults", `{"fault":"internal_error"}`).want(200)
	e.sqs("SendMessage", `{"QueueUrl":"a","MessageBody":"x"}`).want(500)
	e.call("POST /test/clock", `{"advance":"31s"}`).want(200)
	e.call("GET /api/changes?queue=a", "").want(200, "test_bench", "Faults are set: internal_error. The clock is 31s ahead.")
	e.awaitCalls("find=injected").want(200, `"injected":"internal_error"`, `"errors":0`)

	// A real error stays one, also beside a fault.
	e.call("DELETE /test/faults", "").want(204)
	e.call("POST /test/faults", `{"fault":"latency","delay":"1ms"}`).want(200)
	e.sqs("SendMessage", `{"QueueUrl":"a"}`).want(400)
	e.awaitCalls("errors=true").want(200, `"injected":"latency"`, `"code":"MissingRequiredParameter"`, `"errors":1`)
}

func TestConsoleNamesEachFault(t *testing.T) {
	e := start(t)
	send := func(q string) {
		e.sqs("SendMessageBatch", `{"QueueUrl":%q,"Entries":[{"Id":"a","MessageBody":"a"},{"Id":"b","MessageBody":"b"}]}`, q)
	}
	receive := func(q string) { e.sqs("ReceiveMessage", `{"QueueUrl":%q}`, q) }
	ack := func(q string) { e.ack(q, e.receive(q, 600)) }

	for kind, provoke := range map[string]func(string){
		"duplicate":     send,
		"late":          send,
		"partial_batch": send,
		"lost_response": send,
		"throttle":      send,
		"unavailable":   send,
		"out_of_order":  receive,
		"empty_poll":    receive,
		"lost_delete":   ack,
		"stale_handle":  ack,
	} {
		q := kind[1:] // a name that the search below does not find
		e.fill(q, "a", "b")
		e.call("POST /test/faults", `{"fault":"`+kind+`","queue":"`+q+`","count":1}`).want(200)
		provoke(q)
		e.awaitCalls("find="+kind).want(200, `"injected":"`+kind+`"`)
	}
}

func TestBadDayPresetAtStartup(t *testing.T) {
	e := start(t, func(c *dev.Config) { c.BadDay.Seed = new(int64(7)) })
	e.call("POST /test/faults", `{"fault":"late"}`).want(200)
	e.call("POST /test/reset", "{}").want(204)
	e.call("GET /test/faults", "").want(200, "duplicate", `"seed":7,"hits":0}]`)
	e.call("DELETE /test/faults", "").want(204)
	e.call("GET /test/faults", "").want(200, "[]")
}
