package api_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

var update = flag.Bool("update", false, "write the golden file")

// goldenCalls are made in this order: method, path below /api, and body.
var goldenCalls = []string{
	`GET /server`,
	`POST /queues/orders/messages {"messages":[{"body":"=1+1, \"ü\" <b>"}]}`,
	`GET /queues`,
	`GET /queues/orders`,
	`GET /changes?view=summary`,
	`GET /dead-letters`,
	`GET /topology`,
	`GET /calls?limit=1`,
	`GET /queues/dlq/messages?limit=1`,
	`GET /queues/dlq/messages/1`,
	`GET /queues/dlq/shared`,
	`GET /queues/dlq/messages.jsonl`,
	`GET /queues/orders/messages.jsonl?format=csv`,
	`GET /queues/orders/tail`,
	`PATCH /queues/orders {"paused":true,"dryRun":true}`,
	`POST /queues/dlq/redrive {"all":true,"set":["card=new"],"dryRun":true}`,
	`POST /queues/dlq/redrive {"all":true,"first":true}`,
	`GET /tasks`,
	`POST /queues/dlq/delete {"all":true}`,
	`POST /queues/dlq/delete {"all":true,"confirm":"dlq","accept":["messages"]}`,
	`GET /queues/missing`,
}

// goldenRules remove what is random or opaque, and shorten the quiet part of a history.
var goldenRules = []struct {
	pattern string
	with    string
}{
	{`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`, "UUID"},
	{`"rev": "[^"]+"`, `"rev": "REV"`},
	{`"[A-Z2-7]{10}-0"`, `"CURSOR"`},
	{`\n {3,}`, " "},
	{`\n  ([]}])`, " $1"},
	{`(\b0, ){5,}`, "0, …, "},
	{`\r`, `\r`},
}

func TestGoldenResponses(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dlq")
	e.create("orders", redrive("dlq", 1))
	e.send("orders", `{"id":12345678901234567890,"shop":"eu","card":"old"}`, `{"id":2,"shop":"eu"}`)
	e.loggedCall("worker", engine.ActionReceive, "orders", 2)
	e.advance(time.Minute)
	e.loggedCall("worker", engine.ActionReceive, "orders", 2)

	var all bytes.Buffer
	for _, call := range goldenCalls {
		method, rest, _ := strings.Cut(call, " ")
		path, body, _ := strings.Cut(rest, " ")
		a := e.do(method, "/api"+path, body)
		kind := a.Header().Get("Content-Type")
		fmt.Fprintf(&all, "\n> %s\n< %d %s\n", call, a.Code, kind)
		if kind == "application/json" {
			e.must(json.Indent(&all, a.Body.Bytes(), "", "  "))
		} else {
			all.Write(a.Body.Bytes())
		}
	}
	got := all.String()[1:]
	for _, rule := range goldenRules {
		got = regexp.MustCompile(rule.pattern).ReplaceAllString(got, rule.with)
	}

	const file = "testdata/answers.golden"
	if *update {
		e.must(os.WriteFile(file, []byte(got), 0o644))
	}
	want, err := os.ReadFile(file)
	e.must(err)
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("the answers differ; if that is meant, run this test with -update (-want +got):\n%s", diff)
	}
}
