package dev

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/gateway/awsapi"
)

const (
	allowedPage = "Origin: http://localhost:3000"
	foreignPage = "Origin: https://evil.example"
	shopPage    = "Origin: https://www.shop.example"
	// embedded marks the request of an element or link in a foreign page.
	embedded    = "Sec-Fetch-Site: cross-site"
	websiteHost = "Host: site.s3-website.localhost:4566"
	forwarded   = "200 text/plain got "
)

// signed returns a complete Authorization header.
func signed(service string) string { return servertest.SignedFor(service) + ", Signature=0" }

// bucketSettings has the buckets of the fake emulator, and their responses to GetBucketCors.
var bucketSettings = map[string]string{
	"private": "<Error><Code>NoSuchCORSConfiguration</Code></Error>",
	"site":    "<Error><Code>NoSuchCORSConfiguration</Code></Error>",
	"uploads": "<CORSConfiguration><CORSRule><AllowedOrigin>https://*.shop.example</AllowedOrigin><AllowedHeader>x-amz-*</AllowedHeader>" +
		"<AllowedMethod>GET</AllowedMethod><AllowedMethod>PUT</AllowedMethod></CORSRule></CORSConfiguration>",
	"open":       openBucket,
	"latest":     openBucket,
	"2015-03-31": openBucket,
}

const openBucket = "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedHeader>*</AllowedHeader><AllowedMethod>GET</AllowedMethod>" +
	"<AllowedMethod>PUT</AllowedMethod><AllowedMethod>POST</AllowedMethod><AllowedMethod>DELETE</AllowedMethod></CORSRule></CORSConfiguration>"

// fakeEmulator answers the gateway's questions about buckets, and describes every other request. Like the real
// emulators, it allows every origin.
func fakeEmulator(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Access-Control-Allow-Origin", "*")
	bucket := strings.Trim(r.URL.Path, "/")
	if bucket == "" {
		bucket, _, _ = strings.Cut(r.Host, ".")
	}
	asksSetting := r.Method == http.MethodGet && (r.URL.RawQuery == "cors" || r.URL.RawQuery == "website")
	switch {
	case !asksSetting:
		w.Header().Set("Content-Type", "text/plain")
		if accept := r.Header["Accept"]; accept != nil {
			w.Header()["Content-Type"] = accept
		}
		fmt.Fprintln(w, "got", r.Method, r.Host+r.RequestURI, r.Header.Get("Content-Type")+r.Header.Get("X-Forwarded-Host"))
	case r.Header["Authorization"] != nil: // the buckets are in another region than any signature
		io.WriteString(w, "<Error><Code>PermanentRedirect</Code></Error>")
	case bucketSettings[bucket] == "":
		io.WriteString(w, "<Error><Code>NoSuchBucket</Code></Error>")
	case r.URL.RawQuery == "cors":
		io.WriteString(w, bucketSettings[bucket])
	case bucket == "site":
		io.WriteString(w, "<WebsiteConfiguration><IndexDocument><Suffix>home.html</Suffix></IndexDocument></WebsiteConfiguration>")
	}
}

func forwardToFakeEmulator(t *testing.T) *running {
	t.Parallel()
	target := httptest.NewServer(http.HandlerFunc(fakeEmulator))
	t.Cleanup(target.Close)
	c := devLike(t, awsapi.LocalStack)
	c.Forward = []string{target.URL}
	c.AllowOrigin = []string{"http://localhost:3000"}
	return run(t, c)
}

// wantHeader compares all values of a response header, joined by commas.
func (r *running) wantHeader(t *testing.T, name, want, line string, headers ...string) {
	t.Helper()
	response, _ := r.SendLine(t, line, headers...)
	if got := strings.Join(response.Header.Values(name), ","); got != want || response.StatusCode != http.StatusOK {
		t.Errorf("%s %q: got %s with %s %q, want 200 with %q", line, headers, response.Status, name, got, want)
	}
}

