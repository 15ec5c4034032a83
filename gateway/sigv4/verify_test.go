package sigv4

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awssqs "github.com/aws/aws-sdk-go-v2/service/sqs"
)

// These texts are the same whatever the reason, which only the log has.
func TestErrorTextsDoNotRevealTheReason(t *testing.T) {
	t.Parallel()
	expired := session
	expired.AccessKeyID = "ASIAEXPIREDEXAMPLE00"
	unknown := permanent
	unknown.AccessKeyID = "AKIAUNKNOWN"
	for want, test := range map[string]struct {
		key  credentials
		body string
	}{
		"The request signature we calculated does not match the signature you provided. Check your AWS Secret Access Key and signing method. " +
			"Consult the service documentation for details.": {key: permanent, body: "x"},
		"The security token included in the request is invalid.": {key: unknown},
		"The security token included in the request is expired":  {key: expired},
	} {
		r := sign(t, request(t, http.MethodPost, "http://localhost/", ""), "", test.key)
		if err := sqs().check(r, test.body, noon); err == nil || err.Message != want {
			t.Errorf("check() with the key %s = %v, want %s", test.key.AccessKeyID, err, want)
		}
	}
}

// Some clients sign their Host with its port and send it without, or the
// reverse, and some proxies replace it.
func TestHosts(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		signed    string
		sent      string
		forwarded []string
		refused   bool
	}{
		"Same":                  {signed: "localhost:9324", sent: "localhost:9324"},
		"SignedWithoutPort":     {signed: "localhost", sent: "localhost:9324"},
		"SentWithoutPort":       {signed: "localhost:9324", sent: "localhost"},
		"OtherPort":             {signed: "localhost:1", sent: "localhost", refused: true},
		"Address":               {signed: "[::1]", sent: "[::1]:9324"},
		"AddressWithoutPort":    {signed: "[::1]:9324", sent: "[::1]"},
		"OtherName":             {signed: "queue.example", sent: "localhost:9324", refused: true},
		"Forwarded":             {signed: "queue.example", sent: "localhost:9324", forwarded: []string{"other.example", "queue.example:8443"}},
		"SentThoughForwarded":   {signed: "localhost", sent: "localhost:9324", forwarded: []string{"queue.example"}},
		"NeitherSentNorForward": {signed: "evil.example", sent: "localhost:9324", forwarded: []string{"queue.example"}, refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sign(t, request(t, http.MethodPost, "http://"+test.signed+"/", "{}"), "{}", permanent)
			r.Host = test.sent
			r = r.WithContext(context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{Port: 9324}))
			if err := sqs().check(r, "{}", noon, test.forwarded...); test.refused != (codeOf(err) == Invalid) {
				t.Errorf("check() = %v, want it refused: %t", err, test.refused)
			}
		})
	}
}

// AWS cleans a path before it is signed. Not every client does, and some post to
// a whole URL.
func TestPaths(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		signed string
		sent   string
		want   Code
	}{
		{signed: "/http://localhost:9324/111122223333/jobs", sent: "/http://localhost:9324/111122223333/jobs"},
		{signed: "/a/../jobs//", sent: "/a/../jobs//"},
		{signed: "/jobs/", sent: "/a/..//./jobs//"},
		{signed: "/jobs", sent: "/../../jobs"},
		{signed: "/", sent: "//a/.."},
		{signed: "/jobs", sent: "/jobs/", want: Invalid},
		{signed: "/jobs", sent: "/.jobs", want: Invalid},
		{signed: "/a//jobs", sent: "/a/jobs", want: Invalid},
		{signed: "/jobs", sent: "http:/jobs"},
		{signed: "/", sent: "http:/jobs", want: Invalid},
		{signed: "/jobs", sent: "http:/x://444455556666/jobs", want: Invalid},
		{signed: "/", sent: "*", want: Invalid},
	} {
		r := sign(t, request(t, http.MethodPost, "http://localhost:9324"+test.signed, ""), "", permanent)
		r.Host = "localhost"
		r.RequestURI = test.sent
		r = r.WithContext(context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{Port: 9324}))
		if err := sqs().check(r, "", noon); codeOf(err) != test.want {
			t.Errorf("signed for %s, sent to %s: got %v, want code %d", test.signed, test.sent, err, test.want)
		}
	}
}

