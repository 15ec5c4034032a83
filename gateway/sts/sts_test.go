package sts_test

import (
	"encoding/xml"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"queues/gateway"
	"queues/gateway/sts"
)

// door returns the front of a server that has nothing but this door.
func door() *gateway.Server {
	return gateway.New(gateway.Options{API: sts.Door{}, Log: slog.New(slog.DiscardHandler), Account: "000000000000", Region: "us-east-1"})
}

const signature = "AWS4-HMAC-SHA256 Credential=KEY/20260101/us-east-1/sts/aws4_request, SignedHeaders=host, Signature=0"

// The door owns only requests signed for STS.
func TestOwns(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		target, query, authorization string
		owns                         bool
	}{
		"Signed":       {"", "", signature, true},
		"Presigned":    {"", "X-Amz-Credential=KEY%2F20260101%2Fus-east-1%2Fsts%2Faws4_request", "", true},
		"ForSQS":       {"", "", strings.Replace(signature, "/sts/", "/sqs/", 1), false},
		"Unsigned":     {"", "Action=GetCallerIdentity", "", false},
		"ActionOfJSON": {"AmazonSQS.ListQueues", "", signature, false},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/?"+test.query, nil)
		r.Header.Set("Authorization", test.authorization)
		if test.target != "" {
			r.Header.Set("X-Amz-Target", test.target)
		}
		if got := sts.Owns(r); got != test.owns {
			t.Errorf("%s: %t, want %t", name, got, test.owns)
		}
	}
}

// Without access keys a caller is believed, and known by the account it names.
func TestBelieved(t *testing.T) {
	t.Parallel()
	for key, arn := range map[string]string{"KEY": "arn:aws:iam::000000000000:user/AIDA", "111122223333": "arn:aws:iam::111122223333:user/AIDA"} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/?Action=GetCallerIdentity", nil)
		r.Header.Set("Authorization", strings.Replace(signature, "KEY", key, 1))
		w := httptest.NewRecorder()
		door().ServeHTTP(w, r)
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), "<Arn>"+arn) {
			t.Errorf("%s: %d %s, want %s", key, w.Code, w.Body, arn)
		}
	}
}

// FuzzDoor checks that every answer is XML, whatever was asked.
func FuzzDoor(f *testing.F) {
	f.Add(signature, "", "Action=GetCallerIdentity&Version=2011-06-15")
	f.Add(signature, "Action=%00<&>", "")
	f.Add("", "Action=\xff", "Action")
	f.Fuzz(func(t *testing.T, authorization, query, form string) {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(form))
		r.URL.RawQuery = query
		r.Header.Set("Authorization", authorization)
		w := httptest.NewRecorder()
		door().ServeHTTP(w, r)
		if err := xml.Unmarshal(w.Body.Bytes(), new(struct{ XMLName xml.Name })); err != nil || w.Code >= 500 {
			t.Errorf("%d %q: %v", w.Code, w.Body, err)
		}
	})
}
