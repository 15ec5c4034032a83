package dev

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"queues/gateway/awsapi"
)

func TestForwardRejectsOtherWebsites(t *testing.T) {
	t.Parallel()
	const app = "http://localhost:3000"
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "*")
		io.WriteString(w, "from the target")
	}))
	t.Cleanup(target.Close)
	c := devLike(t, awsapi.LocalStack)
	c.Forward = []string{target.URL}
	c.AllowOrigin = []string{app}
	s := transcribe(t, c)

	s.expect("--allow-origin", "POST /files a", "Origin: https://evil.example")
	s.expect("403 ", "OPTIONS /files/a", "Origin: https://evil.example", "Access-Control-Request-Method: PUT")
	s.expect("403 ", "GET /files/a", "Sec-Fetch-Site: cross-site", "Referer: https://evil.example/")
	// After DNS rebinding, the page and the server have the same origin.
	s.expect("403 ", "PUT /files/a a", "Host: evil.example", "Origin: http://evil.example")
	s.expect("403 ", "GET /", "Host: files.s3.evil.example")
	s.expect("403 ", "GET /", "Host: evil.example", signedFor("s3"), "Accept-Encoding: gzip, deflate")

	s.expect("from the target", "GET /a", "Host: files.s3.localhost.localstack.cloud")
	s.expect("from the target", "GET /files/a", "Sec-Fetch-Site: none")
	s.expect("from the target", "GET /files/a.png", "Sec-Fetch-Site: same-site", "Referer: "+app+"/gallery")

	upload, err := http.NewRequest(http.MethodPut, "http://"+s.Addr()+"/files/a", nil)
	noErrors(t, err)
	upload.Header.Set("Origin", app)
	response, err := target.Client().Do(upload)
	noErrors(t, err)
	defer response.Body.Close()
	if got := response.Header.Values("Access-Control-Allow-Origin"); len(got) != 1 || got[0] != app {
		t.Errorf("got the allowed origins %q, want only %s", got, app)
	}
}

func TestBucketCORSRulesAdmitWebsites(t *testing.T) {
	t.Parallel()
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.RequestURI == "/uploads?cors" || r.Host+r.RequestURI == "uploads.s3.localhost/?cors" {
			io.WriteString(w, "<CORSConfiguration><CORSRule><AllowedOrigin>https://*.shop.example</AllowedOrigin><AllowedHeader>x-amz-*</AllowedHeader>"+
				"<AllowedMethod>GET</AllowedMethod><AllowedMethod>PUT</AllowedMethod></CORSRule></CORSConfiguration>")
		}
	}))
	t.Cleanup(target.Close)
	c := devLike(t, awsapi.LocalStack)
	c.Forward = []string{target.URL}
	s := transcribe(t, c)
	const shop = "Origin: https://www.shop.example"
	const asksToPut = "Access-Control-Request-Method: PUT"
	s.expect("200", "OPTIONS /uploads/a", shop, asksToPut, "Access-Control-Request-Headers: X-Amz-Date, x-amz-acl")
	s.expect("200", "PUT /uploads/a", shop, signedFor("s3")+", Signature=0")
	s.expect("200", "PUT /a", shop, "Host: uploads.s3.localhost")
	s.expect("200", "GET /uploads/a.png", "Sec-Fetch-Site: cross-site", "Referer: https://www.shop.example/cart")

	s.expect("403 ", "OPTIONS /uploads/a", shop, asksToPut, "Access-Control-Request-Headers: other")
	s.expect("403 ", "PUT /uploads/a", "Origin: https://www.shop.example.evil.example")
	s.expect("403 ", "GET /uploads/a", "Host: evil.example")
	s.expect("403 ", "DELETE /uploads/a", shop)
	s.expect("403 ", "GET /private/a", shop)
	s.expect("403 ", "GET /uploads/../private/a", shop)
	s.expect("403 ", "GET /uploads/a", shop, "Host: private.localhost")
	s.expect("403 ", "PUT /uploads/a", shop, "X-Amz-Copy-Source: private/a")
	s.expect("403 ", "PUT /uploads/a", shop, signedFor("lambda"))
	s.expect("403 ", "PUT /uploads/a", shop, "Authorization: /s3/aws4_request Credential=a/b/c/lambda/aws4_request")
	s.expect("403 ", "GET /moto-api/data.json", shop, "Host: uploads.s3.localhost")
	s.expect("403 ", "PUT /uploads/?notification", shop)
	s.expect("403 ", "PUT /?replication", shop, "Host: uploads.s3.localhost")
}

