package gateway_test

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/gateway/sigv4"
	"queues/protocol"
	"queues/protocol/sqs"
)

// signedAt is when the vectors were signed.
var signedAt = time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)

// vector is a signed request of sigv4/testdata/sqs.json.
type vector struct {
	Name    string
	Method  string
	Target  string
	Body    string
	Headers [][2]string
	Changes []change
}

// change modifies a vector.
type change struct {
	Name   string
	Expect string
	Now    time.Time
	Target *string
	Body   *string
	Set    map[string]string `json:"set_headers"`
	Remove []string          `json:"remove_headers"`
}

func loadVectors(t *testing.T) map[string]vector {
	t.Helper()
	data, err := os.ReadFile("sigv4/testdata/sqs.json")
	if err != nil {
		t.Fatal(err)
	}

	var list []vector
	if err := json.Unmarshal(data, &list); err != nil {
		t.Fatal(err)
	}
	all := make(map[string]vector)
	for _, v := range list {
		all[v.Name] = v
	}
	return all
}

// optionsWithVectorKeys returns options for a server with the test vectors' keys. The server denies anonymous
// callers, and returns QueueDoesNotExist to all others.
func optionsWithVectorKeys(rate engine.Rate) gatewaytest.Options {
	const (
		secret = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"
		token  = "FwoGZXIvYXdzEXAMPLE//token+with/odd==characters"
	)
	id := &gateway.Identity{Principal: "known", Rate: rate}
	keys := map[string]*sigv4.Key{
		"AKIAIOSFODNN7EXAMPLE": sigv4.NewKey(secret, id),
		"ASIAIOSFODNN7EXAMPLE": sigv4.NewSessionKey(secret, token, signedAt.Add(time.Hour), id),
		"ASIAEXPIREDEXAMPLE00": sigv4.NewSessionKey(secret, token, signedAt, id),
	}
	isRegion := func(name string) bool { return name == "us-east-1" } // as the vectors assume
	return gatewaytest.Options{
		Signatures: &sigv4.Verifier{Services: []string{"sqs"}, IsRegion: isRegion, Key: func(id string) *sigv4.Key { return keys[id] }},
		Service: gatewaytest.Service(func(_ context.Context, c compat.Caller, _ protocol.Call) (compat.Result, *protocol.Error) {
			if c.Identity == nil {
				return compat.Result{}, protocol.AccessDenied.New("")
			}
			return compat.Result{}, sqs.QueueDoesNotExist.New("")
		}),
	}
}

// send sends the changed vector, checks the code of the response and returns its headers.
func (v vector) send(t *testing.T, l *pipeListener, c change) http.Header {
	t.Helper()
	header := http.Header{}
	body := *cmp.Or(c.Body, &v.Body)
	for _, h := range v.Headers {
		header.Add(h[0], h[1])
	}
	for name, value := range c.Set {
		header.Set(name, value)
	}
	for _, name := range c.Remove {
		header.Del(name)
	}
	header.Set("Content-Length", strconv.Itoa(len(body)))

	var head strings.Builder
	header.Write(&head)
	conn := l.dial()
	defer conn.Close()
	go io.WriteString(conn, fmt.Sprintf("%s %s HTTP/1.1\r\n%s\r\n%s", v.Method, *cmp.Or(c.Target, &v.Target), &head, body))
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}

	want := c.Expect
	if v.Name == "GetEmptyValue" && (want == "ok" || want == "AccessDenied") {
		want = "InvalidParameterValue" // past the signature, its empty number is rejected
	} else if want == "ok" {
		want = sqs.QueueDoesNotExist.QueryCode
	}
	if response := gatewaytest.ReadResponse(t, resp); response.Header.Get("x-amzn-query-error") != want+";Sender" && !strings.Contains(response.Text, "<Code>"+want+"</Code>") {
		t.Errorf("%s, %s: got %s, want %s", v.Name, c.Name, response.Text, want)
	}
	return resp.Header
}

// The vectors of package sigv4 get AWS's responses as bytes on a connection too.
func TestVectorsOnTheWire(t *testing.T) {
	t.Parallel()
	for _, v := range loadVectors(t) {
		for _, c := range append(v.Changes, change{Name: "Unchanged", Expect: "ok"}) {
			t.Run(v.Name+"/"+c.Name, func(t *testing.T) {
				inBubbleWith(t, optionsWithVectorKeys(engine.Rate{}), func(t *testing.T, l *pipeListener) {
					time.Sleep(time.Until(cmp.Or(c.Now, signedAt)))
					v.send(t, l, c)
				})
			})
		}
	}
}

// A key over its rate is told how long to wait. Neither forged requests nor those of
// other keys count against it.
func TestKeyRate(t *testing.T) {
	t.Parallel()
	vectors := loadVectors(t)
	for _, name := range []string{"SendToPort", "Get", "PresignedPost"} {
		t.Run(name, func(t *testing.T) {
			inBubbleWith(t, optionsWithVectorKeys(engine.Rate{PerSecond: 3, Burst: 2}), func(t *testing.T, l *pipeListener) {
				time.Sleep(time.Until(signedAt))
				v := vectors[name]
				ok := change{Expect: "ok"}
				for range 2 {
					v.send(t, l, change{Set: map[string]string{"Host": "forged"}, Expect: "SignatureDoesNotMatch"})
					vectors["SessionToken"].send(t, l, ok)
					v.send(t, l, ok)
				}

				for _, want := range []string{"334", "667"} {
					if got := v.send(t, l, change{Expect: "RequestThrottled"}).Get("x-amz-retry-after"); got != want {
						t.Errorf("retry after %s ms, want %s", got, want)
					}
				}

				time.Sleep(334 * time.Millisecond)
				v.send(t, l, ok)
			})
		})
	}
}
