package openid

import (
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"

	"queues/engine/auth/keyring"
)

const (
	// maxAge is how long an issuer's keys are cached. A revoked key can remain usable for this long.
	maxAge = 10 * time.Minute
	// minAge is the minimum time between two fetches, because any client can trigger a fetch with an
	// unknown key ID.
	minAge = 10 * time.Second
)

// metadata holds an issuer's keys and endpoints from the last successful fetch. It is immutable.
type metadata struct {
	keys     []jose.JSONWebKey
	endpoint oauth2.Endpoint
	// fetchedAt is when the last fetch ended, and err is why it failed.
	fetchedAt time.Time
	err       error
}

// keysWithID returns the public keys with the given ID, or all keys if id is empty.
func (m *metadata) keysWithID(id string) (keys []crypto.PublicKey) {
	for _, k := range m.keys {
		if id == "" || k.KeyID == id {
			keys = append(keys, k.Key)
		}
	}
	return keys
}

// providerKey is the cache key for metadata. It contains only the settings that affect a fetch, so that
// other changes to the keys file do not invalidate the cache.
type providerKey struct {
	url      string
	jwksURL  string
	clientID string
}

func keyOf(issuer *keyring.Issuer) providerKey {
	return providerKey{url: issuer.URL, jwksURL: issuer.JWKSURL, clientID: issuer.ClientID}
}

// provider caches the metadata of one issuer.
type provider struct {
	// fetching is a semaphore that lets one request fetch. The others wait for its result.
	fetching chan struct{}
	cached   atomic.Pointer[metadata]
}

// metadataOf returns an issuer's metadata, and fetches it first if the cached copy is stale or lacks
// keyID. It returns an error wrapping [ErrUnreachable] if the fetch failed and the key is not cached.
func (s *Service) metadataOf(ctx context.Context, issuer *keyring.Issuer, keyID string) (*metadata, error) {
	entry, _ := s.providers.LoadOrStore(keyOf(issuer), &provider{fetching: make(chan struct{}, 1)})
	p := entry.(*provider)

	meta := p.cached.Load()
	if meta == nil || meta.keysWithID(keyID) == nil || s.Now().Sub(meta.fetchedAt) >= maxAge {
		meta = s.refresh(ctx, p, issuer)
	}
	if meta.err != nil && meta.keysWithID(keyID) == nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrUnreachable, issuer.Name, meta.err)
	}
	return meta, nil
}

// FetchErrors returns the errors of the issuers whose keys could not be fetched at the last attempt, or nil. It does not
// block. A nil Service has no issuers.
func (s *Service) FetchErrors() error {
	var failures []error
	for _, issuer := range s.issuers() {
		entry, isUsed := s.providers.Load(keyOf(issuer))
		if !isUsed {
			continue
		}
		if meta := entry.(*provider).cached.Load(); meta != nil && meta.err != nil {
			failures = append(failures, fmt.Errorf("issuer %s: %w", issuer.Name, meta.err))
		}
	}
	return errors.Join(failures...)
}

// refresh fetches and caches an issuer's metadata, unless the last attempt was within minAge. If the fetch
// fails, the result has the previous keys and the error.
func (s *Service) refresh(ctx context.Context, p *provider, issuer *keyring.Issuer) *metadata {
	select {
	case p.fetching <- struct{}{}:
		defer func() { <-p.fetching }()
	case <-ctx.Done(): // disconnected callers must not pile up
		return &metadata{err: ctx.Err()}
	}

	old := p.cached.Load()
	if old != nil && s.Now().Sub(old.fetchedAt) < minAge {
		return old
	}

	// The result is shared, so one caller's disconnect must not cancel the fetch.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	defer cancel()
	next, err := fetch(ctx, issuer)
	if err != nil {
		if old != nil {
			next = *old
		}
		err = fmt.Errorf("%.300w", err) // it may quote a whole page
		s.Log.Warn("cannot fetch the keys of an issuer", slog.String("issuer", issuer.Name), slog.Int("known_keys", len(next.keys)), slog.Any("error", err))
	}

	next.fetchedAt = s.Now()
	next.err = err
	p.cached.Store(&next)
	return &next
}

// fetch downloads an issuer's signing keys and, if needed, its discovery document.
func fetch(ctx context.Context, issuer *keyring.Issuer) (metadata, error) {
	client := clientFor(issuer, issuer.TokenFile)
	var m metadata
	links := struct {
		Keys string `json:"jwks_uri"`
	}{}
	if issuer.JWKSURL == "" || issuer.ClientID != "" {
		discovered, err := oidc.NewProvider(oidc.ClientContext(ctx, client), issuer.URL)
		if err != nil {
			return metadata{}, err
		}
		_ = discovered.Claims(&links) // NewProvider has decoded the same field
		m.endpoint = discovered.Endpoint()
	}
	if issuer.ClientID != "" && !issuer.Allows(m.endpoint.AuthURL) {
		return metadata{}, fmt.Errorf("its authorization_endpoint is not an https URL: %q", m.endpoint.AuthURL)
	}

	keys, err := fetchKeys(ctx, client, keySetURL(issuer, links.Keys))
	if err != nil {
		return metadata{}, err
	}

	m.keys = keys
	return m, nil
}

// kubernetesKeysPath is where a Kubernetes API server publishes its keys.
const kubernetesKeysPath = "/openid/v1/jwks"

// keySetURL returns the URL of an issuer's keys, given the jwks_uri of its discovery document.
//
// Kubernetes requires the token of tokenFile for its keys, but its jwks_uri has the IP address of
// an API server, and the token is only sent to hosts that the keys file names. The issuer's URL
// leads to the same API server, so the keys are fetched from that URL instead.
func keySetURL(issuer *keyring.Issuer, discovered string) string {
	if issuer.JWKSURL != "" {
		return issuer.JWKSURL
	}
	if issuer.TokenFile != "" && strings.HasSuffix(discovered, kubernetesKeysPath) {
		return strings.TrimSuffix(issuer.URL, "/") + kubernetesKeysPath
	}
	return discovered
}

// fetchKeys downloads a JSON Web Key Set and returns its public signing keys. It skips unsupported and invalid keys,
// as RFC 7517, section 5, recommends.
func fetchKeys(ctx context.Context, client *http.Client, url string) (keys []jose.JSONWebKey, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}

	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s returned %s", url, response.Status)
	}

	var set struct{ Keys []map[string]json.RawMessage }
	if err := json.NewDecoder(response.Body).Decode(&set); err != nil || set.Keys == nil {
		return nil, errors.Join(fmt.Errorf("%s is not a key set", url), err)
	}

	for _, fields := range set.Keys {
		if key, err := parseKey(fields); err == nil && key.IsPublic() && key.Use != "enc" {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// parseKey parses a JSON Web Key without its certificates, which verifying a signature does not need. Go rejects
// some of them, such as WSO2's with a negative serial number.
func parseKey(fields map[string]json.RawMessage) (jose.JSONWebKey, error) {
	maps.DeleteFunc(fields, func(name string, _ json.RawMessage) bool { return strings.HasPrefix(name, "x5") })
	text, _ := json.Marshal(fields) // the values were parsed as JSON

	var key jose.JSONWebKey
	err := key.UnmarshalJSON(text)
	return key, err
}
