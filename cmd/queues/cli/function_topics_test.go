package cli_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/server"
	"queues/gateway/gatewaytest"
)

// callOrders calls SNS about the topic "orders".
func callOrders(t *testing.T, address string, forms ...string) {
	t.Helper()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for _, form := range forms {
		form = "Version=2010-03-31&TopicArn=arn:aws:sns:us-east-1:000000000000:orders&" + form
		resp, err := client.Post("http://"+address, "application/x-www-form-urlencoded", strings.NewReader(form))
		if err != nil {
			t.Fatal(err)
		}
		if answer := gatewaytest.ReadResponse(t, resp); answer.StatusCode != http.StatusOK {
			t.Fatalf("POST %s returned %d %s, want 200", form, answer.StatusCode, answer.Text)
		}
	}
}

// publishToResize subscribes the function "resize" to a new topic, and publishes "a".
func publishToResize(t *testing.T, address string) {
	t.Helper()
	callOrders(t, address, "Action=CreateTopic&Name=orders",
		"Action=Subscribe&Protocol=lambda&Endpoint=arn:aws:lambda:us-east-1:000000000000:function:resize", "Action=Publish&Message=a")
}

const topicEventStart = `{"Records":[{"EventSource":"aws:sns"`

func TestFunctionOfTopicsNeedsNoDeclaration(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{TopicSignatures: new(false)})
	h := newHandler(t)
	publishToResize(t, w.app.Load().Addr())
	w.function(h, "resize").awaitOutput("add --topics").stop()
	w.function(h, "resize --topics --create").wantExit(2, "does not use a queue")
	w.function(h, "resize --topics --batch-size 2").wantExit(2, "one message at a time")
	w.function(h, "a.fifo --topics").wantExit(2, "function name must")

	p := w.function(h, "resize --topics --timeout 2m")
	for _, effect := range []string{"1 retried in 1 min (receive 1)", "(receive 2)", "1 dead-lettered or dropped: Broken"} {
		h.next(topicEventStart, `"Message":"a"`).answer(500, `{"errorType":"Broken"}`)
		p.awaitOutput(effect)
		w.clock.Advance(2 * time.Minute)
	}

	w.stop()
	w.start()
	callOrders(t, w.app.Load().Addr(), "Action=Publish&Message=b")
	h.next(`"Message":"b"`).answer(200, "null")
	p.awaitOutput("1 processed").stop("resize: running 1 process", "Up to 2 min", "subscribed to 1 topic: orders.", "#4  topic orders → completed")
	if said := p.out.String() + p.err.String(); uuid.MatchString(said) {
		t.Errorf("queues run printed\n%s\nwant no internal name of a backlog", said)
	}
}

func TestFunctionOfTheServerGetsItsTopicsToo(t *testing.T) {
	t.Parallel()
	const function = "functions: {resize: {timeout: 7}}"
	for _, declared := range []string{function, "queues: {jobs: {" + function + "}}"} {
		t.Run(declared, func(t *testing.T) {
			w := newFixture(t, server.Config{TopicSignatures: new(false), Declare: declared})
			h := newHandler(t)
			publishToResize(t, w.app.Load().Addr())
			w.function(h, "resize --topics --timeout 1").wantExit(2, "is a function of the server")
			p := w.function(h, "resize")
			h.next(topicEventStart).answer(200, "null")
			p.awaitOutput("1 processed").stop("7 s for each", "topic orders")
		})
	}
}

func TestDevRunsAFunctionWithoutAQueue(t *testing.T) {
	t.Parallel()
	h := newHandler(t)
	file := saveConfigFile(t, t.TempDir(), fmt.Sprintf("functions: {resize: {command: [%q, be-a-function, %q]}}\n", os.Args[0], h.URL))
	d := startDev(t, file, "--run-functions", "--no-topic-signatures")
	publishToResize(t, d.ports.Listen)
	h.next(topicEventStart).answer(200, "null")
	d.out.Wait(t, "topic orders → completed")
	if exported := d.call(http.MethodGet, "/api/file", ""); !strings.Contains(exported, `\nfunctions:\n  resize:`) {
		t.Errorf("GET /api/file returned %s, want the function resize", exported)
	}
}
