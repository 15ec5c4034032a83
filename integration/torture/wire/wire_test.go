package wire

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/integration/torture/history"
)

// TestOutcome checks what is known after each kind of answer, in both protocols.
func TestOutcome(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		status  int
		json    string
		xml     string
		outcome history.Outcome
		code    string
	}{
		"Done":           {200, `{"MessageId":"x"}`, `<SendMessageResponse><SendMessageResult><MessageId>x</MessageId></SendMessageResult><ResponseMetadata><RequestId>r</RequestId></ResponseMetadata></SendMessageResponse>`, history.Done, ""},
		"Refused":        {400, `{"__type":"X","message":"no"}`, `<ErrorResponse><Error><Code>Bad</Code><Message>no</Message></Error></ErrorResponse>`, history.Refused, "Bad"},
		"Unavailable":    {503, `{"__type":"X","message":"The server cannot do this at the moment."}`, `<ErrorResponse><Error><Code>Bad</Code><Message>The server cannot do this at the moment.</Message></Error></ErrorResponse>`, history.Refused, "Bad"},
		"OutcomeUnknown": {503, `{"__type":"X","message":"The server cannot tell whether this was done."}`, `<ErrorResponse><Error><Code>Bad</Code><Message>The server cannot tell whether this was done.</Message></Error></ErrorResponse>`, history.Unknown, "Bad"},
		"Fault":          {500, `{"__type":"X","message":"oh"}`, `<ErrorResponse><Error><Code>Bad</Code><Message>oh</Message></Error></ErrorResponse>`, history.Unknown, "Bad"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body := tc.xml
				if r.Header.Get("X-Amz-Target") != "" {
					body = tc.json
					if tc.status != 200 {
						w.Header().Set("X-Amzn-Query-Error", "Bad;Sender")
					}
				}
				w.WriteHeader(tc.status)
				_, _ = io.WriteString(w, body)
			}))
			defer s.Close()
			c := New()
			c.Use(s.URL)

			for range 2 { // one in each protocol
				a := c.Call(t.Context(), "SendMessage", Args{"MessageBody": "b"})
				if a.Outcome != tc.outcome || a.Code != tc.code || a.Faulty() != (tc.status == 500) {
					t.Errorf("Call(SendMessage): outcome %d, code %q, faulty %v; want %d, %q, %v (%+v)", a.Outcome, a.Code, a.Faulty(), tc.outcome, tc.code, tc.status == 500, a)
				}
				if tc.status == 200 && a.MessageId != "x" {
					t.Errorf(`Call(SendMessage).MessageId = %q, want "x"`, a.MessageId)
				}
			}
		})
	}
}

// TestUnanswered checks that a call that nobody took has not happened, and one
// that was cut off may have.
func TestUnanswered(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	c := New()
	c.Use(s.URL)

	if a := c.Call(t.Context(), "PurgeQueue", Args{}); a.Outcome != history.Unknown {
		t.Errorf("Call() on an aborted connection = %+v, want the outcome Unknown", a)
	}

	s.Close()
	if a := c.Call(t.Context(), "PurgeQueue", Args{}); a.Outcome != history.Refused {
		t.Errorf("Call() to a closed port = %+v, want the outcome Refused", a)
	}
}

// TestReceive checks that both protocols give the same messages.
func TestReceive(t *testing.T) {
	t.Parallel()
	var a, b Response
	a.Status = 200
	b.Status = 200

	if err := a.decode([]byte(`{"Messages":[{"MessageId":"1","ReceiptHandle":"h","Body":"<b>"},{"MessageId":"2"}]}`), false); err != nil {
		t.Fatal(err)
	}
	err := b.decode([]byte(`<ReceiveMessageResponse><ReceiveMessageResult><Message><MessageId>1</MessageId><ReceiptHandle>h</ReceiptHandle><Body>&lt;b&gt;</Body></Message>`+
		`<Message><MessageId>2</MessageId></Message></ReceiveMessageResult></ReceiveMessageResponse>`), true)
	if err != nil {
		t.Fatal(err)
	}

	if d := cmp.Diff(a.Messages, b.Messages); d != "" || len(a.Messages) != 2 {
		t.Errorf("decode(JSON) found %d messages, want the same 2 in both protocols (-JSON +Query):\n%s", len(a.Messages), d)
	}
}

// TestTags checks that both protocols read tags.
func TestTags(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"JSON":  `{"Tags":{"k":"v"}}`,
		"Query": `<ListQueueTagsResponse><ListQueueTagsResult><Tag><Key>k</Key><Value>v</Value></Tag></ListQueueTagsResult></ListQueueTagsResponse>`,
	} {
		a := Response{Status: 200}
		if err := a.decode([]byte(text), name == "Query"); err != nil || a.Tags["k"] != "v" {
			t.Errorf("decode(%s) returned %v with the tags %v, want nil and k=v", name, err, a.Tags)
		}
	}
}

// TestPrepared checks that a prepared call equals a plain call, in both
// protocols.
func TestPrepared(t *testing.T) {
	t.Parallel()
	var got []string
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got = append(got, r.Header.Get("Content-Type")+" "+r.Header.Get("X-Amz-Target")+" "+string(body))
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer s.Close()
	c := New()
	c.Use(s.URL)

	in := Args{"QueueUrl": "u", "MessageBody": "a b"}
	for range 2 {
		c.Call(t.Context(), "SendMessage", in)
	}
	p := Prepare("SendMessage", in)
	for range 2 {
		c.CallPrepared(t.Context(), p)
	}

	if d := cmp.Diff(got[:2], got[2:]); d != "" || got[0] == got[1] {
		t.Errorf("Call sent %q, want one request per protocol and the same from CallPrepared (-Call +CallPrepared):\n%s", got[:2], d)
	}
}
