package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/internal/servertest"
	"queues/engine"
	"queues/engine/auth/keyring"
	"queues/engine/base/system"
	"queues/gateway/openid/openidtest"
)

// statusWith returns the status of an admin API call with a session cookie.
func (r *running) statusWith(t *testing.T, cookie string) int {
	t.Helper()
	return r.browse(t, "GET", "/api/server", "Cookie", cookie, "Sec-Fetch-Site", "same-origin").StatusCode
}

func (r *running) wantSession(t *testing.T, which, cookie string, want int) {
	t.Helper()
	if got := r.statusWith(t, cookie); got != want {
		t.Errorf("GET /api/server with %s: got %d, want %d", which, got, want)
	}
}

// loadKeys replaces the keys file, and returns once the server uses it.
func (r *running) loadKeys(t *testing.T, text string) {
	t.Helper()
	noErrors(t, servertest.SaveText(r.config.Keys, text))
	noErrors(t, r.credentials.keys.Reload())
}

func readKeys(t *testing.T, c Config) string {
	t.Helper()
	text, err := os.ReadFile(c.Keys)
	noErrors(t, err)
	return string(text)
}

// signInPerson signs a member of the group sre in, from a browser that has the given cookie. It returns the new cookie.
func (f *federated) signInPerson(t *testing.T, earlier string) string {
	t.Helper()
	step := func(name, body, cookies string) (cookie, response string) {
		req, err := http.NewRequestWithContext(t.Context(), "POST", "http://"+f.AdminAddr()+"/api/session/"+name, strings.NewReader(body))
		noErrors(t, err)
		req.Host = "queues.example:9325"
		req.Header = http.Header{"Origin": {"http://" + req.Host}, "Cookie": {cookies}, "Content-Type": {"application/json"}}
		resp, err := f.Client.Do(req)
		noErrors(t, err)
		defer resp.Body.Close()
		if resp.StatusCode >= 300 {
			t.Fatalf("POST /api/session/%s: got %s, want a success", name, resp.Status)
		}

		var started struct{ URL string }
		_ = json.NewDecoder(resp.Body).Decode(&started) // the last step has no body
		last := resp.Cookies()[len(resp.Cookies())-1]
		return last.Name + "=" + last.Value, started.URL
	}

	attempt, url := step("start", `{"issuer":"company"}`, earlier)
	code, state := f.provider.Authorize(url, openidtest.Claims{"sub": "u-1", "groups": "sre"})
	cookie, _ := step("finish", fmt.Sprintf(`{"issuer":"company","code":%q,"state":%q}`, code, state), attempt+"; "+earlier)
	return cookie
}

func TestSignInEndsTheSessionThatItReplaces(t *testing.T) {
	t.Parallel()
	f := newFederated(t)
	token := createToken(t, f.settings.Keys, "viewer")
	f.running = run(t, f.settings)

	otherBrowser, _ := f.signIn(t, token)
	first, _ := f.signIn(t, token)
	f.browse(t, "POST", "/api/session", "Authorization", "Bearer wrong", "Cookie", first)
	f.wantSession(t, "a session after a failed sign-in", first, 200)

	second, _ := f.signIn(t, token, "Cookie", first)
	person := f.signInPerson(t, second)
	last, _ := f.signIn(t, token, "Cookie", person)

	for _, when := range []string{"", " after a restart"} {
		f.wantSession(t, "a token's session that a token replaced"+when, first, 401)
		f.wantSession(t, "a token's session that a provider replaced"+when, second, 401)
		f.wantSession(t, "a provider's session that a token replaced"+when, person, 401)
		f.wantSession(t, "the last session"+when, last, 200)
		f.wantSession(t, "another browser's session"+when, otherBrowser, 200)
		noErrors(t, f.End(t))
		f.running = run(t, f.settings)
	}
}