func TestForeignPagesShowObjectsWithoutReadingThem(t *testing.T) {
	s := forwardToFakeEmulator(t)
	s.WantResponse(t, forwarded, "GET /private/a.gif", embedded)
	s.WantResponse(t, forwarded, "GET /private/a.gif?X-Amz-Credential=a%2F20270101%2Feu-west-1%2Fs3%2Faws4_request&response-content-type=image/gif", embedded)
	s.WantResponse(t, forwarded, "GET /a.gif", "Host: private.s3.localhost.localstack.cloud", "User-Agent: Mozilla/5.0")
	s.wantHeader(t, "Access-Control-Allow-Origin", "", "GET /private/a.gif", embedded)
	s.wantHeader(t, "Access-Control-Allow-Origin", "", "GET /private/a.gif") // a browser may cache the response
	s.wantHeader(t, "X-Content-Type-Options", "nosniff", "GET /private/.env", embedded)

	s.WantResponse(t, "403 ", "GET /private/.env?response-content-type=text/java%73cript;%", embedded)
	s.WantResponse(t, "403 ", "GET /private/", embedded)
	s.WantResponse(t, "403 ", "GET /private/a.gif", foreignPage)
	s.WantResponse(t, "--allow-origin", "POST /private a", foreignPage)
	s.WantResponse(t, "403 ", "OPTIONS /private/a", foreignPage, "Access-Control-Request-Method: PUT")
	for _, path := range []string{"/_aws/ses", "/restapis/a", "/tasks/a", "/_ministack/lambda-code/a", "/private/a?X-Amz-Credential=a/b/c/lambda/aws4_request"} {
		s.WantResponse(t, "403 ", "GET "+path, embedded)
	}
}

func TestForwardRejectsDNSRebinding(t *testing.T) {
	s := forwardToFakeEmulator(t)
	for host, path := range map[string]string{
		"evil.example":                            "/open/a",
		"open.s3.evil.example":                    "/a",
		"site.s3-website.evil.example":            "/a",
		"api.execute-api.evil.example":            "/stage/a",
		"url.lambda-url.evil.example":             "/",
		"localhost.localstack.cloud.evil.example": "/restapis/api/stage/_user_request_/a",
	} {
		s.WantResponse(t, "public name", "GET "+path, "Host: "+host)
		s.WantResponse(t, "public name", "GET "+path, "Host: "+host, signed("s3"), "Accept-Encoding: gzip, deflate")
		s.WantResponse(t, "public name", "PUT "+path, "Host: "+host, "Origin: http://"+host)
	}
	s.WantResponse(t, "a name in .local", "GET /private/a", "Host: evil.local", "Referer: http://evil.local/")
	s.WantResponse(t, forwarded, "GET /private/a", "Host: laptop.local")
}

func TestBucketCORSRulesAdmitWebsites(t *testing.T) {
	s := forwardToFakeEmulator(t)
	const asksToPut = "Access-Control-Request-Method: PUT"
	s.WantResponse(t, "200", "OPTIONS /uploads/a", shopPage, asksToPut, "Access-Control-Request-Headers: X-Amz-Date, x-amz-acl")
	s.WantResponse(t, forwarded, "PUT /uploads/a", shopPage, signed("s3"))
	s.WantResponse(t, forwarded, "PUT /a", shopPage, "Host: uploads.s3.localhost")
	s.WantResponse(t, forwarded, "PUT /uploads/a", shopPage, "X-Amz-Copy-Source: /uploads/b")
	s.wantHeader(t, "Access-Control-Allow-Origin", "https://www.shop.example", "GET /uploads/a", shopPage)
	s.WantResponse(t, "application/octet-stream", "PUT /uploads/a Action=CreateStack", shopPage, "Content-Type: application/x-www-form-urlencoded")

	s.WantResponse(t, "403 ", "OPTIONS /uploads/a", shopPage, asksToPut, "Access-Control-Request-Headers: other")
	s.WantResponse(t, "403 ", "PUT /uploads/a", "Origin: https://www.shop.example.evil.example")
	s.WantResponse(t, "403 ", "DELETE /uploads/a", shopPage)
	s.WantResponse(t, "403 ", "GET /private/a", shopPage)
	s.WantResponse(t, "403 ", "GET /uploads/a", shopPage, "Host: private.localhost")

	s.WantResponse(t, "403 ", "PUT /uploads/a", shopPage, "X-Amz-Copy-Source: private/a")
	s.WantResponse(t, "403 ", "PUT /uploads/a?x-amz-%43opy-source=private/a;", shopPage)
	s.WantResponse(t, "403 ", "PUT /uploads/?notification", shopPage)
	s.WantResponse(t, "403 ", "PUT /?replication", shopPage, "Host: uploads.s3.localhost")
	s.WantResponse(t, "403 ", "DELETE /open?policy", shopPage)
}

