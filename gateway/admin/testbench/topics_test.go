package testbench_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

const (
	onTopic = "&TopicArn=arn:aws:sns:us-east-1:000000000000:news"
	publish = "Publish&Message=m" + onTopic
	queueIn = "arn:aws:sqs:us-east-1:000000000000:"
)

// sns posts a form that begins with the action.
func (e *env) sns(form string) response {
	w := httptest.NewRecorder()
	port(e.app.Addr()).ServeHTTP(w, e.request(http.MethodPost, "/", "application/x-www-form-urlencoded", "Action="+form))
	return response{t: e.t, call: form, status: w.Code, body: w.Body.String()}
}

func attribute(name, value string) string {
	return "&Attributes.entry.1.key=" + name + "&Attributes.entry.1.value=" + url.QueryEscape(value)
}

// wantNoText requires that the body has none of the texts.
func (r response) wantNoText(texts ...string) {
	r.t.Helper()
	for _, text := range texts {
		if strings.Contains(r.body, text) {
			r.t.Errorf("%.300s = %.2000s\nwant no %s", r.call, r.body, text)
		}
	}
}

func TestTopicWithFaultsHistoryAndReset(t *testing.T) {
	t.Parallel()
	e := start(t)
	e.fill("q")
	e.sns("CreateTopic&Name=news").want(200)
	e.sns("Subscribe&Protocol=sqs&Endpoint=" + queueIn + "q" + onTopic + attribute("RawMessageDelivery", "true")).want(200)

	e.call("POST /test/faults", `{"fault":"unavailable","topic":"news","count":1}`).want(200)
	e.call("POST /test/faults", `{"fault":"duplicate","queue":"q","count":1}`).want(200)
	e.sns(publish).want(503)
	e.sns(publish).want(200)

	e.wantCounts("q", "visible=2")
	e.call("GET /test/queues/q/history", "").want(200, `"sent":1,`, `"body":"m"`)

	for _, keeping := range []string{`{"keepQueues":true}`, `{"queue":"q"}`, `{"account":"111111111111"}`} {
		e.call("POST /test/reset", `{"queue":"q"}`).want(204)
		e.call("POST /test/reset", keeping).want(204)
		e.sns(publish).want(200)
		e.wantCounts("q", "visible=1")
	}
	e.call("POST /test/reset", "").want(204)
	e.sns(publish).want(404)
}

func TestFaultsDistinguishPublishFromSendMessage(t *testing.T) {
	t.Parallel()
	e := start(t)
	e.fill("news")
	e.sns("CreateTopic&Name=news").want(200)
	e.sns("Subscribe&Protocol=sqs&Endpoint=" + queueIn + "news" + onTopic + attribute("RawMessageDelivery", "true")).want(200)
	for _, test := range []struct {
		rule    string
		publish int
		send    int
		counts  string
	}{
		{`"unavailable","action":"PublishBatch"`, 503, 200, "visible=1"},
		{`"unavailable","topic":"arn:aws:sns:us-east-1:000000000000:news"`, 503, 200, "visible=1"},
		{`"unavailable","topic":"other*"`, 200, 200, "visible=2"},
		{`"unavailable","action":"SendMessage"`, 200, 503, "visible=1"},
		{`"unavailable","queue":"http://localhost/000000000000/news"`, 200, 503, "visible=1"},
		{`"duplicate","action":"Publish"`, 200, 200, "visible=3"},
	} {
		e.call("POST /test/faults", `{"fault":`+test.rule+`}`).want(200)
		e.sns(publish).want(test.publish)
		e.sqs("SendMessage", `{"QueueUrl":"news","MessageBody":"m"}`).want(test.send)
		e.wantCounts("news", test.counts)
		e.call("POST /test/reset", `{"keepQueues":true}`).want(204)
	}

	e.call("POST /test/faults", `{"fault":"lost_response","action":"Publish"}`).want(200)
	if resp, err := http.Post(e.app.LocalURL(), "application/x-www-form-urlencoded", strings.NewReader("Action="+publish)); err == nil {
		resp.Body.Close()
		t.Errorf("got status %d, want a closed connection", resp.StatusCode)
	}
	e.wantCounts("news", "visible=1")
}

func TestTopicEndpointWithTheClock(t *testing.T) {
	e := startFrozen(t)
	posts := make(chan string, 100)
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		posts <- string(body)
		if r.Header.Get("x-amz-sns-message-type") == "Notification" {
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	defer endpoint.Close()
	wantPosts := func(want int) {
		t.Helper()
		if len(posts) != want {
			t.Fatalf("got %d posts, want %d", len(posts), want)
		}
		for range want {
			<-posts
		}
	}

	subscribe := "Subscribe&Protocol=http&Endpoint=" + endpoint.URL + "/hush" + onTopic + attribute("RedrivePolicy", `{"deadLetterTargetArn":"`+queueIn+`dead"}`)
	e.sns("CreateTopic&Name=news").want(200)
	e.sns(subscribe).want(200)
	var invitation struct{ Token string }
	if err := json.Unmarshal([]byte(<-posts), &invitation); err != nil {
		t.Fatal(err)
	}
	id := regexp.MustCompile(`news:([^<]+)`).FindStringSubmatch(e.sns("ConfirmSubscription&Token=" + invitation.Token + onTopic).want(200).body)[1]

	// The run waits until the invitation is deleted.
	e.call(runClock, `{"timeout":"1m"}`).want(200)

	// No page shows the hidden queues, and no API reaches them.
	for _, path := range []string{"/api/queues", "/api/consumers", "/metrics"} {
		e.call("GET "+path, "").want(200).wantNoText("/backlogs", `"/topics"`, `queue="`+id, `"name":"`+id, "topic/"+id, "us-east-1:news")
	}
	backlog := "arn:aws:sqs:/backlogs:000000000000:" + id
	e.sqs("ReceiveMessage", `{"QueueUrl":%q}`, backlog).want(400)
	e.sqs("SetQueueAttributes", `{"QueueUrl":"q","Attributes":{"RedrivePolicy":%q}}`, `{"maxReceiveCount":1,"deadLetterTargetArn":"`+backlog+`"}`).want(400)
	e.sqs("StartMessageMoveTask", `{"SourceArn":%q,"DestinationArn":%q}`, queueIn+"dead", backlog).wantNoText("TaskHandle")
	e.call("GET /api/policy?arn="+backlog, "").want(404)
	e.call("GET /test/queues/"+id+"/history?region=/backlogs", "").want(400)

	// A fault for all queues spares the backlog, and a run ends at its dead letter.
	e.call("POST /test/faults", `{"fault":"duplicate"}`).want(200)
	e.sns(publish).want(200)
	e.call("DELETE /test/faults", "").want(204)
	e.call("POST /test/clock", `{"advance":"21s"}`).want(200)
	wantPosts(2)
	e.call(runClock, `{"limit":"1s"}`).want(417, "Topic subscription "+id+" has")
	e.call(runClock, `{"timeout":"1m"}`).want(200)
	wantPosts(2)
	e.wantCounts("dead", "visible=1")
}
