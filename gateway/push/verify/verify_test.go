package verify

import (
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestPush(t *testing.T) {
	const (
		secret = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
		limit  = 1 << 10
		body   = `{"type":"queues.batch","messages":[{"body":"hello"}]}`
		good   = "v1,MuRI+quPEvyfEaYC4LmY6BLeSVzAcP786AwGWcMd8aI="
		other  = "v1,qDkw5/crs1MNcfrxOeIQ9hJzGY7HTBED65HHplPCoFk="
	)
	for name, c := range map[string]struct {
		secret    string
		body      string
		signature string
		age       int64
		wantError string
	}{
		"Good":        {secret, body, good, 300, ""},
		"Rotated":     {secret, body, other + " " + good, 0, ""},
		"OtherSecret": {secret, body, other, 0, "secret is wrong"},
		"Changed":     {secret, body + " ", good, 0, "changed"},
		"Unsigned":    {secret, body, "", 0, "missing"},
		"NoSecret":    {"", body, good, 0, "signingSecret"},
		"Old":         {secret, body, good, 301, "too old"},
		"Early":       {secret, body, good, -301, "too new"},
		"Huge":        {secret, strings.Repeat("x", limit+1), good, 0, "too large"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(time.Unix(1797465600+c.age, 0)))
				r := httptest.NewRequest("POST", "/", strings.NewReader(c.body))
				r.Header.Set("webhook-id", "7f6f0a52-6d1c-4f0f-9a0e-3a0e6e1b2c11")
				r.Header.Set("webhook-timestamp", "1797465600")
				r.Header.Set("webhook-signature", c.signature)

				got, err := Push(r, c.secret, limit)
				if c.wantError == "" && string(got) != body {
					t.Errorf("Push() = %.60q, %v; want %.60q", got, err, body)
				}
				if c.wantError != "" && (got != nil || !strings.Contains(err.Error(), c.wantError)) {
					t.Errorf("Push() = %.60q, %v; want no body and an error that contains %q", got, err, c.wantError)
				}
			})
		})
	}
}