func TestNoPageReachesServicesThatRunCode(t *testing.T) {
	s := forwardToFakeEmulator(t)
	const bucketHost = "Host: open.s3.localhost"
	for _, request := range [][]string{
		{"POST /_ministack/reset", bucketHost},
		{"POST /%5Fministack/config", bucketHost, signed("s3")},
		{"PUT /_ministack/cfn-response/token", bucketHost},
		{"POST //moto-api/reset", bucketHost},
		{"POST /iceberg/v1/namespaces", bucketHost},
		{"POST /v2/email/outbound-emails", bucketHost},
		{"POST /restapis/api/stage/_user_request_/a", bucketHost},
		{"GET /open/../private/a"},
		{"GET /latest/api/token"},
		{"POST /2015-03-31/functions"},
		{"POST /2015-03-31/functions", signed("lambda")},
		{"POST /2015-03-31/functions", "Host: lambda.localhost"},
		{"POST /2015-03-31/functions", "Host: open.other.localhost"},
		{"POST /2020-05-31/function", signed("cloudfront")},
		{"POST /graphql", "Host: s3.appsync-api.localhost", signed("s3")},
		{"POST /", signed("glue"), "X-Amz-Target: AWSGlue.CreateJob"},
		{"POST /", signed("dynamodb"), "X-Amz-Target: AWSGlue.CreateJob"},
		{"POST /", signed("glue"), "X-Amz-Target: DynamoDB_20120810.ListTables"},
		{"POST /v1/apis", signed("dynamodb")},
		{"POST /", "X-Amz-Target: DynamoDBOther.Call"},
		{"PUT /open/a", signed("s3"), "X-Amz-Target: AWSGlue.CreateJob"},
		{"PUT /open/a", "Authorization: /s3/aws4_request Credential=a/b/c/lambda/aws4_request"},
		{"PUT /open/a?Action=CreateStack", signed("cloudformation")},
		{"PUT /_aws/ses Action=CreateStack", "Content-Type: application/x-www-form-urlencoded"},
		{"POST /_aws/execute-api/api/stage/a", "X-Amz-Target: AWSGlue.CreateJob"},
		{"POST /_aws/execute-api/%2F/a", signed("lambda")},
		{"POST /_aws/lambda-url/%2Fa", signed("lambda")},
		{"POST /restapis/%2F/a/_user_request_/", signed("lambda")},
		{"POST /_aws/execute-api/api/..%2F..%2F..%2F_ministack/reset"},
	} {
		for _, origin := range []string{foreignPage, allowedPage} {
			if got := s.Ask(t, request[0], append(request[1:], origin)...); !strings.HasPrefix(got, "40") {
				t.Errorf("%q from %s: got %s, want a refusal", request, origin, got)
			}
		}
	}
}

func TestAllowedPagesUseDataServices(t *testing.T) {
	s := forwardToFakeEmulator(t)
	for _, request := range [][]string{
		{"PUT /new-bucket", signed("s3")},
		{"PUT /private/a"},
		{"POST / {}", signed("dynamodb"), "X-Amz-Target: DynamoDB_20120810.ListTables"},
		{"POST / {}", "X-Amz-Target: AWSCognitoIdentityService.GetId"},
		{"POST / Action=SendEmail", signed("ses"), "Content-Type: application/x-www-form-urlencoded"},
		{"GET /_aws/ses"},
	} {
		s.wantHeader(t, "Access-Control-Allow-Origin", "http://localhost:3000", request[0], append(request[1:], allowedPage)...)
		s.WantResponse(t, "403 ", request[0], append(request[1:], foreignPage)...)
	}
	s.WantResponse(t, "200", "OPTIONS /new-bucket", allowedPage, "Access-Control-Request-Method: PUT")
	s.WantResponse(t, forwarded, "GET /private/a", "Sec-Fetch-Site: none")
	s.WantResponse(t, forwarded, "GET /_aws/ses", "Sec-Fetch-Site: none")
}

