package push

import (
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
)

// In these responses ID stands for the ID of the batch's message.
var responses = []struct {
	format subscription.Format
	header string
	body   string
	want   string
}{
	{"queues", isJSON, " \n", "answered"},
	{"queues", "", "OK", "answered"},
	{"queues", isJSON, `[1]`, "answered"},
	{"queues", isJSON, `{"results":null}`, "answered"},
	{"queues", isJSON, "OK", "failed"},
	{"queues", "Content-Encoding: gzip", "\x1f\x8b", "failed"},
	{"queues", "", `{"results":[`, "failed"},
	{"queues", "", `{"results":3}`, "failed"},
	{"queues", "", "\uFEFF" + `{"results":[{"messageId":"ID","outcome":"retry"}]}`, "answered retry"},
	{"queues", "", `{"results":[{"messageId":"ID","outcome":"ack"},{"messageId":"ID","outcome":"retry"}]}`, "answered ack"},
	{"queues", "", `{"results":[{"messageId":"ID","outcome":"retry"}],"results":[]}`, "failed"},
	{"queues", "Content-Encoding: gzip", gzipped("{}"), "answered"},
	{"queues", "", gzipped(`{"results":3}`), "failed"},
	{"queues", "", gzipped(gzipped("{}")), "failed"},
	{"queues", "", gzipped(strings.Repeat(" ", maxResponseBytes+1)), "failed"},
	{"queues", "Content-Encoding: br", "OK", "failed"},
	{"queues", "Content-Encoding: UTF-8", "OK", "answered"},
	{"queues", "", `{"results":[{"messageId":"ID","outcome":"retry","delaySeconds":0}]}`, "answered retry 0s"},
	{"queues", "", `{"results":[{"messageId":"ID","outcome":"retry","delaySeconds":86400}]}`, "answered retry 12h0m0s"},
	{"queues", "", `{"results":[{"messageId":"ID","outcome":"retry","delaySeconds":-1}]}`, "failed"},
	{"queues", "", `{"results":[{"messageId":"ID","outcome":"retry","delaySeconds":1e99}]}`, "failed"},
	{"queues", "", `{"results":[{"messageId":"ID","outcome":"defer","visibilityTimeoutSeconds":5}]}`, "failed"},
	{"queues", "", `{"results":[{"messageId":"ID","outcome":"deadLetter"}]}`, "answered deadLetter"},
	{"queues", "", `{"results":[{"messageId":"ID","outcome":"nack"}]}`, "failed"},
	{"queues", "", `{"results":[{"messageId":"ID","outcome":"ack"},{"messageId":"x","outcome":"ack"}]}`, "failed"},
	{"queues", "", `{"batchItemFailures":[{"itemIdentifier":"ID"}]}`, "answered retry"},
	{"queues", "", strings.Repeat(" ", shortResponseBytes) + `{"batchItemFailures":[{"itemIdentifier":"ID"}]}`, "answered retry"},
	{"queues", "", "{" + strings.Repeat(" ", maxResponseBytes) + "}", "failed"},
	{"queues", "", "<html>" + strings.Repeat(" ", maxResponseBytes), "failed"},
	{"queues", "", "<html>" + strings.Repeat("x", shortResponseBytes), "answered"},
	{"queues", "", "<b>" + strings.Repeat("x", shortResponseBytes) + `{"results":[{"messageId":"ID","outcome":"retry"}]}`, "failed"},
	{"queues", "", "\x1f\x8b", "failed"},
	{"queues", "", `"{\"results\":[{\"mess`, "failed"},
	{"queues", isJSON, `[{"messageId":"ID","outcome":"retry"}]`, "failed"},
	{"queues", isJSON, `"{\"results\":[{\"messageId\":\"ID\",\"outcome\":\"retry\"}]}"`, "failed"},
	{"queues", isJSON, `{"messageId":"ID","outcome":"defer"}`, "failed"},
	{"queues", isJSON, `{"data":{"results":[{"messageId":"ID","outcome":"deadLetter"}]}}`, "failed"},
	{"queues", "", `{'results': [{'messageId': 'ID', 'outcome': 'retry'}]}`, "failed"},
	{"queues", isJSON, `[{"messageId":"ID","outcome":"shipped"}]`, "answered"},
	{"queues", isJSON, `{"payment":7,"outcome":"retry"}`, "answered"},
	{"lambda", isJSON, `[{"itemIdentifier":"ID"}]`, "failed"},
	{"lambda", "", `{"results":[1],"batchItemFailures":[{"itemIdentifier":"ID"}]}`, "answered retry"},
	{"lambda", "", `{"results":[{"messageId":"ID","outcome":"retry"}]}`, "failed"},
	{"lambda", "", `{"results":[{"messageId":"ID","outcome":"ack"}]}`, "answered"},
	{"lambda", "", `{"batchItemFailures":[{}]}`, "failed"},
	{"lambda", "", `{"errorMessage":"boom","errorType":"Error","stackTrace":[]}`, "failed"},
	{"lambda", "", `{"errorMessage":"","errorType":"Exception"}`, "failed"},
	{"lambda", "", `{"errorMessage":"2026-01-02T03:04:05Z 7 Task timed out after 3.00 seconds"}`, "failed"},
	{"lambda", "", `{"errorType":"Error","errorMessage":"` + strings.Repeat("x", shortResponseBytes) + `"}`, "failed"},
	{"lambda", "", "Task timed out after 3.00 seconds", "failed"},
	{"lambda", "", "RequestId: 7 Error: Runtime exited with error: exit status 1", "failed"},
	{"lambda", "X-Amz-Function-Error: Unhandled", "", "failed"},
	{"lambda", isJSON, `{"errorMessage":null,"errorType":""}`, "answered"},
	{"lambda", isJSON, `{"statusCode":500,"body":"Task timed out after a while"}`, "answered"},
	{"queues", "", `{"errorMessage":"'Records'","errorType":"KeyError"}`, "failed"},
	{"queues", isJSON, `{"errorMessage":"already shipped"}`, "answered"},
	{"sqsd", isJSON, `{"results":[`, "answered"},
}

