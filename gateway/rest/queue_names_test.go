package rest

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"queues/compat"
	"queues/engine"
)

// createOverSQS creates a queue as SQS does, which allows a standard and a FIFO queue with the same base
// name.
func (e *env) createOverSQS(name string) {
	e.t.Helper()
	p := engine.CreateQueueParams{
		Name:     engine.QueueName{Namespace: engine.Namespace{Account: account, Region: "us-east-1"}, Name: name},
		Settings: compat.DefaultSettings(),
	}
	root, _ := ownerOf("*")
	if _, err := e.engine.CreateQueue(e.t.Context(), engine.Principal{Account: account, Identity: root.Principal}, p); err != nil {
		e.t.Fatal(err)
	}
}

// everyQueueRoute calls every route of a queue, and returns each response as formatted by say.
func (e *env) everyQueueRoute(queue string, say func(response) string) (answers []string) {
	fill := strings.NewReplacer("{project}", "default", "{queue}", queue, "{redrive}", "r")
	bodies := map[string]string{
		"SendMessages":               `{"messages":[{"body":"b","groupId":"g"}]}`,
		"TagQueue":                   `{"tags":{"k":"v"}}`,
		"AcknowledgeMessagesInQueue": `{"receiptHandle":"h"}`,
		"ChangeVisibilityInQueue":    `{"receiptHandle":"h","visibilityTimeoutSeconds":0}`,
		"CreateSubscription":         `{"endpoint":"https://example.com"}`,
	}
	for _, to := range routes {
		url := fill.Replace(to.path)
		if to.action == "UntagQueue" {
			url += "?key=k"
		}
		if strings.HasPrefix(to.path, queuePath) && to.action != "DeleteQueue" {
			answers = append(answers, to.action+" "+say(e.raw(e.request(to.method, url, bodies[to.action]))))
		}
	}
	return append(answers, say(e.raw(e.request("DELETE", project+"/"+queue, ""))))
}

func statusOf(a response) string {
	if a.Body.Len() == 0 {
		return fmt.Sprint(a.Code)
	}
	return fmt.Sprint(a.Code, " ", a.get("error.code"))
}

func errorOf(a response) string { return fmt.Sprint(a.Code, " ", a.get("error.message")) }

func wantSame(t *testing.T, got, want []string) {
	t.Helper()
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("the response for the name is %q, want %q", got[i], want[i])
		}
	}
}

func TestNameWorksWhereverTheSlugDoes(t *testing.T) {
	t.Parallel()
	for name, kind := range map[string]string{"q": "standard", "f": "fifo", "g.fifo": "fifo", "que_short": "standard"} {
		e := setup{keys: true}.start(t)
		slug := e.call("POST", project, `{"name":"other","type":"`+kind+`"}`).get("slug")
		e.create(`{"name":"` + strings.TrimSuffix(name, ".fifo") + `","type":"` + kind + `"}`)
		wantSame(t, e.everyQueueRoute(name, statusOf), e.everyQueueRoute(slug, statusOf))
	}
}

func TestQueueNameResolution(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create(`{"name":"orders","type":"fifo"}`)
	e.call("GET", project+"/orders", "").want(200, "type", "fifo")
	e.createOverSQS("orders")
	e.call("GET", project+"/orders", "").want(200, "type", "standard")
	e.call("GET", project+"/orders.fifo", "").want(200, "type", "fifo")

	far := e.call("POST", project+"?region=eu-west-1", `{"name":"far"}`).get("id")
	e.call("GET", project+"/far?region=eu-west-1", "").want(200, "id", far)
	for _, missing := range []string{project + "/far", project + "/far.fifo?region=eu-west-1", project + "/a.b", "/v1/projects/111111111111/queues/orders"} {
		e.call("GET", missing, "").wantError(404, "queue_not_found")
	}
}

