package openid_test

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"queues/gateway/openid"
	"queues/gateway/openid/openidtest"
)

const discovery = "/.well-known/openid-configuration"

func isDown(w http.ResponseWriter, _ *http.Request) bool {
	w.WriteHeader(http.StatusBadGateway)
	return true
}

func (e *env) wantAssume(when, token string, want error) {
	e.t.Helper()
	if err := e.assume("worker", token); !errors.Is(err, want) {
		e.t.Errorf("%s: Assume() = %v, want %v", when, err, want)
	}
}

func TestKeysRotate(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	first := e.podToken()
	e.wantAssume("at first", first, nil)
	e.ours.Rotate()
	second := e.podToken()
	e.advance(10 * time.Second)
	e.wantAssume("with a new key", second, nil)
	e.wantAssume("with the key that it replaced", first, openid.ErrInvalid)

	e.ours.Rotate()
	e.advance(10*time.Minute - time.Second)
	e.wantAssume("while a withdrawn key is cached", second, nil)
	e.advance(time.Second)
	e.wantAssume("after ten minutes", second, openid.ErrInvalid)
}

func TestCachedKeysSurviveAnIssuerOutage(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	known := e.podToken()
	e.ours.Intercept(isDown)
	e.wantAssume("before any key is known", known, openid.ErrUnreachable)
	e.ours.Intercept(nil)
	e.advance(10 * time.Second)
	e.wantAssume("once the issuer is up", known, nil)

	e.ours.Intercept(isDown)
	e.ours.Rotate()
	e.advance(20 * time.Hour)
	e.wantAssume("with a known key", known, nil)
	e.wantAssume("with a new key", e.podToken(), openid.ErrUnreachable)
}

func TestFetchErrorLastsUntilAFetchSucceeds(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.ours.Intercept(isDown)
	e.wantAssume("while the issuer is down", e.podToken(), openid.ErrUnreachable)
	if err := e.FetchErrors(); err == nil || !strings.Contains(err.Error(), "502") {
		t.Errorf("FetchErrors() = %v, want the status 502", err)
	}

	e.ours.Intercept(nil)
	e.advance(10 * time.Second)
	e.wantAssume("once the issuer is up", e.podToken(), nil)
	if err := e.FetchErrors(); err != nil {
		t.Errorf("FetchErrors() = %v, want nil", err)
	}
}

func TestKeyFetchesAreRateLimited(t *testing.T) {
	t.Parallel()
	for name, intercept := range map[string]func(http.ResponseWriter, *http.Request) bool{"Up": nil, "Down": isDown} {
		e := newEnv(t)
		e.ours.Intercept(intercept)
		var strangers sync.WaitGroup
		for range 20 {
			e.other.Rotate()
			token := e.other.Token(claims{"iss": e.ours.URL})
			strangers.Go(func() { _ = e.assume("worker", token) })
		}
		strangers.Wait()
		if got := e.ours.Calls(discovery); got != 1 {
			t.Errorf("%s: got %d fetches, want 1", name, got)
		}
	}
}

func TestKeyFetchDoesNotBlockKnownKeys(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	_, _ = e.Assume(gone, openid.AssumeRequest{Token: e.podToken()})
	e.wantAssume("after a caller hung up", e.podToken(), nil)

	hangs := make(chan struct{})
	e.ours.Intercept(func(http.ResponseWriter, *http.Request) bool {
		hangs <- struct{}{}
		<-hangs
		return false
	})
	e.advance(time.Minute)
	var stranger sync.WaitGroup
	stranger.Go(func() { e.wantAssume("the stranger", e.other.Token(claims{"iss": e.ours.URL}), openid.ErrInvalid) })
	<-hangs

	e.wantAssume("while a stranger's fetch hangs", e.podToken(), nil)
	if _, err := e.Assume(gone, openid.AssumeRequest{Token: e.other.Token(claims{"iss": e.ours.URL})}); !errors.Is(err, context.Canceled) {
		t.Errorf("a second stranger who has gone: got %v, want an end without the fetch", err)
	}

	e.ours.Intercept(nil)
	close(hangs)
	stranger.Wait()
}

// Kubernetes has its own authority, and shows its keys only to callers with a token.
func TestPrivateIssuer(t *testing.T) {
	t.Parallel()
	cluster := openidtest.Start(t, httptest.NewTLSServer)
	requires := func(token string) {
		cluster.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			return r.Header.Get("Authorization") != "Bearer "+token && isDown(w, r)
		})
	}
	authority := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cluster.Certificate().Raw}))
	e := newEnvWith(t, cluster, ", caFile: ca.crt, tokenFile: token", map[string]string{"ca.crt": authority, "token": "first\n"})
	requires("first")
	e.wantAssume("with both files", e.podToken(), nil)

	requires("second")
	e.write("token", "second")
	cluster.Rotate()
	e.advance(time.Minute)
	e.wantAssume("with the next token", e.podToken(), nil)

	cluster.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		openidtest.Reply(w, http.StatusOK, claims{"issuer": cluster.URL, "authorization_endpoint": cluster.URL, "jwks_uri": e.other.URL + "/keys"})
		return true
	})
	e.advance(time.Minute)
	e.wantAssume("with keys behind plain HTTP", e.other.Token(claims{"iss": cluster.URL}), openid.ErrUnreachable)

	cluster.Intercept(nil)
	e = newEnvWith(t, cluster, "", nil)
	e.wantAssume("without caFile", e.podToken(), openid.ErrUnreachable)
}