func TestForwardedPagesDoNotShareTheServersOrigin(t *testing.T) {
	t.Parallel()
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header()["Content-Type"] = r.Header["Accept"]
	}))
	t.Cleanup(target.Close)
	c := devLike(t, awsapi.LocalStack)
	c.Forward = []string{target.URL}
	s := transcribe(t, c)
	for contentType, want := range map[string]bool{
		"text/html": true, "image/svg+xml": true, "video/a+xml": true, "application/pdf, text/html": true, "": true,
		"application/pdf": false, "video/mp4": false,
	} {
		request, err := http.NewRequest(http.MethodGet, "http://"+s.Addr()+"/files/a", nil)
		noErrors(t, err)
		request.Header.Set("Accept", contentType)
		response, err := target.Client().Do(request)
		noErrors(t, err)
		response.Body.Close()
		policy := response.Header.Get("Content-Security-Policy")
		if got := strings.HasPrefix(policy, "sandbox") && !strings.Contains(policy, "allow-same-origin"); got != want {
			t.Errorf("%q: got the policy %q, want a sandbox: %v", contentType, policy, want)
		}
	}
}

func TestForwardWarnsThatEventsCannotArrive(t *testing.T) {
	t.Parallel()
	target := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(target.Close)
	c := devLike(t, awsapi.LocalStack)
	c.Forward = []string{target.URL}
	s := transcribe(t, c)
	s.expect("200", "PUT /files?notification", signedFor("s3"))
	s.waitOutput(t, `bucket notifications will not arrive" advice="use the queues-dev image`)
	s.expect("200", "POST / {}", signedFor("events"), "X-Amz-Target: AWSEvents.PutTargets")
	s.waitOutput(t, "EventBridge rules will not arrive")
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
	c.AllowOrigin = []string{"http://localhost:3000"}
	s := transcribe(t, c)
	s.expect("s3 for", "PUT /files/a%20b a", signedFor("s3"))
	s.expect("s3 for files.s3.localhost", "GET /", "Host: files.s3.localhost")
	s.expect("s3 for", "GET /files//a%2Fb?AWSAccessKeyId=a;b", "Origin: http://localhost:3000")
	s.expect("rest for", "POST / {}", signedFor("kms"), "X-Amz-Target: TrentService.ListKeys")
	s.expect("<ListQueuesResult", "GET /?Action=ListQueues")
	s.expect(`"services": {"s3": "running", "sns"`, "GET /_localstack/health")
	mu.Lock()
	defer mu.Unlock()
	for _, want := range []string{"s3 PUT /files/a%20b a", "s3 GET /files//a%2Fb?AWSAccessKeyId=a;b ", "rest POST / {}"} {
		if !slices.Contains(seen, want) {
			t.Errorf("got %q, want %q among them", seen, want)
		}
	}
}

func TestForwardToAServerThatIsDown(t *testing.T) {
	t.Parallel()
	c := devLike(t, awsapi.LocalStack)
	c.Forward = []string{"s3=http://127.0.0.1:1"}
	s := transcribe(t, c)
	s.expect("502 application/xml", "GET /files/a", signedFor("s3"))
	s.expect(`"services": {"sns"`, "GET /_localstack/health")
	wantExit(t, 2, "unknown flag --forward", "serve", "--forward", c.Forward[0])
	wantExit(t, 2, "remove the access keys", "dev", "--forward", c.Forward[0], "--keys", "keys.yaml")
}
