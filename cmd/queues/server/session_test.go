package server

import (
	"net/http"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/engine/auth/keyring"
)

// browse calls the admin port like a remote browser, using a host name that the server
// does not know. headers alternates names and values.
func (r *running) browse(t *testing.T, method, path string, headers ...string) *http.Response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+r.AdminAddr()+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("X-Forwarded-For", "10.1.1.1")
	req.Header.Set("Host", "queues.example:9325")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	req.Host = req.Header.Get("Host")

	resp, err := r.Client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	return resp
}

// signIn returns the cookie for a token as "name=value", and its attributes.
func (r *running) signIn(t *testing.T, token string, headers ...string) (cookie, attributes string) {
	t.Helper()
	resp := r.browse(t, "POST", "/api/session", append(headers, "Authorization", "Bearer "+token)...)
	if resp.StatusCode != http.StatusNoContent {
		t.Fatalf("signing in: got %s, want 204", resp.Status)
	}
	cookie, attributes, _ = strings.Cut(resp.Header.Get("Set-Cookie"), "; ")
	return cookie, attributes
}

func TestSessionCookie(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.TrustedProxies = []string{"127.0.0.1"}
	var token string
	c.Keys, _, token = servertest.CreateKeys(t)
	r := run(t, c)

	cookie, got := r.signIn(t, token, "Cookie", "queues_session_9325=stale")
	if want := "Path=/api; Max-Age=43200; HttpOnly; SameSite=Strict"; got != want || !strings.HasPrefix(cookie, "queues_session_9325=") {
		t.Errorf("signing in set the cookie %s; %s, want queues_session_9325 with %s", cookie, got, want)
	}
	if line := r.AwaitOutput(t, "signed in"); !strings.Contains(line, "user/other") || strings.Contains(line, "TOKN") {
		t.Errorf("the log has %q, want the principal and no secret", line)
	}

	cookie, got = r.signIn(t, token, "X-Forwarded-Proto", "https", "Host", "queues.example")
	if !strings.Contains(got, "; Secure") || !strings.HasPrefix(cookie, "queues_session=") {
		t.Errorf("over TLS on another port: got %s; %s, want another name and Secure", cookie, got)
	}

	got = r.browse(t, "DELETE", "/api/session", "Cookie", "queues_session_9325=stale").Header.Get("Set-Cookie")
	if want := "queues_session_9325=; Path=/api; Max-Age=0; HttpOnly; SameSite=Strict"; got != want {
		t.Errorf("signing out: got %q, want %q", got, want)
	}

	if resp := run(t, onFreePorts(t)).browse(t, "POST", "/api/session", "Authorization", "Bearer "+token); resp.StatusCode != 401 {
		t.Errorf("without keys: got %s, want 401", resp.Status)
	}
}

func TestWhoMayUseASession(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	const listed = "https://app.example.com"
	c.AllowOrigin = []string{listed}
	var operator, other string
	c.Keys, operator, other = servertest.CreateKeys(t)
	r := run(t, c)
	cookie, _ := r.signIn(t, operator)
	weak, _ := r.signIn(t, other)

	const (
		site = "Sec-Fetch-Site"
		own  = "same-origin"
	)
	for name, test := range map[string]struct {
		request string
		headers []string
		want    int
	}{
		"OwnPage":          {"GET /metrics", []string{site, own}, 200},
		"AddressBar":       {"GET /metrics", []string{site, "none"}, 200},
		"Prefetch":         {"GET /metrics", []string{site, "none", "Sec-Purpose", "prefetch"}, 403},
		"OtherSite":        {"GET /metrics", []string{site, "cross-site"}, 403},
		"ListedOrigin":     {"GET /api/queues", []string{site, "cross-site", "Origin", listed}, 403},
		"ListedWithToken":  {"GET /api/queues", []string{site, "cross-site", "Origin", listed, "Authorization", "Bearer " + operator}, 403},
		"OtherPort":        {"GET /metrics", []string{site, "same-site"}, 403},
		"PlainOwnPage":     {"GET /metrics", []string{"Referer", "http://queues.example:9325/q/jobs"}, 200},
		"PlainOwnOrigin":   {"GET /metrics", []string{"Origin", "http://queues.example:9325"}, 200},
		"PlainOtherPort":   {"GET /metrics", []string{"Referer", "http://queues.example:8080/"}, 403},
		"PlainSandbox":     {"GET /metrics", []string{"Origin", "null", "Referer", "http://queues.example:9325/"}, 403},
		"PlainHiddenPage":  {"GET /metrics", nil, 403},
		"NoMoreThanToken":  {"GET /metrics", []string{site, own, "Cookie", weak}, 403},
		"TokenComesFirst":  {"GET /metrics", []string{site, own, "Authorization", "Bearer wrong"}, 401},
		"BehindPlantedOne": {"GET /metrics", []string{site, own, "Cookie", "queues_session_9325=planted; " + cookie}, 200},
		"Stale":            {"GET /metrics", []string{site, own, "Cookie", cookie + "x", "Host", "10.2.2.2:9325"}, 401},
		"StaleHostChecked": {"GET /metrics", []string{site, own, "Cookie", cookie + "x"}, 403},
		"Renewal":          {"POST /api/session", []string{site, own}, 401},
		"WrongToken":       {"POST /api/session", []string{site, own, "Authorization", "Bearer wrong"}, 401},
		"ForeignSignIn":    {"POST /api/session", []string{site, "cross-site", "Authorization", "Bearer " + operator}, 403},
		"ForeignSignOut":   {"DELETE /api/session", []string{site, "cross-site", "Cookie", ""}, 403},
		"OtherMethod":      {"PUT /api/session", []string{site, own}, 405},
	} {
		method, path, _ := strings.Cut(test.request, " ")
		resp := r.browse(t, method, path, append([]string{"Cookie", cookie}, test.headers...)...)
		if resp.StatusCode != test.want || len(resp.Cookies()) > 0 {
			t.Errorf("%s: got %s and cookies %v, want %d and none", name, resp.Status, resp.Cookies(), test.want)
		}
	}
}

func TestSessionSurvivesRestartButNotTokenDeletion(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Data = t.TempDir()
	c.AdminHost = []string{"queues.example"}
	var token string
	c.Keys, token, _ = servertest.CreateKeys(t)
	r := run(t, c)
	cookie, _ := r.signIn(t, token)

	if err := r.End(t); err != nil {
		t.Fatal(err)
	}
	r = run(t, c)
	if resp := r.browse(t, "GET", "/metrics", "Cookie", cookie, "Sec-Fetch-Site", "same-origin"); resp.StatusCode != 200 {
		t.Errorf("after a restart: got %s, want 200", resp.Status)
	}

	id, _, _ := strings.Cut(token, "_")
	if err := keyring.Remove(c.Keys, id); err != nil {
		t.Fatal(err)
	}
	r.AwaitOutput(t, "tokens=1")
	if resp := r.browse(t, "GET", "/metrics", "Cookie", cookie, "Sec-Fetch-Site", "same-origin"); resp.StatusCode != 401 {
		t.Errorf("without its token: got %s, want 401", resp.Status)
	}
}
