package api_test

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestLoadSendsOnlyToPermittedQueues(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	e.create("mine")
	e.create("theirs")
	const file = `{"queue":"mine","body":"1"}` + "\n" + `{"queue":"theirs","body":"2"}` + "\n" + `{"queue":"mine","body":"3"}`
	producer := e.as("sqs:SendMessage@mine")

	producer.do("POST", "/api/load?queue=*&dryRun=true", file).wantError(403, "access_denied")
	e.asOperator().get("/api/queues/mine").wantFields("visible", 0)

	producer.do("POST", "/api/load?queue=*", file).wantError(403, "access_denied").wantFields("error.details.loaded.done", 1)
	e.asOperator().get("/api/queues/mine").wantFields("visible", 1)
	e.asOperator().get("/api/queues/theirs").wantFields("visible", 0)
}

func TestLoadExceedsTheSizeLimitOnlyForAnEditorsEnvelope(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	e.create("q")
	lineOf := func(kind string) map[string]string {
		body, err := json.Marshal(map[string]string{"Type": kind, "TopicArn": "arn", "Message": strings.Repeat("x", 1<<20)})
		e.must(err)
		return map[string]string{"body": string(body)}
	}
	editor := e.as("sqs:SendMessage@q", "queue:Edit@q")

	e.as("sqs:SendMessage@q").do("POST", "/api/load?queue=q", lineOf("Notification")).wantError(403, "access_denied")
	editor.do("POST", "/api/load?queue=q", lineOf("Other")).wantError(413, "message_too_large")
	editor.do("POST", "/api/load?queue=q", lineOf("Notification")).wantStatus(200).wantFields("queues.q", 1)
}

func TestLoadContinuesInsideAList(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	const list = `{"Messages":[{"Body":"a"},{"Body":"b"},{"Body":"c"}]}` + "\n"

	e.do("POST", "/api/load?queue=q&skip=2&firstLine=7", list).wantStatus(200).wantFields("done", 3, "queues.q", 1, "nextLine", 8)
	if got := e.receive("q", 1)[0].Body; got != "c" {
		t.Errorf("the queue has the message %q, want c", got)
	}
}
