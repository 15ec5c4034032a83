package gateway

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/gateway/sigv4"
)

// Any credential parses to bounded, well-formed values.
func FuzzCredential(f *testing.F) {
	f.Add("AWS4-HMAC-SHA256 Credential=AKIA/20260101/eu-west-1/sqs/aws4_request, SignedHeaders=host", "", "")
	f.Add("AWS 123456789012:sig", "", "")
	f.Add("", "X-Amz-Credential=AKIA%2F20260101%2F%2Fsqs%2Faws4_request", "")
	f.Add("", "", "Action=SendMessage&AWSAccessKeyId=AKIA")
	s := New(Options{Log: slog.New(slog.DiscardHandler), Account: "000000000000", Region: "us-east-1"})

	f.Fuzz(func(t *testing.T, auth, query, form string) {
		r := &http.Request{Header: http.Header{"Authorization": {auth}}, URL: &url.URL{RawQuery: query}}
		c := credentialOf(r)
		if c.region != "" && !IsRegion(c.region) {
			t.Errorf("credentialOf returned the region %q, want a valid region or none", c.region)
		}
		if len(c.key) > maxAccessKey {
			t.Errorf("credentialOf returned a key of %d bytes, want at most %d", len(c.key), maxAccessKey)
		}

		x := &Exchange{Request: r, server: s}
		x.Caller = x.callerOf(c)
		x.ReadFormCredential([]byte(form))
		if !IsRegion(x.Caller.Region) {
			t.Errorf("Caller.Region = %q, want a valid region", x.Caller.Region)
		}
		if !engine.IsAccount(x.Caller.Account) {
			t.Errorf("Caller.Account = %q, want a valid account", x.Caller.Account)
		}
		if x.Caller.Principal == "" || len(x.Caller.Principal) > 21 {
			t.Errorf("Caller.Principal = %q, want 1 to 21 bytes", x.Caller.Principal)
		}
	})
}

// A host that is accepted can stand in a URL, and is the host of that URL.
func FuzzHost(f *testing.F) {
	for _, host := range []string{"localhost:9324", "[::1]:1", "a.b_c-d", "x:", "[::1", "a:b:c", "user@host", "a%00b"} {
		f.Add(host)
	}

	f.Fuzz(func(t *testing.T, host string) {
		if !IsHost(host) {
			return
		}
		u, err := url.Parse("http://" + host + "/000000000000/jobs")
		if err != nil || u.Host != host || u.Path != "/000000000000/jobs" {
			t.Errorf("the URL with the host %q parses as %+v, %v; want the same host and path", host, u, err)
		}
	})
}

// identityRecorder is an API that records the verified identity.
type identityRecorder struct{ who *Identity }

func (r *identityRecorder) Serve(x *Exchange) {
	if _, rejection := x.Body(); rejection != nil {
		r.Reject(x, rejection)
		return
	}
	r.who = x.Caller.Identity()
	x.Write(Response{Status: http.StatusOK})
}

func (r *identityRecorder) Reject(x *Exchange, why *Rejection) { x.Write(Response{Status: why.Status}) }

// No request authenticates without the secret, and no signature causes an internal
// error.
func FuzzSignature(f *testing.F) {
	now := time.Now().UTC()
	scope := "KEY/" + now.Format("20060102") + "/us-east-1/sqs/aws4_request"
	date := now.Format("20060102T150405Z")
	f.Add("/", "AWS4-HMAC-SHA256 Credential="+scope+", SignedHeaders=host;x-amz-date, Signature=00", date, "{}")
	f.Add("/?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential="+scope+"&X-Amz-Date="+date+"&X-Amz-SignedHeaders=host&X-Amz-Signature=00", "", "", "")
	f.Add("/a/../b", "Bearer KEY", "", "AWSAccessKeyId=KEY")

	var api identityRecorder
	key := sigv4.NewKey("a secret that nobody finds by chance", &Identity{Account: "000000000000", ID: "AIDA", ARN: "arn"})
	s := New(Options{
		Log:     slog.New(slog.DiscardHandler),
		Account: "000000000000",
		Region:  "us-east-1",
		API:     &api,
		Signatures: &sigv4.Verifier{
			Services: []string{"sqs"},
			IsRegion: IsRegion,
			Key:      func(string) *sigv4.Key { return key },
		},
	})

	f.Fuzz(func(t *testing.T, target, authorization, date, body string) {
		u, err := url.ParseRequestURI(target)
		if err != nil {
			return
		}

		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(body))
		r.URL = u
		r.RequestURI = target
		r.Header.Set("X-Amz-Date", date)
		if authorization != "" {
			r.Header.Set("Authorization", authorization)
		}

		api.who = nil
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if api.who != nil || w.Code >= 500 {
			t.Errorf("ServeHTTP = %d with the identity %+v, want a status below 500 and no identity", w.Code, api.who)
		}
	})
}
