package gateway_test

import (
	"net/http"
	"strings"
	"testing"

	"queues/gateway/gatewaytest"
)

// Cross-site pages are rejected, with any method or headers. Our own pages and
// non-browser clients are served.
func TestCrossSite(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{AllowOrigins: []string{"https://app.example.com"}})
	own := "http://" + srv.Addr
	for name, test := range map[string]struct {
		headers [][2]string
		allowed bool
		cors    string
	}{
		"NoHeaders":           {nil, true, ""},
		"OwnOrigin":           {[][2]string{{"Origin", own}}, true, ""},
		"OwnOriginSameOrigin": {[][2]string{{"Origin", own}, {"Sec-Fetch-Site", "same-origin"}}, true, ""},
		"TypedAddress":        {[][2]string{{"Sec-Fetch-Site", "none"}}, true, ""},
		"Prefetch":            {[][2]string{{"Sec-Fetch-Site", "none"}, {"Sec-Purpose", "prefetch"}}, false, ""},
		"SameOriginImage":     {[][2]string{{"Sec-Fetch-Site", "same-origin"}}, true, ""},
		"OtherOrigin":         {[][2]string{{"Origin", "https://evil.example"}}, false, ""},
		"OtherPort":           {[][2]string{{"Origin", "http://127.0.0.1:1"}}, false, ""},
		"NullOrigin":          {[][2]string{{"Origin", "null"}}, false, ""},
		"EmptyOrigin":         {[][2]string{{"Origin", ""}}, false, ""},
		"OddScheme":           {[][2]string{{"Origin", "file://" + srv.Addr}}, false, ""},
		"TwoOrigins":          {[][2]string{{"Origin", own}, {"Origin", "https://evil.example"}}, false, ""},
		"CrossSiteImage":      {[][2]string{{"Sec-Fetch-Site", "cross-site"}}, false, ""},
		"SameSiteImage":       {[][2]string{{"Sec-Fetch-Site", "same-site"}}, false, ""},
		"UnknownSite":         {[][2]string{{"Sec-Fetch-Site", "next-door"}}, false, ""},
		"OwnOriginCrossSite":  {[][2]string{{"Origin", own}, {"Sec-Fetch-Site", "cross-site"}}, false, ""},
		"OtherOriginSameSite": {[][2]string{{"Origin", "https://evil.example"}, {"Sec-Fetch-Site", "same-origin"}}, false, ""},
		"Listed":              {[][2]string{{"Origin", "https://app.example.com"}}, true, "https://app.example.com"},
		"ListedCrossSite":     {[][2]string{{"Origin", "https://app.example.com"}, {"Sec-Fetch-Site", "cross-site"}}, true, "https://app.example.com"},
		"ListedOtherScheme":   {[][2]string{{"Origin", "http://app.example.com"}}, false, ""},
		"ListedAsPrefix":      {[][2]string{{"Origin", "https://app.example.com.evil.example"}}, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			get, err := http.NewRequestWithContext(t.Context(), http.MethodGet, own+"/?Action=GetQueueUrl&QueueName=q", nil)
			if err != nil {
				t.Fatal(err)
			}

			for method, r := range map[string]*http.Request{
				"GET":  get,
				"POST": srv.Form(t, "Action=GetQueueUrl&QueueName=q"),
				"JSON": srv.JSON(t, "GetQueueUrl", `{"QueueName":"q"}`),
			} {
				for _, h := range test.headers {
					r.Header.Add(h[0], h[1])
				}

				response := srv.Do(t, r)
				if allowed := response.StatusCode == 200; allowed != test.allowed {
					t.Errorf("%s = %d %s, want allowed: %t", method, response.StatusCode, response.Text, test.allowed)
				}
				if !test.allowed && (response.StatusCode != 403 || !strings.Contains(response.Text, "AccessDenied")) {
					t.Errorf("%s: got %d %s, want 403 AccessDenied", method, response.StatusCode, response.Text)
				}
				if got := response.Header.Get("Access-Control-Allow-Origin"); got != test.cors {
					t.Errorf("%s: Access-Control-Allow-Origin %q, want %q", method, got, test.cors)
				}
				if got := response.Header.Get("Vary"); got != "Origin" {
					t.Errorf("%s: Vary %q, want Origin", method, got)
				}
			}
		})
	}
}

