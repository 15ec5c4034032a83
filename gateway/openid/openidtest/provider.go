// Package openidtest is an OpenID Connect provider for tests. It signs whatever it is told to.
package openidtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"
)

// These are the credentials of the only client that may redeem authorization codes.
const (
	ClientID     = "console"
	ClientSecret = "secret-of-the-client"
)

// Claims holds the claims of a token. A nil value removes a default claim.
type Claims map[string]any

// Provider serves a discovery document, a key at /keys, and /token.
type Provider struct {
	*httptest.Server
	t testing.TB

	mu        sync.Mutex
	key       jose.JSONWebKey
	grants    map[string]grant
	calls     map[string]int
	intercept func(http.ResponseWriter, *http.Request) bool
}

// grant holds the data associated with an authorization code.
type grant struct {
	challenge   string
	redirectURI string
	token       string
}

// Start starts a provider for the length of a test. serve is httptest.NewServer or httptest.NewTLSServer.
func Start(t testing.TB, serve func(http.Handler) *httptest.Server) *Provider {
	p := &Provider{t: t, grants: map[string]grant{}, calls: map[string]int{}}
	p.Rotate()
	p.Server = serve(p)
	t.Cleanup(p.Close)
	return p
}

// Rotate replaces the signing key with a new key.
func (p *Provider) Rotate() {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	p.check(err)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.key = jose.JSONWebKey{Key: private, KeyID: rand.Text(), Use: "sig"}
}

// Key returns the private key.
func (p *Provider) Key() jose.JSONWebKey {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.key
}

// Intercept passes each request to f first, which returns true if it has responded. A nil f removes the
// interceptor.
func (p *Provider) Intercept(f func(http.ResponseWriter, *http.Request) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.intercept = f
}

// Calls counts the requests for a path.
func (p *Provider) Calls(path string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.calls[path]
}

// Token returns a signed JWT with the given claims. By default the issuer is p, and the token is valid for
// a day.
func (p *Provider) Token(claims Claims) string {
	return p.Forge(jose.SigningKey{Algorithm: jose.ES256, Key: p.Key()}, claims)
}

// Forge is like Token, but signs with the given key instead of the provider's key.
func (p *Provider) Forge(key jose.SigningKey, claims Claims) string {
	all := Claims{"iss": p.URL, "exp": time.Now().Add(24 * time.Hour).Unix()}
	maps.Copy(all, claims)
	maps.DeleteFunc(all, func(_ string, value any) bool { return value == nil })
	payload, err := json.Marshal(all)
	p.check(err)

	signer, err := jose.NewSigner(key, nil)
	p.check(err)
	signed, err := signer.Sign(payload)
	p.check(err)
	text, err := signed.CompactSerialize()
	p.check(err)
	return text
}

// Authorize simulates a user who signs in at an authorization URL. The returned code can be redeemed for
// an ID token with the given claims.
func (p *Provider) Authorize(address string, claims Claims) (code, state string) {
	u, err := url.Parse(address)
	p.check(err)

	asked := u.Query()
	all := Claims{"aud": asked.Get("client_id"), "nonce": asked.Get("nonce")}
	maps.Copy(all, claims)
	g := grant{challenge: asked.Get("code_challenge"), redirectURI: asked.Get("redirect_uri"), token: p.Token(all)}

	code = rand.Text()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.grants[code] = g
	return code, asked.Get("state")
}

func (p *Provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	p.calls[r.URL.Path]++
	intercept := p.intercept
	p.mu.Unlock()

	if intercept != nil && intercept(w, r) {
		return
	}
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		Reply(w, http.StatusOK, Claims{
			"issuer":                 p.URL,
			"jwks_uri":               p.URL + "/keys",
			"authorization_endpoint": p.URL + "/authorize",
			"token_endpoint":         p.URL + "/token",
		})
	case "/keys":
		key := p.Key()
		Reply(w, http.StatusOK, Claims{"keys": []any{Claims{"kty": "of the future"}, key.Public()}})
	case "/token":
		p.redeem(w, r)
	default:
		http.NotFound(w, r)
	}
}

func (p *Provider) redeem(w http.ResponseWriter, r *http.Request) {
	code := r.FormValue("code")
	p.mu.Lock()
	g, known := p.grants[code]
	delete(p.grants, code)
	p.mu.Unlock()

	id, secret, _ := r.BasicAuth()
	isClient := id == ClientID && secret == ClientSecret
	isProven := g.challenge == oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier"))
	if !known || !isClient || !isProven || g.redirectURI != r.FormValue("redirect_uri") {
		Reply(w, http.StatusBadRequest, Claims{"error": "invalid_grant", "error_description": "no code " + code})
		return
	}
	Reply(w, http.StatusOK, Claims{"access_token": "unused", "token_type": "Bearer", "id_token": g.token})
}

// Reply responds with JSON.
func Reply(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client may be gone
}

func (p *Provider) check(err error) {
	if err != nil {
		p.t.Fatal(err)
	}
}
