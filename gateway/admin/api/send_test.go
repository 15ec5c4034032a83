package api_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
)

// post sends messages, given as JSON, through the API.
func (e *env) post(queue string, messages ...string) answer {
	e.t.Helper()
	return e.do("POST", "/api/queues/"+queue+"/messages", `{"messages":[`+strings.Join(messages, ",")+`]}`)
}

func TestSendFollowsTheRulesOfSQS(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.create("q.fifo")
	got := e.post("q", `{"body":"\u0000"}`, `{"body":"a","delay":5,"attributes":[{"name":"n","type":"Binary.x","value":"AP8="}]}`,
		`{"body":""}`, `{"body":"a","delay":901}`, `{"body":"a","attributes":[{"name":"n","type":"Number","value":"x"}]}`, `{"body":"b"}`,
	).status(200).has("results.*.error.code", "[invalid_request <nil> invalid_request invalid_request invalid_request <nil>]")
	e.get(pathOf("q", got.at("results.1.id"))).has("body", "a", "messageId", got.at("results.1.messageId"), "state", "delayed",
		"attributes.0.value", "AP8=", "md5", "0cc175b9c0f1b6a831c399e269772661", "events.*.what", "[sent due expires]")
	e.get(pathOf("q", got.at("results.5.id"))).has("body", "b")
	e.post("q", `{"body":"a","dedup":"d"}`, `{"body":"c","delay":5}`).status(200).has("results.*.error.code", "[invalid_request <nil>]")

	const (
		good = `{"body":"a","group":"g","dedup":"d"}`
		n    = `{"name":"n","type":"String","value":"v"}`
	)
	e.post("q").fails(400, "invalid_request")
	e.post("q", slices.Repeat([]string{`{"body":"a"}`}, 11)...).fails(400, "invalid_request")
	e.post("q", `{"body":"a","attributes":[`+n+`,`+n+`]}`).fails(400, "invalid_request")
	e.post("q", `{"body":"a","attributes":[{"name":"n","type":"Binary","value":"?"}]}`).fails(400, "invalid_request")
	e.post("q.fifo", good, `{"body":"no group"}`).fails(400, "missing_group_id")
	e.post("q.fifo", good, good).status(200).has("results.*.duplicate", "[<nil> true]")
	if got := e.receive("q", 10); len(got) != 1 {
		t.Errorf("received %d messages, want only b", len(got))
	}
	e.post("q", `{"body":"`+strings.Repeat("x", 1<<20)+`"}`).status(200).has("results.0.error", nil)
}

func TestEditAndResend(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dead.fifo")
	e.create("q.fifo", redrive("dead.fifo", 1), func(s *engine.Settings) { s.MaxMessageBytes = 10 })
	e.post("q.fifo", `{"body":"broken","group":"g","dedup":"d"}`).status(200)
	e.timeOut("q.fifo", 2)
	letter := pathOf("dead.fifo", e.receive("dead.fifo", 1)[0].Sequence)
	resend := func(body string) answer {
		t.Helper()
		return e.do("POST", letter+"/resend", body)
	}
	const mended = `{"message":{"body":"mended","group":"g","dedup":"d"}}`
	resend(mended).fails(409, "in_flight")
	e.clock.Advance(30 * time.Second)
	resend(`{"message":{"body":"no group"}}`).fails(400, "missing_group_id")
	resend(`{"message":{"body":"much too long","group":"g"}}`).fails(413, "message_too_large")
	resend(`{"to":"nowhere","message":{"body":"b"}}`).fails(404, "queue_not_found")
	path := pathOf("q.fifo", resend(mended).status(200).has("queue", "q.fifo").at("id"))
	e.get(path).has("body", "mended", "receives", 0, "source", nil)
	resend(mended).fails(404, "message_gone")
	e.do("POST", path+"/resend", mended).fails(400, "invalid_request")
}

func TestTailIsToldOfEachSend(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const tail = "/api/queues/q/tail?wait=25"
		e := newEnv(t)
		e.create("q")
		e.send("q", "before")
		next := e.get(tail).has("messages.#", 0).at("next")
		poll := func(meanwhile func()) answer {
			answered := make(chan answer)
			go func() { answered <- e.do("GET", tail+"&full=true&after="+next, nil) }()
			synctest.Wait()
			meanwhile()
			got := (<-answered).status(200)
			next = got.at("next")
			return got
		}
		poll(func() { e.send("q", "a") }).has("messages.*.body", "[a]", "missed", 0)
		poll(func() { e.clock.Advance(25 * time.Second) }).has("messages.#", 0)
		e.send("q", "b", strings.Repeat("€", 30_000))
		e.must(e.open("q", engine.ActionPurge).Purge(t.Context()))
		poll(func() {}).has("messages.*.size", "[1 90000]", "messages.*.cut", "[<nil> true]", "messages.1.body", strings.Repeat("€", engine.MaxTailBody/3))
		e.get(tail+"&after=old-1").has("gap", true)
		poll(e.engine.Drain).has("messages.#", 0)
	})
}

func TestTailTellsOfOtherNodes(t *testing.T) {
	t.Parallel()
	e := setup{engine: engine.Options{Nodes: func() int { return 3 }}}.start(t)
	e.create("q")
	e.get("/api/queues/q/tail").has("otherNodes", 2)
}
