package rest

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"queues/engine"
)

const largeQueue = `{"name":"q","tags":{"queues:max-size":"2MiB"}}`

// callWithHeaders is like call, but adds headers given as name-value pairs.
func (e *env) callWithHeaders(method, path, body string, headers ...string) response {
	e.t.Helper()
	r := e.request(method, path, body)
	r.Header.Set("Content-Type", "application/octet-stream")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w, err := contract.Serve(e.front, r)
	if err != nil {
		e.t.Errorf("%s %s does not match the OpenAPI file: %v\n%.200s", method, path, err, w.Body)
	}
	return response{t: e.t, ResponseRecorder: w, call: fmt.Sprintf("%s %s %q", method, path, headers)}
}

func (e *env) fetch(handle string, headers ...string) response {
	e.t.Helper()
	return e.as("").callWithHeaders("GET", engine.BodyPath, "", append(headers, handleHeader, handle)...)
}

func TestUploadAndDownloadBytes(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	q := e.create(largeQueue)
	body := strings.Repeat("\x00\x01\xfe\xff", 1<<18) + "end"
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte(body)))
	size := len(body)
	e.callWithHeaders("POST", q+"/messages/bytes?groupId=g&traceHeader=Root", body, "Queues-Attributes", `{"n":"1"}`, "Queues-Attribute-Types", `{"n":"Number"}`).
		want(200, "size", size, "sha256", sum, "state", "visible")
	handle := e.as("sqs:ReceiveMessage").receive(q, "").want(200,
		"messages.0.largeBody", fmt.Sprintf("map[sha256:%s size:%d url:http://localhost:9324/live/v1/body]", sum, size),
		"messages.0.attributeTypes.n", "Number", "messages.0.groupId", "g", "messages.0.traceHeader", "Root", "messages.0.sender", "AIDAUSER",
	).get("messages.0.receiptHandle")

	for _, test := range []struct {
		ask          string
		ifRange      string
		got          string
		contentRange string
	}{
		{"", "", body, ""},
		{"bytes=1048575-", `"` + sum + `"`, "\xffend", "bytes 1048575-1048578/1048579"},
		{"bytes=1-2", "", "\x01\xfe", "bytes 1-2/1048579"},
		{"bytes=1-2", `"other"`, body, ""},
	} {
		a := e.fetch(handle, "Range", test.ask, "If-Range", test.ifRange)
		if a.Body.String() != test.got || (a.Code == 206) != (test.contentRange != "") {
			t.Errorf("%s: got %d with %d bytes, want %d bytes", test.ask, a.Code, a.Body.Len(), len(test.got))
		}
		a.wantHeader("Content-Range", test.contentRange)
		a.wantHeader("Content-Length", fmt.Sprint(len(test.got)))
		a.wantHeader("Etag", `"`+sum+`"`)
	}
	e.fetch(handle, "Range", "bytes=1048579-").wantError(416, "invalid_range").wantHeader("Content-Range", "bytes */1048579")

	e.call("DELETE", q, "").want(204)
	e.fetch(handle).wantError(409, "receipt_handle_stale")
	if n := e.front.Reserved(); n != 0 || strings.Contains(e.log.String(), handle) {
		t.Errorf("%d bytes are still reserved, want 0 and no receipt handle in the log:\n%s", n, e.log)
	}
}

func TestGoldenBytes(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(largeQueue)

	var talk strings.Builder
	talk.WriteString(e.callWithHeaders("POST", q+"/messages/bytes", "\x00\xffbytes").Body.String())
	received := e.receive(q, "")
	talk.WriteString(received.Body.String())

	fetched := e.fetch(received.get("messages.0.receiptHandle"), "Range", "bytes=2-")
	fetched.Header().WriteSubset(&talk, map[string]bool{"Queues-Request-Id": true})
	talk.WriteString(fetched.Body.String() + "\n")

	talk.WriteString(e.callWithHeaders("POST", q+"/messages/bytes", strings.Repeat("x", 2<<20+1)).Body.String())
	wantGolden(t, "testdata/bytes.golden", strings.ReplaceAll(talk.String(), "\r", ""))
}

func TestInvalidUploadsAreRejected(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	q := e.create(largeQueue) + "/messages/bytes"
	fifo := e.create(`{"name":"f","type":"fifo"}`) + "/messages/bytes"

	e.as("").callWithHeaders("POST", q, "x").wantError(401, "unauthenticated")
	e.as("sqs:ReceiveMessage").callWithHeaders("POST", q, "x").wantError(403, "access_denied")

	e.callWithHeaders("POST", q, "").wantError(400, "invalid_request")
	e.callWithHeaders("POST", q+"?contentType=json", "1").wantError(400, "invalid_request")
	e.callWithHeaders("POST", q+"?delaySeconds=soon", "x").wantError(400, "invalid_request")
	e.callWithHeaders("POST", q+"?delaySeconds=901", "x").wantError(400, "invalid_request")
	e.callWithHeaders("POST", q, "x", "Queues-Attributes", `{"n":1}`).wantError(400, "invalid_request")
	e.callWithHeaders("POST", q, "x", "Content-Encoding", "gzip").wantError(400, "invalid_request")
	e.callWithHeaders("POST", fifo, "x").wantError(400, "missing_group_id")
	e.callWithHeaders("POST", fifo+"?groupId=g&dedupId=d", strings.Repeat("x", defaultMessageBytes+1)).wantError(413, "message_too_large")

	e.callWithHeaders("POST", q+"?delaySeconds=5", "x").want(200, "state", "delayed")
}