const isJSON = "Content-Type: application/json; charset=utf-8"

func gzipped(text string) string {
	var b strings.Builder
	w := gzip.NewWriter(&b)
	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return b.String()
}

func TestResponses(t *testing.T) {
	batch := sample().Messages
	p := New(Options{})
	for _, c := range responses {
		name, value, _ := strings.Cut(c.header, ": ")
		body := strings.NewReader(strings.ReplaceAll(c.body, "ID", batch[0].ID.String()))
		to := queueDialect{pusher: p, sub: subscription.Subscription{Format: c.format}}
		r, err := to.result(t.Context(), &http.Response{StatusCode: 200, ContentLength: -1, Header: http.Header{name: {value}}, Body: io.NopCloser(body)}, &consumer.Batch{Messages: batch})
		got := string(r.Kind)
		for _, o := range r.Outcomes {
			got += strings.TrimSuffix(fmt.Sprintf(" %s %v", []string{"ack", "retry", "deadLetter"}[o.Action], o.Delay), " <nil>")
		}
		if err != nil || got != c.want || len(p.longResponses) > 0 {
			t.Errorf("%s %.100s: got %q (%s), %v; want %q", c.format, c.body, got, r.Text, err, c.want)
		}
	}
}

func TestOutcomesInUTF16AreHonored(t *testing.T) {
	batch := sample().Messages
	for _, text := range []string{`{"results":[{"messageId":"%s","outcome":"retry"}]}`, "\uFEFF" + `{"batchItemFailures":[{"itemIdentifier":"%s"}]}`} {
		for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
			body, _ := binary.Append(nil, order, utf16.Encode([]rune(fmt.Sprintf(text, batch[0].ID))))
			got, err := parseOutcomes(body, false, subscription.FormatQueues, batch)
			if err != nil || got[batch[0].ID].Action != consumer.Retry {
				t.Errorf("%s in %v: got %v, %v; want a retry", text, order, got, err)
			}
		}
	}
}

func TestOnlySQSDRequiresStatus200(t *testing.T) {
	for format, want := range map[subscription.Format]consumer.ResultKind{"queues": consumer.Answered, "lambda": consumer.Answered, "sqsd": consumer.Failed} {
		to := queueDialect{sub: subscription.Subscription{Format: format}}
		r, err := to.result(t.Context(), &http.Response{StatusCode: 204, Body: http.NoBody}, &consumer.Batch{Messages: sample().Messages})
		if err != nil || r.Kind != want {
			t.Errorf("%s: got %+v, %v; want %s", format, r, err, want)
		}
	}
}

func TestStatuses(t *testing.T) {
	for want, statuses := range map[consumer.ResultKind][]int{
		consumer.Failed:    {101, 301, 400, 401, 404, 408, 410, 413, 500, 504, 999},
		consumer.Throttled: {429, 502, 503},
	} {
		for _, status := range statuses {
			if got := failureOf(status, nil, time.Time{}); got.Kind != want || got.Status != status {
				t.Errorf("failureOf(%d) = %+v, want the kind %s and the same status", status, got, want)
			}
		}
	}
}

func TestRetryAfter(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"":                              0,
		"soon":                          0,
		"-1":                            0,
		"7":                             7 * time.Second,
		"99999999999999999999":          time.Hour,
		"Thu, 01 Jan 1970 00:02:00 GMT": time.Minute,
		"Thu, 01 Jan 1970 00:00:00 GMT": 0,
		"Fri, 02 Jan 1970 00:00:00 GMT": time.Hour,
	} {
		if got := parseRetryAfter(text, time.Unix(60, 0)); got != want {
			t.Errorf("parseRetryAfter(%q) = %s, want %s", text, got, want)
		}
	}
}

func FuzzResponse(f *testing.F) {
	batch := sample().Messages
	for _, c := range responses {
		if len(c.body) < shortResponseBytes {
			f.Add([]byte(strings.ReplaceAll(c.body, "ID", batch[0].ID.String())), c.header == isJSON, "60")
		}
	}

	f.Fuzz(func(t *testing.T, body []byte, declaresJSON bool, wait string) {
		all, err := parseOutcomes(body, declaresJSON, subscription.FormatQueues, batch)
		for id, o := range all {
			if err != nil || id != batch[0].ID || o.Action == consumer.Undo || o.Delay != nil && (*o.Delay < 0 || *o.Delay > consumer.MaxDelay) {
				t.Errorf("parseOutcomes(%q) = %+v for %s, %v; want no error, the batch's message, no Undo and a delay within MaxDelay", body, o, id, err)
			}
		}
		if d := parseRetryAfter(wait, time.Unix(0, 0)); d < 0 || d > time.Hour {
			t.Errorf("parseRetryAfter(%q) = %s, want 0 to 1h", wait, d)
		}
	})
}
