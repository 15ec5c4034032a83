package server

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"queues/gateway/gatewaytest"
)

// The native API owns its paths, except for SQS calls, which work on any path.
func TestRequestsAreRoutedToTheirAPI(t *testing.T) {
	t.Parallel()
	const (
		form   = "application/x-www-form-urlencoded"
		signed = "AWS4-HMAC-SHA256 Credential=k/20260101/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=0"
		native = `{"error":{"code":"`
		xml    = "<Code>InvalidAction</Code>" // there is no such action on a queue
		none   = "<UnknownOperationException/>"
	)
	r := run(t, onFreePorts(t))
	for name, test := range map[string]struct {
		method  string
		path    string
		body    string
		headers []string
		want    string
	}{
		"Native":          {"GET", "/v1/queues", "", nil, native},
		"NativePost":      {"POST", "/v1/projects/p/queues", `{"name":"q"}`, []string{"Content-Type", "application/json"}, native},
		"NativeOther":     {"PATCH", "/v1/projects/p/queues/q", "{}", nil, native},
		"NativeToken":     {"GET", "/v1/queues", "", []string{"Authorization", "Bearer t"}, native},
		"TokenAndAction":  {"POST", "/v1/queues", "Action=ListQueues", []string{"Content-Type", form, "Authorization", "Bearer t"}, native},
		"Live":            {"POST", "/live/v1/acknowledge", "{}", nil, native},
		"FormNoAction":    {"POST", "/v1/queues", "XAction=ListQueues&a=Action=b", []string{"Content-Type", form}, native},
		"FormNotSaid":     {"POST", "/v1/queues", "Action=ListQueues", nil, native},
		"OtherService":    {"GET", "/v1/queues", "", []string{"Authorization", strings.Replace(signed, "/sqs/", "/s3/", 1)}, native},
		"ActionInQuery":   {"GET", "/v1/queues?a=b&Action=ListQueues", "", nil, xml},
		"ActionInForm":    {"POST", "/v1/queues", "a=b&Action=ListQueues", []string{"Content-Type", form + "; charset=utf-8"}, xml},
		"ActionOnLive":    {"POST", "/live/v1/queues", "Action=ListQueues", []string{"Content-Type", form}, xml},
		"Target":          {"POST", "/v1/queues", "{}", []string{"Content-Type", "application/x-amz-json-1.0", "X-Amz-Target", "AmazonSQS.ListQueues"}, "{}"},
		"Signed":          {"GET", "/v1/queues", "", []string{"Authorization", signed}, none},
		"Presigned":       {"GET", "/v1/queues?X-Amz-Credential=k%2F20260101%2Fus-east-1%2Fsqs%2Faws4_request", "", nil, none},
		"QueueNamedV1":    {"GET", "/v1", "", nil, none},
		"PathBeginsAlike": {"GET", "/v1queues/x", "", nil, none},
		"Elsewhere":       {"GET", "/000000000000/v1/x", "", nil, none},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			req, err := http.NewRequestWithContext(t.Context(), test.method, "http://"+r.Addr()+test.path, strings.NewReader(test.body))
			if err != nil {
				t.Fatal(err)
			}
			for i := 0; i < len(test.headers); i += 2 {
				req.Header.Set(test.headers[i], test.headers[i+1])
			}

			resp, err := r.Client.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			defer resp.Body.Close()
			body, err := io.ReadAll(resp.Body)
			if err != nil || !strings.Contains(string(body), test.want) {
				t.Fatalf("%s %s returned %s %s, %v; want %s", test.method, test.path, resp.Status, body, err, test.want)
			}
			if id := resp.Header.Get("Queues-Request-Id"); (test.want == native) != (resp.StatusCode/100 == 4 && id != "" && strings.Contains(string(body), id)) {
				t.Errorf("%s %s returned %s %v %s, want a 4xx error with its Queues-Request-Id: %t", test.method, test.path, resp.Status, resp.Header, body, test.want == native)
			}
		})
	}
}

func TestPageOfTheSQSPortLeadsToTheConsole(t *testing.T) {
	t.Parallel()
	for _, admin := range []string{"127.0.0.1:0", off} {
		c := onFreePorts(t)
		c.Admin = admin
		r := run(t, c)
		want := `<a href="http://` + r.AdminAddr() + `/">Open the console</a>`
		if admin == off {
			want = "which has the console, is off"
		}

		req, _ := http.NewRequest(http.MethodGet, "http://"+r.Addr(), nil)
		req.Header.Set("Accept", "text/html")
		resp, err := r.Client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		if got := gatewaytest.ReadResponse(t, resp).Text; !strings.Contains(got, want) {
			t.Errorf("GET / with --admin %s returned\n%s\nwant %s in it", admin, got, want)
		}
	}
}