func TestIDsAndSlugsTakePrecedenceOverNames(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	first := e.call("POST", project, `{"name":"first"}`)
	keys := []string{first.get("id"), first.get("slug"), strings.ReplaceAll(first.get("id"), "-", "")}
	for _, key := range keys {
		e.create(`{"name":"` + key + `"}`)
		e.call("GET", project+"/"+key, "").want(200, "name", "first")
	}

	wrapped := "x" + first.get("id") + "y"
	e.create(`{"name":"` + wrapped + `"}`)
	e.call("GET", project+"/"+wrapped, "").want(200, "name", wrapped)

	e.call("DELETE", project+"/first", "").want(204)
	for _, key := range keys {
		e.call("GET", project+"/"+key, "").wantError(404, "queue_not_found")
		e.call("POST", project, `{"name":"q",`+redriveTo(key)+`}`).wantError(400, "invalid_redrive")
	}
}

func TestNamesOfDeadLetterQueuesAndDestinations(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	const far = "?region=eu-west-1"
	e.create(`{"name":"dead","type":"fifo"}`)
	e.create(`{"name":"near","type":"fifo"}`)
	dead := e.call("POST", project+far, `{"name":"dead","type":"fifo"}`).get("id")

	q := e.call("POST", project+far, `{"name":"q","type":"fifo",`+redriveTo("dead")+`}`).want(201, "redrive.deadLetterQueue", dead).get("id")
	e.call("PATCH", project+"/"+q, `{`+redriveTo("dead.fifo")+`}`).want(200, "redrive.deadLetterQueue", dead)
	e.call("POST", project+far, `{"name":"standard",`+redriveTo("dead")+`}`).wantError(400, "invalid_redrive")
	for _, wrong := range []string{"near", "a b"} {
		e.call("PATCH", project+"/"+q, `{`+redriveTo(wrong)+`}`).wantError(400, "invalid_redrive")
		e.call("POST", project+"/"+dead+"/redrives", `{"destination":"`+wrong+`"}`).wantError(400, "invalid_redrive")
	}
	e.call("PATCH", project+"/"+q, `{`+redriveTo("q")+`}`).wantError(400, "invalid_redrive")
	e.call("POST", project+"/"+dead+"/redrives", `{"destination":"dead"}`).wantError(400, "invalid_redrive")
	e.call("POST", project+"/"+dead+"/redrives", `{"destination":"q"}`).want(202, "destination", q)
}

func TestNameDoesNotShowThatAQueueExists(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	stranger := e.as("s3:GetObject")
	e.create(`{"name":"q"}`)
	e.create(`{"name":"f","type":"fifo"}`)
	for _, name := range []string{"q", "f", "f.fifo"} {
		wantSame(t, stranger.everyQueueRoute(name, errorOf), stranger.everyQueueRoute("none", errorOf))
	}
	for _, name := range []string{"q", "none"} {
		stranger.call("POST", project, `{"name":"new",`+redriveTo(name)+`}`).wantError(403, "access_denied")
	}
}

func TestSuffixIsLeftOutOnlyWithPermissionForBothNames(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	const inspect = `{"Statement":{"Effect":"%s","Principal":"*","Action":"sqs:GetQueueAttributes","Resource":"*"}}`
	missing := errorOf(e.call("GET", project+"/f", "").wantError(404, "queue_not_found"))
	fifo := e.create(`{"name":"f","type":"fifo"}`)
	e.call("PUT", fifo+"/policy", fmt.Sprintf(inspect, "Deny")).want(200)
	if got := errorOf(e.call("GET", project+"/f", "")); got != missing {
		t.Errorf("GET of a denied queue without its suffix = %s, want the error for a missing queue: %s", got, missing)
	}

	// If "f" worked for this guest, its failure would later show that a standard queue was made.
	guest := e.as("s3:GetObject")
	e.call("PUT", fifo+"/policy", fmt.Sprintf(inspect, "Allow")).want(200)
	guest.call("GET", project+"/f", "").wantError(403, "access_denied")
	guest.call("GET", project+"/f.fifo", "").want(200, "id", path.Base(fifo))
}
