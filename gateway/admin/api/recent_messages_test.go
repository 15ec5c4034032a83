package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/gateway/admin/api"
)

func TestRecentReportsOutcomes(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dlq")
	e.create("q", redrive("dlq", 2))
	settle := func(p engine.AcknowledgeHandlesParams) {
		p.Handles = []string{e.receive("q", 1)[0].Handle}
		_, err := e.open("q", engine.ActionAcknowledge).Acknowledge(t.Context(), p)
		e.must(err)
	}

	e.send("q", "dies")
	for range 3 {
		e.receive("q", 1)
		e.advance(30 * time.Second)
	}

	e.send("q", "retried")
	e.receive("q", 1)
	e.advance(30 * time.Second)
	settle(engine.AcknowledgeHandlesParams{By: "billing"})
	e.send("q", "unwanted")
	settle(engine.AcknowledgeHandlesParams{By: "billing", Filtered: true})

	sent := e.send("q", "held", "removed", "moved", "waits")
	e.receive("q", 1)
	e.do("DELETE", fmt.Sprint("/api/queues/q/messages/", sent[1].Sequence), nil).wantStatus(204)
	e.do("POST", fmt.Sprint("/api/queues/q/messages/", sent[2].Sequence, "/redrive"), `{"destination":"dlq","message":{"body":"m"}}`).wantStatus(200)

	const outcomes = "[visible redriven removed in_flight filtered deleted dead_lettered]"
	e.get("/api/queues/q/recent").wantFields("messages.*.start", "[waits moved removed held unwanted retried dies]",
		"messages.*.outcome", outcomes, "messages.*.receiveCount", "[0 0 0 1 1 2 2]", "messages.1.target", "dlq", "messages.0.body", nil,
		"messages.5.by", "billing", "messages.5.sentAt", "2026-03-04T03:01:30.000Z", "messages.5.leftAt", "2026-03-04T03:02:00.000Z",
		"messages.6.target", "dlq", "messages.6.leftAt", "2026-03-04T03:01:00.000Z", "more", false)
	e.do("POST", "/api/queues/dlq/purge", `{"confirm":"dlq","accept":["messages"]}`)
	e.get("/api/queues/q/recent").wantFields("messages.*.outcome", outcomes)

	e.advance(96 * time.Hour)
	e.get("/api/queues/q/recent").wantFields("messages.0.outcome", "expired", "messages.3.outcome", "expired", "messages.6.outcome", "dead_lettered")
}

func TestRecentKnowsADeadLetterThatWasDeletedAtOnce(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dlq")
	e.create("q", redrive("dlq", 1))
	e.sendDeadLetters("q", 1)
	e.consume("dlq", 1)
	e.get("/api/recent").wantFields("messages.*.queue", "[dlq q]", "messages.*.outcome", "[deleted dead_lettered]")
}

func TestRecentDoesNotReportMoveAsExpiry(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.create("other")
	e.send("q", "m")

	_, err := e.recent.StartMove(t.Context(), engine.StartMoveParams{Source: e.open("q", engine.ActionPeek).ID, Target: new(named("other"))})
	e.must(err)
	_, err = e.recent.Move(t.Context())
	e.must(err)

	e.advance(96 * time.Hour)
	e.get("/api/queues/q/recent").wantFields("messages.*.outcome", "[gone]")
}

func TestRecentFindsAndGivesWholeMessages(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q.fifo")
	long := strings.Repeat("x", 2000) + "Needle"
	for _, body := range []string{long, "again"} {
		e.do("POST", "/api/queues/q.fifo/messages", `{"messages":[{"body":"`+body+`","groupId":"g","dedupId":"d"}]}`).wantStatus(200)
	}
	last := e.send("q.fifo", "last")[0]
	e.consume("q.fifo", 2)

	const path = "/api/queues/q.fifo/recent"
	e.get(path+"?find=needle&full=true").wantFields("messages.*.body", []string{long}, "messages.0.groupId", "g")
	e.get(path+"?find="+last.ID.String()).wantFields("messages.*.start", "[last]")
	e.get(path+"?sequences=1").wantFields("messages.*.outcome", "[duplicate deleted]", "messages.0.start", "again")
	e.get(path+"?limit=2").wantFields("messages.#", 2, "more", true)

	e.topic("t")
	e.publish("t", `"body":"one"`)
	e.publish("t", `"body":"two"`)
	e.get("/api/topics/t/messages?find=ONE").wantFields("messages.*.message.body", "[one]")
}

func TestRecentOfAllQueuesNeedsPeekOnEach(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	for _, name := range []string{"mine", "theirs"} {
		e.create(name)
		e.send(name, "m")
	}
	e.as("sqs:*", "queue:Peek@mine").get("/api/recent").wantFields("messages.*.queue", "[mine]")
}

func TestRecentSaysThatItIsOff(t *testing.T) {
	t.Parallel()
	e := setup{api: func(o *api.Options) { o.Recent = nil }}.start(t)
	e.create("q")
	e.topic("t")
	for _, path := range []string{"/api/recent", "/api/queues/q/recent", "/api/topics/t/messages"} {
		e.do("GET", path, nil).wantError(409, "recent_off")
	}
}

func TestRecentRemembersDeadLettersThatNobodyHasSeen(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dlq")
	e.create("q", redrive("dlq", 1))
	first := e.send("q", "first")[0]
	e.receive("q", 1)
	e.advance(30 * time.Second)
	e.receive("q", 1)

	e.must(e.store.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: e.open("dlq", engine.ActionPeek).ID}))
	e.advance(96 * time.Hour)
	e.get("/api/queues/q/recent?find="+first.ID.String()).wantFields("messages.*.outcome", "[dead_lettered]",
		"messages.0.target", "dlq", "messages.0.leftAt", "2026-03-04T03:00:30.000Z")
}