func TestPagesCallTheApplicationsAPIs(t *testing.T) {
	s := forwardToFakeEmulator(t)
	const local = "Host: localhost:4566"
	const functionHost = "Host: url.lambda-url.eu-west-1.localhost.localstack.cloud:4566"
	const form = "Content-Type: application/x-www-form-urlencoded"

	s.WantResponse(t, "got POST localhost:4566/_aws/execute-api/api/stage/a%2Fb?Action=c", "POST /restapis/api/stage/_user_request_/a%2Fb?Action=c d", local, foreignPage, form)
	s.WantResponse(t, "got OPTIONS localhost:4566/_aws/execute-api/api/stage/a", "OPTIONS /_aws/execute-api/api/stage/a", local, foreignPage, "Access-Control-Request-Method: PUT")
	s.WantResponse(t, "got GET localhost/_aws/execute-api/api/health api.execute-api.localhost", "GET /health", "Host: api.execute-api.localhost", embedded)
	s.WantResponse(t, "got POST localhost:4566/_aws/lambda-url/url/ ", "POST / Action=ListQueues", functionHost, form)
	s.WantResponse(t, "got POST localhost:4566/_aws/lambda-url/url/_ministack/reset", "POST /_ministack/reset", functionHost, foreignPage)

	// The API's own headers pass unchanged.
	s.wantHeader(t, "Access-Control-Allow-Origin", "*", "POST /", functionHost, allowedPage)
	s.wantHeader(t, "Access-Control-Allow-Credentials", "", "POST /", functionHost, foreignPage)
}

func TestWebsiteHostServesOnlyItsBucket(t *testing.T) {
	s := forwardToFakeEmulator(t)
	const ownPage = "Origin: http://site.s3-website.localhost:4566"
	s.WantResponse(t, "got GET localhost:4566/site/page ", "GET /page", websiteHost, embedded)
	s.WantResponse(t, "got GET localhost:4566/site/docs/home.html ", "GET /docs/", websiteHost)
	s.WantResponse(t, forwarded, "GET /app.js", "Host: site.s3-website.localhost.localstack.cloud", "Origin: http://site.s3-website.localhost.localstack.cloud")
	s.WantResponse(t, "403 ", "GET /page", websiteHost, foreignPage)

	// A script of the website can look like any other client.
	s.WantResponse(t, "got GET localhost:4566/site/home.html ", "GET /?Action=ListQueues", websiteHost, signed("sqs"))
	s.WantResponse(t, "got GET localhost:4566/site/home.html ", "GET /t/ENDPAAAAAAAAAAAAAAAA_a/?Action=ListQueues", websiteHost)
	s.WantResponse(t, "got GET localhost:4566/site/v1/queues ", "GET /v1/queues", websiteHost)
	s.WantResponse(t, "got GET localhost:4566/site/_aws/ses ", "GET /_aws/ses", websiteHost)
	s.WantResponse(t, "403 ", "GET /", websiteHost, "X-Amz-Target: AmazonSQS.ListQueues")
	s.WantResponse(t, "403 ", "GET /..%2Fprivate/a", websiteHost)
	s.WantResponse(t, "403 ", "GET /functions", "Host: 2015-03-31.s3-website.localhost")
	s.WantResponse(t, "405 ", "POST / {}", websiteHost, ownPage, "X-Amz-Target: AmazonSQS.ListQueues")
	s.WantResponse(t, "405 ", "PUT /page", websiteHost, ownPage)
}

func TestForwardedPagesDoNotShareTheServersOrigin(t *testing.T) {
	s := forwardToFakeEmulator(t)
	const policy = "Content-Security-Policy"
	const sandbox = "sandbox allow-scripts allow-forms allow-downloads"
	for contentType, want := range map[string]string{
		"text/html":                  sandbox,
		"image/svg+xml":              sandbox,
		"video/a+xml":                sandbox,
		"application/pdf, text/html": sandbox,
		"":                           sandbox,
		"application/pdf":            "",
		"video/mp4":                  "",
	} {
		s.wantHeader(t, policy, want, "GET /private/a", "Accept: "+contentType)
	}
	s.wantHeader(t, policy, sandbox, "GET /private/a", embedded)
	s.wantHeader(t, policy, sandbox, "GET /_aws/lambda-url/url/")
	s.wantHeader(t, policy, sandbox, "GET /a", "Host: private.s3-website.localhost") // it has no website configuration
	s.wantHeader(t, policy, "", "GET /a", websiteHost)
	s.wantHeader(t, policy, "", "GET /", "Host: url.lambda-url.us-east-1.localhost")
}
