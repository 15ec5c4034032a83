package cli_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/server"
	"queues/gateway/gatewaytest"
)

// request makes an HTTP request that must succeed, and returns the body of the response.
func (f *fixture) request(method, url, body string) string {
	f.t.Helper()
	req, err := http.NewRequest(method, url, strings.NewReader(body))
	f.must(err)
	req.Close = true
	resp, err := f.proxy.Client().Do(req)
	f.must(err)
	got := gatewaytest.ReadResponse(f.t, resp)
	if got.StatusCode/100 != 2 {
		f.t.Fatalf("%s %s: got %d %s, want a success", method, url, got.StatusCode, got.Text)
	}
	return got.Text
}

// settableFields returns a message without the fields that the server assigns.
func (f *fixture) settableFields(message string) string {
	f.t.Helper()
	var fields map[string]any
	f.must(json.Unmarshal([]byte(message), &fields))
	settable := []string{"body", "contentType", "attributes", "attributeTypes", "groupId", "traceHeader"}
	maps.DeleteFunc(fields, func(name string, _ any) bool { return !slices.Contains(settable, name) })
	text, err := json.Marshal(fields)
	f.must(err)
	return string(text)
}

func TestAMessagePassesThroughEveryInterfaceUnchanged(t *testing.T) {
	t.Parallel()
	for contentType, body := range map[string]string{"text": "é", "json": "[1]", "bytes": "AP8="} {
		t.Run(contentType, func(t *testing.T) {
			t.Parallel()
			w := newFixture(t, server.Config{}, "a", "b", "c", "d")
			queuesAPI := "http://" + w.app.Load().Addr() + "/v1/projects/000000000000/queues/"
			adminAPI := w.proxy.URL + "/api/"
			want := w.settableFields(`{"body":"` + body + `","contentType":"` + contentType + `","groupId":"g","traceHeader":"Root=1",
				"attributes":{"b":"AP8=","s":"x"},"attributeTypes":{"b":"Binary","s":"String"}}`)
			check := func(source, message string) string {
				if diff := cmp.Diff(want, w.settableFields(message)); diff != "" {
					t.Fatalf("%s (-want +got):\n%s", source, diff)
				}
				return message
			}
			send := func(queueURL, message string) {
				w.request("POST", queueURL+"/messages", `{"messages":[`+w.settableFields(message)+`]}`)
			}

			send(adminAPI+"queues/a", want)
			message := check("export", w.request("GET", adminAPI+"queues/a/messages.jsonl", ""))

			send(queuesAPI+"b", message)
			var received struct{ Messages [1]json.RawMessage }
			w.must(json.Unmarshal([]byte(w.request("POST", queuesAPI+"b/messages/receive", "")), &received))
			message = check("Queues API", string(received.Messages[0]))

			w.run(piped(message), "send c --from -").wantExit(0)
			message = check("queues receive", w.run(piped(""), "receive c --json").wantExit(0).out.String())
			if contentType == "bytes" {
				return // topics accept only text
			}

			w.request("POST", adminAPI+"topics", `{"name":"t"}`)
			w.request("POST", adminAPI+"topics/t/subscriptions", `{"queue":"d","raw":true}`)
			w.request("POST", adminAPI+"topics/t/messages", w.settableFields(message))
			check("queues show", w.run(piped(""), "show d 1 --json").wantExit(0).out.String())
		})
	}
}
