package admin

import (
	"net/http/httptest"
	"strings"
	"testing"
)

// An SQS call learns the right port in its own protocol. No other request is mistaken
// for one.
func TestSQSCallsArePointedToTheAPIPort(t *testing.T) {
	t.Parallel()
	const (
		form = "application/x-www-form-urlencoded"
		long = 64 << 10
		text = "Use the endpoint http://api-for-queues:9325 instead."
		json = `{"__type":"com.amazonaws.sqs#InvalidAddress","message":"`
		xml  = "<Type>Sender</Type><Code>InvalidAddress</Code>"
	)
	signed := "AWS4-HMAC-SHA256 Credential=k/20260101/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=0"

	for name, test := range map[string]struct {
		method  string
		target  string
		body    string
		headers []string
		want    string
	}{
		"JSON":          {"POST", "/", "{}", []string{"Content-Type", "application/x-amz-json-1.0", "X-Amz-Target", "AmazonSQS.ListQueues"}, json},
		"JSONNoType":    {"POST", "/", "{}", []string{"X-Amz-Target", "AmazonSQS.ListQueues"}, json},
		"Form":          {"POST", "/1/q", "MessageBody=b&Action=SendMessage", []string{"Content-Type", form + "; charset=utf-8"}, xml},
		"FormCutOff":    {"POST", "/", "Action=SendMessage&MessageBody=" + strings.Repeat("%41", long), []string{"Content-Type", form}, xml},
		"SignedForm":    {"POST", "/", "MessageBody=" + strings.Repeat("b", long) + "&Action=SendMessage", []string{"Content-Type", form, "Authorization", signed}, xml},
		"GET":           {"GET", "/1/q?Action=ReceiveMessage", "", nil, xml},
		"GETForJSON":    {"GET", "/?Action=ListQueues", "", []string{"Accept", "application/json"}, `{"Error":{"Code":"InvalidAddress"`},
		"Presigned":     {"GET", "/1/q?X-Amz-Credential=k%2F20260101%2Fus-east-1%2Fsqs%2Faws4_request", "", nil, xml},
		"OnAHealthPath": {"GET", "/health/ready?Action=ListQueues", "", nil, xml},
		"Probe":         {"GET", "/health/ready", "", []string{"Accept", "*/*"}, `{"status":"ok"}`},
		"ProbeSigned":   {"GET", "/health/live", "", []string{"Authorization", "Bearer x"}, `{"status":"ok"}`},
		"OtherForm":     {"POST", "/metrics", "a=b&xAction=1", []string{"Content-Type", form}, "not a name of this server"},
		"OtherBody":     {"POST", "/metrics", "Action=SendMessage", []string{"Content-Type", "text/plain"}, "not a name of this server"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := httptest.NewRequestWithContext(t.Context(), test.method, test.target, strings.NewReader(test.body))
			r.Host = "queues:9325"
			for i := 0; i < len(test.headers); i += 2 {
				r.Header.Set(test.headers[i], test.headers[i+1])
			}

			w := httptest.NewRecorder()
			New(options()).ServeHTTP(w, r)
			got := w.Body.String()
			if !strings.Contains(got, test.want) {
				t.Fatalf("%s %s = %d %s, want it to contain %s", test.method, test.target, w.Code, got, test.want)
			}
			if !strings.Contains(test.want, "InvalidAddress") {
				return
			}

			var id string
			for name, values := range w.Header() {
				if name == "x-amzn-RequestId" { // as AWS spells it, which Get does not find
					id = values[0]
				}
			}
			if w.Code != 404 || !strings.Contains(got, text) || id == "" || test.want == xml && !strings.Contains(got, id) {
				t.Errorf("got %d %v %s, want 404, its request id and %q", w.Code, w.Header(), got, text)
			}
			if n, _ := r.Body.Read(make([]byte, 1)); n != 0 {
				t.Error("the body was not read before the answer")
			}
		})
	}
}