// A preflight is answered for listed origins and rejected for all others.
func TestPreflight(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{AllowOrigins: []string{"https://app.example.com/"}})
	for name, test := range map[string]struct {
		origin  string
		headers string
		status  int
		allowed string
	}{
		"Listed":     {"https://app.example.com", "content-type,x-amz-target", 204, "content-type,x-amz-target"},
		"OddHeaders": {"https://app.example.com", "x: y", 204, ""},
		"LongList":   {"https://app.example.com", strings.Repeat("x", 3000), 204, ""},
		"Other":      {"https://evil.example", "content-type", 403, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, err := http.NewRequestWithContext(t.Context(), http.MethodOptions, "http://"+srv.Addr+"/", nil)
			if err != nil {
				t.Fatal(err)
			}
			r.Header.Set("Origin", test.origin)
			r.Header.Set("Access-Control-Request-Method", "POST")
			r.Header.Set("Access-Control-Request-Headers", test.headers)

			response := srv.Do(t, r)
			if response.StatusCode != test.status || response.Header.Get("Access-Control-Allow-Headers") != test.allowed {
				t.Errorf("OPTIONS = %d with the allowed headers %q, want %d and %q", response.StatusCode, response.Header.Get("Access-Control-Allow-Headers"), test.status, test.allowed)
			}
			if test.status == 204 && (response.Header.Get("Access-Control-Allow-Methods") != "GET, POST" || response.Header.Get("Access-Control-Allow-Origin") != test.origin) {
				t.Errorf("OPTIONS returned the headers %v, want them to allow \"GET, POST\" for %s", response.Header, test.origin)
			}
			if test.status != 204 && response.Header.Get("Access-Control-Allow-Origin") != "" {
				t.Errorf("Access-Control-Allow-Origin = %q for a rejected origin, want none", response.Header.Get("Access-Control-Allow-Origin"))
			}
		})
	}
}

// Without --allow-origin no response carries a CORS header.
func TestNoCORS(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{})
	r := srv.JSON(t, "ListQueues", "{}")
	r.Header.Set("Origin", "http://"+srv.Addr)

	response := srv.Do(t, r)
	for name := range response.Header {
		if strings.HasPrefix(name, "Access-Control-") {
			t.Errorf("the response has the header %s, want no CORS headers", name)
		}
	}
	if response.StatusCode != 200 {
		t.Errorf("ListQueues = %d %s, want 200", response.StatusCode, response.Text)
	}
}

// A pinned public URL is an origin of our own too.
func TestPublicOrigin(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{PublicURL: "https://mq.example.com/"})
	r := srv.JSON(t, "ListQueues", "{}")
	r.Header.Set("Origin", "https://mq.example.com")
	if response := srv.Do(t, r); response.StatusCode != 200 {
		t.Errorf("ListQueues = %d %s, want 200", response.StatusCode, response.Text)
	}
}

// DNS rebinding makes a foreign page same-origin, so only the public name is trusted.
func TestDNSRebindingIsRejected(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{PublicURL: "https://sqs.example.com"})
	for name, test := range map[string]struct {
		host    string
		headers map[string]string
		allowed bool
	}{
		"Rebound":           {"evil.example:9324", map[string]string{"Origin": "http://evil.example:9324"}, false},
		"ReboundSameOrigin": {"evil.example:9324", map[string]string{"Origin": "http://evil.example:9324", "Sec-Fetch-Site": "same-origin"}, false},
		"ReboundImage":      {"evil.example:9324", map[string]string{"Sec-Fetch-Site": "same-origin"}, false},
		"Localhost":         {"localhost:9324", map[string]string{"Origin": "http://localhost:9324"}, true},
		"BelowLocalhost":    {"sqs.localhost:9324", map[string]string{"Origin": "http://sqs.localhost:9324"}, true},
		"Address":           {"[::1]:9324", map[string]string{"Origin": "http://[::1]:9324"}, true},
		"PublicName":        {"sqs.example.com", map[string]string{"Origin": "https://sqs.example.com"}, true},
		"NoPage":            {"queues.internal:9324", nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := srv.Form(t, "Action=GetQueueUrl&QueueName=q")
			r.Host = test.host
			for k, v := range test.headers {
				r.Header.Set(k, v)
			}
			if response := srv.Do(t, r); (response.StatusCode == 200) != test.allowed {
				t.Errorf("GetQueueUrl = %d %s, want it served: %v", response.StatusCode, response.Text, test.allowed)
			}
		})
	}
}

