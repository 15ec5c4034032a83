package requestlog_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"unicode/utf8"
	"unsafe"
	"weak"

	"queues/engine"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/gateway/requestlog"
	"queues/gateway/sigv4"
)

// wantRedacted checks that the latest call failed and that its record does not contain the secret.
func (e *env) wantRedacted(secret string) {
	e.t.Helper()
	c := e.Recent()[0]
	kept := fmt.Sprintf("%+v %+v %s", c, c.Failure, e.advice())
	if c.Failure == nil || strings.Contains(kept, secret) {
		e.t.Errorf("want a failure without %q, got %s", secret, kept)
	}
}

func TestNoBodyOrHandleIsKept(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	e.create("q", "")
	e.create("other", "")
	e.do("a", "SendMessage", "q", body)
	_, member := e.receive("a", "q")
	handle := strings.Split(member, `"`)[3]
	e.do("a", "DeleteMessage", "q", member)

	for _, queue := range []string{"q", "other", handle} {
		e.do("a", "ChangeMessageVisibility", queue, member, `"VisibilityTimeout":1`)
		e.wantRedacted(handle[40:])
		e.do("a", "ChangeMessageVisibilityBatch", queue, `"Entries":[{"Id":"a","VisibilityTimeout":1,`+member+`}]`)
		e.wantRedacted(handle[40:])
	}

	e.do("a", "DeleteMessage", "q", `"ReceiptHandle":"{\"card\":\"SECRET\"}"`)
	e.wantRedacted("SECRET")
	e.do("a", "DeleteMessage", "q", `"ReceiptHandle":"SECRET"`)
	e.wantRedacted("SECRET")

	longNumber := strings.Repeat("7", 39)
	e.do("a", "SendMessage", "q", body, `"MessageAttributes":{"n":{"DataType":"Number","StringValue":"`+longNumber+`"}}`)
	e.wantRedacted(longNumber)
	e.do("a", "SendMessage", "q", body, `"MessageGroupId":"x for parameter SECRET"`)
	e.wantRedacted("SECRET")

	e.serve(httptest.NewRequest(http.MethodGet, "/?Action=SendMessage&MessageBody=a&SECRET=%zz", nil))
	e.wantRedacted("SECRET")
	e.do("SECRETofFortyCharactersInPlaceOfTheKeyId", "SendMessage", "q", body, `"DelaySeconds":901`)
	e.wantRedacted("SECRET")
	wantEqual(t, "whether the summary keeps the number 901", strings.HasPrefix(e.Recent()[0].Summary(), "Value 901 for"), true)
}

func TestControlCharactersAreEscaped(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	e.create("q", "")
	e.do("a", "GetQueueAttributes", "q", `"AttributeNames":["é\u001b[2J\u202e"]`)
	wantEqual(t, "the text", e.Recent()[0].Summary(), `Unknown Attribute é\x1b[2J\u202e.`)
}

func TestNoSecretIsKept(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{Signatures: &sigv4.Verifier{
		Services: []string{"sqs"},
		IsRegion: gateway.IsRegion,
		Key:      func(string) *sigv4.Key { return nil },
	}})
	const rest = "/20260304/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=SECRET"
	for _, header := range []string{
		"AWS4-SECRET Credential=a" + rest, "AWS key:SECRET", "AWS4-HMAC-SHA256 Credential=SECRET",
		"AWS4-HMAC-SHA256 Credential=SECRET" + rest, "AWS4-HMAC-SHA256 Credential=a/'SECRET" + rest, "AWS4-HMAC-SHA256 Credential=a SECRET" + rest,
	} {
		r := request("", "ListQueues", "")
		r.Header.Set("Authorization", header)
		r.Header.Set("X-Amz-Date", "20260304T030000Z")
		e.serve(r)
		e.wantRedacted("SECRET")
	}
}

func TestNoMemoryOfARequestIsKept(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	large := strings.Repeat("x", 1<<20)
	memory := weak.Make(unsafe.StringData(large))
	s := large[:12]
	name := engine.QueueName{Namespace: engine.Namespace{Account: s, Region: s}, Name: s}
	for range 2 { // without the queue, and with it
		r := &observed{trace: e.Begin(requestlog.Who{Name: s, Address: s, Client: s, ID: s, Namespace: name.Namespace})}
		if _, err := e.engine.CreateQueue(t.Context(), engine.Principal{Request: r}, engine.CreateQueueParams{Name: name}); err != nil {
			t.Fatal(err)
		}
		r.trace.End("CreateQueue", 400, 0, &requestlog.Failure{Code: "OverLimit", Text: s})
	}

	runtime.GC()
	if memory.Value() != nil {
		t.Error("the request is still reachable, want it to be freed")
	}
	wantEqual(t, "calls", len(e.Recent()), 2)
}

func FuzzClientOf(f *testing.F) {
	f.Add("aws-cli/2.31.0 md/awscrt#0.27")
	f.Add("\x1b[2J\xff")
	f.Add(strings.Repeat("a", 47) + "é")
	f.Fuzz(func(t *testing.T, agent string) {
		if got := requestlog.ClientOf(agent); len(got) > 48 || !utf8.ValidString(got) || strings.ContainsAny(got, " \x1b\n") || !strings.HasPrefix(agent, got) {
			t.Errorf("ClientOf(%q) = %q, want a printable prefix of at most 48 bytes", agent, got)
		}
	})
}
