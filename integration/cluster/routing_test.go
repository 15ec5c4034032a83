//go:build postgres && external

package cluster

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"queues/integration/internal/request"
)

// startFakeNode starts a fake node that responds to every request with its own address.
func startFakeNode(t *testing.T, n int) {
	t.Helper()
	for _, port := range []string{":9324", ":9325"} {
		l, err := net.Listen("tcp", nodeHost(n)+port)
		check(t, err)
		s := &httptest.Server{
			Listener: l,
			Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				io.Copy(io.Discard, r.Body)
				io.WriteString(w, nodeHost(n))
			})},
		}
		s.Start()
		t.Cleanup(s.Close)
	}
}

// waysToName returns a request for each way in which a client names a queue or a topic.
func waysToName(t *testing.T, name string) map[string]*http.Request {
	t.Helper()
	queue := queueURL(name)
	send := request.Args{"QueueUrl": queue, "MessageBody": "b"}
	inPath := request.Args{"MessageBody": "b"}
	api := front + "/v1/projects/default/queues/" + name
	return map[string]*http.Request{
		"JSON":                    jsonCall(t, front, "SendMessage", send),
		"JSON as PHP writes it":   plain(t, "POST", front, `{"QueueUrl":"`+strings.ReplaceAll(queue, "/", `\/`)+`"}`),
		"JSON, then a large body": plain(t, "POST", front, `{"QueueUrl":"`+queue+`","MessageBody":"`+strings.Repeat("x", 100_000)+`"}`),
		"Query":                   queryCall(t, front, "SendMessage", send),
		"Query to another's path": queryCall(t, queueURL("other"), "SendMessage", send),
		"a query string":          plain(t, "GET", front+"/?Action=ReceiveMessage&QueueUrl="+url.QueryEscape(queue), ""),
		"the path":                queryCall(t, queue, "SendMessage", inPath),
		"the path with a slash":   queryCall(t, queue+"/", "SendMessage", inPath),
		"ElasticMQ's path":        queryCall(t, front+"/queue/"+name, "SendMessage", inPath),
		"the Queues API's queue":  plain(t, "GET", api, ""),
		"the Queues API's call":   plain(t, "POST", api+"/messages/receive", "{}"),
		"a topic":                 queryCall(t, front, "Publish", request.Args{"TopicArn": "arn:aws:sns:us-east-1:000000000000:" + name}),
	}
}

func TestRouting(t *testing.T) {
	startFakeNode(t, 1)
	startFakeNode(t, 2)
	startHAProxy(t, "haproxy.cfg")

	t.Run("a queue stays on one node", func(t *testing.T) {
		queues := map[string]int{}
		for i := range 60 {
			name := fmt.Sprint("jobs-", i)
			want := must(t, jsonCall(t, front, "ReceiveMessage", request.Args{"QueueUrl": queueURL(name)}))
			queues[want]++
			for way, r := range waysToName(t, name) {
				if got := must(t, r); got != want {
					t.Errorf("%s, named by %s, went to %s, want %s", name, way, got, want)
				}
			}
		}

		if queues[nodeHost(1)] < 15 || queues[nodeHost(2)] < 15 {
			t.Errorf("the nodes have these queues: %v, want about half each", queues)
		}
	})

	t.Run("other requests take turns", func(t *testing.T) {
		late := `{"MessageBody":"` + strings.Repeat("x", 100_000) + `","QueueUrl":"` + queueURL("jobs") + `"}`
		for _, c := range []struct {
			path string
			body string
		}{{"/", "{}"}, {"/", late}, {"/live/v1/acknowledge", "{}"}, {"/v1/projects/000000000000/queues", "{}"}} {
			nodes := map[string]int{}
			for range 40 {
				nodes[must(t, plain(t, "POST", front+c.path, c.body))]++
			}
			if len(nodes) != 2 {
				t.Errorf("%s with %d bytes went to %v, want both nodes", c.path, len(c.body), nodes)
			}
		}
	})
}
