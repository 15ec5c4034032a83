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

	edit("0", `,"dryRun":true`).wantStatus(202).wantFields("effects.*.code", "[message sender end_of_group]")
	edit("1", "").wantError(409, "not_accepted")
	e.get("/api/queues/q.fifo/messages").wantFields("messages.#", 0)
	edit("1", `,"accept":["reorder"]`).wantStatus(200)
	e.get("/api/queues/q.fifo/messages").wantFields("messages.#", 1)
}

func TestRedriveOfMessagesWithoutSourceWarnsOfReordering(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		request  string
		reorders bool
	}{
		"PastEarlierMessages": {request: `"destination":"to.fifo","find":"A3"`, reorders: true},
		"ByNumber":            {request: `"destination":"to.fifo","sequences":["2"]`, reorders: true},
		"WithinOneQueue":      {request: `"destination":"from.fifo","find":"A1"`, reorders: true},
		"TrialWithFollowers":  {request: `"destination":"to.fifo","all":true,"first":true`, reorders: true},
		"FirstOfGroup":        {request: `"destination":"to.fifo","sequences":["1"]`},
		"WholeGroup":          {request: `"destination":"to.fifo","all":true,"expect":3`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t)
			e.create("from.fifo")
			e.create("to.fifo")
			e.send("from.fifo", "A1", "A2", "A3")
			post := func(more string) response {
				return e.do("POST", "/api/queues/from.fifo/redrive", "{"+c.request+more+"}")
			}

			post(`,"dryRun":true`).wantFields("effects.1.code", "end_of_group")
			accept := ""
			if c.reorders {
				post("").wantError(409, "not_accepted")
				e.get("/api/queues/to.fifo/messages").wantFields("messages.#", 0)
				accept = `,"accept":["reorder"]`
			}
			post(accept).wantStatus(200)
		})
	}
}

func TestEditedMessageWithoutSourceWarnsOfReordering(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("from.fifo")
	e.create("to.fifo")
	sent := e.send("from.fifo", "A1", "A2")
	edit := func(i int, to string) response {
		return e.do("POST", pathOf("from.fifo", sent[i].Sequence)+"/redrive", `{"destination":"`+to+`","message":{"body":"edited","groupId":"g"}}`)
	}

	edit(1, "to.fifo").wantError(409, "not_accepted")
	edit(0, "from.fifo").wantError(409, "not_accepted")
	edit(0, "to.fifo").wantStatus(200)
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
