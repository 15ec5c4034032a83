package api_test

import (
	"strings"
	"testing"

	"queues/engine"
)

func TestRestrictedTokenErasesOnlyWhatItMay(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	for _, name := range []string{"own", "readable", "listed", "hidden"} {
		e.create(name)
		e.send(name, `{"customer":"private"}`, `{"customer":"other"}`)
	}
	restricted := e.as("sqs:ListQueues", "queue:Peek@own", "queue:Edit@own", "queue:Peek@readable", "sqs:GetQueueAttributes@listed")
	erase := func(more string) response {
		return restricted.do("POST", "/api/erase", `{"queues":"*","where":["customer=private"],`+more+`}`)
	}

	plan := `"plan":"` + erase(`"dryRun":true`).wantStatus(200).wantFields("queues.*.queue", "[own]", "messages", 1).at("plan") + `"`
	erase(`"confirm":"*"`).wantError(400, "invalid_request")
	erase(plan).wantError(400, "not_confirmed")
	erase(plan+`,"confirm":"*"`).wantError(409, "not_accepted")
	restricted.do("POST", "/api/erase", `{"queues":"*","where":["customer=other"],"confirm":"*","accept":["messages"],`+plan+`}`).wantError(400, "invalid_request")

	done := erase(plan+`,"confirm":"*","accept":["messages"]`).wantStatus(200).wantFields("messages", 1, "next", nil)
	if text := done.at("remaining"); !strings.Contains(text, "listed") || !strings.Contains(text, "readable") || strings.Contains(text, "hidden") {
		t.Errorf("the remaining matches are %s, want the queues listed and readable, but not hidden", text)
	}
	for name, want := range map[string]int{"own": 1, "readable": 2, "listed": 2, "hidden": 2} {
		e.as("*").get("/api/queues/"+name+"/messages").wantFields("messages.#", want)
	}

	e.wantLogged("previewed erasing from the queues *", "erased from the queues *, deleted: [1 in ")
	if strings.Contains(e.log.String(), "private") {
		t.Errorf("want no values in the log, got %s", e.log)
	}
}

func TestErasureReportsRecentOfOtherNodes(t *testing.T) {
	t.Parallel()
	e := setup{engine: engine.Options{Nodes: func() int { return 3 }}}.start(t)
	e.create("q")
	e.send("q", `{"customer":"c7"}`)
	const request = `{"queues":"*","where":["customer=c7"],`

	preview := e.do("POST", "/api/erase", request+`"dryRun":true}`).wantStatus(200)
	done := e.do("POST", "/api/erase", request+`"confirm":"*","accept":["messages","other_nodes"],"plan":"`+preview.at("plan")+`"}`)
	done.wantStatus(200).wantFields("messages", 1)
	for _, got := range []string{preview.at("remaining"), done.at("remaining")} {
		if !strings.Contains(got, "each of the 3 nodes") {
			t.Errorf("the remaining matches are %s, want the other nodes", got)
		}
	}
}
