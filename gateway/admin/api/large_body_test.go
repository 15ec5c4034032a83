package api_test

import (
	"encoding/base64"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"queues/engine"
)

var (
	longText = `{"a":"` + strings.Repeat("x", engine.ChunkBytes-7) + `é\""}` + "\r\n\t"
	binary   = "\x00\xffbinary"
)

func allowLargeMessages(s *engine.Settings) { s.MaxMessageBytes = 2 << 20 }

// withLarge returns a queue q with a long text, a short one and a binary, and their IDs.
func withLarge(t *testing.T) (e *env, ids []string) {
	e = newEnv(t)
	e.create("q", allowLargeMessages)
	for _, body := range []string{longText, `{"a":"short"}`, binary} {
		ids = append(ids, e.do("POST", "/api/queues/q/messages.bytes?groupId=g", body, "Queues-Attributes", `{"k":"v"}`).wantStatus(200).at("sequence"))
	}
	return e, ids
}

func TestLargeMessagesAreShownAndDownloaded(t *testing.T) {
	t.Parallel()
	e, ids := withLarge(t)
	e.get("/api/queues/q/messages").wantFields("messages.0.largeBody.size", len(longText), "messages.1.largeBody", nil, "messages.2.largeBody.text", false)
	e.get("/api/queues/q/messages/"+ids[0]).wantFields("start", longText[:1024], "body", nil, "md5", nil, "attributes.k", "v", "groupId", "g")
	e.get("/api/queues/q/messages/"+ids[2]).wantFields("start", nil, "firstBytes", base64.StdEncoding.EncodeToString([]byte(binary)), "size", len(binary+"kStringv"))

	for id, want := range map[string]string{ids[0]: longText, ids[2]: binary} {
		got := e.get("/api/queues/q/messages/" + id + "/body")
		if got.Body.String() != want || got.Header().Get("Content-Length") != fmt.Sprint(len(want)) || got.Header().Get("Content-Disposition") == "" {
			t.Errorf("%s returned %d bytes with the headers %v, want the %d bytes that were sent, Content-Length and Content-Disposition", got.call, got.Body.Len(), got.Header(), len(want))
		}
	}

	e.do("POST", "/api/queues/q/messages.bytes", longText+longText).wantError(413, "message_too_large")
	e.do("POST", "/api/queues/q/messages.bytes?dedupId=d", binary).wantError(400, "unsupported_for_queue_type")
	for _, header := range [][]string{
		{"Queues-Attributes", "[]"},
		{"Queues-Attributes", "{\"k\":\"\xff\"}"},
		{"Queues-Attributes", `{"k":"a","k":"b"}`},
		{"Queues-Attributes", `{"k":"\ud800"}`},
		{"Queues-Attribute-Types", `{"k":"Number"}`},
		{"Content-Encoding", "gzip"},
	} {
		e.do("POST", "/api/queues/q/messages.bytes", binary, header...).wantError(400, "invalid_request")
	}
}

func TestSearchCountsTheBodiesThatItSkips(t *testing.T) {
	t.Parallel()
	e, _ := withLarge(t)
	for query, want := range map[string]any{"find=xxx": 2, "where=a%3Db": 2, "where=attribute:k%3Dother": nil, "find=g": nil, "state=visible": nil} {
		e.get("/api/queues/q/messages?"+query).wantFields("skipped", want)
	}
}

// The console's "Save them to a file first" relies on this.
func TestExportHasLargeBodies(t *testing.T) {
	t.Parallel()
	e, _ := withLarge(t)
	var got []string
	for line := range strings.Lines(e.get("/api/queues/q/messages.jsonl").Body.String()) {
		var m struct {
			Body        string
			ContentType string
		}
		e.must(json.Unmarshal([]byte(line), &m))
		got = append(got, m.ContentType+":"+m.Body)
	}
	if len(got) != 3 || got[0] != "text:"+longText || got[2] != "bytes:"+base64.StdEncoding.EncodeToString([]byte(binary)) {
		t.Errorf("the JSON export has the bodies %.50q, want 3: the whole long text first, and the binary body in base64 last", got)
	}

	rows, err := csv.NewReader(e.get("/api/queues/q/messages.jsonl?format=csv").Body).ReadAll()
	e.must(err)
	const body = 15
	// The reader turns \r\n into \n.
	if len(rows) != 4 || rows[1][body] != "'"+strings.ReplaceAll(longText, "\r", "") || rows[3][body] != "'"+base64.StdEncoding.EncodeToString([]byte(binary)) {
		t.Errorf("the CSV export has the rows %.50q, want a header and 3 rows: the whole long text first, and the binary body in base64 last", rows)
	}
}

func TestRedriveOfLargeMessages(t *testing.T) {
	t.Parallel()
	e, _ := withLarge(t)
	e.create("small")
	e.create("roomy", allowLargeMessages)
	e.do("POST", "/api/queues/q/redrive", `{"all":true,"destination":"small","dryRun":true}`).wantStatus(200).wantFields("count", 2, "leftOut.0.reason", "too_large")
	e.do("POST", "/api/queues/q/redrive", `{"all":true,"destination":"roomy","dryRun":true,"set":["a=b"]}`).wantStatus(200).
		wantFields("count", 1, "leftOut.0.reason", "large_body", "leftOut.0.count", 2)
	e.do("POST", "/api/queues/q/redrive", `{"all":true,"destination":"roomy"}`).wantStatus(200).wantFields("count", 3)
	if got := e.receive("roomy", 3); len(got) != 3 || got[0].Body != longText || got[2].Pointer == nil {
		t.Errorf("received %d messages after the redrive, want 3: the whole long text first, and a pointer last", len(got))
	}
}

func TestTailAndWorkersHandleLargeMessages(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q", allowLargeMessages)
	next := e.get("/api/queues/q/tail").at("next")
	e.do("POST", "/api/queues/q/messages.bytes", binary).wantStatus(200)
	e.send("q", longText)
	e.get("/api/queues/q/tail?full=true&after="+next).wantFields("messages.*.cut", "[true true]", "messages.0.size", len(binary), "messages.1.start", longText[:1024])

	e.do("PUT", "/api/workers/w", `{"name":"q","format":"queues","batchSize":1}`).wantStatus(200)
	e.do("POST", "/api/workers/w/next?waitSeconds=20", nil).wantStatus(200).wantFields("messages.0.largeBody.url", "http://localhost:9324/live/v1/body")
}
