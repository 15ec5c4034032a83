package cli_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/cmd/queues/server"
	"queues/engine"
	"queues/engine/base/seedtest"
	"queues/gateway/admin/apitypes"
)

// loadable is what saving and loading must keep of a message.
type loadable struct {
	apitypes.Content
	GroupID     string `json:"groupId,omitempty"`
	TraceHeader string `json:"traceHeader,omitempty"`
}

func randomText(r *rand.Rand, pieces int) string {
	alphabet := []string{"a", " ", `"`, `\`, "\n", "\r\n", "\t", "é", "😀", "\uFEFF", "\u2028", "<", "}\n{", `,"body":"`}
	var text strings.Builder
	for range pieces {
		text.WriteString(alphabet[r.IntN(len(alphabet))])
	}
	return text.String()
}

func randomBase64(r *rand.Rand, size int) string {
	data := make([]byte, size)
	for i := range data {
		data[i] = byte(r.Uint32())
	}
	return base64.StdEncoding.EncodeToString(data)
}

// randomLoadable returns a message whose body has at least size bytes.
func randomLoadable(r *rand.Rand, contentType engine.ContentType, size int) loadable {
	m := loadable{GroupID: fmt.Sprint("group-", r.IntN(3))}
	m.ContentType = contentType
	switch contentType {
	case engine.ContentBytes:
		m.Body = randomBase64(r, size)
	case engine.ContentJSON:
		m.Body = `[1.10, "` + strings.Repeat("x", size) + `"]`
	default:
		m.Body = randomText(r, min(size, 1000)) + strings.Repeat("x", max(0, size-1000))
	}

	if r.IntN(2) == 0 {
		m.TraceHeader = fmt.Sprint("Root=", r.Uint32())
	}
	if r.IntN(3) > 0 {
		m.SetAttribute("body", "String.custom", randomText(r, 5))
		m.SetAttribute("key", "Binary", randomBase64(r, 1+r.IntN(20)))
		m.SetAttribute("n", "Number", fmt.Sprint(1+r.IntN(1000)))
	}
	return m
}

// exportAll returns the export of all queues, and its messages by queue.
func (f *fixture) exportAll() (file string, byQueue map[string][]loadable) {
	f.t.Helper()
	file = f.request("GET", f.proxy.URL+"/api/messages.jsonl?queues=*", "")
	byQueue = map[string][]loadable{}
	for line := range strings.Lines(file) {
		var m struct {
			Queue string
			loadable
		}
		f.must(json.Unmarshal([]byte(line), &m))
		byQueue[m.Queue] = append(byQueue[m.Queue], m.loadable)
	}
	return file, byQueue
}

func TestSavingAndLoadingKeepsEveryMessage(t *testing.T) {
	t.Parallel()
	r := seedtest.New(t)
	queues := []string{"plain", "ordered.fifo", "secret", "secret.fifo"}
	types := []engine.ContentType{engine.ContentText, engine.ContentJSON, engine.ContentBytes}

	// Each server has its own key, so the file must have the plain text.
	start := func() *fixture {
		w := newFixture(t, server.Config{EncryptionKeys: newKeyFile(t)}, "subscriber")
		for _, name := range queues {
			w.run(piped(""), "create --tag queues:max-size=2MiB", name).wantExit(0)
			w.sqs("SetQueueAttributes", `{"QueueUrl":%q,"Attributes":{"SqsManagedSseEnabled":"%t"}}`, name, strings.HasPrefix(name, "secret"))
		}
		return w
	}
	source := start()

	want := map[string][]loadable{}
	for i := range 150 {
		size := 1 + r.IntN(3000)
		if i%25 == 0 {
			size += engine.ChunkBytes
		}
		name := queues[r.IntN(len(queues))]
		m := randomLoadable(r, types[i%len(types)], size)
		want[name] = append(want[name], m)

		send := apitypes.NewMessage{Content: m.Content, GroupID: &m.GroupID, TraceHeader: m.TraceHeader}
		if strings.HasSuffix(name, ".fifo") {
			send.DedupID = new(fmt.Sprint(i))
		}
		body, err := json.Marshal(apitypes.SendRequest{Messages: []apitypes.NewMessage{send}})
		source.must(err)
		source.request("POST", source.proxy.URL+"/api/queues/"+name+"/messages", string(body))
	}

	// Escaping makes this envelope larger than its queue allows.
	source.run(piped(""), "topic create news").wantExit(0)
	source.run(piped(""), "topic subscribe news subscriber").wantExit(0)
	source.run(piped(strings.Repeat(`"`, 200<<10)), "topic publish news").wantExit(0)
	file, saved := source.exportAll()
	want["subscriber"] = saved["subscriber"]

	target := start()
	target.sqs("SetQueueAttributes", `{"QueueUrl":"subscriber","Attributes":{"MaximumMessageSize":"262144"}}`)
	if envelopes := saved["subscriber"]; len(envelopes) != 1 || len(envelopes[0].Body) <= 256<<10 {
		t.Fatalf("the subscriber has %d messages, want one envelope above 256 KiB", len(envelopes))
	}
	target.run(piped(""), "send *", "--from", target.writeFile(file)).wantExit(0)

	_, loaded := target.exportAll()
	if diff := cmp.Diff(want, loaded, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("the loaded messages differ from the sent messages (-want +got):\n%.3000s", diff)
	}
}
