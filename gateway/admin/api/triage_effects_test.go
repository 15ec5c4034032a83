package api_test

import "testing"

func TestEditedDeadLetterOvertakesItsGroupOnlyIfAccepted(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dead.fifo")
	e.create("q.fifo", redrive("dead.fifo", 5))
	for _, sent := range e.send("q.fifo", "first", "second") {
		e.do("POST", pathOf("q.fifo", sent.Sequence)+"/dead-letter", nil).wantStatus(204)
	}
	letters := e.get("/api/queues/dead.fifo/messages")
	edit := func(letter, more string) response {
		path := "/api/queues/dead.fifo/messages/" + letters.at("messages."+letter+".sequence") + "/redrive"
		return e.do("POST", path, `{"message":{"body":"edited","groupId":"g"}`+more+`}`)
	}

	edit("0", `,"dryRun":true`).wantStatus(202).wantFields("effects.*.code", "[message sender]")
	edit("1", "").wantError(409, "not_accepted")
	e.get("/api/queues/q.fifo/messages").wantFields("messages.#", 0)
	edit("1", `,"accept":["reorder"]`).wantStatus(200)
	e.get("/api/queues/q.fifo/messages").wantFields("messages.#", 1)
}

func TestDryRunsOfOneMessageChangeNothing(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dead")
	e.create("q", redrive("dead", 5))
	e.send("q", "a")
	path := pathOf("q", e.receive("q", 1)[0].Sequence)

	e.do("DELETE", path+"?dryRun=true", nil).wantStatus(202).wantFields("effects.*.code", "[message in_flight]")
	e.do("POST", path+"/release", `{"dryRun":true}`).wantStatus(202)
	e.do("POST", path+"/dead-letter", `{"dryRun":true}`).wantStatus(202)
	e.do("DELETE", path+"?resourceId=other", nil).wantError(409, "changed_meanwhile")
	e.get(path).wantFields("state", "in_flight")

	e.do("DELETE", path, nil).wantStatus(204)
	e.do("DELETE", path+"?dryRun=true", nil).wantError(404, "message_gone")
}
