package dev

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/gateway/awsapi"
)

func TestForwardWarnsThatEventsCannotArrive(t *testing.T) {
	t.Parallel()
	target := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(target.Close)
	c := devLike(t, awsapi.LocalStack)
	c.Forward = []string{target.URL}
	s := run(t, c)
	s.WantResponse(t, "200", "PUT /files?notification", servertest.SignedFor("s3"))
	s.AwaitOutput(t, `bucket notifications will not arrive" advice="use the queues-dev image`)
	s.WantResponse(t, "200", "POST / {}", servertest.SignedFor("events"), "X-Amz-Target: AWSEvents.PutTargets")
	s.AwaitOutput(t, "EventBridge rules will not arrive")
}

func TestForward(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var seen []string
	target := func(name string) string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			mu.Lock()
			defer mu.Unlock()
			seen = append(seen, fmt.Sprint(name, " ", r.Method, " ", r.RequestURI, " ", string(body)))
			fmt.Fprintf(w, `{"by": "%s for %s"}`, name, r.Host)
		}))
		t.Cleanup(server.Close)
		return server.URL
	}

	c := devLike(t, awsapi.LocalStack)
	c.Forward = []string{"s3=" + target("s3"), target("rest")}
	s := run(t, c)

	s.WantResponse(t, "s3 for", "PUT /files/a%20b a", servertest.SignedFor("s3"))
	s.WantResponse(t, "s3 for files.s3.localhost", "GET /", "Host: files.s3.localhost")
	s.WantResponse(t, "s3 for", "GET /files//a%2Fb?AWSAccessKeyId=a;b")

	s.WantResponse(t, "rest for", "POST / {}", servertest.SignedFor("kms"), "X-Amz-Target: TrentService.ListKeys")
	s.WantResponse(t, "rest for", "GET /_aws/ses?email=a")
	s.WantResponse(t, "rest for", "PUT /_ministack/cfn-response/token {}")
	s.WantResponse(t, "rest for", "PUT /_ministack/cfn-signal/token {}")

	s.WantResponse(t, "This is Queues", "POST /_ministack/reset", "Host: files.s3.localhost")
	s.WantResponse(t, "<ListQueuesResult", "GET /?Action=ListQueues")
	s.WantResponse(t, `"services": {"s3": "running", "sns"`, "GET /_localstack/health")

	mu.Lock()
	defer mu.Unlock()
	for _, want := range []string{"s3 PUT /files/a%20b a", "s3 GET /files//a%2Fb?AWSAccessKeyId=a;b ", "rest POST / {}"} {
		if !slices.Contains(seen, want) {
			t.Errorf("the targets received %q, want %q among them", seen, want)
		}
	}
}

func TestForwardToAServerThatIsDown(t *testing.T) {
	t.Parallel()
	c := devLike(t, awsapi.LocalStack)
	c.Forward = []string{"s3=http://127.0.0.1:1"}
	s := run(t, c)
	s.WantResponse(t, "502 application/xml", "GET /files/a", servertest.SignedFor("s3"))
	s.WantResponse(t, `"services": {"sns"`, "GET /_localstack/health")
	wantExit(t, 2, "unknown flag --forward", "serve", "--forward", c.Forward[0])
	wantExit(t, 2, "remove the access keys", "dev", "--forward", c.Forward[0], "--keys", "keys.yaml")
}
