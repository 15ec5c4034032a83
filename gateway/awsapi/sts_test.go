package awsapi_test

import (
	"encoding/xml"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"queues/gateway"
	"queues/gateway/awsapi"
)

const signature = "AWS4-HMAC-SHA256 Credential=KEY/20260101/us-east-1/sts/aws4_request, SignedHeaders=host, Signature=0"

// serveRouted passes a request through a router. SQS rejects whatever reaches it.
func serveRouted(r *http.Request) *httptest.ResponseRecorder {
	router := awsapi.Router{
		SQS:    awsapi.WrongPort{Endpoint: func(string) string { return "" }},
		Probes: &awsapi.Probes{},
	}
	w := httptest.NewRecorder()
	gateway.New(gateway.Options{API: gateway.APISelector(router.Choose), Log: discard, Account: "000000000000", Region: "us-east-1"}).ServeHTTP(w, r)
	return w
}

// STS gets only the requests that are signed for it, and the one that needs no signature.
func TestRouteToSTS(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		target        string
		query         string
		authorization string
		want          bool
	}{
		"Signed":       {authorization: signature, want: true},
		"Presigned":    {query: "X-Amz-Credential=KEY%2F20260101%2Fus-east-1%2Fsts%2Faws4_request", want: true},
		"ForSQS":       {authorization: strings.Replace(signature, "/sts/", "/sqs/", 1)},
		"Unsigned":     {query: "Action=GetCallerIdentity"},
		"WebIdentity":  {query: "Action=AssumeRoleWithWebIdentity", want: true},
		"ActionOfJSON": {target: "AmazonSQS.ListQueues", authorization: signature},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/?"+test.query, nil)
		r.Header.Set("Authorization", test.authorization)
		if test.target != "" {
			r.Header.Set("X-Amz-Target", test.target)
		}
		if got := strings.Contains(serveRouted(r).Body.String(), "sts.amazonaws.com"); got != test.want {
			t.Errorf("%s: reached STS: %t, want %t", name, got, test.want)
		}
	}
}

func TestSTSErrors(t *testing.T) {
	t.Parallel()
	const hint = " for version 2011-06-15: this server only has AssumeRoleWithWebIdentity and GetCallerIdentity."
	for name, test := range map[string]struct {
		form    string
		code    string
		message string
	}{
		"UnknownAction": {form: "Action=AssumeRole", code: "InvalidAction", message: "Could not find operation AssumeRole" + hint},
		"NoAction":      {code: "InvalidAction", message: "Could not find operation " + hint},
		"LongBody":      {form: strings.Repeat("a", 65<<10), code: "ValidationError", message: "The request is too long."},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(test.form))
		r.Header.Set("Authorization", signature)
		w := serveRouted(r)

		want := `<ErrorResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><Error><Type>Sender</Type><Code>` + test.code +
			"</Code><Message>" + test.message + "</Message></Error><RequestId>"
		if w.Code != http.StatusBadRequest || !strings.HasPrefix(w.Body.String(), want) {
			t.Errorf("%s: got %d %s, want 400 %s", name, w.Code, w.Body, want)
		}
	}
}

// Without access keys a caller is believed, and known by the account it names.
func TestIdentityWithoutKeys(t *testing.T) {
	t.Parallel()
	for key, arn := range map[string]string{"KEY": "arn:aws:iam::000000000000:user/AIDA", "111122223333": "arn:aws:iam::111122223333:user/AIDA"} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/?Action=GetCallerIdentity", nil)
		r.Header.Set("Authorization", strings.Replace(signature, "KEY", key, 1))
		w := serveRouted(r)
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), "<Arn>"+arn) {
			t.Errorf("GetCallerIdentity with the key %s = %d %s, want %s", key, w.Code, w.Body, arn)
		}
	}
}

// FuzzSTS checks that every response is XML, whatever was asked.
func FuzzSTS(f *testing.F) {
	f.Add("", "Action=GetCallerIdentity&Version=2011-06-15")
	f.Add("Action=%00<&>", "")
	f.Add("Action=\xff", "Action")

	f.Fuzz(func(t *testing.T, query, form string) {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(form))
		r.URL.RawQuery = query
		r.Header.Set("Authorization", signature)
		w := serveRouted(r)
		if err := xml.Unmarshal(w.Body.Bytes(), new(struct{ XMLName xml.Name })); err != nil || w.Code >= 500 {
			t.Errorf("STS responded %d %q (%v), want XML and a status below 500", w.Code, w.Body, err)
		}
	})
}