// Anyone who knows a key ID can trigger verification. The query is sorted only once,
// however many forms the path has.
func TestAlternativePathsAddFewAllocations(t *testing.T) {
	query := "?" + strings.Repeat("%7E&", 1000)
	cost := func(path string) float64 {
		r := sign(t, request(t, http.MethodPost, "http://localhost:9324/", ""), "", permanent)
		r.RequestURI = path + query
		return testing.AllocsPerRun(10, func() {
			if err := sqs().check(r, "", noon); codeOf(err) != Invalid {
				t.Fatalf("check(%s) = %v, want Invalid", path, err)
			}
		})
	}
	if one, three := cost("/jobs"), cost("/http://x//jobs"); three > 1.5*one {
		t.Errorf("check() made %v allocations for a path with three forms, want at most 1.5 times the %v for a plain path", three, one)
	}
}

// Ruby's fog signs the URL of a queue that is not on AWS as its path, without
// the slash that it sends before it, and the host without its port.
func TestRubyFogSignsWholeURLAsPath(t *testing.T) {
	t.Parallel()
	r := read(t, "POST", "/http://localhost:9324/000000000000/jobs", []header{
		{"Host", "localhost:9324"},
		{"X-Amz-Date", "20261120T120000Z"},
		{"Authorization", "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20261120/us-east-1/sqs/aws4_request, " +
			"SignedHeaders=host;x-amz-date, Signature=b96e6f04cd0de4ff978e581323b4ad24a1256f7d9b842768b3e097d55b6467a1"},
	})
	if err := sqs().check(r, "Action=PurgeQueue", noon); err != nil {
		t.Errorf("check() = %v, want nil", err)
	}
}

