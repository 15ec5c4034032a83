package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/gateway/requestlog"
)

// pathOf returns the path of a message.
func pathOf(queue string, sequence any) string {
	return fmt.Sprintf("/api/queues/%s/messages/%v", queue, sequence)
}

// timeOut receives a message and lets it come back, n times.
func (e *env) timeOut(queue string, n int) {
	for range n {
		e.receive(queue, 1)
		e.clock.Advance(30 * time.Second)
	}
}

// workerReceives makes a receive that the log of calls sees.
func (e *env) workerReceives(queue string) {
	trace := e.calls.Begin(requestlog.Who{Name: "worker", ID: "AIDAJORDAN", Address: "10.0.3.17"})
	trace.Opened(engine.ActionReceive, named(queue), e.open(queue, engine.ActionReceive).Queue)
	trace.Received(e.receive(queue, 1))
}

func TestEveryReasonWhyAMessageIsNotDelivered(t *testing.T) {
	t.Parallel()
	plain := func(*engine.Settings) {}
	takes := func(n int) func(*env, string) { return func(e *env, q string) { e.receive(q, n) } }
	fails := func(n int) func(*env, string) { return func(e *env, q string) { e.timeOut(q, n) } }
	// Each asks about the last of the messages sent.
	for name, tc := range map[string]struct {
		queue    string
		settings func(*engine.Settings)
		sent     int
		then     func(*env, string)
		code     string
		text     string
	}{
		"Paused":         {"q", func(s *engine.Settings) { s.Paused = true }, 1, takes(1), "paused", "paused"},
		"Delayed":        {"q", func(s *engine.Settings) { s.Delay = time.Minute }, 1, takes(1), "delayed", "03:01:00"},
		"InFlight":       {"q", redrive("dead", 2), 1, (*env).workerReceives, "in_flight", "worker (10.0.3.17) received it"},
		"ReceivesLeft":   {"q", redrive("dead", 3), 1, takes(1), "in_flight", "2 more receives"},
		"BehindGroup":    {"q.fifo", plain, 2, takes(1), "behind_group", "group g"},
		"NoReceivesLeft": {"q", redrive("dead", 1), 1, fails(1), "next_receive_moves_it", "to dead"},
		"NoReceivesLeftOrTarget": {"q", redrive("dead", 1), 1, func(e *env, q string) {
			e.must(e.open("dead", engine.ActionDelete).Delete(e.t.Context()))
			e.timeOut(q, 1)
		}, "ahead", "will be delivered next"},
		"Limit":       {"q", plain, 41, takes(40), "in_flight_limit", "40 messages"},
		"NeverPolled": {"q", plain, 1, takes(0), "nobody_asks", "yet"},
		"NoLongerPolled": {"q", plain, 1, func(e *env, q string) {
			e.receive(q, 1)
			e.advance(time.Hour)
		}, "nobody_asks", "03:00:00"},
		"AfterEmptyReceive": {"q", func(s *engine.Settings) { s.Delay = time.Second }, 1, func(e *env, q string) {
			e.workerReceives(q)
			e.clock.Advance(time.Second)
		}, "ahead", "will be delivered next"},
		"Late":      {"q", plain, 1, fails(3), "late", "3 times"},
		"NeverLate": {"q.fifo", plain, 1, fails(3), "ahead", "will be delivered next"},
		"Noisy":     {"q", plain, 31, takes(30), "noisy_group", "g has many"},
		"Ahead":     {"q", plain, 5, takes(1), "ahead", "3 are ahead"},
		"FarBack":   {"q", plain, 1003, takes(1), "ahead", "More than 1,000"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := setup{engine: engine.Options{InFlightLimit: 40}}.start(t)
			e.create("dead")
			e.create(tc.queue, tc.settings, func(s *engine.Settings) { s.ContentDedup = true })
			messages := make([]engine.NewMessage, tc.sent)
			for i := range messages {
				messages[i].Body = fmt.Sprint(i)
				messages[i].Group = "g"
			}
			sent, err := e.open(tc.queue, engine.ActionSend).Send(t.Context(), messages)
			e.must(err)

			tc.then(e, tc.queue)
			got := e.get(pathOf(tc.queue, sent[tc.sent-1].Sequence)).wantFields("why.code", tc.code)
			if text := got.at("why.text"); !strings.Contains(text, tc.text) {
				t.Errorf("why.text = %q, want it to contain %q", text, tc.text)
			}
			if tc.code == "behind_group" {
				got.wantFields("why.message", fmt.Sprint(sent[0].Sequence))
			}
		})
	}
}

func TestMessageIsGone(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	for _, end := range []func(path string){
		func(string) { e.clock.Advance(96 * time.Hour) },
		func(string) { e.must(e.open("q", engine.ActionPurge).Purge(t.Context())) },
		func(path string) { e.do("DELETE", path, nil).wantStatus(204) },
	} {
		path := pathOf("q", e.send("q", "a")[0].Sequence)
		e.get(path)
		end(path)
		for _, call := range [][2]string{{"GET"}, {"GET", "/body"}, {"DELETE"}, {"POST", "/release"}} {
			e.do(call[0], path+call[1], nil).wantError(404, "message_gone")
		}
	}

	e.do("GET", pathOf("q", "99999999999999999999"), nil).wantError(400, "invalid_request")
	e.do("DELETE", pathOf("q", "99999999999999999999"), nil).wantError(400, "invalid_request")
	e.do("GET", pathOf("other", 1), nil).wantError(404, "queue_not_found")
}

