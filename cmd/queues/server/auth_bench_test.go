package server

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// tenStatements returns a policy of which the last statement lets the caller send.
func tenStatements() string {
	var b strings.Builder
	b.WriteString(`{"Version":"2012-10-17","Statement":[`)
	for i := range 9 {
		fmt.Fprintf(&b, `{"Effect":"Allow","Action":["sqs:SendMessage","sqs:ReceiveMessage"],"Resource":"arn:aws:sqs:*:*:team-%d-*","Condition":{"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}}},`, i)
	}
	b.WriteString(`{"Effect":"Allow","Action":"sqs:*","Resource":"*"}]}`)
	return b.String()
}

const benchSecret = "0123456789012345678901234567890123456789"

// signed returns a factory for a request signed as the SDKs sign it.
func signed(action, body string) func() *http.Request {
	now := time.Now()
	date := now.UTC().Format("20060102T150405Z")
	scope := now.UTC().Format("20060102") + "/us-east-1/sqs/aws4_request"
	headers := [][2]string{
		{"amz-sdk-invocation-id", "00000000-0000-0000-0000-000000000000"},
		{"amz-sdk-request", "attempt=1; max=3"},
		{"content-length", strconv.Itoa(len(body))},
		{"content-type", "application/x-amz-json-1.0"},
		{"host", "127.0.0.1:9324"},
		{"x-amz-date", date},
		{"x-amz-target", "AmazonSQS." + action},
		{"x-amzn-query-mode", "true"},
	}
	hash := func(text string) string {
		sum := sha256.Sum256([]byte(text))
		return hex.EncodeToString(sum[:])
	}

	canonical := "POST\n/\n\n"
	names := ""
	header := make(http.Header)
	for _, h := range headers {
		canonical += h[0] + ":" + h[1] + "\n"
		names += ";" + h[0]
		if h[0] != "host" {
			header.Set(h[0], h[1])
		}
	}
	canonical += "\n" + names[1:] + "\n" + hash(body)

	key := []byte("AWS4" + benchSecret)
	for _, part := range append(strings.Split(scope, "/"), "AWS4-HMAC-SHA256\n"+date+"\n"+scope+"\n"+hash(canonical)) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=AKIABENCH/"+scope+", SignedHeaders="+names[1:]+", Signature="+hex.EncodeToString(key))
	return func() *http.Request {
		r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body))
		r.Host = "127.0.0.1:9324"
		r.Header = header
		return r
	}
}

// BenchmarkSigned compares sends that are verified, and allowed by the last of ten
// statements, with sends to a server without keys. It reports the CPU time of the
// whole process: net/http and the network are left out, the store is not.
func BenchmarkSigned(b *testing.B) {
	file := filepath.Join(b.TempDir(), "keys.yaml")
	principals := `principals: [{name: ann, id: AIDAANN, account: "000000000000", keys: [{id: AKIABENCH, secret: "` + benchSecret + `"}], policies: [` + tenStatements() + `]}]`
	if err := os.WriteFile(file, []byte(principals), 0o600); err != nil {
		b.Fatal(err)
	}
	for _, bench := range []struct {
		name string
		keys string
	}{{"Unsigned", ""}, {"Signed", file}} {
		b.Run(bench.name, func(b *testing.B) {
			a, err := New(Config{Listen: "127.0.0.1:0", Admin: off, Data: b.TempDir(), Sync: "normal", Keys: bench.keys})
			if err != nil {
				b.Fatal(err)
			}
			defer a.Close()
			do := func(r *http.Request) {
				w := httptest.NewRecorder()
				a.gateway.ServeHTTP(w, r)
				if w.Code != http.StatusOK {
					b.Fatalf("%s returned %d %s, want 200", r.Header.Get("X-Amz-Target"), w.Code, w.Body)
				}
			}
			do(signed("CreateQueue", `{"QueueName":"jobs"}`)())
			send := signed("SendMessage", `{"MessageBody":"`+strings.Repeat("m", 1024)+`","QueueUrl":"http://127.0.0.1:9324/000000000000/jobs"}`)

			b.ReportAllocs()
			before := cpuTime(b)
			for b.Loop() {
				do(send())
			}
			b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N), "cpu-ns/op")
		})
	}
}
