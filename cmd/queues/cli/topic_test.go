package cli_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"queues/cmd/queues/server"
	"queues/engine/base/polltest"
	"queues/gateway/gatewaytest"
)

const ordersARN = "arn:aws:sns:us-east-1:000000000000:orders"

// sns calls the SNS API with members such as "Name=orders", and returns the status.
func (f *fixture) sns(action string, members ...string) int {
	f.t.Helper()
	form := url.Values{"Action": {action}, "Version": {"2010-03-31"}}
	for _, member := range members {
		name, value, _ := strings.Cut(member, "=")
		form.Set(name, value)
	}

	req, err := http.NewRequest(http.MethodPost, "http://"+f.app.Load().Addr(), strings.NewReader(form.Encode()))
	f.must(err)
	req.Close = true
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := f.proxy.Client().Do(req)
	f.must(err)
	return gatewaytest.ReadResponse(f.t, resp).StatusCode
}

// subscribeToOrders subscribes a queue for raw messages, with one more attribute.
func (f *fixture) subscribeToOrders(queue, attribute, value string) {
	f.t.Helper()
	status := f.sns("Subscribe", "TopicArn="+ordersARN, "Protocol=sqs", "Endpoint=arn:aws:sqs:us-east-1:000000000000:"+queue,
		"Attributes.entry.1.key=RawMessageDelivery", "Attributes.entry.1.value=true", "Attributes.entry.2.key="+attribute, "Attributes.entry.2.value="+value)
	if status != http.StatusOK {
		f.t.Fatalf("subscribing %s: got status %d, want 200", queue, status)
	}
}

func TestTopics(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "billing", "large", "dead")
	w.run(typed(""), "topic list").wantExit(0, "No topics yet", "queues topic create")
	w.sns("CreateTopic", "Name=orders")
	w.sns("CreateTopic", "Name=steps.fifo", "Attributes.entry.1.key=FifoTopic", "Attributes.entry.1.value=true")
	w.run(typed(""), "topic show orders").wantExit(0, "No subscribers")
	w.subscribeToOrders("billing", "FilterPolicy", `{"shop":["eu"]}`)
	w.subscribeToOrders("large", "FilterPolicy", `{"total":[{"numeric":[">",100]}]}`)
	w.subscribeToOrders("gone", "RedrivePolicy", `{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:dead"}`)
	w.subscribeToOrders("lost", "FilterPolicy", "{}")

	w.run(typed(""), "topic publish orders hello --dry-run -a shop=us --number total=101").wantExit(0).wantGolden("publish-dry-run")
	w.wantVisible("large", 0)
	w.run(typed(""), "topic publish orders hello -a shop=us --number total=101").wantExit(0, "Published to orders: MessageId", "queue large: delivered.")
	var published struct{ Outcomes []struct{ Result string } }
	w.run(piped("two\nlines\u009b"), "topic publish -a shop=eu --subject s "+ordersARN).wantExit(0, "The copy for queue lost was dropped.").decode(&published)
	if len(published.Outcomes) != 4 {
		t.Errorf("queues topic publish printed the outcomes %v, want four", published.Outcomes)
	}
	w.run(piped("second\n"), "topic publish orders -a shop=eu").wantExit(0)
	if got := w.receive("billing"); len(got) != 2 || got[1].Body != "second\n" {
		t.Errorf("billing has %v, want standard input as it was", got)
	}

	w.run(typed(""), "topic list").wantExit(0).wantGolden("topics")
	w.run(typed(""), "topic show orders").wantExit(0).wantGolden("topic")
	w.run(typed(""), "topic show orders --recent -n 2").wantExit(0).wantGolden("topic-recent")
	for line, want := range map[string]int{"topic list": 2, "topic show orders": 1, "topic show orders --recent": 3, "list": 3} {
		if got := w.run(piped(""), line).wantExit(0).out.String(); strings.Count(got, "}\n") != want {
			t.Errorf("%s: want %d lines of JSON, got\n%s", line, want, got)
		}
	}
	w.run(typed(""), "list").wantExit(0, "1 topic needs attention", "! Topic orders: Messages go to the dead-letter queue dead")
	w.run(typed(""), "show large").wantExit(0, "topic orders (with a filter)")
	w.run(typed(""), "show dead").wantExit(0, "topic orders for queue gone")
	w.run(typed(""), "topic update orders --dismiss").wantExit(0, "Dismissed")
	w.run(typed(""), "topic update orders --dismiss").wantExit(1, "no notice about lost copies")

	w.run(typed(""), "topic publish steps.fifo m --group g --dedup d").wantExit(0, "The topic has no subscribers.")
	w.run(typed(""), "topic publish steps.fifo m --group g --dedup d").wantExit(0, "is a duplicate of")
	w.run(piped("\xff"), "topic publish orders").wantExit(1, "UTF-8")
	checkHintsAboutTopics(w)
	checkCallsOfSNS(w)
}

func checkHintsAboutTopics(w *fixture) {
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"send orders m", 1, `orders is a topic. "queues topic publish orders"`},
		{"send " + ordersARN + " m", 2, `orders is a topic. "queues topic publish orders"`},
		{"show orders", 1, `"queues topic show orders"`},
		{"consumer show orders", 1, `"queues topic show orders"`},
		{"consumer create orders --url https://example.com", 1, `"queues topic subscribe"`},
		{"consumer delete orders --yes", 1, `"queues topic unsubscribe"`},
		{"topic publish billing m", 1, `billing is a queue. "queues send billing"`},
		{"topic publish arn:aws:sqs:us-east-1:000000000000:billing m", 2, "billing is a queue."},
		{"topic publish a/b m", 2, "not the name or ARN of a topic"},
		{"topic publish steps m", 1, "Did you mean steps.fifo?"},
		{"topic publish steps.fifo m", 1, "--group"},
		{"topic publish steps.fifo m --group g", 1, "--dedup"},
		{"topic show orders --region eu-west-1", 1, "There are other topics with --region us-east-1"},
		{"topic show " + ordersARN + " --region eu-west-1", 2, "ARN specifies us-east-1"},
	} {
		w.run(typed(""), c.line).wantExit(c.code, c.want)
	}
}

// checkCallsOfSNS follows calls from the SNS API into the list of recent calls.
func checkCallsOfSNS(w *fixture) {
	w.sns("Publish", "TopicArn="+ordersARN, "Message=m")
	w.sns("Publish", "TopicArn="+ordersARN+"-none", "Message=m")
	w.run(piped(""), "topic show orders").wantExit(0, `"publishers":{"clients":[{`, `"program":"Go-http-client/1.1"`)

	type row struct {
		Topic    string
		Queue    string
		Hint     string
		Messages int
	}
	byTopic := map[string]row{}
	polltest.Until(w.t, "both calls", func() bool {
		resp, err := w.proxy.Client().Get(w.proxy.URL + "/api/calls?find=publish")
		w.must(err)
		var list struct{ Calls []row }
		w.must(json.Unmarshal([]byte(gatewaytest.ReadResponse(w.t, resp).Text), &list))
		for _, c := range list.Calls {
			byTopic[c.Topic] = c
		}
		return len(list.Calls) == 2
	})
	if byTopic["orders"] != (row{Topic: "orders", Messages: 1}) || !strings.HasPrefix(byTopic["orders-none"].Hint, "The topic orders-none does not exist") {
		w.t.Errorf("got the calls %+v, want one message for orders and a hint for orders-none", byTopic)
	}
}