func TestSessionOfATokenStaysEnded(t *testing.T) {
	t.Parallel()
	// Each change ends the token, and then makes it valid again. It returns the running server.
	type change func(t *testing.T, r *running, c Config, id string) *running
	withField := func(t *testing.T, c Config, id, field string) string {
		return strings.Replace(readKeys(t, c), "id: "+id+"\n", "id: "+id+"\n        "+field+"\n", 1)
	}
	for name, change := range map[string]change{
		"DisabledAndEnabledWhileStopped": func(t *testing.T, r *running, c Config, id string) *running {
			noErrors(t, r.End(t))
			wantExit(t, exitOK, "Disabled", "key", "disable", id, "--keys", c.Keys)
			wantExit(t, exitOK, "Enabled", "key", "enable", id, "--keys", c.Keys)
			return run(t, c)
		},
		"DisabledInAnEditor": func(t *testing.T, r *running, c Config, id string) *running {
			original := readKeys(t, c)
			r.loadKeys(t, withField(t, c, id, "disabled: true"))
			r.loadKeys(t, original)
			return r
		},
		"ExpiredAndExtended": func(t *testing.T, r *running, c Config, id string) *running {
			original := readKeys(t, c)
			r.loadKeys(t, withField(t, c, id, "expires: 2020-01-01"))
			r.loadKeys(t, original)
			return r
		},
		"DeletedWhileStoppedAndRestored": func(t *testing.T, r *running, c Config, id string) *running {
			original := readKeys(t, c)
			noErrors(t, r.End(t), keyring.Remove(c.Keys, id))
			r = run(t, c)
			r.AwaitOutput(t, "SQS and SNS")
			noErrors(t, r.End(t), servertest.SaveText(c.Keys, original))
			return run(t, c)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := onFreePorts(t)
			var token, otherToken string
			c.Keys, token, otherToken = servertest.CreateKeys(t)
			r := run(t, c)
			ended, _ := r.signIn(t, token)
			other, _ := r.signIn(t, otherToken)

			r = change(t, r, c, keyring.TokenID(token))

			fresh, _ := r.signIn(t, token)
			r.wantSession(t, "the earlier session", ended, 401)
			r.wantSession(t, "a new session", fresh, 200)
			r.wantSession(t, "the session of another token", other, 200)
		})
	}
}

func TestEnablingAnEnabledTokenKeepsItsSessions(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	var token string
	c.Keys, token, _ = servertest.CreateKeys(t)
	r := run(t, c)
	cookie, _ := r.signIn(t, token)

	wantExit(t, exitOK, "Enabled", "key", "enable", keyring.TokenID(token), "--keys", c.Keys)
	noErrors(t, r.credentials.keys.Reload())

	r.wantSession(t, "the session", cookie, 200)
}

func TestRoleSessionsStayEndedWhenTheirTrustIsRestored(t *testing.T) {
	t.Parallel()
	f := federate(t)
	original := readKeys(t, f.settings)
	service := f.assume(t, "worker", "pod")
	person := f.signInPerson(t, "")

	f.loadKeys(t, strings.Replace(original, "system:serviceaccount:shop:*", "system:serviceaccount:*", 1))
	f.wantList(t, "after the rule was widened", service, "<nil>")

	f.loadKeys(t, strings.NewReplacer("system:serviceaccount:shop:*", "nobody", "group: sre", "group: nobody").Replace(original))
	f.loadKeys(t, original)
	f.wantList(t, "after the rule was removed and restored", service, "InvalidClientTokenId")
	f.wantSession(t, "a person's session after the rule was removed and restored", person, 401)
	f.wantList(t, "with new credentials", f.assume(t, "worker", "pod"), "<nil>")
	f.wantSession(t, "a person's new session", f.signInPerson(t, ""), 200)
}

func TestEndingDatedAheadRejectsOnlyEarlierSessions(t *testing.T) {
	t.Parallel()
	f := newFederated(t)
	token := createToken(t, f.settings.Keys, "operator")
	f.running = run(t, f.settings)
	cookie, _ := f.signIn(t, token)
	service := f.assume(t, "worker", "pod")

	// Record the loss of every source, as a start with the clock far ahead and other keys would.
	for id, sources := range f.credentials.keys.SessionSources() {
		record, err := f.store.Record(t.Context(), engine.SignedOutRecord, "principal/"+id)
		noErrors(t, err)
		loss := map[string]any{"at": time.Now().AddDate(10, 0, 0), "lost": sources}
		record.Value, err = json.Marshal(map[string]any{"endings": []any{loss}})
		noErrors(t, err)
		_, err = f.store.PutRecord(t.Context(), record)
		noErrors(t, err)
	}
	noErrors(t, f.End(t))
	f.running = run(t, f.settings)

	fresh, _ := f.signIn(t, token)
	f.wantSession(t, "a token's earlier session", cookie, 401)
	f.wantList(t, "with earlier credentials", service, "InvalidClientTokenId")
	f.wantSession(t, "a token's new session", fresh, 200)
	f.wantSession(t, "a person's new session", f.signInPerson(t, ""), 200)
	f.wantList(t, "with new credentials", f.assume(t, "worker", "pod"), "<nil>")
}

