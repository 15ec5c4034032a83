package rest

import (
	"path"
	"strings"
	"testing"
	"testing/synctest"

	"queues/engine"
)

func TestEveryProjectRouteRequiresAuthentication(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	q := e.create(`{"name":"q"}`)
	fill := strings.NewReplacer("{project}", account, "{queue}", path.Base(q), "{redrive}", "r")
	bodies := map[string]string{
		"CreateQueue":                `{"name":"q"}`,
		"TagQueue":                   `{"tags":{"k":"v"}}`,
		"PutPolicy":                  "{}",
		"AcknowledgeMessagesInQueue": `{"receiptHandle":"h"}`,
		"ChangeVisibilityInQueue":    `{"receiptHandle":"h","visibilityTimeoutSeconds":0}`,
	}

	for _, to := range routes {
		url := fill.Replace(to.path)
		if url == to.path {
			continue
		}
		if to.action == "UntagQueue" {
			url += "?key=k"
		}
		e.as("").call(to.method, url, bodies[to.action]).wantError(401, "unauthenticated").wantHeader("WWW-Authenticate", "Bearer")
		e.as("revoked").call(to.method, url, bodies[to.action]).wantError(401, "unauthenticated")
		e.as("s3:GetObject").call(to.method, url, bodies[to.action]).wantError(403, "access_denied")
	}
}

func TestLongPollGetsNoMessageAfterAccessIsRevoked(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := setup{keys: true}.start(t)
		q := e.create(`{"name":"q","receiveWaitSeconds":20}`)
		done := make(chan struct{})
		go func() {
			defer close(done)
			e.receive(q, "").want(200, "messages", "[]")
		}()
		synctest.Wait()

		e.call("PUT", q+"/policy", `{"Statement":{"Effect":"Deny","Principal":"*","Action":"sqs:ReceiveMessage","Resource":"*"}}`).want(200)
		e.send(q, `{"body":"secret"}`).want(200)
		<-done

		e.call("GET", q+"/counts", "").want(200, "visible", 1)
	})
}

func TestHandleWorksAfterAccessIsRevoked(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	q := e.create(`{"name":"q"}`)
	handle := e.inFlightHandle(q)
	e.call("PUT", q+"/policy", `{"Statement":{"Effect":"Deny","Principal":"*","Action":"*","Resource":"*"}}`).want(200)
	e.call("POST", q+"/messages/acknowledge", `{"receiptHandle":`+handle+`}`).wantError(403, "access_denied")
	e.as("").call("POST", liveVisibility, `{"receiptHandle":`+handle+`,"visibilityTimeoutSeconds":60}`).want(200)
	e.as("revoked").call("POST", liveAcknowledge, `{"receiptHandle":`+handle+`}`).want(204)
}

func TestQueueShowsWhatItsReaderMaySee(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	q := e.create(`{"name":"q","tags":{"k":"v"}}`)
	e.as("sqs:ListQueues").call("GET", project+"?include=counts", "").
		want(200, "queues.0.name", "q", "queues.0.counts", nil, "queues.0.delaySeconds", nil, "queues.0.tags", nil)
	e.as("sqs:GetQueueAttributes").call("GET", q, "").want(200, "counts.visible", 0, "tags", nil)
	e.as("sqs:TagQueue").call("PUT", q+"/tags", `{"tags":{"a":"b"}}`).want(200, "tags", nil)
	e.as("sqs:GetQueueUrl").call("GET", project+"?name=q", "").want(200, "queues.0.id", path.Base(q))
	for _, name := range []string{"q", "none"} {
		e.as("queue:Send").call("GET", project+"?name="+name, "").wantError(403, "access_denied")
	}
	e.call("GET", "/v1/projects/111111111111/queues", "").wantError(403, "access_denied")
	e.call("POST", "/v1/projects/111111111111/queues", `{"name":"q"}`).wantError(403, "access_denied")
}

func TestMisplacedTokenIsNotRepeated(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	r := e.request("GET", project, "")
	r.Header.Set("Authorization", "AWS4-HMAC-SHA256 hunter2")
	if a := e.raw(r).wantError(401, "unauthenticated"); strings.Contains(a.Body.String()+e.log.String(), "hunter2") {
		t.Errorf("got the response %s and the log %q, want neither to contain the token hunter2", a.Body, e.log)
	}
}

func TestHandleFromSQSChangesNothingWithoutACredential(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	q := e.create(`{"name":"q"}`)
	e.call("POST", q+"/messages", `{"messages":[{"body":"a"}]}`).want(200)
	// SQS receives by this call, which gives a handle no permissions.
	name := engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Name: "q"}
	g, err := e.engine.Reopen(t.Context(), engine.ActionReceive, name, engine.QueueID{})
	if err != nil {
		t.Fatal(err)
	}
	res, err := g.Receive(t.Context(), engine.ReceiveParams{Max: 1})
	if err != nil {
		t.Fatal(err)
	}
	handle := `"` + res.Messages[0].Handle + `"`

	e.as("").call("POST", liveVisibility, `{"receiptHandle":`+handle+`,"visibilityTimeoutSeconds":60}`).wantError(403, "access_denied")
	e.as("").call("POST", liveAcknowledge, `{"receiptHandle":`+handle+`}`).wantError(403, "access_denied")
}

func TestHandleAllowsNoMoreThanItsReceiverMay(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	q := e.create(`{"name":"q"}`)
	for more, want := range map[string][2]int{"": {403, 403}, "sqs:ChangeMessageVisibility": {200, 403}, "sqs:DeleteMessage": {403, 204}} {
		handle := e.as("sqs:SendMessage sqs:ReceiveMessage " + more).inFlightHandle(q)
		e.as("").call("POST", liveVisibility, `{"receiptHandle":`+handle+`,"visibilityTimeoutSeconds":60}`).want(want[0])
		e.as("").call("POST", liveAcknowledge, `{"receiptHandle":`+handle+`}`).want(want[1])
	}

	weak := e.as("sqs:SendMessage sqs:ReceiveMessage").inFlightHandle(q)
	strong := e.inFlightHandle(q)
	raised := strong[:5] + weak[5:] // the quote, the version and the permissions
	e.as("").call("POST", liveAcknowledge, `{"receiptHandles":[`+strong+`,`+weak+`,`+raised+`]}`).
		want(200, "results.0.ok", true, "results.1.error.code", "access_denied", "results.2.error.code", "receipt_handle_invalid")
	e.call("POST", q+"/messages/acknowledge", `{"receiptHandle":`+weak+`}`).want(204)
}
