package rest

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"queues/engine"
)

func bytesOf(body string) string {
	return `{"contentType":"bytes","body":"` + base64.StdEncoding.EncodeToString([]byte(body)) + `"}`
}

func TestContentTypesComeBackAsTheyWereSent(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q"}`)
	json := `{"body":"[1, 2]","contentType":"json","attributes":` + manyFields(9, "v") + `}`
	e.send(q, plain, `{"body":"1","contentType":"text"}`, json, bytesOf("\x00\xff"), bytesOf("hi")).want(200)
	e.callWithHeaders("POST", q+"/messages/bytes?contentType=bytes", "\x01").want(200)

	got := e.receive(q, `{"maxMessages":10}`).want(200,
		"messages.*.contentType", "[text text json bytes bytes bytes]", "messages.*.body", "[b 1 [1, 2] AP8= aGk= AQ==]")
	if text := got.Body.String(); strings.Contains(text, engine.ContentTypeAttribute) || strings.Contains(text, "largeBody") {
		t.Errorf("the receive returned %s, want neither %s nor largeBody", text, engine.ContentTypeAttribute)
	}
	if body := e.fetch(got.get("messages.3.receiptHandle")).Body.String(); body != "\x00\xff" {
		t.Errorf("fetched %q, want the bytes", body)
	}

	refusal := e.send(q, `{"body":"b","contentType":"v8"}`).wantError(400, "invalid_request").get("error.message")
	if !strings.Contains(refusal, "Use json") {
		t.Errorf("a send with the contentType v8 failed with %q, want the advice to use json", refusal)
	}
}

func TestBytesAreInlineUpToOneMebibyte(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(largeQueue)
	for _, fill := range []string{"\x00", "t"} {
		body := strings.Repeat(fill, 1<<20)
		e.callWithHeaders("POST", q+"/messages/bytes?contentType=bytes", body).want(200)
		if got := e.receive(q, "").get("messages.0.body"); got != base64.StdEncoding.EncodeToString([]byte(body)) {
			t.Errorf("got %.100s, want the base64 of %q", got, fill)
		}
		e.callWithHeaders("POST", q+"/messages/bytes?contentType=bytes", body+fill).want(200)
		e.receive(q, "").want(200, "messages.0.contentType", "bytes", "messages.0.largeBody.size", 1<<20+1)
	}
}

// SQS and edits store any attribute with any body.
func TestFalseContentTypeIsAnOrdinaryAttribute(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q"}`)
	for _, claim := range []struct {
		body          string
		attributeType string
		value         string
		want          string
	}{
		{"{", "String", "json", "text"},
		{"1", "String.x", "json", "text"},
		{"1", "String", "v8", "text"},
		{"\x00", "String", "json", "bytes"},
	} {
		var m engine.NewMessage
		m.Attributes = []engine.Attribute{{Name: engine.ContentTypeAttribute, Type: claim.attributeType, Value: []byte(claim.value)}}
		if _, err := e.grant(engine.ActionSend, "q").SendStream(t.Context(), m, engine.Stream{Reader: strings.NewReader(claim.body), Length: 1}); err != nil {
			t.Fatal(err)
		}
		e.receive(q, "").want(200, "messages.0.contentType", claim.want, "messages.0.attributes", "map[queues.contentType:"+claim.value+"]")
	}
}

func TestDeduplicationSeesTheDecodedBody(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"f","type":"fifo","contentBasedDedup":true}`)
	var messages []string
	for _, m := range []string{bytesOf("\x00"), bytesOf("\x01"), bytesOf("\x00"), plain, bytesOf("b")} {
		messages = append(messages, `{"groupId":"g",`+m[1:])
	}
	e.send(q, messages...).want(200, "messages.*.deduplicated", "[false false true false true]")
}

func TestHundredMessagesAreStoredTogetherOrNotAtAll(t *testing.T) {
	t.Parallel()
	e := setup{engine: engine.Options{MaxBytes: engine.ByteLimits{Queue: 50_000}}}.start(t)
	q := e.create(`{"name":"q"}`)
	full := fmt.Sprintf(`{"body":"b","attributes":%s,"attributeTypes":%s}`, manyFields(10, "1"), manyFields(10, "Number"))
	most := append(slices.Repeat([]string{full, bytesOf("\x00")}, 49), plain)
	e.send(q, append(most, `{"body":""}`)...).wantError(400, "invalid_request", "error.details.index", 99)
	e.send(q, append(most, bodyOf(49_000))...).wantError(429, "storage_limit")
	e.call("GET", q+"/counts", "").want(200, "visible", 0)
	e.send(q, append(most, plain)...).want(200, "messages.99.sequence", "100")
	e.call("GET", q+"/counts", "").want(200, "visible", 100)
}

func TestWatchersGetNoBinaryBodyAsText(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q"}`)
	watch := e.grant(engine.ActionPeek, "q")
	start, err := watch.Tail(t.Context(), engine.TailParams{Limit: 1})
	if err != nil {
		t.Fatal(err)
	}

	e.send(q, bytesOf("\x00\xff")).want(200)
	got, err := watch.Tail(t.Context(), engine.TailParams{After: start.Next, Limit: 1})
	if err != nil || len(got.Messages) != 1 || got.Messages[0].Body != "" || got.Messages[0].BodyBytes != 2 {
		t.Errorf("Tail() = %+v, %v; want one message with an empty Body and BodyBytes 2", got, err)
	}
}
