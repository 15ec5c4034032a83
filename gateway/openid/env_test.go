package openid_test

import (
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/engine/auth/keyring"
	"queues/gateway/openid"
	"queues/gateway/openid/openidtest"
)

type claims = openidtest.Claims

const keysFile = `
sessionSecretFile: session-secret
issuers:
  - {name: ours, url: "OURS", clientId: console, clientSecretFile: client-secret, scopes: [email] SETTINGS}
  - {name: other, url: "OTHER", clientId: console, clientSecretFile: client-secret}
  - {name: hidden, url: "http://127.0.0.1:1", jwksUrl: "OTHER/keys"}
principals:
  - {name: worker, account: "000000000000", id: worker, trust: [{issuer: ours, audience: queues, subject: "shop:*"}]}
  - {name: guest, account: "000000000000", id: guest, trust: [{issuer: other, audience: queues, subject: "shop:*"}]}
  - {name: remote, account: "000000000000", id: remote, trust: [{issuer: hidden, audience: queues, subject: "shop:*"}]}
  - {name: oncall, account: "000000000000", id: oncall, trust: [{issuer: ours, group: sre}]}
`

// env is a service with test issuers and a manual clock.
type env struct {
	*openid.Service
	t     *testing.T
	ours  *openidtest.Provider
	other *openidtest.Provider
	dir   string
	now   time.Time
}

func newEnv(t *testing.T) *env {
	t.Helper()
	return newEnvWith(t, openidtest.Start(t, httptest.NewServer), "", nil)
}

// newEnvWith adds settings to the issuer "ours", and files beside the keys file.
func newEnvWith(t *testing.T, ours *openidtest.Provider, settings string, files map[string]string) *env {
	t.Helper()
	e := &env{t: t, ours: ours, other: openidtest.Start(t, httptest.NewServer), dir: t.TempDir(), now: time.Now()}
	e.write("keys.yaml", strings.NewReplacer("OURS", ours.URL, "OTHER", e.other.URL, " SETTINGS", settings).Replace(keysFile))
	e.write("session-secret", strings.Repeat("s", 32))
	e.write("client-secret", openidtest.ClientSecret+"\n")
	for name, text := range files {
		e.write(name, text)
	}

	keys, err := keyring.Open(keyring.Options{File: filepath.Join(e.dir, "keys.yaml"), Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	keys.Close() // the system has few watchers, and no test here changes the keys
	e.Service = e.node(keys)
	return e
}

// node returns a new service with empty caches, as on another node.
func (e *env) node(keys *keyring.Keyring) *openid.Service {
	return &openid.Service{
		Federation: &keyring.Federation{Keys: keys, Prepare: func(*keyring.Key) any { return nil }},
		Now:        func() time.Time { return e.now },
		Log:        slog.New(slog.DiscardHandler),
	}
}

func (e *env) write(name, text string) {
	if err := os.WriteFile(filepath.Join(e.dir, name), []byte(text), 0o600); err != nil {
		e.t.Fatal(err)
	}
}

func (e *env) advance(d time.Duration) { e.now = e.now.Add(d) }

// podToken returns a token that the role worker trusts.
func (e *env) podToken() string { return e.ours.Token(claims{"sub": "shop:a", "aud": "queues"}) }

func (e *env) assume(role, token string) error {
	request := openid.AssumeRequest{Token: token, RoleARN: "arn:aws:iam::000000000000:role/" + role, SessionName: "pod", Duration: time.Hour}
	_, err := e.Assume(e.t.Context(), request)
	return err
}
