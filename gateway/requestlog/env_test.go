package requestlog_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"queues/compat"
	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/store/storetest"
	"queues/gateway/gatewaytest"
	"queues/gateway/requestlog"
)

var home = engine.Namespace{Account: "000000000000", Region: "us-east-1"}

// env is the SQS API over a store in memory, with a log of calls.
type env struct {
	*requestlog.Log
	t      *testing.T
	clock  *storetest.ManualClock
	engine *engine.Engine
	front  http.Handler
}

func newEnv(t *testing.T, o gatewaytest.Options) *env {
	clock := storetest.NewManualClock(time.Date(2026, 3, 4, 3, 0, 0, 0, time.UTC))
	e := enginetest.New(t, enginetest.Options{Engine: engine.Options{Clock: clock}}).Engine
	o.Service = compat.New(e)
	o.Calls = requestlog.New(clock)
	return &env{Log: o.Calls, t: t, clock: clock, engine: e, front: gatewaytest.New(o)}
}

// request builds an SQS request from the caller by, which is "key" or "key@region". members is a JSON
// object without its braces.
func request(by, action, members string) *http.Request {
	key, region, _ := strings.Cut(by, "@")
	r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader("{"+members+"}"))
	r.Header.Set("Content-Type", "application/x-amz-json-1.0")
	r.Header.Set("X-Amz-Target", "AmazonSQS."+action)
	r.Header.Set("User-Agent", "Boto3/1.40.0 md/Botocore#1.40.0")
	r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+key+"/20260304/"+cmp.Or(region, home.Region)+"/sqs/aws4_request")
	return r
}

func (e *env) serve(r *http.Request) string {
	w := httptest.NewRecorder()
	e.front.ServeHTTP(w, r)
	return w.Body.String()
}

func url(queue string) string { return `"QueueUrl":"http://localhost/000000000000/` + queue + `"` }

func (e *env) do(by, action, queue string, members ...string) string {
	return e.serve(request(by, action, strings.Join(append(members, url(queue)), ",")))
}

func (e *env) create(name, attributes string) engine.QueueID {
	e.t.Helper()
	answer := e.serve(request("admin", "CreateQueue", fmt.Sprintf(`"QueueName":%q,"Attributes":{%s}`, name, attributes)))
	q, err := e.engine.Open(e.t.Context(), engine.Principal{}, engine.ActionFind, engine.QueueName{Namespace: home, Name: name})
	if err != nil {
		e.t.Fatalf("opening the queue %s: %v; CreateQueue returned %s", name, err, answer)
	}
	return q.ID
}

// receive receives a message, and returns its ID and its receipt handle as a JSON member.
func (e *env) receive(by, queue string) (engine.MessageID, string) {
	e.t.Helper()
	var out struct {
		Messages []struct {
			MessageID     string
			ReceiptHandle string
		}
	}
	answer := e.do(by, "ReceiveMessage", queue)
	if err := json.Unmarshal([]byte(answer), &out); err != nil || len(out.Messages) != 1 {
		e.t.Fatalf("ReceiveMessage(%s) = %s, want one message", queue, answer)
	}
	return engine.MessageID(uuid.MustParse(out.Messages[0].MessageID)), `"ReceiptHandle":"` + out.Messages[0].ReceiptHandle + `"`
}

// advice returns the advice for the latest call.
func (e *env) advice() string {
	return e.Recent()[0].Advice(e.places)
}

func (e *env) places(name string, _ bool) []engine.Namespace {
	places, _ := e.engine.Namespaces(e.t.Context(), name, 10)
	return places
}

// trace begins a request without an API.
func (e *env) trace(name string, action engine.Action, queue engine.QueueID) *requestlog.Trace {
	t := e.Begin(requestlog.Who{Name: name})
	t.Opened(action, engine.QueueName{}, &engine.Queue{ID: queue})
	return &t
}

func idOf(n int) [16]byte { return [16]byte{1, byte(n), byte(n >> 8), byte(n >> 16)} }

func wantEqual[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := gocmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}
