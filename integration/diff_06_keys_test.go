package integration

import (
	"net/http"
	"testing"
)

// DIFFERENCES 6: without access keys signatures are read for account and region but
// not verified, and a request without one is served.
func TestDiff06SignaturesAreNotVerified(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		header, body := jsonHeader("SendMessage"), `{"QueueUrl":"`+url+`","MessageBody":"b"}`
		if e.wire.query {
			header, body = formHeader, "Action=SendMessage&MessageBody=b&QueueUrl="+url
		}
		for _, authorization := range [][]string{
			nil,
			{"AWS4-HMAC-SHA256 Credential=nobody/20150101/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=ffff"},
			{"AWS4-HMAC-SHA256 Credential=bogus"},
			{"Bearer x"},
		} {
			h := header.Clone()
			h["Authorization"] = authorization
			h[http.CanonicalHeaderKey("X-Amz-Date")] = []string{"20150101T000000Z"}
			e.post(t, "/", h, body).wantOK(t)
		}
		e.wantCounts(t, url, counts{"4", "0", "0"})
	})
}

// DIFFERENCES 6: without access keys a queue's policy is stored and shown, but
// not enforced.
func TestDiff06PolicyIsNotEvaluated(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.create(t, attrs{"Policy": `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"sqs:*","Resource":"*"}]}`})
		stranger := newEnv(t, e.testServer, e.wire)
		stranger.send(t, url, "b")
		stranger.delete(t, url, stranger.receiveOne(t, url))
	})
}

// DIFFERENCES 6: without access keys an access key of 12 digits is the
// account; any other is the default account 000000000000, and every account may
// use the queues of all others by their URL.
func TestDiff06AccessKeysNameAccounts(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		name := freshName()
		anybody := e.client(t, e.wire, "AKIAIOSFODNN7EXAMPLE", "us-east-1")
		url := anybody.createNamed(t, name, nil)
		if want := e.url + "/000000000000/" + name; url != want {
			t.Errorf("the URL is %s, want %s", url, want)
		}
		e.send(t, url, "b")
		wantBodies(t, anybody.receive(t, url), "b")
		anybody.deleteQueue(t, url)
	})
}