func TestJSONSendsRespectTheMaxSizeTag(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(largeQueue)
	body := strings.Repeat("x", 1<<20+1)
	e.send(q, `{"body":"`+body+`"}`, `{"body":"`+body+`"}`).wantError(413, "batch_too_large")
	e.send(q, `{"body":"x","attributes":{"a":"`+body+`"}}`).wantError(413, "message_too_large")
	e.send(q, `{"body":"`+body+`"}`).want(200)
	if got := e.receive(q, "").get("messages.0.body"); got != body {
		t.Errorf("got %.100s, want the whole body", got)
	}
}

func TestFetchNeedsACurrentHandle(t *testing.T) {
	t.Parallel()
	e := setup{limits: Limits{ForgedRate: 1}}.start(t)
	q := e.create(`{"name":"q","visibilityTimeoutSeconds":0}`)
	handle := strings.Trim(e.inFlightHandle(q), `"`)
	a := e.fetch(handle).want(200)
	a.wantHeader("Repr-Digest", "sha-256=:"+digestOf("secret body")+":")
	if a.Body.String() != "secret body" {
		t.Errorf("GET %s = %q, want %q", engine.BodyPath, a.Body, "secret body")
	}

	e.raw(e.request("GET", engine.BodyPath+"?receiptHandle="+handle, "")).wantError(400, "invalid_request")
	e.raw(e.request("GET", engine.BodyPath, "")).wantError(400, "invalid_request")

	e.receive(q, "")
	e.fetch(handle).wantError(409, "receipt_handle_stale")
	e.fetch("forged").wantError(400, "receipt_handle_invalid")
	e.fetch("forged").wantError(429, "throttled")
}

// missingChunkStore is a store in which one chunk of each body is missing.
type missingChunkStore struct {
	engine.Store
	index int
}

func (s *missingChunkStore) Chunk(ctx context.Context, body engine.BodyID, index int) ([]byte, error) {
	if index == s.index {
		return nil, nil
	}
	return s.Store.Chunk(ctx, body, index)
}

func TestCorruptBodyAbortsTheDownload(t *testing.T) {
	t.Parallel()
	store := &missingChunkStore{}
	e := setup{store: func(s engine.Store) engine.Store {
		store.Store = s
		return store
	}}.start(t)
	q := e.create(largeQueue)
	e.callWithHeaders("POST", q+"/messages/bytes", strings.Repeat("\x00", 1<<20+1)).want(200)
	handle := e.receive(q, "").get("messages.0.receiptHandle")
	e.fetch(handle).wantError(500, "internal")

	defer func() {
		if got := recover(); got != http.ErrAbortHandler || strings.Count(e.log.String(), "corrupt") < 2 { //nolint:errorlint // net/http compares it too
			t.Errorf("got %v, want the connection cut and both failures in the log:\n%s", got, e.log)
		}
	}()
	store.index = 1
	e.fetch(handle)
}

func FuzzRange(f *testing.F) {
	for header, want := range map[string]string{
		"bytes=0-":                    "0 10",
		"bytes=2-4":                   "2 5",
		"bytes=2-99":                  "2 10",
		"bytes=-3":                    "7 10",
		"bytes=-99":                   "0 10",
		"bytes=-0":                    "10 10",
		"bytes=99-":                   "10 10",
		"bytes=4-2":                   "",
		"bytes=-":                     "",
		"bytes=0-1,3-4":               "",
		"lines=1-2":                   "",
		"bytes=+1-2":                  "",
		"bytes=0-9223372036854775807": "0 10",
	} {
		f.Add(header)
		if from, to, ok := parseRange(header, 10); ok != (want != "") || ok && fmt.Sprint(from, to) != want {
			f.Errorf("parseRange(%q, 10) = %d, %d, %t; want %s", header, from, to, ok, cmp.Or(want, "none"))
		}
	}

	f.Fuzz(func(t *testing.T, header string) {
		if from, to, ok := parseRange(header, 10); ok && (from < 0 || from > to || to > 10) {
			t.Errorf("parseRange(%q, 10) = %d, %d; want 0 <= from <= to <= 10", header, from, to)
		}
	})
}

func digestOf(body string) string {
	sum := sha256.Sum256([]byte(body))
	return base64.StdEncoding.EncodeToString(sum[:])
}