func TestRoleSessionStaysEndedWhenItsExpiredPrincipalIsExtended(t *testing.T) {
	t.Parallel()
	f := federate(t)
	original := readKeys(t, f.settings)
	service := f.assume(t, "worker", "pod")
	expires := time.Now().Add(time.Second).Truncate(time.Second)
	f.loadKeys(t, strings.Replace(original, "id: WORKER\n", "id: WORKER\n    expires: "+expires.UTC().Format(time.RFC3339)+"\n", 1))

	time.Sleep(time.Until(expires)) // keys expire in real time
	f.loadKeys(t, original)

	f.wantList(t, "after the principal was extended", service, "InvalidClientTokenId")
}

func TestNewSessionSecretEndsAllSessions(t *testing.T) {
	t.Parallel()
	f := newFederated(t)
	token := createToken(t, f.settings.Keys, "operator")
	f.running = run(t, f.settings)
	cookie, _ := f.signIn(t, token)
	person := f.signInPerson(t, "")
	service := f.assume(t, "worker", "pod")

	f.write(t, "session-secret", strings.Repeat("n", 32))
	noErrors(t, f.credentials.keys.Reload())

	fresh, _ := f.signIn(t, token)
	f.wantSession(t, "a token's session", cookie, 401)
	f.wantSession(t, "a person's session", person, 401)
	f.wantSession(t, "a token's new session", fresh, 200)
	f.wantList(t, "after the secret was replaced", service, "InvalidClientTokenId")
}

func TestRestoreDoesNotUndoASignOut(t *testing.T) {
	t.Parallel()
	f := newFederated(t)
	token := createToken(t, f.settings.Keys, "operator")
	f.running = run(t, f.settings)
	cookie, _ := f.signIn(t, token)
	person := f.signInPerson(t, "")
	service := f.assume(t, "worker", "pod")

	resp, copied := f.Send(t, "POST", "http://"+f.AdminAddr()+"/api/backup", "", "Authorization", "Bearer "+token)
	if resp.StatusCode != 200 {
		t.Fatalf("POST /api/backup: got %s, want 200", resp.Status)
	}
	f.browse(t, "DELETE", "/api/session", "Cookie", cookie+"; "+person, "Sec-Fetch-Site", "same-origin")
	noErrors(t, f.End(t))

	f.settings.Data = filepath.Join(t.TempDir(), "restored")
	wantExit(t, exitOK, "restored", "backup", "restore", f.write(t, "backup.db", copied), "--data", f.settings.Data)
	f.running = run(t, f.settings)

	f.wantSession(t, "a token's session", cookie, 401)
	f.wantSession(t, "a person's session", person, 401)
	f.wantSession(t, "a person's new session", f.signInPerson(t, ""), 200)
	f.wantList(t, "after the restore", service, "<nil>")
}

func TestCopyOfTheDataDoesNotUndoASignOut(t *testing.T) {
	t.Parallel()
	f := newFederated(t)
	token := createToken(t, f.settings.Keys, "operator")
	f.running = run(t, f.settings)
	cookie, _ := f.signIn(t, token)
	noErrors(t, f.End(t))

	original := f.settings.Data
	f.settings.Data = filepath.Join(t.TempDir(), "copy")
	noErrors(t, os.CopyFS(f.settings.Data, os.DirFS(original)))
	f.running = run(t, f.settings)

	want := 401
	if system.FileIdentity(original) == "" { // this file system cannot tell a copy from its original
		want = 200
	}
	f.wantSession(t, "a session of the original", cookie, want)
}