// Over plain HTTP, a browser's GET has neither Origin nor Sec-Fetch-Site unless it goes to
// localhost. It is rejected all the same, and programs are served.
func TestBrowserRequestsWithoutOrigin(t *testing.T) {
	t.Parallel()
	const (
		list    = "GET /?Action=ListQueues HTTP/1.1\nHost: "
		browser = "\nUser-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko)\nAccept: text/html"
		typed   = " HTTP/1.1\nHost: localhost\nSec-Fetch-Site: none"
		signed  = "\nAuthorization: AWS4-HMAC-SHA256 Credential=k/20260101/us-east-1/sqs/aws4_request,SignedHeaders=host,Signature=0"
	)
	open := gatewaytest.Start(t, gatewaytest.Options{PublicURL: "http://sqs.example.com:9324", AllowOrigins: []string{"http://app.example.com"}})
	keyed := gatewaytest.Start(t, gatewaytest.Options{Signatures: oneKey})

	for name, test := range map[string]struct {
		server *gatewaytest.Server
		head   string
		want   int
	}{
		"Navigation":          {server: open, head: list + "evil.example:9324" + browser, want: 403},
		"NavigationToAddress": {server: open, head: list + "0.0.0.0:9324" + browser, want: 403},
		"NavigationToService": {server: open, head: list + "queues:9324" + browser, want: 403},
		"NavigationToOwnName": {server: open, head: list + "localhost.localstack.cloud:4566" + browser, want: 403},
		"NavigationSigned":    {server: open, head: "GET /?Action=ListQueues&AWSAccessKeyId=k HTTP/1.1\nHost: queues" + browser, want: 403},
		"NavigationWithKeys":  {server: keyed, head: list + "queues" + browser, want: 200}, // left to the authorizer, which this server lacks
		"Referred":            {server: open, head: list + "queues\nReferer: http://evil.example/", want: 403},
		"Rebound":             {server: open, head: list + "evil.example:9324", want: 403},
		"ReboundLookalike":    {server: open, head: list + "evillocalhost.localstack.cloud", want: 403},
		"ReboundTarget":       {server: open, head: "GET / HTTP/1.1\nHost: evil.example\nX-Amz-Target: AmazonSQS.ListQueues", want: 403},
		"ReboundAsSDK":        {server: open, head: list + "evil.example\nAccept-Encoding: gzip, deflate" + signed, want: 403},
		"ReboundWithRange":    {server: open, head: list + "evil.example\nAccept-Encoding: identity\nRange: bytes=0-" + signed, want: 403},
		"TypedRead":           {server: open, head: "GET /?Action=ListQueues" + typed, want: 200},
		"TypedChange":         {server: open, head: "GET /000000000000/q?%41ction=PurgeQueue" + typed, want: 403},
		"TypedBoth":           {server: open, head: "GET /000000000000/q?Action=ListQueues&Action=PurgeQueue" + typed, want: 403},
		"WelcomePage":         {server: open, head: "GET / HTTP/1.1\nHost: queues.shop" + browser, want: 200},
		"ListedPage":          {server: open, head: list + "queues.shop\nOrigin: http://app.example.com" + browser, want: 200},
		"CurlToService":       {server: open, head: list + "queues:9324", want: 200},
		"CurlToDockerHost":    {server: open, head: list + "host.docker.internal:9324", want: 200},
		"CurlToLocalStack":    {server: open, head: list + "sqs.eu-west-1.localhost.localstack.cloud:4566", want: 200},
		"CurlToPublicURL":     {server: open, head: list + "SQS.example.com", want: 200},
		"CurlWithKeys":        {server: keyed, head: list + "queues.shop", want: 200},
		"PowerShell":          {server: open, head: list + "queues\nUser-Agent: Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4", want: 200},
		"SDKByGET":            {server: open, head: list + "queues.shop\nAccept-Encoding: identity" + signed, want: 200},
		"SDKByPOST":           {server: open, head: "POST /?Action=ListQueues HTTP/1.1\nHost: queues.shop\nAccept-Encoding: gzip", want: 200},
	} {
		if response := test.server.Raw(t, "GET", test.head, ""); response.StatusCode != test.want {
			t.Errorf("%s: got %d %.200s, want %d", name, response.StatusCode, response.Text, test.want)
		}
	}
}