// A signature covers what was signed and nothing else.
func TestTampering(t *testing.T) {
	t.Parallel()
	const body = `{"QueueUrl":"http://localhost/111122223333/jobs"}`
	signed := func(t *testing.T) *http.Request {
		return sign(t, request(t, http.MethodPost, "http://localhost/111122223333/jobs?a=1&b=2", body,
			"Content-Type", "application/x-amz-json-1.0", "X-Amz-Target", "AmazonSQS.ReceiveMessage"), body, session)
	}

	for name, test := range map[string]struct {
		change func(*http.Request)
		want   Code
	}{
		"Unchanged":         {change: func(*http.Request) {}},
		"ParametersInOrder": {change: func(r *http.Request) { r.RequestURI = "/111122223333/jobs?b=2&&a=%31" }},
		"AbsoluteTarget":    {change: func(r *http.Request) { r.RequestURI = "http://localhost" + r.RequestURI }},
		"Chunked":           {change: func(r *http.Request) { r.Header.Del("Content-Length") }},
		"Method":            {change: func(r *http.Request) { r.Method = "PUT" }, want: Invalid},
		"EscapedPath":       {change: func(r *http.Request) { r.RequestURI = "/111122223333/%6Aobs?a=1&b=2" }, want: Invalid},
		"AbsoluteOtherPath": {change: func(r *http.Request) { r.RequestURI = "http://localhost/111122223333/jobs/x?a=1&b=2" }, want: Invalid},
		"AbsoluteNoPath":    {change: func(r *http.Request) { r.RequestURI = "http://localhost?a=1&b=2" }, want: Invalid},
		"RepeatedParameter": {change: func(r *http.Request) { r.RequestURI += "&a=1" }, want: Invalid},
		"BrokenEscape":      {change: func(r *http.Request) { r.RequestURI += "%" }, want: Invalid},
		"Target":            {change: func(r *http.Request) { r.Header.Set("X-Amz-Target", "AmazonSQS.DeleteQueue") }, want: Invalid},
		"SecondTarget":      {change: func(r *http.Request) { r.Header.Add("X-Amz-Target", "AmazonSQS.DeleteQueue") }, want: Invalid},
		"NoTarget":          {change: func(r *http.Request) { r.Header.Del("X-Amz-Target") }, want: Invalid},
		"ContentLength":     {change: func(r *http.Request) { r.Header.Set("Content-Length", "1") }, want: Invalid},
		"PayloadHash":       {change: func(r *http.Request) { r.Header.Set("X-Amz-Content-Sha256", hashOf(body)) }},
		"OtherPayloadHash":  {change: func(r *http.Request) { r.Header.Set("X-Amz-Content-Sha256", hashOf("")) }, want: Invalid},
		"UnsignedPayload":   {change: func(r *http.Request) { r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD") }, want: Invalid},
		"TwoPayloadHashes": {
			change: func(r *http.Request) {
				r.Header["X-Amz-Content-Sha256"] = []string{hashOf(body), hashOf("")}
			},
			want: Invalid,
		},
		"UpperCaseSignature": {
			change: func(r *http.Request) {
				before, signature, _ := strings.Cut(r.Header.Get("Authorization"), "Signature=")
				r.Header.Set("Authorization", before+"Signature="+strings.ToUpper(signature))
			},
			want: Invalid,
		},
		"PartOfSignature": {
			change: func(r *http.Request) {
				auth := r.Header.Get("Authorization")
				r.Header.Set("Authorization", auth[:len(auth)-1])
			},
			want: Invalid,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := signed(t)
			r.Header.Set("Content-Length", "49") // as it stands in a server's request
			test.change(r)
			if err := sqs().check(r, body, noon); codeOf(err) != test.want {
				t.Errorf("check() = %v, want the code %d", err, test.want)
			}
		})
	}
}

// A session token belongs to its key: a permanent key has none.
func TestSessionTokens(t *testing.T) {
	t.Parallel()
	other := session
	permanentWithToken := permanent
	other.SessionToken = "other"
	permanentWithToken.SessionToken = exampleToken
	for _, form := range []func(testing.TB, *http.Request, string, credentials) *http.Request{sign, presign} {
		for key, want := range map[credentials]Code{
			permanent:          0,
			session:            0,
			other:              UnknownKey,
			permanentWithToken: UnknownKey,
		} {
			r := form(t, request(t, http.MethodGet, "http://localhost/?Action=ListQueues", ""), "", key)
			if err := sqs().check(r, "", noon); codeOf(err) != want {
				t.Errorf("%s with %q: got %v, want code %d", key.AccessKeyID, key.SessionToken, err, want)
			}
		}
	}

	r := sign(t, request(t, http.MethodPost, "http://localhost/", ""), "", session)
	if err := sqs().check(r, "", noon.Add(time.Minute)); err != nil {
		t.Errorf("check() a minute into the session = %v, want nil", err)
	}
}

// A signing key is derived once per day and region. Only a valid signature can evict
// one, and none outlives its access key.
func TestSigningKeys(t *testing.T) {
	t.Parallel()
	r := sign(t, request(t, http.MethodPost, "http://localhost/", ""), "", permanent)
	key := NewKey(exampleSecret, nil)
	v := Verifier{Services: []string{"sqs"}, IsRegion: func(string) bool { return true }, Key: func(string) *Key { return key }}
	if err := v.check(r, "", noon); err != nil {
		t.Fatal(err)
	}
	first, derived := key.signer("20261120/us-east-1/sqs/aws4_request")
	if derived {
		t.Error("signer() derived the key again after a valid request, want the cached key")
	}

	for _, region := range []string{"a", "b", "c", "d", "e", "f"} {
		forged := r.Clone(t.Context())
		forged.Header.Set("Authorization", strings.Replace(r.Header.Get("Authorization"), "us-east-1", region, 1))
		if err := v.check(forged, "", noon); codeOf(err) != Invalid {
			t.Errorf("region %s: got %v, want a refusal", region, err)
		}
	}
	if again, _ := key.signer("20261120/us-east-1/sqs/aws4_request"); again != first {
		t.Error("signer() returned a new key after forged requests, want the cached key")
	}

	key = NewKey("another secret", nil)
	if err := v.check(r, "", noon); codeOf(err) != Invalid {
		t.Errorf("after the secret changed: got %v, want a refusal", err)
	}
}

// A key verifies concurrent requests for more regions than it caches.
func TestConcurrentUse(t *testing.T) {
	t.Parallel()
	v := sqs()
	v.IsRegion = func(string) bool { return true }
	var wg sync.WaitGroup
	for _, region := range []string{"a", "b", "c", "d", "e", "f"} {
		r := signFor(t, request(t, http.MethodPost, "http://localhost/", region), region, permanent, region)
		for range 4 {
			wg.Go(func() {
				for range 50 {
					if err := v.check(r, region, noon); err != nil {
						t.Errorf("check() in the region %s = %v, want nil", region, err)
					}
				}
			})
		}
	}
	wg.Wait()
}

// A request from the real SDK verifies as net/http delivers it.
func TestSDK(t *testing.T) {
	t.Parallel()
	refusals := make(chan *Error, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, refusal := sqs().Claim(r, time.Now())
		if body, err := io.ReadAll(r.Body); err != nil {
			t.Errorf("reading the request: %v", err)
		} else if refusal == nil {
			refusal = c.Verify(body)
		}
		if c.Key == nil {
			t.Errorf("Claim() = no key, %v; want the SDK's key", refusal)
		}
		refusals <- refusal
		io.WriteString(w, "{}")
	}))
	defer server.Close()
	client := awssqs.New(awssqs.Options{
		BaseEndpoint: &server.URL,
		Region:       "us-east-1",
		Credentials:  aws.CredentialsProviderFunc(func(context.Context) (credentials, error) { return permanent, nil }),
	})

	if _, err := client.ListQueues(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if err := <-refusals; err != nil {
		t.Errorf("verifying the SDK's request = %v, want nil", err)
	}
}