func TestKeysAtAConfiguredURL(t *testing.T) {
	t.Parallel()
	mirror := openidtest.Start(t, httptest.NewServer)
	e := newEnvWith(t, openidtest.Start(t, httptest.NewServer), `, jwksUrl: "`+mirror.URL+`/keys"`, nil)
	e.wantAssume("with a key of jwksUrl", mirror.Token(claims{"iss": e.ours.URL, "sub": "shop:a", "aud": "queues"}), nil)
	e.wantAssume("with a key of jwks_uri", e.podToken(), openid.ErrInvalid)
	if err := e.assume("remote", e.other.Token(claims{"iss": "http://127.0.0.1:1", "sub": "shop:a", "aud": "queues"})); err != nil {
		t.Errorf("Assume() with an unreachable url and a reachable jwksUrl = %v, want nil", err)
	}
}

func TestKeyWorksDespiteCertificatesThatGoRejects(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	published := e.ours.Key()
	text, err := json.Marshal(published.Public())
	if err != nil {
		t.Fatal(err)
	}
	var key claims
	if err := json.Unmarshal(text, &key); err != nil {
		t.Fatal(err)
	}

	key["x5c"] = []string{"MAMCAf8="} // a sequence with the integer -1
	key["x5t#S256"] = "not a digest"
	e.ours.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/keys" {
			openidtest.Reply(w, http.StatusOK, claims{"keys": []claims{key}})
		}
		return r.URL.Path == "/keys"
	})

	e.wantAssume("with a key whose certificate does not parse", e.podToken(), nil)
}

func TestHostileIssuer(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	replies := func(body claims) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { openidtest.Reply(w, http.StatusOK, body) }
	}

	for name, test := range map[string]struct {
		path    string
		handler http.Handler
	}{
		"Redirect":    {"/keys", http.RedirectHandler(e.other.URL+"/keys", http.StatusFound)},
		"Endless":     {"/keys", replies(claims{"keys": []string{strings.Repeat("a", 1<<20)}})},
		"NoKeySet":    {"/keys", replies(claims{})},
		"OtherIssuer": {discovery, replies(claims{"issuer": e.other.URL, "authorization_endpoint": e.other.URL, "jwks_uri": e.other.URL + "/keys"})},
		"Script":      {discovery, replies(claims{"issuer": e.ours.URL, "authorization_endpoint": "javascript://x/%0Aalert(1)", "jwks_uri": e.ours.URL + "/keys"})},
	} {
		e.ours.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == test.path {
				test.handler.ServeHTTP(w, r)
			}
			return r.URL.Path == test.path
		})
		e.advance(time.Minute)
		e.wantAssume(name, e.podToken(), openid.ErrUnreachable)
	}

	if got := e.other.Calls("/keys"); got != 0 {
		t.Errorf("the server fetched another issuer's keys %d times, want 0", got)
	}
}

func TestTokenFileIsSentOnlyToConfiguredHosts(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		// path is the path of the keys on a second host, which the discovery document names.
		path       string
		configured bool
		wantIssuer bool
		wantToken  bool
	}{
		"DiscoveredHost": {path: "/keys"},
		"ConfiguredHost": {path: "/keys", configured: true, wantToken: true},
		"Kubernetes":     {path: "/openid/v1/jwks", wantIssuer: true, wantToken: true},
	} {
		issuer := openidtest.Start(t, httptest.NewServer)
		second := openidtest.Start(t, httptest.NewServer)
		serve := func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == discovery {
				openidtest.Reply(w, http.StatusOK, claims{"issuer": issuer.URL, "authorization_endpoint": issuer.URL, "jwks_uri": second.URL + test.path})
				return true
			}
			gotIssuer := "http://"+r.Host == issuer.URL
			gotToken := r.Header.Get("Authorization") != ""
			if gotIssuer != test.wantIssuer || gotToken != test.wantToken {
				t.Errorf("%s: keys fetched from the issuer: %t, with the token: %t; want %t and %t", name, gotIssuer, gotToken, test.wantIssuer, test.wantToken)
			}
			key := issuer.Key()
			openidtest.Reply(w, http.StatusOK, claims{"keys": []any{key.Public()}})
			return true
		}
		issuer.Intercept(serve)
		second.Intercept(serve)
		settings := ", tokenFile: token"
		if test.configured {
			settings += `, jwksUrl: "` + second.URL + test.path + `"`
		}

		e := newEnvWith(t, issuer, settings, map[string]string{"token": "secret"})
		e.wantAssume(name, e.podToken(), nil)
	}
}

func TestEmptyTokenFileSendsNoRequest(t *testing.T) {
	t.Parallel()
	issuer := openidtest.Start(t, httptest.NewServer)
	issuer.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		t.Errorf("the issuer got a request with the authorization %q, want no request", r.Header.Get("Authorization"))
		return false
	})
	e := newEnvWith(t, issuer, ", tokenFile: token", map[string]string{"token": "\n"})
	e.wantAssume("with an empty token file", e.podToken(), openid.ErrUnreachable)
}
