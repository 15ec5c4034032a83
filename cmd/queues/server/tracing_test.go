package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/internal/servertest"
)

// One publish reaches endpoints and functions in every way that there is, and each gets its trace.
func TestTracesPassThrough(t *testing.T) {
	t.Parallel()
	const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	const xray = "Root=1-5759e988-bd862e3fe1be46a994272793;Parent=53995c3f42cd8ad8;Sampled=1"
	requests := make(chan *http.Request, 16)
	endpoint := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if _, link, asks := strings.Cut(string(body), `"SubscribeURL" : "`); asks {
			link, _, _ = strings.Cut(link, `"`)
			r.Header.Set("Link", link)
		}
		requests <- r
	}))
	defer endpoint.Close()
	next := func() *http.Request {
		select {
		case r := <-requests:
			return r
		case <-time.After(servertest.Timeout):
			t.Fatal("timed out waiting for a request to the endpoint")
			return nil
		}
	}

	c := onFreePorts(t)
	c.Declare = strings.ReplaceAll(`
functions: {of-topic: {}}
queues:
  work: {functions: {of-queue: {}}}
  raw: {consumer: {url: URL/raw-queue, batchTimeout: 0}}
  wrapped: {consumer: {url: URL/wrapped-queue, batchTimeout: 0}}
topics:
  orders:
    subscriptions: [{queue: raw, raw: true}, {queue: wrapped}, {queue: work}, {function: of-topic}, {url: URL/raw, raw: true}, {url: URL/wrapped}]
`, "URL", endpoint.URL)
	r := run(t, c)
	caller := snsCaller{t: t, r: r}
	for range 2 {
		caller.wantLink(next().Header.Get("Link"), 200, "")
	}

	// Without X-Ray's header, functions get the traceparent in its form.
	for header, ofFunctions := range map[string]string{xray: xray, "": "Root=1-0af76519-16cd43dd8448eb211c80319c;Parent=b7ad6b7169203331;Sampled=1"} {
		form := "Action=Publish&Message=m" + onOrders
		for entry, pair := range map[string][2]string{"1": {"traceparent", parent}, "2": {"tracestate", "a=1"}} {
			form += strings.ReplaceAll("&E.Name="+pair[0]+"&E.Value.DataType=String&E.Value.StringValue="+pair[1], "E.", "MessageAttributes.entry."+entry+".")
		}
		publish, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+r.Addr()+"/", strings.NewReader(form))
		publish.Header = http.Header{"Content-Type": {"application/x-www-form-urlencoded"}, "X-Amzn-Trace-Id": {header}}
		caller.wantResponse(publish, 200, "MessageId")

		for range 4 {
			got := next()
			if h := got.Header; h.Get("Traceparent") != parent || h.Get("Tracestate") != "a=1" || h.Get("X-Amzn-Trace-Id") != header {
				t.Errorf("%s got the headers %v, want Traceparent %s, Tracestate a=1 and X-Amzn-Trace-Id %q", got.URL, h, parent, header)
			}
		}
		for _, port := range r.functions.Ports() {
			invocations := "http://" + port.Listener.Addr().String() + "/2018-06-01/runtime/invocation/"
			call, event := r.Send(t, "GET", invocations+"next", "")
			if got := call.Header.Get("Lambda-Runtime-Trace-Id"); got != ofFunctions {
				t.Errorf("%s got the trace %s, want %s", port.Name, got, ofFunctions)
			}
			if inEvent := strings.Contains(event, `"AWSTraceHeader":"`+xray); inEvent != (header != "" && port.HasQueue()) {
				t.Errorf("%s got the event %s, want AWSTraceHeader in it: %t", port.Name, event, !inEvent)
			}
			done, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, invocations+call.Header.Get("Lambda-Runtime-Aws-Request-Id")+"/response", nil)
			caller.wantResponse(done, http.StatusAccepted, "")
		}
	}
}