func TestTimelineShowsOnlyKnownEvents(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("queue:Peek")
	e.create("dead")
	e.create("q", redrive("dead", 5))
	path := pathOf("q", e.as("sqs:SendMessage").post("q", `{"body":"a"}`).at("messages.0.sequence"))
	e.timeOut("q", 3)
	e.get(path).wantFields("events.*.what", "[sent received not_kept received returned expires]", "maxReceiveCount", 5, "events.0.who", "jordan")

	e.workerReceives("q")
	e.get(path).wantFields("events.3.ended", nil, "events.4.what", "returns", "events.4.at", "2026-03-04T03:02:00.000Z")

	e.clock.Advance(30 * time.Second)
	e.timeOut("q", 2)
	path = pathOf("dead", e.receive("dead", 1)[0].Sequence)
	e.get(path).wantFields("deadLetterSourceName", "q", "expiresAt", "2026-03-08T03:00:00.000Z",
		"events.*.what", "[sent received not_kept received not_kept dead_lettered received returns expires]",
		"events.*.count", []any{nil, 1, 2, 4, 1, nil, 6, nil, nil},
		"events.1.who", nil, "events.3.who", "worker (10.0.3.17)", "events.3.held", 30, "events.3.ended", "timed_out")
	e.as("queue:Peek@dead").get(path).wantFields("events.3.who", nil)
}

func TestBodyIsAnAttachment(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	body := "<script>alert(1)</script>" + strings.Repeat("ü", 100_000)
	e.create("q")
	got := e.get(pathOf("q", e.send("q", body)[0].Sequence) + "/body")
	h := got.Header()
	if got.Body.String() != body || !strings.HasPrefix(h.Get("Content-Disposition"), "attachment") || h.Get("X-Content-Type-Options") != "nosniff" {
		t.Errorf("got %d bytes with %v, want %d as an attachment", got.Body.Len(), h, len(body))
	}
}

func TestMessageHasNoValuesWithoutPeek(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("sqs:*")
	e.create("q.fifo")
	tail := "/api/queues/q.fifo/tail?full=true&after=" + e.get("/api/queues/q.fifo/tail").at("next")
	path := pathOf("q.fifo", e.post("q.fifo",
		`{"body":"{\"card\":\"secret\"}","groupId":"g","dedupId":"secret","attributes":{"n":"secret"}}`).at("messages.0.sequence"))

	seen := e.get(path).wantFields("fields", "[card]", "size", 30, "md5", nil, "attributes.n", "", "can.bodies", false).Body.String() +
		e.get(tail).wantFields("messages.0.fields", "[card]").Body.String() +
		e.do("GET", path+"/body", nil).wantError(403, "access_denied").Body.String()
	if strings.Contains(seen, "secret") {
		t.Errorf("the responses without queue:Peek contain %s, want no value of the message", seen)
	}

	e.as("queue:Peek").get(tail).wantFields("messages.0.attributes.n", "secret")
	e.as("sqs:ReceiveMessage").do("GET", path, nil).wantError(403, "access_denied")
	e.as("sqs:ReceiveMessage").do("GET", tail, nil).wantError(403, "access_denied")
}

func TestEditsNeedEachPermission(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	e.create("dead")
	e.create("q", redrive("dead", 5))
	both := []string{"queue:Edit@q", "sqs:SendMessage@dead"}
	for _, tc := range []struct {
		method string
		path   string
		body   string
		needs  []string
		status int
	}{
		{"DELETE", "", "", both[:1], 204},
		{"POST", "/release", "", both[:1], 409},
		{"POST", "/dead-letter", "", both, 204},
		{"POST", "/redrive", `{"destination":"dead","message":{"body":"b"}}`, both, 200},
	} {
		path := pathOf("q", e.send("q", "a")[0].Sequence) + tc.path
		for i := range tc.needs {
			e.as(slices.Concat(tc.needs[:i], tc.needs[i+1:], []string{"queue:Peek", "sqs:*@q"})...).do(tc.method, path, tc.body).wantError(403, "access_denied")
		}
		e.as(tc.needs...).do(tc.method, path, tc.body).wantStatus(tc.status)
	}
	e.as("queue:Edit").post("q", `{"body":"a"}`).wantError(403, "access_denied")
}

func TestBlockedGroupIsRepaired(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dead.fifo")
	e.create("q.fifo", redrive("dead.fifo", 5))
	e.send("q.fifo", "a", "b", "c")
	wantNext := func(queue, want string) string {
		t.Helper()
		got := e.receive(queue, 1)
		if len(got) != 1 || got[0].Body != want {
			t.Fatalf("received %v, want %s", got, want)
		}
		return pathOf(queue, got[0].Sequence)
	}

	e.do("POST", wantNext("q.fifo", "a")+"/release", nil).wantStatus(204)
	e.do("DELETE", wantNext("q.fifo", "a"), nil).wantStatus(204)
	e.do("POST", wantNext("q.fifo", "b")+"/dead-letter", nil).wantStatus(204)
	wantNext("q.fifo", "c")
	letter := wantNext("dead.fifo", "b")
	e.get(letter).wantFields("deadLetterSourceName", "q.fifo", "events.0.at", "2026-03-04T03:00:00.000Z")
	e.do("POST", letter+"/dead-letter", nil).wantError(400, "invalid_redrive")
}