// Neither a key nor an error shows a secret when it is printed.
func TestNoSecretPrinted(t *testing.T) {
	t.Parallel()
	key := NewSessionKey(exampleSecret, exampleToken, noon, nil)
	r := sign(t, request(t, http.MethodPost, "http://localhost/", ""), "", session)
	err := sqs().check(r, "x", noon)
	if err == nil {
		t.Fatal("check() with another body = nil, want an error")
	}

	wrong := errUnknownKey("detail")
	if got, want := wrong.Error(), "The security token included in the request is invalid. detail"; got != want {
		t.Errorf("Error() = %q, want %q", got, want)
	}

	for _, text := range []string{fmt.Sprint(key), fmt.Sprintf("%+v", key), fmt.Sprintf("%#v", key), err.Error()} {
		if strings.Contains(text, exampleSecret) || strings.Contains(text, exampleToken) {
			t.Errorf("a formatted key or error is %q, want neither the secret nor the token", text)
		}
	}
}

// The messages that a query string may have are not in a debug log.
func TestExplainHidesMessages(t *testing.T) {
	t.Parallel()
	r := presign(t, request(t, http.MethodGet, "http://localhost:9324/?Action=SendMessage&MessageBody=private", ""), "", permanent)
	c, err := sqs().Claim(r, noon)
	if err != nil {
		t.Fatal(err)
	}
	if text := c.Explain(nil); strings.Contains(text, "private") || !strings.Contains(text, "Action=SendMessage&MessageBody=VALUE&X-Amz-Algorithm=AWS4-HMAC-SHA256") {
		t.Errorf("Explain() = %q, want the query with MessageBody=VALUE instead of the body", text)
	}
}

// The debug output matches the SDK's, except for the session token.
func TestExplain(t *testing.T) {
	t.Parallel()
	for _, form := range []func(testing.TB, *http.Request, string, credentials) *http.Request{sign, presign} {
		r := form(t, request(t, http.MethodPost, "http://localhost:9324/jobs", "{}"), "{}", session)
		c, err := sqs().Claim(r, noon)
		if err != nil {
			t.Fatal(err)
		}

		text := c.Explain([]byte("{}"))
		for _, want := range []string{"POST\n/jobs\n", "\nhost:localhost:9324\n", "TOKEN", hashOf("{}") + "\n\nAWS4-HMAC-SHA256\n20261120T120000Z\n20261120/us-east-1/sqs/aws4_request\n"} {
			if !strings.Contains(text, want) {
				t.Errorf("Explain() = %q, want it to contain %q", text, want)
			}
		}
		if strings.Contains(text, "token") && strings.Contains(text, "odd") || strings.Contains(text, exampleSecret) {
			t.Errorf("Explain() = %q, want neither the token nor the secret", text)
		}
	}
}
