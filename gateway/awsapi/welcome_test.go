package awsapi_test

import (
	"net/http"
	"strings"
	"testing"

	"queues/gateway/gatewaytest"
)

// A browser at "/" sees what this is and how to use it from there. Everybody
// else sees what AWS would say.
func TestWelcomePageIsOnlyForBrowsers(t *testing.T) {
	t.Parallel()
	const (
		chrome = "text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,*/*;q=0.8"
		image  = "image/avif,image/webp,image/apng,*/*;q=0.8"
		signed = "AWS4-HMAC-SHA256 Credential=k/20260101/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=0"
	)
	followed := []string{"Sec-Fetch-Mode", "navigate", "Sec-Fetch-Dest", "document"}
	srv := gatewaytest.Start(t, gatewaytest.Options{HealthURL: func(host string) string { return "http://health-for-" + host }})
	for name, test := range map[string]struct {
		method  string
		path    string
		headers []string
		status  int
	}{
		"Browser":      {"GET", "/", []string{"Accept", chrome}, 200},
		"WithTracking": {"GET", "/?utm=1", []string{"Accept", chrome}, 200},
		"Typed":        {"GET", "/", []string{"Accept", chrome, "Sec-Fetch-Site", "none"}, 200},
		"TextBrowser":  {"GET", "/", []string{"Accept", "Text/HTML;level=1, text/*;q=0.5"}, 200},
		"Curl":         {"GET", "/", []string{"Accept", "*/*"}, 404},
		"NoAccept":     {"GET", "/", nil, 404},
		"JSONFirst":    {"GET", "/", []string{"Accept", "application/json, text/html"}, 404},
		"Signed":       {"GET", "/", []string{"Accept", chrome, "Authorization", signed}, 404},
		"Presigned":    {"GET", "/?X-Amz-Credential=k%2F20260101%2Fus-east-1%2Fsqs%2Faws4_request", []string{"Accept", chrome}, 404},
		"QueueURL":     {"GET", "/000000000000/q", []string{"Accept", chrome}, 404},
		"POST":         {"POST", "/", []string{"Accept", chrome}, 404},
		"Action":       {"GET", "/?Action=NoSuch", []string{"Accept", chrome}, 400},
		"Link":         {"GET", "/", append([]string{"Accept", chrome, "Sec-Fetch-Site", "cross-site"}, followed...), 200},
		"LinkToAction": {"GET", "/?Action=ListQueues", append([]string{"Accept", chrome, "Sec-Fetch-Site", "cross-site"}, followed...), 403},
		"LinkToQueue":  {"GET", "/000000000000/q", append([]string{"Accept", chrome, "Sec-Fetch-Site", "cross-site"}, followed...), 403},
		"Frame":        {"GET", "/", []string{"Accept", chrome, "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate", "Sec-Fetch-Dest", "iframe"}, 403},
		"ReboundLink":  {"GET", "/", append([]string{"Accept", chrome, "Host", "evil.example", "Sec-Fetch-Site", "same-origin"}, followed...), 403},
		"Embedded":     {"GET", "/", []string{"Accept", chrome, "Sec-Fetch-Site", "cross-site"}, 403},
		"OtherOrigin":  {"GET", "/", []string{"Accept", chrome, "Origin", "https://evil.example"}, 403},
		"Rebound":      {"GET", "/", []string{"Accept", chrome, "Host", "evil.example", "Sec-Fetch-Site", "same-origin"}, 403},
		"Icon":         {"GET", "/favicon.ico", []string{"Accept", image}, 204},
		"IconByCurl":   {"GET", "/favicon.ico", []string{"Accept", "*/*"}, 404},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, err := http.NewRequestWithContext(t.Context(), test.method, "http://"+srv.Addr+test.path, nil)
			if err != nil {
				t.Fatal(err)
			}
			for i := 0; i < len(test.headers); i += 2 {
				r.Header.Set(test.headers[i], test.headers[i+1])
			}
			r.Host = r.Header.Get("Host")

			response := srv.Do(t, r)
			if response.StatusCode != test.status {
				t.Fatalf("status %d, want %d: %s", response.StatusCode, test.status, response.Text)
			}
			page := strings.HasPrefix(response.Header.Get("Content-Type"), "text/html")
			if page != (test.status == 200) || !page && response.Header.Get("Content-Security-Policy") != "" {
				t.Errorf("headers %v, want HTML for the status 200, and otherwise neither HTML nor a Content-Security-Policy", response.Header)
			}
			if test.status == 404 && response.Text != "<UnknownOperationException/>\n" {
				t.Errorf("body %s, want AWS's bare UnknownOperationException element", response.Text)
			}

			if !page {
				return
			}
			for _, want := range []string{"--endpoint-url http://" + srv.Addr + " sqs", `href="http://health-for-` + srv.Addr + `"`, "AWS_DEFAULT_REGION=us-east-1"} {
				if !strings.Contains(response.Text, want) {
					t.Errorf("%q is not in the page", want)
				}
			}
			for _, foreign := range []string{"<script", " src=", "@import", "url("} {
				if strings.Contains(response.Text, foreign) {
					t.Errorf("the page contains %q, want no scripts or external resources", foreign)
				}
			}

			policy := response.Header.Get("Content-Security-Policy")
			if !strings.HasPrefix(policy, "default-src 'none'; style-src 'sha256-") || !strings.Contains(policy, "frame-ancestors 'none'") || strings.Contains(policy, "unsafe") {
				t.Errorf("Content-Security-Policy = %q, want it to allow only a hashed style and to forbid frames", policy)
			}
		})
	}
}

// External values are escaped in the page.
func TestWelcomePageEscapesHTML(t *testing.T) {
	t.Parallel()
	srv := gatewaytest.Start(t, gatewaytest.Options{PublicURL: `https://a"<b>`, HealthURL: func(string) string { return `http://"><script>` }})
	response := srv.Raw(t, "GET", "GET / HTTP/1.1\nHost: localhost\nAccept: text/html", "")
	if response.StatusCode != 200 || !strings.Contains(response.Text, "https://a&#34;&lt;b&gt; sqs") || strings.Contains(response.Text, "<script") || strings.Contains(response.Text, "<b>") {
		t.Errorf("GET / = %d %s, want 200 with both URLs escaped", response.StatusCode, response.Text)
	}

	// A malformed Host never reaches the page.
	if response := srv.Raw(t, "GET", "GET / HTTP/1.1\nHost: a<b>\nAccept: text/html", ""); response.StatusCode != 400 {
		t.Errorf("GET / with a malformed Host = %d %s, want 400", response.StatusCode, response.Text)
	}

	// Nor is there a link to a port that is off.
	off := gatewaytest.Start(t, gatewaytest.Options{HealthURL: func(string) string { return "" }})
	if response := off.Raw(t, "GET", "GET / HTTP/1.1\nHost: localhost\nAccept: text/html", ""); !strings.Contains(response.Text, "admin port, which has the health checks, is off") {
		t.Errorf("GET / = %s, want it to say that the admin port is off", response.Text)
	}
}
