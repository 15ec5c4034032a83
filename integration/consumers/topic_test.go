//go:build external

package consumers

import (
	"net/http"
	"strings"
	"testing"

	"queues/gateway/gatewaytest"
)

func TestHandlersGetTheEventsOfATopic(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	writeFiles(t, folder, map[string]string{
		"node.mjs":   `export const handler = async (e, c) => console.log(c.functionName, "got", e.Records[0].Sns.Message, e.Records[0].Sns.Subject);`,
		"python.py":  "def handler(e, c):\n    print(c.function_name, 'got', e['Records'][0]['Sns']['Message'], e['Records'][0]['Sns']['Subject'])\n",
		"module.mjs": `export async function queue() {}`,
	})
	server := startDev(t, folder)

	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	call := func(form string) {
		form = "Version=2010-03-31&TopicArn=arn:aws:sns:eu-west-1:000000000000:t&" + form
		resp, err := client.Post(server.URL(), "application/x-www-form-urlencoded", strings.NewReader(form))
		if err != nil {
			t.Fatal(err)
		}
		if answer := gatewaytest.ReadResponse(t, resp); answer.StatusCode != http.StatusOK {
			t.Fatalf("the SNS call returned %s with status %d, want 200", answer.Text, answer.StatusCode)
		}
	}

	call("Action=CreateTopic&Name=t")
	for name, c := range map[string]struct {
		handler string
		want    string
	}{
		"a": {"node.handler", "a got hello null"},
		"b": {"python.handler", "b got hello None"},
		"c": {"module.queue", "a queue handler cannot take the event of a topic"},
	} {
		call("Action=Subscribe&Protocol=lambda&Endpoint=arn:aws:lambda:eu-west-1:000000000000:function:" + name)
		call("Action=Publish&Message=hello")
		startIn(t, folder, "run", name, "--topics", "--table", "--handler", c.handler, "--server", server.Addresses().Admin).awaitOutput(c.want, "topic t")
	}
}
