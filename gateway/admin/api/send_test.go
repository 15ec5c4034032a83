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
func (e *env) post(queue string, messages ...string) response {
	e.t.Helper()
	return e.do("POST", "/api/queues/"+queue+"/messages", `{"messages":[`+strings.Join(messages, ",")+`]}`)
}

func TestSendStoresAllMessagesOrNone(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.create("q.fifo")
	got := e.post("q", `{"body":"a","delaySeconds":5,"attributes":{"n":"AP8="},"attributeTypes":{"n":"Binary.x"}}`, `{"body":"b"}`).
		wantStatus(200).wantFields("messages.*.state", "[delayed visible]")
	e.get(pathOf("q", got.at("messages.0.sequence"))).wantFields("body", "a", "messageId", got.at("messages.0.messageId"), "state", "delayed",
		"attributes.n", "AP8=", "attributeTypes.n", "Binary.x", "md5", "0cc175b9c0f1b6a831c399e269772661", "events.*.what", "[sent due expires]")

	for message, code := range map[string]string{
		`{"body":"\u0000"}`:               "invalid_message_contents",
		`{"body":"a","delaySeconds":901}`: "invalid_request",
		`{"body":"a","dedupId":"d"}`:      "unsupported_for_queue_type",
		`{"body":"1","contentType":"json","attributes":{"queues.contentType":"bytes"}}`: "invalid_request",
	} {
		e.post("q", `{"body":"valid"}`, message).wantError(400, code).wantFields("error.details.index", 1)
	}
	e.post("q").wantError(400, "invalid_request")
	e.post("q", slices.Repeat([]string{`{"body":"a"}`}, 101)...).wantError(400, "invalid_request")
	if got := e.receive("q", 10); len(got) != 1 {
		t.Errorf("received %d messages, want only b", len(got))
	}

	const good = `{"body":"a","groupId":"g","dedupId":"d"}`
	e.post("q.fifo", good, `{"body":"no group"}`).wantError(400, "missing_group_id")
	e.post("q.fifo", good, good).wantStatus(200).wantFields("messages.*.deduplicated", "[false true]")
	e.get("/api/queues/q.fifo").wantFields("deduplicatedTotal", 1)
	e.post("q", `{"body":"`+strings.Repeat("x", 1<<20)+`"}`).wantStatus(200)
}

func TestEditAndRedrive(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dead.fifo")
	e.create("q.fifo", redrive("dead.fifo", 1), func(s *engine.Settings) { s.MaxMessageBytes = 10 })
	e.post("q.fifo", `{"body":"broken","groupId":"g","dedupId":"d"}`).wantStatus(200)
	e.timeOut("q.fifo", 2)
	letter := pathOf("dead.fifo", e.receive("dead.fifo", 1)[0].Sequence)
	redrive := func(body string) response {
		t.Helper()
		return e.do("POST", letter+"/redrive", body)
	}

	const mended = `{"message":{"body":"mended","groupId":"g","dedupId":"d"}}`
	redrive(mended).wantError(409, "in_flight")
	e.clock.Advance(30 * time.Second)
	redrive(`{"message":{"body":"no group"}}`).wantError(400, "missing_group_id")
	redrive(`{"message":{"body":"much too long","groupId":"g"}}`).wantError(413, "message_too_large")
	redrive(`{"destination":"nowhere","message":{"body":"b"}}`).wantError(404, "queue_not_found")

	path := pathOf("q.fifo", redrive(mended).wantStatus(200).wantFields("queue", "q.fifo").at("sequence"))
	e.get(path).wantFields("body", "mended", "receiveCount", 0, "deadLetterSourceName", nil)
	redrive(mended).wantError(404, "message_gone")
	e.do("POST", path+"/redrive", mended).wantError(400, "invalid_request")
}

func TestTailReportsEachSend(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const tail = "/api/queues/q/tail?waitSeconds=25"
		e := newEnv(t)
		e.create("q")
		e.send("q", "before")
		next := e.get(tail).wantFields("messages.#", 0).at("next")
		poll := func(meanwhile func()) response {
			answered := make(chan response)
			go func() { answered <- e.do("GET", tail+"&full=true&after="+next, nil) }()
			synctest.Wait()
			meanwhile()
			got := (<-answered).wantStatus(200)
			next = got.at("next")
			return got
		}

		poll(func() { e.send("q", "a") }).wantFields("messages.*.body", "[a]", "missed", 0)
		poll(func() { e.clock.Advance(25 * time.Second) }).wantFields("messages.#", 0)
		e.send("q", "b", strings.Repeat("€", 30_000))
		e.must(e.open("q", engine.ActionPurge).Purge(t.Context()))
		poll(func() {}).wantFields("messages.*.size", "[1 90000]", "messages.*.cut", "[<nil> true]", "messages.1.body", strings.Repeat("€", engine.MaxTailBody/3))
		e.get(tail+"&after=old-1").wantFields("gap", true)
		poll(e.engine.Drain).wantFields("messages.#", 0)
	})
}

func TestTailReportsOtherNodes(t *testing.T) {
	t.Parallel()
	e := setup{engine: engine.Options{Nodes: func() int { return 3 }}}.start(t)
	e.create("q")
	e.get("/api/queues/q/tail").wantFields("otherNodes", 2)
}
